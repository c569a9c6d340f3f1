package jobs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/idempotency"
	"github.com/praetor-engine/praetor/internal/learn"
)

// Result is a training's outcome.
type Result struct {
	Model       *catalogue.Model
	SampleCount int
	Metrics     learn.Metrics
	// Optimization is, instead of all that, an optimization's model as the training left it.
	Optimization any
}

// The job statuses.
const (
	JobQueued    api.JobStatus = "queued"
	JobRunning   api.JobStatus = "running"
	JobSucceeded api.JobStatus = "succeeded"
	JobFailed    api.JobStatus = "failed"
	JobCancelled api.JobStatus = "cancelled"
)

// What a job was started by.
const (
	TriggerRequest  = "request"
	TriggerSchedule = "schedule"
)

// maxJobsKept is how many jobs are remembered after their end, the newest.
const maxJobsKept = 1000

// maxJobBytes bounds their results and errors together. A result has a whole model, and is in no quota.
const maxJobBytes = 16 << 20

// maxJobsQueued is how many jobs may wait for a worker. A tenant with its sandboxes may have as many
// under way as there are places free: half of them when it is alone, which leaves room for others.
const maxJobsQueued = 200

// DefaultTimeout leaves room for both fits of a gradient boosted model: the ML worker has an hour for each.
const DefaultTimeout = 2 * time.Hour

// Runner runs the background work of this node. A job is known to the node that
// runs it, which others ask, and forgotten by a restart: what it achieves is in the
// log.
type Runner struct {
	mu       sync.Mutex
	byID     map[string]*Job
	order    []*Job          // oldest first
	training map[string]*Job // model id → its training under way
	workers  int
	running  []*Job // have a worker
	aside    []*Job // run without one; see StepAside
	waiting  []*Job // for one, in the order of their turns
	working  sync.WaitGroup
	ctx      context.Context
	stop     context.CancelFunc
	place    uint64 // of the newest job

	// Failed and Skipped count scheduled and automatic trainings: those that failed, and those that
	// had too little data.
	Failed, Skipped atomic.Uint64

	// Timeout is how long a job may run. Its wait for a worker does not count.
	Timeout time.Duration
	// Patience is how long a cancelled job may go on. Then it counts as ended, although its
	// trainer does not end: neither its worker nor the node's stop wait for it. Its model cannot be
	// trained here again.
	Patience time.Duration
	// Owner returns the tenant whose turns a tenant uses: that of a sandbox, else itself.
	Owner func(tenant string) string
	// tenants returns nil while the node installs a snapshot. The ordinal distinguishes a tenant from
	// a deleted one with its id, whose jobs may still be here.
	tenants func() map[string]catalogue.Tenant
}

// tenantKey names one tenant, and no later one with its id.
type tenantKey struct {
	id      string
	ordinal uint32
}

func (s *Runner) keyOf(tenant string) tenantKey {
	return tenantKey{tenant, s.tenants()[tenant].Ordinal}
}

// Job is one training.
type Job struct {
	ID      string
	tenant  tenantKey
	owner   tenantKey     // see Runner.Owner
	turn    chan struct{} // closed when it has a worker
	model   string
	trigger string
	once    onceKey // of the request that started it
	place   uint64  // in lists
	bytes   int     // of its result or error, 0 until its end; guarded by Runner.mu
	cancel  context.CancelFunc
	Done    chan struct{} // closed at the end; then result, receipt and err stand
	Result  Result
	Receipt core.Receipt
	Err     error

	mu       sync.Mutex
	status   api.JobStatus
	progress float64
	created  decision.Time
	finished decision.Time
}

// onceKey is a request's idempotency key with what it was used for; without
// a key it is empty.
type onceKey struct {
	key         string
	fingerprint uint64
}

// NewRunner returns a runner of so many jobs at a time.
func NewRunner(workers int) *Runner {
	ctx, cancel := context.WithCancel(context.Background())
	return &Runner{
		byID: map[string]*Job{}, training: map[string]*Job{}, workers: workers, ctx: ctx, stop: cancel,
		Timeout: DefaultTimeout, Patience: 10 * time.Second, Owner: func(tenant string) string { return tenant },
		tenants: func() map[string]catalogue.Tenant { return nil },
	}
}

