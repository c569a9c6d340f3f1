package core

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/types"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/part/loss"
)

// Source gives a training the tenant's history between two log indexes, as the
// model's labelled examples.
type Source struct {
	Machine  *machine.Machine
	TenantID string
	Ordinal  uint32
	ModelID  string
	Spec     *learn.Spec
	After    uint64
	Through  uint64
	// At is when the training began. Where silence is a negative it learns the decisions
	// whose reward window is over: of the others the successes alone are known. 0: of all. See also TakeOpen.
	At decision.Time
	// Absent are the members that are away (Core.Absent). Their silence is not in the history yet.
	Absent []loss.Loss
	// Outcomes gives others than the history; nil: the history's.
	Outcomes func(ctx context.Context, f func(*decision.Outcome) error) error
	// Paused reports whether a label is of a pause of the model, and left out. It may be nil.
	Paused func(*decision.Outcome) bool
	// ByCustomer holds out whole customers.
	ByCustomer bool
	// AnyOrder saves the work of ordering the examples by time.
	AnyOrder bool
	// Memory is learn.TrainOptions.Memory. It bounds the examples that wait for their order, and Pasts; 0: no bound.
	Memory int

	open *open

	unjoined, ignoredSilence atomic.Int64
	answers                  atomic.Int64 // labels of remembered decisions
	mixed                    atomic.Int64 // rows up to the last batch of successes
	ordered                  atomic.Int64 // see learn.Timeline.Ordered
	sorted                   atomic.Pointer[learn.SortedTable]
	parts                    int // in which that is mixed
	pasts                    atomic.Pointer[learn.Pasts]
	rejoined                 atomic.Pointer[map[decision.InteractionID]bool]
	oddNames                 atomic.Pointer[oddNames]
	ties                     atomic.Pointer[learn.Ties]
	leaks                    atomic.Pointer[learn.Leaks]
	offerName                atomic.Pointer[offerName]
	dropped                  atomic.Pointer[learn.Dropped]
	unrecorded               atomic.Pointer[unrecorded]
	contacts                 atomic.Pointer[contacts]
	idless                   atomic.Pointer[idless]
}

// Describe adds to a training's metrics how its rows were held out, and what the last scan left out.
func (s *Source) Describe(m *learn.Metrics) {
	m.Unjoined, m.IgnoredSilence = int(s.unjoined.Load()), int(s.ignoredSilence.Load())
	if n := s.answers.Load(); n > 0 && !s.Spec.Reward.Silence && m.IgnoredSilence == 0 {
		m.Warnings = append(m.Warnings, fmt.Sprintf("the training has %d reported answers to decisions, and no decisions without an answer: "+
			`unless you report every refusal, its rates are too high; set learningConfig.reward.silence to "negative", and train again when the reward window of newer decisions is over`, n))
	}
	m.Warnings = append(m.Warnings, s.idless.Load().warnings(s.Spec)...)
	if u := s.unrecorded.Load(); u != nil {
		m.Warnings = append(m.Warnings, u.warnings...)
	}
	if n := s.mixed.Load(); n > 0 {
		m.Warnings = append(m.Warnings, fmt.Sprintf("the history has more successes in a row than chance explains, as after a file of clicks: %d rows up to there were learned in a random order, "+
			"so the model does not follow drift within them; send such outcomes with their decisionId, or with the timestamp of the offer", n))
	}
	if n := s.ordered.Load(); n > 0 {
		m.Warnings = append(m.Warnings, fmt.Sprintf("this node had memory to put only %d rows at a time in the order of their decisions; "+
			"a larger table that is sorted by its outcomes, or silence that comes more rows late, misleads the model; raise --max-memory", n))
	}
	if s.open != nil && s.open.warning != "" {
		m.Warnings = append(m.Warnings, s.open.warning)
	}
	m.Warnings = append(m.Warnings, s.sorted.Load().Warnings(s.Memory)...)
	m.Warnings = append(m.Warnings, s.leaks.Load().Warnings(s.Spec)...)
	m.Warnings = append(m.Warnings, s.offerName.Load().warnings(s.Spec)...)
	m.Warnings = append(m.Warnings, s.oddNames.Load().warnings(s.Spec)...)
	m.Warnings = append(m.Warnings, s.contacts.Load().warnings(s.Spec)...)
	m.Warnings = append(m.Warnings, s.dropped.Load().Warnings()...)
	m.Warnings = append(m.Warnings, s.ties.Load().Warnings()...)
	if m.Evaluation == learn.EvaluationHoldout {
		if m.HeldOutBy = learn.ByRow; s.ByCustomer {
			m.HeldOutBy = learn.ByCustomer
		}
	}
}

