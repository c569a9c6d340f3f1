package optimization

import (
	"cmp"
	"slices"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/attribution"
	"github.com/praetor-engine/praetor/internal/daycheck"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/factorial/posterior"
)

// shownErrors is the lead, in standard errors, by which days show a winner without the doubtful ones.
const shownErrors = 3

// Doubt names days that put a winner in doubt. Its rates are mean rewards of an exposure.
type Doubt struct {
	Reason        string        // of api.WinnerDaysWarning
	From, To      decision.Date // both included
	Leader, Rival Rates
	Context       map[string]any // nil, or a factor and its level: the doubt is of these visitors alone
}

// Rates are those of a variant on the days of a doubt, and on the other days.
type Rates struct {
	Variant     int
	Rate, Other float64
}

// CheckDays compares each winner of a training with the other variants, day by day, in the contexts
// in which it wins. It returns the clearest doubt, or nil.
// Cost: O(days²) for each pair of a winner and a rival, of the days on which both were shown.
func (p *Plan) CheckDays(trained *posterior.Trained, table *attribution.Table) *Doubt {
	groups := table.Peers(p.Model == posterior.MAB)
	duels := p.duels(trained, groups)
	d := clearestDoubt(duels, 1, daycheck.Pair.Check)
	if d == nil && p.Model != posterior.MAB {
		d = p.doubtOfALevel(trained, groups)
	}
	if d == nil {
		d = p.collapse(trained.Verdict().Variant, groups)
	}
	if d == nil {
		if d = clearestDoubt(duels, 1, daycheck.Pair.Faded); d != nil {
			d.Reason = api.DaysFaded
		}
	}
	return d
}

// doubtOfALevel looks for a winner that fails for some visitors, as on phones, and is still ahead over all.
func (p *Plan) doubtOfALevel(trained *posterior.Trained, groups []attribution.Peers) *Doubt {
	for i, f := range p.Space.Context {
		byLevel := make([][]attribution.Peers, len(f.Levels)+1)
		for _, peers := range groups {
			if level := p.Space.CellLevel(peers.Cell, i); len(peers.Variants) > 1 {
				byLevel[level] = append(byLevel[level], peers)
			}
		}
		for level, value := range f.Levels {
			if d := clearestDoubt(p.duels(trained, byLevel[level]), 2*len(p.Space.Context)*len(f.Levels), daycheck.Pair.Behind); d != nil {
				d.Context = map[string]any{f.Name: value}
				return d
			}
		}
	}
	return nil
}

// clearestDoubt checks the duels as strictly as one of so many groups.
func clearestDoubt(duels []*duel, groups int, check func(daycheck.Pair) (daycheck.Doubt, bool)) (clearest *Doubt) {
	errors := 0.0
	for _, x := range duels {
		unit := x.unit()
		if unit == 0 { // neither brought anything
			continue
		}
		// An empty oldest day lets the leader be behind on all days, as the winner of an old training can be.
		pair := daycheck.Pair{Leader: x.leader.scaled(unit), Rival: x.rival.scaled(unit), Rivals: groups * len(duels), Shows: shows}
		if d, found := check(pair); found && d.Errors > errors {
			last := len(x.leader.days) - 1
			errors, clearest = d.Errors, &Doubt{
				Reason: api.DaysFell, From: x.dates[min(d.End-1, last)], To: x.dates[d.First],
				Leader: x.leader.rates(d.Leader, unit), Rival: x.rival.rates(d.Rival, unit),
			}
			if d.Behind {
				clearest.Reason = api.DaysBehind
			}
		}
	}
	return clearest
}

func shows(leader, rival daycheck.Count) bool { return daycheck.Lead(leader, rival) > shownErrors }

// duel is what a winner and a rival brought by day, the newest first.
type duel struct {
	dates         []decision.Date
	leader, rival side
}

type side struct {
	variant    int
	days       []daycheck.Count
	sum, sumSq float64
}

// duels matches the winners with their rivals among peers. A bandit moves traffic, so both get the same
// weight there, n₁n₂/(n₁+n₂) (N. Mantel, W. Haenszel, Journal of the National Cancer Institute 22, 1959).
func (p *Plan) duels(trained *posterior.Trained, groups []attribution.Peers) (all []*duel) {
	known := map[[2]int]*duel{}
	for _, peers := range groups {
		winner := trained.Winner(peers.Cell)
		at, shown := slices.BinarySearchFunc(peers.Variants, winner, func(v attribution.OfPeers, w int) int { return cmp.Compare(v.Variant, w) })
		if !shown {
			continue
		}
		for _, b := range peers.Variants {
			a := peers.Variants[at]
			if b.Variant == winner || a.Trials <= 0 || b.Trials <= 0 || p.Space.Excluded(b.Variant) {
				continue
			}
			x := known[[2]int{winner, b.Variant}]
			if x == nil {
				x = &duel{leader: side{variant: winner}, rival: side{variant: b.Variant}}
				known[[2]int{winner, b.Variant}], all = x, append(all, x)
			}
			if n := len(x.dates); n < attribution.MaxDays || x.dates[n-1] == peers.Date {
				day, weight := x.day(peers.Date), a.Trials*b.Trials/(a.Trials+b.Trials)
				x.leader.add(day, a, weight)
				x.rival.add(day, b, weight)
			}
		}
	}
	return all
}

// day returns the index of a date. It is the last one, or is added.
func (x *duel) day(date decision.Date) int {
	if n := len(x.dates); n == 0 || x.dates[n-1] != date {
		x.dates, x.leader.days, x.rival.days = append(x.dates, date), append(x.leader.days, daycheck.Count{}), append(x.rival.days, daycheck.Count{})
	}
	return len(x.dates) - 1
}

func (s *side) add(day int, v attribution.OfPeers, weight float64) {
	each := weight / v.Trials
	s.days[day] = s.days[day].Plus(daycheck.Count{Trials: weight, Positives: each * v.Sum, Spread: each * weight * v.Effect})
	s.sum, s.sumSq = s.sum+v.Sum, s.sumSq+v.SumSq
}

// unit returns the amount that counts as one positive trial: Σy²/Σy, of the side where that is larger.
// In this unit amounts with the mean m have the variance m(1−m), as boolean rewards have. For these it is 1.
func (x *duel) unit() (unit float64) {
	for _, s := range []*side{&x.leader, &x.rival} {
		if s.sum > 0 {
			unit = max(unit, s.sumSq/s.sum)
		}
	}
	return unit
}

// scaled returns the days in a unit, and an empty one before them.
func (s *side) scaled(unit float64) []daycheck.Count {
	days := append(slices.Clone(s.days), daycheck.Count{})
	for i := range days {
		days[i].Positives /= unit
	}
	return days
}

func (s *side) rates(c daycheck.Split, unit float64) Rates {
	return Rates{s.variant, unit * c.Inside.Rate(), unit * c.Outside.Rate()}
}
