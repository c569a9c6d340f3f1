package powercut

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"hash/maphash"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/bench/nodes"
)

var (
	praetor = flag.String("praetor", "", "the program; none: the tests that start nodes are skipped")
	brief   = flag.Bool("brief", false, "start nodes from a sample of the states")
	seed    = flag.Uint64("seed", 1, "of the sectors and names that are lost")
	timeout = flag.Duration("wait", 30*time.Second, "how long a node may take to show what it must have")
)

const tenant = "shop"

// recording is the life of a node under strace, with what its client knows.
type recording struct {
	t           *testing.T
	root, trace string // the disk's directory, and strace's file
	flags       []string
	cluster     *nodes.Cluster
	node        *nodes.Node

	answers []nodes.Answer // to the writes, which are sent one at a time
	states  []string       // what the API showed before the first write, and after each

	from       int                                        // power cuts begin after so many writes
	only       *regexp.Regexp                             // power cuts come only after these calls; nil: after all
	ignoreSync func(path string) bool                     // see disk
	prepare    func() error                               // comes before each start; may be nil
	also       func(acknowledged int, state string) error // must become true after each start; may be nil
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// record prepares a cluster whose first node is traced. DISK in a flag is that node's disk.
func record(t *testing.T, size int, flags ...string) *recording {
	if *praetor == "" {
		t.Skip("needs strace and the program: make powercut")
	}
	dir, err := filepath.EvalSymlinks(t.TempDir())
	must(t, err)
	r := &recording{t: t, root: dir + "/disk", trace: dir + "/trace"}
	must(t, os.Mkdir(r.root, 0o700))
	r.flags = []string{"--drain-delay=0s", "--snapshot-entries=2", "--trailing-entries=4", "--snapshot-interval=1h"}
	for _, f := range flags {
		r.flags = append(r.flags, strings.ReplaceAll(f, "DISK", r.root))
	}
	places := make([]nodes.Place, size)
	places[0] = nodes.Place{Wrap: strace(r.trace), Data: r.root}
	r.cluster, err = nodes.New(nodes.Config{Command: []string{*praetor, "serve"}, Flags: r.flags, Dir: dir, Places: places})
	must(t, err)
	t.Cleanup(func() { must(t, r.cluster.Close()) })
	r.node = r.cluster.Nodes[0]
	return r
}

func (r *recording) await(ok func(context.Context) error) {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), *timeout)
	defer cancel()
	if err := nodes.Await(ctx, ok); err != nil {
		log, _ := r.node.LogFrom(0, 2000)
		r.t.Fatalf("%v\n%s", err, log)
	}
}

func (r *recording) start() {
	r.t.Helper()
	must(r.t, r.cluster.Start(r.t.Context()))
	r.await(r.cluster.AwaitReady)
	if r.states == nil {
		r.noteState()
	}
}

// stop stops the node, and waits for the last line of strace.
func (r *recording) stop() {
	r.t.Helper()
	must(r.t, r.node.Terminate(r.t.Context()))
	last := regexp.MustCompile(fmt.Sprintf(`\n%d +\+\+\+ exited`, r.node.Process().Pid()))
	r.await(func(context.Context) error {
		trace, err := os.ReadFile(r.trace)
		if err == nil && !last.Match(trace[max(0, len(trace)-1000):]) {
			err = errors.New("strace has not ended")
		}
		return err
	})
}

type object = map[string]any

func request(ctx context.Context, n *nodes.Node, route string, body any) (nodes.Answer, error) {
	method, path, _ := strings.Cut(route, " ")
	r := nodes.Request{Method: method, Path: "/api/v1/" + path, Tenant: tenant, Body: body}
	if strings.HasPrefix(path, "/") {
		r.Path = path
	}
	if path == "tenants" || strings.HasPrefix(path, "cluster") {
		r.Tenant = ""
	}
	a, err := n.Do(ctx, r)
	if err == nil && !a.OK() {
		err = fmt.Errorf("%s: %s", route, &a)
	}
	return a, err
}

func (r *recording) send(n *nodes.Node, route string, body any) nodes.Answer {
	r.t.Helper()
	a, err := request(r.t.Context(), n, route, body)
	must(r.t, err)
	return a
}

// write makes a write that no power cut after its answer may lose, and returns its number.
func (r *recording) write(route string, body any) int {
	r.t.Helper()
	r.answers = append(r.answers, r.send(r.node, route, body))
	r.noteState()
	return len(r.answers)
}

func (r *recording) noteState() {
	r.t.Helper()
	s, err := stateOf(r.t.Context(), r.node)
	must(r.t, err)
	r.states = append(r.states, s)
}

// stateOf returns what the API shows of the tenant.
func stateOf(ctx context.Context, n *nodes.Node) (string, error) {
	var state strings.Builder
	for _, path := range []string{
		"interaction-history?limit=100", "algorithm-models/bandit?include=modelState", "audit-logs",
		"interaction-summaries?customerId=customer-0", "interaction-summaries?customerId=customer-1",
	} {
		a, err := request(ctx, n, "GET "+path, nil)
		if a.Status/100 == 4 { // not made yet
			a.Body = []byte(a.Code)
		} else if err != nil {
			return "", err
		}
		fmt.Fprintf(&state, "%s: %s\n", path, a.Body)
	}
	return state.String(), nil
}

// crash is a state of the disk after a power cut.
type crash struct {
	image        image
	loss         loss
	after        string // the last call
	acknowledged int    // writes
}

// unread matches what is inside the directories that a start removes without reading them.
// States that differ only there count as equal.
var unread = regexp.MustCompile(`/(history/live-\d+|snapshots/[^/]+\.tmp)/.`)

