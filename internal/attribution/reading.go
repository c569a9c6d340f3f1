package attribution

// Reading says what became of the rows of a warehouse. Batch counts the events that it gets; the
// source adds the rest. A reward's row is in exactly one of the counts from Credited to OutOfTime.
type Reading struct {
	ExposureRows uint64 `json:"exposureRows"`
	Exposures    uint64 `json:"exposures"` // that count
	RewardRows   uint64 `json:"rewardRows"`

	Credited       uint64 `json:"credited"`
	NoExposure     uint64 `json:"noExposure"`     // the visitor has none
	BeforeExposure uint64 `json:"beforeExposure"` // before the visitor's first
	AfterWindow    uint64 `json:"afterWindow"`
	Duplicates     uint64 `json:"duplicates"`
	Other          uint64 `json:"other"`     // of another reward or optimization
	OutOfTime      uint64 `json:"outOfTime"` // too old, or in the future

	Warnings []string `json:"warnings,omitempty"`
}

// AtMidnight reports whether a time is the start of a day in UTC, as a date without a time is.
func AtMidnight(at int64) bool { return at%dayMillis == 0 }

// ManyLate is Late.Many of the rewards after the window. r may be nil.
func (r *Reading) ManyLate() bool {
	return r != nil && Late{Treated: r.AfterWindow, credited: r.Credited}.Many()
}
