// Package labels remembers, as a part of the replicated state, which outcomes decisions
// had: a decision has one label, the first outcome that a model takes for one. It is pure:
// times come with the calls, and they are the log's.
package labels

import (
	"cmp"
	"maps"
	"math"
	"math/bits"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/hash"
	"github.com/praetor-engine/praetor/internal/wire"
)

// The bounds of what is remembered of a tenant. When
// there are more decisions, those whose first outcome came longest ago are forgotten, and a second
// outcome of theirs would count as a first one.
const (
	MaxDecisions = 1 << 20
	Lifetime     = decision.Time(8 * 24 * 60 * 60 * 1000) // above the longest reward window
)

// DecisionBytes is about what a decision costs in memory.
const DecisionBytes = 68

// Level is the level of the log from which each family has its own decisions, and a decision that
// was answered is no provisional silence in the figures.
const Level = 8

// LevelOneSilence is the level of the log from which the silence of a decision is recorded once.
const LevelOneSilence = 10

// levelImports is the level of the log from which the answers to a decision are counted if an import
// brought the first.
const levelImports = 13

// levelRejoin is command.LevelRejoin.
const levelRejoin = 14

// levelReopened is the level of the log from which a decision is marked if an undo has opened it again.
const levelReopened = 16

// levelEarlyLabels is the level of the log from which a provisional silence is not for models that have a label.
const levelEarlyLabels = 24

// levelShown is the level of the log from which a decision has the time of its impression.
const levelShown = 16

// LevelRepeated is the level of the log from which the tries of a ranking at several nodes have one
// provisional silence, and none after the answer.
const LevelRepeated = 19

// maxKinds is how many kinds of outcomes a tenant's decisions can be marked with; further
// ones are not remembered.
const maxKinds = 64

// Memory has the decisions of all tenants. It belongs to one goroutine.
type Memory struct {
	tenants map[uint32]*tenant
	max     int
	steps   decision.Time // see SetSteps

	// The figures may be read from any goroutine.
	count   atomic.Int64
	evicted atomic.Uint64
}

// tenant has the decisions in the order of their first outcomes: a ring.
type tenant struct {
	kinds   []decision.OutcomeKind
	ring    []answered
	head    uint64 // the number of the oldest decision; it lies at head modulo the ring's length
	next    uint64 // the number of the next one
	index   map[uint64]uint64
	evicted uint64
	sum     uint64 // of the decisions' hashes
	runs    []run  // from levelClock on; the first begins at head
}

// answered is a decision that had an outcome.
type answered struct {
	hash uint64
	at   decision.Time
	had  uint64 // bit i: an outcome of kind i
	// From Level on:
	family uint32 // see familyOf; 0: no outcome had one
	marks  uint8
	// From levelImports on, if an import brought the first answer:
	answers uint8  // how many it has; once at the maximum, it stays there
	source  uint16 // sourceOf all of them, or mixed
	// From levelShown on:
	shown decision.Time // of its latest impression, as the client dated it; 0: none
}

// The marks of a decision.
const (
	early    = 1 // it was answered before its silence counted
	reopened = 2 // the latest undo of its last answer came within its window
)

func (a *answered) mark(which uint8, on bool) {
	if a.marks &^= which; on {
		a.marks |= which
	}
}

// mixed is the source of answers that did not all come with one import.
const mixed = 1

// sourceOf distinguishes imports, except one pair in 65 000. It is 0 without an import.
func sourceOf(o *decision.Outcome) uint16 {
	if o.ImportID == "" {
		return 0
	}
	return max(uint16(hash.Mix(hash.Of(o.ImportID))), mixed+1)
}

// extra is what a decision has from Level on, and 0 below it.
func (a answered) extra() uint64 {
	return uint64(a.marks&reopened)<<56 | uint64(a.source)<<41 | uint64(a.answers)<<33 | uint64(a.family)<<1 | uint64(a.marks&early)
}

func familyOf(o *decision.Outcome) uint32 {
	if o.Family == "" {
		return 0
	}
	return max(uint32(hash.Mix(hash.Of(o.Family))), 1)
}

// mix is the decision's part in the digest: the finalizer of splitmix64 (Steele, Lea, Flood
// 2014) over all that it has.
func (a answered) mix() uint64 {
	return hash.Mix(a.hash ^ uint64(a.at)*0x9e3779b97f4a7c15 ^ bits.RotateLeft64(a.had*0xbf58476d1ce4e5b9, 31) ^ a.extra()*0x94d049bb133111eb ^
		bits.RotateLeft64(uint64(a.shown)*0x9e3779b97f4a7c15, 17))
}

