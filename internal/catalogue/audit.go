package catalogue

import (
	"github.com/praetor-engine/praetor/internal/audit"
	"github.com/praetor-engine/praetor/internal/decision"
)

// The catalogue has the audit logs' chains: what the entries must hash to, how
// many there are, and which are not stored any more. The entries themselves are on
// disk, with the caller. So a chain is compared between replicas like everything
// in the catalogue, and costs a snapshot next to nothing.
//
// Every tenant has a log, and the operator has one for what is no tenant's.

// The bounds on an audit log when nothing else is set: seven years, as banks
// keep such records, and about a gigabyte of entries.
const (
	DefaultMaxAuditEntries = 1_000_000
	DefaultMaxAuditDays    = 2557
)

const dayMillis = decision.Time(24 * 60 * 60 * 1000)

// AuditLoss returns the largest share of any audit log that other settings would drop.
func (c *Catalogue) AuditLoss(s *Settings, steady decision.Time) float64 {
	most := c.audit.Loss(steady, s.auditBounds())
	for _, t := range c.tenants {
		most = max(most, t.audit.Loss(steady, s.auditBounds()))
	}
	return most
}

// AuditAppended says what adding an entry did to a log.
type AuditAppended struct {
	Ordinal     uint32 // of the log's tenant, 0 the operator
	Chain       audit.Chain
	DroppedFrom uint64 // positions of what is not stored any more; 0: nothing
	DroppedTo   uint64
}

// AppendAudit makes the entry the newest of a tenant's log, or with an empty
// tenant of the operator's: it gives the entry its id, its tenant and its hashes,
// and drops what is over the bounds. The entry is the caller's to store, at the
// position that is the chain's length. Ages are measured by steady, which no clock
// makes jump.
func (c *Catalogue) AppendAudit(tenantID string, e *audit.Entry, steady decision.Time) (AuditAppended, error) {
	log, ordinal, err := c.auditLog(tenantID)
	if err != nil {
		return AuditAppended{}, err
	}
	before := log.Chain.Dropped
	if err := log.Append(e, steady, c.settings.auditBounds()); err != nil {
		return AuditAppended{}, err
	}
	done := AuditAppended{Ordinal: ordinal, Chain: log.Chain}
	if log.Chain.Dropped > before {
		done.DroppedFrom, done.DroppedTo = before+1, log.Chain.Dropped
	}
	return done, nil
}

func (c *Catalogue) auditLog(tenantID string) (*audit.Log, uint32, error) {
	if tenantID == "" {
		return &c.audit, 0, nil
	}
	t, err := c.tenant(tenantID)
	if err != nil {
		return nil, 0, err
	}
	return &t.audit, t.Ordinal, nil
}

func (s *Settings) auditBounds() audit.Bounds {
	entries, days := uint64(DefaultMaxAuditEntries), int64(DefaultMaxAuditDays)
	if s.MaxAuditEntries > 0 {
		entries = uint64(s.MaxAuditEntries)
	}
	if s.MaxAuditDays > 0 {
		days = s.MaxAuditDays
	}
	return audit.Bounds{Entries: entries, Age: decision.Time(days) * dayMillis}
}

// EachAudit calls f with the chain of every log, the operator's first.
func (c *Catalogue) EachAudit(f func(ordinal uint32, chain audit.Chain)) {
	f(0, c.audit.Chain)
	for _, t := range c.sortedTenants() {
		f(t.Ordinal, t.audit.Chain)
	}
}

// AuditChain returns the chain of a tenant's log.
func (c *Catalogue) AuditChain(tenantID string) audit.Chain {
	log, _, err := c.auditLog(tenantID)
	if err != nil {
		return audit.NewChain(tenantID)
	}
	return log.Chain
}
