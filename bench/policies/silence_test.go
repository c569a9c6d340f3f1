package policies

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/pending"
)

// listener teaches praetor's model as the engine does for a client that reports successes
// alone, each after a delay. A round takes a second.
type listener struct {
	*own
	store   *pending.Store
	window  decision.Time
	delay   float64 // mean, in rounds
	rng     *rand.Rand
	offerOf []int         // by round
	coming  map[int][]int // the rounds whose success is told, by the round in which it is
}

func everybody(string, string) bool { return true }

func (l *listener) hear(now int) {
	at := decision.Time(1000 * now)
	for _, round := range l.coming[now] {
		m := l.store.Seek(1, "t", &pending.Question{ID: strconv.Itoa(round)})
		if m.ID == "" {
			continue // its window has ended
		}
		if m.Counted != nil {
			l.row = l.w.Customer(round, l.row[:0])
			o := &l.offers[l.offerOf[round]]
			l.learner.(learn.Unlearner).Unlearn(&learn.Example{Row: l.row, Offer: o.Attributes, OfferID: o.ID, Weight: 1})
		}
		l.own.Learn(round, l.offerOf[round], true)
		l.store.Label(1, "t", m.ID, at, true, func(string) bool { return true })
	}
	for _, m := range l.store.Provisional(at, everybody, 1<<20) {
		round := int(m.At / 1000)
		l.own.Learn(round, l.offerOf[round], false)
	}
	for d, ok := l.store.Due(at, everybody); ok; d, ok = l.store.Due(at, everybody) {
		for _, m := range d.Silent {
			if round := int(m.At / 1000); m.Counted == nil {
				l.own.Learn(round, l.offerOf[round], false)
			}
		}
		l.store.Done(d)
	}
}

func (l *listener) Choose(round int, live []int) int {
	l.hear(round)
	k := l.own.Choose(round, live)
	l.offerOf = append(l.offerOf, k)
	l.store.Remember(&pending.Decision{
		ID: strconv.Itoa(round), TenantID: "t", Tenant: 1, At: decision.Time(1000 * round), Window: l.window, Offers: []pending.Offer{{ID: OfferID(k)}},
	})
	if l.w.Success(round, k) {
		at := round + 1 + int(l.delay*l.rng.ExpFloat64())
		l.coming[at] = append(l.coming[at], round)
	}
	return k
}

func (l *listener) Learn(int, int, bool) {}

// A client that reports successes alone gets nearly as far as one whose refusals are known at
// once, though silence is certain only at the end of a window of 3000 decisions.
func TestSuccessesAlone(t *testing.T) {
	const seeds, window, delay = 2, 3000, 100
	alone, all := 0.0, 0.0
	for seed := range uint64(seeds) {
		w := shop(seed, 0.06, 0, 0)
		w.Rounds /= 2
		p, err := Own(w, seed, decision.ContextualBandit, "")
		if err != nil {
			t.Fatal(err)
		}
		all += Play(w, p).Way / seeds
		p, _ = Own(w, seed, decision.ContextualBandit, "")
		alone += Play(w, &listener{
			own: p.(*own), store: pending.New(pending.Options{Node: "n", Bytes: 64 << 20, TenantBytes: 64 << 20}),
			window: 1000 * window, delay: delay, rng: rand.New(rand.NewPCG(seed, 9)), coming: map[int][]int{},
		}).Way / seeds
	}
	if alone < all-8 {
		t.Errorf("with successes alone the model goes %.1f %% of the way, and %.1f with all outcomes at once", alone, all)
	}
}
