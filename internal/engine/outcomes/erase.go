package outcomes

import (
	"context"
	"encoding/hex"
	"unicode/utf8"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/machine"
)

// EraseCustomer removes a customer from the history, the summaries, the
// decisions that wait for outcomes and the log of decisions of every node. Nothing of the customer is shown from then on; the disks
// follow in the background. What models learned from many customers stays. Erasing an
// unknown customer is no error: who asks need not know whether there was one.
func (s *Outcomes) EraseCustomer(ctx context.Context, w core.Write, customer string) (core.Receipt, error) {
	if n := utf8.RuneCountInString(customer); n < 1 || n > core.MaxIDLength {
		return core.Receipt{}, decision.Invalid("id", "must be 1 to %d characters, got %d", core.MaxIDLength, n)
	}
	pepper := s.Machine.Directory.PepperOf(w.Principal.TenantID)
	if pepper == nil {
		return core.Receipt{}, decision.Errorf(decision.KindUnavailable, "the cluster has no settings yet")
	}
	if err := s.Barrier(ctx); err != nil { // so that this node has all rows
		return core.Receipt{}, err
	}
	shares, err := s.Machine.History.SharesHash(ctx, s.Machine.Directory.Tenants()[w.Principal.TenantID].Ordinal, customer)
	if err != nil {
		return core.Receipt{}, err
	}
	sum := pepper.Hash([]byte(customer))
	_, receipt, err := core.Do[machine.Nothing](ctx, s.Core, w.Header(command.KindEraseCustomer), command.EraseCustomer{
		CustomerID: customer, Pseudonym: hex.EncodeToString(sum[:12]), SharesHash: shares,
	})
	return receipt, err
}
