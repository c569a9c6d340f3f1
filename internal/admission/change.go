package admission

import (
	"context"

	"github.com/praetor-engine/praetor/internal/decision"
)

// ChangesUnderWay is how many changes of one tenant a node has in the log at a time.
const ChangesUnderWay = 4

// EnterChange waits until the tenant may send another change. LeaveChange ends it.
func (s *Share) EnterChange(ctx context.Context) error {
	select {
	case s.changes <- struct{}{}:
		return nil
	case <-ctx.Done():
		return &decision.Error{Kind: decision.KindUnavailable, Reason: "tenant_share", Err: ctx.Err(),
			Msg: "the request waited too long behind other changes of this tenant; nothing was written: send fewer at a time"}
	}
}

// LeaveChange lets the next change in.
func (s *Share) LeaveChange() { <-s.changes }

// LookUp calls f, which reads the history for an outcome. A small request can cause megabytes of that,
// so a tenant has one at a time.
func (s *Share) LookUp(ctx context.Context, f func()) error {
	select {
	case s.lookUps <- struct{}{}:
		defer func() { <-s.lookUps }()
		f()
		return nil
	case <-ctx.Done():
		return &decision.Error{Kind: decision.KindUnavailable, Reason: "tenant_share", Err: ctx.Err(),
			Msg: "too many outcomes of this tenant name decisions that are not remembered; nothing was written: send fewer at a time, or send their modelId"}
	}
}
