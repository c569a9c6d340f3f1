package experiment

import (
	"math"
	"slices"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/hash"
	"github.com/praetor-engine/praetor/internal/wire"
)

// Late is an answer that came after its decision's reward window. It is no sample: the newest decisions
// have not had the time for theirs, so late answers favour quick variants too. They can only put a
// verdict in doubt.
type Late struct {
	Label     bool // within the window it would have been the label of its decision
	Positive  bool
	Silent    bool // the decision is a sample already, by its silence or a no
	Value     float64
	Uncounted float64 // see AddUncounted
}

// lateOutcomes are the late answers of a variant.
type lateOutcomes struct {
	added  groups // of decisions that are no samples, and all values
	turned groups // successes of decisions that are samples without success
}

// AddLate counts a late answer of the customer with the hash.
func (t *Tally) AddLate(customer uint64, l Late) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.encodedLate = nil
	i := int(hash.Mix(customer) % tallyGroups)
	switch {
	case !l.Label:
	case l.Silent && l.Positive:
		t.late.turned.add(i, 1, 1)
	case l.Positive:
		t.late.added.add(i, 1, 1)
	case !l.Silent:
		t.late.added.add(i, 1, 0)
	}
	if v := bounded(l.Value); v != 0 {
		t.late.added.addValue(i, v)
	}
	if v := bounded(l.Uncounted); v != 0 {
		t.late.added.addUncounted(i, v)
	}
}

func (l *lateOutcomes) any() bool {
	return l.added.samples+l.turned.samples > 0 || l.added.values != nil
}

// AppendLate appends the binary form of the late answers. It reports whether there are any.
func (t *Tally) AppendLate(dst []byte) (_ []byte, late bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if l := &t.late; t.encodedLate == nil {
		t.encodedLate = l.added.values.append(l.turned.append(l.added.append(nil)))
	}
	return append(dst, t.encodedLate...), len(t.encodedLate) > 3 // each of the three takes one byte when it is empty
}

// ReadLate reads what AppendLate wrote.
func (t *Tally) ReadLate(r *wire.Reader) {
	t.late.added.read(r)
	t.late.turned.read(r)
	t.late.added.readValues(r)
}

// lateCount is what a variant's late answers would change.
type lateCount struct {
	answers, positives uint64
	value              float64
	with               Count // the samples and the late answers together
	only               Count // the samples of with, but only the late successes and values
}

// lateOf returns a copy of the late answers.
func lateOf(tallies []*Tally) []lateOutcomes {
	late := make([]lateOutcomes, len(tallies))
	for i, t := range tallies {
		t.mu.Lock()
		late[i] = lateOutcomes{t.late.added.clone(), t.late.turned.clone()}
		t.mu.Unlock()
	}
	return late
}

// countLate adds the late answers to the counts of the samples, if a variant has one.
func countLate(counts []Count, samples []groups, late []lateOutcomes) {
	if !slices.ContainsFunc(late, func(l lateOutcomes) bool { return l.any() }) {
		return
	}
	with, only := make([]groups, len(late)), make([]groups, len(late))
	for i := range late {
		with[i], only[i] = late[i].join(&samples[i])
	}
	withCounts, onlyCounts := countsOf(with), countsOf(only)
	for i, l := range late {
		c := &lateCount{answers: l.added.samples + l.turned.samples, positives: l.added.positives + l.turned.positives, with: withCounts[i], only: onlyCounts[i]}
		for g := 0; l.added.values != nil && g < tallyGroups; g++ {
			c.value += l.added.values[g]
		}
		counts[i].late = c
	}
}

// join returns the groups of lateCount.with and lateCount.only.
func (l *lateOutcomes) join(samples *groups) (with, only groups) {
	with = samples.clone()
	with.merge(&l.added)
	only.values = l.added.values
	for i := 0; with.by != nil && i < tallyGroups; i++ {
		turned := min(l.turned.group(i).x, with.by[i].n-with.by[i].x) // the silence may still wait
		with.add(i, 0, turned)
		only.add(i, with.by[i].n, l.added.group(i).x+turned)
	}
	return with, only
}

func (g *groups) group(i int) tallyGroup {
	if g.by == nil {
		return tallyGroup{}
	}
	return g.by[i]
}

// Where late answers favour one variant by lateErrors standard errors, a verdict must also hold if
// that advantage grows to lateGrowth times its size. With steady traffic, a fifth of the late answers
// has come when the experiment is a quarter older than their delay.
const (
	lateErrors = 3
	lateGrowth = 5
)

// doubt adds the late answers to the results of counts. Where they could change a comparison, it
// warns, and the comparison says only what holds with and without them.
func (p *Plan) doubt(results *Results, counts []Count) {
	const champion = 1
	with := make([]Count, len(counts))
	for i, c := range counts {
		with[i] = c.late.with
	}
	complete, base := p.Evaluate(with).Variants, counts[champion].late.only
	for i := range results.Variants {
		v := &results.Variants[i]
		found := slices.IndexFunc(complete, func(w VariantResult) bool { return w.Variant == v.Variant })
		if found < 0 {
			continue
		}
		at := slices.IndexFunc(p.Variants, func(of Variant) bool { return of.Name == v.Variant })
		w, l := &complete[found], counts[at].late
		v.Late = &api.LateAnswers{Answers: l.answers, Positives: l.positives, Value: l.value, Rate: w.Rate, Mean: l.with.meanValue()}
		if at == champion {
			continue
		}
		v.Late.Warning = withhold(&v.Anytime, grown(w.Anytime, rate(l.only)-rate(base), l.only.variance()+base.variance()))
		v.Anytime.Lower, v.Anytime.Upper = max(v.Anytime.Lower, -1), min(v.Anytime.Upper, 1)
		if w.Value == nil || w.Value.Anytime == nil {
			if v.Value == nil && w.Value != nil && w.Value.Missing && v.Anytime.Conclusive { // all values are late, and one of the two has none
				v.Late.Warning = true
			}
			if v.Value != nil && v.Value.Anytime.Direction() != 0 { // all is refunded
				v.Late.Warning = true
				undecide(v.Value.Anytime)
			}
			continue
		}
		variance, _ := l.only.valueVariance(base)
		value := grown(*w.Value.Anytime, l.only.meanValue()-base.meanValue(), variance)
		if v.Value != nil && v.Value.Anytime != nil {
			v.Late.Warning = withhold(v.Value.Anytime, value) || v.Late.Warning
		} else if d := value.Direction(); d != v.Anytime.Direction() { // all values are late: the verdict is the rate's alone
			v.Late.Warning = true
		}
	}
}

// grown widens a comparison with the late answers for those that have not come yet. d is the
// difference of the late ones alone, with the variance v.
func grown(a Anytime, d, v float64) Anytime {
	if math.Abs(d) <= lateErrors*math.Sqrt(v) {
		return a
	}
	more := (lateGrowth - 1) * d
	a.Lower, a.Upper = a.Lower+min(more, 0), a.Upper+max(more, 0)
	if a.Lower <= 0 && a.Upper >= 0 {
		a.Conclusive, a.PValue = false, 1
	}
	return a
}

// withhold reports whether a comparison has another result with the late answers. It is then made
// to hold for both.
func withhold(a *Anytime, late Anytime) bool {
	if a.Direction() == late.Direction() {
		return false
	}
	if a.Conclusive && late.Conclusive { // they contradict each other
		a.PValue = 1
	}
	*a = either(*a, late)
	return true
}
