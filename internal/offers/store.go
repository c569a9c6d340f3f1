// Package offers counts, as a part of the replicated state, what customers answered to
// each offer on each day, whatever model decided. It is pure: times come with the calls,
// and they are the log's.
//
// A response is an outcome that says yes or no: a positive or a negative one, or the
// silence that models learn as a no. A decision has one response, its first, and from
// levelDoubts on the yeses to further offers of its page (doubts.go). Outcomes without an offer are
// counted too, and so are those of offers beyond MaxSeries: in the totals alone.
//
// An answer counts on the day of its impression (delays.go).
//
// The same outcomes are counted by groups of customers, for the intervals of the rates (groups.go).
//
// A second store counts the variants of trials, such as experiments, in the same way.
package offers

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/hash"
)

// The bounds of what is counted for a tenant. A day of a series costs 16 bytes.
const (
	// MaxDays is how many days a report may have.
	MaxDays = 92
	// keptDays has a report and the same time before it, today included.
	keptDays = 2 * MaxDays
	// MaxSeries is how many offers are counted by themselves, each by category and
	// channel. When there are more, those without an outcome for the longest time make room.
	MaxSeries = 1 << 16
	// maxDaysInAll bounds the days of all series, 64 MiB. Beyond it the oldest days go.
	maxDaysInAll = 1 << 22
	// maxNames bounds the names of offers.
	maxNames = MaxSeries
)

// Counts are the outcomes of a day.
type Counts struct {
	Impressions uint32
	Responses   uint32
	Positives   uint32 // of the responses
}

func (c *Counts) add(o Counts) {
	c.Impressions += o.Impressions
	c.Responses += o.Responses
	c.Positives += o.Positives
}

// take takes away what there is of o.
func (c *Counts) take(o Counts) {
	c.Impressions -= min(c.Impressions, o.Impressions)
	c.Responses -= min(c.Responses, o.Responses)
	c.Positives -= min(c.Positives, o.Positives)
}

type day struct {
	date decision.Date
	Counts
}

// place is what a series is about. The zero value is the series of what has none of its
// own.
type place struct{ offer, category, channel string }

// placeOf returns where an outcome counts: in the channel of its decision, as the decision's silence does.
// If that has none, an impression and the answers after it count in the channel that they name.
func placeOf(o *decision.Outcome, impression bool) place {
	switch {
	case o.OfferID == "":
		return place{}
	case o.OtherChannel && (o.DecidedChannel != "" || !impression && !shown(o)):
		return place{o.OfferID, o.CategoryID, o.DecidedChannel}
	}
	return place{o.OfferID, o.CategoryID, o.ChannelID}
}

// shown reports whether the outcome's decision had an impression, or another outcome that is no answer.
func shown(o *decision.Outcome) bool {
	return slices.ContainsFunc(o.Earlier, func(k decision.OutcomeKind) bool { return !k.Answers() })
}

// series has the days of a place, ascending, those without an outcome left out.
type series struct {
	place
	hash    uint64 // of the place
	days    []day
	grouped []*groupedDay // of some of the days, ascending
	era     uint64        // see Store
}

// tenant has the series in the order of their first outcomes.
type tenant struct {
	series  []*series
	index   map[place]int
	names   map[string]string // of offers; replaced as a whole
	days    int               // of all series
	grouped int               // days with groups, of all series
	first   decision.Date     // days before it are forgotten
	today   decision.Date
	sum     uint64 // of the days' fingerprints
}

// Store counts for all tenants. One goroutine changes it, any may read. A reader, or a
// snapshot, gets the series by reference and nobody changes them any more: whoever
// changes a series of an earlier era clones it first.
type Store struct {
	mu      sync.Mutex
	era     uint64
	tenants map[string]*tenant
	// The bounds, lower in tests.
	maxSeries, maxDays, maxGrouped int
}

