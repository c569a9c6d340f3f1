package monitor

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/decision"
)

// DefaultScores is how many served scores a node keeps: 8 MiB.
const DefaultScores = 1 << 19

// DefaultWindow is how long outcomes are joined to a served score, in
// milliseconds.
const DefaultWindow = millisecondsADay

// Recorder is what one node knows of the scores it served. It is safe for use
// from any goroutine.
type Recorder struct {
	table *table

	mu         sync.Mutex
	tracks     map[string]*Track // by model
	slots      []*Track          // nil: free
	next       int               // where to look for a free one
	pending    map[pendingKey]*pendingDay
	open       map[openKey]*pendingDay
	joined     uint64
	sharedArms map[string]*atomic.Int64 // by owner; see armCounts
}

type pendingKey struct {
	track *Track
	date  Date
}

// openKey has the joins that count from a time on, when their decisions' reward windows are over.
type openKey struct {
	pendingKey
	until decision.Time
}

// openSteps is in how many parts a window is divided: what ends in one part counts together, one
// part later, when its silence has been recorded too.
const openSteps = 16

// pendingDay is what was learned since the last Take.
type pendingDay struct {
	positives, negatives         [Bins]uint32
	logLoss                      float64
	responses, responsePositives uint64
}

// NewRecorder returns a recorder that keeps about scores served scores for
// window milliseconds.
func NewRecorder(scores int, window int64) *Recorder {
	return &Recorder{
		table: newTable(scores, min(window, MaxWindow)), tracks: map[string]*Track{}, pending: map[pendingKey]*pendingDay{},
		open: map[openKey]*pendingDay{}, sharedArms: map[string]*atomic.Int64{},
	}
}

// Track records the scores of one model.
type Track struct {
	Tenant, Model string

	recorder   *Recorder
	sharedArms *atomic.Int64
	slot       uint32
	hash       uint64                         // of the tenant
	scores     atomic.Pointer[[]*scoreCounts] // one, or manyCopies; nil: never served
	first      atomic.Int64                   // when this process first served the model
	arms       atomic.Pointer[armCounts]      // nil: it never chose
	asked      atomic.Uint64                  // decisions of an endpoint; the upper half has the degraded ones
}

// scoreCounts are counts of scores. Those of a busy model have several copies, so that
// processors that score with it seldom write to the same cache line.
type scoreCounts struct {
	bins [Bins]atomic.Uint32
	_    [64]byte
}

const (
	manyCopies = 4      // a power of two
	busyScores = 10_000 // between two calls of take
)

// Track returns the track of a model, a new one when it has none. nil: more
// models than slots, whose scores are not recorded. The owner of a sandbox is its tenant.
func (r *Recorder) Track(owner, tenant, model string) *Track {
	r.mu.Lock()
	defer r.mu.Unlock()
	if t := r.tracks[model]; t != nil {
		return t
	}
	slot := len(r.slots)
	if slot == maxSlots {
		if slot = r.free(); slot < 0 {
			return nil
		}
	} else {
		r.slots = append(r.slots, nil)
	}
	if r.sharedArms[owner] == nil {
		r.sharedArms[owner] = new(atomic.Int64)
	}
	t := &Track{Tenant: tenant, Model: model, sharedArms: r.sharedArms[owner], recorder: r, slot: uint32(slot), hash: r.table.ofTenant(tenant)}
	r.slots[slot], r.tracks[model] = t, t
	return t
}

// free returns a slot that a model left, the longest ago first.
func (r *Recorder) free() int {
	for range r.slots {
		r.next = (r.next + 1) % len(r.slots)
		if r.slots[r.next] == nil {
			return r.next
		}
	}
	return -1
}

// Forget drops what was recorded of a model.
func (r *Recorder) Forget(model string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	t := r.tracks[model]
	if t == nil {
		return
	}
	delete(r.tracks, model)
	t.arms.Load().forget()
	r.slots[t.slot] = nil
	maps.DeleteFunc(r.open, func(key openKey, _ *pendingDay) bool { return key.track == t })
	for key := range r.pending {
		if key.track == t {
			delete(r.pending, key)
		}
	}
}

// Subject is whom scores are served to: the keys under which outcomes find them.
// The zero value is nobody's.
type Subject struct{ decision, customer uint64 }

