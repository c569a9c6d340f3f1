package attribution

import (
	"maps"
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/factorial"
	"github.com/praetor-engine/praetor/internal/wire"
)

// MaxPeriods is how many periods are stored; beyond it the oldest goes.
const MaxPeriods = 100

// maxShares is under how many shares of the holdout a visitor counts. Each pair of them costs time and memory.
const maxShares = 8

// Period is a time with one share of held-out visitors. It lasts until the next one.
type Period struct {
	From    int64   `json:"from"` // Unix milliseconds
	Percent float64 `json:"percent"`
}

// Periods ascend and are immutable. There are none while the share has never changed.
type Periods []Period

// Changed returns the periods after the share went from one percentage to another.
func (p Periods) Changed(from, to float64, at int64) Periods {
	if from == to {
		return p
	}
	if len(p) == 0 {
		p = Periods{{0, from}}
	}
	return slices.Concat(p[max(len(p)+1-MaxPeriods, 0):], Periods{{max(at, p[len(p)-1].From+1), to}})
}

// Percent returns the share that was held out at a time, or otherwise if no period has the time.
func (p Periods) Percent(at int64, otherwise float64) float64 {
	if i := p.index(at); i >= 0 {
		return p[i].Percent
	}
	return otherwise
}

// withoutHoldout reports whether all times from one to another are in one period that holds out nobody.
func (p Periods) withoutHoldout(from, to int64) bool {
	i := p.index(from)
	return i >= 0 && p[i].Percent == 0 && i == p.index(to)
}

// index returns the period of a time, −1 for none.
func (p Periods) index(at int64) int {
	i, _ := slices.BinarySearchFunc(p, at+1, func(x Period, at int64) int { return compareTime(x.From, at) })
	return i - 1
}

// strata count the visitors of both sides by period. A tracker stores those whom it has
// forgotten; a table as of a time has all.
type strata struct {
	periods  Periods
	visitors [][2]counts
	overlaps overlaps
}

// add counts a visitor once for each share of the holdout under which it came, in the first period
// with that share. Under another share it may be on the other side. Only the first shares count.
func (s *strata) add(rules *Rules, touches []touch, shares int) {
	type stay struct {
		period int
		totals [2]total
	}
	stays := make([]stay, 0, 4)
	for i := range touches {
		x := &touches[i]
		p := s.periods.index(x.At)
		if p < 0 || s.periods[p].Percent == 0 {
			continue
		}
		at := slices.IndexFunc(stays, func(y stay) bool { return s.periods[y.period].Percent == s.periods[p].Percent })
		if at < 0 && len(stays) == shares {
			continue
		} else if at < 0 {
			at, stays = len(stays), append(stays, stay{period: p})
		}
		stays[at].totals[side(x.Holdout)].add(x)
	}
	values := make([]sideValue, 0, 4)
	for _, y := range stays {
		for i, total := range y.totals {
			if total.exposures > 0 {
				v := sideValue{periodSide{s.periods[y.period].From, i == side(true)}, total.value(rules)}
				s.visitors[y.period][i].give(v.value)
				s.overlaps.add(values, v)
				values = append(values, v)
			}
		}
	}
}

// throughFirst returns the touches up to the end of their first period with a holdout.
func (p Periods) throughFirst(touches []touch) []touch {
	for i := 1; i < len(touches); i++ {
		if at := p.index(touches[i-1].At); at >= 0 && p[at].Percent > 0 && at != p.index(touches[i].At) {
			return touches[:i]
		}
	}
	return touches
}

// Storing says which periods of a visitor still count when its exposures are forgotten.
type Storing uint8

// The rule depends on the level of the log.
const (
	FirstShares Storing = iota // those of its first maxShares shares
	AllPeriods                 // below level 23
	FirstPeriod                // below level 9: the first one with a holdout
)

// SetStoring sets the rule. It is not in the binary form, so it must be set before each change.
func (t *Tracker) SetStoring(s Storing) { t.table.storing = s }

// store is add for touches that are forgotten.
func (s *strata) store(rules *Rules, touches []touch, how Storing) {
	switch how {
	case FirstShares:
		s.add(rules, touches, maxShares)
	case AllPeriods:
		s.add(rules, touches, MaxPeriods)
	case FirstPeriod:
		s.add(rules, s.periods.throughFirst(touches), 1)
	}
}

