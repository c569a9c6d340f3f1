package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
)

type keysCommands struct {
	Create keysCreate `cmd:"" help:"Create a key; it is shown this once."`
	List   keysList   `cmd:"" help:"List the keys, without their secrets."`
	Revoke keysRevoke `cmd:"" help:"Revoke a key at once, and show the keys and webhooks that it made: they go on."`
	Made   keysMade   `cmd:"" help:"List the keys and webhooks that a key made, also a revoked one."`
}

type whoamiCommand struct {
	connection `embed:""`
}

func (c *whoamiCommand) Run(ctx limited, env *environment, engine *client.Client) error {
	me, err := engine.Me(ctx)
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(env.out, me)
	}
	tenant := "no tenant"
	if me.TenantID != nil && me.TenantName != nil {
		tenant = *me.TenantName + " (" + *me.TenantID + ")"
	}
	if me.Sandbox {
		tenant += ", a sandbox"
	}
	fmt.Fprintf(env.out, "%s with the role %s in %s, expires %s\nnode %s, version %s\n", me.KeyName, me.Role, tenant, moment(me.ExpiresAt), me.Node, me.Version)
	if limited := slices.Concat(me.Families, me.Optimizations); len(limited) > 0 {
		fmt.Fprintf(env.out, "limited to %s\n", strings.Join(limited, ", "))
	}
	return nil
}

type keysCreate struct {
	connection   `embed:""`
	Name         string        `arg:"" help:"What the key is for."`
	Role         string        `required:"" enum:"admin,editor,viewer,service" help:"What it may do: ${enum}. Applications get service: it scores and records outcomes, and reads nothing."`
	Family       []string      `placeholder:"NAME" help:"Limit it to the models of this family; may be repeated. Its rankings have no interactionFeatures."`
	Optimization []string      `placeholder:"ID" help:"Limit it to this optimization; may be repeated."`
	ExpiresIn    time.Duration `placeholder:"720h" help:"When it ends; at the latest with the key that makes it."`
}

func (c *keysCreate) Run(ctx limited, env *environment, engine *client.Client) error {
	wanted := api.NewKey{Name: c.Name, Role: c.Role, Families: c.Family, Optimizations: c.Optimization}
	if c.ExpiresIn != 0 {
		if c.ExpiresIn < 0 {
			return fmt.Errorf("--expires-in: must be a time from now on, got %s", c.ExpiresIn)
		}
		wanted.ExpiresAt = time.Now().UTC().Add(c.ExpiresIn).Truncate(time.Second)
	}
	key, err := engine.Keys.Create(ctx, wanted)
	if err != nil {
		return err
	}
	return c.print(env, key, "created %s key %s (%s), expires %s\n\n  %s\n\nThe engine keeps only a hash of it: this is the one time it is shown.\n",
		key.Role, key.ID, key.Name, moment(key.ExpiresAt), key.Secret)
}

type keysList struct {
	connection `embed:""`
}

func (c *keysList) Run(ctx limited, env *environment, engine *client.Client) error {
	titles := []string{"ID", "NAME", "ROLE", "STARTS WITH", "CREATED", "EXPIRES", "LIMITED TO"}
	return printList(env.out, c.JSON, engine.Keys.All(ctx), titles, func(k api.Key) []string {
		return []string{k.ID, k.Name, k.Role, k.Prefix, moment(k.CreatedAt), moment(k.ExpiresAt), strings.Join(slices.Concat(k.Families, k.Optimizations), ", ")}
	})
}

type keysRevoke struct {
	connection `embed:""`
	ID         string `arg:"" help:"The key's id, as keys list shows it."`
}

func (c *keysRevoke) Run(ctx limited, env *environment, engine *client.Client) error {
	if err := engine.Keys.Revoke(ctx, c.ID); err != nil {
		return err
	}
	made, err := engine.Keys.Made(ctx, c.ID)
	if err != nil { // as when a key revokes itself
		fmt.Fprintf(env.err, "The keys and webhooks that it made go on, and could not be listed: %v\nList them with: praetor keys made %s\n", err, c.ID)
		return printDone(env, c.JSON, "revoked", "key", c.ID)
	}
	if c.JSON {
		return printJSON(env.out, map[string]any{"id": c.ID, "status": "revoked", "made": made})
	}
	fmt.Fprintln(env.out, "revoked key", c.ID)
	return printMade(env.out, made)
}

type keysMade struct {
	connection `embed:""`
	ID         string `arg:"" help:"The key's id."`
}

func (c *keysMade) Run(ctx limited, env *environment, engine *client.Client) error {
	made, err := engine.Keys.Made(ctx, c.ID)
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(env.out, made)
	}
	return printMade(env.out, made)
}

func printMade(out io.Writer, made api.MadeByKey) error {
	if !made.Complete {
		fmt.Fprintln(out, "There may be more than is shown here: look through praetor keys list and praetor webhooks list.")
	}
	var rows [][]string
	add := func(kind string, all []api.Made) {
		for _, m := range all {
			rows = append(rows, []string{kind, m.ID, m.Name, m.Action, m.KeyID, moment(m.At)})
		}
	}
	add("key", made.Keys)
	add("webhook", made.Webhooks)
	if len(rows) == 0 {
		_, err := fmt.Fprintln(out, "The audit log shows no key and no webhook that it left behind.")
		return err
	}
	fmt.Fprintln(out, "These go back to the key, and go on without it. End them with praetor keys revoke and praetor webhooks delete.")
	return printTable(out, []string{"TYPE", "ID", "NAME", "ACTION", "BY KEY", "AT"}, rows)
}
