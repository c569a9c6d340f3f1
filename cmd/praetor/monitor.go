package main

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
)

type alertsCommands struct {
	List     alertsList     `cmd:"" default:"withargs" help:"List the open alerts (default)."`
	Snooze   alertsSnooze   `cmd:"" help:"Put an alert off for some days."`
	Unsnooze alertsUnsnooze `cmd:"" help:"Make an alert due again that was put off."`
}

type alertsList struct {
	connection `embed:""`
}

func (c *alertsList) Run(ctx limited, env *environment, engine *client.Client) error {
	titles := []string{"MODEL", "KEY", "SEVERITY", "RULE", "SINCE", "WHAT", "SNOOZED UNTIL", "ID"}
	return printList(env.out, c.JSON, engine.Alerts.All(ctx), titles, func(a api.Alert) []string {
		snoozed := "–"
		if a.SnoozedUntil != 0 {
			snoozed = a.SnoozedUntil.Time().Format("2006-01-02")
		}
		return []string{a.ModelID, a.ModelKey, a.Severity, a.Rule, a.Since.Time().Format("2006-01-02"), alertText(a), snoozed, a.ID}
	})
}

func alertText(a api.Alert) string {
	if a.Closing {
		return "no longer true; when it opened: " + a.Message
	}
	return a.Message
}

type alertsSnooze struct {
	connection `embed:""`
	ID         string `arg:"" help:"The alert's id, as praetor alerts shows it."`
	Days       int    `default:"7" help:"For how many days, at most 90 (${default})."`
}

func (c *alertsSnooze) Run(ctx limited, env *environment, engine *client.Client) error {
	a, err := engine.Alerts.Snooze(ctx, c.ID, c.Days)
	return c.showAlert(env, a, err)
}

type alertsUnsnooze struct {
	connection `embed:""`
	ID         string `arg:"" help:"The alert's id, as praetor alerts shows it."`
}

func (c *alertsUnsnooze) Run(ctx limited, env *environment, engine *client.Client) error {
	a, err := engine.Alerts.Unsnooze(ctx, c.ID)
	return c.showAlert(env, a, err)
}

// showAlert shows when an alert is due that a call returned.
func (c *connection) showAlert(env *environment, a api.Alert, err error) error {
	switch {
	case err != nil:
		return err
	case c.JSON:
		return printJSON(env.out, a)
	case a.SnoozedUntil == 0:
		fmt.Fprintf(env.out, "%s of %s is not snoozed\n", a.Rule, a.ModelKey)
	default:
		fmt.Fprintf(env.out, "%s of %s is snoozed until %s\n", a.Rule, a.ModelKey, a.SnoozedUntil.Time().Format("2006-01-02 15:04"))
	}
	return nil
}

type monitorCommand struct {
	connection `embed:""`
	Days       int `default:"14" help:"How many days, at most 35 (${default})."`
}

func (c *monitorCommand) Run(ctx limited, env *environment, engine *client.Client) error {
	all, err := engine.Models.MonitoringOfAll(ctx, c.Days)
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(env.out, all)
	}
	var rows [][]string
	for i := range all {
		m := &all[i]
		notes := m.Drifted
		if m.Fault != nil {
			notes = append(notes, "out of service: "+m.Fault.Reason)
		}
		rows = append(rows, []string{
			m.Family, m.ModelKey, string(m.RegistryStatus), strconv.FormatUint(m.Responses, 10), figure(m.Rate), strconv.FormatUint(m.Served, 10),
			strconv.FormatUint(m.Joined, 10), figure(m.AUC), strconv.Itoa(m.Alerts), strings.Join(notes, ", "),
		})
	}
	return printTable(env.out, []string{"FAMILY", "MODEL", "REGISTRY", "RESPONSES", "RATE", "SCORES", "JOINED", "AUC", "ALERTS", "DRIFTED"}, rows)
}

type modelsMonitor struct {
	modelArgument `embed:""`
	Days          int `default:"14" help:"How many days, at most 35 (${default})."`
}

