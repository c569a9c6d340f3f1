package app

import (
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/alecthomas/kong"
	"github.com/rs/zerolog"
	"go.uber.org/goleak"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
)

func TestMain(m *testing.M) {
	// What the HTTP server keeps for the life of a process, or for ten seconds.
	goleak.VerifyTestMain(m,
		goleak.IgnoreAnyFunction("github.com/valyala/fasthttp.updateServerDate.func1"),
		goleak.IgnoreAnyFunction("github.com/valyala/fasthttp.(*workerPool).Start.func2"),
	)
}

// limit bounds every wait of these tests.
const limit = 60 * time.Second

// defaults are the settings of a serve with these flags alone, in a directory of the
// test's own that does not exist yet.
func defaults(t *testing.T, flags ...string) Config {
	t.Helper()
	var line struct{ Config }
	parser, err := kong.New(&line, kong.Exit(func(int) {}))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := parser.Parse(flags); err != nil {
		t.Fatal(err)
	}
	line.Listen, line.Data = "127.0.0.1:0", filepath.Join(t.TempDir(), "data")
	return line.Config
}

func start(t *testing.T, c Config) *App {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	t.Cleanup(cancel)
	a, err := Start(ctx, c, zerolog.Nop())
	if err != nil {
		t.Fatalf("Start() = %v", err)
	}
	t.Cleanup(func() { stop(t, a) })
	if err := a.WaitReady(ctx); err != nil {
		t.Fatalf("WaitReady() = %v", err)
	}
	return a
}

func stop(t *testing.T, a *App) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	if err := a.Close(ctx); err != nil {
		t.Errorf("Close() = %v", err)
	}
}

