package experiment

import (
	"cmp"
	"slices"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/daycheck"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
)

// valueDay is what the decisions of one day brought a variant.
type valueDay struct {
	date                             decision.Date
	samples, positives, sum, squares float64
}

// maxValueDays is how many of the newest days a tally has.
const maxValueDays = 92

func (d valueDay) plus(o valueDay) valueDay {
	return valueDay{d.date, d.samples + o.samples, d.positives + o.positives, d.sum + o.sum, d.squares + o.squares}
}

// AddToDay counts an outcome on the day of its decision. It may be a sample, have a value, or both.
func (t *Tally) AddToDay(date decision.Date, sample, positive bool, value float64) {
	d := valueDay{date: date, sum: bounded(value)}
	if d.squares = float64(d.sum * d.sum); sample {
		d.samples = 1
	}
	if sample && positive {
		d.positives = 1
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.addDay(d)
}

func findDay(days []valueDay, date decision.Date) (int, bool) {
	return slices.BinarySearchFunc(days, date, func(d valueDay, date decision.Date) int { return cmp.Compare(date, d.date) })
}

func (t *Tally) addDay(d valueDay) {
	if i, found := findDay(t.days, d.date); found {
		t.days[i] = t.days[i].plus(d)
	} else {
		t.days = slices.Insert(t.days, i, d)[:min(len(t.days)+1, maxValueDays)]
	}
}

func (t *Tally) copyOfDays() []valueDay {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.days)
}

// AppendDays appends the binary form of the days, also of the imports. It reports whether there are any.
func (t *Tally) AppendDays(dst []byte) (_ []byte, has bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	dst, has = wire.AppendUvarint(dst, uint64(len(t.days))), len(t.days) > 0
	for _, d := range t.days {
		dst = wire.AppendVarint(dst, int64(d.date))
		for _, x := range [...]float64{d.samples, d.positives, d.sum, d.squares} {
			dst = wire.AppendFloat(dst, x)
		}
	}
	for _, part := range t.imports {
		more, some := part.AppendDays(dst)
		dst, has = more, has || some
	}
	return dst, has
}

// ReadDays reads what AppendDays wrote, after ReadImports.
func (t *Tally) ReadDays(r *wire.Reader) {
	for range r.Count(1 + 4*8) {
		t.addDay(valueDay{decision.Date(r.Varint()), r.Float(), r.Float(), r.Float(), r.Float()})
	}
	for _, part := range t.imports {
		part.ReadDays(r)
	}
}

// CheckValueDays withholds each verdict on the value that the days before open put in doubt.
func (r *Results) CheckValueDays(open decision.Date) {
	champion := slices.IndexFunc(r.Variants, func(v VariantResult) bool { return v.Variant == Champion })
	for i := range r.Variants {
		v, pair := &r.Variants[i], [2]int{i, champion}
		if v.Value == nil || v.Value.Anytime.Direction() == 0 || v.DaysWarning != nil {
			continue
		}
		if v.Value.Anytime.Lower < 0 {
			pair = [2]int{champion, i}
		}
		if v.DaysWarning = r.valueDoubt(pair[0], pair[1], open); v.DaysWarning != nil {
			undecide(v.Value.Anytime)
		}
	}
}

// valueDoubt gives values to the checks of rates. In the unit Σv²/Σv, a sum of values varies
// as a number of successes does. A day with larger values than that is worth fewer samples.
func (r *Results) valueDoubt(leader, rival int, open decision.Date) *api.DaysWarning {
	var a, b []valueDay
	for _, d := range r.counts[leader].days {
		if i, found := findDay(r.counts[rival].days, d.date); found && d.date < open {
			a, b = append(a, d), append(b, r.counts[rival].days[i])
		}
	}
	both := sumOf(a).plus(sumOf(b))
	if both.sum <= 0 {
		return nil
	}
	// In twice the unit no rate is near 1, also where all samples have the same value.
	unit, effect := 2*both.squares/both.sum, max(r.counts[leader].dayEffect(), r.counts[rival].dayEffect())
	asRates := func(days []valueDay) (counts []daycheck.Count) {
		for _, d := range days {
			counts = append(counts, daycheck.Count{Trials: d.samples, Positives: d.sum / unit, Spread: d.samples * effect * max(d.squares/max(d.sum, unit)/unit, 0.5)})
		}
		return counts
	}
	d, found := daycheck.Pair{Leader: asRates(a), Rival: asRates(b), Shows: func(a, b daycheck.Count) bool { return daycheck.Lead(a, b) > 3 }}.Check()
	if !found {
		return nil
	}
	figures := func(of int, days []valueDay) api.DaysOfVariant {
		in, out := sumOf(days[d.First:d.End]), sumOf(days[:d.First]).plus(sumOf(days[d.End:]))
		n, m := max(in.samples, 1), max(out.samples, 1)
		return api.DaysOfVariant{
			Variant: r.Variants[of].Variant, Samples: uint64(in.samples), Rate: in.positives / n, OtherRate: out.positives / m, Mean: in.sum / n, OtherMean: out.sum / m,
		}
	}
	return &api.DaysWarning{Reason: api.DaysValue, From: a[d.End-1].date, To: a[d.First].date, Leader: figures(leader, a), Rival: figures(rival, b)}
}

func sumOf(days []valueDay) (sum valueDay) {
	for _, d := range days {
		sum = sum.plus(d)
	}
	return sum
}
