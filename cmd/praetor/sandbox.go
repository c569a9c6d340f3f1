package main

import (
	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
)

type sandboxCommands struct {
	Create sandboxCreate `cmd:"" help:"Make an empty tenant to try things out in; it is deleted after a day."`
	List   sandboxList   `cmd:"" help:"List the sandboxes of the tenant."`
	Delete sandboxDelete `cmd:"" help:"Delete a sandbox with all that it has."`
}

type sandboxCreate struct {
	connection `embed:""`
}

func (c *sandboxCreate) Run(ctx limited, env *environment, engine *client.Client) error {
	s, err := engine.Tenants.CreateSandbox(ctx)
	if err != nil {
		return err
	}
	return c.print(env, s, "created sandbox %s, deleted at %s\n\n  export PRAETOR_KEY=%s\n", s.TenantID, moment(s.ExpiresAt), s.Key)
}

type sandboxList struct {
	connection `embed:""`
}

func (c *sandboxList) Run(ctx limited, env *environment, engine *client.Client) error {
	return printList(env.out, c.JSON, engine.Tenants.Sandboxes(ctx), []string{"ID", "CREATED", "DELETED AT"}, func(t api.Tenant) []string {
		return []string{t.ID, moment(t.CreatedAt), moment(t.ExpiresAt)}
	})
}

type sandboxDelete struct {
	connection `embed:""`
	ID         string `arg:"" help:"The sandbox's tenant id."`
}

func (c *sandboxDelete) Run(ctx limited, env *environment, engine *client.Client) error {
	if err := engine.Tenants.DeleteSandbox(ctx, c.ID); err != nil {
		return err
	}
	return printDone(env, c.JSON, "deleted", "sandbox", c.ID)
}
