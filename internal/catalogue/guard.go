package catalogue

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/decision"
)

// Thresholds are what the rollback guard permits a new champion. They are in the
// command, so that every build judges an entry the same way.
type Thresholds struct {
	// MaxAUCDrop bounds 1 − auc/auc of the incumbent.
	MaxAUCDrop float64 `json:"maxAucDrop"`
	// MaxPSI bounds the population stability index of each input.
	MaxPSI float64 `json:"maxPsi"`
	// MaxErrorRate bounds the share of requests that failed.
	MaxErrorRate float64 `json:"maxErrorRate"`
	// MaxLogLossRise bounds logLoss/logLoss of the incumbent − 1. Nil, in entries of
	// earlier builds, does not judge it; the same holds for MaxMiscalibration.
	MaxLogLossRise *float64 `json:"maxLogLossRise,omitempty"`
	// MaxMiscalibration bounds how much more the scores are off than the incumbent's:
	// f/f of the incumbent − 1, where f is calibration, or 1/calibration when that is
	// greater.
	MaxMiscalibration *float64 `json:"maxMiscalibration,omitempty"`
}

// DefaultThresholds are those of the API's documentation. A population stability
// index over 0.25 is the usual mark of a shifted population.
func DefaultThresholds() Thresholds {
	rise, off := 0.1, 0.25
	return Thresholds{MaxAUCDrop: 0.05, MaxPSI: 0.25, MaxErrorRate: 0.02, MaxLogLossRise: &rise, MaxMiscalibration: &off}
}

// The signals of the guard.
const (
	signalAUC         = "auc"
	signalLogLoss     = "logLoss"
	signalCalibration = "calibration"
	signalErrorRate   = "errorRate"
	signalPSI         = "psi." // and the feature's name
)

// dropTolerance is what the rounding of 1 − a/b may add to a drop that is
// exactly at its threshold.
const dropTolerance = 1e-12

// breaches judges a candidate for champion, each signal when it is known: what
// the request says of it counts before what the model has. Without an incumbent
// there is no AUC to drop from. The breaches are in the order of their signals'
// names.
func (t *Thresholds) breaches(snapshot map[string]float64, candidate, incumbent *ModelRecord) []api.GuardBreach {
	known := numbers(candidate.Metrics)
	for name, v := range snapshot {
		known[name] = v
	}
	var all []api.GuardBreach
	add := func(signal string, value, threshold float64) {
		if value > threshold {
			all = append(all, api.GuardBreach{Signal: signal, Value: value, Threshold: threshold})
		}
	}
	if incumbent != nil {
		auc, ok := known[signalAUC]
		before, has := incumbent.promoted(signalAUC)
		if drop := 1 - auc/before; ok && has && before > 0 && drop > t.MaxAUCDrop+dropTolerance {
			add(signalAUC, drop, t.MaxAUCDrop)
		}
		t.compare(signalLogLoss, t.MaxLogLossRise, known, incumbent, func(v float64) float64 { return v }, add)
		t.compare(signalCalibration, t.MaxMiscalibration, known, incumbent, func(v float64) float64 { return max(v, 1/v) }, add)
	}
	for name, v := range known {
		switch {
		case name == signalErrorRate:
			add(name, v, t.MaxErrorRate)
		case strings.HasPrefix(name, signalPSI):
			add(name, v, t.MaxPSI)
		}
	}
	slices.SortFunc(all, func(a, b api.GuardBreach) int { return strings.Compare(a.Signal, b.Signal) })
	return all
}

// compare judges how much greater a figure is than the incumbent's, where both are
// known; size says how bad a figure is.
func (t *Thresholds) compare(signal string, most *float64, known map[string]float64, incumbent *ModelRecord, size func(float64) float64, add func(string, float64, float64)) {
	now, ok := known[signal]
	before, has := incumbent.promoted(signal)
	if most == nil || !ok || !has || !(now > 0) || !(before > 0) {
		return
	}
	if rise := size(now)/size(before) - 1; rise > *most+dropTolerance {
		add(signal, rise, *most)
	}
}

// levelInSample is the level from which the guard ignores a champion's figures of its training's own rows.
const levelInSample = 19

// asBar returns a champion without figures that are too good by construction.
func (m *ModelRecord) asBar(level uint8) *ModelRecord {
	if m == nil || level < levelInSample || m.evaluation() != "in_sample" {
		return m
	}
	bar := *m
	bar.Metrics = nil
	return &bar
}

// promoted is the metric with which a champion was promoted, else the one it has.
func (m *ModelRecord) promoted(metric string) (float64, bool) {
	if v, ok := numbers(m.Promotion.Metrics)[metric]; ok {
		return v, true
	}
	v, ok := numbers(m.Metrics)[metric]
	return v, ok
}

// AUC returns that of the model's metrics.
func (m *ModelRecord) AUC() (auc float64, known bool) {
	auc, known = numbers(m.Metrics)[signalAUC]
	return auc, known
}

// numbers returns the fields of an object that are numbers; never nil.
func numbers(object json.RawMessage) map[string]float64 {
	var fields map[string]any
	_ = json.Unmarshal(object, &fields) // what is no object has no numbers
	all := map[string]float64{}
	for name, v := range fields {
		if f, ok := v.(float64); ok {
			all[name] = f
		}
	}
	return all
}

// errGuard refuses a promotion.
func errGuard(breaches []api.GuardBreach) error {
	e := &decision.Error{Kind: decision.KindBadRequest, Reason: ReasonRollbackGuard}
	for _, b := range breaches {
		message := fmt.Sprintf("must be at most %v, got %v", b.Threshold, b.Value)
		switch b.Signal {
		case signalAUC:
			message = fmt.Sprintf("must be at most %v below the champion's, relatively, got %v", b.Threshold, b.Value)
		case signalLogLoss, signalCalibration:
			message = fmt.Sprintf("must be at most %v worse than the champion's, relatively, got %v", b.Threshold, b.Value)
		}
		e.Details = append(e.Details, decision.Detail{Path: b.Signal, Message: message})
	}
	e.Msg = fmt.Sprintf("the model would be a worse champion: %s: %s", e.Details[0].Path, e.Details[0].Message)
	if n := len(breaches); n > 1 {
		e.Msg += fmt.Sprintf(", and %d more", n-1)
	}
	e.Msg += "; bypassRollbackGuard permits it"
	return e
}