// StartFor queues work for a model that has none under way. A request with the same idempotency key
// finds the job that it started.
func (s *Runner) StartFor(w *core.Write, tenant, model, trigger string, work func(context.Context, *Job) error) (*Job, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	of, once := s.keyOf(tenant), onceKey{w.IdempotencyKey, w.Fingerprint}
	if j, err := s.repeated(of, once); j != nil || err != nil {
		return j, err
	}
	if s.ctx.Err() != nil {
		return nil, decision.Errorf(decision.KindUnavailable, "the node is stopping")
	}
	if running := s.training[model]; running != nil {
		return nil, decision.Errorf(decision.KindConflict, "the model is being trained already, by job %s", running.ID)
	}
	owner := s.keyOf(s.Owner(tenant))
	if own, free := s.underWayOf(owner), maxJobsQueued+s.workers-len(s.training); own >= free {
		return nil, decision.Errorf(decision.KindUnavailable, "%d trainings of the tenant and its sandboxes wait already, and %d of others", own, len(s.training)-own)
	}
	ctx, cancel := context.WithCancel(s.ctx)
	j := &Job{
		ID: core.NewID("job"), tenant: of, model: model, trigger: trigger, once: once, cancel: cancel,
		owner: owner, turn: make(chan struct{}), Done: make(chan struct{}), status: JobQueued, created: decision.TimeOf(time.Now()),
	}
	j.place = s.nextPlace(j)
	s.byID[j.ID], s.training[model] = j, j
	s.order, s.waiting = append(s.order, j), append(s.waiting, j)
	s.next()
	s.working.Go(func() { s.run(ctx, j, work) })
	return j, nil
}

// nextPlace orders the jobs of all nodes by when they were made; of one millisecond
// by 20 bits of their ids.
func (s *Runner) nextPlace(j *Job) uint64 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(j.ID))
	s.place = max(s.place+1, uint64(j.created)<<20|uint64(h.Sum32()>>12))
	return s.place
}

// repeated returns the job that a request with this idempotency key started in the
// last 24 hours, unless it failed: then it may be tried again.
func (s *Runner) repeated(tenant tenantKey, once onceKey) (*Job, error) {
	if once.key == "" {
		return nil, nil
	}
	now := decision.TimeOf(time.Now())
	for _, j := range slices.Backward(s.order) {
		if j.once.key != once.key || j.tenant != tenant || now-j.created >= idempotency.Lifetime {
			continue
		}
		if j.once.fingerprint != once.fingerprint {
			return nil, idempotency.Reused()
		}
		if status := j.Snapshot().Status; status == JobFailed || status == JobCancelled {
			return nil, nil
		}
		return j, nil
	}
	return nil, nil
}

func (s *Runner) run(ctx context.Context, j *Job, work func(context.Context, *Job) error) {
	defer j.cancel()
	select {
	case <-j.turn:
		j.set(JobRunning)
		j.Err = s.attempt(ctx, j, work)
	case <-ctx.Done():
		s.release(j)
		j.Err = ctx.Err()
	}
	s.leave(j)
	s.CountFailure(j.trigger, j.Err)
	s.forget(j)
	j.finish()
}

// The reasons of the errors of trainings with too little data: of a model, and of an optimization.
const (
	ReasonInsufficientData = "insufficient_data"
	ReasonNoObservations   = "no_observations"
)

// CountFailure counts the error of a training for which no client waits. The runner counts those of
// its jobs, the caller those of trainings that could not start.
func (s *Runner) CountFailure(trigger string, err error) {
	var e *decision.Error
	switch {
	case err == nil, trigger == TriggerRequest, errors.Is(err, context.Canceled):
	case errors.As(err, &e) && (e.Reason == ReasonInsufficientData || e.Reason == ReasonNoObservations):
		s.Skipped.Add(1)
	default:
		s.Failed.Add(1)
	}
}

