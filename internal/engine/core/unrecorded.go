package core

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/hash"
	"github.com/praetor-engine/praetor/internal/learn"
)

// Silence is recorded only while some model learns it. Of other times the history has the answers
// alone, which bias a model unless the client reported every refusal. The history does not mark these
// times. They show as long runs of answers without a silent decision, and the later decisions show
// whether the client leaves some silent. See "When silence is switched on" in docs/decisions.md.

const (
	// A run is judged if it has minRun answers, and one in runShare of the family's successes.
	minRun, runShare = 20, 50
	// The later decisions are enough with enoughRuns runs, or with enoughAnswers answers.
	enoughRuns, enoughAnswers = 10, 100
	// With runs of up to steadyRun answers on average, a tenth of the decisions or more is silent. Runs
	// are counted, not silent decisions: an outage of the client's reports makes many of those at once.
	steadyRun = 10
	// Chance makes one run in e^longRun as long as longRun average ones.
	longRun = 10
)

// mark is a labelled decision: its second, 30 bits of its id's hash, and its label. So marks sort
// by time, and by chance within a second.
type mark uint64

const (
	markSilent mark = iota
	markFailure
	markSuccess
	labelBits mark = 3
)

// markOf returns the mark of a joined outcome's decision, without a label.
func markOf(o *decision.Outcome, decided decision.Time) mark {
	return mark(uint64(decided/1000)<<32|hash.Mix(hash.Of(o.DecisionID))>>32) &^ labelBits
}

func (m mark) time() decision.Time { return decision.Time(m>>32) * 1000 }

// tally counts decisions, and their runs: the rows of answers without a silent decision between them.
type tally struct{ runs, answers, successes, silent int }

func (t tally) plus(u tally) tally {
	return tally{t.runs + u.runs, t.answers + u.answers, t.successes + u.successes, t.silent + u.silent}
}

func (t tally) enough() bool { return t.runs >= enoughRuns || t.answers >= enoughAnswers }

// contradicts reports whether the client leaves decisions silent all the time, so that it cannot have made the run.
func (t tally) contradicts(r run) bool {
	return t.answers <= steadyRun*t.runs && r.answers*t.runs >= longRun*t.answers
}

// stoppedAfter reports whether the client reported every refusal during the run, and stopped that later.
// Missing silence would make the run's rate at least 4 times the later one, and it is less than twice that.
func (t tally) stoppedAfter(r run) bool {
	return t.silent >= 3*t.answers && float64(r.successes)/float64(r.answers) < 2*float64(t.successes)/float64(t.answers+t.silent)
}

// run is one run, with the silent decisions that follow it.
type run struct {
	first, last mark // without labels
	tally
}

// familyMarks are the decisions of a family whose reward window is over.
type familyMarks struct {
	marks []mark
	// The silence of decisions after unsure was recorded for certain. A run ends there.
	unsure decision.Time
}

func (f *familyMarks) runs() (all []run) {
	slices.Sort(f.marks)
	for _, m := range f.marks {
		n := len(all) - 1
		if m&labelBits == markSilent {
			if n >= 0 {
				all[n].silent++
			}
			continue
		}
		if n < 0 || all[n].silent > 0 || all[n].last.time() <= f.unsure && m.time() > f.unsure {
			all, n = append(all, run{first: m &^ labelBits, tally: tally{runs: 1}}), n+1
		}
		all[n].last = m &^ labelBits
		if all[n].answers++; m&labelBits == markSuccess {
			all[n].successes++
		}
	}
	return all
}

// judge returns the runs that lack their silence, and those of which it is too early to say. The newest are first.
func (f *familyMarks) judge() (biased, doubtful []run) {
	all := f.runs()
	var total, later tally // later has only the runs that stay
	for _, r := range all {
		total = total.plus(r.tally)
	}
	for _, r := range slices.Backward(all) {
		others := tally{runs: total.runs - 1, answers: total.answers - r.answers}
		switch {
		case r.last.time() > f.unsure || r.answers < minRun || r.successes*runShare < total.successes:
		case later.enough():
			if later.contradicts(r) && !later.stoppedAfter(r) {
				biased = append(biased, r)
				continue
			}
		case total.successes == total.answers: // the client reports no refusals
			biased = append(biased, r)
			continue
		case !others.enough() || others.contradicts(r):
			doubtful = append(doubtful, r)
		}
		later = later.plus(r.tally)
	}
	return biased, doubtful
}