// New returns an empty memory.
func New() *Memory { return &Memory{tenants: map[uint32]*tenant{}, max: MaxDecisions} }

// Add adds an outcome to a decision and returns the kinds of those that it had before,
// each once. at and level are those of the log.
func (m *Memory) Add(tenantNumber uint32, o *decision.Outcome, at decision.Time, level uint8) []decision.OutcomeKind {
	t := m.tenants[tenantNumber]
	if t == nil {
		t = &tenant{index: map[uint64]uint64{}}
		m.tenants[tenantNumber] = t
	}
	before := t.next - t.head
	defer func() { m.count.Add(int64(t.next - t.head - before)) }()
	if level >= levelClock {
		t.follow(m.steps)
	}
	for t.head < t.next && t.age(at) >= Lifetime {
		t.forget()
	}
	kind := decision.OutcomeKind{Type: o.Type, Class: o.Class}
	a, key := t.find(o)
	if a == nil {
		if t.push(answered{hash: key, at: at}, m.max) {
			m.evicted.Add(1)
		}
		a = t.at(t.next - 1)
	}
	earlier := t.kindsOf(a.had)
	t.sum -= a.mix()
	a.had |= t.bit(kind)
	if level >= Level {
		a.family = cmp.Or(a.family, familyOf(o))
		if !slices.ContainsFunc(earlier, decision.OutcomeKind.Answers) {
			// Only the rejoin of an outcome knows whether the silence counted.
			a.mark(early, kind.Answers() && o.Counted == nil && !(level >= levelRejoin && o.MayRejoin(level)))
			if level >= levelImports && kind.Answers() && o.ImportID != "" {
				a.answers, a.source = 1, sourceOf(o)
			}
		} else if a.answers > 0 && kind.Answers() {
			a.answers = min(a.answers, math.MaxUint8-1) + 1
			if a.source != sourceOf(o) {
				a.source = mixed
			}
		}
	}
	t.sum += a.mix()
	return earlier
}

// Show notes the time of an impression that was added. To a yes or a no it gives that of its decision,
// as Shown, unless a rejoin has brought one.
func (m *Memory) Show(tenantNumber uint32, o *decision.Outcome, impression bool, level uint8) {
	t, answer := m.tenants[tenantNumber], o.Class != decision.Neutral && o.Shown == 0
	if t == nil || level < levelShown || o.DecisionID == "" || !impression && !answer {
		return
	}
	switch a, _ := t.find(o); {
	case a == nil:
	case impression:
		t.sum -= a.mix()
		a.shown = max(a.shown, decision.Time(o.At))
		t.sum += a.mix()
	default:
		o.Shown = a.shown
	}
}

// Rejoin notes a rejoin, and reports whether it is the first of its outcome. It is remembered like a
// decision that has the outcome's id. An outcome without a family may have been added to another
// family's decision. It is then added to its own, and gets that one's Earlier and Shown.
func (m *Memory) Rejoin(tenantNumber uint32, o *decision.Outcome, at decision.Time, level uint8) bool {
	recorded := o.AsRecorded()
	if m.Rejoined(tenantNumber, &recorded) {
		return false
	}
	once := rejoinOf(&recorded)
	m.Add(tenantNumber, &once, at, level)
	t := m.tenants[tenantNumber]
	a, _ := t.find(o)
	if taken, _ := t.find(&recorded); taken != a {
		o.Earlier, o.Shown = m.Add(tenantNumber, o, at, level), 0
	} else if a != nil && !o.Answered() && (decision.OutcomeKind{Type: o.Type, Class: o.Class}).Answers() {
		t.sum -= a.mix()
		a.mark(early, o.Counted == nil)
		t.sum += a.mix()
	}
	return true
}

// Rejoined reports whether a rejoin has taken the place of a recorded outcome.
func (m *Memory) Rejoined(tenantNumber uint32, o *decision.Outcome) bool {
	if !o.Unjoined() {
		return false
	}
	once := rejoinOf(o)
	return m.First(tenantNumber, &once) != 0
}

func rejoinOf(o *decision.Outcome) decision.Outcome {
	return decision.Outcome{DecisionID: "\x00" + o.ID.String(), Type: o.Type, Class: o.Class}
}

