// Package assistant has the tools with which an AI assistant looks at an engine, and changes
// it where that is permitted (Model Context Protocol).
package assistant

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
)

// The arguments of the tools.
type (
	noArguments struct{}
	daysOnly    struct {
		Days int `json:"days,omitempty" jsonschema:"how many days to look back, 1 to 35; 14 unless given"`
	}
	modelOnly struct {
		Model string `json:"model" jsonschema:"the model's key or id"`
	}
	modelDays struct {
		modelOnly
		daysOnly
	}
	experimentOnly struct {
		Experiment string `json:"experiment" jsonschema:"the experiment's id"`
	}
	offerPage struct {
		daysOnly
		Channel string `json:"channel,omitempty" jsonschema:"a channel's id; without it all channels are taken together"`
		Order   string `json:"order,omitempty" jsonschema:"which offers come first: best (unless given), worst, responses or name"`
		Cursor  string `json:"cursor,omitempty" jsonschema:"pagination.cursor of the answer before, for the next offers"`
	}
	customerOffers struct {
		modelOnly
		Customer        string                    `json:"customer,omitempty" jsonschema:"the customer's id; without it the customer has no history"`
		Attributes      map[string]any            `json:"attributes,omitempty" jsonschema:"what is known of the customer, such as age or segment"`
		Context         map[string]any            `json:"context,omitempty" jsonschema:"what is known of the moment, such as the device"`
		Channel         string                    `json:"channel,omitempty" jsonschema:"the channel's id, such as web or email"`
		Offers          []string                  `json:"offers" jsonschema:"the ids of the offers to rank"`
		OfferAttributes map[string]map[string]any `json:"offerAttributes,omitempty" jsonschema:"the attributes of the offers, by their ids"`
		OfferCategories map[string]string         `json:"offerCategories,omitempty" jsonschema:"the categories of the offers, by their ids"`
		OfferValues     map[string]*float64       `json:"offerValues,omitempty" jsonschema:"what a success of each offer is worth, by their ids, if the application ranks by score times value; of all offers or of none"`
	}
	alertDays struct {
		Alert string `json:"alert" jsonschema:"the alert's id"`
		Days  int    `json:"days,omitempty" jsonschema:"for how many days from now, 1 to 90; 14 unless given"`
	}
)

const defaultDays = 14

func (d daysOnly) days() int { return cmp.Or(d.Days, defaultDays) }

// New returns the tools over an engine. Those that change something are only there for a role
// that may; empty: for none. explain makes the text of an error.
func New(engine *client.Client, role, version string, explain func(error) string) *mcp.Server {
	s := &server{explain: explain}
	s.Server = mcp.NewServer(&mcp.Implementation{Name: "praetor", Version: version}, &mcp.ServerOptions{
		Instructions: "praetor decides which offer a customer gets, and learns from the answers. Begin with models; rates have 95 % intervals, so call a difference real only where they say so.",
	})
	addTool(s, "models", "What each model did in the last days: scores, responses, rate, AUC, open alerts.", func(ctx context.Context, in daysOnly) (any, error) {
		models, err := engine.Models.MonitoringOfAll(ctx, in.days())
		return map[string]any{"models": models}, err
	})
	addTool(s, "model", "One model with its settings, metrics and versions.", func(ctx context.Context, in modelOnly) (any, error) { return engine.Models.Get(ctx, in.Model) })
	addTool(s, "monitoring", "One model by day: responses, calibration, drift of its inputs.", func(ctx context.Context, in modelDays) (any, error) {
		return engine.Models.Monitoring(ctx, in.Model, in.days())
	})
	addTool(s, "alerts", "What of the models needs attention, and since when.", func(ctx context.Context, _ noArguments) (any, error) {
		return engine.Alerts.List(ctx, client.ListOptions{Limit: 100})
	})
	addTool(s, "offers", "What customers answered to each offer, whatever model decided, with intervals; previous has as many days before. An answer has 50 offers at most. "+
		"Offers are not shown at random: if they ran in different channels or on different days, their rates and their order say more about these than about the offers. Compare them within one channel.", func(ctx context.Context, in offerPage) (any, error) {
		report, err := engine.Offers(ctx, client.OfferQuery{Days: in.days(), ChannelID: in.Channel, Order: in.Order, Details: true, ListOptions: client.ListOptions{Cursor: in.Cursor}})
		for i := range report.Data {
			report.Data[i].Days = nil // too much to read
		}
		return report, err
	})
	addTool(s, "experiments", "The A/B tests between models, the newest first.", func(ctx context.Context, _ noArguments) (any, error) {
		return engine.Experiments.List(ctx, client.ListOptions{Limit: 100})
	})
	addTool(s, "experiment_results", "How the variants of an experiment do, and whether the difference is real.", func(ctx context.Context, in experimentOnly) (any, error) {
		return engine.Experiments.Results(ctx, in.Experiment)
	})
	addTool(s, "rank", "Which offer a customer would get, and why. It leaves no trace. Give what the application sends: missing names the inputs that the ranking lacks, unknown those with a value that the model does not know.", func(ctx context.Context, in customerOffers) (any, error) {
		set := api.OfferSet{CustomerID: in.Customer, ChannelID: in.Channel, CustomerAttributes: in.Attributes, Context: in.Context, Explain: true}
		for _, id := range in.Offers {
			set.Offers = append(set.Offers, api.Offer{ID: id, CategoryID: in.OfferCategories[id], Attributes: in.OfferAttributes[id], Value: in.OfferValues[id]})
		}
		return engine.ScoreOfferSet(ctx, in.Model, set, client.DryRun())
	})
	if slices.Contains([]string{"editor", "admin", "operator"}, role) {
		addChange(s, "train", "Train a model on everything that is recorded. It waits for the end.", func(ctx context.Context, in modelOnly) (any, error) { return engine.Models.Train(ctx, in.Model) })
		addChange(s, "snooze_alert", "Put an alert off for some days.", func(ctx context.Context, in alertDays) (any, error) {
			return engine.Alerts.Snooze(ctx, in.Alert, cmp.Or(in.Days, defaultDays))
		})
	}
	if slices.Contains([]string{"admin", "operator"}, role) {
		addChange(s, "promote", "Make a challenger the champion: it answers its family's customers from now on, and the family's running experiment ends. "+
			"A model that lost its last experiment is refused, and so is one whose training is much worse than the champion's. A model without an experiment or a training is not checked.", func(ctx context.Context, in modelOnly) (any, error) {
			if err := refuseLoser(ctx, engine, in.Model); err != nil {
				return nil, err
			}
			return engine.Models.Transition(ctx, in.Model, api.Transition{Status: "champion"})
		})
	}
	return s.Server
}

