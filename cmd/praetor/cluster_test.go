package main

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/api"
)

func TestClusterStatusShowsRollbackAndClocks(t *testing.T) {
	until := time.Date(2026, 4, 22, 10, 0, 0, 0, time.UTC)
	for want, n := range map[string]api.NodeStatus{
		"log level 10: a build of a lower level cannot start": {Level: 10},
		"is possible; the rollback window begins when":        {Level: 11},
		"is possible until 2026-04-22T10:00:00Z":              {Level: 11, NodeDetail: api.NodeDetail{RollbackUntil: until}},
		"v2 (level 11)":                                       {Level: 11, Version: "v2"},
		"healthy; its clock is 1m30s behind":                  {Healthy: true, NodeDetail: api.NodeDetail{ClockSkewMs: -90_000}},
		"certificate for nodes EXPIRED 2026-04-22":            {NodeDetail: api.NodeDetail{Certificates: []api.Certificate{{Of: "nodes", Expires: until}}}},
		"healthy; the nodes' states differ":                   {Healthy: true, NodeDetail: api.NodeDetail{NoMajority: true}},
	} {
		var out bytes.Buffer
		err := printCluster(&environment{out: &out}, &api.ClusterStatus{LogLevel: 10, Nodes: []api.NodeStatus{n, {Level: n.Level}}})
		if err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("got %v and\n%s\nwant %q in it", err, &out, want)
		}
	}
}
