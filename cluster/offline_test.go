package cluster

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/cluster/datadir"
	"github.com/praetor-engine/praetor/cluster/logstore"
)

// No node starts from a restore that failed or was killed, and the restore can be repeated.
func TestUnfinishedRestore(t *testing.T) {
	t.Parallel()
	want := &counter{}
	n := open(t, testConfig(t), want)
	ready(t, n)
	propose(t, n, "a", "b")
	stream, err := n.Backup(t.Context())
	must(t, err)
	backup, err := io.ReadAll(stream)
	must(t, err)
	must(t, stream.Close())
	restore := func(cfg Config, b []byte) error {
		_, err := RestoreBackup(Founders{DataDir: cfg.DataDir, NodeID: cfg.NodeID}, bytes.NewReader(b))
		return err
	}
	finish := func(cfg Config) {
		t.Helper()
		if n, err := Open(cfg, &counter{}, testLog(t)); err == nil || !strings.Contains(err.Error(), "snapshot restore") {
			t.Fatalf("got a node: %t, and %v, want the advice to restore again", n != nil, err)
		}
		must(t, restore(cfg, backup))
		got := &counter{}
		ready(t, open(t, cfg, got))
		if got.digest() != want.digest() {
			t.Errorf("got state %s, want %s", got.digest(), want.digest())
		}
	}
	killed := func(missing ...string) Config {
		cfg := testConfig(t)
		must(t, restore(cfg, backup))
		must(t, os.MkdirAll(filepath.Join(cfg.DataDir, "restore.tmp", "half"), 0o700))
		for _, name := range missing {
			must(t, os.RemoveAll(filepath.Join(cfg.DataDir, name)))
		}
		return cfg
	}
	steps := []string{datadir.SnapshotsName, logstore.FileName, datadir.HighWaterName, datadir.IdentityName}
	for i := range steps {
		finish(killed(steps[i:]...))
	}
	failed := testConfig(t)
	if restore(failed, backup[:len(backup)/2]) == nil {
		t.Fatal("half a backup was restored")
	}
	finish(failed)

	whole := killed()
	if restore(whole, backup) == nil {
		t.Error("a restore replaced a node")
	}
	ready(t, open(t, whole, &counter{}))
	if _, err := os.Stat(filepath.Join(whole.DataDir, "restore.tmp")); err == nil {
		t.Error("restore.tmp is still there")
	}
}

// Nodes that were restored without peers and started with them would be a cluster each.
func TestNodeAloneRefusesPeers(t *testing.T) {
	t.Parallel()
	founded := testConfig(t)
	n := open(t, founded, &counter{})
	ready(t, n)
	propose(t, n, "a")
	stream, err := n.Backup(t.Context())
	must(t, err)
	restored := testConfig(t)
	_, err = RestoreBackup(Founders{DataDir: restored.DataDir, NodeID: restored.NodeID}, stream)
	must(t, err)
	must(t, stream.Close())
	shut(t, n)
	for _, alone := range []Config{restored, founded} {
		cfg := alone
		cfg.Listen = freeAddress(t)
		cfg.Peers = []Peer{{ID: cfg.NodeID, Address: cfg.Listen}, {ID: "n2", Address: freeAddress(t)}, {ID: "n3", Address: freeAddress(t)}}
		n, err := Open(cfg, &counter{}, testLog(t))
		if err == nil {
			shut(t, n)
		}
		if err == nil || !strings.Contains(err.Error(), "a cluster of one") {
			t.Errorf("got %v, want the peers refused", err)
		}
		ready(t, open(t, alone, &counter{}))
	}
}

func TestADryRecoveryLeavesADamagedSnapshot(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	n := open(t, cfg, &counter{})
	ready(t, n)
	propose(t, n, "a")
	must(t, n.Snapshot(t.Context()))
	must(t, n.Close(t.Context()))
	infos, err := n.dir.Snapshots.Store.List()
	must(t, err)
	path := infos[0].Path
	must(t, os.RemoveAll(path))
	must(t, os.Mkdir(path, 0o700))
	for _, dry := range []bool{true, false} {
		_, err := Recover(cfg.DataDir, dry, firstCommand, testLog(t))
		must(t, err)
		if _, err := os.Stat(path); (err == nil) != dry {
			t.Errorf("dry run %t: got %v for the snapshot", dry, err)
		}
	}
}