// find returns the decision of an outcome, nil if it had none before, and its key. The first family
// that uses an id has the id's hash, where outcomes without a family find it too.
func (t *tenant) find(o *decision.Outcome) (*answered, uint64) {
	first, family := hash.Of(o.DecisionID), familyOf(o)
	further := hash.Mix(hash.Mix(first) ^ uint64(family))
	if number, known := t.index[further]; known {
		return t.at(number), further
	}
	number, known := t.index[first]
	if !known {
		return nil, first
	}
	if a := t.at(number); family == 0 || a.family == 0 || a.family == family {
		return a, first
	}
	return nil, further
}

// First returns when the first outcome of an outcome's decision was added, 0 if none is remembered.
func (m *Memory) First(tenantNumber uint32, o *decision.Outcome) decision.Time {
	if t := m.tenants[tenantNumber]; t != nil {
		if a, _ := t.find(o); a != nil {
			return a.at
		}
	}
	return 0
}

// AnsweredEarly reports whether the decision of a provisional silence has an answer that did not know
// of it. An answer that knew has taken the silence back, even if it came first in the log.
func (m *Memory) AnsweredEarly(tenantNumber uint32, o *decision.Outcome) bool {
	t := m.tenants[tenantNumber]
	if t == nil {
		return false
	}
	a, _ := t.find(o)
	return a != nil && a.marks&early != 0
}

// BeforeSilence returns the kinds of the outcomes that the decision of a provisional silence had
// before: an answer to which some model gives no weight, or those before its ranking was repeated.
// The engine's own ids are never repeated.
func (m *Memory) BeforeSilence(tenantNumber uint32, o *decision.Outcome, level uint8) []decision.OutcomeKind {
	t := m.tenants[tenantNumber]
	_, unique := decision.ParseDecisionID(o.DecisionID)
	if t == nil || unique && level < levelEarlyLabels || level < LevelRepeated {
		return nil
	}
	if a, _ := t.find(o); a != nil && (a.marks&early != 0 || !unique && a.at < decision.Time(o.At)) {
		return t.kindsOf(a.had)
	}
	return nil
}

// CountsAgain notes a provisional silence, and reports whether one of its decision was noted before: each
// node that made a try of the ranking sends one. It is remembered like a decision of its own.
func (m *Memory) CountsAgain(tenantNumber uint32, o *decision.Outcome, at decision.Time, level uint8) bool {
	if level < LevelRepeated {
		return false
	}
	once := decision.Outcome{DecisionID: "\x01" + o.DecisionID, Family: o.Family, Type: o.Type, Class: o.Class}
	return len(m.Add(tenantNumber, &once, at, level)) > 0
}

// Remove takes an outcome that was undone off its decision, unless one of its kind came before it.
// last: that was the decision's last answer. others: it was the first, and answers that did not come
// with its import are left.
func (m *Memory) Remove(tenantNumber uint32, o *decision.Outcome) (last, others bool) {
	t, kind := m.tenants[tenantNumber], decision.OutcomeKind{Type: o.Type, Class: o.Class}
	if o.DecisionID == "" {
		return false, false
	}
	var a *answered
	if t != nil {
		a, _ = t.find(o)
	}
	if a == nil { // forgotten: the outcome has all that is known
		return kind.Answers() && !o.Answered(), false
	}
	t.sum -= a.mix()
	defer func() { t.sum += a.mix() }()
	had, repeats := a.had, slices.Contains(o.Earlier, kind)
	if !repeats {
		a.had &^= t.bit(kind)
	}
	switch {
	case !kind.Answers():
		if a.shown == decision.Time(o.At) { // the import may come again with other times
			a.shown = 0
		}
		return false, false
	case a.answers == 0: // not counted
		last = !repeats && a.had&t.answerBits() == 0
	case a.answers == 1:
		last, a.answers, a.source = true, 0, 0
		a.had &^= t.answerBits()
	default:
		if a.answers < math.MaxUint8 {
			a.answers--
		}
		if a.had&t.answerBits() == 0 { // a later answer is of the same kind
			a.had = had
		}
		others = a.source == mixed && !o.Answered()
	}
	if last {
		a.mark(early, false)
	}
	return last, others
}

// SetReopened notes whether the undo of a decision's last answer has opened it again. The node that
// decided needs that if it gets a snapshot in place of the undo.
func (m *Memory) SetReopened(tenantNumber uint32, o *decision.Outcome, open bool, level uint8) {
	t := m.tenants[tenantNumber]
	if t == nil || level < levelReopened {
		return
	}
	if a, _ := t.find(o); a != nil {
		t.sum -= a.mix()
		a.mark(reopened, open)
		t.sum += a.mix()
	}
}

