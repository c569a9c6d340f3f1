package audit

import (
	"crypto/sha256"
	"iter"

	"github.com/praetor-engine/praetor/api"
)

// The types of the API that this package fills.
type (
	Verification = api.AuditVerification
)

// Chain is what is known of a tenant's log without its entries.
type Chain struct {
	TenantID string
	Anchor   Hash   // what the oldest stored entry names as its predecessor
	Head     Hash   // of the newest entry
	Length   uint64 // of the entries ever chained
	Dropped  uint64 // of those, the ones that are no longer stored
}

// NewChain returns the chain of a log without entries.
func NewChain(tenantID string) Chain { return Chain{TenantID: tenantID} }

// Link makes the entry the newest one: it sets TenantID, PrevHash and
// IntegrityHash and brings Before and After into their canonical form. When these
// are not JSON it fails and changes nothing.
func (c *Chain) Link(e *Entry) error {
	before, err := Canonical(e.Before)
	if err != nil {
		return err
	}
	after, err := Canonical(e.After)
	if err != nil {
		return err
	}
	e.TenantID, e.Before, e.After, e.PrevHash = c.TenantID, before, after, c.Head
	e.IntegrityHash = sha256.Sum256(e.appendHashed(nil, before, after))
	c.Head = e.IntegrityHash
	c.Length++
	return nil
}

// Verify checks the stored entries, oldest first: each names its
// predecessor and has the hash of what it says, the last one is the head, and
// their number is right. The error is that of reading them.
func (c *Chain) Verify(entries iter.Seq2[*Entry, error]) (Verification, error) {
	var v Verification
	last := c.Anchor
	for e, err := range entries {
		if err != nil {
			return Verification{}, err
		}
		hash, err := e.hash()
		if err != nil || e.PrevHash != last || e.TenantID != c.TenantID || hash != e.IntegrityHash {
			v.BrokenAtID = e.ID
			return v, nil
		}
		last = hash
		v.Verified++
	}
	v.Intact = last == c.Head && uint64(v.Verified) == c.Length-c.Dropped
	return v, nil
}