func (c *modelsMonitor) Run(ctx limited, env *environment, engine *client.Client, model *api.Model) error {
	m, err := engine.Models.Monitoring(ctx, model.ID, c.Days)
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(env.out, m)
	}
	var rows [][]string
	for _, d := range append(m.Days, m.Total) {
		day := "all"
		if d.Date != 0 {
			day = d.Date.String()
		}
		rows = append(rows, []string{
			day, strconv.FormatUint(d.Responses, 10), figure(d.Rate), strconv.FormatUint(d.Served, 10), strconv.FormatUint(d.Joined, 10),
			figure(d.AUC), figure(d.LogLoss), figure(d.PSI),
		})
	}
	titles := []string{"DAY", "RESPONSES", "RATE", "SCORES", "JOINED", "AUC", "LOG-LOSS", "PSI"}
	if err := printTable(env.out, titles, rows); err != nil {
		return err
	}
	if n := m.Total.LatePositives; n > 0 {
		fmt.Fprintf(env.out, "\n%d yeses came after the reward window\n", n)
	}
	if err := printBandit(env, m.ModelType, m.Bandit); err != nil {
		return err
	}
	for _, a := range m.Alerts {
		fmt.Fprintf(env.out, "\n%s since %s: %s\n  good when %s\n", a.Severity, a.Since.Time().Format("2006-01-02"), alertText(a), a.GoodWhen)
	}
	return nil
}

// printBandit shows the arms of a bandit and what its evidence shows. A contextual_bandit has
// no best arm: each customer has another one.
func printBandit(env *environment, modelType string, b *api.Bandit) error {
	if b == nil {
		return nil
	}
	fmt.Fprintf(env.out, "\nentropy of the week's decisions: %s over %d arms\n", figure(b.Allocation.Entropy), b.Allocation.Eligible)
	if v := b.Verdict; v != nil && v.Because == "different_candidates" {
		fmt.Fprintln(env.out, "no verdict: the requests have different offers, so the rates may be those of different customers; use a contextual_bandit, and send it what decides who may get an offer")
	} else if v != nil && v.Because == "other_served" {
		fmt.Fprintf(env.out, "no verdict: %s has the highest rate, but another offer is served most; it may be worth more\n", v.OfferID)
	} else if v != nil {
		state := "not converged"
		if v.Converged {
			state = "converged"
		}
		fmt.Fprintf(env.out, "%s (%s): %s leads with a rate of %.4f (%.4f to %.4f), the best with a probability of %.3f; choosing it alone loses %.6f\n",
			state, v.Because, v.OfferID, v.Rate, v.Lower, v.Upper, v.ProbabilityBest, v.ExpectedLoss)
	}
	if c := b.Collapse; c != nil {
		fmt.Fprintf(env.out, "collapsed since %s: %.0f %% of the decisions fall on %s (%s): %s\n", c.Since.Time().Format("2006-01-02"), 100*c.Share, c.OfferID, c.Cause, c.Message)
	}
	if len(b.Arms) == 0 {
		return nil
	}
	fmt.Fprintln(env.out, "RATE is of all that the model has learned, imports too; praetor offers has the last days")
	titles := []string{"ARM", "SERVED", "SHARE", "RATE", "95 %", "BEST"}
	if modelType == string(api.ContextualBandit) {
		titles = titles[:len(titles)-1]
	}
	var rows [][]string
	for _, a := range b.Arms {
		row := []string{
			a.OfferID, strconv.FormatUint(a.Served, 10), figure(&a.Share), figure(&a.Rate), figure(&a.Lower) + " to " + figure(&a.Upper), figure(&a.ProbabilityBest),
		}
		rows = append(rows, row[:len(titles)])
	}
	return printTable(env.out, titles, rows)
}

type modelsPredictors struct {
	modelArgument `embed:""`
}

func (c *modelsPredictors) Run(ctx limited, env *environment, engine *client.Client, model *api.Model) error {
	r, err := engine.Models.Predictors(ctx, model.ID)
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(env.out, r)
	}
	fmt.Fprintf(env.out, "%d rows, %d of them positive; trained: %s\n", r.SampleCount, r.Positives, moment(r.TrainedAt))
	if r.Truncated {
		fmt.Fprintf(env.out, "there are more inputs than these %d\n", len(r.Predictors))
	}
	var rows [][]string
	for _, p := range r.Predictors {
		strongest := "–"
		if o := p.StrongestOffer; o != nil {
			strongest = figure(&o.AUC) + " " + o.OfferID
		}
		rows = append(rows, []string{
			strings.TrimSpace(p.Field + " " + p.Member), p.Kind, figure(&p.AUC), figure(p.AUCWithinOffers), strongest, figure(&p.MissingRate), figure(p.PSI),
		})
	}
	return printTable(env.out, []string{"INPUT", "KIND", "AUC", "WITHIN OFFERS", "STRONGEST OFFER", "MISSING", "PSI"}, rows)
}

// figure shows a figure that may not be known.
func figure(v *float64) string {
	if v == nil {
		return "–"
	}
	return strconv.FormatFloat(*v, 'f', 4, 64)
}