func newClient(t *testing.T, url, key, tenant string) *client.Client {
	t.Helper()
	config := client.DefaultConfig(url, key)
	config.Tenant, config.MaxRetries = tenant, 0
	c, err := client.New(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// get returns the status of a GET.
func get(t *testing.T, url string) (status int, body string) {
	t.Helper()
	transport := &http.Transport{DisableKeepAlives: true}
	r, err := (&http.Client{Transport: transport, Timeout: limit}).Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	b, err := io.ReadAll(r.Body)
	if err != nil {
		t.Fatal(err)
	}
	return r.StatusCode, string(b)
}

func TestServes(t *testing.T) {
	config := defaults(t)
	config.Dev = true
	a := start(t, config)
	for _, path := range []string{"/healthz", "/readyz", "/metrics", "/openapi.json"} {
		if status, body := get(t, a.URL()+path); status != http.StatusOK {
			t.Errorf("GET %s = %d %s, want 200", path, status, body)
		}
	}
	if _, body := get(t, a.URL()+"/metrics"); !strings.Contains(body, "praetor_") || !strings.Contains(body, "go_goroutines") {
		t.Error("/metrics lacks the engine's series, or the process's")
	}
	if status, _ := get(t, a.URL()+"/api/v1/algorithm-models"); status != http.StatusUnauthorized {
		t.Errorf("a request without a key gets %d, want 401", status)
	}
	m, err := newClient(t, a.URL(), a.DevKey, "").Models.Create(t.Context(), api.NewModel{Key: "m", Name: "m", ModelType: "epsilon_greedy"})
	if err != nil {
		t.Fatalf("CreateModel() with the dev key = %v", err)
	}
	first := a.DevKey
	stop(t, a)
	if err := a.Close(t.Context()); err != nil {
		t.Errorf("Close() again = %v", err)
	}
	if _, err := net.DialTimeout("tcp", strings.TrimPrefix(a.URL(), "http://"), time.Second); err == nil {
		t.Error("a closed node still listens")
	}
	// The same data again: the same key, and not one more.
	a = start(t, config)
	if a.DevKey != first {
		t.Error("the dev key is another one, want that of the first start")
	}
	c := newClient(t, a.URL(), a.DevKey, "")
	if _, err := c.Models.Get(t.Context(), m.ID); err != nil {
		t.Errorf("Model() after a restart = %v", err)
	}
	if keys, err := c.Keys.List(t.Context(), client.ListOptions{}); err != nil || len(keys.Data) != 1 {
		t.Errorf("Keys() = %v, %v, want one", keys, err)
	}
}

// What is refused is refused before the data directory is touched.
func TestRefusals(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	file := func(content string) string {
		path := filepath.Join(t.TempDir(), "key")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for name, c := range map[string]struct {
		change func(*Config)
		want   string
	}{
		"port in use":            {func(c *Config) { c.Listen = taken.Addr().String() }, "address already in use"},
		"dev everywhere":         {func(c *Config) { c.Dev, c.Listen = true, "0.0.0.0:0" }, "loopback"},
		"dev on no host":         {func(c *Config) { c.Dev, c.Listen = true, ":0" }, "loopback"},
		"dev on IPv6 everywhere": {func(c *Config) { c.Dev, c.Listen = true, "[::]:0" }, "loopback"},
		"dev insecure":           {func(c *Config) { c.Dev, c.Insecure, c.Listen = true, true, "0.0.0.0:0" }, "loopback"},
		"everywhere without TLS": {func(c *Config) { c.Listen = "0.0.0.0:0" }, "TLS"},
		"no address":             {func(c *Config) { c.Listen = "nowhere" }, "nowhere"},
		"weak bootstrap key":     {func(c *Config) { c.BootstrapKey = "prk_secret" }, "32 to 124 characters"},
		"short operator key":     {func(c *Config) { c.OperatorKey = "0123456789abcdef" }, "24 characters"},
		"three operator keys":    {func(c *Config) { c.OperatorKey = "a\nb\nc" }, "must be one, or two"},
		"operator key twice":     {func(c *Config) { c.OperatorKey, c.OperatorKeyFile = "0123456789abcdef", file("x") }, "not both"},
		"no operator key file":   {func(c *Config) { c.OperatorKeyFile = "/does/not/exist" }, "operator's key"},
		"short key in the file":  {func(c *Config) { c.OperatorKeyFile = file("short\n") }, "24 characters"},
		"empty key file":         {func(c *Config) { c.OperatorKeyFile = file("\n") }, "operator"},
		"peers":                  {func(c *Config) { c.Peers = []string{"n1"} }, "id=host:port"},
		"certificate":            {func(c *Config) { c.TLSCert, c.TLSKey = "/does/not/exist", "/does/not/exist" }, "exist"},
		"insecure HTTP alone": {func(c *Config) {
			c.Insecure, c.RaftListen, c.Peers = true, "0.0.0.0:0", []string{"node-1=10.0.0.1:7080", "n2=10.0.0.2:7080"}
		}, "--node-insecure"},
		"plain nodes, no secret": {func(c *Config) { c.NodeInsecure, c.RaftListen, c.Join = true, "10.0.0.1:0", []string{"10.0.0.2:7080"} }, "--join-secret-file"},
		"short join secret":      {func(c *Config) { c.JoinSecret = "0123456789abcdef" }, "at least 32"},
		"limits":                 {func(c *Config) { c.MaxHistoryRows = 0 }, "MaxHistoryRows"},
		"trailing entries":       {func(c *Config) { c.TrailingEntries = 1 }, "(twice --snapshot-entries)"},
		"connections":            {func(c *Config) { c.MaxConnsPerAddr = 0 }, "connections per IP"},
		"rate limit":             {func(c *Config) { c.RateLimits = map[string]string{"score": "many"} }, "5000/10s"},
		"rate limit's class":     {func(c *Config) { c.RateLimits = map[string]string{"all": "1/1s"} }, "class"},
		"ML worker":              {func(c *Config) { c.MLWorkerURL = "ftp://x" }, "ML_WORKER_URL"},
		"node id":                {func(c *Config) { c.NodeID = "a/b" }, "--node-id: must be"},
		"no node port":           {func(c *Config) { c.Join = []string{"127.0.0.1:7080"} }, "--raft-listen: must be"},
		"no address for others": {func(c *Config) {
			c.RaftListen, c.Join, c.NodeInsecure, c.JoinSecret = "0.0.0.0:0", []string{"127.0.0.1:7080"}, true, strings.Repeat("s", 32)
		}, "--advertise: must be"},
	} {
		config := defaults(t)
		c.change(&config)
		a, err := Start(t.Context(), config, zerolog.Nop())
		if err == nil {
			stop(t, a)
			t.Errorf("%s: the node started", name)
			continue
		}
		if !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: Start() = %v, want %q", name, err, c.want)
		}
		if _, err := os.Stat(config.Data); !os.IsNotExist(err) {
			t.Errorf("%s: the data directory was made", name)
		}
	}
}

func TestOperatorKeyFile(t *testing.T) {
	config := defaults(t)
	const key = "an-operator-key-in-a-file"
	const next = "another-one-that-follows-it"
	config.OperatorKeyFile = filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(config.OperatorKeyFile, []byte("  "+key+"\n"+next+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	a := start(t, config)
	if _, err := newClient(t, a.URL(), key, "").Tenants.Create(t.Context(), "acme", "Acme"); err != nil {
		t.Errorf("CreateTenant() with the operator's key = %v", err)
	}
	if _, err := newClient(t, a.URL(), next, "").Tenants.Create(t.Context(), "other", "Other"); err != nil {
		t.Errorf("CreateTenant() with the operator's next key = %v", err)
	}
	if _, err := newClient(t, a.URL(), "operator", "").Tenants.Create(t.Context(), "evil", "Evil"); err == nil {
		t.Error("CreateTenant() with another key succeeded")
	}
	if a.DevKey != "" {
		t.Error("a node without --dev has a dev key")
	}
}

// A second node on the same data, or on the same port, is refused, and the first
// one does not notice.
func TestASecondNode(t *testing.T) {
	config := defaults(t)
	config.Dev = true
	a := start(t, config)
	c := newClient(t, a.URL(), a.DevKey, "")
	record := func() {
		t.Helper()
		if _, err := c.Respond(t.Context(), api.Outcome{CustomerID: "c", Outcome: "click"}); err != nil {
			t.Fatalf("Respond() = %v", err)
		}
	}
	record()
	second := config
	if b, err := Start(t.Context(), second, zerolog.Nop()); err == nil {
		stop(t, b)
		t.Fatal("a second node on the same data started")
	}
	second.Data = filepath.Join(t.TempDir(), "other")
	second.Listen = strings.TrimPrefix(a.URL(), "http://")
	if b, err := Start(t.Context(), second, zerolog.Nop()); err == nil {
		stop(t, b)
		t.Fatal("a second node on the same port started")
	}
	record()
	stop(t, a)
	a = start(t, config)
	if got := a.engine.Stats().Interactions; got != 2 {
		t.Errorf("%d interactions, want 2", got)
	}
}

func TestWait(t *testing.T) {
	config := defaults(t)
	a := start(t, config)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- a.Wait(ctx) }()
	select {
	case err := <-ended:
		t.Fatalf("Wait() = %v while the node serves", err)
	default:
	}
	cancel()
	if err := <-ended; err != nil {
		t.Errorf("Wait() = %v after its context ended, want nil", err)
	}
}

// A node that was told to stop serves on until balancers have noticed.
func TestDrain(t *testing.T) {
	config := defaults(t)
	config.Dev = true
	delay := time.Hour
	config.DrainDelay = &delay
	a := start(t, config)
	drained := make(chan struct{})
	go func() { defer close(drained); a.Drain() }()
	for status := 0; status != http.StatusServiceUnavailable; {
		status, _ = get(t, a.URL()+"/readyz")
	}
	c := newClient(t, a.URL(), a.DevKey, "")
	m, err := c.Models.Create(t.Context(), api.NewModel{Key: "m", Name: "m", ModelType: "epsilon_greedy"})
	if err != nil {
		t.Fatalf("CreateModel() while draining = %v", err)
	}
	if _, err := c.Models.Get(t.Context(), m.ID); err != nil {
		t.Errorf("Model() while draining = %v", err)
	}
	select {
	case <-drained:
		t.Error("the node stopped before its delay was over")
	default:
	}
	stop(t, a)
	<-drained
}

func TestDrainDelay(t *testing.T) {
	config := defaults(t)
	a := start(t, config)
	if got := a.drainDelay(); got != 0 {
		t.Errorf("on loopback: got %v, want 0", got)
	}
	config = defaults(t)
	config.Listen, config.Insecure = "0.0.0.0:0", true
	if got := start(t, config).drainDelay(); got != defaultDrainDelay {
		t.Errorf("on all addresses: got %v, want %v", got, defaultDrainDelay)
	}
}

func TestAnswersFitASmallNode(t *testing.T) {
	for flags, want := range map[string]int64{
		"--max-memory=268435456":                              32 << 20,
		"--max-memory=8589934592":                             256 << 20,
		"--max-memory=268435456 --max-answer-bytes=134217728": 128 << 20,
	} {
		config := defaults(t, strings.Fields(flags)...)
		if got, err := config.engineConfig(); err != nil || got.Limits.MaxAnswerBytes != want {
			t.Errorf("%s: got %d (%v), want %d", flags, got.Limits.MaxAnswerBytes, err, want)
		}
	}
}

// Scores are never refused, so the decisions that they leave must fit the node.
func TestDecisionsFitASmallNode(t *testing.T) {
	for _, tt := range []struct {
		flags       string
		all, tenant int64
	}{
		{"--max-memory=268435456", 64 << 20, 32 << 20},
		{"--max-memory=8589934592", 512 << 20, 256 << 20},
		{"--max-memory=268435456 --decision-bytes=134217728 --decision-tenant-bytes=104857600", 128 << 20, 100 << 20},
		{"--max-memory=268435456 --decision-bytes=0", 0, 0},
	} {
		config := defaults(t, strings.Fields(tt.flags)...)
		got, err := config.engineConfig()
		if err != nil || got.Pending.Bytes != tt.all || got.Pending.TenantBytes != tt.tenant {
			t.Errorf("%s: got %d and %d for a tenant (%v), want %d and %d", tt.flags, got.Pending.Bytes, got.Pending.TenantBytes, err, tt.all, tt.tenant)
		}
	}
}

func TestABoundWithoutItsUnitIsRefused(t *testing.T) {
	if _, err := kong.Must(new(Config)).Parse([]string{"--max-memory=2048"}); err == nil || !strings.Contains(err.Error(), "2048MiB") {
		t.Errorf("got %v, want a refusal that names the unit", err)
	}
}
