package engine

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/snapshot"
)

// backup reads a node's backup.
func (n *node) backup() []byte {
	n.t.Helper()
	b, err := n.Backup(n.ctx)
	if err != nil {
		n.t.Fatalf("Backup() = %v", err)
	}
	defer b.Close()
	all, err := io.ReadAll(b)
	if err != nil || int64(len(all)) != b.Size {
		n.t.Fatalf("read %d bytes of the backup, %v, want %d", len(all), err, b.Size)
	}
	return all
}

// lived is a node with models of several types that have versions and learned.
func lived(t *testing.T) *node {
	n := fresh(t)
	n.record(mixed(300)...)
	for _, kind := range []decision.ModelType{decision.Bayesian, decision.LogisticRegression, decision.ThompsonBandit, decision.OnlineLearner} {
		n.train(n.model(string(kind), kind).ID)
	}
	n.record(mixed(40)...)
	return n
}

func TestBackupFoundsANewCluster(t *testing.T) {
	t.Parallel()
	n := lived(t)
	want := n.digest()
	backup := n.backup()
	dir := filepath.Join(t.TempDir(), "restored")
	if err := os.MkdirAll(filepath.Join(dir, "lost+found"), 0o700); err != nil { // a fresh volume
		t.Fatal(err)
	}
	if _, err := cluster.RestoreBackup(cluster.Founders{DataDir: dir, NodeID: "fresh"}, bytes.NewReader(backup)); err != nil {
		t.Fatalf("RestoreBackup() = %v", err)
	}
	again := start(t, dir, func(c *Config) { c.Cluster.NodeID = "fresh" })
	if got := again.digest(); got.Sum() != want.Sum() {
		t.Errorf("digest = %+v, want %+v", got, want)
	}
	// It lives on, also over a restart.
	again.record(mixed(10)...)
	after := again.digest()
	again.stop()
	again = start(t, dir, func(c *Config) { c.Cluster.NodeID = "fresh" })
	if got := again.digest(); got.Sum() != after.Sum() {
		t.Errorf("after a restart: %+v, want %+v", got, after)
	}

	_, err := cluster.RestoreBackup(cluster.Founders{DataDir: dir, NodeID: "fresh"}, bytes.NewReader(backup))
	wantError(t, "RestoreBackup() into a directory in use", err, decision.KindConflict, "")
}

// fromBackup starts a node that is restored after some earlier restores.
func fromBackup(t *testing.T, backup []byte, earlier uint8, options ...func(*Config)) *node {
	t.Helper()
	dir := t.TempDir()
	if _, err := cluster.RestoreBackup(cluster.Founders{DataDir: dir, NodeID: "n1", Earlier: earlier}, bytes.NewReader(backup)); err != nil {
		t.Fatalf("RestoreBackup() = %v", err)
	}
	return start(t, dir, options...)
}

// Events after a restore come after those that were lost with it: ids are new, and cursors go on.
func TestRestoreUsesNoIDAgain(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	backup := n.backup()
	for earlier := range uint8(2) {
		for _, key := range []string{"a", "b", "c", "d", "e"} {
			n.model(key, decision.Bayesian)
		}
		cursor := n.head()
		n.stop()
		n = fromBackup(t, backup, earlier)
		n.model("new", decision.Bayesian)
		if got := n.head(); !cursor.Less(got) {
			t.Errorf("after %d earlier restores: the new event is %s, want one after %s", earlier, got, cursor)
		}
	}
}

// Three nodes restored from one backup are one cluster.
func TestBackupFoundsThreeNodes(t *testing.T) {
	t.Parallel()
	n := lived(t)
	want, backup := n.digest(), n.backup()
	nodes := trioOf(t, func(dir, id string, peers []cluster.Peer) {
		if _, err := cluster.RestoreBackup(cluster.Founders{DataDir: dir, NodeID: id, Peers: peers}, bytes.NewReader(backup)); err != nil {
			t.Fatalf("RestoreBackup() = %v", err)
		}
	})
	got := nodes[1].digest()
	if got.Sum() != want.Sum() {
		t.Errorf("digest = %+v, want %+v", got, want)
	}
	nodes[2].record(mixed(10)...)
}