// MixSortedTable reports whether the last scan met a table that it could not mix. Later scans mix it.
func (s *Source) MixSortedTable() bool {
	s.parts = s.sorted.Load().Parts(s.Memory)
	return s.parts > 0
}

// Scan implements learn.Source.
func (s *Source) Scan(ctx context.Context, f func(*learn.Example) error) (err error) {
	if s.parts == 0 {
		return s.scanPart(ctx, learn.TablePart{}, f)
	}
	for part := 0; part < s.parts && err == nil; part++ {
		err = s.scanPart(ctx, learn.TablePart{Table: s.sorted.Load(), Part: part, Of: s.parts}, f)
	}
	return err
}

func (s *Source) scanPart(ctx context.Context, part learn.TablePart, f func(*learn.Example) error) (err error) {
	pasts, err := s.Pasts(ctx)
	if err != nil {
		return err
	}
	unrecorded, err := s.findUnrecorded(ctx)
	if err != nil {
		return err
	}
	var ex learn.Example
	var scratch decision.Row
	window := s.windows()
	isOpen, isLost := s.incomplete(window)
	impression := s.impressionTypes()
	scan := func(f func(*decision.Outcome) error) error {
		var unjoined, ignoredSilence, answers int64
		var contacts contacts
		var idless idless
		defer func() {
			s.idless.Store(&idless)
			s.contacts.Store(&contacts)
			s.unjoined.Store(unjoined)
			s.ignoredSilence.Store(ignoredSilence)
			s.answers.Store(answers)
		}()
		admitted := func(o *decision.Outcome) error {
			if s.Spec.Misses(s.ModelID, o) {
				unjoined++
			}
			if !s.Spec.Admits(s.ModelID, o) {
				return nil
			}
			if isLost(o) || unrecorded.has(o) || isOpen(o) && !s.open.takes(o) {
				return nil
			}
			if o.Type == decision.NoResponse && !s.Spec.Labelled(o) {
				ignoredSilence++
			}
			if o.Joined && o.Type != decision.NoResponse {
				if _, _, labels := s.Spec.Label(o); labels {
					answers++
				}
			}
			idless.count(o, o.Class == decision.Positive)
			contacts.count(o, impression(o.Type))
			pasts.Correct(o)
			return f(o)
		}
		if err := s.eachRejoined(ctx, admitted); err != nil {
			return err
		}
		return s.open.eachSilent(s.Through, isOpen, admitted)
	}
	var name offerName
	var odd oddNames
	var dropped learn.Dropped
	defer s.dropped.Store(&dropped)
	var ties learn.Ties
	if part.Table == nil {
		defer s.offerName.Store(&name)
		defer s.oddNames.Store(&odd)
		defer s.ties.Store(&ties)
	}
	var leaks *learn.Leaks
	if s.At != 0 && s.leaks.Load() == nil { // one whole scan is enough
		leaks = learn.NewLeaks(s.Spec)
	}
	defer func() {
		if err == nil && leaks != nil {
			s.leaks.Store(leaks)
		}
	}()
	example := func(o *decision.Outcome) error {
		if positive, _, ok := s.Spec.Label(o); ok {
			pasts.AsShown(o, positive, &ties)
		}
		if s.Paused != nil && s.Paused(o) || !s.Spec.Example(s.ModelID, o, &ex, &scratch) {
			return nil
		}
		odd.count(s.Spec, ex.Row)
		odd.count(s.Spec, ex.Offer)
		if name.count(o, ex.Offer); leaks != nil {
			leaks.Count(o, &ex)
		}
		if s.ByCustomer {
			ex.KeepWithCustomer()
		}
		return f(&ex)
	}
	if t, ok := types.Of(s.Spec.Type); s.At == 0 || s.AnyOrder || !ok || !t.Learns(s.Spec) {
		return s.Spec.JoinImpressions(scan, impression, &dropped, example)
	}
	timeline := learn.Timeline{Spec: s.Spec, Window: window, Next: example, Mix: s.Spec.Type == decision.ContextualBandit, Memory: s.Memory, Part: part}
	if err := s.Spec.JoinImpressions(scan, impression, &dropped, timeline.Add); err != nil {
		return err
	}
	mixed, err := timeline.Flush()
	if sorted := timeline.Sorted; part.Table == nil && (timeline.Mix || s.Spec.Type == decision.OnlineLearner) {
		s.sorted.Store(&sorted)
	}
	s.mixed.Store(int64(mixed))
	s.ordered.Store(int64(timeline.Ordered()))
	return err
}

