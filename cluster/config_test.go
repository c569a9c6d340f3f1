package cluster

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/cluster/datadir"
)

func TestValidate(t *testing.T) {
	tests := map[string]struct {
		change func(*Config)
		want   []string // empty: valid
	}{
		"default":          {func(*Config) {}, nil},
		"no id":            {func(c *Config) { c.NodeID = "" }, []string{"node_id"}},
		"id with a slash":  {func(c *Config) { c.NodeID = "a/b" }, []string{"node_id"}},
		"several at once":  {func(c *Config) { c.NodeID, c.DataDir, c.InFlight = "", "", 0 }, []string{"node_id", "data_dir", "in_flight"}},
		"listen":           {func(c *Config) { c.Listen = "7000" }, []string{"listen"}},
		"peers, no listen": {func(c *Config) { c.Peers = []Peer{{ID: "n1", Address: "a:1"}, {ID: "n2", Address: "b:1"}} }, []string{"listen"}},
		"peers without us": {func(c *Config) { c.Peers = []Peer{{ID: "n2", Address: "b:1"}} }, []string{"peers"}},
		"peers twice": {func(c *Config) {
			c.Listen, c.Peers = "a:1", []Peer{{ID: "n1", Address: "a:1"}, {ID: "n2", Address: "a:1"}}
		}, []string{"peers"}},
		"peer nowhere": {func(c *Config) { c.Listen, c.Peers = "a:1", []Peer{{ID: "n1", Address: "0.0.0.0:1"}} }, []string{"peers"}},
		"peers": {func(c *Config) {
			c.Listen, c.Peers = ":1", []Peer{{ID: "n1", Address: "a:1"}, {ID: "n2", Address: "b:1"}}
		}, nil},
		"trailing":        {func(c *Config) { c.TrailingEntries = 2*c.SnapshotEntries - 1 }, []string{"trailing_entries"}},
		"retain":          {func(c *Config) { c.RetainSnapshots = 1 }, []string{"retain_snapshots"}},
		"short heartbeat": {func(c *Config) { c.HeartbeatTimeout = time.Millisecond }, []string{"heartbeat_timeout"}},
		"short election":  {func(c *Config) { c.ElectionTimeout = 10 * time.Millisecond }, []string{"election_timeout"}},
		"long lease":      {func(c *Config) { c.LeaderLease = time.Second }, []string{"leader_lease"}},
		"small pending":   {func(c *Config) { c.MaxPendingBytes = 1 }, []string{"max_pending_bytes"}},
		"join":            {func(c *Config) { c.Listen, c.Join = "a:1", []string{"b:1"} }, nil},
		"join, no listen": {func(c *Config) { c.Join = []string{"b:1"} }, []string{"listen"}},
		"join everywhere": {func(c *Config) { c.Listen, c.Join = ":1", []string{"b:1"} }, []string{"advertise"}},
		"join as":         {func(c *Config) { c.Listen, c.Advertise, c.Join = ":1", "a:1", []string{"b:1"} }, nil},
		"join nowhere":    {func(c *Config) { c.Listen, c.Join = "a:1", []string{"b"} }, []string{"join[0]"}},
		"join and found": {func(c *Config) {
			c.Listen, c.Join, c.Peers = "a:1", []string{"b:1"}, []Peer{{ID: "n1", Address: "a:1"}}
		}, []string{"join"}},
		"advertise":      {func(c *Config) { c.Advertise = "0.0.0.0:1" }, []string{"advertise"}},
		"no stall":       {func(c *Config) { c.StallTimeout = 0 }, []string{"stall_timeout"}},
		"no leader wait": {func(c *Config) { c.LeaderWait = 0 }, []string{"leader_wait"}},
		"group off":      {func(c *Config) { c.GroupBytes = 0 }, nil},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			cfg := DefaultConfig()
			cfg.NodeID, cfg.DataDir = "n1", "data"
			test.change(&cfg)
			err := cfg.Validate()
			if (err == nil) != (len(test.want) == 0) {
				t.Fatalf("got %v, want problems with %v", err, test.want)
			}
			for _, path := range test.want {
				if !strings.Contains(err.Error(), path+": ") {
					t.Errorf("got %v, want a problem with %s", err, path)
				}
			}
		})
	}
}

func TestParsePeers(t *testing.T) {
	got, err := ParsePeers([]string{"n1=a:1", "n2=[::1]:2"})
	must(t, err)
	if want := []Peer{{ID: "n1", Address: "a:1"}, {ID: "n2", Address: "[::1]:2"}}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	for _, bad := range []string{"", "a:1", "=a:1"} {
		if _, err := ParsePeers([]string{bad}); err == nil || !strings.Contains(err.Error(), "must be id=host:port") {
			t.Errorf("%q: got %v, want an error that says the form", bad, err)
		}
	}
}

func TestPlainAddress(t *testing.T) {
	tests := map[string]struct {
		cfg  Config
		want string
	}{
		"no port":       {Config{}, ""},
		"loopback":      {Config{Listen: "127.0.0.1:1", Join: []string{"[::1]:2", "localhost:3"}}, ""},
		"everywhere":    {Config{Listen: ":1"}, ":1"},
		"another host":  {Config{Listen: "127.0.0.1:1", Peers: []Peer{{ID: "n2", Address: "10.0.0.2:1"}}}, "10.0.0.2:1"},
		"a name":        {Config{Listen: "127.0.0.1:1", Advertise: "host:1"}, "host:1"},
		"TLS elsewhere": {Config{Listen: ":1", TLS: &TLSConfig{}}, ""},
	}
	for name, test := range tests {
		if got := test.cfg.PlainAddress(); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

// The others would call a port where nothing listens, unless something forwards it.
func TestAnotherPortThanInThePeersIsAWarning(t *testing.T) {
	for listen, want := range map[string]bool{"a:7081": true, ":7081": true, "a:7080": false, "0.0.0.0:7080": false, "": false} {
		cfg := Config{NodeID: "n1", Listen: listen, Peers: []Peer{{ID: "n2", Address: "b:7081"}, {ID: "n1", Address: "a:7080"}}}
		var log logBuffer
		must(t, cfg.checkPeers(&datadir.Start{}, zerologOf(&log)))
		if got := log.contains("--raft-listen"); got != want {
			t.Errorf("listen %q: got a warning %t, want %t", listen, got, want)
		}
	}
}
