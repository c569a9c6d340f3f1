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
	"time"

	"github.com/praetor-engine/praetor/client"
	"github.com/praetor-engine/praetor/cmd/praetor/internal/node"
	"github.com/praetor-engine/praetor/internal/durable"
	"github.com/praetor-engine/praetor/snapshot"
)

type snapshotCommands struct {
	Inspect node.Inspect `cmd:"" help:"Show what a snapshot, or every snapshot of a data directory, holds."`
	Save    saveCommand  `cmd:"" help:"Write a backup of a running node to a file (with the operator's key)."`
	List    node.Backups `cmd:"" help:"List the backups in a directory or a bucket."`
	Restore node.Restore `cmd:"" help:"Make the data directory of a new cluster's node from a backup."`
	Verify  node.Verify  `cmd:"" help:"Check every file of a snapshot, of every snapshot of a data directory, or of a backup, against its checksum, and load every model."`
	Replay  node.Replay  `cmd:"" help:"Apply a stopped node's whole log to an empty engine and print the digest of every model."`
}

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