// Reopened reports whether an undo has opened a family's decision again. It returns the kinds of the
// outcomes that the decision has now.
func (m *Memory) Reopened(tenantNumber uint32, family, decisionID string) ([]decision.OutcomeKind, bool) {
	if t := m.tenants[tenantNumber]; t != nil {
		if a, _ := t.find(&decision.Outcome{DecisionID: decisionID, Family: family}); a != nil && a.marks&reopened != 0 {
			return t.kindsOf(a.had), true
		}
	}
	return nil, false
}

// answerBits returns the bits of the kinds that answer a decision.
func (t *tenant) answerBits() (all uint64) {
	for i, k := range t.kinds {
		if k.Answers() {
			all |= 1 << i
		}
	}
	return all
}

func (t *tenant) at(number uint64) *answered { return &t.ring[number%uint64(len(t.ring))] }

// push adds a decision and reports whether an older one had to go.
func (t *tenant) push(a answered, bound int) (evicted bool) {
	if t.next-t.head >= uint64(bound) {
		t.forget()
		t.evicted++
		evicted = true
	}
	if t.next-t.head == uint64(len(t.ring)) {
		t.grow(max(2*len(t.ring), 64))
	}
	*t.at(t.next) = a
	t.index[a.hash] = t.next
	t.next++
	t.sum += a.mix()
	return evicted
}

func (t *tenant) grow(size int) {
	old := *t
	t.ring = make([]answered, size)
	for n := t.head; n < t.next; n++ {
		*t.at(n) = *old.at(n)
	}
}

// forget forgets the oldest decision.
func (t *tenant) forget() {
	oldest := t.at(t.head)
	delete(t.index, oldest.hash)
	t.sum -= oldest.mix()
	t.head++
	t.moveRuns()
}

// bit returns the bit of a kind, 0 when there are too many.
func (t *tenant) bit(kind decision.OutcomeKind) uint64 {
	i := slices.Index(t.kinds, kind)
	if i < 0 {
		if len(t.kinds) == maxKinds {
			return 0
		}
		i = len(t.kinds)
		t.kinds = append(t.kinds, decision.OutcomeKind{Type: strings.Clone(kind.Type), Class: kind.Class})
	}
	return 1 << i
}

func (t *tenant) kindsOf(had uint64) (all []decision.OutcomeKind) {
	for i := range t.kinds {
		if had>>i&1 == 1 {
			all = append(all, t.kinds[i])
		}
	}
	return all
}

// Adopt takes a tenant of another memory, which is not used any more, under a number of its own.
func (m *Memory) Adopt(from *Memory, was, is uint32) {
	if t := from.tenants[was]; t != nil {
		m.tenants[is], t.runs = t, nil // this log has other steps, so the dates give the ages
		m.count.Add(int64(t.next - t.head))
	}
}

// DropTenant forgets a tenant.
func (m *Memory) DropTenant(tenantNumber uint32) {
	if t := m.tenants[tenantNumber]; t != nil {
		m.count.Add(-int64(t.next - t.head))
		delete(m.tenants, tenantNumber)
	}
}

// Digest appends a fingerprint of all that Append writes, without looking at each decision.
func (m *Memory) Digest(b []byte) []byte {
	for _, number := range slices.Sorted(maps.Keys(m.tenants)) {
		t := m.tenants[number]
		for _, v := range [...]uint64{uint64(number), t.next - t.head, t.evicted, t.sum, uint64(len(t.kinds))} {
			b = wire.AppendUvarint(b, v)
		}
		for _, k := range t.kinds {
			b = append(wire.AppendString(b, k.Type), byte(k.Class))
		}
		if len(t.runs) > 0 {
			b = appendRuns(b, t.runs)
		}
	}
	return b
}

// Stats are a memory's figures.
type Stats struct {
	Decisions int64  `metric:"decisions_answered" help:"Decisions whose outcomes are remembered, so that each has one label. The same on every node."`
	Evicted   uint64 `metric:"decisions_answered_evicted_total" help:"Decisions whose outcomes were forgotten because there were too many, since the start."`
}

// Stats returns the present figures.
func (m *Memory) Stats() Stats { return Stats{m.count.Load(), m.evicted.Load()} }

// Capture is a memory as of one moment.
type Capture []capturedTenant

type capturedTenant struct {
	number  uint32
	kinds   []decision.OutcomeKind
	ring    []answered // oldest first
	evicted uint64
	runs    []run
}

