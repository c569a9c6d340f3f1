package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
	"github.com/praetor-engine/praetor/internal/historyfile"
)

type outcomesExport struct {
	connection `embed:""`
	File       string `arg:"" type:"path" help:"The file to write: Parquet where its name ends in .parquet, else one JSON object on each line."`
}

// Run writes the history as it is at the beginning, the newest outcome first.
func (c *outcomesExport) Run(ctx context.Context, env *environment) error {
	engine, err := c.ProvideClient()
	if err != nil {
		return err
	}
	defer engine.Close()
	if strings.HasSuffix(strings.ToLower(c.File), ".csv") {
		fmt.Fprintf(env.err, "warning: %s gets lines of JSON, not CSV; for a table, use a name that ends in .parquet\n", c.File)
	}
	var n int
	err = exportFile(env, c.File, func(w io.Writer) (err error) {
		out := historyfile.NewWriter(w, strings.HasSuffix(c.File, ".parquet"))
		n, err = c.copy(ctx, engine, out)
		return errors.Join(err, out.Close())
	})
	if err != nil {
		return fmt.Errorf("after %d outcomes: %w", n, err)
	}
	return c.print(env, map[string]any{"outcomes": n, "file": c.File}, "wrote %d outcomes to %s\n", n, c.File)
}

// copy writes all pages and returns how many outcomes they had.
func (c *outcomesExport) copy(ctx context.Context, engine *client.Client, out historyfile.Writer) (n int, err error) {
	for lo := (client.ListOptions{Limit: 100}); ; {
		page, err := c.page(ctx, engine, lo)
		if err != nil {
			return n, err
		}
		if err := out.Write(page.Data); err != nil {
			return n, err
		}
		n += len(page.Data)
		if !page.Pagination.HasMore {
			return n, nil
		}
		lo.Cursor = page.Pagination.Cursor
	}
}

func (c *outcomesExport) page(ctx context.Context, engine *client.Client, lo client.ListOptions) (api.Page[api.Interaction], error) {
	ctx, cancel := c.within(ctx)
	defer cancel()
	return engine.Interactions(ctx, lo)
}
