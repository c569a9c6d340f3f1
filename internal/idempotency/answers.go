// Package idempotency remembers the first answer to every idempotency key, so that a
// repeated request gets that answer and changes nothing. It is replicated state: one
// goroutine changes it, by the log alone.
package idempotency

import (
	"cmp"
	"container/heap"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Lifetime is how long an answer is remembered.
const Lifetime = decision.Time(24 * 60 * 60 * 1000)

// DefaultMaxBytes bounds the answers' memory when nothing else is set: about two
// million outcomes with keys.
const DefaultMaxBytes = 256 << 20

// overhead is what one answer costs besides its body: the record, its place in the
// map (key, pointer, load factor) and in the queue. Measured with one million answers
// without a body.
const overhead = 160

// Key is a tenant's idempotency key: the first 16 bytes of a SHA-256, so that no
// client can make two keys collide.
type Key [16]byte

// The scopes of idempotency keys.
const (
	Request = "request" // of a whole request
	Outcome = "outcome" // of a single outcome
)

// KeyOf returns the key under which an answer is stored. scope separates the keys of
// requests from those of outcomes.
func KeyOf(tenantOrdinal uint32, scope, key string) Key {
	var buf [8 + 16 + 256]byte
	b := binary.LittleEndian.AppendUint32(buf[:0], tenantOrdinal)
	b = append(b, scope...)
	b = append(b, 0)
	b = append(b, key...)
	sum := sha256.Sum256(b)
	return Key(sum[:16])
}

// Answer is the first answer to an idempotency key. It is immutable.
type Answer struct {
	Key         Key
	Tenant      uint32        // its ordinal; 0: the operator
	Fingerprint uint64        // of the request that it answers
	At          decision.Time // when it was given
	// The answer to an outcome.
	ID          decision.InteractionID
	Class       decision.Classification
	RecordedFor decision.Time // the outcome's time
	// The answer to a request.
	Body []byte
}

func (a *Answer) size() int64 { return overhead + int64(len(a.Body)) }

// Answers has the answers of the last 24 hours. Their memory has one bound for all
// tenants. When it is reached, the tenant whose answers need the most memory loses its
// oldest: so a tenant that needs no more than the bound divided by the number of
// tenants loses none, whatever the others do. A tenant and its sandboxes count as one (see Share).
type Answers struct {
	tenants map[uint32]*table
	owners  map[uint32]uint32 // of the sandboxes
	shares  map[uint32]*share // by owner
	largest byBytes           // the same shares
	max     int64
	swept   decision.Time // when expired answers of all tenants were last removed

	// mu is held while tenants or a byKey changes, so that any goroutine may call Has.
	mu sync.Mutex

	// The figures may be read from any goroutine.
	count   atomic.Int64
	bytes   atomic.Int64
	evicted atomic.Uint64 // went before their 24 hours
}

// table has the answers of one tenant.
type table struct {
	tenant uint32
	byKey  map[Key]*Answer
	queue  []*Answer // oldest first, from head on
	head   int
	bytes  int64
	sum    uint64 // of the answers' fingerprints, whatever their order
	share  *share
}

// share has the tables of a tenant and its sandboxes.
type share struct {
	owner  uint32
	tables []*table
	bytes  int64
	place  int // in Answers.largest
}

// New returns an empty memory.
func New() *Answers {
	return &Answers{tenants: map[uint32]*table{}, shares: map[uint32]*share{}, max: DefaultMaxBytes}
}

// Share says which tenant owns each sandbox. Snapshots do not have that.
func (a *Answers) Share(owners map[uint32]uint32) {
	a.owners, a.shares, a.largest = owners, map[uint32]*share{}, nil
	for _, t := range a.tenants {
		a.join(t)
	}
}

// join adds a table to its owner's share.
func (a *Answers) join(t *table) {
	owner := cmp.Or(a.owners[t.tenant], t.tenant)
	if t.share = a.shares[owner]; t.share == nil {
		t.share = &share{owner: owner}
		a.shares[owner] = t.share
		heap.Push(&a.largest, t.share)
	}
	t.share.tables = append(t.share.tables, t)
	a.grow(t.share, t.bytes)
}

func (a *Answers) grow(s *share, bytes int64) {
	s.bytes += bytes
	heap.Fix(&a.largest, s.place)
}

// Limit sets the bound on the answers' memory, 0 the default. What is over it goes
// with the next answer.
func (a *Answers) Limit(bytes int64) {
	if a.max = bytes; bytes <= 0 {
		a.max = DefaultMaxBytes
	}
}

// Find returns the first answer to a tenant's key as of the time at, nil for none. An
// answer to a request with another fingerprint is a conflict.
func (a *Answers) Find(tenant uint32, key Key, fingerprint uint64, at decision.Time) (*Answer, error) {
	t := a.tenants[tenant]
	if t == nil {
		return nil, nil
	}
	ans := t.byKey[key]
	if ans == nil || at-ans.At >= Lifetime {
		return nil, nil
	}
	if ans.Fingerprint != fingerprint {
		return nil, Reused()
	}
	return ans, nil
}

// Has reports whether the key of a recorded outcome still has its answer at a time. keyNumber is the
// tenant's number in its keys. Any goroutine may call it.
func (a *Answers) Has(tenant, keyNumber uint32, o *decision.Outcome, at decision.Time) bool {
	key := KeyOf(keyNumber, Outcome, o.IdempotencyKey)
	a.mu.Lock()
	defer a.mu.Unlock()
	t := a.tenants[tenant]
	if t == nil {
		return false
	}
	ans := t.byKey[key]
	return ans != nil && ans.ID == o.ID && at-ans.At < Lifetime
}

// Reused is the refusal of an idempotency key with other content than before.
func Reused() *decision.Error {
	return &decision.Error{
		Kind: decision.KindConflict, Reason: "idempotency_key_reused",
		Msg: "this idempotency key was used within 24 hours for a request with other content",
	}
}

// sweepInterval is how often expired answers of all tenants are removed: a tenant that
// sends nothing any more must not hold memory.
const sweepInterval = decision.Time(60 * 1000)

// Add stores an answer and removes what is too old or too much.
func (a *Answers) Add(ans *Answer) {
	a.push(ans)
	if ans.At-a.swept >= sweepInterval {
		a.swept = ans.At
		for _, t := range a.tenants {
			for t.head < len(t.queue) && ans.At-t.queue[t.head].At >= Lifetime {
				a.pop(t)
			}
		}
	}
	for a.bytes.Load() > a.max && a.count.Load() > 0 {
		t := slices.MaxFunc(a.largest[0].tables, func(t, u *table) int { return cmp.Or(cmp.Compare(t.bytes, u.bytes), cmp.Compare(u.tenant, t.tenant)) })
		expired := ans.At-t.queue[t.head].At >= Lifetime
		if a.pop(t) && !expired {
			a.evicted.Add(1)
		}
	}
}

// Forget makes a tenant's key free again, as of the time at, if its answer is that to the
// outcome of the id. An expired answer takes its place: it goes in its turn.
func (a *Answers) Forget(tenant uint32, key Key, id decision.InteractionID, at decision.Time) {
	if t := a.tenants[tenant]; t != nil && t.byKey[key] != nil && t.byKey[key].ID == id {
		a.push(&Answer{Key: key, Tenant: tenant, At: at - Lifetime})
	}
}

func (a *Answers) push(ans *Answer) {
	a.mu.Lock()
	defer a.mu.Unlock()
	t := a.tenants[ans.Tenant]
	if t == nil {
		t = &table{tenant: ans.Tenant, byKey: map[Key]*Answer{}}
		a.tenants[ans.Tenant] = t
		a.join(t)
	}
	if old := t.byKey[ans.Key]; old != nil {
		a.account(t, old, -1) // expired; its place in the queue goes in its turn
	}
	t.byKey[ans.Key] = ans
	t.queue = append(t.queue, ans)
	a.account(t, ans, 1)
}

// account adds an answer to the figures, or takes it off.
func (a *Answers) account(t *table, ans *Answer, sign int64) {
	a.count.Add(sign)
	a.bytes.Add(sign * ans.size())
	t.bytes += sign * ans.size()
	t.sum += uint64(sign) * ans.fingerprint()
	a.grow(t.share, sign*ans.size())
}

// pop removes the oldest place of a queue. It reports whether an answer went with it:
// a newer one may have its key.
func (a *Answers) pop(t *table) bool {
	ans := t.queue[t.head]
	t.queue[t.head] = nil
	t.head++
	const compactAt = 4096
	if t.head == len(t.queue) || t.head > compactAt && t.head > len(t.queue)/2 {
		t.queue, t.head = append([]*Answer(nil), t.queue[t.head:]...), 0
	}
	if t.byKey[ans.Key] != ans {
		return false
	}
	a.mu.Lock()
	delete(t.byKey, ans.Key)
	a.mu.Unlock()
	a.account(t, ans, -1)
	return true
}

// Shift adds to the times of all answers. Nobody else may have them, as a capture does.
func (a *Answers) Shift(by decision.Time) {
	a.swept += by
	for _, t := range a.tenants {
		t.sum = 0
		for _, ans := range t.queue[t.head:] {
			if ans.At += by; t.byKey[ans.Key] == ans {
				t.sum += ans.fingerprint()
			}
		}
	}
}

// Adopt takes the answers of a tenant of another memory, which is not used any more. Here the
// tenant has another number; the keys stay as they are.
func (a *Answers) Adopt(from *Answers, was, is uint32) {
	t := from.tenants[was]
	if t == nil {
		return
	}
	for _, ans := range t.queue[t.head:] {
		ans.Tenant = is
		a.push(ans)
	}
}

// DropTenant forgets a tenant's answers.
func (a *Answers) DropTenant(ordinal uint32) {
	t := a.tenants[ordinal]
	if t == nil {
		return
	}
	a.count.Add(-int64(len(t.byKey)))
	a.bytes.Add(-t.bytes)
	a.mu.Lock()
	delete(a.tenants, ordinal)
	a.mu.Unlock()
	a.Share(a.owners)
}

// Len returns how many answers there are.
func (a *Answers) Len() int64 { return a.count.Load() }

// Bytes returns their estimated memory.
func (a *Answers) Bytes() int64 { return a.bytes.Load() }

// Evicted counts the answers that went before their 24 hours.
func (a *Answers) Evicted() uint64 { return a.evicted.Load() }

// byBytes is a heap of shares, the largest first. No two are equal, so which one is
// the largest does not depend on the order of the heap.
type byBytes []*share

func (h byBytes) Len() int { return len(h) }
func (h byBytes) Less(i, j int) bool {
	return cmp.Or(cmp.Compare(h[j].bytes, h[i].bytes), cmp.Compare(h[i].owner, h[j].owner)) < 0
}
func (h byBytes) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].place, h[j].place = i, j
}

// Push implements heap.Interface.
func (h *byBytes) Push(t any) {
	t.(*share).place = len(*h)
	*h = append(*h, t.(*share))
}

// Pop implements heap.Interface.
func (h *byBytes) Pop() any {
	last := (*h)[len(*h)-1]
	(*h)[len(*h)-1] = nil
	*h = (*h)[:len(*h)-1]
	return last
}
