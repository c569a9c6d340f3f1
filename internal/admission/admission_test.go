package admission

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
)

// A share is given in turn, to who waits longest, and to nobody who gave up.
func TestShare(t *testing.T) {
	s := new(Share)
	const whole = CommandUpdates - viewUpdates // outcomes of a command
	s.SetLearners(1, 1)
	ctx := t.Context()
	var shares Shares
	var places []Place
	for range commandsUnderWay {
		p, err := shares.Enter(ctx, s, s, whole, 1, 0, CommandUpdates)
		if err != nil || p.cost != CommandUpdates {
			t.Fatalf("enter() = %d, %v", p.cost, err)
		}
		places = append(places, p)
	}
	short, cancel := context.WithCancel(ctx)
	gaveUp := make(chan error)
	go func() { _, err := shares.Enter(short, s, s, whole, 1, 0, CommandUpdates); gaveUp <- err }()
	waits := func(n int) {
		t.Helper()
		until(t, ctx, func() bool { s.mu.Lock(); defer s.mu.Unlock(); return len(s.waiting) == n })
	}
	waits(1)
	order := make(chan int)
	for i := range 2 {
		go func() {
			if _, err := shares.Enter(ctx, s, s, whole*(1+i*100), 1, 0, CommandUpdates); err != nil { // the second needs all of it
				t.Error(err)
			}
			order <- i
		}()
		waits(2 + i)
	}
	cancel()
	var e *decision.Error
	if err := <-gaveUp; !errors.As(err, &e) || e.Kind != decision.KindUnavailable || e.Reason != "tenant_share" {
		t.Errorf("got %v of who gave up, want unavailable, tenant_share", err)
	}
	places[0].Leave()
	if got := <-order; got != 0 {
		t.Errorf("got %d first, want the one that waited longest", got)
	}
	for _, p := range places {
		p.Leave()
	}
	if got := <-order; got != 1 || s.used != commandsUnderWay*CommandUpdates {
		t.Errorf("got %d with %d updates under way, want the other one with the whole share", got, s.used)
	}
}

func TestAloneAgain(t *testing.T) {
	var s Shares
	s.Wrote("a")
	if !s.alone() {
		t.Error("got several tenants, want one")
	}
	s.Wrote("b")
	if s.alone() {
		t.Error("got one tenant, want two that take turns")
	}
	s.several.Store(time.Now().Add(-aloneAfter).UnixNano())
	s.Wrote("b")
	if !s.alone() {
		t.Error("got several tenants, want one that has been alone for long enough")
	}
}

// until waits for a condition that nothing signals.
func until(t testing.TB, ctx context.Context, is func() bool) {
	t.Helper()
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for !is() {
		select {
		case <-tick.C:
		case <-ctx.Done():
			t.Fatal("the condition did not come true in time")
		}
	}
}

func TestPortionsGoByTheFamiliesConcerned(t *testing.T) {
	s := new(Share)
	s.SetLearners(100_000, 2)
	for families, want := range map[int]int{1: 4076, 16: 236, AllFamilies: viewUpdates} {
		if got := s.Portion(families, CommandUpdates); got != want {
			t.Errorf("%d families: got portions of %d, want %d", families, got, want)
		}
	}
}

func TestWideOutcomesOfAllTenantsTakeTurns(t *testing.T) {
	var s Shares
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // nobody waits
	enter := func(tenant string, weights int64, want bool) Place {
		t.Helper()
		p, err := s.Enter(ctx, s.Of(tenant), s.Of(tenant), 1, 1, weights, CommandUpdates)
		if (err == nil) != want {
			t.Fatalf("%s: got %v, want room: %t", tenant, err, want)
		}
		return p
	}
	first := enter("a", MaxWeights, true)
	enter("b", MaxWeights, false)
	enter("c", 1000, true)
	first.Leave()
	enter("b", MaxWeights, true)
}

func TestCrossedSetsCostTheirProduct(t *testing.T) {
	var o decision.Outcome
	for i := range 500 {
		o.Attributes = append(o.Attributes, decision.Field{Name: []string{"a", "b"}[i/300], Kind: decision.Member})
	}
	var m Meter
	m.Add(&o)
	if got, want := m.Weights(0, 0, 7), int64(fieldWeights*(500+7*300*200)); got != want {
		t.Errorf("got %d weights, want %d", got, want)
	}
}

func TestHoldRunsBetweenOutcomes(t *testing.T) {
	var shares Shares
	s := new(Share)
	enter := func(ctx context.Context) (Place, error) { return shares.Enter(ctx, s, s, 1, 1, 0, aloneUpdates) }
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	p, _ := enter(ended)
	if err := s.Hold(ended, func() error { return nil }); err == nil {
		t.Error("it ran while outcomes were under way")
	}
	p.Leave()
	if err := s.Hold(t.Context(), func() error { _, err := enter(ended); return err }); err == nil {
		t.Error("outcomes entered while it ran")
	}
	if _, err := enter(ended); err != nil {
		t.Errorf("afterwards: got %v, want room", err)
	}
}
