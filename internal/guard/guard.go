// Package guard is the rollback guard: it judges whether a model would be a worse champion. It is pure.
package guard

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/decision"
)

// Reason is that of a promotion that the guard refuses.
const Reason = "rollback_guard"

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

// Breaches judges the known metrics of a candidate for champion. incumbent is nil if there is no
// champion. The breaches are in the order of their signals' names. With byRate, see atRateOf.
func (t *Thresholds) Breaches(known, incumbent map[string]float64, byRate bool) []api.GuardBreach {
	var all []api.GuardBreach
	add := func(signal string, value, threshold float64) {
		if value > threshold {
			all = append(all, api.GuardBreach{Signal: signal, Value: value, Threshold: threshold})
		}
	}
	if incumbent != nil {
		auc, ok := known[signalAUC]
		before, has := incumbent[signalAUC]
		if drop := 1 - auc/before; ok && has && before > 0 && drop > t.MaxAUCDrop+dropTolerance {
			add(signalAUC, drop, t.MaxAUCDrop)
		}
		if byRate {
			incumbent = atRateOf(known, incumbent)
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

// LevelRates is the level of the log from which log-losses are compared at one rate of successes.
const LevelRates = 26

// atRateOf raises the incumbent's log-loss to what it would be at the candidate's rate of successes. A model
// that sells more has a higher loss on its own decisions, as their outcomes are less certain.
func atRateOf(known, incumbent map[string]float64) map[string]float64 {
	entropy := func(p float64) float64 { return -p*math.Log(p) - (1-p)*math.Log(1-p) } // NaN without a rate
	// Rounded, as the last bits of a logarithm may differ between processors.
	by := math.Round(1000*entropy(known["positiveRate"])/entropy(incumbent["positiveRate"])) / 1000
	if by > 1 {
		incumbent = maps.Clone(incumbent)
		incumbent[signalLogLoss] *= by
	}
	return incumbent
}

// compare judges how much greater a figure is than the incumbent's, where both are
// known; size says how bad a figure is.
func (t *Thresholds) compare(signal string, most *float64, known, incumbent map[string]float64, size func(float64) float64, add func(string, float64, float64)) {
	now, ok := known[signal]
	before, has := incumbent[signal]
	if most == nil || !ok || !has || !(now > 0) || !(before > 0) {
		return
	}
	if rise := size(now)/size(before) - 1; rise > *most+dropTolerance {
		add(signal, rise, *most)
	}
}

// Refuse returns the error of a promotion with breaches.
func Refuse(breaches []api.GuardBreach) error {
	e := &decision.Error{Kind: decision.KindBadRequest, Reason: Reason}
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
