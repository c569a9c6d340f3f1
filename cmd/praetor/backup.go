package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/praetor-engine/praetor/client"
	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/cluster/datadir"
	"github.com/praetor-engine/praetor/internal/app"
	"github.com/praetor-engine/praetor/internal/durable"
	"github.com/praetor-engine/praetor/internal/objectstore"
	"github.com/praetor-engine/praetor/internal/state"
	"github.com/praetor-engine/praetor/snapshot"
)

type saveCommand struct {
	target `embed:""`
	File   string `arg:"" type:"path" help:"The file to write; it must not be there yet."`
}

// Run writes the backup under another name first, so that its own stands for a
// whole one. What arrived whole is never deleted.
func (c *saveCommand) Run(ctx context.Context, env *environment) error {
	engine, err := c.operator()
	if err != nil {
		return err
	}
	defer engine.Close()
	if _, err := os.Stat(c.File); err == nil {
		return fmt.Errorf("%s is there already", c.File)
	}
	part, err := os.CreateTemp(filepath.Dir(c.File), filepath.Base(c.File)+".*.part")
	if err != nil {
		return err
	}
	var index uint64
	var stale bool
	m, err := receiveBackup(ctx, engine, part, c.Timeout, client.AppliedIndex(&index), client.Stale(&stale))
	if err != nil {
		return errors.Join(err, os.Remove(part.Name()))
	}
	// A link, unlike a rename, takes the place of no other file.
	err = os.Link(part.Name(), c.File)
	switch {
	case errors.Is(err, fs.ErrExist):
		return fmt.Errorf("%s is there by now; the backup is whole and stays in %s", c.File, part.Name())
	case err == nil:
		err = os.Remove(part.Name())
	default: // a file system without links
		err = os.Rename(part.Name(), c.File)
	}
	if err != nil {
		return fmt.Errorf("the backup is whole, in %s: %w", part.Name(), err)
	}
	if err := durable.SyncDir(filepath.Dir(c.File)); err != nil {
		return fmt.Errorf("the backup is whole, in %s, but a power cut may lose it: %w", c.File, err)
	}
	if stale {
		return fmt.Errorf("the backup is whole, in %s, but it may lack acknowledged writes: it ends at log index %d, and its node knows no leader. If another node does, save a backup there", c.File, index)
	}
	saved := map[string]any{"file": c.File, "index": index, "bytes": m.Size()}
	return c.print(env, saved, "%s: everything up to log index %d, %d bytes, every file as written\n", c.File, index, m.Size())
}

// receiveBackup writes a backup to f, which it closes, and reads it again to check
// it. A large backup takes long, so patience is for each wait; 0 is no limit.
func receiveBackup(ctx context.Context, engine *client.Client, f *os.File, patience time.Duration, opts ...client.Option) (m *snapshot.Manifest, err error) {
	defer func() { err = errors.Join(err, f.Close()) }()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	patience = cmp.Or(max(patience, 0), math.MaxInt64)
	idle := time.AfterFunc(patience, func() {
		cancel(fmt.Errorf("the node sent nothing for %v; raise --timeout if it is only slow", patience))
	})
	defer idle.Stop()
	if err := engine.Cluster.Backup(ctx, watchedWriter{f, idle, patience}, opts...); err != nil {
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	if err := f.Sync(); err != nil {
		return nil, err
	}
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return nil, err
	}
	return snapshot.VerifyStream(bufio.NewReaderSize(f, 1<<20), nil)
}

// watchedWriter starts a timer again after each write.
type watchedWriter struct {
	to       io.Writer
	idle     *time.Timer
	patience time.Duration
}

func (w watchedWriter) Write(p []byte) (int, error) {
	defer w.idle.Reset(w.patience)
	return w.to.Write(p)
}

// openBackup opens a file, or an object of a bucket.
func openBackup(ctx context.Context, location string) (io.ReadCloser, error) {
	if !objectstore.IsBucket(location) {
		return os.Open(location)
	}
	where, name := objectstore.Split(location)
	store, err := objectstore.Open(where)
	if err != nil {
		return nil, err
	}
	return store.Get(ctx, name)
}

// readBackup has read look at a backup.
func readBackup(ctx context.Context, location string, read func(io.Reader) (*snapshot.Manifest, error)) (*snapshot.Manifest, error) {
	f, err := openBackup(ctx, location)
	if err != nil {
		return nil, err
	}
	m, err := read(bufio.NewReaderSize(f, 1<<20))
	if err = errors.Join(err, f.Close()); err != nil {
		return nil, fmt.Errorf("%s: %w", location, err)
	}
	return m, nil
}

