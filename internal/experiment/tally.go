package experiment

import (
	"slices"
	"sync"

	"github.com/praetor-engine/praetor/internal/hash"
	"github.com/praetor-engine/praetor/internal/wire"
)

// Tally counts the labelled outcomes of one variant. One goroutine adds, any
// number read. The zero Tally is empty.
//
// An outcome may wait for the end of its decision's reward window. Without that, a
// variant whose customers answer quickly has successes before the silence of the other
// decisions is known, and looks better than one whose customers take their time.
//
// One customer may answer many times, and these outcomes are not independent. The
// tally therefore also counts by groups of customers: all outcomes of a customer
// are in one group, chosen by a hash, so that groups are independent of each other
// although outcomes are not. DesignEffect compares the variance between groups with
// that of independent outcomes.
type Tally struct {
	mu      sync.Mutex
	counted groups
	open    []openOutcomes // those that wait, by time
	late    lateOutcomes
	days    []valueDay // newest first
	imports []imported // oldest first; they are in none of the above
	// The binary forms of counted and late, nil when it was changed since.
	encoded, encodedValues, encodedLate []byte
}

// openOutcomes are those that count from a time on, in Unix milliseconds.
type openOutcomes struct {
	until int64
	groups
}

// groups are outcomes by group of customers.
type groups struct {
	samples, positives uint64
	// Sums over the groups of n² and x², of n outcomes and x positive ones.
	nn, xx    uint64
	by        *[tallyGroups]tallyGroup // nil before the first outcome
	values    *groupValues             // nil before the first conversion value
	uncounted *groupValues             // nil before the first value of AddUncounted
}

type tallyGroup struct{ n, x uint32 }

// tallyGroups bounds the memory of a tally, 8 KiB and as much for each kind of values, and the error of the design
// effect, √(2/1024) = 0.044 for independent outcomes.
const tallyGroups = 1024

// tallyNoise is how far above 1 the estimate of independent outcomes' design effect
// lies at most: three standard errors.
const tallyNoise = 0.1326

// openSteps is in how many parts a window is divided: what ends in one part counts together,
// one part later, when the silence of the same time has been recorded too.
const openSteps = 16

// Add counts an outcome of the customer with the hash, at the time now. decided is when its
// decision was made, and window how long after that the outcome counts; 0: at once.
func (t *Tally) Add(customer uint64, positive bool, decided, window, now int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	x := uint32(0)
	if positive {
		x = 1
	}
	t.groupsOf(decided, window, now).add(int(hash.Mix(customer)%tallyGroups), 1, x)
}

// groupsOf returns the groups to which a decision is added: those that count, or some that wait.
func (t *Tally) groupsOf(decided, window, now int64) *groups {
	t.mature(now)
	if window > 0 {
		step := max(window/openSteps, 1000)
		if until := ((decided+window)/step + 2) * step; until > now {
			return t.waiting(until)
		}
	}
	t.encoded, t.encodedValues = nil, nil
	return &t.counted
}

// waiting returns the groups that wait until a time.
func (t *Tally) waiting(until int64) *groups {
	i, found := slices.BinarySearchFunc(t.open, until, func(o openOutcomes, until int64) int { return int(o.until - until) })
	if !found {
		t.open = slices.Insert(t.open, i, openOutcomes{until: until})
	}
	return &t.open[i].groups
}

// mature counts what waited until now.
func (t *Tally) mature(now int64) {
	over := 0
	for over < len(t.open) && t.open[over].until <= now {
		t.counted.merge(&t.open[over].groups)
		t.encoded, t.encodedValues = nil, nil
		over++
	}
	t.open = slices.Delete(t.open, 0, over)
}

// Drop forgets the outcomes that still wait at a time: what else their decisions bring will not
// count. It reports whether there were any.
func (t *Tally) Drop(now int64) (dropped bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.mature(now)
	dropped, t.open = len(t.open) > 0, nil
	for _, part := range t.imports {
		dropped = part.Drop(now) || dropped
	}
	return dropped
}

// add adds n outcomes of a group, x of them positive.
func (g *groups) add(i int, n, x uint32) {
	if g.by == nil {
		g.by = new([tallyGroups]tallyGroup)
	}
	was := g.by[i]
	is := tallyGroup{was.n + n, was.x + x}
	g.by[i] = is
	g.samples += uint64(n)
	g.positives += uint64(x)
	g.nn += uint64(is.n)*uint64(is.n) - uint64(was.n)*uint64(was.n)
	g.xx += uint64(is.x)*uint64(is.x) - uint64(was.x)*uint64(was.x)
}

