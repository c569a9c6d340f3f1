package bench

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strconv"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/bench/generator"
)

// traffic is one kind of request.
type traffic struct {
	name, unit string
	conns      int
	each       int     // units of a request
	target     float64 // least ratio to a bare server that answers as much; 0: it is held against the first one
	requests   func(*site) ([][]byte, error)
	units      func(status int, body []byte) (int, error)              // nil: each, of an answer that is 2xx
	dial       func(*site) func(addr string) (generator.Client, error) // nil: plain HTTP
}

// site is a node that answers, and what it answers with.
type site struct {
	*Engine
	pids            []int  // of all nodes
	scored, decides string // models
	page            string // optimization
}

func (s *site) model(id, route string) string { return "/api/v1/algorithm-models/" + id + "/" + route }

const (
	scoreConns    = 64
	scoreRequests = 1024
	batchRows     = 1000
	decidedOffers = 4
	serveRequests = 65_536 // each of another visitor
	outcomeConns  = 8
	// outcomeRequests are sent again and again, as nothing depends on their being new.
	outcomeRequests = 128
	// groupConns send single outcomes, which share log entries.
	groupConns    = 256
	groupRequests = 8192
)

// decidedBy are the customer's attributes of a decision.
var decidedBy = []string{"age", "digital", "region", "segment", "tenure_months"}

// traffics are all kinds, in the order in which they take turns.
func traffics() []traffic {
	score := func(query string) func(*site) ([][]byte, error) {
		return func(s *site) ([][]byte, error) {
			return posts(s.model(s.scored, "score")+query, s.Key, scoreRequests, func(_ string, row map[string]any) any {
				return api.ScoreRequest{Attributes: row}
			})
		}
	}
	rank := func(offers int) traffic {
		return traffic{name: fmt.Sprintf("rank-%d", offers), unit: "offer scores", conns: scoreConns, each: offers, requests: func(s *site) ([][]byte, error) {
			return posts(s.model(s.scored, "score-offer-set"), s.Key, scoreRequests, rankingOf(offers))
		}}
	}
	decide := func(s *site) ([][]byte, error) {
		return posts(s.model(s.decides, "score-offer-set"), s.Key, scoreRequests, decision)
	}
	return []traffic{
		{name: "score", unit: "scores", conns: scoreConns, each: 1, target: 0.8, requests: score("")},
		{name: "score-plain", unit: "scores", conns: scoreConns, each: 1, target: 0.9, requests: score("?explain=false")},
		{name: "serve", unit: "variants", conns: groupConns, each: 1, target: 0.7, requests: func(s *site) ([][]byte, error) {
			return serveBodies("/api/v2/optimizations/"+s.page+"/serve", s.Key)
		}},
		rank(1), rank(20), rank(100), rank(1000),
		{name: "decide", unit: "decisions", conns: scoreConns, each: 1, requests: decide},
		{name: "decide-learn", unit: "decisions with outcomes", conns: scoreConns, each: 1, requests: decide, dial: dialLate},
		{name: "batch", unit: "rows", conns: outcomeConns, each: batchRows, requests: func(s *site) ([][]byte, error) {
			return batches(s.model(s.scored, "score-batch"), s.Key)
		}},
		{name: "outcomes", unit: "outcomes", conns: outcomeConns, each: BulkSize, units: generator.BulkUnits, requests: func(s *site) ([][]byte, error) {
			w, err := newWorkload()
			if err != nil {
				return nil, err
			}
			return w.bulk(s.Key, outcomeRequests)
		}},
		{name: "outcome", unit: "outcomes", conns: groupConns, each: 1, requests: func(s *site) ([][]byte, error) {
			w, err := newWorkload()
			if err != nil {
				return nil, err
			}
			return w.single(s.Key, groupRequests)
		}},
	}
}

// TrafficNames are the names of all kinds.
func TrafficNames() (names []string) {
	for _, t := range traffics() {
		names = append(names, t.name)
	}
	return names
}

// variant returns the traffic as it goes to the site.
func (t *traffic) variant(s *site, name string) (*variant, error) {
	requests, err := t.requests(s)
	if err != nil {
		return nil, err
	}
	l := &generator.Load{Addr: s.Addr, Requests: requests, Conns: t.conns, Units: t.units}
	if l.Units == nil {
		l.Units = generator.UnitsEach(t.each)
	}
	if t.dial != nil {
		l.Dial = t.dial(s)
	}
	return &variant{name: name, unit: t.unit, load: l, pids: s.pids, engine: s.Engine}, nil
}

// posts prepares n requests, each about another customer.
func posts(path, key string, n int, body func(customer string, row map[string]any) any) ([][]byte, error) {
	w, err := newWorkload()
	if err != nil {
		return nil, err
	}
	out := make([][]byte, n)
	for i := range out {
		v, row := w.visitor()
		b, err := json.Marshal(body(v.Customer.ID(), row))
		if err != nil {
			return nil, fmt.Errorf("bench: %w", err)
		}
		out[i] = generator.PrepareRequest(path, key, b)
	}
	return out, nil
}

// rankingOf returns the bodies of rankings of so many offers with an attribute each.
func rankingOf(offers int) func(string, map[string]any) any {
	candidates := make([]api.Offer, offers)
	for i := range candidates {
		candidates[i] = api.Offer{ID: "offer-" + strconv.Itoa(i), Attributes: map[string]any{"fee": i}}
	}
	return func(customer string, row map[string]any) any {
		return api.OfferSet{CustomerID: customer, CustomerAttributes: row, Offers: candidates}
	}
}

// decision is the body of a decision between few offers by few attributes.
func decision(customer string, row map[string]any) any {
	candidates := make([]api.Offer, decidedOffers)
	for i := range candidates {
		candidates[i].ID = "offer-" + strconv.Itoa(i)
	}
	some := make(map[string]any, len(decidedBy))
	for _, name := range decidedBy {
		some[name] = row[name]
	}
	return api.OfferSet{CustomerID: customer, CustomerAttributes: some, Offers: candidates}
}

// batches are requests of batchRows rows each.
func batches(path, key string) ([][]byte, error) {
	w, err := newWorkload()
	if err != nil {
		return nil, err
	}
	return posts(path, key, outcomeRequests, func(string, map[string]any) any {
		rows := make([]api.ScoreRequest, batchRows)
		for i := range rows {
			_, rows[i].Attributes = w.visitor()
		}
		return map[string]any{"rows": rows}
	})
}

// serveBodies are serves of as many visitors.
func serveBodies(path, key string) ([][]byte, error) {
	rng := rand.New(rand.NewPCG(seed, 6))
	out := make([][]byte, serveRequests)
	for i := range out {
		b, err := json.Marshal(api.ServeRequest{AnonymousID: fmt.Sprintf("%08x-%04x-4bad-9cab-%012x", rng.Uint32(), rng.Uint32N(1<<16), i), Context: visitorContext(rng)})
		if err != nil {
			return nil, fmt.Errorf("bench: %w", err)
		}
		out[i] = generator.PrepareRequest(path, key, b)
	}
	return out, nil
}

func dialLate(s *site) func(addr string) (generator.Client, error) { return generator.DialLate(s.Key) }
