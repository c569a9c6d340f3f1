package monitor

import (
	"slices"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/predictors"
)

// The types of the API that this package fills.
type (
	Figures         = api.MonitoringFigures
	ReferenceWindow = api.ReferenceWindow
	Line            = api.ModelLine
)

// Report is a model's monitoring.
type Report struct {
	ModelID        string           `json:"modelId"`
	From           Date             `json:"from"`
	To             Date             `json:"to"`
	LastResponseAt decision.Time    `json:"lastResponseAt"` // null: never
	Total          Figures          `json:"total"`
	Days           []Figures        `json:"days"` // newest first, those on which something happened
	Reference      *ReferenceWindow `json:"reference"`
	Predictors     []Drift          `json:"predictors"`
	PredictorsAt   decision.Time    `json:"predictorsAt"` // null: not measured since the last training
	Alerts         []AlertRecord    `json:"alerts"`       // those that stand
}

// Report reports on the last days, today's included; live are the rules that the
// model breaks now.
func (l *Life) Report(model string, days int, live []Alert, now decision.Time) Report {
	today := DateOf(now)
	r := Report{
		ModelID: model, From: today - Date(days) + 1, To: today,
		Days: []Figures{}, Predictors: []Drift{}, Alerts: l.Current(live, now),
	}
	if l == nil {
		l = &Life{}
	}
	r.LastResponseAt, r.PredictorsAt = l.LastResponse, l.DriftsAt
	r.Predictors = append(r.Predictors, l.Drifts...)
	if n := l.Reference.Total(); n > 0 {
		r.Reference = &ReferenceWindow{From: l.ReferenceFrom, To: l.ReferenceTo, Scores: n, Complete: n >= MinReference}
	}
	r.Total = l.figures(l.sum(r.From, today+1), max(r.From, l.ReferenceTo+1), today+1)
	for _, d := range slices.Backward(l.Days) {
		if d.Date >= r.From && d.Date <= today+1 {
			f := l.figures(d, d.Date, d.Date)
			f.Date = d.Date
			r.Days = append(r.Days, f)
		}
	}
	return r
}

// Line reports on the last days, today's included. It costs 20 µs or so.
func (l *Life) Line(days int, now decision.Time) Line {
	r := Line{Drifted: []string{}, CIUpper: 1}
	if l == nil {
		return r
	}
	today := DateOf(now)
	from := today - Date(days) + 1
	sum := l.sum(from, today+1)
	negatives, positives := &sum.Joined[0], &sum.Joined[1]
	r.Responses, r.Positives, r.Served, r.LastResponseAt = sum.Responses, sum.Positives, sum.Scores.Total(), l.LastResponse
	r.Joined = negatives.Total() + positives.Total()
	if r.Responses > 0 {
		r.Rate = ref(float64(r.Positives) / float64(r.Responses))
		r.CILower, r.CIUpper = learn.Wilson(float64(r.Positives), float64(r.Responses))
	}
	if auc, ok := AUC(positives, negatives); ok {
		r.AUC = &auc
	}
	if psi, ok := l.psi(max(from, l.ReferenceTo+1), today+1); ok {
		r.PSI = &psi
	}
	for _, d := range l.Drifts {
		if d.PSI > predictors.PSISignificant && !slices.Contains(r.Drifted, d.Field) {
			r.Drifted = append(r.Drifted, d.Field)
		}
	}
	for i := range l.Open {
		if s := l.Open[i].Severity; s != Info && !l.Open[i].snoozed(now) {
			r.Alerts++
			if r.Severity != string(Critical) {
				r.Severity = string(s)
			}
		}
	}
	return r
}

// ServedAUC returns the AUC of the scores that were served on the days from one to another; known is
// false with fewer than 50 yeses or 50 noes.
func (l *Life) ServedAUC(from, to Date) (auc float64, known bool) {
	if l == nil {
		return 0, false
	}
	s := l.sum(from, to)
	auc, _ = AUC(&s.Joined[1], &s.Joined[0])
	return auc, min(s.Joined[0].Total(), s.Joined[1].Total()) >= leastClass
}

// figures of the sum of days; the PSI is that of the days from one to another.
func (l *Life) figures(s *Day, psiFrom, psiTo Date) Figures {
	negatives, positives := &s.Joined[0], &s.Joined[1]
	f := Figures{
		Responses: s.Responses, Positives: s.Positives, LatePositives: s.Late, Served: s.Scores.Total(),
		JoinedPositives: positives.Total(), Calibration: Calibration(positives, negatives),
	}
	f.Joined = f.JoinedPositives + negatives.Total()
	if s.Responses > 0 {
		f.Rate = ref(float64(s.Positives) / float64(s.Responses))
	}
	if auc, ok := AUC(positives, negatives); ok {
		f.AUC = &auc
	}
	if f.Joined > 0 {
		f.LogLoss = ref(s.LogLoss / float64(f.Joined))
	}
	if psi, ok := l.psi(psiFrom, psiTo); ok {
		f.PSI = &psi
	}
	return f
}

func ref(v float64) *float64 { return &v }
