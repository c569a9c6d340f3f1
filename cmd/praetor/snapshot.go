package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"text/tabwriter"
	"time"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster/datadir"
	logcommand "github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/objectstore"
	"github.com/praetor-engine/praetor/internal/state"
	"github.com/praetor-engine/praetor/snapshot"
)

type snapshotCommands struct {
	Inspect inspectCommand `cmd:"" help:"Show what a snapshot, or every snapshot of a data directory, holds."`
	Save    saveCommand    `cmd:"" help:"Write a backup of a running node to a file (with the operator's key)."`
	List    backupsCommand `cmd:"" help:"List the backups in a directory or a bucket."`
	Restore restoreCommand `cmd:"" help:"Make the data directory of a new cluster's node from a backup."`
	Verify  verifyCommand  `cmd:"" help:"Check every file of a snapshot, of every snapshot of a data directory, or of a backup, against its checksum, and load every model."`
	Replay  replayCommand  `cmd:"" help:"Apply a stopped node's whole log to an empty engine and print the digest of every model."`
}

type inspectCommand struct {
	Path string `arg:"" help:"A snapshot, a data directory, or a backup, also s3://BUCKET/NAME."`
}

func (c *inspectCommand) Run(ctx context.Context, env *environment) error {
	if isBackup(c.Path) {
		m, err := readBackup(ctx, c.Path, snapshot.InspectStream)
		if err != nil {
			return err
		}
		return printManifest(env.out, c.Path, m)
	}
	dirs, err := snapshot.Find(c.Path)
	if err != nil {
		return err
	}
	for i, dir := range dirs {
		m, err := snapshot.Inspect(dir)
		if err != nil {
			return err
		}
		if i > 0 {
			fmt.Fprintln(env.out)
		}
		if err := printManifest(env.out, dir, m); err != nil {
			return err
		}
	}
	return nil
}

func printManifest(out io.Writer, path string, m *snapshot.Manifest) error {
	fmt.Fprintf(out, "%s\n  term %d, index %d, created %s, %d bytes\n", path, m.Term, m.Index,
		time.UnixMilli(m.CreatedMS).UTC().Format(time.RFC3339), m.Size())
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	for _, f := range m.Files {
		fmt.Fprintf(w, "  %s\t%d bytes\tcrc32c %08x\n", f.Name, f.Size, f.CRC32C)
	}
	return w.Flush()
}

// isBackup says whether a path is a file or in a bucket, as backups are; snapshots are directories.
func isBackup(path string) bool {
	if objectstore.IsBucket(path) {
		return true
	}
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

type verifyCommand struct {
	Path string `arg:"" help:"A snapshot, a data directory, or a backup, also s3://BUCKET/NAME."`
}

// Run checks the files; the first damaged snapshot is the error.
func (c *verifyCommand) Run(ctx context.Context, env *environment) error {
	if isBackup(c.Path) {
		return verifyBackup(ctx, env, c.Path)
	}
	dirs, err := snapshot.Find(c.Path)
	if err != nil {
		return err
	}
	for _, dir := range dirs {
		if err := snapshot.Verify(dir); err != nil {
			return err
		}
		if err := checkSnapshot(dir, checkState); err != nil {
			return fmt.Errorf("%s: every file is as written, but %w", dir, err)
		}
		fmt.Fprintf(env.out, "%s: every file is as written, every model can be loaded\n", dir)
	}
	return nil
}

// sections reads the sections of a snapshot or a backup.
type sections = func(name string) (string, error)

func checkSnapshot(dir string, check func(sections) error) error {
	src, err := snapshot.OpenDir(dir)
	if err != nil {
		return err
	}
	return errors.Join(check(state.Sections(src)), src.Close())
}

// checkState says why a node of this build could not start from a snapshot, or serve a model of it.
func checkState(read sections) error {
	if err := checkLevel(read); err != nil {
		return err
	}
	return state.CheckModels(read)
}

func checkLevel(read sections) error { return datadir.CheckLevel(read, logcommand.Level) }

type replayCommand struct {
	Data string `arg:"" type:"path" help:"The data directory of a node that is stopped."`
}

// Run replays and prints the digest as JSON, in the shape of the API's.
func (c *replayCommand) Run(ctx context.Context, env *environment) error {
	d, err := machine.Replay(ctx, c.Data, zerolog.New(env.err).Level(zerolog.WarnLevel))
	if err != nil {
		return err
	}
	return printJSON(env.out, d)
}
