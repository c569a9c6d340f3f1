package actors

import (
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/evidence"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/types"
)

// takers says who takes a step of a decision: its provisional silence, or its label.
type takers struct{ evidence, learner bool }

// observe counts the outcomes as evidence, and a learner that learns from
// outcomes learns. What a paused scope brings does neither.
func (a *modelActor) observe(msg *Observe) {
	if !a.typ.Learns(a.spec) && a.evidence.Config().Mode == evidence.Off {
		return
	}
	silence := a.countsSilence(msg.At)
	if silence && a.evidence.Early() == 0 { // the log has just got the level
		a.evidence.CountEarly(msg.At)
	}
	learns, provisional := a.typ.Learns(a.spec), types.CountsProvisionally(a.spec)
	since := msg.Since // the learner has the provisional silence of the decisions from then on
	if a.typ.WaitsForLevel(a.spec) {
		provisional, since = provisional && silence, max(since, a.evidence.Early())
	}
	// took says who has learned a step of a decision at a time, and can take it back.
	took := func(at int64) (by takers) {
		by.learner = provisional && at >= since
		by.evidence = by.learner || silence && at >= a.evidence.Early()
		return by
	}
	for i := range msg.Outcomes {
		o := &msg.Outcomes[i]
		if o.Original != nil && o.Original.Whole && a.spec.Reward.Silence { // a rejoin takes the place of its outcome
			recorded, joined := o.AsRecorded(), *o
			a.takeBack(msg, &recorded, took(max(o.At, int64(o.Decided)))) // a client's clock may be slow
			joined.Original = nil
			o = &joined
		}
		open := msg.Trained && a.spec.WasOpen(o, msg.Since, msg.AnyWindow)
		var early takers // of the decision's provisional silence
		if at, ok := countedAt(o); ok {
			early = took(at)
			early.learner = early.learner && !(silence && open) // older builds take back what it never had
		}
		by := takers{evidence: true, learner: learns}
		switch {
		case o.Provisional:
			by = early
		case o.CountedAlready(msg.ByOffer):
			by = takers{evidence: !early.evidence, learner: learns && !early.learner}
		case early.evidence:
			a.uncount(msg, o, early)
		}
		by.learner = by.learner && !open
		if a.count(msg, o, by, 1) {
			a.learner.Observe(&a.example)
		}
	}
}

// countedAt returns when an outcome's decision was made, if its silence counts provisionally.
func countedAt(o *decision.Outcome) (at int64, ok bool) {
	switch {
	case o.Provisional:
		return o.At, true
	case o.Counted != nil:
		return o.Counted.At, true
	}
	return 0, false
}

// uncount takes back that the silence of an outcome's decision counted, where the outcome
// labels the decision.
func (a *modelActor) uncount(msg *Observe, o *decision.Outcome, by takers) {
	if _, _, labels := a.spec.Label(o); !labels {
		return
	}
	silence := o.Silence()
	a.takeBack(msg, &silence, by)
}

// takeBack takes back what an outcome taught, if anything.
func (a *modelActor) takeBack(msg *Observe, o *decision.Outcome, by takers) {
	if a.count(msg, o, by, -1) {
		a.learner.(learn.Unlearner).Unlearn(&a.example)
	}
}

// undoImport takes an import out of the evidence. That puts back all silence that its labels took
// back, but only an open decision is to have its silence.
func (a *modelActor) undoImport(msg *UndoImport) {
	a.evidence.UndoImport(msg.ImportID)
	if !a.countsSilence(msg.At) || a.evidence.Early() == 0 {
		return
	}
	as := &Observe{At: msg.At, NewOffers: true}
	for _, o := range msg.Answers {
		if o.Counted.At < a.evidence.Early() || !a.spec.Labelled(o.Outcome) {
			continue
		}
		silence := o.Unanswered()
		switch _, _, label := a.spec.Label(o.Outcome); {
		case label && !o.Open:
			a.count(as, &silence, takers{evidence: true}, -1)
		case !label && o.Open: // the label was undone before
			a.count(as, &silence, takers{evidence: true}, 1)
		}
	}
}

// count adds an outcome to the evidence, or with the sign −1 takes it back. It reports whether the
// learner is to do the same with a.example.
func (a *modelActor) count(msg *Observe, o *decision.Outcome, by takers, sign float64) bool {
	if by == (takers{}) {
		return false
	}
	seen, ok := a.evidenceOf(o, msg.At)
	if !ok {
		return false
	}
	by.learner = by.learner && !a.leavesOut(&seen)
	if !by.evidence {
		return by.learner && a.evidence.Admits(seen.OfferID, seen.CategoryID, seen.ChannelID)
	}
	if a.evidence.Config().Blends() {
		seen.Score, seen.Scored = a.predict(&a.example, !msg.NewOffers)
	}
	seen.Weight *= sign
	seen.Returns = msg.Returns
	return a.evidence.Observe(&seen) && by.learner
}

// leavesOut reports whether the learner leaves out an outcome's decision, which counts whole or not
// at all. An online learner also leaves out the silence that is due when it begins to count early.
// It follows the latest outcomes, so it has already made up for the successes of those decisions.
func (a *modelActor) leavesOut(seen *evidence.Outcome) bool {
	return (a.evidence.LearnerMissed(seen) || a.spec.Type == decision.OnlineLearner && a.evidence.BeforeEarly(seen)) &&
		types.CountsProvisionally(a.spec)
}

// evidenceOf makes a.example of an outcome and returns it as evidence, without a score; ok is false
// when it teaches the model nothing. now is Observe.At.
func (a *modelActor) evidenceOf(o *decision.Outcome, now int64) (seen evidence.Outcome, ok bool) {
	if !a.spec.Example(a.model.id, o, &a.example, &a.scratch) {
		return seen, false
	}
	seen = evidence.OutcomeOf(&a.example)
	if now == 0 {
		return seen, true
	}
	seen.ImportID, seen.Now = o.ImportID, now
	seen.At = min(seen.At, now) // a time in the future would fade all other evidence
	if a.spec.Reward.Silence {
		if at, ok := countedAt(o); ok {
			seen.Decided = at
		} else if second, ok := o.DecidedAt(); ok {
			seen.Decided = int64(second) + 999 // in doubt it counts: it has no other step
		}
		if seen.Decided != 0 { // a late success must not fade later than the silence of its time
			seen.At = min(seen.At, seen.Decided)
		}
	}
	return seen, true
}

// countsSilence reports whether the evidence counts silence provisionally. at is Observe.At.
func (a *modelActor) countsSilence(at int64) bool {
	return at != 0 && a.spec.Reward.Silence && a.evidence.Config().Counts()
}

// beginEvidence notes that the evidence has missed the outcomes until now.
func (a *modelActor) beginEvidence(at int64) {
	if a.countsSilence(at) {
		a.evidence.Begin(at)
	}
}
