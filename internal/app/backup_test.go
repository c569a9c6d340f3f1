package app

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/objectstore/s3test"
)

// A backup is made when it is due, a node can be made of it, and old ones go, in a directory
// and in a bucket.
func TestBackups(t *testing.T) {
	config := defaults(t)
	config.Dev = true
	a := start(t, config)
	id := a.engine.Node.Status().Cluster
	s3test.Serve(t, "backups")
	for name, where := range map[string]string{"directory": filepath.Join(t.TempDir(), "backups"), "bucket": "s3://backups/praetor"} {
		t.Run(name, func(t *testing.T) {
			config := defaults(t)
			config.BackupDir, config.BackupEvery, config.BackupKeep = where, time.Hour, 2
			b, err := newBackups(&config)
			if err != nil {
				t.Fatal(err)
			}
			next := func(want int) []backup {
				t.Helper()
				if err := b.next(t.Context(), a); err != nil {
					t.Fatal(err)
				}
				there, _, err := b.list(t.Context(), id)
				if err != nil || len(there) != want {
					t.Fatalf("list() = %v, %v, want %d", there, err, want)
				}
				return there
			}
			first := next(1)[0]
			if b.newest.Load() != first.made.Unix() || b.bytes.Load() != first.Size || first.Size == 0 {
				t.Errorf("the metrics have %d and %d, want those of %v", b.newest.Load(), b.bytes.Load(), first)
			}
			next(1) // not due
			if err := b.store.Put(t.Context(), first.Name, strings.NewReader(""), 0); err != nil {
				t.Fatal(err)
			}
			if there, _, err := b.list(t.Context(), id); err != nil || len(there) > 0 {
				t.Errorf("list() = %v, %v, want no backup for an empty file", there, err)
			}
			if err := b.store.Delete(t.Context(), first.Name); err != nil {
				t.Fatal(err)
			}
			for _, name := range []string{"praetor-20010101T000000Z-" + id + ".backup", "praetor-20010102T000000Z-" + id + ".backup", "praetor-by-hand.backup", "praetor-notes"} {
				if err := b.store.Put(t.Context(), name, strings.NewReader("old"), 3); err != nil {
					t.Fatal(err)
				}
			}
			there := next(2)
			if there[0].Name != "praetor-20010102T000000Z-"+id+".backup" {
				t.Errorf("got %v, want the oldest gone", there)
			}
			from, err := b.store.Get(t.Context(), there[1].Name)
			if err != nil {
				t.Fatal(err)
			}
			defer from.Close()
			restored := defaults(t)
			if _, err := cluster.RestoreBackup(cluster.Founders{DataDir: restored.Data, NodeID: restored.NodeID}, from); err != nil {
				t.Fatal(err)
			}
			if !start(t, restored).engine.Access.TenantExists(DevTenant) {
				t.Error("the node made of the backup does not have the tenant")
			}
			if left, err := b.store.List(t.Context(), ""); err != nil || len(left) != 4 {
				t.Errorf("the store has %v, %v, want two backups and the files of others", left, err)
			}
		})
	}
}

// Wrong settings end the start; a place that cannot be written to is an error of each try.
func TestBackupsThatCannotBe(t *testing.T) {
	for _, change := range []func(*Config){
		func(c *Config) { c.BackupDir = "s3://" },
		func(c *Config) { c.BackupEvery = time.Second },
		func(c *Config) { c.BackupKeep = 0 },
	} {
		config := defaults(t)
		config.BackupDir = t.TempDir()
		change(&config)
		if _, err := newBackups(&config); err == nil {
			t.Errorf("backups to %q every %v, %d of them: want an error", config.BackupDir, config.BackupEvery, config.BackupKeep)
		}
	}
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	config := defaults(t)
	config.BackupDir = filepath.Join(file, "no directory")
	b, err := newBackups(&config)
	if err != nil {
		t.Fatal(err)
	}
	if err := b.next(t.Context(), start(t, defaults(t))); err == nil {
		t.Error("a backup below a file succeeded")
	}
}

// A cluster that lost its disks and began empty must not delete what it can be restored from.
func TestBackupsOfOthersStay(t *testing.T) {
	config := defaults(t)
	config.BackupDir, config.BackupKeep = t.TempDir(), 1
	if err := os.WriteFile(filepath.Join(config.BackupDir, "praetor-20010101T000000Z.backup"), nil, 0o600); err != nil { // of an older build
		t.Fatal(err)
	}
	for others := 1; others <= 2; others++ {
		b, err := newBackups(&config)
		if err != nil {
			t.Fatal(err)
		}
		if err := b.next(t.Context(), start(t, defaults(t))); err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadDir(config.BackupDir); err != nil || len(got) != others+1 {
			t.Errorf("got %v, %v, want a new backup and the %d of others", got, err, others)
		}
		if got := b.foreign.Load(); got != int64(others) {
			t.Errorf("got %d foreign backups, want %d", got, others)
		}
	}
}

// A backup that was named by a clock far ahead must not stop the backups until that day, nor
// outlast those that were made after it.
func TestABackupFromAWrongClockStopsNoOthers(t *testing.T) {
	config := defaults(t)
	config.BackupDir, config.BackupKeep = t.TempDir(), 2
	b, err := newBackups(&config)
	if err != nil {
		t.Fatal(err)
	}
	a := start(t, defaults(t))
	id := a.engine.Node.Status().Cluster
	old, ahead := "praetor-20010101T000000Z-"+id+".backup", "praetor-29990101T000000Z-"+id+".backup"
	for _, name := range []string{old, ahead} {
		if err := b.store.Put(t.Context(), name, strings.NewReader("old"), 3); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 { // the second time none is due
		if err := b.next(t.Context(), a); err != nil {
			t.Fatal(err)
		}
		there, _, err := b.list(t.Context(), id)
		if err != nil || len(there) != 2 || there[0].Name != old || there[1].Name == ahead {
			t.Fatalf("list() = %v, %v, want the old backup and a new one", there, err)
		}
		if got, want := b.newest.Load(), there[1].made.Unix(); got != want {
			t.Errorf("the metric has the time %d, want %d", got, want)
		}
	}
}

// firstWait is a context that notes when somebody first waits with it.
type firstWait struct {
	context.Context
	at func() time.Time
}

func (c firstWait) Done() <-chan struct{} {
	c.at()
	return c.Context.Done()
}

// After a restore people send again what came after the time in the name. So that time is
// before the snapshot.
func TestABackupIsNamedBeforeItIsTaken(t *testing.T) {
	config := defaults(t)
	a := start(t, config)
	config.BackupDir = t.TempDir()
	b, err := newBackups(&config)
	if err != nil {
		t.Fatal(err)
	}
	ctx := firstWait{t.Context(), sync.OnceValue(time.Now)}
	made, err := b.make(ctx, a, "cluster")
	if err != nil || made.made.After(ctx.at()) {
		t.Errorf("got %v, %v, want a time before %v, when it waited for the snapshot", made.made, err, ctx.at())
	}
}
