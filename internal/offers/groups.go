package offers

import (
	"cmp"
	"maps"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/hash"
)

// Level is the level of the log from which outcomes are counted by groups of customers too.
const Level = 10

const (
	// groupCount is into how many groups a hash divides the customers. The outcomes of one customer
	// are alike, but the groups are independent of each other.
	groupCount = 32
	noGroup    = -1
	// maxGroupedDays bounds the days with groups of all series, 36 MiB. Beyond it the oldest go.
	maxGroupedDays = 1 << 16
	// returning is the dispersion from which customers are taken to return: two standard errors,
	// 2·√(2/31), above that of customers who come once.
	returning = 1.5
	// fewGroups allows for the error of a variance from k equal groups: at 95 %, Student's (t/z)² is
	// about 1 + fewGroups/k.
	fewGroups = 3
)

// groupedDay has a day of a series by group of customers.
type groupedDay struct {
	date   decision.Date
	doubts doubts // of all groups
	timing timing // of all groups
	era    uint64 // see Store
	by     [groupCount]Counts
}

// groupOf returns the group of an outcome's customer. An anonymous decision is a customer of its own.
func groupOf(o *decision.Outcome) int {
	id := cmp.Or(o.CustomerID, o.DecisionID)
	if id == "" {
		return noGroup
	}
	return int(hash.Mix(hash.Of(id)) % groupCount)
}

// groupedFrom returns the place of the first grouped day from a date on, and whether it has the date.
func (s *series) groupedFrom(date decision.Date) (n int, found bool) {
	return slices.BinarySearchFunc(s.grouped, date, func(d *groupedDay, date decision.Date) int { return cmp.Compare(d.date, date) })
}

// addToGroup counts in a group, on a day of a series that nobody else reads.
func (s *Store) addToGroup(t *tenant, one *series, e entry) {
	n, found := one.groupedFrom(e.date)
	if !found {
		one.grouped = slices.Insert(one.grouped, n, &groupedDay{date: e.date, era: s.era})
		t.sum += one.grouped[n].sum(one.hash)
		t.grouped++
	}
	counts := one.grouped[n].by[e.group]
	counts.add(e.Counts)
	s.setGroup(t, one, n, e.group, counts, one.grouped[n].doubts.plus(e.doubts))
	t.time(one.hash, one.grouped[n], e.slot, 1)
	if t.grouped > s.maxGrouped {
		s.dropOldGroups(t)
	}
}

// setGroup sets the counts of a group, and the doubts, on the n-th grouped day of a series that nobody else reads.
func (s *Store) setGroup(t *tenant, one *series, n, group int, c Counts, doubts doubts) {
	d := one.grouped[n]
	if d.era != s.era {
		own := *d
		d, own.era, one.grouped[n] = &own, s.era, &own
	}
	t.sum -= d.mix(one.hash, group) + d.mixDoubts(one.hash)
	d.by[group], d.doubts = c, doubts
	t.sum += d.mix(one.hash, group) + d.mixDoubts(one.hash)
}

// dropOldGroups drops the groups of the oldest days, until an eighth of the room is free.
func (s *Store) dropOldGroups(t *tenant) {
	count := map[decision.Date]int{}
	for _, one := range t.series {
		for _, d := range one.grouped {
			count[d.date]++
		}
	}
	first, left := t.first, t.grouped
	for _, date := range slices.Sorted(maps.Keys(count)) {
		if left > s.maxGrouped*7/8 {
			first, left = date+1, left-count[date]
		}
	}
	for i, one := range t.series {
		if n, _ := one.groupedFrom(first); n > 0 {
			t.dropGroups(s.own(t, i), n)
		}
	}
}

// dropGroups drops the first grouped days of a series that nobody else reads. Its slices may be shared.
func (t *tenant) dropGroups(one *series, days int) {
	if days == 0 {
		return
	}
	for _, d := range one.grouped[:days] {
		t.sum -= d.sum(one.hash)
	}
	one.grouped = slices.Clone(one.grouped[days:])
	t.grouped -= days
}

// sum is the day's part in the digest.
func (d *groupedDay) sum(place uint64) (sum uint64) {
	for group := range d.by {
		sum += d.mix(place, group)
	}
	for slot, n := range &d.timing {
		sum += uint64(n) * d.mixSlot(place, slot)
	}
	return sum + d.mixDoubts(place)
}

// mix is a group's part in the digest.
func (d *groupedDay) mix(place uint64, group int) uint64 {
	counted := day{d.date, d.by[group]}
	return counted.mix(hash.Mix(place + uint64(group) + 1))
}

// groups are the outcomes of some series and days, by group of customers.
type groups [groupCount]tally

func (g *groups) add(d *groupedDay, b basis) {
	for i, c := range &d.by {
		g[i].add(b.tally(c))
	}
}

// designEffect returns by how much the variance of the rate is above that of independent contacts:
//
//	Σ_g (x_g − r·n_g)²/(1 − n_g/N) / (N·r·(1 − r)),  r = X/N
//
// as experiment.Tally has it, which names the sources. It is 1 while the sizes of the groups do not
// show that customers return. Few customers may agree by chance, so one of them is taken to answer
// always the same.
func (g *groups) designEffect() float64 {
	var sum tally
	for _, c := range g {
		sum.add(c)
	}
	all := float64(sum.contacts())
	if all == 0 {
		return 1
	}
	var dispersion, effect float64 // the first is about the contacts of a customer
	r, mean := float64(sum.positives)/all, all/groupCount
	least := sum.least()
	which := slices.Index(least[:], sum.contacts())
	for _, c := range g {
		n := float64(c.least()[which])
		dispersion += (n - mean) * (n - mean) / mean / (groupCount - 1)
		if d := float64(c.positives) - r*n; n < all {
			effect += d * d / (1 - n/all)
		}
	}
	if dispersion <= returning {
		return 1
	}
	if r == 0 || r >= 1 {
		return dispersion
	}
	equalGroups := 1 / (1.0/groupCount + dispersion/all) // that the groups are worth
	effect *= (1 + fewGroups/equalGroups) / (all * r * (1 - r))
	effect += max(dispersion-effect, 0) * dispersion / all
	return min(max(effect, 1), all)
}
