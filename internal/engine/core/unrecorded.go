package core

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/hash"
)

// Silence is recorded only while some model learns it. Of other times the history has the answers
// alone, which bias a model unless the client reported every refusal. They are a long run without a
// silent decision, and have SilenceOff. The later decisions show whether the client leaves some silent.
// See "When silence is switched on" in docs/decisions.md.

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

// mark is a labelled decision: its second, 29 bits of its id's hash, markOff and its label. So marks sort
// by time, and by chance within a second.
type mark uint64

const (
	markSilent mark = iota
	markFailure
	markSuccess
	labelBits mark = 3
	markOff   mark = 4 // the answer has SilenceOff
)

// markOf returns the place of a joined outcome's decision.
func markOf(o *decision.Outcome, decided decision.Time) mark {
	return mark(uint64(decided/1000)<<32 | hash.Mix(hash.Of(o.DecisionID))>>32).place()
}

// place returns a mark without what it says of the answer.
func (m mark) place() mark { return m &^ (labelBits | markOff) }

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
	first, last mark // places
	off         bool // silence was not recorded at its end
	tally
}

// runsOf sorts the marks of a family. A run also ends where silence was switched on.
func runsOf(marks []mark) (all []run) {
	slices.Sort(marks)
	for _, m := range marks {
		n, off := len(all)-1, m&markOff != 0
		if m&labelBits == markSilent {
			if n >= 0 {
				all[n].silent++
			}
			continue
		}
		if n < 0 || all[n].silent > 0 || all[n].off && !off && m.time() > all[n].last.time() {
			all, n = append(all, run{first: m.place(), tally: tally{runs: 1}}), n+1
		}
		all[n].last, all[n].off = m.place(), all[n].off || off
		if all[n].answers++; m&labelBits == markSuccess {
			all[n].successes++
		}
	}
	return all
}

// lacksSilence is false for a short run: the silence of the last window before a switch is recorded.
func (r run) lacksSilence() bool { return r.off && r.answers >= minRun }

// verdict says what a training does with a run that lacks its silence.
type verdict int

const (
	complete verdict = iota // it stays: the client reports every refusal
	biased                  // it is left out
	early                   // it stays, with a warning: the later decisions are too few
	likely                  // it stays, with a warning: its rate says that the client reported refusals then
)

// judge looks at the later runs in order, and stops when they show silence. So a run that is left out
// does not come back when the client begins to report every refusal.
func (r run) judge(later []run) verdict {
	if r.successes == r.answers {
		return biased
	}
	var seen tally
	silent := false
	for _, next := range later {
		if !next.lacksSilence() {
			if seen = seen.plus(next.tally); seen.enough() && seen.contradicts(r) {
				if silent = true; seen.answers >= enoughAnswers {
					break
				}
			}
		}
	}
	switch {
	case silent && seen.stoppedAfter(r):
		return likely
	case silent:
		return biased
	case seen.enough():
		return complete
	}
	return early
}

// judgeAll returns the runs of a family that lack their silence, by verdict.
func judgeAll(marks []mark) (found [likely + 1][]run) {
	all, successes := runsOf(marks), 0
	for _, r := range all {
		successes += r.successes
	}
	for i, r := range all {
		if r.lacksSilence() && r.successes*runShare >= successes {
			v := r.judge(all[i+1:])
			found[v] = append(found[v], r)
		}
	}
	return found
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

func (u *unrecorded) add(family string, marks []mark) {
	found := judgeAll(marks)
	u.biased[family] = found[biased]
	warn := func(v verdict, format string) {
		if runs := found[v]; len(runs) > 0 {
			answers := 0
			for _, r := range runs {
				answers += r.answers
			}
			which := fmt.Sprintf("%d answers to decisions of the family %q between %s and %s, when silence was not recorded", answers, family, runs[0].first.time(), runs[len(runs)-1].last.time())
			u.warnings = append(u.warnings, fmt.Sprintf(format, which))
		}
	}
	warn(biased, `the training left out %s: they would make the rates too high; if you did report every refusal, a model with learningConfig.reward.silence "ignore" learns them`)
	warn(early, "the training has %s: unless you report every refusal, its rates are too high; "+
		fmt.Sprintf("train again when newer decisions have %d answers and their reward window is over: that training leaves out the old answers if it must", enoughAnswers))
	warn(likely, "the training has %s: unless you reported every refusal then, its rates are too high")
}

// findUnrecorded reads the history at its first call, which takes 8 bytes for each decision and 56 for each run.
func (s *Source) findUnrecorded(ctx context.Context) (*unrecorded, error) {
	if found := s.unrecorded.Load(); found != nil || s.At == 0 || !s.Spec.Reward.Silence {
		return found, nil
	}
	isOpen, isLost := s.incomplete(s.windows())
	families := map[string]*[]mark{}
	err := s.eachRejoined(ctx, func(o *decision.Outcome) error {
		at, joined := o.DecidedAt()
		positive, _, labels := s.Spec.Label(o)
		if !joined || !labels || !s.Spec.Admits(s.ModelID, o) || isOpen(o) || isLost(o) {
			return nil
		}
		m := markOf(o, at)
		if positive {
			m |= markSuccess
		} else if o.Type != decision.NoResponse {
			m |= markFailure
		}
		if o.SilenceOff {
			m |= markOff
		}
		marks := families[o.Family]
		if marks == nil {
			marks = new([]mark)
			families[strings.Clone(o.Family)] = marks
		}
		*marks = append(*marks, m)
		return nil
	})
	if err != nil {
		return nil, err
	}
	found := &unrecorded{biased: map[string][]run{}}
	for _, family := range slices.Sorted(maps.Keys(families)) {
		found.add(family, *families[family])
	}
	s.unrecorded.Store(found)
	return found, nil
}