// New returns an empty store.
func New() *Store {
	return &Store{tenants: map[string]*tenant{}, maxSeries: MaxSeries, maxDays: maxDaysInAll, maxGrouped: maxGroupedDays}
}

// countsOf returns what an outcome counts for.
func countsOf(o *decision.Outcome, impression bool) (c Counts) {
	if impression {
		c.Impressions = 1
	}
	if (decision.OutcomeKind{Type: o.Type, Class: o.Class}).Answers() && !o.Answered() {
		c.Responses = 1
		if o.Class == decision.Positive {
			c.Positives = 1
		}
	}
	return c
}

// entry is what one outcome adds to its day.
type entry struct {
	Counts
	date  decision.Date
	group int
	// These count only on a day with groups.
	furtherYes bool
	doubts     doubts
	slot       int // see timing
}

func entryOf(o *decision.Outcome, impression bool, level uint8) entry {
	contact := contactAt(o, impression)
	e := entry{Counts: countsOf(o, impression), date: decision.DateOf(contact), group: noGroup}
	if level >= Level {
		e.group = groupOf(o)
	}
	if level >= levelDoubts {
		e.furtherYes, e.doubts = furtherYes(o, level), doubtsOf(o, impression, level)
	}
	if e.slot = slotOf(o, e.grouped(), contact); level >= levelUnshown && e.Responses > e.Positives && !impression && unshown(o) {
		e.slot = slotUnshown
	}
	return e
}

// grouped returns the counts on a day with groups.
func (e entry) grouped() Counts {
	if e.furtherYes {
		e.Responses, e.Positives = 1, 1
	}
	return e.Counts
}

// leftOut reports whether an outcome is in no rate. An answer whose silence is lost would count without
// the customers who did not answer. After an impression it counts: those customers have impressions too.
func leftOut(o *decision.Outcome, impression bool) bool {
	if !o.SilenceLost || o.Joined || impression || o.Answered() {
		return o.InOutage
	}
	id, own := decision.ParseDecisionID(o.DecisionID)
	return o.Shown == 0 && (o.Before.Impressions == 0 || own && o.Before.LastContactAt < int64(id.Seconds)*1000)
}

// Record counts an outcome on the day of its contact; now is the time of the log. One of a day that
// is not stored any more is dropped, and so is one that is left out.
func (s *Store) Record(tenantID string, o *decision.Outcome, impression bool, now decision.Time, level uint8) {
	e := entryOf(o, impression, level)
	if e.Counts = e.grouped(); leftOut(o, impression) || e.Counts == (Counts{}) && e.doubts == (doubts{}) {
		return
	}
	s.count(tenantID, placeOf(o, impression), e, now, level)
}

// Answer counts one answer to a variant of a trial, in a store of trials.
func (s *Store) Answer(tenantID, trial, variant string, o *decision.Outcome, now decision.Time, level uint8) {
	e := answerOf(o)
	if level < levelRepeats {
		e.Impressions = 0
	}
	s.count(tenantID, place{offer: trial, category: variant}, e, now, level)
}

// Unanswer takes back that an answer counted.
func (s *Store) Unanswer(tenantID, trial, variant string, o *decision.Outcome) {
	s.uncount(tenantID, place{offer: trial, category: variant}, answerOf(o))
}

// answerOf returns what an answer adds to a trial. Trials have no impressions: that count is TrialFigures.Repeated.
func answerOf(o *decision.Outcome) entry {
	e := entry{Counts: Counts{Responses: 1}, date: decision.DateOf(decision.Time(o.At)), group: noGroup}
	if o.Class == decision.Positive {
		e.Positives = 1
		if o.DecisionID == "" && o.Before.Positives > 0 && o.Before.Negatives == 0 {
			e.Impressions = 1
		}
	}
	return e
}

