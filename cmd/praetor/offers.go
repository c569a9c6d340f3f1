package main

import (
	"fmt"
	"strconv"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
)

type offersCommand struct {
	connection `embed:""`
	Days       int    `default:"7" help:"How many days, at most 92 (${default})."`
	Channel    string `placeholder:"ID" help:"The outcomes of one channel alone."`
	Category   string `placeholder:"ID" help:"The outcomes of one category alone."`
	Order      string `default:"best" enum:"best,worst,responses,name" help:"What comes first: ${enum} (${default})."`
	Limit      int    `default:"20" help:"How many offers, at most 100 (${default})."`
}

func (c *offersCommand) Run(ctx limited, env *environment, engine *client.Client) error {
	r, err := engine.Offers(ctx, client.OfferQuery{
		Days: c.Days, ChannelID: c.Channel, CategoryID: c.Category, Order: c.Order, ListOptions: client.ListOptions{Limit: c.Limit},
	})
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(env.out, r)
	}
	fmt.Fprintf(env.out, "%s to %s: %d positives of %d contacts (%d responses, %d impressions), a rate of %s (%d days before: %s)\n\n",
		r.From, r.To, r.Total.Positives, contacts(r.Total), r.Total.Responses, r.Total.Impressions, figure(r.Total.Rate), c.Days, figure(r.Previous.Rate))
	if n := r.Total.Awaited; n > 0 {
		fmt.Fprintf(env.out, "Positives take time: the rates leave out %d contacts, whose positives are still to come.\n\n", n)
	}
	if d := r.Total.Doubts; d != nil && d.UnjoinedPositives > r.Total.Positives/20 {
		fmt.Fprintf(env.out, "warning: %d positives have no decisionId. If rankings led to them, these count as refusals too, for rates and for models; send the decisionId\n\n", d.UnjoinedPositives)
	}
	if d := r.Total.Doubts; d != nil && *d != (api.OfferDoubts{UnjoinedPositives: d.UnjoinedPositives}) {
		fmt.Fprintf(env.out, "warning: %d positives without a decisionId may count twice, %d negatives and %d positives are not counted, %d impressions seem repeated\n\n",
			d.RepeatedPositives, d.UncountedNegatives, d.UncountedPositives, d.RepeatedImpressions)
	}
	if r.DecisionsLostAt != 0 {
		fmt.Fprintf(env.out, "warning: a node lost its pending decisions at %s, or has been away since. Their positives count without their silence, so the rates of that day can be too high\n\n", r.DecisionsLostAt)
	}
	var rows [][]string
	for _, o := range r.Data {
		rows = append(rows, []string{
			o.OfferID, o.Name, o.CategoryID, strconv.FormatUint(o.Impressions, 10), strconv.FormatUint(o.Responses, 10), strconv.FormatUint(contacts(o.OfferFigures), 10), strconv.FormatUint(o.Positives, 10),
			figure(o.Rate), figure(&o.CILower) + " to " + figure(&o.CIUpper), figure(o.Previous.Rate),
		})
	}
	err = printTable(env.out, []string{"OFFER", "NAME", "CATEGORY", "IMPRESSIONS", "RESPONSES", "CONTACTS", "POSITIVES", "RATE", "95 %", "BEFORE"}, rows)
	if r.Pagination.HasMore {
		fmt.Fprintf(env.out, "\n%d of %d offers; --limit shows more\n", len(r.Data), r.Pagination.Total)
	}
	return err
}

// contacts returns what the rate is of, also from an older node, which does not send it.
func contacts(f api.OfferFigures) uint64 { return max(f.Contacts, f.Impressions, f.Responses) }
