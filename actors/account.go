package actors

// Account counts the memory of a tenant's actors, in bytes. It is safe for concurrent use.
type Account interface{ Add(bytes int64) }

// charge is what one goroutine has added to an account.
type charge int64

// set makes the charge so many bytes. The account may be nil.
func (c *charge) set(to Account, bytes int) {
	if more := int64(bytes) - int64(*c); more != 0 && to != nil {
		to.Add(more)
		*c += charge(more)
	}
}

// Hold charges what the sender of writes stores of the model, in place of the last call's bytes,
// until the model stops.
func (m *Model) Hold(bytes int) { m.held.set(m.account, bytes) }