// A backup with any damage is refused, and leaves nothing to start from.
func TestDamagedBackupIsRefused(t *testing.T) {
	t.Parallel()
	whole := lived(t).backup()
	dir := t.TempDir()
	refused := func(what string, backup []byte) {
		t.Helper()
		data := filepath.Join(dir, "data")
		_, err := cluster.RestoreBackup(cluster.Founders{DataDir: data, NodeID: "n1"}, bytes.NewReader(backup))
		if !errors.Is(err, snapshot.ErrDamaged) {
			t.Errorf("%s: RestoreBackup() = %v, want ErrDamaged", what, err)
		}
		if _, err := os.Stat(filepath.Join(data, "node.json")); err == nil {
			t.Errorf("%s: there is a node", what)
		}
		if err := os.RemoveAll(data); err != nil {
			t.Fatal(err)
		}
	}
	for i := 0; i < len(whole); i += len(whole)/40 + 1 {
		damaged := bytes.Clone(whole)
		damaged[i] ^= 4
		refused("a flipped bit", damaged)
		refused("cut off", whole[:i])
	}
	refused("with something behind it", append(bytes.Clone(whole), 'x'))
}

// damageHistory flips a bit in a file of the history. flip mends it again.
func (n *node) damageHistory() (table string, flip func()) {
	n.t.Helper()
	tables, _ := filepath.Glob(filepath.Join(n.dir, "history", "live-*", "*.sst"))
	if len(tables) == 0 {
		n.t.Fatal("the history has no tables")
	}
	flip = func() {
		f, err := os.OpenFile(tables[0], os.O_RDWR, 0)
		if err != nil {
			n.t.Fatal(err)
		}
		var b [1]byte
		_, read := f.ReadAt(b[:], 100)
		_, written := f.WriteAt([]byte{b[0] ^ 4}, 100)
		if err := errors.Join(read, written, f.Close()); err != nil {
			n.t.Fatal(err)
		}
	}
	flip()
	return tables[0], flip
}

// A file of the history that rots gets into no snapshot, so into no backup and to no follower.
// The node says so and goes on.
func TestADamagedHistoryIsNotBackedUp(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	n.record(mixed(300)...)
	n.backup()
	table, flip := n.damageHistory()
	n.record(mixed(10)...)
	if err := n.TakeSnapshot(n.ctx); err == nil || !strings.Contains(err.Error(), filepath.Base(table)) {
		t.Errorf("TakeSnapshot() = %v, want an error that names %s", err, table)
	}
	if b, err := n.Backup(n.ctx); err == nil {
		b.Close()
		t.Error("Backup() succeeded")
	}
	n.record(mixed(10)...)
	if !n.Stats().HistoryDamaged {
		t.Error("the metrics do not show the damage")
	}
	flip()
	n.backup()
	if n.Stats().HistoryDamaged {
		t.Error("the metrics show damage after a snapshot without any")
	}
}

// Only the leader writes the daily backups. So a damaged one steps down, but not for another damaged node.
func TestADamagedLeaderStepsDown(t *testing.T) {
	t.Parallel()
	var engines sync.Map // by node id
	nodes := trio(t, func(c *Config) {
		id := c.Cluster.NodeID
		c.Cluster.Detail = func() []byte {
			if e, ok := engines.Load(id); ok {
				return must(json.Marshal(e.(*Engine).Describe(Load{})))
			}
			return nil
		}
	})
	nodes[0].record(mixed(300)...)
	for _, n := range nodes {
		engines.Store(n.NodeID, n.Engine)
		n.backup()
	}
	damage := func(n *node) {
		n.damageHistory()
		n.record(mixed(10)...)
		if err := n.TakeSnapshot(n.ctx); err == nil {
			t.Fatal("TakeSnapshot() succeeded")
		}
	}
	stays := func(n *node, why string) {
		t.Helper()
		if n.stepDownIfDamaged(n.ctx) {
			t.Errorf("%s stepped down, although %s", n.NodeID, why)
		}
	}
	first, others := leader(t, nodes)
	stays(first, "it is healthy")
	damage(others[0])
	damage(first)
	healthy := others[1]
	until(t, first.ctx, func() bool {
		for _, n := range nodes {
			if n.Leads() {
				n.stepDownIfDamaged(n.ctx)
			}
		}
		return healthy.Leads()
	})
	healthy.backup()
	damage(healthy)
	stays(healthy, "all are damaged")
}

