// Package importing sends a file of outcomes to an engine, as one import that can be repeated and
// undone. It works from outside, with the client. Its tests are those of the command.
package importing

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
)

// What one request has at most. The engine takes bodies of 1 MiB by default. The bytes are those
// of the lines: an outcome is sent with its key and its import, and some characters are escaped.
const (
	importBatch = 500
	importBytes = 800_000
)

// Summary says what became of the lines.
type Summary struct {
	ImportID   string   `json:"importId"`
	Recorded   int      `json:"recorded"`
	Duplicates int      `json:"duplicates"` // recorded by an earlier run
	Failed     int      `json:"failed"`
	Errors     []string `json:"errors"` // the first ones
}

// maxShownErrors bounds the errors that are printed.
const maxShownErrors = 10

// Import is one run of an import.
type Import struct {
	ID     string // the name to undo it by
	New    bool   // nobody chose the name, so an import that has it may be of another file
	Engine *client.Client
	Within func(context.Context) (context.Context, context.CancelFunc) // limits the time of a call
}

// Send records the outcomes of a file. One without an idempotency key gets one of the import and
// its place, so that a second run counts nothing twice.
func (c Import) Send(ctx context.Context, in io.Reader) (Summary, error) {
	sum := Summary{ImportID: c.ID, Errors: []string{}}
	if err := c.checkRepeatable(ctx); err != nil {
		return sum, err
	}
	c.New = false // from here on the name is its own
	switch err := c.send(ctx, in, &sum); {
	case err == nil, errors.Is(err, errNotRepeatable):
		return sum, err
	case errors.Is(err, errUnreadable):
		return sum, fmt.Errorf("after %d outcomes: %w", sum.Recorded+sum.Duplicates, err)
	case errors.Is(err, errNameTaken):
		return sum, fmt.Errorf("import %s: %w", c.ID, err)
	default:
		return sum, fmt.Errorf("after %d outcomes: %w; run it again with --import-id %s to go on", sum.Recorded+sum.Duplicates, err, c.ID)
	}
}

var errNotRepeatable = errors.New("a second run could count its outcomes twice, so nothing was recorded")

// checkRepeatable refuses an import that exists and whose idempotency keys are forgotten.
func (c Import) checkRepeatable(ctx context.Context) error {
	call, cancel := c.Within(ctx)
	defer cancel()
	found, err := c.Engine.Import(call, c.ID)
	if client.HasStatus(err, http.StatusNotFound) || client.HasStatus(err, http.StatusMethodNotAllowed) {
		return nil // a new import, or an engine that is too old to say
	}
	if err == nil && !found.Repeatable {
		return fmt.Errorf("import %s exists, and %w; give another file its own --import-id, or first run: praetor outcomes undo %[1]s", c.ID, errNotRepeatable)
	}
	if err == nil && c.New {
		return fmt.Errorf("import %s exists, so nothing was recorded; give another file its own --import-id, or go on with the same file by --import-id %[1]s", c.ID)
	}
	return err
}

var errNameTaken = errors.New("another file was imported under this name, so nothing was recorded; give this one its own with --import-id, or undo the other")

// send records the outcomes of all lines. The first goes alone: it shows whether the import's name
// is that of another file.
func (c Import) send(ctx context.Context, in io.Reader, sum *Summary) error {
	name := sha256.Sum256([]byte(c.ID)) // a bound on the length
	prefix := "import:" + hex.EncodeToString(name[:8]) + ":"
	file, err := newPieces(in)
	if err != nil {
		return err
	}
	var batch []api.Outcome
	var places []place
	first, size := true, 0
	flush := func() error {
		if len(batch) == 0 {
			return nil
		}
		if sum.Duplicates > 0 && sum.Recorded == 0 { // other outcomes may evict the keys of the first run meanwhile
			if err := c.checkRepeatable(ctx); err != nil {
				return err
			}
		}
		err := c.record(ctx, batch, places, first && strings.HasPrefix(batch[0].IdempotencyKey, prefix), sum)
		batch, places, first, size = batch[:0], places[:0], false, 0
		return err
	}
	for file.Scan() {
		line := file.Bytes()
		o, err := decode(line)
		if err != nil {
			sum.refuse(file.at, err.Error())
			continue
		}
		o.ImportID = c.ID
		if o.IdempotencyKey == "" {
			o.IdempotencyKey = prefix + file.at.key()
		}
		if size+len(line) > importBytes {
			if err := flush(); err != nil {
				return err
			}
		}
		batch, places, size = append(batch, o), append(places, file.at), size+len(line)
		if first || len(batch) == importBatch {
			if err := flush(); err != nil {
				return err
			}
		}
	}
	if err := file.Err(); err != nil {
		return err
	}
	return flush()
}

// record sends the outcomes of these lines; in halves, if the engine finds the body too large.
// probe: a key that was used for another outcome shows that the import's name is taken.
func (c Import) record(ctx context.Context, batch []api.Outcome, lines []place, probe bool, sum *Summary) error {
	call, cancel := c.Within(ctx)
	defer cancel()
	done, err := c.Engine.RespondBulk(call, batch)
	if half := len(batch) / 2; half > 0 && client.HasStatus(err, http.StatusRequestEntityTooLarge) {
		if err := c.record(ctx, batch[:half], lines[:half], probe, sum); err != nil {
			return err
		}
		return c.record(ctx, batch[half:], lines[half:], probe, sum)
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

func (s *Summary) refuse(at place, message string) {
	if s.Failed++; len(s.Errors) < maxShownErrors {
		s.Errors = append(s.Errors, fmt.Sprintf("%s: %s", at, message))
	}
}