// mostOverlaps bounds the overlaps after so many more events are forgotten.
func (s *strata) mostOverlaps(events int) int {
	return min(len(s.overlaps)+(maxShares-1)*events, 2*len(s.periods)*(len(s.periods)-1))
}

func (s *strata) append(b []byte) []byte {
	b = wire.AppendUvarint(b, uint64(len(s.periods)))
	for i, p := range s.periods {
		b = wire.AppendFloat(wire.AppendVarint(b, p.From), p.Percent)
		b = s.visitors[i][1].append(s.visitors[i][0].append(b))
	}
	return s.overlaps.append(b)
}

func readStrata(r *wire.Reader) (s strata) {
	for i := range r.Count(75) {
		s.periods = append(s.periods, Period{r.Varint(), r.Float()})
		s.visitors = append(s.visitors, [2]counts{readCounts(r), readCounts(r)})
		if i > 0 && s.periods[i].From <= s.periods[i-1].From {
			r.Fail("period %d is not after the one before it", i)
		}
	}
	if r.Err() == nil && r.Len() > 0 {
		s.overlaps = readOverlaps(r, s.periods)
	}
	return s
}

// SetPeriods has visitors counted by period. The first change looks at every visitor.
func (t *Tracker) SetPeriods(periods Periods, now int64) {
	old := t.table.strata
	if len(periods) == 0 || slices.Equal(periods, old.periods) {
		return
	}
	t.CountDays(now) // the binary form has the periods after the days
	if len(old.periods) == 0 {
		forgotten := Table{rules: t.rules, visitors: t.table.visitors}
		for _, j := range t.visitors {
			j.leave(&forgotten)
		}
		old = strata{Periods{{}}, [][2]counts{forgotten.visitors}, nil}
	}
	maps.DeleteFunc(old.overlaps, func(key [2]periodSide, _ overlap) bool { return key[0].from < periods[0].From })
	t.table.strata = strata{periods, make([][2]counts, len(periods)), old.overlaps}
	for i, p := range old.periods {
		if at := periods.index(p.From); at >= 0 {
			t.table.strata.visitors[at] = old.visitors[i]
		}
	}
}

// Lift compares the treated with the held out, within each period; percent is held out where there
// are no periods. The visitors of a period that lacks its holdout are counted, but not compared.
// Where the variants' delays differ, it has the rewards that are still to come, and no test until
// the delays are known. It always has the refunds that are still to come.
func (t *Table) Lift(percent float64) factorial.Lift {
	s := t.strata
	if len(s.periods) == 0 {
		s = strata{Periods{{0, percent}}, [][2]counts{t.visitors}, nil}
	}
	var all []factorial.Stratum
	for i, v := range s.visitors {
		treated, holdout := t.arm(v[0]), t.arm(v[1])
		skipped := !t.OwnHoldout && lacksHoldout(float64(treated.Users), float64(holdout.Users), s.periods[i].Percent/100)
		all = append(all, factorial.Stratum{Treated: treated, Holdout: holdout, Skipped: skipped})
	}
	var shared []factorial.Overlap
	for _, key := range s.overlaps.keys() {
		o := s.overlaps[key]
		a, b := t.arm(o.earlier), t.arm(o.later)
		shared = append(shared, factorial.Overlap{
			Strata:  [2]int{s.periods.index(key[0].from), s.periods.index(key[1].from)},
			Holdout: [2]bool{key[0].holdout, key[1].holdout},
			Users:   a.Users, Repeated: o.repeated, Sums: [2]float64{a.Sum, b.Sum}, Products: (t.arm(o.both).SumSq - a.SumSq - b.SumSq) / 2,
		})
	}
	t.addRefundsDue(all, s.periods)
	if len(t.curves) == 0 {
		return factorial.StratifiedLift(all, shared, t.rules.Numeric)
	}
	t.addDue(all, s.periods)
	l := factorial.StratifiedLift(all, shared, t.rules.Numeric)
	if !t.delaysKnown() {
		l.Tested, l.Lower, l.Upper, l.P = false, 0, 0, 0
	}
	return l
}

// lacksHoldout reports whether too few visitors are held out for a share, by a one-sided G-test.
// Then another service chose who saw the baseline, and they are no random sample.
func lacksHoldout(treated, held, share float64) bool {
	const z = 4 // by chance in 3 of 100 000 looks
	n := treated + held
	if held == 0 || held >= n*share {
		return false
	}
	return 2*(held*math.Log(held/(n*share))+treated*math.Log(treated/(n*(1-share)))) > z*z
}
