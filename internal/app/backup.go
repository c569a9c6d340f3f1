package app

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/alecthomas/kong"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/praetor-engine/praetor/internal/objectstore"
	"github.com/praetor-engine/praetor/snapshot"
)

// backups writes a backup into a store again and again. Of several nodes the leader
// does it, so a store that they share gets each once.
//
// A backup's name has its time and the id of its cluster. Only those with this cluster's id count
// and are deleted: the others may be all that is left of a cluster that lost its disks.
type backups struct {
	store objectstore.Store
	where string // for people
	every time.Duration
	keep  int

	newest   atomic.Int64 // when the newest backup there was made, Unix seconds; 0: none
	bytes    atomic.Int64 // its size
	foreign  atomic.Int64 // backups there without this cluster's id
	failing  atomic.Bool  // the last try did
	failures atomic.Uint64
}

// BackupSuffix ends the names of backups.
const BackupSuffix = ".backup"

const (
	backupPrefix = "praetor-"
	backupTime   = "20060102T150405Z"
	// backupInterval is how often a node looks whether one is due.
	backupInterval = time.Minute
)

// newBackups returns nil where none are to be made.
func newBackups(c *Config) (*backups, error) {
	if c.BackupDir == "" {
		return nil, nil
	}
	if c.BackupEvery < time.Minute || c.BackupKeep < 1 {
		return nil, errors.New("--backup-every must be at least a minute, --backup-keep at least 1")
	}
	if !objectstore.IsBucket(c.BackupDir) {
		c.BackupDir = kong.ExpandPath(c.BackupDir)
	}
	store, err := objectstore.Open(c.BackupDir)
	if err != nil {
		return nil, fmt.Errorf("--backup-dir: %w", err)
	}
	return &backups{store: store, where: c.BackupDir, every: c.BackupEvery, keep: c.BackupKeep}, nil
}

// run makes the backups that are due until ctx ends.
func (b *backups) run(ctx context.Context, a *App) {
	for {
		err := b.next(ctx, a)
		if err != nil && ctx.Err() == nil {
			b.failures.Add(1)
			a.log.Error().Err(err).Str("to", b.where).Msg("the backup failed; it is tried again in a minute")
		}
		b.failing.Store(err != nil)
		select {
		case <-time.After(backupInterval):
		case <-ctx.Done():
			return
		}
	}
}

// next makes a backup when it is due and this node leads.
func (b *backups) next(ctx context.Context, a *App) error {
	cluster := a.engine.Node.Status().Cluster
	if cluster == "" {
		return nil // not a member yet
	}
	there, foreign, err := b.list(ctx, cluster)
	if err != nil {
		return err
	}
	b.foreign.Store(foreign)
	if len(there) == 0 || there[len(there)-1].ahead {
		b.newest.Store(0)
		b.bytes.Store(0)
	} else {
		last := there[len(there)-1]
		b.newest.Store(last.made.Unix())
		b.bytes.Store(last.Size)
		if time.Since(last.made) < b.every {
			return nil
		}
	}
	if !a.engine.Leads() {
		return nil
	}
	made, err := b.make(ctx, a, cluster)
	if err != nil {
		return err
	}
	b.newest.Store(made.made.Unix())
	b.bytes.Store(made.Size)
	a.log.Info().Str("to", b.where).Str("name", made.Name).Int64("bytes", made.Size).Msg("a backup is written")
	for _, old := range there[:max(0, len(there)+1-b.keep)] {
		if err := b.store.Delete(ctx, old.Name); err != nil {
			return fmt.Errorf("the new backup is written, an old one stays: %w", err)
		}
	}
	return nil
}

// backup is one in the store.
type backup struct {
	objectstore.Object
	made time.Time // as its name says: copying a file changes its own time
	// ahead says that made is in the future: a wrong clock named it, and its age is not known.
	ahead bool
}

// list returns the backups of a cluster, the oldest first, and how many others the store has.
// Older builds wrote no id, so nobody knows whose those are. Those that are ahead count as the oldest.
func (b *backups) list(ctx context.Context, cluster string) (own []backup, foreign int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, backupInterval) // a bucket may take connections and never answer
	defer cancel()
	objects, err := b.store.List(ctx, backupPrefix)
	var ahead []backup
	for _, o := range objects {
		name, isBackup := strings.CutSuffix(strings.TrimPrefix(o.Name, backupPrefix), BackupSuffix)
		when, owner, _ := strings.Cut(name, "-")
		switch made, err := time.Parse(backupTime, when); {
		case err != nil || !isBackup:
		case owner != cluster:
			foreign++
		case o.Size == 0: // so a new one is due
		case time.Until(made) > backupInterval: // the clocks of two leaders may differ by less
			ahead = append(ahead, backup{o, made, true})
		default:
			own = append(own, backup{o, made, false})
		}
	}
	return append(ahead, own...), foreign, err
}

// make writes a backup and reads it again; a damaged one does not stay.
func (b *backups) make(ctx context.Context, a *App, cluster string) (made backup, err error) {
	made.made = time.Now().UTC() // before the snapshot: it has all that was acknowledged by then
	from, err := a.engine.Backup(ctx)
	if err != nil {
		return made, err
	}
	made.Name, made.Size = backupPrefix+made.made.Format(backupTime)+"-"+cluster+BackupSuffix, from.Size
	err = b.store.Put(ctx, made.Name, from, from.Size)
	if err = errors.Join(err, from.Close()); err != nil {
		return made, err
	}
	if err := b.verify(ctx, made.Name); err != nil {
		return made, errors.Join(fmt.Errorf("%s was written and is damaged: %w", made.Name, err), b.store.Delete(ctx, made.Name))
	}
	return made, nil
}

func (b *backups) verify(ctx context.Context, name string) error {
	stored, err := b.store.Get(ctx, name)
	if err != nil {
		return err
	}
	_, err = snapshot.VerifyStream(bufio.NewReaderSize(stored, 1<<20), nil)
	return errors.Join(err, stored.Close())
}

// collect makes the metrics.
func (b *backups) collect(r *prometheus.Registry) {
	gauge := func(name, help string, value func() float64) {
		r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, value))
	}
	gauge("praetor_backup_timestamp_seconds", "When this cluster's newest backup in --backup-dir was made, Unix time; 0: there is none.", func() float64 { return float64(b.newest.Load()) })
	gauge("praetor_backup_bytes", "Size of the newest backup.", func() float64 { return float64(b.bytes.Load()) })
	gauge("praetor_backups_foreign", "Backups in --backup-dir of other clusters or of older builds. They are never deleted.", func() float64 { return float64(b.foreign.Load()) })
	gauge("praetor_backup_interval_seconds", "Time between two backups: --backup-every.", func() float64 { return b.every.Seconds() })
	gauge("praetor_backup_failing", "1: the last try to write or to list the backups failed; the log says why.", func() float64 {
		if b.failing.Load() {
			return 1
		}
		return 0
	})
	r.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "praetor_backup_failures_total", Help: "Backups to --backup-dir that failed.",
	}, func() float64 { return float64(b.failures.Load()) }))
}
