package httpapi

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine"
)

// startAPIAhead is a server whose clock is ahead, in a cluster with two nodes whose clocks are right.
func startAPIAhead(t *testing.T, ahead time.Duration) *realServer {
	t.Helper()
	var ports []cluster.Transport
	var peers []cluster.Peer
	for i := range 3 {
		port, err := cluster.ListenTCP("127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		ports = append(ports, port)
		peers = append(peers, cluster.Peer{ID: fmt.Sprintf("n%d", i+1), Address: port.Addr().String()})
	}
	member := func(c *engine.Config, i int) {
		c.Cluster.NodeID, c.Cluster.Peers, c.Cluster.Transport = peers[i].ID, peers, ports[i]
		// A busy machine must not seem to be a lost leader.
		c.Cluster.HeartbeatTimeout, c.Cluster.LeaderWait, c.Cluster.WriteTimeout = time.Second, 10*time.Second, patience
	}
	for i := range 2 {
		cfg := engine.DefaultConfig(t.TempDir())
		member(&cfg, i)
		other, err := engine.Open(cfg, zerolog.Nop())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			ctx, cancel := context.WithTimeout(context.Background(), patience)
			defer cancel()
			_ = other.Close(ctx) // the last one has no quorum
		})
	}
	wrong := func() time.Time { return time.Now().Add(ahead) }
	a := startAPI(t, func(c *engine.Config) {
		member(c, 2)
		c.Cluster.Clock = wrong
	})
	a.now = wrong
	waitFor(t, func() bool { return a.engine.Node.ClockWrong() && !a.engine.Node.IsLeader() })
	return a
}

func TestAWrongClockDatesNoOutcomeAndNoDecision(t *testing.T) {
	t.Parallel()
	const ahead = 40 * 24 * time.Hour
	a := startAPIAhead(t, ahead)

	var got struct{ Timestamp time.Time }
	a.must(201, post, "/api/v1/respond", a.service, `{"customerId":"c","offerId":"o","outcome":"accept"}`).into(t, &got)
	if time.Since(got.Timestamp).Abs() > ahead/2 {
		t.Errorf("got an outcome of %v, want the time of most nodes, %v", got.Timestamp, time.Now())
	}
	var ranked struct{ DecisionID string }
	model := a.create(fmt.Sprintf(scorecardBody, "champion"))
	a.must(200, post, "/api/v1/algorithm-models/"+model+"/score-offer-set", a.service, `{"customerId":"c","offers":[{"id":"o"}]}`).into(t, &ranked)
	if id, _ := decision.ParseDecisionID(ranked.DecisionID); time.Since(time.Unix(int64(id.Seconds), 0)).Abs() > ahead/2 {
		t.Errorf("got a decision of %v, want the time of most nodes, %v", time.Unix(int64(id.Seconds), 0), time.Now())
	}
	tomorrow := time.Now().Add(24 * time.Hour).UTC().Format(time.RFC3339)
	a.must(201, post, "/api/v1/api-keys", a.admin, fmt.Sprintf(`{"name":"k","role":"viewer","expiresAt":%q}`, tomorrow))
}