// Subject returns that of a decision and its customer. A client that gave its own id sends that
// with its outcomes. One that did not may name only the customer, so its scores wait under both.
// Scores of nobody, and of those that are not in the sample, are only counted.
func (t *Track) Subject(decisionID, customerID string) (s Subject) {
	if t == nil {
		return s
	}
	s.decision = t.recorder.table.sampledSubject(kindDecision, t.hash, decisionID)
	if decisionID == "" || customerID != "" && decision.MadeByEngine(decisionID) {
		s.customer = t.recorder.table.sampledSubject(kindCustomer, t.hash, customerID)
	}
	return s
}

// MaxRanks is how many offers of a ranking wait for outcomes, the first ones: what
// is shown of it. All are counted.
const MaxRanks = 8

// Serve records a score that was served at a time, for an offer or for none, in a
// ranking at the rank, from 0. It takes no lock and allocates nothing, except for the
// first score of a model.
func (t *Track) Serve(s Subject, at decision.Time, offerID string, score float64, rank int) {
	if t == nil {
		return
	}
	all := t.scores.Load()
	if all == nil {
		t.first.CompareAndSwap(0, int64(at))
		t.scores.CompareAndSwap(nil, &[]*scoreCounts{new(scoreCounts)})
		all = t.scores.Load()
	}
	copies := *all
	copies[(uint64(at)^(s.decision^s.customer)>>8)&uint64(len(copies)-1)].bins[BinOf(score)].Add(1)
	for _, subject := range [...]uint64{s.decision, s.customer} {
		if subject != 0 && rank < MaxRanks {
			t.recorder.table.put(subject, offerID, t.slot, at, score)
		}
	}
}

// ServeRanking is Serve for each offer of a ranking; next returns the offer and the
// score at a rank.
func (t *Track) ServeRanking(s Subject, at decision.Time, n int, next func(rank int) (offerID string, score float64)) {
	if t == nil {
		return
	}
	for _, subject := range [...]uint64{s.decision, s.customer} {
		if subject != 0 {
			t.recorder.table.touch(subject)
		}
	}
	for rank := range n {
		offerID, score := next(rank)
		t.Serve(s, at, offerID, score, rank)
	}
}

// Label returns what an outcome is to a model; ok is false when it has no label.
type Label func(model string) (positive, ok bool)

// Join joins an outcome to the score that it followed, if this node served it,
// and reports whether it did.
//
// window is the decision's reward window where its silence is recorded, else 0. Such a join counts
// when the window is over, so that a restart loses answers and silence equally. It belongs to
// that day too, so that each day has the answers and the silence of the same decisions.
func (r *Recorder) Join(tenant string, o *decision.Outcome, window decision.Time, label Label) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	slot := -1
	hash := r.table.ofTenant(tenant)
	if o.ModelID != "" {
		t := r.tracks[o.ModelID]
		if t == nil || t.Tenant != tenant {
			return false
		}
		slot = int(t.slot)
	}
	word, ok := r.search(hash, o, slot)
	if !ok {
		return false
	}
	t := r.slots[slotOf(word)]
	if t == nil || t.Tenant != tenant {
		return false
	}
	positive, ok := label(t.Model)
	if !ok {
		return false
	}
	key := pendingKey{t, DateOf(decision.Time(o.At))}
	if window == 0 || !o.Joined {
		r.note(dayOf(r.pending, key), o, scoreOf(word), positive)
		return true
	}
	decided, known := o.DecidedAt()
	if !known {
		age, _ := r.table.age(word, o.At)
		decided = decision.Time(o.At) - decision.Time(age)*1000
	} else if int64(decided)/1000 < t.first.Load()/1000 {
		return false // from before the restart: the score is of a later visit
	}
	step := max(window/openSteps, 1000)
	key.date = DateOf(decided + window)
	r.note(dayOf(r.open, openKey{key, ((decided+window)/step + 2) * step}), o, scoreOf(word), positive)
	return true
}

func dayOf[K comparable](days map[K]*pendingDay, key K) *pendingDay {
	d := days[key]
	if d == nil {
		d = &pendingDay{}
		days[key] = d
	}
	return d
}

// mature counts the joins that waited until now.
func (r *Recorder) mature(now decision.Time) {
	for key, o := range r.open {
		if key.until > now {
			continue
		}
		d := dayOf(r.pending, key.pendingKey)
		for bin := range Bins {
			d.positives[bin] += o.positives[bin]
			d.negatives[bin] += o.negatives[bin]
		}
		d.logLoss += o.logLoss
		delete(r.open, key)
	}
}

