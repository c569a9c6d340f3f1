package node

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/cluster/datadir"
	"github.com/praetor-engine/praetor/internal/app"
	"github.com/praetor-engine/praetor/internal/history"
	"github.com/praetor-engine/praetor/internal/objectstore"
	"github.com/praetor-engine/praetor/internal/state"
	"github.com/praetor-engine/praetor/snapshot"
)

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

func verifyBackup(ctx context.Context, env *Environment, path string) error {
	read := map[string]*strings.Builder{}
	for _, name := range append(state.ModelSections[:], datadir.LevelSection) {
		read[name] = new(strings.Builder)
	}
	check := func(name string, content io.Reader) error {
		if to := read[name]; to != nil {
			_, err := io.Copy(to, content)
			return err
		}
		return history.CheckContent(name, content)
	}
	m, err := readBackup(ctx, path, func(r io.Reader) (*snapshot.Manifest, error) { return snapshot.VerifyStream(r, check) })
	if err != nil {
		return err
	}
	if err := checkState(func(name string) (string, error) { return read[name].String(), nil }); err != nil {
		return fmt.Errorf("%s: every file as written, but %w", path, err)
	}
	fmt.Fprintf(env.Out, "%s: term %d, index %d, %d bytes, every file as written, every model can be loaded\n", path, m.Term, m.Index, m.Size())
	return nil
}

// Restore makes a data directory from a backup.
type Restore struct {
	File    string   `arg:"" help:"The backup, a file or s3://BUCKET/NAME."`
	Data    string   `env:"PRAETOR_DATA" default:"./data" type:"path" help:"The node's data directory, empty or absent (${env}; ${default})."`
	NodeID  string   `env:"PRAETOR_NODE_ID" default:"node-1" help:"The node's id (${env}; ${default})."`
	Peers   []string `env:"PRAETOR_PEERS" placeholder:"ID=HOST:PORT,…" help:"The nodes that found the new cluster, as serve has them, the same on each; none: this node alone (${env})."`
	Earlier uint8    `name:"earlier-restores" placeholder:"N" help:"How many restores were in use since this backup was taken, so that new ids differ from theirs too. The same on every founder."`
}

func (c *Restore) Run(ctx context.Context, env *Environment) error {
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
	fmt.Fprintf(env.Out, "%s: restored up to log index %d; start it with praetor serve --data %[1]s --node-id %[3]s %s\n", c.Data, m.Index, c.NodeID, how)
	dirs, err := snapshot.Find(c.Data)
	for _, dir := range dirs { // only warnings: the directory is good for a newer build, and the backup may be the last
		if err := checkSnapshot(dir, checkLevel); err != nil {
			fmt.Fprintf(env.Err, "warning: this build cannot start from %s: %v\n", c.Data, err)
		}
		if err := checkHistory(dir); err != nil {
			fmt.Fprintf(env.Err, "warning: %v; a node may not start from it, and takes no snapshots: restore another backup if there is one\n", err)
		}
	}
	return err
}

// Backups lists the backups in a directory or a bucket.
type Backups struct {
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
func (c *Backups) Run(ctx context.Context, env *Environment) error {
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
		return env.PrintJSON(found)
	}
	w := tabwriter.NewWriter(env.Out, 0, 0, 2, ' ', 0)
	for _, b := range found {
		fmt.Fprintf(w, "%s\t%d bytes\t%s\n", b.Location, b.Bytes, b.Modified.Format(time.RFC3339))
	}
	if err := w.Flush(); err != nil || len(found) > 0 {
		return err
	}
	return fmt.Errorf("%s has no backups", c.Location)
}
