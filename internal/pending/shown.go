package pending

import (
	"encoding/binary"
	"math"
	"unsafe"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/hash"
	"github.com/praetor-engine/praetor/internal/wire"
)

// The silence of a decision is a no to one offer: one of those that had an impression, else the
// first. See DESIGN.md.

// LevelShown is the level of the log from which impressions say which offer gets the silence.
const LevelShown = 10

// entrySize is the size of an offer in a decision: its reference and its state.
const entrySize = refSize + 4

// offerState is what a decision stores of an offer.
type offerState struct {
	propensity float32 // 0 to 1
	shown      bool    // it had an impression
	counted    bool    // the silence counted provisionally for it
}

// packedState is an offerState in the 4 bytes of a propensity p:
//
//	            not counted   counted
//	not shown   p             p + 2
//	shown       −p            −(p + 2)
//
// A plain propensity is a state without flags, and every state is a finite number. So files and
// moves, also those of older builds, carry it as a propensity. Bits would not do: the two that
// p leaves free can make it infinite.
type packedState float32

const countedOffset = 2 // above every propensity

func (s offerState) pack() packedState {
	p := packedState(s.propensity)
	if s.counted {
		p += countedOffset
	}
	if s.shown {
		p = -p // also of 0
	}
	return p
}

func (p packedState) unpack() offerState {
	s := offerState{propensity: float32(math.Abs(float64(p))), shown: math.Signbit(float64(p))}
	if s.counted = s.propensity >= countedOffset; s.counted {
		s.propensity -= countedOffset
	}
	return s
}

func readState(r *wire.Reader) packedState {
	bytes := [...]byte{r.Byte(), r.Byte(), r.Byte(), r.Byte()}
	return stateAt(bytes[:])
}

func stateAt(b []byte) packedState {
	return packedState(math.Float32frombits(binary.LittleEndian.Uint32(b)))
}

// ranking is the offers of a decision as they lie in its chunk.
type ranking []byte

func (r ranking) len() int { return len(r) / entrySize }

func (r ranking) state(i int) offerState { return stateAt(r[i*entrySize+refSize:]).unpack() }

func (r ranking) set(i int, s offerState) {
	binary.LittleEndian.PutUint32(r[i*entrySize+refSize:], math.Float32bits(float32(s.pack())))
}

// counted returns the rank of the offer for which the silence counted, if it did.
func (r ranking) counted() int {
	for i := range r.len() {
		if r.state(i).counted {
			return i
		}
	}
	return 0
}

// setCounted notes the rank for which the silence counts. The first needs no note.
func (r ranking) setCounted(rank int) {
	for i := range r.len() {
		s := r.state(i)
		s.counted = i == rank && i > 0
		r.set(i, s)
	}
}

// ranking returns the decision's offers. The view must not have been read further than its head.
func (v view) ranking() ranking {
	_ = v.body.String() // the customer
	names := v.part()
	for range names.Count(2) {
		readValue(&v.body, &decision.Field{Name: names.String(), Kind: decision.ValueKind(names.Byte())})
	}
	n := v.body.Count(entrySize)
	if v.body.Err() != nil {
		return nil
	}
	_, from, _ := v.chunk.head(v.place)
	return v.chunk.data[from+v.body.Offset():][:n*entrySize]
}

// offerID returns the id of the offer at a rank; it shares the chunk's memory.
func (v view) offerID(r ranking, rank int) string {
	v.body = wire.NewReader(unsafe.String(&r[rank*entrySize], refSize))
	offer := v.part()
	return offer.String()
}

// rankOf returns the rank of an offer, −1 if the decision does not have it.
func (v view) rankOf(r ranking, offerID string) int {
	for i := range r.len() {
		if v.offerID(r, i) == offerID {
			return i
		}
	}
	return -1
}

// silentOffer returns the rank and the id of the offer that the decision's silence is a no to. Of
// several that were shown, the hash of the decision's id takes one.
func (v *view) silentOffer(node uint32) (rank int, id string) {
	r, shown := v.ranking(), uint64(0)
	for i := range r.len() {
		if r.state(i).shown {
			shown++
		}
	}
	if shown == 0 {
		return 0, ""
	}
	var text [64]byte
	skip := hash.Mix(hashOf(0, v.appendID(text[:0], node))) % shown
	for ; !r.state(rank).shown || skip > 0; rank++ {
		if r.state(rank).shown {
			skip--
		}
	}
	return rank, v.offerID(r, rank)
}

// Show notes an impression in its decision.
func (s *Store) Show(tenant uint32, tenantID string, o *decision.Outcome) {
	s.mark(tenant, tenantID, o.DecisionID, func(v view, _ *byte) {
		if !o.Means(v.family()) {
			return
		}
		r := v.ranking()
		if rank := v.rankOf(r, o.OfferID); rank >= 0 {
			state := r.state(rank)
			state.shown = true
			r.set(rank, state)
		}
	})
}
