package httpapi

import (
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/monitoring"
)

// allAlerts asks for alerts in any state.
const allAlerts = "all"

var alertStates = []string{string(monitoring.AlertOpen), string(monitoring.AlertClosed), allAlerts}

// defaultMonitorDays is how many days a report has when none are asked for.
const defaultMonitorDays = 14

// modelMonitoring answers with what a model did in the last days.
func (s *Server) modelMonitoring(rq *request) error {
	days, err := rq.queryWhole("days", defaultMonitorDays, 1, monitoring.MaxDays)
	if err != nil {
		return err
	}
	return rq.answer(s.engine.Monitoring.Report(rq.tenant(), rq.param(), days, s.clusterTime()))
}

// monitoringOfAll answers with what each model did in the last days.
func (s *Server) monitoringOfAll(rq *request) error {
	days, err := rq.queryWhole("days", defaultMonitorDays, 1, monitoring.MaxDays)
	if err != nil {
		return err
	}
	all, err := s.engine.Monitoring.ReportAll(rq.tenant(), days, s.clusterTime())
	if err != nil {
		return err
	}
	return rq.reply(fasthttp.StatusOK, map[string]any{"data": all})
}

// listAlerts lists alerts, those that stand when nothing else is asked for.
func (s *Server) listAlerts(rq *request) error {
	p, err := rq.page()
	if err != nil {
		return err
	}
	var f monitoring.AlertFilter
	var severity, state string
	for _, q := range []struct {
		name string
		to   *string
		of   []string
	}{{"modelId", &f.ModelID, nil}, {"rule", &f.Rule, monitoring.AlertRules()}, {"severity", &severity, monitoring.AlertSeverities()}, {"state", &state, alertStates}} {
		if *q.to, err = rq.queryChoice(q.name, q.of); err != nil {
			return err
		}
	}
	f.ModelID, f.Severity = rq.modelID(f.ModelID), monitoring.Severity(severity)
	switch state {
	case "":
		f.State = monitoring.AlertOpen
	case allAlerts:
	default:
		f.State = monitoring.AlertState(state)
	}
	l, err := s.engine.Monitoring.Alerts(rq.tenant(), f, p, s.clusterTime())
	if err != nil {
		return err
	}
	return replyList(rq, p, l)
}

// defaultSnoozeDays is for how long an alert is snoozed when nobody says how long.
const defaultSnoozeDays = 7

// snoozeAlert puts an alert off.
func (s *Server) snoozeAlert(rq *request) error {
	days := defaultSnoozeDays
	if err := rq.form(fields{"days": set(&days, integer(&rq.decoder, 1, monitoring.MaxSnoozeDays))}); err != nil {
		return err
	}
	return s.putOff(rq, days)
}

func (s *Server) unsnoozeAlert(rq *request) error { return s.putOff(rq, 0) }

func (s *Server) putOff(rq *request, days int) error {
	return rq.changed(s.engine.Monitoring.Snooze(rq.ctx, rq.write(), rq.param(), days))
}

// queryChoice reads a text query parameter that is one of several words; nil
// permits all.
func (rq *request) queryChoice(name string, words []string) (string, error) {
	v, err := rq.queryText(name)
	if err != nil || v == "" || words == nil {
		return v, err
	}
	for _, w := range words {
		if v == w {
			return v, nil
		}
	}
	return "", decision.Invalid(name, "must be one of %s, got %q", strings.Join(words, ", "), clip(v))
}