func (s *Store) count(tenantID string, at place, e entry, now decision.Time, level uint8) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.tenants[tenantID]
	if t == nil {
		t = &tenant{index: map[place]int{}}
		s.tenants[tenantID] = t
	}
	if !s.admit(t, e.date, decision.DateOf(now), level) {
		return
	}
	if one := s.add(t, at, e.date, e.Counts); e.group != noGroup {
		s.addToGroup(t, one, e)
	}
	if t.days > s.maxDays {
		s.forget(t, t.cut(s.maxDays*7/8))
	}
}

// add counts on a day of a place, and returns its series.
func (s *Store) add(t *tenant, at place, date decision.Date, c Counts) *series {
	i, known := t.index[at]
	if !known {
		if len(t.series) >= s.maxSeries {
			s.makeRoom(t)
		}
		at = place{strings.Clone(at.offer), strings.Clone(at.category), strings.Clone(at.channel)}
		i = len(t.series)
		t.series, t.index[at] = append(t.series, &series{place: at, hash: at.hash(), era: s.era}), i
	}
	one := s.own(t, i)
	n, found := one.day(date)
	if !found {
		one.days = slices.Insert(one.days, n, day{date: date})
		t.days++
	} else {
		t.sum -= one.days[n].mix(one.hash)
	}
	one.days[n].add(c)
	t.sum += one.days[n].mix(one.hash)
	return one
}

// own returns a series that nobody else reads.
func (s *Store) own(t *tenant, i int) *series {
	one := t.series[i]
	if one.era != s.era {
		c := *one
		c.days, c.era = append(make([]day, 0, len(one.days)+8), one.days...), s.era
		c.grouped = slices.Clone(one.grouped)
		one = &c
		t.series[i] = one
	}
	return one
}

// Undo takes an outcome back that was counted. The day stays, also without an outcome. What
// was moved to the totals since stays there.
func (s *Store) Undo(tenantID string, o *decision.Outcome, impression bool, level uint8) {
	if !leftOut(o, impression) {
		s.uncount(tenantID, placeOf(o, impression), entryOf(o, impression, level))
	}
}

func (s *Store) uncount(tenantID string, at place, e entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.tenants[tenantID]
	if t == nil {
		return
	}
	i, known := t.index[at]
	if !known {
		return
	}
	one := s.own(t, i)
	n, found := one.day(e.date)
	if !found {
		return
	}
	if n, found := one.groupedFrom(e.date); found && e.group != noGroup {
		e.Counts = e.grouped()
		counts := one.grouped[n].by[e.group]
		counts.take(e.Counts)
		s.setGroup(t, one, n, e.group, counts, one.grouped[n].doubts.minus(e.doubts))
		t.time(one.hash, one.grouped[n], e.slot, -1)
	}
	d := &one.days[n]
	t.sum -= d.mix(one.hash)
	d.take(e.Counts)
	t.sum += d.mix(one.hash)
}

// makeRoom moves the eighth of the series whose last outcomes are the oldest to that of
// no place.
func (s *Store) makeRoom(t *tenant) {
	oldest := slices.Clone(t.series)
	slices.SortStableFunc(oldest, func(a, b *series) int { return cmp.Compare(a.last(), b.last()) })
	var moved []day
	for _, one := range oldest[:s.maxSeries/8+1] {
		if one.place != (place{}) {
			moved = append(moved, one.days...)
			t.shorten(t.index[one.place], len(one.days))
		}
	}
	t.compact()
	for _, d := range moved {
		s.add(t, place{}, d.date, d.Counts)
	}
}

func (s *series) last() decision.Date { return s.days[len(s.days)-1].date }

// from returns the place of the first day from a date on.
func (s *series) from(date decision.Date) int {
	n, _ := s.day(date)
	return n
}

// day returns the place of a day, or where it would be.
func (s *series) day(date decision.Date) (n int, found bool) {
	return slices.BinarySearchFunc(s.days, date, func(d day, date decision.Date) int { return int(d.date) - int(date) })
}

// forget drops the days before one, and the series that have no others.
func (s *Store) forget(t *tenant, first decision.Date) {
	if first <= t.first {
		return
	}
	t.first = first
	for i, one := range t.series {
		if one.days[0].date < first {
			t.shorten(i, one.from(first))
		}
	}
	t.compact()
}

