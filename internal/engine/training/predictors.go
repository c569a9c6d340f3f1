package training

import (
	"context"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/predictors"
	"github.com/praetor-engine/praetor/internal/modelconfig"
)

// PredictorOptions bound a report; what is zero has the report's default.
type PredictorOptions struct {
	Bins, Categories, MaxPredictors int
}

// PredictorReport is what the history says of a model's inputs. A large history
// is sampled.
type PredictorReport struct {
	ModelID string `json:"modelId"`
	*predictors.Report
	// SampledFraction is the share of the interactions that was read, 1 for all.
	SampledFraction float64 `json:"sampledFraction"`
}

// maxReportRows is how many interactions a report reads: more would change its
// figures by less than they are worth (an AUC of a million rows has a standard
// error near 0.001) and take the processor from scoring.
const maxReportRows = 1_000_000

// reports lets one report at a time read the history: two readers next to each
// other would only be slower.
type reports chan struct{}

func newReports() reports { return make(reports, 1) }

// enter waits for the turn of a report; leave ends it.
func (r reports) enter(ctx context.Context) error {
	select {
	case r <- struct{}{}:
		return nil
	case <-ctx.Done():
		return &decision.Error{Kind: decision.KindUnavailable, Msg: "the request ended before its turn to read the history", Err: ctx.Err()}
	}
}

func (r reports) leave() { <-r }

// Predictors measures a model's inputs against the outcomes recorded so far.
func (s *Training) Predictors(ctx context.Context, tenant, id string, o PredictorOptions) (PredictorReport, error) {
	mr, err := s.Machine.Directory.Find(tenant, id)
	if err != nil {
		return PredictorReport{}, err
	}
	rec := mr.Record()
	spec, err := modelconfig.SpecOf(&rec.Model)
	if err != nil {
		return PredictorReport{}, err
	}
	if err := s.reports.enter(ctx); err != nil {
		return PredictorReport{}, err
	}
	defer s.reports.leave()
	fraction := 1.0
	if n := s.Machine.History.Count(mr.Ordinal); n > maxReportRows {
		fraction = maxReportRows / float64(n)
	}
	now := decision.TimeOf(s.Clock())
	src := &SampledSource{core.Source{Machine: s.Machine, TenantID: mr.TenantID, Ordinal: mr.Ordinal, ModelID: id, Spec: &spec, Through: s.Machine.History.Applied(), At: now, Absent: s.Absent(), AnyOrder: true}, fraction}
	src.Memory = int(s.Memory.Limit / memoryPart)
	if src.ByCustomer, err = learn.HoldsOutCustomers(ctx, &spec, src); err != nil { // or any input that differs among customers seems to predict
		return PredictorReport{}, err
	}
	report, err := predictors.Measure(ctx, src, predictors.Options{
		Spec: &spec, TrainedAt: rec.StateTrainedAt(), Now: now,
		Bins: o.Bins, Categories: o.Categories, MaxPredictors: o.MaxPredictors,
	})
	return PredictorReport{ModelID: id, Report: report, SampledFraction: fraction}, err
}

// SampledSource is a source of a share of the rows, the same ones in every scan.
type SampledSource struct {
	core.Source
	Fraction float64
}

// Scan implements learn.Source.
func (s *SampledSource) Scan(ctx context.Context, f func(*learn.Example) error) error {
	if s.Fraction >= 1 {
		return s.Source.Scan(ctx, f)
	}
	// Fibonacci hashing (Knuth, The Art of Computer Programming 3, 6.4) brings the
	// bits in which neighbours differ to the top.
	const golden = 0x9E3779B97F4A7C15
	below := uint64(s.Fraction * (1 << 53))
	return s.Source.Scan(ctx, func(ex *learn.Example) error {
		if ex.ID.Hash()*golden>>11 < below {
			return f(ex)
		}
		return nil
	})
}