func TestWhoMayFollowADamagedLeader(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		api.NodeStatus
		want bool
	}{
		"a healthy voter": {api.NodeStatus{Role: "voter", Healthy: true}, true},
		"itself":          {api.NodeStatus{Role: "leader", Healthy: true}, false},
		"a replica":       {api.NodeStatus{Role: "nonvoter", Healthy: true}, false},
		"down":            {api.NodeStatus{Role: "voter"}, false},
		"damaged":         {api.NodeStatus{Role: "voter", Healthy: true, NodeDetail: api.NodeDetail{HistoryDamaged: true}}, false},
		"a wrong clock":   {api.NodeStatus{Role: "voter", Healthy: true, NodeDetail: api.NodeDetail{ClockSkewMs: -90_000}}, false},
	} {
		if got := fitToLead(&c.NodeStatus); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

// known is what a client sees of a node's tenant: forms on disk change from
// release to release, this does not.
func (n *node) known() string {
	n.t.Helper()
	type model struct {
		Versions int
		Metrics  json.RawMessage
		State    json.RawMessage
	}
	all := struct {
		Interactions int64
		Models       map[string]model
	}{n.digest().Interactions[n.tenant], map[string]model{}}
	for _, m := range n.all() {
		d, err := n.Registry.ModelDetail(n.ctx, n.tenant, m.ID, true)
		if err != nil {
			n.t.Fatal(err)
		}
		all.Models[m.Key] = model{len(d.Versions), m.Metrics, d.ModelState}
	}
	b, err := json.MarshalIndent(all, "", " ")
	if err != nil {
		n.t.Fatal(err)
	}
	return string(b) + "\n"
}

var writeFixtures = flag.Bool("write-fixtures", false, "write the fixtures of this build's formats")

// What a release wrote, every later one opens: the fixtures of each stay. The
// first is what this one writes; -write-fixtures makes it, once.
func TestEveryReleasesBackupOpens(t *testing.T) {
	t.Parallel()
	path := filepath.Join("testdata", "backup-1.praetor")
	if *writeFixtures {
		n := lived(t)
		n.stop()
		n = start(t, n.dir)
		if err := os.WriteFile(path, n.backup(), 0o644); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path+".json", []byte(n.known()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	backups, err := filepath.Glob(filepath.Join("testdata", "backup-*.praetor"))
	if err != nil || len(backups) == 0 {
		t.Fatalf("no fixtures: %v", err)
	}
	for _, path := range backups {
		backup, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		want, err := os.ReadFile(path + ".json")
		if err != nil {
			t.Fatal(err)
		}
		dir := filepath.Join(t.TempDir(), "data")
		if _, err := cluster.RestoreBackup(cluster.Founders{DataDir: dir, NodeID: "n1"}, bytes.NewReader(backup)); err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		n := start(t, dir)
		if got := n.known(); got != string(want) {
			t.Errorf("%s: got\n%s\nwant\n%s", path, got, want)
		}
	}
}

// Events after a recovery come after those that only the lost disks had.
func TestRecoveryUsesNoIDAgain(t *testing.T) {
	t.Parallel()
	nodes := trio(t)
	lead, others := leader(t, nodes)
	left := others[0]
	if err := left.Node.Barrier(left.ctx); err != nil {
		t.Fatal(err)
	}
	left.stop()
	lead.tenant = nodes[0].tenant
	for i := range 20 {
		lead.model(fmt.Sprint("lost-", i), decision.Bayesian)
	}
	cursor := lead.head()
	if _, err := Recover(left.dir, false, zerolog.Nop()); err != nil {
		t.Fatal(err)
	}
	n := start(t, left.dir, func(c *Config) { c.Cluster.NodeID = left.NodeID })
	n.tenant = lead.tenant
	n.model("new", decision.Bayesian)
	if got := n.head(); !cursor.Less(got) {
		t.Errorf("the new event is %s, want one after %s", got, cursor)
	}
	want := n.digest()
	n.stop()
	n = start(t, left.dir, func(c *Config) { c.Cluster.NodeID = left.NodeID })
	if got := n.digest(); got.Sum() != want.Sum() {
		t.Errorf("after a restart: %+v, want %+v", got, want)
	}
}

// The volume of a node alone is put back twice.
func TestASecondRecoveryUsesNoIDAgain(t *testing.T) {
	t.Parallel()
	old := fresh(t)
	old.model("old", decision.Bayesian)
	cursor := old.head()
	old.stop()
	for round := range 2 {
		dir := t.TempDir()
		if err := os.CopyFS(dir, os.DirFS(old.dir)); err != nil {
			t.Fatal(err)
		}
		must(Recover(dir, false, zerolog.Nop()))
		n := start(t, dir)
		n.tenant = old.tenant
		n.model("first", decision.Bayesian)
		if got := n.head(); !cursor.Less(got) {
			t.Errorf("recovery %d: the new event is %s, want one after %s", round, got, cursor)
		}
		n.model("second", decision.Bayesian)
		cursor = n.head()
		n.stop()
	}
}
