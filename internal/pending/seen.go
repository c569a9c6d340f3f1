package pending

import (
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
)

// appendHistories appends, for each offer that the customer had a history with, its rank from 1 and
// the summary. A 0 ends the list.
func appendHistories(b []byte, offers []Offer) []byte {
	for i := range offers {
		if h := &offers[i].History; !h.IsZero() {
			b = command.AppendSummary(wire.AppendUvarint(b, uint64(i+1)), h)
		}
	}
	return append(b, 0)
}

// readHistories reads what appendHistories wrote of n offers.
func readHistories(r *wire.Reader, n int, f func(rank int, history decision.Summary)) {
	for rank := r.Uvarint(); rank != 0; rank = r.Uvarint() {
		if rank > uint64(n) {
			r.Fail("a history with offer %d of %d", rank, n)
			return
		}
		f(int(rank-1), command.ReadSummary(r))
	}
}

// seen returns the histories with the offers of two ranks. The decision's n entries begin at
// the offset from.
func (v *view) seen(from, n, offer, counted int) (s decision.Seen) {
	r := wire.NewReader(v.chunk.item(v.place)[from+n*entrySize:])
	readHistories(&r, n, func(rank int, history decision.Summary) {
		if rank == offer {
			s.Offer = history
		}
		if rank == counted {
			s.Counted = history
		}
	})
	if r.Err() != nil { // an older build wrote no list
		return decision.Seen{}
	}
	s.Known = true
	return s
}