// leave ends a job's wait or its turn. After a turn the other jobs of its tenant go to the end of
// the queue, so a tenant waits for one training of each other tenant and not for all of them.
func (s *Runner) leave(j *Job) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := slices.Index(s.waiting, j); i >= 0 {
		s.waiting = slices.Delete(s.waiting, i, i+1)
		return
	}
	var others, own []*Job
	for _, w := range s.waiting {
		if w.owner == j.owner {
			own = append(own, w)
		} else {
			others = append(others, w)
		}
	}
	s.running, s.aside, s.waiting = without(s.running, j), without(s.aside, j), append(others, own...)
	s.next()
}

func without(all []*Job, j *Job) []*Job {
	return slices.DeleteFunc(all, func(other *Job) bool { return other == j })
}

// StepAside gives a job's worker to other tenants, as the job is about to wait for a server that
// may never answer. It goes on without a worker. As many jobs may do so as there are workers.
func (s *Runner) StepAside(j *Job) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.aside) < s.workers && slices.Contains(s.running, j) {
		s.running, s.aside = without(s.running, j), append(s.aside, j)
		s.next()
	}
}

// next gives free workers to the jobs that wait. No tenant runs more jobs than there are workers,
// or it could hold the workers too with a server that hangs. The caller holds the lock.
func (s *Runner) next() {
	for len(s.running) < s.workers && s.ctx.Err() == nil {
		i := slices.IndexFunc(s.waiting, func(j *Job) bool { return countOf(s.running, j.owner)+countOf(s.aside, j.owner) < s.workers })
		if i < 0 {
			return
		}
		j := s.waiting[i]
		s.running, s.waiting = append(s.running, j), slices.Delete(s.waiting, i, i+1)
		close(j.turn)
	}
}

func countOf(all []*Job, owner tenantKey) (n int) {
	for _, j := range all {
		if j.owner == owner {
			n++
		}
	}
	return n
}

// attempt does the work, and gives it up when it does not end after it was cancelled or timed out.
func (s *Runner) attempt(ctx context.Context, j *Job, work func(context.Context, *Job) error) (err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, s.Timeout, &decision.Error{
		Kind: decision.KindUnavailable, Reason: ReasonTimeout, Err: context.DeadlineExceeded,
		Msg: fmt.Sprintf("the training was stopped after %v: train on less data or a smaller model, or ask the operator to raise --train-timeout", s.Timeout),
	})
	defer cancel()
	defer func() { err = Cause(ctx, err) }()
	ended := make(chan error, 1)
	go func() {
		err := yielding(func() error { return guarded(ctx, j, work) })
		s.release(j)
		ended <- err
	}()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
	}
	select {
	case err := <-ended:
		return err
	case <-time.After(s.Patience):
		return ctx.Err()
	}
}

// ReasonTimeout refines the error of a training that ran for longer than Runner.Timeout.
const ReasonTimeout = "train_timeout"

// Cause returns the error of a job's work, or that of Runner.Timeout if this ended the work.
func Cause(ctx context.Context, err error) error {
	if errors.Is(err, context.DeadlineExceeded) && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return context.Cause(ctx)
	}
	return err
}

// release lets the job's model be trained again.
func (s *Runner) release(j *Job) {
	s.mu.Lock()
	delete(s.training, j.model)
	s.mu.Unlock()
}

// guarded runs the work; a panic of a trainer fails its job and nothing else.
func guarded(ctx context.Context, j *Job, work func(context.Context, *Job) error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = &decision.Error{Kind: decision.KindInternal, Op: "engine.train", Msg: "the training failed", Err: fmt.Errorf("panic: %v", r)}
		}
	}()
	return work(ctx, j)
}

