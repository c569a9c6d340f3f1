package warehouse

import (
	"github.com/praetor-engine/praetor/internal/attribution"
)

// Counter makes the table of one request from the streams of a source.
type Counter struct {
	Request *Request
	Limits  Limits

	exposures *exposures
	rewards   *rewards
}

// Exposures is NewExposures. Count reports what it has read.
func (c *Counter) Exposures(m *Mapping, what string, columns []string) (Rows[attribution.Exposure], error) {
	rows, err := NewExposures(c.Request, m, what, columns)
	c.exposures, _ = rows.(*exposures)
	return rows, err
}

// Rewards is NewRewards. Count reports what it has read.
func (c *Counter) Rewards(m *Mapping, what string, columns []string) (Rows[attribution.Reward], error) {
	rows, err := NewRewards(c.Request, m, what, columns)
	c.rewards, _ = rows.(*rewards)
	return rows, err
}

// Count reads both streams to their ends. The names are for errors.
func (c *Counter) Count(e attribution.Stream[attribution.Exposure], exposuresName string, w attribution.Stream[attribution.Reward], rewardsName string) (*attribution.Table, error) {
	r := c.Request
	e = &fewCells{e, c.Limits.MaxCells, map[[2]uint64]struct{}{}}
	table, err := attribution.Batch(r.Rules, r.Periods, r.Now, Bounded(e, c.Limits, exposuresName), Bounded(w, c.Limits, rewardsName))
	if err != nil {
		return nil, err
	}
	if c.exposures == nil || c.rewards == nil {
		return nil, Fault(ReasonData, nil, "%s or %s has no columns", exposuresName, rewardsName)
	}
	table.OwnHoldout = c.exposures.holdout >= 0
	if err := report(table, c.exposures, c.rewards); err != nil {
		return nil, err
	}
	return table, nil
}

// Bounded passes a stream on as long as no visitor has more events than the limit.
func Bounded[E any](s attribution.Stream[E], limits Limits, what string) attribution.Stream[E] {
	return &bounded[E]{stream: s, most: limits.MaxVisitorRows, what: what}
}

type bounded[E any] struct {
	stream  attribution.Stream[E]
	what    string
	visitor string
	n, most int
}

func (b *bounded[E]) Next() (visitor string, event E, ok bool, err error) {
	visitor, event, ok, err = b.stream.Next()
	if err != nil || !ok {
		return visitor, event, ok, err
	}
	if visitor != b.visitor {
		b.visitor, b.n = visitor, 0
	}
	if b.n++; b.n > b.most {
		return "", event, false, Fault(ReasonLimit, nil,
			"%s: the visitor %.60q has more than %d rows; an id must identify one visitor", b.what, visitor, b.most)
	}
	return visitor, event, true, nil
}

// fewCells passes exposures on until they have more than Limits.MaxCells.
type fewCells struct {
	attribution.Stream[attribution.Exposure]
	most int
	seen map[[2]uint64]struct{}
}

func (f *fewCells) Next() (visitor string, e attribution.Exposure, ok bool, err error) {
	if visitor, e, ok, err = f.Stream.Next(); ok && f.most > 0 {
		if f.seen[[2]uint64{e.Cell, uint64(e.Variant)}] = struct{}{}; len(f.seen) > f.most {
			return "", e, false, Fault(ReasonLimit, nil, "the exposures have more than %d pairs of variant and context; use fewer context factors or levels, or raise --max-memory", f.most)
		}
	}
	return visitor, e, ok, err
}

// CheckRows refuses a row beyond the limit; n counts from 1.
func (l Limits) CheckRows(n int64, what string) error {
	if n > l.MaxRows {
		return Fault(ReasonLimit, nil, "%s: there are more than the %d rows that may be read; narrow what is read down", what, l.MaxRows)
	}
	return nil
}
