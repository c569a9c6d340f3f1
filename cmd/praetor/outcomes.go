package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
)

type outcomesCommands struct {
	Import outcomesImport `cmd:"" help:"Record the outcomes in a file, as one import that can be undone."`
	Export outcomesExport `cmd:"" help:"Write all recorded outcomes to a file, as Parquet or as lines of JSON."`
	Undo   outcomesUndo   `cmd:"" help:"Take the outcomes of an import back, on every node."`
}

type outcomesImport struct {
	connection `embed:""`
	File       string `arg:"" type:"existingfile" help:"One outcome on each line, as POST /api/v1/respond takes it; - is standard input."`
	ImportID   string `placeholder:"NAME" help:"Name of the import, to undo it by; that of the file unless given."`
}

// What one request has at most. The engine takes bodies of 1 MiB by default. The bytes are those
// of the lines: an outcome is sent with its key and its import, and some characters are escaped.
const (
	importBatch = 500
	importBytes = 800_000
)

// importSummary is what the command prints.
type importSummary struct {
	ImportID   string   `json:"importId"`
	Recorded   int      `json:"recorded"`
	Duplicates int      `json:"duplicates"` // recorded by an earlier run
	Failed     int      `json:"failed"`
	Errors     []string `json:"errors"` // the first ones
}

// maxShownErrors bounds the errors that are printed.
const maxShownErrors = 10

// Run sends the file. An outcome without an idempotency key gets one of the import and its
// line, so that a second run counts nothing twice.
func (c *outcomesImport) Run(ctx context.Context, env *environment) error {
	if c.ImportID == "" {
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
	if err := c.checkRepeatable(ctx, engine); err != nil {
		return err
	}
	file := io.ReadCloser(os.Stdin)
	if c.File != "-" {
		if file, err = os.Open(c.File); err != nil {
			return err
		}
		defer file.Close()
	}
	sum := importSummary{ImportID: c.ImportID, Errors: []string{}}
	if err := c.send(ctx, engine, file, &sum); errors.Is(err, errNameTaken) {
		return fmt.Errorf("import %s: %w", c.ImportID, err)
	} else if errors.Is(err, errNotRepeatable) {
		return err
	} else if err != nil {
		return fmt.Errorf("after %d outcomes: %w; run it again to go on", sum.Recorded+sum.Duplicates, err)
	}
	if err := c.print(env, &sum); err != nil {
		return err
	}
	if sum.Failed > 0 {
		return fmt.Errorf("%d outcomes were refused", sum.Failed)
	}
	return nil
}

var errNotRepeatable = errors.New("a second run could count its outcomes twice, so nothing was recorded")

// checkRepeatable refuses an import that exists and whose idempotency keys are forgotten.
func (c *outcomesImport) checkRepeatable(ctx context.Context, engine *client.Client) error {
	found, err := engine.Import(c.ProvideLimited(ctx), c.ImportID)
	if hasStatus(err, http.StatusNotFound) || hasStatus(err, http.StatusMethodNotAllowed) {
		return nil // a new import, or an engine that is too old to say
	}
	if err == nil && !found.Repeatable {
		return fmt.Errorf("import %s exists, and %w; give another file its own --import-id, or first run: praetor outcomes undo %[1]s", c.ImportID, errNotRepeatable)
	}
	return err
}

func (c *outcomesImport) print(env *environment, sum *importSummary) error {
	if c.JSON {
		return printJSON(env.out, sum)
	}
	for _, e := range sum.Errors {
		fmt.Fprintln(env.out, e)
	}
	_, err := fmt.Fprintf(env.out, "recorded %d outcomes (%d were there already) as import %s\nundo with: praetor outcomes undo %[3]s\n", sum.Recorded, sum.Duplicates, sum.ImportID)
	return err
}

var errNameTaken = errors.New("another file was imported under this name, so nothing was recorded; give this one its own with --import-id, or undo the other")

// send records the outcomes of all lines. The first goes alone: it shows whether the import's name
// is that of another file.
func (c *outcomesImport) send(ctx context.Context, engine *client.Client, in io.Reader, sum *importSummary) error {
	name := sha256.Sum256([]byte(c.ImportID)) // a bound on the length
	prefix := "import:" + hex.EncodeToString(name[:8]) + ":"
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, 1<<20)
	var batch []api.Outcome
	var numbers []int
	first, size := true, 0
	flush := func() error {
		if len(batch) == 0 {
			return nil
		}
		if sum.Duplicates > 0 && sum.Recorded == 0 { // other outcomes may evict the keys of the first run meanwhile
			if err := c.checkRepeatable(ctx, engine); err != nil {
				return err
			}
		}
		err := c.record(ctx, engine, batch, numbers, first && strings.HasPrefix(batch[0].IdempotencyKey, prefix), sum)
		batch, numbers, first, size = batch[:0], numbers[:0], false, 0
		return err
	}
	for number := 1; lines.Scan(); number++ {
		line := bytes.TrimSpace(bytes.TrimPrefix(lines.Bytes(), []byte("\ufeff"))) // Windows begins files with a byte order mark
		if len(line) == 0 {
			continue
		}
		o := api.Outcome{}
		decoder := json.NewDecoder(bytes.NewReader(line))
		decoder.DisallowUnknownFields()
		if err := decoder.Decode(&o); err != nil {
			sum.refuse(number, err.Error())
			continue
		}
		o.ImportID = c.ImportID
		if o.IdempotencyKey == "" {
			o.IdempotencyKey = prefix + strconv.Itoa(number)
		}
		if size+len(line) > importBytes {
			if err := flush(); err != nil {
				return err
			}
		}
		batch, numbers, size = append(batch, o), append(numbers, number), size+len(line)
		if first || len(batch) == importBatch {
			if err := flush(); err != nil {
				return err
			}
		}
	}
	if err := lines.Err(); err != nil {
		return err
	}
	return flush()
}

