package main

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
	"github.com/praetor-engine/praetor/internal/demo"
)

// The shop has what the console is to show, and is made once.
func TestShop(t *testing.T) {
	ctx := t.Context()
	c, url, key := runningEngine(t)
	// An editor may not promote. Half a shop would stay, and nobody could complete it.
	editor, err := c.Keys.Create(ctx, api.NewKey{Name: "editor", Role: "editor"})
	if err != nil {
		t.Fatal(err)
	}
	if err := demo.Shop(ctx, url, editor.Secret); err == nil {
		t.Error("an editor's key was not refused")
	}
	if err := demo.Shop(ctx, url, key); err != nil {
		t.Fatal(err)
	}
	offers, err := c.Offers(ctx, client.OfferQuery{Days: 14})
	if err != nil || offers.Total.Responses < 2000 || offers.Previous.Responses < 1900 || len(offers.Data) != 9 {
		t.Errorf("offers: %+v, %v, want two weeks of nine, and the two before", offers.Total, err)
	}
	family, err := c.Families.Get(ctx, "Shop offers")
	if err != nil || family.Champion == nil || family.Champion.Key != "shop-logistic" || len(family.Members) != 3 {
		t.Errorf("the family is %+v, %v, want the logistic model as its champion", family, err)
	}
	var experiments []api.Experiment
	for x, err := range c.Experiments.All(ctx) {
		if err != nil {
			t.Fatal(err)
		}
		experiments = append(experiments, x)
	}
	if len(experiments) != 2 || experiments[0].Status != "active" || experiments[1].Status != "completed" {
		t.Fatalf("experiments: %+v, want one under way and one that is over", experiments)
	}
	for i, conclusive := range []bool{false, true} {
		r, err := c.Experiments.Results(ctx, experiments[i].ID, client.ByDay())
		if err != nil || len(r.Variants) != 2 || r.Variants[1].Anytime.Conclusive != conclusive || len(r.Days) < 6 || r.SRM.Warning {
			t.Errorf("%s: %+v, %v, want conclusive %v", experiments[i].Key, r, err, conclusive)
		}
	}
	pages, err := c.Optimizations.List(ctx, client.OptimizationsQuery{})
	if err != nil || pages.Total != 1 || pages.Optimizations[0].ModelStatus != "trained" {
		t.Errorf("optimizations: %+v, %v, want one that is trained", pages, err)
	}
	if err := demo.Shop(ctx, url, key); err != nil {
		t.Errorf("a second time: %v", err)
	}
	again, err := c.Offers(ctx, client.OfferQuery{Days: 14})
	if err != nil || again.Total.Responses != offers.Total.Responses {
		t.Errorf("a second time: %d responses, %v, want %d as before", again.Total.Responses, err, offers.Total.Responses)
	}
	if err := demo.Run(ctx, demo.Options{URL: url, Key: key, Seed: 1, Visitors: 500, Out: io.Discard}); err != nil {
		t.Errorf("the market next to the shop: %v", err)
	}
}

// runningEngine starts an engine that ends with the test. The client has its admin's key.
func runningEngine(t *testing.T) (c *client.Client, url, key string) {
	t.Helper()
	url, key, stop, err := startEngine(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := stop(); err != nil {
			t.Error(err)
		}
	})
	if c, err = client.New(client.DefaultConfig(url, key)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c, url, key
}

// The demo's outcomes are made up, and many name no model: all models of the tenant would learn them.
func TestTheDemoTeachesNoRealModel(t *testing.T) {
	ctx := t.Context()
	c, url, key := runningEngine(t)
	if _, err := c.Models.Create(ctx, api.NewModel{Key: "real", Name: "Real", ModelType: "thompson_bandit"}); err != nil {
		t.Fatal(err)
	}
	for name, err := range map[string]error{
		"shop":   demo.Shop(ctx, url, key),
		"market": demo.Run(ctx, demo.Options{URL: url, Key: key, Seed: 1, Visitors: 2000, Out: io.Discard}),
	} {
		if err == nil || !strings.Contains(err.Error(), `"real"`) || !strings.Contains(err.Error(), "praetor sandbox create") {
			t.Errorf("%s: got %v, want a refusal that names the model and the way out", name, err)
		}
	}
	if offers, err := c.Offers(ctx, client.OfferQuery{Days: 14}); err != nil || offers.Total.Responses != 0 {
		t.Errorf("got %d responses, %v, want none", offers.Total.Responses, err)
	}
}
