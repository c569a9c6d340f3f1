package pending

import (
	"encoding/binary"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/hash"
)

// Decision is one decision: who was offered what, on which features, by which model.
type Decision struct {
	ID       string // as the client was answered
	KeyID    string // of the key that chose the id; empty: the engine made it, or it is not known
	TenantID string
	Tenant   uint32 // the tenant's number
	Owner    uint32 // of a sandbox, the number of the tenant whose memory it uses
	At       decision.Time
	Steps    decision.Time // see Moment
	Window   decision.Time // how long outcomes may follow, in milliseconds

	ModelID, Family, Variant, ExperimentID string
	Version                                uint64 // of the model

	CustomerID string
	ChannelID  string
	Row        decision.Row // customer and context, sorted by name
	Offers     []Offer      // as they were ranked, the first first
}

// Offer is one offer of a decision.
type Offer struct {
	ID         string
	CategoryID string
	Attributes decision.Row     // the offer's own, sorted by name
	Propensity float64          // the probability of ranking first; 0: not known
	History    decision.Summary // the customer's with it
}

// Options are a store's bounds.
type Options struct {
	Node        string // the id of this node
	Bytes       int64  // memory for all decisions; 0: none are remembered
	TenantBytes int64  // memory for those of one tenant
}

// The default bounds.
const (
	DefaultBytes       = 512 << 20
	DefaultTenantBytes = 256 << 20
)

// Validate names every problem of the options.
func (o *Options) Validate() error {
	if o.Bytes < 0 || o.TenantBytes < 0 || o.TenantBytes > o.Bytes {
		return fmt.Errorf("pending: the memory of decisions must be at least 0, and a tenant's at most all of it; got %d bytes and %d for a tenant", o.Bytes, o.TenantBytes)
	}
	return nil
}

// shardCount divides the decisions by their ids, so that processors seldom wait for
// each other.
const shardCount = 16

// Store remembers decisions. It is safe for use from any goroutine.
type Store struct {
	options Options
	node    uint32
	clock   clock
	shards  [shardCount]shard
	encode  sync.Pool   // of *record
	outage  atomic.Bool // of the whole node

	used    atomic.Int64 // bytes
	tenants sync.Map     // number → *usage
	recent  [256]atomic.Pointer[usage]

	delaysMu sync.Mutex
	delays   map[familyKey]*delays
	turn     atomic.Uint32 // whose remainder is the shard that Provisional begins with

	remembered, passed atomic.Uint64 // decisions in the sample and out of it
	count              atomic.Int64
}

// usage is what one tenant's decisions take.
type usage struct {
	tenant uint32
	owner  atomic.Pointer[usage] // of a sandbox that has decided; its decisions count there
	bytes  atomic.Int64
	open   atomic.Int64 // chunks that were made for it and are not full
	outage atomic.Bool  // of this tenant alone
	barred atomic.Bool  // see Bar
}

// New returns an empty store.
func New(options Options) *Store {
	s := &Store{options: options, node: decision.NodeNumber(options.Node), delays: map[familyKey]*delays{}}
	s.clock.start = time.Now()
	s.encode.New = func() any { return new(record) }
	for i := range s.shards {
		s.shards[i].store, s.shards[i].index, s.shards[i].older = s, map[uint64]place{}, map[place]place{}
	}
	return s
}

// NewID appends the id of a decision that this node makes now to dst. It says which node to ask
// for the decision, and ends in the mark of the family. That leaves 40 random bits for a second
// of a node, so an id that is in use is drawn again.
func (s *Store) NewID(dst []byte, tenant uint32, family string, at decision.Time, rng *rand.Rand) []byte {
	draw := func() []byte {
		id := decision.NewDecisionID(s.node, at, rng)
		id.Random = id.Random&^0xffff | uint64(Mark(family))
		return id.Append(dst)
	}
	text := draw()
	hash := hashOf(tenant, text[len(dst):])
	sh := &s.shards[hash%shardCount]
	sh.mu.Lock()
	_, used := sh.index[keyOfBytes(tenant, text[len(dst):])]
	sh.mu.Unlock()
	if used {
		return draw()
	}
	return text
}

