package experiment

import (
	"cmp"
	"slices"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/hash"
	"github.com/praetor-engine/praetor/internal/wire"
)

// AddUncounted is AddValue for a value that may be money or a retry. It is in no mean, and can only
// put a verdict in doubt.
func (t *Tally) AddUncounted(customer uint64, value float64, decided, window, now int64) {
	if value = bounded(value); value == 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.groupsOf(decided, window, now).addUncounted(int(hash.Mix(customer)%tallyGroups), value)
}

func (g *groups) addUncounted(i int, value float64) {
	if g.uncounted == nil {
		g.uncounted = new(groupValues)
	}
	g.uncounted[i] += value
}

func (g groups) hasUncounted() bool { return g.uncounted != nil && *g.uncounted != groupValues{} }

// uncountedValues is what a variant's uncounted values would change.
type uncountedValues struct {
	sum, mean float64 // with the late ones
	with      Count
	inTime    bool // some variant has one that is not late
}

// countUncounted adds the uncounted values to the counts, if a variant has one. It changes samples and late.
func countUncounted(counts []Count, samples []groups, late []lateOutcomes) {
	inTime := slices.ContainsFunc(samples, groups.hasUncounted)
	if !inTime && !slices.ContainsFunc(late, func(l lateOutcomes) bool { return l.added.hasUncounted() }) {
		return
	}
	for i := range counts {
		counts[i].uncounted = &uncountedValues{sum: samples[i].countAll() + late[i].added.countAll(), inTime: inTime}
	}
	with := countsOf(samples)
	countLate(with, samples, late)
	for i, w := range with {
		u := counts[i].uncounted
		if u.with, u.mean = w, w.meanValue(); w.late != nil {
			u.mean = w.late.with.meanValue()
		}
	}
}

// countAll adds the uncounted values to the values, and returns their sum.
func (g *groups) countAll() (sum float64) {
	if g.hasUncounted() {
		for i, v := range g.uncounted {
			g.addValue(i, v)
			sum += v
		}
	}
	return sum
}

// allowForUncounted makes each comparison of values say only what holds with and without the
// uncounted ones. It warns where the two differ.
func (p *Plan) allowForUncounted(results *Results, counts []Count) {
	with := make([]Count, len(counts))
	for i, c := range counts {
		with[i] = c.uncounted.with
		with[i].Assigned, with[i].Open, with[i].Decisions = c.Assigned, c.Open, c.Decisions
	}
	for i, w := range p.Evaluate(with).Variants {
		r := &results.Variants[i]
		v, onlyWithThem := r.Value, w.InDoubt() && !r.InDoubt()
		if v == nil { // all values are late
			if onlyWithThem {
				r.Late = cmp.Or(r.Late, w.Late)
				r.Late.Warning = true
			}
			continue
		}
		u := counts[slices.IndexFunc(p.Variants, func(of Variant) bool { return of.Name == w.Variant })].uncounted
		v.Uncounted = &api.UncountedValues{Sum: u.sum, Mean: u.mean}
		switch {
		case v.Anytime == nil:
		case w.Value == nil || w.Value.Anytime == nil: // all is refunded
			v.Uncounted.Warning = true
			undecide(v.Anytime)
		default:
			v.Uncounted.Warning = withhold(v.Anytime, *w.Value.Anytime) || onlyWithThem
			*v.Anytime = either(*v.Anytime, *w.Value.Anytime)
		}
	}
}

// mayEarnMore reports whether a challenger could be the winner in the place of v, if all values counted.
func mayEarnMore(other, v *VariantResult) bool {
	u := other.Value.Uncounted
	return u != nil && u.Mean > v.Value.Uncounted.Mean && (u.Warning || earnsMore(other))
}

// eachGroups calls f with what counts, is late and waits, then with those of each import.
func (t *Tally) eachGroups(f func(*groups)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f(&t.counted)
	f(&t.late.added)
	for i := range t.open {
		f(&t.open[i].groups)
	}
	for _, part := range t.imports {
		part.eachGroups(f)
	}
}

// AppendUncounted appends the binary form of the uncounted values. It reports whether there are any.
func (t *Tally) AppendUncounted(dst []byte) (_ []byte, has bool) {
	t.eachGroups(func(g *groups) { dst, has = g.uncounted.append(dst), has || g.hasUncounted() })
	return dst, has
}

// ReadUncounted reads what AppendUncounted wrote, after ReadOpen and ReadImports.
func (t *Tally) ReadUncounted(r *wire.Reader) {
	t.eachGroups(func(g *groups) {
		var read groups
		read.readValues(r)
		g.uncounted = read.values
	})
}
