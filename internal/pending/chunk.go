package pending

import (
	"encoding/binary"
	"hash/maphash"
	"unsafe"

	"github.com/praetor-engine/praetor/internal/decision"
)

// chunk is a piece of memory that fills with items: decisions, and parts that they
// share. It holds no pointers, and is given back as a whole when the windows of its
// decisions have ended. An item is twice its length as a uvarint, with bit 0 set of a
// part, and its bytes.
type chunk struct {
	slot   uint32 // its place among the chunks of its shard
	serial uint64 // rises with each chunk of its shard
	data   []byte
	next   int      // the first item that is not done with
	parts  []uint32 // hash table of the parts' places plus 1
	known  int      // parts in the table

	charges []charge // what it counts for tenants, until it is given back
	opener  *usage   // for whom it was made, while decisions are added to it

	runs   []run         // see clock.go
	latest decision.Time // no decision in it was made after this steady time; 0: no bound
}

type charge struct {
	to    *usage
	bytes int64
}

// charge counts bytes of the chunk for a tenant.
func (c *chunk) charge(u *usage, bytes int) {
	u.bytes.Add(int64(bytes))
	if last := len(c.charges) - 1; last >= 0 && c.charges[last].to == u {
		c.charges[last].bytes += int64(bytes)
	} else {
		c.charges = append(c.charges, charge{u, int64(bytes)})
	}
}

// close ends the time in which the chunk counts as one that a tenant has opened.
func (c *chunk) close() {
	if c.opener != nil {
		c.opener.open.Add(-1)
		c.opener = nil
	}
}

// partSlots is the size of the table of parts; parts beyond three quarters of it are
// written again for each decision.
const partSlots = 1 << 10

var partSeed = maphash.MakeSeed() // a chunk outlives no process; what is read from a file takes no more parts

// head reads the head of the item at a place.
func (c *chunk) head(at int) (part bool, from, to int) {
	v, n := binary.Uvarint(c.data[at:])
	return v&1 == 1, at + n, at + n + int(v>>1)
}

// item returns the item at a place; it shares the chunk's memory.
func (c *chunk) item(at int) string {
	_, from, to := c.head(at)
	if from == to {
		return ""
	}
	return unsafe.String(&c.data[from], to-from)
}

func (c *chunk) append(item []byte, part uint64) (at int) {
	at = len(c.data)
	c.data = binary.AppendUvarint(c.data, uint64(len(item))<<1|part)
	c.data = append(c.data, item...)
	return at
}

// intern returns the place of a part, which is written when the chunk does not have it.
func (c *chunk) intern(part []byte) int {
	slot := maphash.Bytes(partSeed, part) % partSlots
	for ; c.parts[slot] != 0; slot = (slot + 1) % partSlots {
		if at := int(c.parts[slot] - 1); c.item(at) == unsafe.String(unsafe.SliceData(part), len(part)) {
			return at
		}
	}
	at := c.append(part, 1)
	if c.known < partSlots*3/4 {
		c.parts[slot] = uint32(at) + 1
		c.known++
	}
	return at
}

// put writes a decision and returns its place.
func (c *chunk) put(r *record) (at int) {
	if c.stepsAt(len(c.data)) != r.steps {
		c.runs = append(c.runs, run{len(c.data), r.steps})
	}
	from := 0
	for i, end := range r.ends {
		place := c.intern(r.parts[from:end])
		ref := r.body[r.refs[i]:]
		ref[0], ref[1], ref[2] = byte(place), byte(place>>8), byte(place>>16)
		from = end
	}
	return c.append(r.body, 0)
}

// decision returns the place of the first decision that is not done with.
func (c *chunk) decision() (at int, ok bool) {
	for c.next < len(c.data) {
		part, _, to := c.head(c.next)
		if !part {
			return c.next, true
		}
		c.next = to
	}
	return 0, false
}

// skip is done with the item at next.
func (c *chunk) skip() { _, _, c.next = c.head(c.next) }
