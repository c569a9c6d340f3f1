package chaos

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/bench/nodes"
)

// fakeLife has nodes that a fault has ended. Their processes do nothing, and every request gets the answer.
func fakeLife(t *testing.T, answer string) *life {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, answer) }))
	t.Cleanup(server.Close)
	c, err := nodes.New(nodes.Config{Command: []string{"sh", "-c", "exec cat"}, Dir: t.TempDir(), Places: make([]nodes.Place, size)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	l := &life{cluster: c, ledger: newLedger()}
	for _, n := range c.Nodes {
		n.Addr = server.Listener.Addr().String()
		m := &member{Node: n}
		m.mayEnd.Store(true)
		l.members = append(l.members, m)
	}
	return l
}

func TestRevivedNodesGoOn(t *testing.T) {
	l := fakeLife(t, "{}")
	if _, err := l.converge(t.Context(), &findings{}); err != nil {
		t.Fatal(err)
	}
	for _, m := range l.members {
		if err := m.Process().Stop(); err != nil {
			t.Errorf("%s ended with %v, want it to run until it is stopped", m.ID(), err)
		}
	}
}

func TestADuplicateCountsOnceForAllNodes(t *testing.T) {
	var c counts
	if err := fakeLife(t, `{"pagination":{"total":1}}`).countAll(t.Context(), &findings{}, &c); err != nil || c.Duplicated != 1 {
		t.Errorf("got %d duplicates and %v, want 1", c.Duplicated, err)
	}
}

func TestPartsThatDiffer(t *testing.T) {
	got := differingParts(map[string][]map[string]string{
		"n1": {{"equal": "a", "moving": "a", "wrong": "a"}, {"equal": "a", "moving": "b", "wrong": "a"}},
		"n2": {{"equal": "a", "moving": "b", "wrong": "b"}, {"equal": "a", "moving": "b", "wrong": "b"}},
	})
	if !slices.Equal(got, []string{"wrong"}) {
		t.Errorf("got %v", got)
	}
}
