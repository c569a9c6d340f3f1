package jobs

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
)

// A trainer that does not end although its job is cancelled keeps neither other trainings
// nor the node's stop waiting.
func TestATrainerThatDoesNotEnd(t *testing.T) {
	s := NewRunner(1)
	s.Patience = 0
	started, release, ended := make(chan struct{}), make(chan struct{}), make(chan struct{})
	stuck, err := s.StartFor(&core.Write{}, "t1", "stuck", TriggerRequest, func(context.Context, *Job) error {
		defer close(ended)
		close(started)
		<-release
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	<-started
	stuck.cancel()
	<-stuck.Done
	if got := stuck.Snapshot(); got.Status != JobCancelled {
		t.Errorf("the job = %+v, want it cancelled", got)
	}
	if _, err := s.StartFor(&core.Write{}, "t1", "stuck", TriggerRequest, nil); decision.KindOf(err) != decision.KindConflict {
		t.Errorf("another training of the model = %v, want a conflict while the first goes on", err)
	}
	next, err := s.StartFor(&core.Write{}, "t1", "next", TriggerRequest, func(context.Context, *Job) error { return nil })
	if err != nil {
		t.Fatal(err)
	}
	<-next.Done
	if got := next.Snapshot(); got.Status != JobSucceeded {
		t.Errorf("the next model's job = %+v, want it done", got)
	}
	s.Close()
	close(release)
	<-ended
}

// A training holds up other tenants until its time is over, also if its trainer does not end.
func TestATrainingHasATimeLimit(t *testing.T) {
	release := make(chan struct{})
	defer close(release)
	r := NewRunner(1)
	defer r.Close()
	r.Timeout, r.Patience = time.Millisecond, 0
	var all []*Job
	for tenant, work := range map[string]func(context.Context, *Job) error{
		"slow":  func(ctx context.Context, _ *Job) error { <-ctx.Done(); return ctx.Err() },
		"stuck": func(context.Context, *Job) error { <-release; return nil },
	} {
		j, err := r.StartFor(&core.Write{}, tenant, tenant, TriggerSchedule, work)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, j)
	}
	for _, j := range all {
		<-j.Done
		if got := j.Snapshot(); got.Status != JobFailed || !strings.Contains(got.Error.Message, "--train-timeout") {
			t.Errorf("%s is %s with %v, want a failure that names the flag", got.ModelID, got.Status, j.Err)
		}
	}
	if got := r.Failed.Load(); got != 2 {
		t.Errorf("%d failures are counted, want 2", got)
	}
}

// However many trainings a tenant starts, others can start theirs.
func TestATenantDoesNotFillTheQueue(t *testing.T) {
	r := NewRunner(1)
	defer r.Close()
	wait := func(ctx context.Context, _ *Job) error { <-ctx.Done(); return ctx.Err() }
	start := func(tenant string, i int) error {
		_, err := r.StartFor(&core.Write{}, tenant, fmt.Sprint(tenant, i), TriggerRequest, wait)
		return err
	}
	fill := func(tenant string) (n int) {
		for start(tenant, n) == nil {
			n++
		}
		if err := start(tenant, n); decision.KindOf(err) != decision.KindUnavailable {
			t.Errorf("one more training of %s: got %v, want unavailable", tenant, err)
		}
		return n
	}
	if n := fill("greedy"); n < maxJobsQueued/2 {
		t.Errorf("a tenant alone has %d trainings under way, want at least %d", n, maxJobsQueued/2)
	}
	for _, tenant := range []string{"second", "third", "fourth"} {
		if n := fill(tenant); n < 10 {
			t.Errorf("the %s tenant has %d trainings under way, want at least 10", tenant, n)
		}
	}
}

// A tenant with its sandboxes has one turn, and then each other tenant that waits.
func TestTenantsTakeTurns(t *testing.T) {
	r := NewRunner(1)
	defer r.Close()
	r.Owner = func(tenant string) string { return strings.TrimSuffix(tenant, "-sandbox") }
	running, end := make(chan string), make(chan struct{})
	start := func(tenant, model string) *Job {
		j, err := r.StartFor(&core.Write{}, tenant, model, TriggerRequest, func(context.Context, *Job) error {
			running <- model
			<-end
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		return j
	}
	start("a", "a1")
	order := []string{<-running}
	start("a", "a2")
	start("a-sandbox", "a3")
	cancelled := start("c", "cancelled")
	start("b", "b1")
	start("b", "b2")
	start("c", "c1")
	cancelled.cancel()
	<-cancelled.Done
	for range 5 {
		end <- struct{}{}
		order = append(order, <-running)
	}
	close(end)
	if got, want := strings.Join(order, " "), "a1 b1 c1 a2 b2 a3"; got != want {
		t.Errorf("the order is %s, want %s", got, want)
	}
}

func TestSandboxesDoNotFillTheQueue(t *testing.T) {
	r := NewRunner(1)
	defer r.Close()
	r.Owner = func(tenant string) string { owner, _, _ := strings.Cut(tenant, "-"); return owner }
	start := func(tenant string, i int) error {
		_, err := r.StartFor(&core.Write{}, tenant, fmt.Sprint(tenant, "/", i), TriggerRequest,
			func(ctx context.Context, _ *Job) error { <-ctx.Done(); return ctx.Err() })
		return err
	}
	for sandbox := range 20 {
		for i := range maxJobsQueued {
			_ = start(fmt.Sprint("greedy-", sandbox), i) // most are refused
		}
	}
	if got, want := r.UnderWay(), maxJobsQueued/2+1; got != want {
		t.Errorf("the sandboxes of one tenant have %d trainings under way, want %d", got, want)
	}
	if err := start("other", 0); err != nil {
		t.Errorf("the training of another tenant: %v", err)
	}
}

func TestOnlyOrphansAreCancelled(t *testing.T) {
	type tenants = map[string]catalogue.Tenant
	for name, c := range map[string]struct {
		then tenants
		want api.JobStatus
	}{
		"the tenant stays":        {tenants{"t1": {Ordinal: 1}}, JobSucceeded},
		"a snapshot is installed": {nil, JobSucceeded},
		"it is deleted":           {tenants{}, JobCancelled},
		"another has its id":      {tenants{"t1": {Ordinal: 2}}, JobCancelled},
	} {
		r, now, looked := NewRunner(1), tenants{"t1": {Ordinal: 1}}, make(chan struct{})
		r.tenants = func() tenants { return now }
		j, err := r.StartFor(&core.Write{}, "t1", "m", TriggerRequest, func(ctx context.Context, _ *Job) error { <-looked; return ctx.Err() })
		if err != nil {
			t.Fatal(err)
		}
		now = c.then
		r.CancelOrphans()
		close(looked)
		if <-j.Done; j.Snapshot().Status != c.want {
			t.Errorf("%s: got %s, want %s", name, j.Snapshot().Status, c.want)
		}
		r.Close()
	}
}

func TestLargeResultsAreForgottenFirst(t *testing.T) {
	s := NewRunner(1)
	defer s.Close()
	run := func(bytes int) *Job {
		j, err := s.StartFor(&core.Write{}, "t1", "m", TriggerRequest, func(_ context.Context, j *Job) error {
			j.Result.Model = &catalogue.Model{Name: strings.Repeat("x", bytes)}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		<-j.Done
		return j
	}
	small := run(1)
	for range 30 {
		run(1 << 20)
	}
	if last := run(2 << 20); len(s.byID) > 16 || s.byID[small.ID] == nil || s.byID[last.ID] == nil {
		t.Errorf("got %d jobs; want at most 16, with the small one and the last", len(s.byID))
	}
	for range maxJobsKept {
		run(1)
	}
	if len(s.order) != maxJobsKept || s.byID[small.ID] != nil {
		t.Errorf("got %d jobs, want the newest %d", len(s.order), maxJobsKept)
	}
}
