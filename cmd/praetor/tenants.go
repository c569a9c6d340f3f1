package main

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
)

type tenantsCommands struct {
	Create tenantsCreate `cmd:"" help:"Create a tenant."`
	List   tenantsList   `cmd:"" help:"List the tenants."`
	Delete tenantsDelete `cmd:"" help:"Delete a tenant with its models, keys and history."`
	Map    tenantsMap    `cmd:"" help:"Print the map by which a proxy finds the cell of an API key."`
	Move   tenantsMove   `cmd:"" help:"Move a tenant to another cluster while it is used."`
}

type tenantsCreate struct {
	target `embed:""`
	Name   string `arg:"" help:"The tenant's name."`
	ID     string `name:"id" help:"Its id; the engine chooses one otherwise."`
}

func (c *tenantsCreate) Run(ctx limited, env *environment, engine *client.Client) error {
	tenant, err := engine.Tenants.Create(ctx, c.ID, c.Name)
	if err != nil {
		return err
	}
	return c.print(env, tenant, "created tenant %s (%s)\n\nIts first key:\n  praetor keys create admin --role admin --tenant %s\n", tenant.ID, tenant.Name, tenant.ID)
}

type tenantsList struct {
	target `embed:""`
}

func (c *tenantsList) Run(ctx limited, env *environment, engine *client.Client) error {
	return printList(env.out, c.JSON, engine.Tenants.All(ctx), []string{"ID", "NAME", "CREATED", "MEMORY", "PLACE"}, func(t api.Tenant) []string {
		return []string{t.ID, t.Name, moment(t.CreatedAt), fmt.Sprintf("%d MiB", t.MemoryBytes>>20), cmp.Or(t.Place, "home")}
	})
}

type tenantsMap struct {
	target `embed:""`
	Cell   string   `arg:"" help:"What the proxy calls this cluster, such as its backend."`
	Tenant []string `placeholder:"ID" help:"Only this tenant; may be repeated."`
}

// Run prints what the keys of each tenant begin with. Those of the form prk_TENANT_K… share a
// line, also with keys that are still to be made; others have one each.
func (c *tenantsMap) Run(ctx limited, env *environment, engine *client.Client) error {
	if c.Tenant == nil {
		for t, err := range engine.Tenants.All(ctx) {
			if err != nil {
				return err
			}
			c.Tenant = append(c.Tenant, t.ID)
		}
	}
	cells := map[string]string{}
	var lines strings.Builder
	for _, id := range c.Tenant {
		all, err := c.keysBegin(ctx, id)
		if err != nil {
			return err
		}
		for _, beginning := range all {
			cells[beginning] = c.Cell
			fmt.Fprintln(&lines, beginning, c.Cell)
		}
	}
	return c.print(env, cells, "%s", &lines)
}

// keysBegin returns what the keys of a tenant begin with, and those of no other.
func (t *target) keysBegin(ctx context.Context, tenant string) ([]string, error) {
	engine, err := t.operatorFor(tenant)
	if err != nil {
		return nil, err
	}
	defer engine.Close()
	own := "prk_" + tenant + "_K"
	all := []string{own}
	for k, err := range engine.Keys.All(ctx) {
		if err != nil {
			return nil, err
		}
		if !strings.HasPrefix(k.Prefix, own) {
			all = append(all, k.Prefix)
		}
	}
	return all, nil
}

type tenantsDelete struct {
	target `embed:""`
	ID     string `arg:"" help:"The tenant's id."`
	Yes    bool   `help:"Confirm it: nothing of the tenant can be brought back."`
}

func (c *tenantsDelete) Run(ctx context.Context, env *environment) error {
	if !c.Yes {
		return fmt.Errorf("this deletes tenant %s with its models, keys and history for good; add --yes to do it", c.ID)
	}
	engine, ctx, done, err := c.open(ctx, c.operator)
	if err != nil {
		return err
	}
	defer done()
	if err := engine.Tenants.Delete(ctx, c.ID); err != nil {
		return err
	}
	return printDone(env, c.JSON, "deleted", "tenant", c.ID)
}

// printDone says that something is gone.
func printDone(env *environment, asJSON bool, done, what, id string) error {
	if asJSON {
		return printJSON(env.out, doneWith(id, done))
	}
	_, err := fmt.Fprintln(env.out, done, what, id)
	return err
}

// doneWith is the same for --json.
func doneWith(id, done string) any { return map[string]string{"id": id, "status": done} }