// crashes returns all that a power cut can leave, after each call and each answer. Of equal
// states it returns the last, which must have the most writes.
func (r *recording) crashes() []crash {
	var all []crash
	var points, acknowledged int
	seen, hashSeed := map[uint64]int{}, maphash.MakeSeed()
	random := rand.New(rand.NewPCG(*seed, 0))
	d := &disk{path: r.root, ignoreSync: r.ignoreSync}
	d.changed = func(call string) {
		if acknowledged < r.from || r.only != nil && !r.only.MatchString(call) {
			return
		}
		points++
		for _, l := range []loss{loseAll, loseBytes, loseSome, loseNothing} {
			c := crash{d.root.cut(l, random), l, call, acknowledged}
			var sum uint64
			for path, content := range c.image {
				if !unread.MatchString(path) {
					sum += maphash.Comparable(hashSeed, [2]string{path, content})
				}
			}
			if i, ok := seen[sum]; !ok {
				seen[sum], all = len(all), append(all, c)
			} else if l == loseAll || all[i].acknowledged < acknowledged {
				all[i] = c
			}
		}
	}
	d.sent = func(data string) {
		if acknowledged == len(r.answers) {
			return
		}
		if a := r.answers[acknowledged]; strings.HasPrefix(data, fmt.Sprint("HTTP/1.1 ", a.Status)) && strings.HasSuffix(data, "\r\n\r\n"+string(a.Body)) {
			acknowledged++
			d.changed("the answer")
		}
	}
	trace, err := os.ReadFile(r.trace)
	must(r.t, err)
	must(r.t, d.replay(string(trace)))
	if acknowledged != len(r.answers) {
		r.t.Fatalf("the trace has %d answers, want %d", acknowledged, len(r.answers))
	}
	want, err := readImage(r.root)
	must(r.t, err)
	if got := d.root.cut(loseNothing, nil); !maps.Equal(got, want) {
		r.t.Fatalf("the node makes a call that the model does not know: the content of\n%q\nis not that of\n%q", slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want)))
	}
	r.t.Logf("%d writes, %d crash points, %d different states of the disk", acknowledged, points, len(all))
	return all
}

func readImage(dir string) (image, error) {
	im := image{}
	return im, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		name := strings.TrimPrefix(path, dir)
		if err != nil || d.IsDir() {
			im[name+"/"] = ""
			return err
		}
		b, err := os.ReadFile(path)
		im[name] = string(b)
		return err
	})
}

// cutPower ends the recording and starts a node after every crash. In the short form it takes
// two samples of a size: of the crashes that lose all that was not synced, and of the others.
func (r *recording) cutPower(size int) error {
	r.stop()
	must(r.t, r.cluster.Close())
	crashes := r.crashes()
	if *brief {
		// Among the first writes to the log is the one that makes it.
		first := slices.DeleteFunc(slices.Clone(crashes), func(c crash) bool { return c.acknowledged > 0 || !strings.Contains(c.after, "raft.db") })
		crashes = slices.Concat(first[:min(len(first), 8)], sample(crashes, true, size), sample(crashes, false, size))
	}
	for _, c := range crashes {
		if err := r.check(c); err != nil {
			return fmt.Errorf("power cut after %s, with %d writes acknowledged (lost of what was not synced: %s): %w", c.after, c.acknowledged, c.loss, err)
		}
	}
	r.t.Logf("%d starts", len(crashes))
	return nil
}

// sample returns crashes at even distances, the last one among them.
func sample(crashes []crash, losesAll bool, size int) (some []crash) {
	crashes = slices.DeleteFunc(slices.Clone(crashes), func(c crash) bool { return (c.loss == loseAll) != losesAll })
	size = min(size, len(crashes))
	for i := range size {
		some = append(some, crashes[(i+1)*len(crashes)/size-1])
	}
	return some
}

// check starts a node. It must show what the recorded one showed after the last acknowledged
// write, or after the write that was under way, and it must take another write.
func (r *recording) check(c crash) error {
	ctx, cancel := context.WithTimeout(r.t.Context(), *timeout)
	defer cancel()
	must(r.t, c.image.replace(r.root))
	if r.prepare != nil {
		if err := r.prepare(); err != nil {
			return err
		}
	}
	alone, err := nodes.New(nodes.Config{Command: []string{*praetor, "serve"}, Flags: r.flags, Dir: r.root, Places: make([]nodes.Place, 1)})
	must(r.t, err)
	defer func() { must(r.t, alone.Close()) }()
	must(r.t, alone.Start(ctx))
	n := alone.Nodes[0]
	if err := n.AwaitReady(ctx); err != nil {
		log, _ := n.LogFrom(0, 2000)
		return fmt.Errorf("%w\n%s", err, log)
	}
	got, err := stateOf(ctx, n)
	if err != nil {
		return err
	}
	if want := r.states[c.acknowledged:min(c.acknowledged+2, len(r.states))]; !slices.Contains(want, got) {
		return fmt.Errorf("the node has another state: got\n%.3000s\nwant\n%.3000s", got, want[0])
	}
	if _, err := request(ctx, n, "POST tenants", object{"id": "later", "name": "later"}); err != nil || r.also == nil {
		return err
	}
	return nodes.Await(ctx, func(context.Context) error { return r.also(c.acknowledged, got) })
}

func run(ctx context.Context, line ...string) error {
	if out, err := exec.CommandContext(ctx, line[0], line[1:]...).CombinedOutput(); err != nil {
		return fmt.Errorf("%q: %w\n%s", line, err, out)
	}
	return nil
}
