package monitor

import (
	"slices"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Date is a day in UTC.
type Date = decision.Date

// DateOf returns the day of a time.
func DateOf(at decision.Time) Date { return decision.DateOf(at) }

const millisecondsADay = int64(24 * time.Hour / time.Millisecond)

// Day is what happened to a model on one day.
type Day struct {
	Date      Date
	Responses uint64
	Positives uint64 // of the responses
	Unshown   uint64 // of the positives, see Store.Unshown
	Late      uint64 // yeses that came after their reward windows
	Scores    Histogram
	// Joined are the scores that an outcome followed, by its label: those of
	// negative ones, those of positive ones.
	Joined  [2]Histogram
	LogLoss float64 // summed over the joined
	// Arms are those of a bandit, ascending; kept for ArmDays.
	Arms []ArmCount
	// Returns counts the looks at a request's candidates that had an arm back which the look before lacked.
	Returns uint64
	// Changed are the inputs that responses changed, in the order of the log.
	Changed []ChangedInput

	era uint64 // see Store
}

func (d *Day) clone() *Day {
	c := *d
	c.Scores = d.Scores.clone()
	for i := range d.Joined {
		c.Joined[i] = d.Joined[i].clone()
	}
	c.Arms, c.Changed = slices.Clone(d.Arms), slices.Clone(d.Changed)
	return &c
}

// add adds another day's counts, except for those of arms and of changed inputs.
func (d *Day) add(o *Day) {
	d.Responses += o.Responses
	d.Positives += o.Positives
	d.Unshown += o.Unshown
	d.Late += o.Late
	d.Scores.Merge(&o.Scores)
	for i := range d.Joined {
		d.Joined[i].Merge(&o.Joined[i])
	}
	d.LogLoss += o.LogLoss
}