// refuseLoser fails for a model that is shown to be worse than another in its last experiment.
// The rollback guard does not know of that: it compares trainings.
func refuseLoser(ctx context.Context, engine *client.Client, model string) error {
	m, err := engine.Models.Get(ctx, model)
	if err != nil {
		return err
	}
	for e, err := range engine.Experiments.All(ctx) { // the newest first
		if err != nil {
			return err
		}
		champion := e.ChampionModelID == m.ID
		if e.Status == "draft" || !champion && !slices.ContainsFunc(e.Challengers, func(c api.Challenger) bool { return c.ModelID == m.ID }) {
			continue
		}
		results, err := engine.Experiments.Results(ctx, e.ID)
		if err != nil {
			return err
		}
		const byHand = "a person can promote it all the same, with the console or the CLI"
		for _, v := range results.Variants {
			lost := func(a *api.Anytime) bool {
				return a != nil && a.Conclusive && v.ModelID != "" && (champion && a.Lower > 0 || v.ModelID == m.ID && a.Upper < 0)
			}
			switch {
			case lost(&v.Anytime):
				return fmt.Errorf("the rate of %q was worse than another model's in the experiment %q; %s", m.Key, e.Key, byHand)
			case v.Value != nil && lost(v.Value.Anytime):
				return fmt.Errorf("%q earned less than another model in the experiment %q; %s", m.Key, e.Key, byHand)
			}
		}
		break
	}
	return nil
}

// server has the tools.
type server struct {
	*mcp.Server
	explain func(error) string
}

func addTool[In any](s *server, name, description string, call func(context.Context, In) (any, error)) {
	add(s, &mcp.Tool{Name: name, Description: description, Annotations: &mcp.ToolAnnotations{ReadOnlyHint: true}}, call)
}

// addChange adds a tool that assistants ask about before they use it.
func addChange[In any](s *server, name, description string, call func(context.Context, In) (any, error)) {
	add(s, &mcp.Tool{Name: name, Description: description}, call)
}

func add[In any](s *server, tool *mcp.Tool, call func(context.Context, In) (any, error)) {
	mcp.AddTool(s.Server, tool, func(ctx context.Context, _ *mcp.CallToolRequest, in In) (*mcp.CallToolResult, any, error) {
		out, err := call(ctx, in)
		if err != nil {
			return nil, nil, errors.New(s.explain(err))
		}
		return nil, out, nil
	})
}