func (g *groups) merge(other *groups) {
	if other.values != nil {
		for i, v := range other.values {
			g.addValue(i, v)
		}
	}
	if other.uncounted != nil {
		for i, v := range other.uncounted {
			g.addUncounted(i, v)
		}
	}
	if other.by == nil {
		return
	}
	for i, o := range other.by {
		if o.n > 0 {
			g.add(i, o.n, o.x)
		}
	}
}

// Counts returns what counts at the time now, of variants that are to be compared.
func Counts(now int64, tallies ...*Tally) []Count {
	all, open := make([]groups, len(tallies)), make([]uint64, len(tallies))
	whole := make([]*Tally, len(tallies))
	for i, t := range tallies {
		whole[i] = t.whole()
		all[i], open[i] = whole[i].at(now)
	}
	counts := countsOf(all)
	for i := range counts {
		counts[i].Open, counts[i].days = open[i], whole[i].copyOfDays()
	}
	late := lateOf(whole)
	countLate(counts, all, late)
	countUncounted(counts, all, late)
	return counts
}

// countsOf returns the counts of the variants' groups.
//
// All have one limit for heavy customers, or their rates would be those of different kinds of
// customers. None has a design effect below that of the largest: a small variant may by chance have
// few of the heavy customers, and its own outcomes do not show that.
func countsOf(all []groups) []Count {
	counts := make([]Count, len(all))
	most, largest := uint64(0), 0
	if slices.ContainsFunc(all, groups.uneven) {
		for i := range all {
			most = max(most, all[i].limit())
		}
	}
	for i := range counts {
		c, g := &counts[i], all[i].limited(most)
		c.Samples, c.Positives, c.Excess = g.samples, g.positives, all[i].samples-g.samples
		c.designEffect, c.earned = g.designEffect(), g.earnings()
		if c.Excess > 0 {
			c.regulars = new(all[i].withRegulars(most))
			c.wholeEffect, c.wholeDispersion = all[i].designEffect(), dispersion(all[i].samples, all[i].nn)
		}
		c.dispersion, c.positiveDispersion = dispersion(c.Samples, g.nn), dispersion(c.Positives, g.xx)
		if float64(c.Samples)/c.dispersion > float64(counts[largest].Samples)/counts[largest].dispersion { // by customers
			largest = i
		}
	}
	for i := range counts {
		counts[i].designEffect = max(counts[i].designEffect, counts[largest].designEffect)
	}
	return counts
}

// at returns a copy of what counts at the time now, and how many outcomes wait.
func (t *Tally) at(now int64) (g groups, open uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	g = t.counted.clone()
	for i := range t.open {
		if o := &t.open[i]; o.until > now {
			open += o.samples
		} else {
			g.merge(&o.groups)
		}
	}
	return g, open
}

func (g groups) clone() groups {
	if g.by != nil {
		own := *g.by
		g.by = &own
	}
	if g.values != nil {
		own := *g.values
		g.values = &own
	}
	if g.uncounted != nil {
		own := *g.uncounted
		g.uncounted = &own
	}
	return g
}

// dispersion returns the variance of a number of samples over that of independent ones, by its
// groups' sum of squares (D. R. Cox, P. A. W. Lewis, The Statistical Analysis of Series of Events,
// section 6.3): 1 where each customer answers once, and within the estimate's own error.
func dispersion(samples, squares uint64) float64 {
	if samples == 0 {
		return 1
	}
	n := float64(samples)
	return aboveNoise((float64(squares) - n*n/tallyGroups) / n)
}

func aboveNoise(effect float64) float64 {
	if effect <= 1+tallyNoise {
		return 1
	}
	return effect
}

// A group counts with at most heavyFactor times the outcomes of a large one, which 5 % of the groups
// exceed, and may always have heavyFloor.
const (
	heavyFactor = 4
	heavyFloor  = 10
)

// uneven reports whether a group may be above the limit, which costs more to find.
func (g groups) uneven() bool {
	if g.samples == 0 {
		return false
	}
	least, most := g.samples, uint64(0)
	for _, o := range g.by {
		if n := uint64(o.n); n > 0 {
			least, most = min(least, n), max(most, n)
		}
	}
	return most > max(heavyFactor*least, heavyFloor)
}

// limit returns with how many outcomes one of these groups may count.
func (g *groups) limit() uint64 {
	if g.samples == 0 {
		return heavyFloor
	}
	sizes := make([]uint32, 0, tallyGroups)
	for _, o := range g.by {
		if o.n > 0 {
			sizes = append(sizes, o.n)
		}
	}
	slices.Sort(sizes)
	return max(heavyFactor*uint64(sizes[(len(sizes)-1)*95/100]), heavyFloor)
}