// unrecorded is what a training knows of the times whose silence was not recorded.
type unrecorded struct {
	biased   map[string][]run // by family
	warnings []string
}

// has reports whether an outcome's decision is of a time that the training leaves out.
func (u *unrecorded) has(o *decision.Outcome) bool {
	if u == nil || len(u.biased[o.Family]) == 0 {
		return false
	}
	at, ok := o.DecidedAt()
	m := markOf(o, at)
	return ok && slices.ContainsFunc(u.biased[o.Family], func(r run) bool { return r.first <= m && m <= r.last })
}

func (u *unrecorded) add(family string, f *familyMarks) {
	biased, doubtful := f.judge()
	if u.biased[family] = biased; len(biased) > 0 {
		u.warnings = append(u.warnings, "the training left out "+describeRuns(family, biased)+
			": silence was not recorded then, and not every refusal is reported, so they would make the rates too high")
	}
	if len(doubtful) > 0 {
		u.warnings = append(u.warnings, "the training has "+describeRuns(family, doubtful)+
			", when silence may not have been recorded: unless you report every refusal, its rates are too high; "+
			fmt.Sprintf("train again when newer decisions have %d answers and their reward window is over: that training leaves out the old answers if it must", enoughAnswers))
	}
}

// describeRuns takes runs with the newest first.
func describeRuns(family string, runs []run) string {
	answers := 0
	for _, r := range runs {
		answers += r.answers
	}
	return fmt.Sprintf("%d answers to decisions of the family %q between %s and %s", answers, family, runs[len(runs)-1].first.time(), runs[0].last.time())
}

// findUnrecorded reads the history at its first call, which takes 8 bytes for each decision and 48 for each run.
func (s *Source) findUnrecorded(ctx context.Context) (*unrecorded, error) {
	if found := s.unrecorded.Load(); found != nil || s.At == 0 || !s.Spec.Reward.Silence {
		return found, nil
	}
	window := s.windows()
	isOpen, isLost := s.incomplete(window)
	isRecorded := s.recorded(window)
	families := map[string]*familyMarks{}
	err := s.eachRejoined(ctx, func(o *decision.Outcome) error {
		at, joined := o.DecidedAt()
		positive, _, labels := s.Spec.Label(o)
		if !joined || !labels || !s.Spec.Admits(s.ModelID, o) || isOpen(o) || isLost(o) {
			return nil
		}
		f := families[o.Family]
		if f == nil {
			f = &familyMarks{}
			families[strings.Clone(o.Family)] = f
		}
		label := markFailure
		if positive {
			label = markSuccess
		} else if o.Type == decision.NoResponse {
			label = markSilent
		}
		if f.marks = append(f.marks, markOf(o, at)|label); at > f.unsure && !isRecorded(o, at) {
			f.unsure = at
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	found := &unrecorded{biased: map[string][]run{}}
	for _, family := range slices.Sorted(maps.Keys(families)) {
		found.add(family, families[family])
	}
	s.unrecorded.Store(found)
	return found, nil
}

// recorded returns whether the present models prove that silence was recorded when the reward window of
// an outcome's decision ended. A model does not store when it began to learn silence, or joined its family.
func (s *Source) recorded(windowOf func(*decision.Outcome) decision.Time) func(o *decision.Outcome, decided decision.Time) bool {
	always := map[string]bool{}         // the models that have learned silence since they were made
	since := map[string]decision.Time{} // by family
	for id, mr := range s.Machine.Directory.Models().All() {
		if mr.TenantID != s.TenantID {
			continue
		}
		if spec, rec := mr.Actor.Published().Spec, mr.Record(); spec != nil && spec.Reward.Silence {
			always[id] = rec.Revision == rec.Version // a new version raises both, a new setting only the first
			for _, family := range append([]string{spec.Family}, spec.Filter.Families...) {
				if at, ok := since[family]; !ok || rec.UpdatedAt < at {
					since[family] = rec.UpdatedAt
				}
			}
		}
	}
	return func(o *decision.Outcome, decided decision.Time) bool {
		from := func(family string) bool {
			at, ok := since[family]
			return ok && decided+windowOf(o) >= at
		}
		return always[o.ModelID] || from(o.Family) || from(learn.AllFamilies)
	}
}
