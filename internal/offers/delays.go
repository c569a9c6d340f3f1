package offers

import (
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/hash"
	"github.com/praetor-engine/praetor/internal/wire"
)

// An answer counts on the day of its impression. On its own day it would raise the rate of an offer that
// is shown less than before, and lower that of one that is shown more. So the last days lack the yeses that
// will still come. A report estimates that part from earlier days, and leaves as large a part of the
// impressions out of its rates: these are awaited.

// LevelDelays is the level of the log from which outcomes count so, see decision.Outcome.ByContact.
const LevelDelays = 14

const (
	minute = decision.Time(60_000)
	hour   = 60 * minute
	hours  = 24

	// maxDelay is the age of the oldest impression that an answer is taken to belong to.
	maxDelay = 14 * hours * hour
	// delayDays is of how many days the delays are estimated.
	delayDays = 28
	// priorYeses is how many yeses without a delay an estimate begins with.
	priorYeses = 2
	// awaitedError is the relative error of the awaited impressions that intervals allow for. Hours and
	// classes of delays are coarse, so it does not shrink with more outcomes.
	awaitedError = 0.1
)

// delays are the upper ends of the classes of delays. The first class is no delay.
var delays = [...]decision.Time{
	minute, 15 * minute, hour, 3 * hour, 6 * hour, 12 * hour, 24 * hour, 36 * hour,
	48 * hour, 72 * hour, 96 * hour, 120 * hour, 168 * hour, 240 * hour, maxDelay,
}

// timing has the impressions of a day by hour, then its yeses by class of delay, then its noes without an
// impression (contacts.go).
type timing [slotUnshown + 1]uint32

// Places in a timing.
const (
	noSlot      = -1 // of an outcome that has none
	slotUnshown = hours + len(delays)
)

// contactAt returns the time for which an outcome counts: that of its decision's impression, if there was one.
// Where Shown is not known, as below level 16 of the log, it is the customer's last contact with the offer.
func contactAt(o *decision.Outcome, impression bool) decision.Time {
	at := decision.Time(o.At)
	if !o.ByContact || impression || o.Class == decision.Neutral || !shown(o) {
		return at
	}
	decided, _ := o.DecidedAt()
	last := decision.Time(o.Before.LastContactAt)
	contact := max(last, decided) // an anonymous customer has no last contact
	// A last contact between the decision and Shown is right: the page showed another offer later.
	if o.Shown != 0 && (last >= o.Shown || last < max(decided, at-maxDelay)) {
		contact = o.Shown
	}
	if contact > at || at-contact > maxDelay {
		return at
	}
	return contact
}

// slotOf returns the place of an outcome in the timing of its day.
func slotOf(o *decision.Outcome, c Counts, contact decision.Time) int {
	switch {
	case !o.ByContact:
	case c.Impressions > 0:
		return int(uint64(contact/hour) % hours)
	case c.Positives > 0:
		class, _ := slices.BinarySearch(delays[:], decision.Time(o.At)-contact)
		return hours + class
	}
	return noSlot
}

func startOf(date decision.Date) decision.Time { return decision.Time(date) * hours * hour }

// time adds an outcome to a slot of a day that nobody else reads, or with −1 takes it back.
func (t *tenant) time(place uint64, d *groupedDay, slot, sign int) {
	if slot != noSlot && (sign > 0 || d.timing[slot] > 0) {
		d.timing[slot] += uint32(sign)
		t.sum += uint64(sign) * d.mixSlot(place, slot)
	}
}

// mixSlot is the part in the digest of one outcome in a slot.
func (d *groupedDay) mixSlot(place uint64, slot int) uint64 {
	return hash.Mix(mix(place, d.date) + uint64(slot))
}

// append appends a bit for each slot that has outcomes, and the counts of these.
func (t *timing) append(b []byte) []byte {
	used := uint64(0)
	for slot, n := range t {
		used |= uint64(min(n, 1)) << slot
	}
	b = wire.AppendUvarint(b, used)
	for _, n := range t {
		if n > 0 {
			b = wire.AppendUvarint(b, uint64(n))
		}
	}
	return b
}