// KeySize is the size of what tells a ranking with an idempotency key from all others.
const KeySize = 13

// AppendKeyedID appends the id of a ranking with an idempotency key: the key and the mark of the family.
// Every node makes the same one. It names no node and no time, so it counts as a client's id.
func AppendKeyedID(dst []byte, key [KeySize]byte, family string) []byte {
	var raw [KeySize + 2]byte
	binary.BigEndian.PutUint16(raw[copy(raw[:], key[:]):], Mark(family))
	return decision.IDEncoding.AppendEncode(append(dst, decision.KeyedPrefix...), raw[:])
}

// Keyed reports whether an id is that of a ranking with an idempotency key.
func Keyed(id string) bool { return strings.HasPrefix(id, decision.KeyedPrefix) }

// MarkOf returns the mark in an id that the engine made.
func MarkOf(id string) (mark uint16, ok bool) {
	if made, ok := decision.ParseDecisionID(id); ok {
		return uint16(made.Random), true
	}
	text, ok := strings.CutPrefix(id, decision.KeyedPrefix)
	if !ok {
		return 0, false
	}
	raw, err := decision.IDEncoding.DecodeString(text)
	if err != nil || len(raw) != KeySize+2 {
		return 0, false
	}
	return binary.BigEndian.Uint16(raw[KeySize:]), true
}

// Mark returns the lowest 16 bits of the ids of a family's decisions.
func Mark(family string) uint16 { return uint16(hashOf(0, family)) }

// Remember keeps a decision until its window ends. It copies what it keeps, waits for
// nothing but a short lock, and does not allocate in the steady state. When memory runs
// short it keeps a sample, see DESIGN.md.
func (s *Store) Remember(d *Decision) {
	u := s.usage(d.Tenant)
	if d.Owner != 0 && u.owner.Load() == nil {
		u.owner.Store(s.usage(d.Owner))
	}
	if u.barred.Load() {
		s.passed.Add(1)
		return
	}
	var flags byte
	if s.outage.Load() || u.outage.Load() {
		flags = flagOutage
	}
	s.remember(d, flags, 0)
}

// Bar says whether none of a tenant's new decisions is remembered.
func (s *Store) Bar(tenant uint32, barred bool) { s.usage(tenant).barred.Store(barred) }

// BytesOf returns the memory of a tenant's decisions, with those of its owner and that one's sandboxes.
func (s *Store) BytesOf(tenant uint32) int64 { return s.account(tenant).bytes.Load() }

func (s *Store) remember(d *Decision, flags byte, moved decision.Time) bool {
	u := s.account(d.Tenant)
	hash, level := hashOf(d.Tenant, d.ID), s.level(u)
	if moved != 0 && level < noRoom { // early outcomes have counted, so a sample would be biased
		level = 0
	}
	if len(d.Offers) == 0 || d.Window <= 0 || !sampled(hash, level) || tooLarge(d) {
		s.passed.Add(1)
		return false
	}
	r := s.encode.Get().(*record)
	r.encode(d, s.node)
	r.body[0] |= flags
	s.shards[hash%shardCount].put(keyOf(d.Tenant, d.ID), d.Window, moved, r, u)
	s.encode.Put(r)
	s.remembered.Add(1)
	return true
}

// maxFeatures bounds the bytes that an outcome takes from its decision. So a small request cannot
// name gigabytes, and the silence of maxDue decisions fits into one command.
const maxFeatures = 48 << 10

func tooLarge(d *Decision) bool {
	offer := 0
	for i := range d.Offers {
		offer = max(offer, sizeOf(d.Offers[i].Attributes))
	}
	return sizeOf(d.Row)+offer > maxFeatures
}