// forget makes room for a job that ends. Of those that have ended, the oldest go if they are too many, and
// the largest if they are too large.
func (s *Runner) forget(j *Job) {
	size := len(fmt.Sprint(j.Err))
	if j.Err == nil {
		result, _ := json.Marshal(&j.Result)
		size += len(result)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	ended := slices.DeleteFunc(slices.Clone(s.order), func(other *Job) bool { return other.bytes == 0 })
	j.bytes = size
	for _, other := range ended {
		size += other.bytes
	}
	for len(ended) >= maxJobsKept || len(ended) > 0 && size > maxJobBytes {
		goes := ended[0]
		if len(ended) < maxJobsKept {
			goes = slices.MaxFunc(ended, func(a, b *Job) int { return a.bytes - b.bytes })
		}
		delete(s.byID, goes.ID)
		s.order, ended, size = without(s.order, goes), without(ended, goes), size-goes.bytes
	}
}

// CancelOrphans cancels the trainings of tenants that were deleted: nobody can ask for them, or
// cancel them, any more.
func (s *Runner) CancelOrphans() {
	s.mu.Lock()
	defer s.mu.Unlock()
	tenants := s.tenants()
	for _, j := range s.training {
		if tenants != nil && tenants[j.tenant.id].Ordinal != j.tenant.ordinal {
			j.cancel()
		}
	}
}

// Stopping reports whether the node is stopping, and with it every job.
func (s *Runner) Stopping() bool { return s.ctx.Err() != nil }

// UnderWay returns how many trainings are queued or running.
func (s *Runner) UnderWay() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.training)
}

// underWayOf counts the trainings of a tenant and its sandboxes. The caller holds the lock.
func (s *Runner) underWayOf(owner tenantKey) (n int) {
	for _, j := range s.training {
		if j.owner == owner {
			n++
		}
	}
	return n
}

// Close cancels every job and waits for their ends, as long as Patience.
func (s *Runner) Close() {
	s.mu.Lock()
	s.stop()
	s.mu.Unlock()
	s.working.Wait()
}

func (s *Runner) find(tenant, id string) (*Job, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if j := s.byID[id]; j != nil && j.tenant == s.keyOf(tenant) {
		return j, nil
	}
	return nil, decision.Errorf(decision.KindNotFound, "job %q does not exist", id)
}

// TrainingOf returns the job under way of a model on this node, nil: none.
func (s *Runner) TrainingOf(model string) *Job {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.training[model]
}

func (j *Job) set(status api.JobStatus) {
	j.mu.Lock()
	j.status = status
	j.mu.Unlock()
}

// Report notes the share done.
func (j *Job) Report(done float64) {
	j.mu.Lock()
	j.progress = min(max(done, 0), 1)
	j.mu.Unlock()
}

func (j *Job) finish() {
	status := JobSucceeded
	if errors.Is(j.Err, context.Canceled) {
		j.Err = &decision.Error{Kind: decision.KindConflict, Reason: "cancelled", Msg: "the training was cancelled", Err: j.Err}
		status = JobCancelled
	} else if j.Err != nil {
		status = JobFailed
	} else {
		j.Report(1)
	}
	j.mu.Lock()
	j.status, j.finished = status, decision.TimeOf(time.Now()) // together: a poll reads the result by them
	j.mu.Unlock()
	close(j.Done)
}

// Snapshot returns the job as the API shows it.
func (j *Job) Snapshot() api.Job {
	j.mu.Lock()
	defer j.mu.Unlock()
	out := api.Job{
		ID: j.ID, ModelID: j.model, Kind: "train", Trigger: j.trigger, Status: j.status, Progress: j.progress,
		CreatedAt: j.created, FinishedAt: j.finished,
	}
	if j.finished == 0 {
		return out
	}
	if j.Err != nil {
		out.Error = Failure(j.Err)
	} else if j.Result.Model != nil { // none of an optimization's, whose model has it
		out.Metrics, out.Version = &j.Result.Metrics, j.Result.Model.Version
	}
	return out
}

// Failure is what a client may know of a job's failure.
func Failure(err error) *api.EntryError {
	out := &api.EntryError{Code: decision.KindOf(err).String(), Message: "the training failed"}
	var e *decision.Error
	if errors.As(err, &e) && e.Msg != "" {
		out.Message = e.Msg
	}
	return out
}