// Capture copies the memory: at most 40 MiB for each tenant, some milliseconds.
func (m *Memory) Capture() Capture {
	var c Capture
	for _, number := range slices.Sorted(maps.Keys(m.tenants)) {
		t := m.tenants[number]
		ring := make([]answered, 0, t.next-t.head)
		for n := t.head; n < t.next; n++ {
			ring = append(ring, *t.at(n))
		}
		c = append(c, capturedTenant{number, t.kinds[:len(t.kinds):len(t.kinds)], ring, t.evicted, slices.Clone(t.runs)})
	}
	return c
}

// The encoded memory: a version byte, a count, then for each tenant its number, its
// evictions, the kinds of outcomes (type, class), and the decisions, oldest first: hash (8
// bytes), time since the one before (varint) and kinds (uvarint). In version 2 answered.extra
// (uvarint) follows the kinds. In version 3 the runs follow the decisions too: a count, then of each
// the place of its first decision and its steps. In version 4 answered.shown (varint) follows extra.
const plainVersion, extraVersion, runsVersion, shownVersion = 1, 2, 3, 4

// version is the oldest that has room for the memory, so that older builds read it below Level.
func (c Capture) version() byte {
	if c.has(func(a answered) bool { return a.shown != 0 }) {
		return shownVersion
	}
	if slices.ContainsFunc(c, func(t capturedTenant) bool { return len(t.runs) > 0 }) {
		return runsVersion
	}
	if c.has(func(a answered) bool { return a.extra() != 0 }) {
		return extraVersion
	}
	return plainVersion
}

func (c Capture) has(f func(answered) bool) bool {
	return slices.ContainsFunc(c, func(t capturedTenant) bool { return slices.ContainsFunc(t.ring, f) })
}

// Append appends the binary form, which is canonical.
func (c Capture) Append(b []byte) []byte {
	version := c.version()
	b = wire.AppendUvarint(append(b, version), uint64(len(c)))
	for i := range c {
		t := &c[i]
		b = wire.AppendUvarint(wire.AppendUvarint(b, uint64(t.number)), t.evicted)
		b = wire.AppendUvarint(b, uint64(len(t.kinds)))
		for _, k := range t.kinds {
			b = append(wire.AppendString(b, k.Type), byte(k.Class))
		}
		b = wire.AppendUvarint(b, uint64(len(t.ring)))
		last := decision.Time(0)
		for _, a := range t.ring {
			b = wire.AppendVarint(wire.AppendUint64(b, a.hash), int64(a.at-last))
			b = wire.AppendUvarint(b, a.had)
			if version >= extraVersion {
				b = wire.AppendUvarint(b, a.extra())
			}
			if version >= shownVersion {
				b = wire.AppendVarint(b, int64(a.shown))
			}
			last = a.at
		}
		if version >= runsVersion {
			b = appendRuns(b, t.runs)
		}
	}
	return b
}

// Restore reads what Append wrote; "" is the empty memory.
func Restore(s string) (*Memory, error) {
	m := New()
	if s == "" {
		return m, nil
	}
	r := wire.NewReader(s)
	version := r.Byte()
	if version < plainVersion || version > shownVersion {
		r.Fail("labels of decisions have version %d, want %d to %d", version, plainVersion, shownVersion)
	}
	for range r.Count(4) {
		number := uint32(r.Uvarint())
		t := &tenant{index: map[uint64]uint64{}, evicted: r.Uvarint()}
		for range r.Count(2) {
			t.kinds = append(t.kinds, decision.OutcomeKind{Type: strings.Clone(r.String()), Class: decision.Classification(r.Byte())})
		}
		n, last := r.Count(10), decision.Time(0)
		if len(t.kinds) > maxKinds || n > m.max || m.tenants[number] != nil {
			r.Fail("tenant %d has %d kinds and %d decisions", number, len(t.kinds), n)
			break
		}
		for range n {
			a := answered{hash: r.Uint64(), at: last + decision.Time(r.Varint()), had: r.Uvarint()}
			if version >= extraVersion {
				extra := r.Uvarint()
				a.family, a.marks = uint32(extra>>1), uint8(extra&early|extra>>56&reopened)
				a.answers, a.source = uint8(extra>>33), uint16(extra>>41)
			}
			if version >= shownVersion {
				a.shown = decision.Time(r.Varint())
			}
			last = a.at
			t.push(a, m.max)
		}
		if version >= runsVersion {
			t.readRuns(&r)
		}
		m.tenants[number] = t
		m.count.Add(int64(n))
	}
	return m, r.Close()
}
