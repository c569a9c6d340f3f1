package admission

import "sync/atomic"

// Account has the estimated memory of a tenant with its sandboxes, in bytes.
type Account struct {
	// Measured is what grows slowly enough to be measured once a second, such as the customers.
	Measured atomic.Int64
	// Scratch is what the tenant's largest computation takes while it runs. So much must stay free.
	Scratch atomic.Int64

	charged atomic.Int64
	all     *atomic.Int64 // charged to all accounts
}

// Account returns the account of a tenant that is no sandbox. Applying the log does not read it, so
// nodes may differ.
func (s *Shares) Account(tenant string) *Account { return &s.Of(tenant).memory }

// Add charges more bytes, or fewer. Models are charged at once: one outcome may add
// hundreds of megabytes.
func (a *Account) Add(bytes int64) {
	a.charged.Add(bytes)
	a.all.Add(bytes)
}

// Bytes returns all that the tenant has.
func (a *Account) Bytes() int64 { return a.charged.Load() + a.Measured.Load() }

// Charged returns what was charged to all accounts, without what was measured.
func (s *Shares) Charged() int64 { return s.charged.Load() }
