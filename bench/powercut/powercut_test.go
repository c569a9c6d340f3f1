package powercut

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"
)

const (
	bulk     = "POST respond/bulk"
	snapshot = "POST cluster/snapshot"
)

// outcomes have no idempotency keys, which would hide that one is applied twice.
func outcomes(from, to int) object {
	var all []object
	for i := from; i < to; i++ {
		all = append(all, object{"customerId": fmt.Sprint("customer-", i), "offerId": fmt.Sprint("offer-", i%2), "outcome": "accept"})
	}
	return object{"outcomes": all}
}

// begin starts the nodes and makes a tenant whose model has learned.
func (r *recording) begin() {
	r.start()
	r.write("POST tenants", object{"id": tenant, "name": tenant})
	r.write("POST algorithm-models", object{"key": "bandit", "name": "bandit", "modelType": "thompson_bandit", "status": "active", "learningConfig": object{"autoLearn": true}})
	r.write(bulk, outcomes(0, 3))
}

// From an empty disk through snapshots, a log that is cut and a restart.
func TestPowerCutOfANodeAlone(t *testing.T) {
	t.Parallel()
	r := record(t, 1, "--customers-in-memory=64")
	r.begin()
	for round := range 3 {
		r.send(r.node, snapshot, object{})
		r.write(bulk, outcomes(0, 30))
		r.write("PUT algorithm-models/bandit", object{"description": fmt.Sprint("round ", round)})
		if round == 1 {
			r.stop()
			r.start()
		}
	}
	must(t, r.cutPower(7))
}

// The log gets a new file twice, and each takes a write.
func TestPowerCutWhileTheLogIsRewritten(t *testing.T) {
	if *brief {
		t.Skip("waits for the node's timer")
	}
	t.Parallel()
	r := record(t, 1, "--log-retention=6s", "--snapshot-interval=0s", "--snapshot-entries=1000", "--trailing-entries=2000")
	r.begin()
	r.from, r.only = len(r.answers), regexp.MustCompile(`raft\.db\.tmp|^the answer`)
	for range 2 {
		had, err := os.Stat(r.node.Data() + "/raft.db")
		must(t, err)
		r.await(func(context.Context) error {
			has, err := os.Stat(r.node.Data() + "/raft.db")
			if err == nil && os.SameFile(had, has) {
				return errors.New("the log is not rewritten")
			}
			return err
		})
		r.write(bulk, outcomes(0, 3))
	}
	must(t, r.cutPower(0))
}

// A follower that has answered a write has it on its own disk, also while it gets a snapshot
// from the leader. It is started without the others, which would make up for what it lost.
func TestPowerCutOfAFollower(t *testing.T) {
	t.Parallel()
	r := record(t, 3)
	r.begin()
	r.stop()
	had, _ := os.ReadDir(r.node.Data() + "/snapshots")
	others := r.cluster.Nodes[1:]
	for i := range 4 {
		for j := range 4 {
			r.await(others[0].Ready)
			r.send(others[0], "POST tenants", object{"id": fmt.Sprintf("other-%d-%d", i, j), "name": "other"})
		}
		for _, n := range others {
			r.send(n, snapshot, object{})
		}
	}
	r.start()
	r.write(bulk, outcomes(0, 3))
	r.write(bulk, outcomes(0, 4))
	r.from = 1
	r.prepare = func() error {
		return run(t.Context(), *praetor, "cluster", "recover", "--data="+r.node.Data(), "--yes")
	}
	if got, _ := os.ReadDir(r.node.Data() + "/snapshots"); len(got) <= len(had) {
		t.Fatalf("the node has the snapshots %v, want one from the leader after %v", got, had)
	}
	must(t, r.cutPower(4))
}

// A snapshot has neither the key of the secrets nor the files of logged decisions, and the log
// before it is not applied again.
func TestPowerCutAndFilesOutsideTheLog(t *testing.T) {
	t.Parallel()
	r := record(t, 1)
	r.begin()
	r.write("PUT algorithm-models/bandit/decision-log", object{"enabled": true})
	for _, customer := range []string{"customer-0", "customer-1"} {
		r.send(r.node, "POST algorithm-models/bandit/score", object{"customerId": customer, "attributes": object{}})
	}
	r.stop() // completes the file
	r.start()
	r.from = r.write("POST /api/v2/warehouse/connections", object{"provider": "postgres", "config": object{"host": "db.example.com", "database": "shop", "user": "praetor", "password": "secret"}})
	key, err := os.ReadFile(r.node.Data() + "/credentials.key")
	must(t, err)
	erased := r.write("DELETE customers/customer-0", nil)
	r.send(r.node, snapshot, object{})
	r.also = func(acknowledged int, _ string) error {
		if got, err := os.ReadFile(r.node.Data() + "/credentials.key"); !slices.Equal(got, key) {
			return fmt.Errorf("the key of the secrets is lost: %v", err)
		}
		files, err := readImage(r.node.Data() + "/decisions")
		if got := fmt.Sprint(files); !strings.Contains(got, "customer-1") || acknowledged >= erased && strings.Contains(got, "customer-0") {
			return fmt.Errorf("got the logged decisions %s, want those of the customers who were not erased", got)
		}
		return err
	}
	must(t, r.cutPower(4))
}

var interactionID = regexp.MustCompile(`"(?:id|interactionId)":"([^"]+)"`)

// The log says what the lake has, and nobody writes that again.
func TestPowerCutAndTheLake(t *testing.T) {
	t.Parallel()
	r := record(t, 1, "--lake=DISK/lake", "--lake-every=1s")
	r.begin()
	r.from = len(r.answers)
	r.also = func(_ int, state string) error {
		type row struct {
			ID string `parquet:"interactionId"`
		}
		var got, want []string
		files, _ := filepath.Glob(r.root + "/lake/interactions/*/*/*.parquet")
		for _, file := range files {
			rows, err := parquet.ReadFile[row](file)
			if err != nil {
				return err
			}
			for _, row := range rows {
				got = append(got, row.ID)
			}
		}
		history, _, _ := strings.Cut(state, "\n")
		for _, m := range slices.Backward(interactionID.FindAllStringSubmatch(history, -1)) {
			want = append(want, m[1])
		}
		if len(got) == 0 || !slices.Equal(got, want) {
			return fmt.Errorf("the lake has %q, want %q", got, want)
		}
		return nil
	}
	written := func(context.Context) error { return r.also(0, r.states[len(r.answers)]) }
	r.await(written)
	r.write(bulk, outcomes(0, 3))
	r.await(written)
	r.write("PUT algorithm-models/bandit", object{"description": "later"})
	must(t, r.cutPower(2))
}

// The tests above can fail: without the syncs of any of these files they do.
func TestAMissingSyncIsFound(t *testing.T) {
	t.Parallel()
	r := record(t, 1)
	r.begin()
	for range 3 {
		r.write(bulk, outcomes(0, 3))
		r.send(r.node, snapshot, object{})
	}
	r.from = r.write(bulk, outcomes(0, 3))
	r.stop()
	last := map[string]crash{}
	for _, path := range []string{"none", `^$`, `raft\.db$`, `high-water`, `node\.json`, `snapshots$`, `(?i)manifest`, `\.sst$`} {
		r.ignoreSync = regexp.MustCompile(path).MatchString
		last[path] = r.crashes()[0] // just after the last answer
	}
	for path, c := range last {
		if err := r.check(c); (err == nil) != (path == "none") {
			t.Errorf("without the syncs of %s: got the error %v", path, err)
		}
	}
}
