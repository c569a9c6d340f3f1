package attribution

import (
	"slices"
	"sort"

	"github.com/praetor-engine/praetor/internal/wire"
)

// Outcome is the result of recording an event.
type Outcome uint8

// The outcomes.
const (
	Recorded  Outcome = iota
	Duplicate         // the key was seen; nothing changed
	TooLate           // it is older than what was forgotten; nothing changed
)

// touch is an exposure with the rewards that are credited to it.
type touch struct {
	Exposure
	hits   uint32
	amount Amount
	first  uint8 // 1 + the bin of the first reward's delay, 0 without; of boolean rewards
}

// total is what the exposures of one side brought a visitor.
type total struct {
	exposures, hits uint64
	amount          Amount
}

// Journey is what is remembered of one visitor: enough to credit what still comes.
// Its methods bring the table up to date with it; both belong to one goroutine. The
// zero Journey is a new visitor.
//
// Cost: an event takes a search among the visitor's events of its kind, and looks at
// the rewards within a window of an exposure. 56 bytes an exposure, 24 a reward.
type Journey struct {
	touches []touch  // ascending
	gains   []Reward // ascending
	totals  [2]total // treated, held out
}

// credited returns which exposure a reward is credited to, −1 for none.
func (j *Journey) credited(rules *Rules, at int64) int {
	if rules.First {
		i, _ := slices.BinarySearchFunc(j.touches, at-rules.Window, func(t touch, from int64) int { return compareTime(t.At, from) })
		if i < len(j.touches) && j.touches[i].At <= at {
			return i
		}
		return -1
	}
	i, _ := slices.BinarySearchFunc(j.touches, at, func(t touch, at int64) int {
		if t.At <= at {
			return -1
		}
		return 1
	})
	if i > 0 && at-j.touches[i-1].At <= rules.Window {
		return i - 1
	}
	return -1
}

func compareTime(a, b int64) int {
	if a < b {
		return -1
	}
	return 1
}

// rewardsOf returns the rewards that are credited to an exposure.
func (j *Journey) rewardsOf(rules *Rules, i int) []Reward {
	from, to := j.touches[i].At, j.touches[i].At+rules.Window
	switch {
	case rules.First && i > 0:
		from = max(from, j.touches[i-1].At+rules.Window+1)
	case !rules.First && i+1 < len(j.touches):
		to = min(to, j.touches[i+1].At-1)
	}
	return between(j.gains, from, to)
}

// inWindow returns the part of ascending rewards in the window of an exposure; none if there is no exposure i.
func (j *Journey) inWindow(rules *Rules, i int, rewards []Reward) []Reward {
	if i < 0 || i >= len(j.touches) {
		return nil
	}
	return between(rewards, j.touches[i].At, j.touches[i].At+rules.Window)
}

// between returns the part of ascending rewards from one time to another, both included.
func between(rewards []Reward, from, to int64) []Reward {
	rewards = rewards[sort.Search(len(rewards), func(i int) bool { return rewards[i].At >= from }):]
	return rewards[:sort.Search(len(rewards), func(i int) bool { return rewards[i].At > to })]
}

// change credits rewards to an exposure, or takes them away: by is 1 or −1.
func (j *Journey) change(t *Table, i int, by int32, rewards []Reward) {
	if len(rewards) == 0 {
		return
	}
	x := &j.touches[i]
	j.remove(t, x)
	x.hits += uint32(by * int32(len(rewards)))
	for _, r := range rewards {
		x.amount += Amount(by) * r.Value
		if t.rules.Numeric {
			t.delays[binOf(r.At-x.At)] += uint64(int64(by)) // each reward adds to the sum
		}
	}
	if !t.rules.Numeric {
		x.first = j.firstDelay(&t.rules, i)
	}
	j.put(t, x)
}

// firstDelay returns touch.first.
func (j *Journey) firstDelay(rules *Rules, i int) uint8 {
	if own := j.rewardsOf(rules, i); len(own) > 0 {
		return uint8(1 + binOf(own[0].At-j.touches[i].At))
	}
	return 0
}

func (j *Journey) remove(t *Table, x *touch) {
	t.take(&x.Exposure, t.rules.value(x.hits, x.amount))
	if x.first > 0 {
		t.delays[x.first-1]--
	}
	s := &j.totals[side(x.Holdout)]
	s.exposures--
	s.hits -= uint64(x.hits)
	s.amount -= x.amount
}

func (j *Journey) put(t *Table, x *touch) {
	t.give(&x.Exposure, t.rules.value(x.hits, x.amount))
	if x.first > 0 {
		t.delays[x.first-1]++
	}
	j.totals[side(x.Holdout)].add(x)
}

func (s *total) add(x *touch) {
	s.exposures++
	s.hits += uint64(x.hits)
	s.amount += x.amount
}

// leave takes the visitor out of the table's visitors, enter puts it back.
func (j *Journey) leave(t *Table) {
	for i := range j.totals {
		if s := &j.totals[i]; s.exposures > 0 {
			t.visitors[i].take(s.value(&t.rules))
		}
	}
}

func (j *Journey) enter(t *Table) {
	for i := range j.totals {
		if s := &j.totals[i]; s.exposures > 0 {
			t.visitors[i].give(s.value(&t.rules))
		}
	}
}

func (s *total) value(rules *Rules) int64 {
	return rules.value(uint32(min(s.hits, 1)), s.amount)
}