func verifyBackup(ctx context.Context, env *environment, path string) error {
	read, copies := map[string]*strings.Builder{}, map[string]io.Writer{}
	for _, name := range append(state.ModelSections[:], datadir.LevelSection) {
		read[name] = new(strings.Builder)
		copies[name] = read[name]
	}
	m, err := readBackup(ctx, path, func(r io.Reader) (*snapshot.Manifest, error) { return snapshot.VerifyStream(r, copies) })
	if err != nil {
		return err
	}
	if err := checkState(func(name string) (string, error) { return read[name].String(), nil }); err != nil {
		return fmt.Errorf("%s: every file as written, but %w", path, err)
	}
	fmt.Fprintf(env.out, "%s: term %d, index %d, %d bytes, every file as written, every model can be loaded\n", path, m.Term, m.Index, m.Size())
	return nil
}

type restoreCommand struct {
	File    string   `arg:"" help:"The backup, a file or s3://BUCKET/NAME."`
	Data    string   `env:"PRAETOR_DATA" default:"./data" type:"path" help:"The node's data directory, empty or absent (${env}; ${default})."`
	NodeID  string   `env:"PRAETOR_NODE_ID" default:"node-1" help:"The node's id (${env}; ${default})."`
	Peers   []string `env:"PRAETOR_PEERS" placeholder:"ID=HOST:PORT,…" help:"The nodes that found the new cluster, as serve has them, the same on each; none: this node alone (${env})."`
	Earlier uint8    `name:"earlier-restores" placeholder:"N" help:"How many restores were in use since this backup was taken, so that new ids differ from theirs too. The same on every founder."`
}

func (c *restoreCommand) Run(ctx context.Context, env *environment) error {
	peers, err := cluster.ParsePeers(c.Peers)
	if err != nil {
		return err
	}
	m, err := readBackup(ctx, c.File, func(from io.Reader) (*snapshot.Manifest, error) {
		return cluster.RestoreBackup(cluster.Founders{DataDir: c.Data, NodeID: c.NodeID, Peers: peers, Earlier: c.Earlier}, from)
	})
	if err != nil {
		return err
	}
	how := "and the same --peers"
	if len(peers) == 0 {
		how = "as a cluster of one node; for several nodes, restore with --peers on each"
	}
	fmt.Fprintf(env.out, "%s: restored up to log index %d; start it with praetor serve --data %[1]s --node-id %[3]s %s\n", c.Data, m.Index, c.NodeID, how)
	dirs, err := snapshot.Find(c.Data)
	for _, dir := range dirs { // only a warning: the directory is good for a newer build
		if err := checkSnapshot(dir, checkLevel); err != nil {
			fmt.Fprintf(env.err, "warning: this build cannot start from %s: %v\n", c.Data, err)
		}
	}
	return err
}

type backupsCommand struct {
	Location string `arg:"" placeholder:"DIR|s3://BUCKET/PREFIX" help:"Where --backup-dir of the nodes writes them."`
	JSON     bool   `help:"Print JSON."`
}

// listedBackup is one line of snapshot list.
type listedBackup struct {
	Location string    `json:"location"` // what snapshot restore takes
	Bytes    int64     `json:"bytes"`
	Modified time.Time `json:"modified"`
}

// Run lists the backups, the oldest first.
func (c *backupsCommand) Run(ctx context.Context, env *environment) error {
	store, err := objectstore.Open(c.Location)
	if err != nil {
		return err
	}
	objects, err := store.List(ctx, "")
	if err != nil {
		return err
	}
	found := []listedBackup{}
	for _, o := range objects {
		if strings.HasSuffix(o.Name, app.BackupSuffix) {
			found = append(found, listedBackup{strings.TrimSuffix(c.Location, "/") + "/" + o.Name, o.Size, o.Modified.UTC()})
		}
	}
	if c.JSON {
		return printJSON(env.out, found)
	}
	w := tabwriter.NewWriter(env.out, 0, 0, 2, ' ', 0)
	for _, b := range found {
		fmt.Fprintf(w, "%s\t%d bytes\t%s\n", b.Location, b.Bytes, b.Modified.Format(time.RFC3339))
	}
	if err := w.Flush(); err != nil || len(found) > 0 {
		return err
	}
	return fmt.Errorf("%s has no backups", c.Location)
}
