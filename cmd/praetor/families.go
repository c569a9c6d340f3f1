package main

import (
	"fmt"
	"io"
	"slices"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
)

type familiesCommands struct {
	List familiesList `cmd:"" help:"List the families with their champions."`
	Log  familiesLog  `cmd:"" help:"Show or change which decisions of a family's models are logged."`
	Show familiesShow `cmd:"" help:"Show a family's members and the history of their statuses."`
}

type familiesList struct {
	connection `embed:""`
}

func (c *familiesList) Run(ctx limited, env *environment, engine *client.Client) error {
	titles := []string{"FAMILY", "CHAMPION", "SINCE", "MEMBERS"}
	return printList(env.out, c.JSON, engine.Families.All(ctx), titles, func(f api.Family) []string {
		champion, since := "–", ""
		if f.Champion != nil {
			champion, since = f.Champion.Key, moment(f.Champion.PromotedAt)
		}
		return []string{f.Family, champion, since, fmt.Sprint(len(f.Members))}
	})
}

type familiesShow struct {
	connection `embed:""`
	Family     string `arg:"" help:"The family's name."`
}

func (c *familiesShow) Run(ctx limited, env *environment, engine *client.Client) error {
	f, err := engine.Families.Get(ctx, c.Family)
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(env.out, f)
	}
	return printFamily(env.out, &f)
}

// printFamily writes a family for people: who decides, who could, and who did.
func printFamily(w io.Writer, f *api.Family) error {
	champion := "none"
	if f.Champion != nil {
		champion = f.Champion.Key
	}
	fmt.Fprintf(w, "%-12s %s\n%-12s %s\n\n", "family", f.Family, "champion", champion)
	members := make([][]string, len(f.Members))
	for i, m := range f.Members {
		members[i] = []string{m.ModelID, m.Key, string(m.ModelType), string(m.RegistryStatus)}
	}
	if err := printTable(w, []string{"ID", "KEY", "TYPE", "REGISTRY"}, members); err != nil {
		return err
	}
	if len(f.History) == 0 {
		return nil
	}
	events := make([][]string, len(f.History))
	for i, e := range f.History {
		events[i] = []string{moment(e.At), e.ModelKey, string(e.PreviousStatus), string(e.NewStatus), e.Change, e.Actor}
	}
	fmt.Fprintln(w)
	return printTable(w, []string{"AT", "MODEL", "FROM", "TO", "BY WAY OF", "ACTOR"}, events)
}

type modelsPromote struct {
	modelArgument `embed:""`
	To            string             `default:"champion" enum:"draft,challenger,champion,archived" help:"Its new status: ${enum} (${default})."`
	Actor         string             `help:"Who asks, for the history; the key's name unless given."`
	Metric        map[string]float64 `placeholder:"auc=0.79" help:"A metric to record with it, and for the rollback guard to read: auc, errorRate, psi.FEATURE or any other. Repeatable."`
	BypassGuard   bool               `help:"Promote although the rollback guard would refuse."`
}

func (c *modelsPromote) Run(ctx limited, env *environment, engine *client.Client, m *api.Model) error {
	s, err := engine.Models.Transition(ctx, m.ID, api.Transition{
		Status: c.To, Actor: c.Actor, MetricsSnapshot: c.Metric, BypassRollbackGuard: c.BypassGuard,
	})
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(env.out, s)
	}
	fmt.Fprintf(env.out, "%s of the family %s was %s and is %s\n", m.Key, m.Family, s.PreviousStatus, s.NewStatus)
	if s.DemotedChampionID != "" {
		fmt.Fprintf(env.out, "%s was champion and is challenger\n", s.DemotedChampionID)
		if _, given := c.Metric["auc"]; !given && !c.BypassGuard && !heldOutAUC(m) {
			fmt.Fprintf(env.out, "note: %s has no AUC of held-out rows, so the rollback guard does not know whether it is worse\n", m.Key)
		}
	}
	for _, b := range s.Breaches {
		fmt.Fprintf(env.out, "the rollback guard was bypassed: %s is %v, over %v\n", b.Signal, b.Value, b.Threshold)
	}
	if c.To == "champion" && s.DemotedChampionID == "" {
		hintAtOtherFamily(ctx, env.out, engine, m)
	}
	return nil
}

// heldOutAUC reports whether a model has an AUC that is not of its training's own rows.
func heldOutAUC(m *api.Model) bool {
	metrics := api.MetricsOf(m.Metrics)
	_, known := metrics.Number("auc")
	return known && metrics["evaluation"] != "in_sample"
}

// hintAtOtherFamily is for a new champion that an experiment compared in another family, which the application asks.
func hintAtOtherFamily(ctx limited, w io.Writer, engine *client.Client, m *api.Model) {
	for x, err := range engine.Experiments.All(ctx) {
		if err != nil {
			return // the promotion is done, and the key may not read experiments
		}
		if x.Family != m.Family && x.StartedAt != 0 && slices.ContainsFunc(x.Challengers, func(c api.Challenger) bool { return c.ModelID == m.ID }) {
			fmt.Fprintf(w, "\nRequests to the family %s do not get %s as their champion, although the experiment %s compared it there. To change that:\n", x.Family, m.Key, x.Key)
			fmt.Fprintf(w, "  praetor models promote %s --to challenger\n  PUT /api/v1/algorithm-models/%[1]s {\"family\":%[2]q}\n  praetor models promote %[1]s\n", m.ID, x.Family)
			return
		}
	}
}
