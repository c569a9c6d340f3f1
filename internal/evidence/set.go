package evidence

import (
	"math"
	"strings"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/arms"
)

// Outcome is what evidence needs of one labelled outcome.
type Outcome struct {
	OfferID    string
	CategoryID string // empty: the category that the offer had last
	ChannelID  string
	At         int64 // Unix milliseconds
	Positive   bool
	Weight     float64 // below 0 it takes an outcome back
	// Score is the model's own score of what was offered, before any correction,
	// when Scored.
	Score  float64
	Scored bool
	// Decided is when the decision was made, where its silence is a negative; else 0. Now is the
	// time of the log then.
	Decided, Now int64
	ImportID     string // by which UndoImport takes it back; may be empty
	// Returns says that a row which is newer than Now has the time of a clock that was ahead. The
	// outcome then counts in full, and not as a late one.
	Returns bool
}

// LevelClock is the level of the log from which Outcome.Returns is set.
const LevelClock = 16

// OutcomeOf is what evidence needs of an example, without a score, a decision and an import.
func OutcomeOf(ex *learn.Example) Outcome {
	return Outcome{
		OfferID: ex.OfferID, CategoryID: ex.CategoryID, ChannelID: ex.ChannelID,
		At: ex.At, Positive: ex.Positive, Weight: ex.Weight,
	}
}

// score returns the rounded score; ok is false when there is none in [0, 1].
func (o *Outcome) score() (score float64, ok bool) {
	const steps = 1 << 24
	if !o.Scored || !(o.Score >= 0 && o.Score <= 1) {
		return 0, false
	}
	return math.Round(o.Score*steps) / steps, true
}

// cell is one row with what belongs to its scope; published as it is.
type cell struct {
	row
	category string // of an offer: the last one seen
	paused   bool
	// The last reset and the end of the last pause, see starts. Earlier decisions count in other
	// rows after a reset, and in none after a pause.
	reset, resumed int64
}

type table = arms.Table[cell, cell]

// Set is the evidence of one model. One goroutine owns it.
type Set struct {
	*rows  // nil before there is anything to count: many models are idle
	view   *View
	starts starts
}

// rows are what a set has counted.
type rows struct {
	global     cell
	globalView atomic.Pointer[cell]
	offers     table
	categories table
	channels   table
	ignored    uint64   // rows that were not made because there are MaxRows
	changed    bool     // of global, since the last Publish
	imports    []*tally // the newest last
}

func (r *rows) tables() [3]*table { return [...]*table{&r.offers, &r.categories, &r.channels} }

// New returns an empty set.
func New(c Config) *Set {
	s := new(Set)
	s.Configure(c)
	return s
}

// Configure sets another configuration; what was counted stays, and fades by the
// new half-life from its last outcome on.
func (s *Set) Configure(c Config) {
	half := halfLifeOf(&c)
	if s.rows != nil && half != s.view.half { // a share must fade as its row did
		s.eachShare(func(p place, sh *share) { *sh = sh.fadedTo(s.cellAt(p).at, s.view.half) })
	}
	s.view = &View{config: c, half: half, rows: s.rows}
}

// begin makes the rows where there are none. Whatever counts calls it first.
func (s *Set) begin() {
	if s.rows == nil {
		s.rows = &rows{changed: true}
		s.Configure(s.view.config)
	}
}

// Bytes estimates the memory of what was counted.
func (s *Set) Bytes() (n int) {
	if s.rows == nil {
		return 0
	}
	for _, t := range s.tables() {
		n += 128 + t.Bytes(192)
	}
	return n + 200*s.importRows()
}

// Config returns the configuration.
func (s *Set) Config() Config { return s.view.config }

// Publish returns a view of everything so far. It is the same one until
// Configure, or the first outcome. Cost: O(rows that changed).
func (s *Set) Publish() *View {
	if s.rows == nil {
		return s.view
	}
	for _, t := range s.tables() {
		t.Publish(copyOf)
	}
	if s.changed {
		s.globalView.Store(copyOf(&s.global))
		s.changed = false
	}
	return s.view
}

func copyOf(c *cell) *cell { published := *c; return &published }

// Admits reports whether an outcome of the offer, category and channel teaches
// the model anything: none of its scopes is paused. An empty category is that
// which the offer had last.
func (s *Set) Admits(offerID, categoryID, channelID string) bool {
	if s.rows == nil {
		return true
	}
	if s.global.paused {
		return false
	}
	if c := s.offers.Find(offerID); c != nil && offerID != "" {
		if c.State.paused {
			return false
		}
		if categoryID == "" {
			categoryID = c.State.category
		}
	}
	return !pausedIn(&s.categories, categoryID) && !pausedIn(&s.channels, channelID)
}

func pausedIn(t *table, id string) bool {
	c := t.Find(id)
	return c != nil && c.State.paused
}

// Observe counts an outcome in every scope it belongs to and notes the category
// of its offer. It returns false, and changes nothing, when one of its scopes is
// paused. Strings are copied where they are stored.
func (s *Set) Observe(o *Outcome) bool {
	if !s.Admits(o.OfferID, o.CategoryID, o.ChannelID) {
		return false
	}
	if s.missed(o) {
		return true
	}
	if o.before(s.starts.scores) {
		unscored := *o
		unscored.Scored = false
		o = &unscored
	}
	s.begin()
	category, tally := o.CategoryID, s.tallyOf(o.ImportID)
	if c := s.find(&s.offers, o.OfferID); c != nil {
		if category == "" {
			category = c.State.category
		} else if category != c.State.category {
			c.State.category = strings.Clone(category)
		}
		s.count(&c.State, place{inOffers, c.ID}, o, tally)
		s.offers.Touch(c)
	}
	if c := s.find(&s.categories, category); c != nil {
		s.count(&c.State, place{inCategories, c.ID}, o, tally)
		s.categories.Touch(c)
	}
	if c := s.find(&s.channels, o.ChannelID); c != nil {
		s.count(&c.State, place{inChannels, c.ID}, o, tally)
		s.channels.Touch(c)
	}
	s.count(&s.global, place{scope: inGlobal}, o, tally)
	s.changed = true
	if tally != nil {
		s.boundImports()
	}
	return true
}

func (s *Set) count(c *cell, p place, o *Outcome, t *tally) {
	if o.before(c.reset) {
		return
	}
	if o.Returns && c.at > o.Now {
		then := *o
		then.At = c.at
		o = &then
	}
	c.add(o, s.view.half)
	if t != nil {
		t.add(p, o, s.view.half)
	}
}

// ForgetScores forgets what the model predicted, for when its scores come from
// another state: a training's, a restored version's. Blend then corrects nothing
// until outcomes come with scores of the new state, whose errors are others. The
// evidence stays. Cost: O(rows).
func (s *Set) ForgetScores(at int64) {
	s.starts.scores = s.startAt(at)
	if s.rows == nil {
		return
	}
	s.eachShare(func(_ place, sh *share) {
		sh.added.forgetScores()
		sh.taken.forgetScores()
	})
	for _, t := range s.tables() {
		for _, c := range t.Owned() {
			c.State.forgetScores()
			t.Touch(c)
		}
	}
	s.global.forgetScores()
	s.changed = true
}

// find returns the row of an id, a new one if there is room; nil without an id.
func (s *Set) find(t *table, id string) *arms.Cell[cell, cell] {
	if id == "" {
		return nil
	}
	c := t.Find(id)
	if c == nil {
		if t.Len() >= s.view.config.MaxRows {
			s.ignored++
			return nil
		}
		c = t.Add(id)
	}
	return c
}
