package monitor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// LevelChanged is the level of the log from which changed inputs are counted, and input_changed opens.
const LevelChanged = 17

// A day counts the first changedInputs names of at most changedNameBytes.
const changedInputs, changedNameBytes = 16, 256

// ChangedInput counts the responses that gave an input another value than their decisions had.
type ChangedInput struct {
	Field                string
	Responses, Positives uint64
}

// withChanged adds c to the counts of its field.
func withChanged(all []ChangedInput, c ChangedInput, most int) []ChangedInput {
	if i := slices.IndexFunc(all, func(have ChangedInput) bool { return have.Field == c.Field }); i >= 0 {
		all[i].Responses += c.Responses
		all[i].Positives += c.Positives
	} else if len(all) < most {
		c.Field = strings.Clone(c.Field)
		all = append(all, c)
	}
	return all
}

// Changed counts the model's inputs that a response changed.
func (b *Store) Changed(tenant, model string, spec *learn.Spec, o *decision.Outcome, now decision.Time, positive bool) {
	if o.Amendment == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.level < LevelChanged {
		return
	}
	c := ChangedInput{Responses: 1}
	if positive {
		c.Positives = 1
	}
	for _, c.Field = range o.Amendment.Changed {
		if len(c.Field) > changedNameBytes || !spec.LearnsInput(c.Field) {
			continue
		}
		if d := b.day(b.life(tenant, model, now), DateOf(decision.Time(o.At)), now); d != nil {
			d.Changed = withChanged(d.Changed, c, changedInputs)
		}
	}
}

// changed returns the sums of the changed inputs of some days.
func (l *Life) changed(from, to Date) (all []ChangedInput) {
	for _, d := range l.Days {
		if d.Date >= from && d.Date <= to {
			for _, c := range d.Changed {
				all = withChanged(all, c, weekDays*changedInputs)
			}
		}
	}
	return all
}

// WithChangedInputs adds input_changed to a model's alerts, for each input that one label changed much
// more often than the other in the last week.
func (l *Life) WithChangedInputs(all []Alert, model string, spec *learn.Spec, now decision.Time) []Alert {
	if l == nil || spec == nil {
		return all
	}
	today := DateOf(now)
	week := l.sum(today-weekDays+1, today)
	yeses, noes := float64(week.Positives), float64(week.Responses-week.Positives)
	for _, c := range l.changed(today-weekDays+1, today) {
		yes, no := float64(c.Positives), float64(c.Responses-c.Positives)
		if !spec.LearnsInput(c.Field) || !learn.GivesLabelAway(yes, yeses, no, noes) {
			continue
		}
		all = append(all, Alert{
			ModelID: model, Rule: rule(RuleChanged), Field: c.Field, Since: today.Start(), Value: float64(c.Responses),
			Message: fmt.Sprintf("%.0f of %.0f yeses and %.0f of %.0f noes of the last 7 days changed the input %q after the ranking; "+
				"that gives the answer away, so the model learns wrongly; send the outcome's value under another name", yes, yeses, no, noes, c.Field),
		})
	}
	return all
}
