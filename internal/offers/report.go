package offers

import (
	"cmp"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// Figures are the outcomes of some time with the rate that they show.
type Figures struct {
	Impressions uint64 `json:"impressions"`
	Responses   uint64 `json:"responses"`
	Positives   uint64 `json:"positives"`
	Contacts    uint64 `json:"contacts"`          // see contacts.go
	Awaited     uint64 `json:"awaited,omitempty"` // of the contacts, see delays.go
	Silent      uint64 `json:"silent,omitempty"`  // of the responses
	Neutral     uint64 `json:"neutral,omitempty"`
	// Rate is positives per contact that is not awaited, null without one. CILower and CIUpper are
	// its Wilson interval at 95 %, of DesignEffect times fewer independent ones.
	Rate    *float64 `json:"rate"`
	CILower float64  `json:"ciLower"`
	CIUpper float64  `json:"ciUpper"`
	// DesignEffect is above 1 where customers return and their answers are alike.
	DesignEffect float64 `json:"designEffect"`
	// Doubts is nil where no outcome puts the rate in doubt.
	Doubts *api.OfferDoubts `json:"doubts,omitempty"`

	sum      tally
	unjoined uint64 // yeses without a decision id, since there is silence
}

// finish computes the figures from their sum.
func (f *Figures) finish(designEffect float64) {
	f.Impressions, f.Responses, f.Positives, f.Contacts = f.sum.impressions, f.sum.responses, f.sum.positives, f.sum.contacts()
	f.Awaited = f.sum.waits()
	f.doubtUnjoined()
	yeses, n, margin := float64(f.Positives), float64(f.Contacts-f.Awaited), awaitedError*float64(f.Awaited)
	if n > 0 {
		rate := yeses / n
		f.Rate = &rate
	}
	f.DesignEffect = designEffect
	f.CILower, _ = learn.Wilson(yeses/designEffect, (n+margin)/designEffect)
	_, f.CIUpper = learn.Wilson(yeses/designEffect, max(n-margin, min(yeses, n))/designEffect)
}

// Day has the figures of one day.
type Day struct {
	Date decision.Date `json:"date"`
	Figures
}

// Offer has the figures of one offer.
type Offer struct {
	OfferID string `json:"offerId"`
	Name    string `json:"name"` // the newest that a ranking gave it, else the id
	// CategoryID is that of most of its outcomes.
	CategoryID string `json:"categoryId"`
	Figures
	Previous Figures `json:"previous"`
	// Report.Detail sets these.
	Channels         []api.OfferChannel `json:"channels,omitempty"`
	PreviousChannels []api.OfferChannel `json:"previousChannels,omitempty"`
	Days             []api.OfferCounts  `json:"days,omitempty"` // as those of the report

	category uint64    // outcomes in CategoryID
	grouped  []*series // its series with groups
}

// Report says what customers answered in a period, and in the one of the same length
// before it.
type Report struct {
	From     decision.Date `json:"from"`
	To       decision.Date `json:"to"`
	Total    Figures       `json:"total"`
	Previous Figures       `json:"previous"`
	Days     []Day         `json:"days"` // all of the period, newest first
	Offers   []*Offer      `json:"-"`    // those with an outcome in one of the periods
	// DecisionsLostAt is the last time in the period at which a node lost its pending decisions; 0: none did.
	DecisionsLostAt decision.Time `json:"decisionsLostAt,omitempty"`
	// Detail sets these.
	Channels         []api.OfferChannel `json:"channels,omitempty"`
	PreviousChannels []api.OfferChannel `json:"previousChannels,omitempty"`

	found                []Offer
	series               []*series // that the query permits
	bases, previousBases bases
	waiting              waiting
	firstSilences        map[string]decision.Date
}

// Order is an order of offers.
type Order string

// The orders. Best and worst go by the end of the interval that chance alone would
// least reach, so that one yes of one customer does not lead.
const (
	Best      Order = "best"
	Worst     Order = "worst"
	Responses Order = "responses"
	ByName    Order = "name"
)

// Orders lists the orders, the default first.
func Orders() []string {
	return []string{string(Best), string(Worst), string(Responses), string(ByName)}
}

// Query says what a report is about.
type Query struct {
	Days                  int // up to today
	CategoryID, ChannelID string
	Order                 Order
	Details               bool // see Report.Detail
}

// Report returns a tenant's report as of a time.
func (s *Store) Report(tenantID string, q Query, now decision.Time) *Report {
	s.mu.Lock()
	s.era++
	var all []*series
	var names map[string]string
	if t := s.tenants[tenantID]; t != nil {
		all, names = slices.Clone(t.series), t.names
	}
	s.mu.Unlock()

	r := &Report{To: decision.DateOf(now), Days: make([]Day, q.Days), waiting: waitingOf(all, now)}
	r.From = r.To - decision.Date(q.Days) + 1
	for i := range r.Days {
		r.Days[i].Date = r.To - decision.Date(i)
	}
	places := make(map[string]int, len(all))
	all = slices.DeleteFunc(all, func(one *series) bool {
		return q.CategoryID != "" && one.category != q.CategoryID || q.ChannelID != "" && one.channel != q.ChannelID
	})
	r.series, r.firstSilences = all, firstSilences(all, r.From-decision.Date(q.Days))
	r.bases, r.previousBases = basesOf(all, r.From, r.To), basesOf(all, r.From-decision.Date(q.Days), r.From-1)
	for _, one := range all {
		r.count(one, places, q.Days)
	}
	days := make([]groups, q.Days)
	r.finish(all, &r.Total, &r.Previous, days)
	for i := range r.Days {
		r.Days[i].finish(days[i].designEffect())
	}
	r.Offers = make([]*Offer, len(r.found))
	for i := range r.found {
		o := &r.found[i]
		r.Offers[i] = o
		r.finish(o.grouped, &o.Figures, &o.Previous, nil)
		if o.Name = names[o.OfferID]; o.Name == "" {
			o.Name = o.OfferID
		}
	}
	slices.SortFunc(r.Offers, func(a, b *Offer) int {
		if c := q.Order.compare(a, b); c != 0 {
			return c
		}
		return strings.Compare(a.OfferID, b.OfferID)
	})
	return r
}

// count adds a series to the report; places has where its offers are.
func (r *Report) count(one *series, places map[string]int, days int) {
	before := r.From - decision.Date(days)
	var now, previous tally
	for _, d := range slices.Backward(one.days) { // the newest are read most
		if d.date < before {
			break
		}
		switch {
		case d.date > r.To:
		case d.date >= r.From:
			t := r.tally(one, d)
			now.add(t)
			r.Days[r.To-d.date].sum.add(t)
		default:
			previous.add(r.tally(one, d))
		}
	}
	r.Total.sum.add(now)
	r.Previous.sum.add(previous)
	outcomes := now.impressions + now.responses + previous.impressions + previous.responses
	if one.offer == "" || outcomes == 0 {
		return
	}
	i, known := places[one.offer]
	if !known {
		i = len(r.found)
		places[one.offer] = i
		r.found = append(r.found, Offer{OfferID: one.offer})
	}
	o := &r.found[i]
	if len(one.grouped) > 0 {
		o.grouped = append(o.grouped, one)
	}
	o.sum.add(now)
	o.Previous.sum.add(previous)
	if outcomes > o.category {
		o.CategoryID, o.category = one.category, outcomes
	}
}

// tally returns a day of a series, of either period.
func (r *Report) tally(one *series, d day) tally {
	bases := r.bases
	if d.date < r.From {
		bases = r.previousBases
	}
	t := bases.of(one, d.date).tally(d.Counts)
	t.awaited = r.waiting[seriesDay{one, d.date}]
	return t
}

// finish finishes the figures that some series have in both periods. It adds their groups to days,
// unless that is nil.
func (r *Report) finish(all []*series, now, previous *Figures, days []groups) {
	var ofNow, ofPrevious groups
	for _, one := range all {
		silentFrom, silent := r.firstSilences[one.offer]
		first, _ := one.groupedFrom(r.From - decision.Date(len(r.Days)))
		for _, d := range one.grouped[first:] {
			doubts := d.doubts
			if !silent || d.date < silentFrom-1 { // a silence is dated at the end of its window
				doubts.unjoined = 0
			}
			switch {
			case d.date > r.To:
			case d.date < r.From:
				ofPrevious.add(d, r.previousBases.of(one, d.date))
				previous.doubt(doubts)
			default:
				now.doubt(doubts)
				basis := r.bases.of(one, d.date)
				if ofNow.add(d, basis); days != nil {
					days[r.To-d.date].add(d, basis)
					r.Days[r.To-d.date].doubt(doubts)
				}
			}
		}
	}
	now.finish(ofNow.designEffect())
	previous.finish(ofPrevious.designEffect())
}

func (o Order) compare(a, b *Offer) int {
	switch o {
	case Worst:
		return cmp.Or(cmp.Compare(a.CIUpper, b.CIUpper), cmp.Compare(b.Responses, a.Responses))
	case Responses:
		return cmp.Compare(b.Responses, a.Responses)
	case ByName:
		return strings.Compare(a.Name, b.Name)
	}
	return cmp.Or(cmp.Compare(b.CILower, a.CILower), cmp.Compare(b.Responses, a.Responses))
}