// shorten drops the first days of a series, at least one.
func (t *tenant) shorten(i, days int) {
	one := *t.series[i] // the old one may be shared
	for n := range days {
		t.sum -= one.days[n].mix(one.hash)
	}
	grouped, _ := one.groupedFrom(one.days[days-1].date + 1)
	t.dropGroups(&one, grouped)
	one.days = one.days[days:]
	t.days -= days
	t.series[i] = &one
}

// compact drops the series without days.
func (t *tenant) compact() {
	empty := func(one *series) bool { return len(one.days) == 0 }
	if !slices.ContainsFunc(t.series, empty) {
		return
	}
	t.series = slices.DeleteFunc(t.series, empty)
	clear(t.index)
	for i, one := range t.series {
		t.index[one.place] = i
	}
}

// cut returns the day from which on there are at most so many days in all series.
func (t *tenant) cut(most int) decision.Date {
	count, date := t.seriesByDate(), t.today+1
	for stored := range count {
		date = max(date, stored)
	}
	days := count[date]
	for days+count[date-1] <= most && date > t.first {
		date--
		days += count[date]
	}
	return date
}

// Name is what an offer is called.
type Name struct {
	OfferID string `json:"offerId"`
	Name    string `json:"name"`
}

// Rename takes over the names of offers. Beyond the bound, those of offers without
// outcomes make room, and further ones are not taken.
func (s *Store) Rename(tenantID string, names []Name) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.tenants[tenantID]
	if t == nil {
		t = &tenant{index: map[place]int{}}
		s.tenants[tenantID] = t
	}
	next := maps.Clone(t.names)
	if next == nil {
		next = map[string]string{}
	}
	if len(next)+len(names) > maxNames {
		counted := map[string]bool{}
		for _, one := range t.series {
			counted[one.offer] = true
		}
		maps.DeleteFunc(next, func(offer, _ string) bool { return !counted[offer] })
	}
	for _, n := range names {
		if _, known := next[n.OfferID]; known || len(next) < maxNames {
			next[n.OfferID] = n.Name
		}
	}
	t.names = next
}

// Bytes estimates the memory of a tenant's figures.
func (s *Store) Bytes(tenantID string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.tenants[tenantID]; t != nil {
		return 256*len(t.series) + 16*t.days + 640*t.grouped + 128*len(t.names)
	}
	return 0
}

// Names returns a tenant's names of offers, which are not to be changed.
func (s *Store) Names(tenantID string) map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := s.tenants[tenantID]; t != nil {
		return t.names
	}
	return nil
}

// Adopt takes a tenant of another store, which is not used any more.
func (s *Store) Adopt(from *Store, tenantID string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t := from.tenants[tenantID]; t != nil {
		s.tenants[tenantID] = t
	}
}

// DropTenant forgets a tenant.
func (s *Store) DropTenant(tenantID string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.tenants, tenantID)
}

func (p place) hash() uint64 {
	h := hash.Start
	for _, s := range [...]string{p.offer, p.category, p.channel} {
		h = hash.Add(hash.Add(h, s), "\xff") // no byte of UTF-8
	}
	return h
}

// mix is the day's part in the digest.
func (d *day) mix(place uint64) uint64 {
	return mix(place, d.date, d.Impressions, d.Responses, d.Positives)
}

// mix is the finalizer of splitmix64 (Steele, Lea, Flood 2014) over all its arguments.
func mix(place uint64, date decision.Date, counts ...uint32) uint64 {
	h := place ^ uint64(date)*0x9e3779b97f4a7c15
	for _, n := range counts {
		h = (h ^ uint64(n)) * 0xbf58476d1ce4e5b9
		h ^= h >> 27
	}
	h = (h ^ h>>30) * 0x94d049bb133111eb
	return h ^ h>>31
}