// limited returns the groups with those scaled down that have more than most outcomes, so that one
// customer does not make the rate. Each keeps its own rate and mean value. 0 is no limit.
func (g *groups) limited(most uint64) (l groups) {
	if g.samples == 0 || most == 0 {
		return *g
	}
	for i, o := range g.by {
		share := 1.0
		if n := uint64(o.n); n > most {
			o, share = tallyGroup{uint32(most), uint32((uint64(o.x)*most + n/2) / n)}, float64(most)/float64(n)
		}
		l.add(i, o.n, o.x)
		if g.values != nil {
			l.addValue(i, share*g.values[i])
		}
	}
	return l
}

// designEffect returns by how much the variance of the rate is above that of
// independent outcomes:
//
//	Σ_g (x_g − r·n_g)²/(1 − n_g/N) / (N·r·(1 − r)),  r = X/N
//
// the linearised variance of a ratio of sums over clusters (W. G. Cochran, Sampling
// Techniques, 3rd edition, section 9A.2; L. Kish, Survey Sampling, section 8.2), corrected
// for how far a large group draws r to itself (R. M. Bell, D. F. McCaffrey, Survey
// Methodology 28, 2002). Few customers may agree by chance. So of the N²/Σn² equal groups
// that they are worth, one is taken to have customers who always answer the same. The
// effect is 1 where the difference to 1 is within the estimate's own error.
func (g *groups) designEffect() float64 {
	if g.samples == 0 {
		return 1
	}
	n := float64(g.samples)
	r, largest := float64(g.positives)/n, dispersion(g.samples, g.nn)
	if r == 0 || r == 1 {
		return largest
	}
	effect := 0.0
	for _, o := range g.by {
		if d := float64(o.x) - r*float64(o.n); uint64(o.n) < g.samples {
			effect += d * d / (1 - float64(o.n)/n) / (n * r * (1 - r))
		}
	}
	effect += (largest - effect) * float64(g.nn) / (n * n)
	return aboveNoise(min(effect, float64(g.nn)/n))
}

// Append appends the binary form of what counts: the number of groups with outcomes, then
// of each its place after the one before, its outcomes and its positive ones. The goroutine
// that adds calls it.
func (t *Tally) Append(dst []byte) []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.encoded == nil {
		t.encoded = t.counted.append(nil)
	}
	return append(dst, t.encoded...)
}

// AppendOpen appends the binary form of what waits.
func (t *Tally) AppendOpen(dst []byte) []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	dst = wire.AppendUvarint(dst, uint64(len(t.open)))
	for i := range t.open {
		dst = t.open[i].append(wire.AppendVarint(dst, t.open[i].until))
	}
	return dst
}

func (g *groups) append(dst []byte) []byte {
	if g.by == nil {
		return wire.AppendUvarint(dst, 0)
	}
	used := 0
	for _, o := range g.by {
		if o.n > 0 {
			used++
		}
	}
	dst = wire.AppendUvarint(dst, uint64(used))
	last := 0
	for i, o := range g.by {
		if o.n > 0 {
			dst = wire.AppendUvarint(dst, uint64(i-last))
			dst = wire.AppendUvarint(wire.AppendUvarint(dst, uint64(o.n)), uint64(o.x))
			last = i
		}
	}
	return dst
}

// ReadTally reads what Append wrote.
func ReadTally(r *wire.Reader) *Tally {
	t := &Tally{}
	t.counted.read(r)
	return t
}

// ReadOpen reads what AppendOpen wrote.
func (t *Tally) ReadOpen(r *wire.Reader) {
	const minSize = 2
	for range r.Count(minSize) {
		o := openOutcomes{until: r.Varint()}
		o.read(r)
		if len(t.open) > 0 && o.until <= t.open[len(t.open)-1].until {
			r.Fail("the times of a tally do not ascend")
		}
		if r.Err() != nil {
			return
		}
		t.open = append(t.open, o)
	}
}

func (g *groups) read(r *wire.Reader) {
	const minSize = 3
	at := uint64(0)
	for range r.Count(minSize) {
		at += r.Uvarint()
		n, x := r.Uvarint(), r.Uvarint()
		if at >= tallyGroups || n > 1<<32-1 || x > n {
			r.Fail("group %d of a tally has %d of %d outcomes", at, x, n)
		}
		if r.Err() != nil {
			return
		}
		g.add(int(at), uint32(n), uint32(x))
	}
}
