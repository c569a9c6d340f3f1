package machine

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/guard"
)

// Random entries of many commands: after each, what readers find without a lock is
// what the catalogue says, and in between no reader meets two champions.
func TestChampionsInTheDirectory(t *testing.T) {
	for seed := range uint64(4) {
		l := newLogless(t)
		rng := rand.New(rand.NewPCG(seed, 7))
		for _, tenant := range []string{"t1", "t2"} {
			l.apply(encode(t, command.KindCreateTenant, "", command.CreateTenant{ID: tenant, Name: tenant}))
		}
		ids := []string{"a", "b", "c", "d", "e", "f"}
		l.watch(ids[:3], func() {
			for range 150 {
				var commands []string
				for range 1 + rng.IntN(6) {
					commands = append(commands, randomRegistryCommand(t, rng, ids))
				}
				l.index += 3000 // the time moves with it, so that the limit stays away
				l.apply(commands...)
				l.checkChampions()
			}
		})
	}
}

func randomRegistryCommand(t *testing.T, rng *rand.Rand, ids []string) string {
	at := rng.IntN(len(ids))
	id, tenant, family := ids[at], []string{"t1", "t2"}[at/3], []string{`"f"`, `"g"`}[rng.IntN(2)]
	switch rng.IntN(8) {
	case 0, 1:
		return encode(t, command.KindCreateModel, tenant, command.CreateModel{ID: id, Fields: fields(t, id, decision.Scorecard, "family", family)})
	case 2:
		return encode(t, command.KindUpdateModel, tenant, command.UpdateModel{ID: id, Fields: with(t, catalogue.ModelFields{}, "family", family)})
	case 3:
		if rng.IntN(3) == 0 {
			return encode(t, command.KindDeleteModel, tenant, command.DeleteModel{ID: id})
		}
	}
	to := []decision.RegistryStatus{decision.RegistryChallenger, decision.RegistryChampion, decision.RegistryChampion, decision.RegistryArchived, decision.RegistryDraft}[rng.IntN(5)]
	return encode(t, command.KindTransition, tenant, command.Transition{ID: id, Transition: catalogue.Transition{To: to, Thresholds: guard.DefaultThresholds()}})
}

// watch reads the statuses of the models of one tenant while f runs: the
// champions of one family, read one after the other, are never two that both were
// so before and after.
func (l *logless) watch(ids []string, f func()) {
	l.t.Helper()
	var done atomic.Bool
	var reading sync.WaitGroup
	reading.Go(func() {
		for !done.Load() {
			all := l.m.Directory.models.Load()
			if all == nil {
				continue
			}
			var before []string
			for pass := range 2 {
				var champions []string
				for _, id := range ids {
					if mr := all.Get(id); mr != nil {
						if rec := mr.Record(); rec.RegistryStatus == decision.RegistryChampion && rec.Family == "f" {
							champions = append(champions, fmt.Sprint(id, rec.UpdatedAt))
						}
					}
				}
				if pass == 0 {
					before = champions
				} else if len(champions) > 1 && slices.Equal(before, champions) && all == l.m.Directory.models.Load() {
					l.t.Errorf("a reader met the champions %v", champions)
					return
				}
			}
		}
	})
	f()
	done.Store(true)
	reading.Wait()
}

// checkChampions compares the directory and the records with the catalogue.
func (l *logless) checkChampions() {
	l.t.Helper()
	want := map[familyKey]string{}
	for _, rec := range l.m.Catalogue.AllModels() {
		mr := l.m.Directory.Models().Get(rec.ID)
		if got := mr.Record(); got != rec {
			l.t.Fatalf("model %s is %+v for readers, want %+v", rec.ID, got, rec)
		}
		if rec.RegistryStatus == decision.RegistryChampion {
			key := familyKey{rec.TenantID, rec.Family}
			if want[key] != "" {
				l.t.Fatalf("family %v has the champions %s and %s", key, want[key], rec.ID)
			}
			want[key] = rec.ID
		}
	}
	got := map[familyKey]string{}
	if all := l.m.Directory.champions.Load(); all != nil {
		for key, mr := range *all {
			got[key] = mr.ID
		}
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		l.t.Fatalf("champions for readers = %v, want %v", got, want)
	}
}
