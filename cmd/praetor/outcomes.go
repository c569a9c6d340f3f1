package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
	"github.com/praetor-engine/praetor/internal/importing"
)

type outcomesCommands struct {
	Import outcomesImport `cmd:"" help:"Record the outcomes in a file, as one import that can be undone."`
	Export outcomesExport `cmd:"" help:"Write all recorded outcomes to a file, as Parquet or as lines of JSON."`
	Undo   outcomesUndo   `cmd:"" help:"Take the outcomes of an import back, on every node."`
}

type outcomesImport struct {
	connection `embed:""`
	File       string `arg:"" type:"existingfile" help:"One outcome on each line, as POST /api/v1/respond takes it; - is standard input."`
	ImportID   string `placeholder:"NAME" help:"Name of the import, to undo it by; that of the file unless given. Needed to go on with an import that exists."`
}

// Run sends the file.
func (c *outcomesImport) Run(ctx context.Context, env *environment) error {
	unnamed := c.ImportID == ""
	if unnamed {
		if c.File == "-" {
			return errors.New("--import-id: outcomes from standard input need a name to undo them by")
		}
		base := filepath.Base(c.File)
		c.ImportID = strings.TrimSuffix(base, filepath.Ext(base))
	}
	engine, err := c.ProvideClient()
	if err != nil {
		return err
	}
	defer engine.Close()
	file := io.ReadCloser(os.Stdin)
	if c.File != "-" {
		if file, err = os.Open(c.File); err != nil {
			return err
		}
		defer file.Close()
	}
	sum, err := importing.Import{ID: c.ImportID, New: unnamed, Engine: engine, Within: c.within}.Send(ctx, file)
	if err != nil {
		return err
	}
	if err := c.print(env, &sum); err != nil {
		return err
	}
	if sum.Recorded > 0 && sum.Duplicates > 0 {
		fmt.Fprintf(env.err, "warning: lines without an idempotencyKey are known by their number. If you deleted or inserted lines since the first run, "+
			"some of these %d outcomes are there twice: undo the import, and send the file again\n", sum.Recorded)
	}
	if sum.Failed > 0 {
		return fmt.Errorf("%d outcomes were refused; before a second run, correct or empty their lines, and do not delete them", sum.Failed)
	}
	return nil
}

func (c *outcomesImport) print(env *environment, sum *importing.Summary) error {
	if c.JSON {
		return printJSON(env.out, sum)
	}
	for _, e := range sum.Errors {
		fmt.Fprintln(env.out, e)
	}
	_, err := fmt.Fprintf(env.out, "recorded %d outcomes (%d were there already) as import %s\n", sum.Recorded, sum.Duplicates, sum.ImportID)
	if err == nil && sum.Recorded > 0 {
		_, err = fmt.Fprintf(env.out, "undo with: praetor outcomes undo %s\n"+
			"a sorted file misleads models that learn from each outcome, until: praetor models train KEY\n", sum.ImportID)
	}
	return err
}

type outcomesUndo struct {
	connection `embed:""`
	ImportID   string `arg:"" help:"The import's name, as its outcomes have it."`
}

// Run undoes the whole import, in as many requests as that takes.
func (c *outcomesUndo) Run(ctx context.Context, env *environment) error {
	var all api.UndoneImport
	models := map[api.ModelName]bool{}
	for !all.Complete {
		one, err := c.undo(ctx)
		if client.HasStatus(err, http.StatusNotFound) && all.Outcomes > 0 {
			break // the request before took the last
		}
		if client.HasStatus(err, http.StatusNotFound) {
			return err
		}
		if err != nil {
			if all.Outcomes > 0 { // the next run does not repeat its warnings
				err = errors.Join(err, c.print(env, all))
			}
			return fmt.Errorf("%w\nThe undo may be partial: run it again to complete it", err)
		}
		all.ImportID, all.Complete = one.ImportID, one.Complete
		all.Outcomes += one.Outcomes
		all.DecisionsLost += one.DecisionsLost
		all.DecisionsWithOtherAnswers += one.DecisionsWithOtherAnswers
		for _, m := range one.ModelsToTrain {
			if !models[m] {
				models[m] = true
				all.ModelsToTrain = append(all.ModelsToTrain, m)
			}
		}
	}
	all.Complete = true
	return c.print(env, all)
}

func (c *outcomesUndo) print(env *environment, all api.UndoneImport) error {
	if c.JSON {
		return printJSON(env.out, all)
	}
	fmt.Fprintf(env.out, "took back %d outcomes of import %s\n", all.Outcomes, c.ImportID)
	for _, m := range all.ModelsToTrain {
		fmt.Fprintf(env.out, "%s learned from them: praetor models train %[1]s\n", m.Key)
	}
	if all.DecisionsLost > 0 {
		fmt.Fprintf(env.out, "WARNING: %d decisions now have no answer and get no silence, as their reward windows are over. Rates lack them until you send an outcome for each, also the refusals, without decisionId\n", all.DecisionsLost)
	}
	if all.DecisionsWithOtherAnswers > 0 {
		fmt.Fprintf(env.out, "WARNING: %d decisions have other answers, which came after this import and do not count. Rates lack them. "+
			"If another import brought them, undo that too and import it again. Send live answers again, without decisionId. See \"Undoing an import\" in docs/operations.md\n", all.DecisionsWithOtherAnswers)
	}
	return nil
}

func (c *outcomesUndo) undo(ctx context.Context) (api.UndoneImport, error) {
	engine, ctx, done, err := c.open(ctx, c.ProvideClient)
	if err != nil {
		return api.UndoneImport{}, err
	}
	defer done()
	return engine.UndoImport(ctx, c.ImportID)
}
