package modelconfig

import (
	"encoding/json"
	"strings"
	"time"

	"github.com/robfig/cron/v3"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
)

// A model with learningConfig.learnMode "scheduled" is trained again by the
// leader, whenever learningConfig.learnSchedule comes round after the model was
// last trained or changed. A time that passed without a leader is made up for
// once. What such a training achieves is in the log like any other's; that it
// was tried and failed is known to the leader alone, so a new leader may try
// once more.

// The modes of learning that learningConfig.learnMode names. Outcomes are
// learned as they come whatever the mode, where the model type or autoLearn says
// so.
const (
	learnManual     = "manual" // the default: trained when asked for
	learnNone       = "none"   // the same
	learnContinuous = "continuous"
	learnScheduled  = "scheduled"
)

// defaultSchedule is the schedule of a model that names none.
const defaultSchedule = "@daily"

var scheduleParser = cron.NewParser(cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow | cron.Descriptor)

// readSchedule reads a schedule: five fields (minute, hour, day of month, month,
// day of week) or @hourly, @daily, @weekly, @monthly, @yearly, or @every with a
// duration of at least a minute. Times are UTC on every node, so a time zone is
// refused.
func readSchedule(text string) (cron.Schedule, error) {
	const path = "learningConfig.learnSchedule"
	if strings.Contains(text, "TZ=") {
		return nil, decision.Invalid(path, "must have no time zone, got %.100q: schedules are in UTC", text)
	}
	s, err := scheduleParser.Parse(text)
	if err != nil {
		return nil, decision.Invalid(path, `must be five fields such as "0 3 * * *" or @daily, got %.100q: %s`, text, err)
	}
	if every, ok := s.(cron.ConstantDelaySchedule); ok && every.Delay < time.Minute {
		return nil, decision.Invalid(path, "must be at least a minute, got %.100q", text)
	}
	if s.Next(time.Unix(0, 0).UTC()).IsZero() {
		return nil, decision.Invalid(path, "%.100q never comes", text)
	}
	return s, nil
}

// maxSchedule bounds the bytes of a schedule: every change of its model parses it, while the log waits.
const maxSchedule = 1000

// CheckScheduleLength is for requests alone, as CheckKeys is. Call it before the checks that parse the schedule.
func CheckScheduleLength(config json.RawMessage) error {
	var given struct{ LearnSchedule string }
	if _ = json.Unmarshal(config, &given); len(given.LearnSchedule) > maxSchedule { // SpecOf names other faults
		return decision.Invalid("learningConfig.learnSchedule", "must have at most %d bytes, got %d", maxSchedule, len(given.LearnSchedule))
	}
	return nil
}

// readLearnMode returns a model's schedule, nil when it has none.
func readLearnMode(p *decision.Problems, lc *learningConfig) cron.Schedule {
	switch lc.LearnMode {
	case "", learnManual, learnNone, learnContinuous:
		return nil
	case learnScheduled:
	default:
		p.Addf("learningConfig.learnMode", "must be %s, %s, %s or %s, got %.100q", learnManual, learnNone, learnContinuous, learnScheduled, lc.LearnMode)
		return nil
	}
	text := defaultSchedule
	if lc.LearnSchedule != nil {
		text = *lc.LearnSchedule
	}
	s, err := readSchedule(text)
	if err != nil {
		p.AddError("learningConfig.learnSchedule", err)
	}
	return s
}

// ScheduleOf returns a model's schedule, nil when it has none.
func ScheduleOf(m *catalogue.Model) cron.Schedule {
	if string(m.LearningConfig) == "{}" { // most have this, and all are asked
		return nil
	}
	var p decision.Problems
	var lc learningConfig
	if !readInto(&p, "learningConfig", m.LearningConfig, &lc) {
		return nil
	}
	return readLearnMode(&p, &lc)
}

// TrainsAfterBatches reports whether a model is to be trained when a batch of successes has come.
func TrainsAfterBatches(m *catalogue.Model) bool {
	var p decision.Problems
	var lc learningConfig
	return m.ModelType == decision.ContextualBandit && readInto(&p, "learningConfig", m.LearningConfig, &lc) && lc.LearnMode == learnContinuous
}
