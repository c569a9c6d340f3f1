package evidence

// Where silence is a negative, the label of a decision comes in steps: its silence counts
// provisionally, and an answer takes that back. A sum must have all steps of a decision or none.
// Otherwise it gets the silence of decisions whose successes it has missed, or takes back what it
// never had. So a sum that starts again notes the time, and leaves out the decisions made before.

// starts are the times of a set, in Unix milliseconds. All are 0 until CountEarly is called, and
// then no row notes a time either.
type starts struct {
	early  int64 // silence counts provisionally for decisions from then on
	rows   int64 // all rows leave out earlier decisions
	scores int64 // the sums of blend do, and the learner
}

// Begin says that the set has missed outcomes until a time. It implies CountEarly.
func (s *Set) Begin(at int64) { s.starts.early, s.starts.rows = at, at }

// CountEarly notes that silence counts provisionally for the decisions from a time on. That of
// earlier ones still counts at the end of their windows.
func (s *Set) CountEarly(from int64) { s.starts.early = from }

// Early returns the time of CountEarly, 0 for none.
func (s *Set) Early() int64 { return s.starts.early }

// BeforeEarly reports whether the outcome's decision was made before that time.
func (s *Set) BeforeEarly(o *Outcome) bool { return o.before(s.starts.early) }

// startAt returns what is noted of a start at a time.
func (s *Set) startAt(at int64) int64 {
	if s.starts.early == 0 {
		return 0
	}
	return at
}

// before reports whether the outcome's decision was made before a start. A start in the future is
// that of a wrong clock, and must not stop the counting.
func (o *Outcome) before(start int64) bool {
	return o.Decided != 0 && o.Decided < start && start <= o.Now
}

// LearnerMissed reports whether the model's learned state may lack earlier steps of the outcome's
// decision: it was made before the state began, or before a pause ended.
func (s *Set) LearnerMissed(o *Outcome) bool { return s.missed(o) || o.before(s.starts.scores) }

// missed reports whether earlier steps of the outcome's decision may have come before the set
// began, or during a pause.
func (s *Set) missed(o *Outcome) bool {
	if o.Decided == 0 {
		return false
	}
	if o.before(s.starts.rows) {
		return true
	}
	if s.rows == nil {
		return false
	}
	resumed := func(t *table, id string) bool {
		c := t.Find(id)
		return c != nil && o.before(c.State.resumed)
	}
	category := o.CategoryID
	if c := s.offers.Find(o.OfferID); c != nil && category == "" {
		category = c.State.category
	}
	return o.before(s.global.resumed) || resumed(&s.offers, o.OfferID) || resumed(&s.categories, category) || resumed(&s.channels, o.ChannelID)
}
