// Package lakes writes the history and the decisions into the cluster's lake: Parquet files for
// other tools, in a directory or a bucket. docs/lake.md describes them.
//
// The leader writes the history. A file has a tenant's outcomes of a day from a place in the
// log on, and is named by that place. While it is small, it is written again with what came
// since: readers see the old one or the new one, whole. When it is large, or a day old, the
// tenant's position in the replicated state (package part/lake) moves to its end, and the next
// file begins there. So a new leader writes the same files, and each outcome is in one.
//
// Two leaders never write at a time: one that stepped down writes no longer than
// lakefile.PutTime, and a new one waits longer than that before it begins.
//
// Every node writes the decisions that it logged itself.
package lakes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"sync/atomic"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/decisionlog"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/lakefile"
	"github.com/praetor-engine/praetor/internal/objectstore"
	"github.com/praetor-engine/praetor/internal/part/lake"
)

// Config says where the lake is.
type Config struct {
	// Location is a directory or a bucket; empty: this node writes none. Off ends the lake
	// that the cluster has.
	Location string
	Every    time.Duration // between two writings
	Days     int           // how long the lake has an outcome or a decision; 0: for ever
	Limits   lakefile.Limits
	// RemoveAfter is how long removals are gathered: the files are read once for all.
	RemoveAfter time.Duration
	// Succession is how long a new leader of several nodes waits: the one before it may still
	// be writing a file.
	Succession time.Duration
}

// Off as the location ends the lake: nothing waits for it any more, and it stays as it is.
const Off = "off"

// DefaultConfig is without a lake.
func DefaultConfig() Config {
	return Config{Every: 5 * time.Minute, Limits: lakefile.DefaultLimits(), RemoveAfter: time.Hour, Succession: lakefile.PutTime + time.Minute}
}

// Validate names every problem.
func (c *Config) Validate() error {
	if c.Every <= 0 || c.Days < 0 || c.RemoveAfter <= 0 || c.Limits.Rows < 1 || c.Limits.Bytes < 1 {
		return fmt.Errorf("engine: the lake: Every, RemoveAfter and Limits must be above 0, Days at least 0, got %+v", *c)
	}
	return nil
}

// Lakes is the use case on one node.
type Lakes struct {
	*core.Core
	config    Config
	store     objectstore.Store // nil: none
	decisions *decisionlog.Log
	maxDrop   float64 // the largest share of a tenant's files that fewer days may drop at once

	failures, rows atomic.Uint64
	repaired       atomic.Uint64
	failing        atomic.Bool  // the last writing of the history failed
	unremoved      atomic.Bool  // the last attempt of a removal or of a daily task failed
	unshipped      atomic.Bool  // the last writing of this node's decisions failed
	dropWaits      atomic.Bool  // fewer days wait for a higher maxDrop
	found          atomic.Value // the id of the lake that this node has found at the location
}

// Stats are a node's figures since its start.
type Stats struct {
	Failing  bool   `metric:"lake_failing" help:"1 when this node's last writing into the lake failed: of its decisions, or as the leader of the history, a removal or the daily comparison."`
	Failures uint64 `metric:"lake_failures_total" help:"Writings into the lake that failed."`
	Rows     uint64 `metric:"lake_rows_total" help:"Interactions and decisions that this node wrote into the lake; those of files that were written again too."`
	Repaired uint64 `metric:"lake_repaired_rows_total" help:"Interactions that this node found missing or duplicated in the lake, and repaired."`
}

// Stats returns them.
func (l *Lakes) Stats() Stats {
	return Stats{Failing: (l.failing.Load() || l.unremoved.Load()) && l.Leads() || l.unshipped.Load() && l.state().ID != "", Failures: l.failures.Load(), Rows: l.rows.Load(), Repaired: l.repaired.Load()}
}

// DropWaits reports whether this node leads, and its Days wait since they would drop too much.
func (l *Lakes) DropWaits() bool { return l.dropWaits.Load() && l.Leads() }

// Open returns the store of a configuration, nil without one.
func Open(c *Config) (objectstore.Store, error) {
	if c.Location == "" || c.Location == Off {
		return nil, nil
	}
	store, err := objectstore.OpenShared(c.Location)
	if err != nil {
		return nil, fmt.Errorf("--lake: %w", err)
	}
	return store, nil
}

// New returns what writes a node's part of the lake.
func New(on *core.Core, config Config, store objectstore.Store, decisions *decisionlog.Log, maxDrop float64) *Lakes {
	if on.Memory.Limit > 0 { // a file is made in memory, and its rows may not compress
		config.Limits.Bytes = min(config.Limits.Bytes, int(on.Memory.Limit/16)+1)
	}
	return &Lakes{Core: on, config: config, store: store, decisions: decisions, maxDrop: maxDrop}
}

// state is what the cluster knows of the lake.
func (l *Lakes) state() *lake.State { return core.Part[*lake.Lake](l.Core).State() }

// markerName is the file that says whose lake it is.
const markerName = "lake.json"

