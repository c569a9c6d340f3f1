package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"text/tabwriter"
	"time"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster/datadir"
	logcommand "github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/engine"
	"github.com/praetor-engine/praetor/internal/history"
	"github.com/praetor-engine/praetor/internal/objectstore"
	"github.com/praetor-engine/praetor/internal/state"
	"github.com/praetor-engine/praetor/snapshot"
)

// Inspect prints the manifests of snapshots or of a backup.
type Inspect struct {
	Path string `arg:"" help:"A snapshot, a data directory, or a backup, also s3://BUCKET/NAME."`
}

func (c *Inspect) Run(ctx context.Context, env *Environment) error {
	if isBackup(c.Path) {
		m, err := readBackup(ctx, c.Path, snapshot.InspectStream)
		if err != nil {
			return err
		}
		return printManifest(env.Out, c.Path, m)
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
			fmt.Fprintln(env.Out)
		}
		if err := printManifest(env.Out, dir, m); err != nil {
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

// Verify checks that a node could start from snapshots or from a backup.
type Verify struct {
	Path string `arg:"" help:"A snapshot, a data directory, or a backup, also s3://BUCKET/NAME."`
}

// Run checks the files; the first damaged snapshot is the error.
func (c *Verify) Run(ctx context.Context, env *Environment) error {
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
		if err := checkHistory(dir); err != nil {
			return fmt.Errorf("%s: %w", dir, err)
		}
		if err := checkSnapshot(dir, checkState); err != nil {
			return fmt.Errorf("%s: every file is as written, but %w", dir, err)
		}
		fmt.Fprintf(env.Out, "%s: every file is as written, every model can be loaded\n", dir)
	}
	return nil
}

// checkHistory finds the damage that a file had before an older build took it into a snapshot.
func checkHistory(dir string) error {
	m, err := snapshot.Inspect(dir)
	if err != nil {
		return err
	}
	for _, f := range m.Files {
		if err := history.CheckFile(f.Name, filepath.Join(dir, f.Name)); err != nil {
			return err
		}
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

// Replay applies the log of a stopped node to an empty engine.
type Replay struct {
	Data string `arg:"" type:"path" help:"The data directory of a node that is stopped."`
}

// Run replays and prints the digest as JSON, in the shape of the API's.
func (c *Replay) Run(ctx context.Context, env *Environment) error {
	d, err := engine.Replay(ctx, c.Data, zerolog.New(env.Err).Level(zerolog.WarnLevel))
	if err != nil {
		return err
	}
	return env.PrintJSON(d)
}
