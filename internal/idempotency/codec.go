package idempotency

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/hash"
	"github.com/praetor-engine/praetor/internal/wire"
)

// The form of the answers in a snapshot: a version byte, when expired ones were last
// removed, how many were evicted, a count, and the answers, those of each tenant
// oldest first.
const formVersion = 1

// minAnswerSize is the encoded size of the smallest answer.
const minAnswerSize = 16 + 1 + 8 + 1 + 1 + 1 + 1 + 1 + 1

// Capture is the answers as of one log index.
type Capture struct {
	swept   decision.Time
	evicted uint64
	queues  [][]*Answer
}

// Capture copies references only: a snapshot asks for it while the log waits.
func (a *Answers) Capture() *Capture {
	c := &Capture{swept: a.swept, evicted: a.evicted.Load()}
	for _, ordinal := range slices.Sorted(maps.Keys(a.tenants)) {
		t := a.tenants[ordinal]
		c.queues = append(c.queues, slices.Clone(t.queue[t.head:]))
	}
	return c
}

// Append appends the encoded answers.
func (c *Capture) Append(b []byte) []byte {
	b = wire.AppendVarint(append(b, formVersion), int64(c.swept))
	b = wire.AppendUvarint(b, c.evicted)
	n, size := 0, 0
	for _, q := range c.queues {
		n += len(q)
		for _, a := range q {
			size += 2*minAnswerSize + len(a.Body)
		}
	}
	b = wire.AppendUvarint(slices.Grow(b, size), uint64(n))
	for _, q := range c.queues {
		for _, a := range q {
			b = a.append(b)
		}
	}
	return b
}

func (a *Answer) append(b []byte) []byte {
	b = append(b, a.Key[:]...)
	b = wire.AppendUvarint(b, uint64(a.Tenant))
	b = wire.AppendUint64(b, a.Fingerprint)
	b = wire.AppendVarint(b, int64(a.At))
	b = wire.AppendUvarint(b, a.ID.Index)
	b = wire.AppendUvarint(b, uint64(a.ID.Seq))
	b = append(b, byte(a.Class))
	b = wire.AppendVarint(b, int64(a.RecordedFor))
	return wire.AppendBytes(b, a.Body)
}

// Restore reads what Append wrote; "" is no answers.
func Restore(form string) (*Answers, error) {
	a := New()
	if form == "" {
		return a, nil
	}
	r := wire.NewReader(form)
	if v := r.Byte(); v != formVersion {
		r.Fail("got version %d, must be %d", v, formVersion)
	}
	a.swept = decision.Time(r.Varint())
	a.evicted.Store(r.Uvarint())
	for range r.Count(minAnswerSize) {
		ans := readAnswer(&r)
		if r.Err() != nil {
			break
		}
		a.push(ans)
	}
	if err := r.Close(); err != nil {
		return nil, fmt.Errorf("idempotency: read the answers: %w", err)
	}
	return a, nil
}

func readAnswer(r *wire.Reader) *Answer {
	a := &Answer{}
	for i := range a.Key {
		a.Key[i] = r.Byte()
	}
	a.Tenant = uint32(r.Uvarint())
	a.Fingerprint = r.Uint64()
	a.At = decision.Time(r.Varint())
	a.ID = decision.InteractionID{Index: r.Uvarint(), Seq: uint32(r.Uvarint())}
	a.Class = decision.Classification(r.Byte())
	a.RecordedFor = decision.Time(r.Varint())
	if body := r.String(); body != "" {
		a.Body = []byte(body)
	}
	return a
}

// fingerprint returns a hash of the answer.
func (a *Answer) fingerprint() uint64 {
	var buf [64]byte
	b := append(buf[:0], a.Key[:]...)
	b = binary.LittleEndian.AppendUint64(b, a.Fingerprint)
	b = binary.LittleEndian.AppendUint64(b, uint64(a.At))
	b = binary.LittleEndian.AppendUint64(b, a.ID.Index)
	b = binary.LittleEndian.AppendUint32(b, a.ID.Seq)
	b = append(b, byte(a.Class))
	b = binary.LittleEndian.AppendUint64(b, uint64(a.RecordedFor))
	return hash.Add(hash.Of(b), a.Body)
}

// Digest appends what is equal for equal answers. It takes a moment, however many
// there are.
func (a *Answers) Digest(b []byte) []byte {
	b = wire.AppendVarint(b, int64(a.swept))
	b = wire.AppendUvarint(b, a.evicted.Load())
	for _, ordinal := range slices.Sorted(maps.Keys(a.tenants)) {
		if t := a.tenants[ordinal]; len(t.byKey) > 0 {
			b = wire.AppendUvarint(b, uint64(ordinal))
			b = wire.AppendUvarint(b, uint64(len(t.byKey)))
			b = wire.AppendUint64(b, t.sum)
		}
	}
	return b
}
