package jobs

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
)

// A job is known to the node that runs it alone. A client, and a balancer before it,
// knows nothing of that: whichever node is asked asks the others.

// jobQuestion is what nodes ask each other about their jobs. The words are on the
// wire between builds: append only.
type jobQuestion struct {
	What   string `json:"what"`
	Tenant string `json:"tenant"`
	Job    string `json:"job,omitempty"`
	Model  string `json:"model,omitempty"`
	Before uint64 `json:"before,omitempty"`
	Limit  int    `json:"limit,omitempty"`
}

// The questions.
const (
	askJob      = "job"      // the job; refused as not found
	askCancel   = "cancel"   // likewise, and cancel it
	askTraining = "training" // the job under way of the model, if there is one
	askJobs     = "jobs"     // the newest Limit jobs of the tenant before Before
)

// jobAnswer is what one node knows.
type jobAnswer struct {
	Jobs  []listedJob `json:"jobs"`
	Total int64       `json:"total,omitempty"` // of a list
}

// listedJob is a job with its place in lists: newer jobs have greater ones.
type listedJob struct {
	api.Job
	Place uint64 `json:"place"`
}

// Answer answers another node.
func (s *Runner) Answer(question []byte) ([]byte, error) {
	var q jobQuestion
	if err := json.Unmarshal(question, &q); err != nil {
		return nil, decision.Errorf(decision.KindBadRequest, "a question of another node: %v", err)
	}
	a, err := s.answer(&q)
	if err != nil {
		return nil, err
	}
	return json.Marshal(a)
}

func (s *Runner) answer(q *jobQuestion) (a jobAnswer, err error) {
	switch q.What {
	case askJob, askCancel:
		j, err := s.find(q.Tenant, q.Job)
		if err != nil {
			return a, err
		}
		if q.What == askCancel {
			j.cancel()
		}
		a.Jobs = []listedJob{{j.Snapshot(), j.place}}
	case askTraining:
		if j := s.TrainingOf(q.Model); j != nil && j.tenant == s.keyOf(q.Tenant) {
			a.Jobs = []listedJob{{j.Snapshot(), j.place}}
		}
	case askJobs:
		return s.list(q.Tenant, q.Before, q.Limit), nil
	default:
		return a, decision.Errorf(decision.KindBadRequest, "this build does not know the question %q", q.What)
	}
	return a, nil
}

// list returns a tenant's newest jobs before a place; 0: all.
func (s *Runner) list(tenant string, before uint64, limit int) (a jobAnswer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	of := s.keyOf(tenant)
	for _, j := range slices.Backward(s.order) {
		if j.tenant != of {
			continue
		}
		a.Total++
		if len(a.Jobs) < limit && (before == 0 || j.place < before) {
			a.Jobs = append(a.Jobs, listedJob{j.Snapshot(), j.place})
		}
	}
	return a
}

// peerAnswer is what one other node knows, or why that is not known.
type peerAnswer struct {
	node string
	jobAnswer
	err error
}

// askPeers asks all other nodes.
func (s *Jobs) askPeers(ctx context.Context, q *jobQuestion) ([]peerAnswer, error) {
	question, err := json.Marshal(q)
	if err != nil {
		return nil, fmt.Errorf("engine: ask about jobs: %w", err)
	}
	answers := s.Node.Ask(ctx, question)
	peers := make([]peerAnswer, len(answers))
	for i, a := range answers {
		peers[i] = peerAnswer{node: a.ID, err: a.Err}
		if a.Err == nil {
			peers[i].err = json.Unmarshal(a.Reply, &peers[i].jobAnswer)
		}
	}
	return peers, nil
}

// askJob has the node that knows a job answer for it.
func (s *Jobs) askJob(ctx context.Context, q *jobQuestion) (api.Job, error) {
	own, err := s.Runner.answer(q)
	if err == nil {
		return own.Jobs[0].Job, nil
	}
	peers, askErr := s.askPeers(ctx, q)
	if askErr != nil {
		return api.Job{}, askErr
	}
	silent := ""
	for i := range peers {
		switch p := &peers[i]; {
		case p.err == nil && len(p.Jobs) == 1:
			return p.Jobs[0].Job, nil
		case decision.KindOf(p.err) != decision.KindNotFound:
			silent = p.node
		}
	}
	if silent != "" {
		return api.Job{}, decision.Errorf(decision.KindUnavailable, "no node that answers knows job %q, and node %s does not answer", q.Job, silent)
	}
	return api.Job{}, err
}

// TrainedElsewhere refuses a training of a model that another node trains. Two nodes
// that begin at once may both pass; then the log takes the first result and discards
// the other.
func (s *Jobs) TrainedElsewhere(ctx context.Context, tenant, model string) error {
	peers, err := s.askPeers(ctx, &jobQuestion{What: askTraining, Tenant: tenant, Model: model})
	if err != nil {
		return err
	}
	for i := range peers {
		if p := &peers[i]; p.err == nil && len(p.Jobs) > 0 {
			return decision.Errorf(decision.KindConflict, "the model is being trained already, by job %s on node %s", p.Jobs[0].ID, p.node)
		}
	}
	return nil
}

// Get returns a job, whichever node runs it.
func (s *Jobs) Get(ctx context.Context, tenant, id string) (api.Job, error) {
	return s.askJob(ctx, &jobQuestion{What: askJob, Tenant: tenant, Job: id})
}

// Receipt returns an index of the log at which the result of a job is visible: another node may have run it.
// There is none before the job has succeeded, or without a leader.
func (s *Jobs) Receipt(ctx context.Context, job *api.Job) core.Receipt {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	if job.Status != JobSucceeded || s.Stale() || s.Barrier(ctx) != nil {
		return core.Receipt{}
	}
	return core.Receipt{Index: s.AppliedIndex()}
}

// Cancel asks a job to end and returns it as it then is; one that has ended
// stays as it is.
func (s *Jobs) Cancel(ctx context.Context, tenant, id string) (api.Job, error) {
	return s.askJob(ctx, &jobQuestion{What: askCancel, Tenant: tenant, Job: id})
}

// List lists a tenant's jobs of all nodes that answer, the newest first.
func (s *Jobs) List(ctx context.Context, tenant string, page core.Page) (core.List[api.Job], error) {
	if err := core.CheckLimit(page.Limit); err != nil {
		return core.List[api.Job]{}, err
	}
	before, err := core.ParseCursor(page.Cursor)
	if err != nil {
		return core.List[api.Job]{}, err
	}
	q := &jobQuestion{What: askJobs, Tenant: tenant, Before: before, Limit: page.Limit + 1}
	all := s.Runner.list(tenant, before, q.Limit)
	peers, err := s.askPeers(ctx, q)
	if err != nil {
		return core.List[api.Job]{}, err
	}
	for i := range peers {
		if p := &peers[i]; p.err == nil {
			all.Jobs, all.Total = append(all.Jobs, p.Jobs...), all.Total+p.Total
		}
	}
	slices.SortFunc(all.Jobs, func(a, b listedJob) int { return cmp.Compare(b.Place, a.Place) })
	list := core.List[api.Job]{Items: []api.Job{}, Total: all.Total}
	if list.HasMore = len(all.Jobs) > page.Limit; list.HasMore {
		all.Jobs = all.Jobs[:page.Limit]
		list.Cursor = core.FormatCursor(all.Jobs[page.Limit-1].Place)
	}
	for i := range all.Jobs {
		list.Items = append(list.Items, all.Jobs[i].Job)
	}
	return list, nil
}
