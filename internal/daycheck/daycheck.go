// Package daycheck finds days that contradict a comparison of two rates. Experiments and optimizations
// use it; docs/statistics.md has the rules, with their false alarms and their power.
package daycheck

import "math"

// Every run of days is tested, and at every look. So a difference must be clearErrors standard errors.
// A fall must also leave at most the share fallTo of the odds: with much traffic every weekend is clear.
const (
	clearErrors = 3.5
	fallErrors  = 3
	fallTo      = 0.75
)

// Count is what a variant had on some days. Trials may have weights.
type Count struct {
	Trials, Positives float64
	// Spread is the sum of the trials' squared weights, times the design effect. It equals Trials if
	// they are independent and have no weights.
	Spread float64
}

// Plus returns the sum of two counts.
func (c Count) Plus(o Count) Count {
	return Count{c.Trials + o.Trials, c.Positives + o.Positives, c.Spread + o.Spread}
}

func (c Count) without(o Count) Count { return c.Plus(Count{-o.Trials, -o.Positives, -o.Spread}) }

// Rate is 0 without trials.
func (c Count) Rate() float64 {
	if c.Trials <= 0 {
		return 0
	}
	return c.Positives / c.Trials
}

// worth returns how many independent trials tell as much (L. Kish, Survey Sampling, section 11.7).
func (c Count) worth() float64 {
	if c.Spread <= 0 {
		return 0
	}
	return c.Trials * c.Trials / c.Spread
}

// Pair is a variant that leads and one of its rivals, by day, the newest first.
type Pair struct {
	Leader, Rival []Count
	// Rivals is how many pairs are checked for one warning; 0 is 1. With more, days must be clearer.
	Rivals int
	// Shows reports whether these counts alone show that the leader is better.
	Shows func(leader, rival Count) bool
}

// Doubt is a run of days that puts a lead in doubt.
type Doubt struct {
	// Behind is true if the leader is behind on these days. Otherwise the rival's rate alone fell.
	Behind        bool
	First, End    int     // the days First to End−1, counted from the newest
	Errors        float64 // how clear it is, in standard errors
	Leader, Rival Split
}

// Split is what a variant had on the days of a doubt, and on the others.
type Split struct{ Inside, Outside Count }

// Check returns the clearest doubt. Cost: O(days²).
func (p Pair) Check() (d Doubt, found bool) {
	a, b := sumsOf(p.Leader), sumsOf(p.Rival)
	if d, found = p.behind(a, b); !found {
		d, found = p.fell(a, b)
	}
	d.Leader, d.Rival = a.split(d.First, d.End), b.split(d.First, d.End)
	return d, found && (d.Behind || !p.Shows(d.Leader.Outside, d.Rival.Outside))
}

// Behind is the part of Check that finds a leader behind. Cost: O(days).
func (p Pair) Behind() (d Doubt, found bool) {
	a, b := sumsOf(p.Leader), sumsOf(p.Rival)
	d, found = p.behind(a, b)
	d.Leader, d.Rival = a.split(d.First, d.End), b.split(d.First, d.End)
	return d, found
}

// limit raises a number of standard errors so that all rivals together pass it about as often as one.
func (p Pair) limit(errors float64) float64 {
	return math.Sqrt(errors*errors + 2*math.Log(float64(max(p.Rivals, 1))))
}

// sums has at n what a variant had on the n newest days.
type sums []Count

func sumsOf(days []Count) sums {
	s := make(sums, len(days)+1)
	for i, c := range days {
		s[i+1] = s[i].Plus(c)
	}
	return s
}

func (s sums) split(first, end int) Split {
	inside := s[end].without(s[first])
	return Split{inside, s[len(s)-1].without(inside)}
}

// behind returns the last days on which the leader is most clearly behind. The oldest day is not among them.
func (p Pair) behind(leader, rival sums) (d Doubt, found bool) {
	d.Errors = p.limit(clearErrors)
	for end := 1; end < len(leader)-1; end++ {
		if z := Lead(rival[end], leader[end]); z > d.Errors {
			d, found = Doubt{Behind: true, End: end, Errors: z}, true
		}
	}
	return d, found
}

// fell returns the days on which the rival's rate is most clearly below that of its other days, and the
// lead is larger. That is how lost acceptances look. A season moves both rates, and a leader that learns
// moves only its own.
func (p Pair) fell(leader, rival sums) (d Doubt, found bool) {
	d.Errors = p.limit(fallErrors)
	for end := 1; end < len(leader); end++ {
		for first := range end {
			a, b := leader.split(first, end), rival.split(first, end)
			if odds(b.Inside)/odds(b.Outside) > fallTo*min(odds(a.Inside)/odds(a.Outside), 1) {
				continue
			}
			lead := (gap(a.Inside, b.Inside) - gap(a.Outside, b.Outside)) / math.Sqrt(gapVariance(a.Inside, b.Inside, a.Outside, b.Outside))
			if lead > d.Errors && Lead(b.Outside, b.Inside) > p.limit(clearErrors) {
				d, found = Doubt{First: first, End: end, Errors: lead}, true
			}
		}
	}
	return d, found
}

func odds(c Count) float64 {
	positives := min(max(c.Positives, 0), c.Trials)
	return (positives + 0.5) / (c.Trials - positives + 0.5)
}

// Lead returns by how many standard errors the rate of a is above that of b. It is 0 if one has no trials.
func Lead(a, b Count) float64 { return gap(a, b) / math.Sqrt(gapVariance(a, b)) }

// gap returns the difference of two rates on the scale on which a rate's variance is 1/n, also near 0
// (F. J. Anscombe, Biometrika 35, 1948).
func gap(a, b Count) float64 {
	angle := func(c Count) float64 {
		n := c.worth()
		return 2 * math.Asin(math.Sqrt((min(max(c.Rate(), 0), 1)*n+0.375)/(n+0.75)))
	}
	return angle(a) - angle(b)
}

// gapVariance returns the variance of gaps between the counts. It is infinite if one has no trials.
func gapVariance(counts ...Count) (variance float64) {
	for _, c := range counts {
		variance += 1 / c.worth()
	}
	return variance
}