// search finds the served score that an outcome belongs to.
func (r *Recorder) search(tenant uint64, o *decision.Outcome, slot int) (word uint64, ok bool) {
	t := r.table
	try := func(kind uint64, id, offer string) bool {
		if subject := t.sampledSubject(kind, tenant, id); subject != 0 {
			word, ok = t.find(subject, offer, slot, o.At)
		}
		return ok
	}
	switch {
	case try(kindDecision, o.DecisionID, o.OfferID):
	case o.OfferID != "" && try(kindDecision, o.DecisionID, ""):
	case decision.MadeByEngine(o.DecisionID): // the customer's score may be of another visit
	case try(kindCustomer, o.CustomerID, o.OfferID):
	case o.OfferID != "" && slot >= 0 && try(kindCustomer, o.CustomerID, ""):
	}
	return word, ok
}

// leastLoss clips scores at half a step.
const leastLoss = 0x1p-25

func (r *Recorder) note(d *pendingDay, o *decision.Outcome, score float64, positive bool) {
	p := min(max(score, leastLoss), 1-leastLoss)
	if positive {
		d.positives[BinOf(score)]++
		d.logLoss -= math.Log(p)
	} else {
		d.negatives[BinOf(score)]++
		d.logLoss -= math.Log1p(-p)
	}
	if o.ModelID == "" {
		scale := uint64(1) << r.table.level.Load()
		d.responses += scale
		if positive {
			d.responsePositives += scale
		}
	}
	r.joined++
}

// Take returns what was learned since it was last called, and forgets it; the
// served scores count for the day of now. It also looks whether the sample may
// grow.
func (r *Recorder) Take(now decision.Time) []Delta {
	r.table.widen(now)
	r.table.sweep(now)
	r.mu.Lock()
	tracks := slices.Collect(maps.Values(r.tracks))
	r.mature(now)
	pending := r.pending
	r.pending = map[pendingKey]*pendingDay{}
	r.mu.Unlock()
	today := DateOf(now)
	var all []Delta
	for _, t := range tracks {
		served, arms := t.take(), t.arms.Load().take(today)
		if len(served) > 0 || len(arms) > 0 {
			d := Delta{Tenant: t.Tenant, Model: t.Model, Day: int32(today), Scores: served, Arms: arms, Returns: t.arms.Load().takeReturns()}
			d.Decisions, d.Degraded = t.takeAsked()
			key := pendingKey{t, today}
			pending[key].addTo(&d)
			delete(pending, key)
			all = append(all, d)
		}
	}
	for key, p := range pending {
		d := Delta{Tenant: key.track.Tenant, Model: key.track.Model, Day: int32(key.date)}
		p.addTo(&d)
		all = append(all, d)
	}
	slices.SortFunc(all, func(a, b Delta) int {
		return cmp.Or(strings.Compare(a.Tenant, b.Tenant), strings.Compare(a.Model, b.Model), cmp.Compare(a.Day, b.Day))
	})
	return all
}

// addTo fills in what is known of a day, which may be nothing.
func (p *pendingDay) addTo(d *Delta) {
	if p != nil {
		d.Positives, d.Negatives, d.LogLoss = countsOf(&p.positives), countsOf(&p.negatives), p.logLoss
		d.Responses, d.ResponsePositives = p.responses, p.responsePositives
	}
}

// take empties the counts of served scores.
func (t *Track) take() Counts {
	all := t.scores.Load()
	if all == nil {
		return nil
	}
	var bins [Bins]uint32
	sum := uint32(0)
	for _, counts := range *all {
		for bin := range bins {
			if c := &counts.bins[bin]; c.Load() != 0 {
				n := c.Swap(0)
				bins[bin] += n
				sum += n
			}
		}
	}
	if sum >= busyScores && len(*all) == 1 {
		copies := slices.Clone(*all)
		for len(copies) < manyCopies {
			copies = append(copies, new(scoreCounts))
		}
		t.scores.Store(&copies)
	}
	return countsOf(&bins)
}

// RecorderStats are a recorder's figures.
type RecorderStats struct {
	Joined      uint64  // outcomes that were joined
	SampleShare float64 // of the customers whose scores are stored
}

// Stats returns the present figures.
func (r *Recorder) Stats() RecorderStats {
	r.mu.Lock()
	defer r.mu.Unlock()
	return RecorderStats{Joined: r.joined, SampleShare: 1 / float64(uint64(1)<<r.table.level.Load())}
}
