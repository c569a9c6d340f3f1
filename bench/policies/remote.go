package policies

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"time"

	"github.com/praetor-engine/praetor/bench"
	"github.com/praetor-engine/praetor/bench/nodes"
	"github.com/praetor-engine/praetor/internal/decision"
)

// remote plays through the public API of a cluster as an application would: it
// asks one node which offer to show, and reports the outcome to another by the
// decision's id alone.
type remote struct {
	ctx       context.Context
	cluster   *nodes.Cluster
	key, path string
	w         *World
	decisions map[int]string // by round, until their outcome
	err       error          // the first one; after it nothing is asked
}

// playRemote starts a cluster of three nodes, each a child of this program, plays
// and stops it.
func playRemote(ctx context.Context, w *World, config string) (result Result, err error) {
	self, err := os.Executable()
	if err != nil {
		return Result{}, err
	}
	dir, err := os.MkdirTemp("", "praetor-policies-")
	if err != nil {
		return Result{}, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	c, err := nodes.New(nodes.Config{Command: []string{self, bench.EngineCommand}, Flags: []string{"--log-level=error"}, Dir: dir, Places: make([]nodes.Place, 3)})
	if err != nil {
		return Result{}, err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	p, err := newRemote(ctx, c, w, config)
	if err != nil {
		return Result{}, err
	}
	result = Play(w, p)
	return result, p.err
}

func newRemote(ctx context.Context, c *nodes.Cluster, w *World, config string) (*remote, error) {
	starting, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	if err := c.Start(ctx); err != nil { // its end stops the nodes
		return nil, err
	}
	if err := c.AwaitReady(starting); err != nil {
		return nil, err
	}
	leader, err := c.AwaitLeader(starting)
	if err != nil {
		return nil, err
	}
	p := &remote{ctx: ctx, cluster: c, w: w, decisions: make(map[int]string)}
	if p.key, err = leader.CreateTenant(starting, "policies"); err != nil {
		return nil, err
	}
	var model struct{ ID string }
	body := map[string]any{"key": "arena", "name": "Arena", "modelType": decision.ContextualBandit}
	if config != "" {
		body["config"] = json.RawMessage(config)
	}
	if err := p.call(leader, "/api/v1/algorithm-models", body, &model); err != nil {
		return nil, err
	}
	path := "/api/v1/algorithm-models/" + model.ID
	p.path = path + "/score-offer-set"
	for _, n := range c.Nodes { // until every node knows the model
		if err := nodes.Await(starting, func(ctx context.Context) error {
			a, err := n.Do(ctx, nodes.Request{Method: http.MethodGet, Path: path, Key: p.key})
			if err != nil {
				return err
			}
			return a.Decode(&model)
		}); err != nil {
			return nil, err
		}
	}
	return p, nil
}

func (p *remote) call(n *nodes.Node, path string, body, out any) error {
	a, err := n.Do(p.ctx, nodes.Request{Method: http.MethodPost, Path: path, Key: p.key, Body: body})
	if err != nil {
		return err
	}
	if err := a.Decode(out); err != nil {
		return fmt.Errorf("policies: %s: %w", path, err)
	}
	return nil
}

// node returns the node that a request of a round goes to.
func (p *remote) node(round int) *nodes.Node { return p.cluster.Nodes[round%len(p.cluster.Nodes)] }

func (p *remote) Choose(round int, live []int) int {
	if p.err != nil {
		return live[0]
	}
	offers := make([]map[string]any, len(live))
	for i, k := range live {
		offers[i] = map[string]any{"id": OfferID(k), "attributes": object(p.w.Offer(k))}
	}
	var ranking struct {
		DecisionID string
		Scores     []struct{ OfferID string }
	}
	p.err = p.call(p.node(round), p.path, map[string]any{
		"customerId": fmt.Sprintf("c%d", round), "customerAttributes": object(p.w.Customer(round, nil)), "offers": offers,
	}, &ranking)
	if p.err == nil && (ranking.DecisionID == "" || len(ranking.Scores) != len(live)) {
		p.err = fmt.Errorf("policies: round %d: got decision %q with %d scores, want an id and %d", round, ranking.DecisionID, len(ranking.Scores), len(live))
	}
	if p.err != nil {
		return live[0]
	}
	p.decisions[round] = ranking.DecisionID
	for _, k := range live {
		if OfferID(k) == ranking.Scores[0].OfferID {
			return k
		}
	}
	p.err = fmt.Errorf("policies: round %d: got offer %q, which was not in the request", round, ranking.Scores[0].OfferID)
	return live[0]
}

func (p *remote) Learn(round, _ int, success bool) {
	if p.err != nil {
		return
	}
	outcome := map[bool]string{true: "accept", false: "dismiss"}[success]
	var recorded struct{ Joined bool }
	p.err = p.call(p.node(round+1), "/api/v1/respond", map[string]string{"decisionId": p.decisions[round], "outcome": outcome}, &recorded)
	if p.err == nil && !recorded.Joined {
		p.err = fmt.Errorf("policies: round %d: the outcome did not find its decision", round)
	}
	delete(p.decisions, round)
}

// object returns a row as the object that a client sends.
func object(row decision.Row) map[string]any {
	o := make(map[string]any, len(row))
	for _, f := range row {
		if f.Kind == decision.Text {
			o[f.Name] = f.Text
		} else {
			o[f.Name] = f.Num
		}
	}
	return o
}