func readTiming(r *wire.Reader) (t timing) {
	used := r.Uvarint()
	for slot := range t {
		if used&(1<<slot) != 0 {
			t[slot] = uint32(r.Uvarint())
		}
	}
	return t
}

// curve has, for each class of delays, its part of the yeses up to its end. The zero value is no delay.
type curve [len(delays)]float64

// curveOf estimates each class from the days that are old enough to have all its yeses. This is the chain
// ladder of insurers (T. Mack, ASTIN Bulletin 23, 1993).
func curveOf(days []*groupedDay, now decision.Time) (c curve) {
	var in, upTo curve
	for _, d := range days {
		sum, age := 0.0, now-startOf(d.date+1)
		for class := 0; class < len(delays) && delays[class] <= age; class++ {
			n := float64(d.timing[hours+class])
			sum += n
			in[class] += n
			upTo[class] += sum
		}
	}
	for class := 1; class < len(c); class++ {
		c[class] = in[class] / (upTo[class] + priorYeses)
	}
	return c
}

// missing returns the part of the yeses that come later than an age.
func (c *curve) missing(age decision.Time) float64 {
	come := 1.0
	for class := len(c) - 1; class > 0 && age < delays[class]; class-- {
		ahead := float64(delays[class]-age) / float64(delays[class]-delays[class-1])
		come *= 1 - c[class]*min(ahead, 1)
	}
	return 1 - come
}

// awaited returns how many impressions of a day are awaited.
func (c *curve) awaited(d *groupedDay, now decision.Time) (sum float64) {
	for h, n := range d.timing[:hours] {
		if n > 0 {
			oldest := now - startOf(d.date) - decision.Time(h)*hour
			sum += float64(n) * c.missing((oldest+max(oldest-hour, 0))/2)
		}
	}
	return sum
}

// waiting has the awaited impressions of the days that have some.
type waiting map[seriesDay]float64

type seriesDay struct {
	series *series
	date   decision.Date
}

// waitingOf estimates the awaited impressions of a tenant's series, each by its own delays. Those of
// other offers would raise the rate of a new offer with quick answers many times over.
func waitingOf(all []*series, now decision.Time) waiting {
	first := firstTimed(all, decision.DateOf(now)-delayDays)
	w := waiting{}
	for _, one := range all {
		c := curveOf(one.groupedSince(first), now)
		if c == (curve{}) {
			continue
		}
		for _, d := range one.groupedSince(decision.DateOf(now - maxDelay)) {
			if n := c.awaited(d, now); n > 0 {
				w[seriesDay{one, d.date}] = n
			}
		}
	}
	return w
}

// firstTimed returns the first day from a date on whose impressions have hours. The days before LevelDelays
// would mislead: they have only the late ones of their yeses.
func firstTimed(all []*series, from decision.Date) decision.Date {
	first := from + delayDays
	for _, one := range all {
		days := one.groupedSince(from)
		if n := slices.IndexFunc(days, func(d *groupedDay) bool { return slices.Max(d.timing[:hours]) > 0 }); n >= 0 {
			first = min(first, days[n].date)
		}
	}
	return first
}

func (s *series) groupedSince(date decision.Date) []*groupedDay {
	n, _ := s.groupedFrom(date)
	return s.grouped[n:]
}

// waits returns the awaited impressions. They leave one contact at least, and the rate stays below
// what it would be if every contact without a response became a yes.
func (t tally) waits() uint64 {
	n := t.contacts()
	open := n - min(n, t.responses)
	if open == 0 {
		return 0
	}
	left := max(math.Ceil(float64(t.positives)*float64(n)/float64(t.positives+open)), 1)
	return min(uint64(math.Round(t.awaited)), n-min(n, uint64(left)))
}