type marker struct {
	ID     string `json:"id"`
	Format int    `json:"format"`
	// Days is the Config.Days that is in force.
	Days int `json:"days,omitempty"`
	// Behind is that of the calendar by which days expire.
	Behind int64 `json:"behind,omitempty"`
	// Cluster is the id of the cluster whose history the complete files have. A restored one has another.
	Cluster string `json:"cluster,omitempty"`
	// Removed is the sequence of the newest removal that was begun, RemovedAt its time if that is known.
	Removed   uint64        `json:"removed,omitempty"`
	RemovedAt decision.Time `json:"removedAt,omitzero"`
	// Revision is at least the cluster's, unless this is an older copy of the lake.
	Revision uint64 `json:"revision,omitempty"`
}

const format = 1

// readMarker returns nil where there is no lake.
func (l *Lakes) readMarker(ctx context.Context) (*marker, error) {
	ctx, cancel := context.WithTimeout(ctx, lakefile.PutTime)
	defer cancel()
	body, err := l.store.Get(ctx, markerName)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var m marker
	if err := errors.Join(json.NewDecoder(body).Decode(&m), body.Close()); err != nil {
		return nil, fmt.Errorf("read %s: %w", markerName, err)
	}
	if m.Format > format {
		return nil, fmt.Errorf("%s has the format %d, and this build knows %d: a later release writes this lake", markerName, m.Format, format)
	}
	return &m, nil
}

// writeMarker changes the marker. A new one would make a lake of an empty mount point.
func (w *Writer) writeMarker(ctx context.Context, m *marker) error {
	return m.write(ctx, w.store.Replace)
}

func (m *marker) write(ctx context.Context, put func(context.Context, string, io.Reader, int64) error) error {
	ctx, cancel := context.WithTimeout(ctx, lakefile.PutTime)
	defer cancel()
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}
	return put(ctx, markerName, strings.NewReader(string(text)), int64(len(text)))
}

var errUnmarked = errors.New("the leader has not written into --lake yet")

// check returns the marker if the location has the cluster's lake.
func (l *Lakes) check(ctx context.Context) (*marker, error) {
	m, err := l.readMarker(ctx)
	if err != nil {
		return nil, err
	}
	switch s := l.state(); {
	case m == nil && len(s.Positions) == 0 && l.found.Load() != s.ID: // new, and nothing is complete
		return nil, errUnmarked
	case m == nil:
		return nil, fmt.Errorf("--lake is %s, which does not have the cluster's lake (%s) any more: is it mounted? If you put a copy back, copy lake.json last. To begin another lake, start the nodes with --lake %s first", l.config.Location, s.ID, Off)
	case m.ID != s.ID:
		return nil, fmt.Errorf("--lake is %s, which has the lake %s of another cluster or from before: choose an empty place", l.config.Location, m.ID)
	}
	l.found.Store(m.ID)
	return m, nil
}

// ShipDecisions writes the decisions that this node logged.
func (l *Lakes) ShipDecisions(ctx context.Context) {
	if l.store == nil || l.state().ID == "" || l.Ready() != nil {
		return
	}
	if l.Barrier(ctx) != nil {
		return // a node that was cut off may not know all erasures yet
	}
	checked := false
	err := l.decisions.Ship(ctx, func(tenant, name string, read func(func(*decisionlog.Record) error) error) error {
		if !checked {
			if _, err := l.check(ctx); err != nil {
				return err
			}
			checked = true
		}
		if _, err := l.Machine.Directory.Tenant(tenant); err != nil {
			return nil // deleted, and its files will be
		}
		if l.state().Leaving(tenant) || l.Machine.Directory.Tenants()[tenant].Place == catalogue.Entering {
			return decisionlog.ErrLater // see Writer.write
		}
		rows, err := lakefile.WriteDecisions(ctx, l.store, tenant, name, read)
		l.rows.Add(uint64(rows))
		return err
	})
	if !errors.Is(err, errUnmarked) {
		l.unshipped.Store(err != nil)
		l.note(ctx, err, "decisions cannot be written into the lake; trying again")
	}
}

// lastShipping is how long a node that stops writes its decisions.
const lastShipping = 5 * time.Second

// ShipLast writes all decisions of a node that stops: it may never start again.
func (l *Lakes) ShipLast(ctx context.Context) {
	if l.store == nil || l.Stale() {
		return
	}
	l.decisions.Complete()
	ctx, cancel := context.WithTimeout(ctx, lastShipping)
	defer cancel()
	if l.ShipDecisions(ctx); ctx.Err() != nil {
		l.Log.Warn().Msg("the lake may lack the last decisions of this node: they are written after its next start")
	}
}

// note counts and logs a failure.
func (l *Lakes) note(ctx context.Context, err error, text string) {
	if err != nil && ctx.Err() == nil {
		l.failures.Add(1)
		l.Log.Warn().Err(err).Str("lake", l.config.Location).Msg(text)
	}
}