// sizeOf is about the size of a row in the log, where each member of a set has its name.
func sizeOf(row decision.Row) (size int) {
	for i := range row {
		size += len(row[i].Name) + len(row[i].Text) + 10
	}
	return size
}

// level returns the share of new decisions that are remembered, as a power of ½. It follows the
// room that is left, so that memory never runs out, and no decision that was taken is
// dropped before its window ends: whether one is in the sample has nothing to do with
// its outcome. A tenant's room is what is free, up to its own bound. So the largest tenants are sampled first.
func (s *Store) level(u *usage) int {
	own := u.bytes.Load() + max(u.open.Load()-freeWindows*shardCount, 0)*int64(s.chunkSize())
	return levelOf(own, min(own+s.options.Bytes-s.used.Load(), s.options.TenantBytes))
}

// freeWindows is for how many lengths of window a tenant's open chunks do not count.
const freeWindows = 2

// levelOf is 0 while half of the memory is free, 1 while a quarter is, and so on.
func levelOf(used, bound int64) int {
	free := bound - used
	if free <= 0 {
		return noRoom
	}
	return bits.Len64(uint64(bound/free)) - 1
}

// noRoom is the level at which nothing is remembered.
const noRoom = 64

// sampled reports whether the decision with a hash is in the sample of a level.
func sampled(hash uint64, level int) bool {
	return level < noRoom && hash>>(64-level) == 0
}

// account returns the usage in which a tenant's decisions count.
func (s *Store) account(tenant uint32) *usage {
	u := s.usage(tenant)
	if owner := u.owner.Load(); owner != nil {
		return owner
	}
	return u
}

// usage finds a tenant's usage without allocating.
func (s *Store) usage(tenant uint32) *usage {
	place := &s.recent[tenant%uint32(len(s.recent))]
	if u := place.Load(); u != nil && u.tenant == tenant {
		return u
	}
	u, _ := s.tenants.LoadOrStore(tenant, &usage{tenant: tenant})
	place.Store(u.(*usage))
	return u.(*usage)
}

// hashOf is FNV-1a over 8 bytes at a time: the same in every process, since decisions
// outlive one. It chooses shards and samples.
func hashOf[S string | []byte](tenant uint32, id S) uint64 {
	h := (hash.Start ^ uint64(tenant)) * hash.Prime
	for ; len(id) >= 8; id = id[8:] {
		h = (h ^ (uint64(id[0]) | uint64(id[1])<<8 | uint64(id[2])<<16 | uint64(id[3])<<24 |
			uint64(id[4])<<32 | uint64(id[5])<<40 | uint64(id[6])<<48 | uint64(id[7])<<56)) * hash.Prime
		h ^= h >> 32
	}
	return hash.Mix(hash.Add(h, id))
}

// keyOf is the hash of the index. With hashOf, a client could make an id that replaces the decision of another tenant.
func keyOf(tenant uint32, id string) uint64 { return hash.LocalText(id) + uint64(tenant) }

func keyOfBytes(tenant uint32, id []byte) uint64 { return hash.LocalBytes(id) + uint64(tenant) }

func (sh *shard) keyOf(v *view) uint64 {
	var text [64]byte
	return keyOfBytes(v.tenant, v.appendID(text[:0], sh.store.node))
}

// Stats are a store's figures.
type Stats struct {
	Decisions  int64  `metric:"decisions_pending" help:"Decisions that wait on this node for their outcomes."`
	Bytes      int64  `metric:"decisions_pending_bytes" help:"Their memory, in bytes."`
	Remembered uint64 `metric:"decisions_remembered_total" help:"Decisions that this node remembered for their outcomes."`
	Passed     uint64 `metric:"decisions_not_sampled_total" help:"Decisions that this node did not remember, as memory runs short: neither their outcomes nor their silence are learned."`
}

// Stats returns the present figures.
func (s *Store) Stats() Stats {
	return Stats{Decisions: s.count.Load(), Bytes: s.used.Load(), Remembered: s.remembered.Load(), Passed: s.passed.Load()}
}