// record sends the outcomes of these lines; in halves, if the engine finds the body too large.
// probe: a key that was used for another outcome shows that the import's name is taken.
func (c *outcomesImport) record(ctx context.Context, engine *client.Client, batch []api.Outcome, lines []int, probe bool, sum *importSummary) error {
	call, cancel := c.within(ctx)
	defer cancel()
	done, err := engine.RespondBulk(call, batch)
	if half := len(batch) / 2; half > 0 && hasStatus(err, http.StatusRequestEntityTooLarge) {
		if err := c.record(ctx, engine, batch[:half], lines[:half], probe, sum); err != nil {
			return err
		}
		return c.record(ctx, engine, batch[half:], lines[half:], probe, sum)
	}
	if err != nil {
		return err
	}
	sum.Recorded += done.Succeeded
	sum.Duplicates += done.Duplicates
	for _, e := range done.Errors {
		if probe && e.Error.Reason == "idempotency_key_reused" {
			return errNameTaken
		}
		sum.refuse(lines[e.Index], e.Error.Message)
	}
	return nil
}

func (s *importSummary) refuse(line int, message string) {
	if s.Failed++; len(s.Errors) < maxShownErrors {
		s.Errors = append(s.Errors, fmt.Sprintf("line %d: %s", line, message))
	}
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
		if hasStatus(err, http.StatusNotFound) && all.Outcomes > 0 {
			break // the request before took the last
		}
		if err != nil {
			return err
		}
		all.ImportID, all.Complete = one.ImportID, one.Complete
		all.Outcomes += one.Outcomes
		for _, m := range one.ModelsToTrain {
			if !models[m] {
				models[m] = true
				all.ModelsToTrain = append(all.ModelsToTrain, m)
			}
		}
	}
	if all.Complete = true; c.JSON {
		return printJSON(env.out, all)
	}
	fmt.Fprintf(env.out, "took back %d outcomes of import %s\n", all.Outcomes, c.ImportID)
	for _, m := range all.ModelsToTrain {
		fmt.Fprintf(env.out, "%s learned from them: praetor models train %[1]s\n", m.Key)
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