// each passes all outcomes to f, whichever model learns from them.
func (s *Source) each(ctx context.Context, f func(*decision.Outcome) error) error {
	if s.Outcomes != nil {
		return s.Outcomes(ctx, f)
	}
	return s.Machine.History.ScanFrom(ctx, s.Ordinal, s.After, s.Through, f)
}

// eachRejoined is each, but for a model that learns from silence a rejoin takes the place of its outcome.
func (s *Source) eachRejoined(ctx context.Context, f func(*decision.Outcome) error) error {
	if !s.Spec.Reward.Silence {
		return s.each(ctx, f)
	}
	rejoined, err := s.findRejoined(ctx)
	if err != nil {
		return err
	}
	return s.each(ctx, func(o *decision.Outcome) error {
		if rejoined[o.ID] {
			return nil
		}
		o.Original = nil
		return f(o)
	})
}

// findRejoined returns the outcomes that have a rejoin. The first call finds them.
func (s *Source) findRejoined(ctx context.Context) (map[decision.InteractionID]bool, error) {
	if found := s.rejoined.Load(); found != nil {
		return *found, nil
	}
	found := map[decision.InteractionID]bool{}
	err := s.each(ctx, func(o *decision.Outcome) error {
		if o.Original != nil {
			found[o.Original.ID] = true
		}
		return nil
	})
	if err == nil {
		s.rejoined.Store(&found)
	}
	return found, err
}

// Pasts returns the corrections of the interaction features of a training. The first call finds them.
func (s *Source) Pasts(ctx context.Context) (*learn.Pasts, error) {
	if s.At == 0 || len(s.Spec.InteractionInputs) == 0 {
		return nil, nil
	}
	if found := s.pasts.Load(); found != nil {
		return found, nil
	}
	found, err := learn.FindPasts(func(f func(*decision.Outcome) error) error {
		return s.each(ctx, func(o *decision.Outcome) error {
			if o.Original != nil { // it is no further contact
				return nil
			}
			return f(o)
		})
	}, s.impressionTypes(), s.Memory)
	if err == nil {
		s.pasts.Store(found)
	}
	return found, err
}

// incomplete returns whether an outcome's decision is still open, and whether it was open when its node crashed or went away.
// Of such decisions the history has the answers and not the silence.
func (s *Source) incomplete(windowOf func(*decision.Outcome) decision.Time) (isOpen, isLost func(*decision.Outcome) bool) {
	losses := slices.Concat(machine.Part[*loss.List](&s.Machine.Directory).Of(s.TenantID), s.Absent)
	if s.At != 0 {
		losses = loss.AsOf(losses, s.At)
	}
	isOpen = func(o *decision.Outcome) bool {
		if !s.Spec.Reward.Silence || s.At == 0 {
			return false
		}
		at, ok := o.DecidedAt()
		return ok && at+windowOf(o) > s.At
	}
	isLost = func(o *decision.Outcome) bool {
		switch {
		case len(losses) == 0 || !s.Spec.Reward.Silence:
			return false
		case o.Joined:
			return loss.Has(losses, o, windowOf(o))
		}
		return o.Unjoined() && o.ImportID == "" && loss.Follows(losses, decision.Time(o.At), windowOf(o))
	}
	return isOpen, isLost
}

// impressionTypes returns which outcome types of the tenant are impressions.
func (s *Source) impressionTypes() func(outcomeType string) bool {
	s.Machine.RLock()
	defer s.Machine.RUnlock()
	types := s.Machine.Catalogue.ImpressionTypes(s.TenantID)
	return func(t string) bool { return slices.Contains(types, t) }
}
