package attribution

import (
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/factorial"
	"github.com/praetor-engine/praetor/internal/wire"
)

// MaxPeriods is how many periods are stored; beyond it the oldest goes.
const MaxPeriods = 100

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
}

// add counts a visitor in the first period with a holdout in which it came, with the exposures of
// that period only. Later it may be on the other side, and those who stay would have more time
// to convert.
func (s *strata) add(rules *Rules, touches []touch) {
	period, totals := -1, [2]total{}
	for i := range touches {
		x := &touches[i]
		p := s.periods.index(x.At)
		if period >= 0 && p != period {
			break
		}
		if p >= 0 && s.periods[p].Percent > 0 {
			period = p
			totals[side(x.Holdout)].add(x)
		}
	}
	if period >= 0 {
		giveVisitor(&s.visitors[period], rules, &totals)
	}
}

func (s *strata) append(b []byte) []byte {
	b = wire.AppendUvarint(b, uint64(len(s.periods)))
	for i, p := range s.periods {
		b = wire.AppendFloat(wire.AppendVarint(b, p.From), p.Percent)
		b = s.visitors[i][1].append(s.visitors[i][0].append(b))
	}
	return b
}

func readStrata(r *wire.Reader) (s strata) {
	for i := range r.Count(75) {
		s.periods = append(s.periods, Period{r.Varint(), r.Float()})
		s.visitors = append(s.visitors, [2]counts{readCounts(r), readCounts(r)})
		if i > 0 && s.periods[i].From <= s.periods[i-1].From {
			r.Fail("period %d is not after the one before it", i)
		}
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
		old = strata{Periods{{}}, [][2]counts{forgotten.visitors}}
	}
	t.table.strata = strata{periods, make([][2]counts, len(periods))}
	for i, p := range old.periods {
		if at := periods.index(p.From); at >= 0 {
			t.table.strata.visitors[at] = old.visitors[i]
		}
	}
}

// Lift compares the treated with the held out, within each period; percent is held out where there
// are no periods. The visitors of a period that lacks its holdout are counted, but not compared.
func (t *Table) Lift(percent float64) factorial.Lift {
	s := t.strata
	if len(s.periods) == 0 {
		s = strata{Periods{{0, percent}}, [][2]counts{t.visitors}}
	}
	var all []factorial.Stratum
	for i, v := range s.visitors {
		treated, holdout := t.arm(v[0]), t.arm(v[1])
		if !t.OwnHoldout && lacksHoldout(float64(treated.Users), float64(holdout.Users), s.periods[i].Percent/100) {
			all = append(all, factorial.Stratum{Treated: treated}, factorial.Stratum{Holdout: holdout})
		} else {
			all = append(all, factorial.Stratum{Treated: treated, Holdout: holdout})
		}
	}
	return factorial.StratifiedLift(all, t.rules.Numeric)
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