// Expose records an exposure.
func (j *Journey) Expose(t *Table, e Exposure) Outcome {
	if e.Key != 0 && slices.ContainsFunc(j.touches, func(x touch) bool { return x.Key == e.Key }) {
		return Duplicate
	}
	j.leave(t)
	defer j.enter(t)
	at, _ := slices.BinarySearchFunc(j.touches, &e, func(x touch, e *Exposure) int { return x.compare(e) })
	j.touches = slices.Insert(j.touches, at, touch{Exposure: e})
	j.put(t, &j.touches[at])
	won := j.rewardsOf(&t.rules, at)
	loser := at - 1 // only one exposure can have had them
	if t.rules.First {
		loser = at + 1
	}
	j.change(t, loser, -1, j.inWindow(&t.rules, loser, won))
	j.change(t, at, 1, won)
	return Recorded
}

// Reward records a reward.
func (j *Journey) Reward(t *Table, r Reward) Outcome {
	if r.Key != 0 && slices.ContainsFunc(j.gains, func(g Reward) bool { return g.Key == r.Key }) {
		return Duplicate
	}
	j.leave(t)
	defer j.enter(t)
	at, _ := slices.BinarySearchFunc(j.gains, &r, func(g Reward, r *Reward) int { return g.compare(r) })
	j.gains = slices.Insert(j.gains, at, r)
	if i := j.credited(&t.rules, r.At); i >= 0 {
		j.change(t, i, 1, j.gains[at:at+1])
	}
	return Recorded
}

// Forget drops what no event from a time on can change any more: rewards before it,
// exposures more than a window before it. What they brought stays in the table. The
// owner must refuse all events before that time from then on, must not choose it later
// than a window ago, and loses, with a journey that becomes empty, that its visitor was
// counted: who returns is another.
func (j *Journey) Forget(t *Table, before int64) {
	gains, _ := slices.BinarySearchFunc(j.gains, before, func(r Reward, at int64) int { return compareTime(r.At, at) })
	j.gains = slices.Delete(j.gains, 0, gains)
	touches, _ := slices.BinarySearchFunc(j.touches, before-t.rules.Window, func(x touch, at int64) int { return compareTime(x.At, at) })
	t.strata.store(&t.rules, j.touches[:touches], t.storing)
	j.touches = slices.Delete(j.touches, 0, touches)
}

// hasOld reports whether Forget has something to drop.
func (j *Journey) hasOld(rules *Rules, before int64) bool {
	return len(j.gains) > 0 && j.gains[0].At < before || len(j.touches) > 0 && j.touches[0].At < before-rules.Window
}

// Empty reports whether nothing is remembered.
func (j *Journey) Empty() bool { return len(j.touches) == 0 && len(j.gains) == 0 }

// events returns how many exposures and rewards are remembered.
func (j *Journey) events() int { return len(j.touches) + len(j.gains) }

// Append appends the binary form, which is canonical.
func (j *Journey) Append(b []byte) []byte {
	b = wire.AppendUvarint(b, uint64(len(j.touches)))
	for i := range j.touches {
		x := &j.touches[i]
		b = wire.AppendVarint(b, x.At)
		b = wire.AppendUint64(b, x.Key)
		b = wire.AppendUvarint(b, x.Cell)
		b = wire.AppendUvarint(b, uint64(x.Variant))
		b = append(wire.AppendBool(b, x.Holdout), x.first)
		b = wire.AppendUvarint(b, uint64(x.hits))
		b = wire.AppendVarint(b, int64(x.amount))
	}
	b = wire.AppendUvarint(b, uint64(len(j.gains)))
	for i := range j.gains {
		g := &j.gains[i]
		b = wire.AppendVarint(b, g.At)
		b = wire.AppendUint64(b, g.Key)
		b = wire.AppendVarint(b, int64(g.Value))
	}
	for i := range j.totals {
		b = wire.AppendUvarint(b, j.totals[i].exposures)
		b = wire.AppendUvarint(b, j.totals[i].hits)
		b = wire.AppendVarint(b, int64(j.totals[i].amount))
	}
	return b
}

// readJourney reads what Append wrote. That the form is canonical is for the caller
// to check, by writing it again.
func readJourney(r *wire.Reader) *Journey {
	j := &Journey{touches: make([]touch, r.Count(15))}
	for i := range j.touches {
		x := touch{Exposure: Exposure{At: r.Varint(), Key: r.Uint64(), Cell: r.Uvarint()}}
		variant := r.Uvarint()
		x.Holdout, x.first = r.Bool(), r.Byte()
		hits := r.Uvarint()
		x.Variant, x.hits, x.amount = uint16(variant), uint32(hits), Amount(r.Varint())
		if x.first > delayBins {
			r.Fail("exposure %d has its first reward in bin %d", i, x.first)
			x.first = 0
		}
		j.touches[i] = x
		if i > 0 && j.touches[i-1].compare(&x.Exposure) > 0 {
			r.Fail("exposure %d is before the one before it", i)
		}
	}
	j.gains = make([]Reward, r.Count(10))
	for i := range j.gains {
		j.gains[i] = Reward{At: r.Varint(), Key: r.Uint64(), Value: Amount(r.Varint())}
		if i > 0 && j.gains[i-1].compare(&j.gains[i]) > 0 {
			r.Fail("reward %d is before the one before it", i)
		}
	}
	for i := range j.totals {
		j.totals[i] = total{r.Uvarint(), r.Uvarint(), Amount(r.Varint())}
	}
	return j
}
