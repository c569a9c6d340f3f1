package app

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/httpapi"
	"github.com/praetor-engine/praetor/internal/endpoint"
	"github.com/praetor-engine/praetor/internal/engine"
	"github.com/praetor-engine/praetor/internal/engine/lakes"
	"github.com/praetor-engine/praetor/internal/mlclient"
	"github.com/praetor-engine/praetor/internal/objectstore"
	"github.com/praetor-engine/praetor/internal/vault"
)

// Config is every setting of a node. Version is the build's name. The tags are the one table that flags,
// environment variables, defaults and help come from.
type Config struct {
	Listen          string        `env:"PRAETOR_LISTEN" default:"127.0.0.1:8080" placeholder:"HOST:PORT" help:"Address of the HTTP API (${env}; ${default})."`
	Data            string        `env:"PRAETOR_DATA" default:"./data" type:"path" placeholder:"DIR" help:"Directory of the node's data (${env}; ${default})."`
	NodeID          string        `env:"PRAETOR_NODE_ID" default:"node-1" placeholder:"ID" help:"The node's id, for ever bound to its data (${env}; ${default})."`
	RaftListen      string        `env:"PRAETOR_RAFT_LISTEN" placeholder:"HOST:PORT" help:"Address of the traffic between nodes; its address in --peers, else none, which a node alone can do with (${env})."`
	Peers           []string      `env:"PRAETOR_PEERS" placeholder:"ID=HOST:PORT,…" help:"The nodes that found the cluster, this one among them, the same list on each; none: a one-node cluster (${env})."`
	Join            []string      `env:"PRAETOR_JOIN" placeholder:"HOST:PORT,…" help:"With an empty data directory, join the cluster that one of these nodes is in, instead of founding one (${env})."`
	Nonvoter        bool          `name:"join-nonvoter" env:"PRAETOR_JOIN_NONVOTER" help:"Join without a vote: the node serves scores and does not count for a quorum (${env})."`
	NonvoterTimeout time.Duration `name:"nonvoter-timeout" env:"PRAETOR_NONVOTER_TIMEOUT" default:"24h" placeholder:"D" help:"How long a node without a vote may be away before the leader removes it; 0: for ever (${env}; ${default})."`
	Advertise       string        `env:"PRAETOR_ADVERTISE" placeholder:"HOST:PORT" help:"Where the other nodes reach this one; its address in --peers, else --raft-listen (${env})."`
	Dev             bool          `env:"PRAETOR_DEV" help:"Make a tenant demo with an admin key and print it; loopback only (${env})."`

	OperatorKey     string `env:"PRAETOR_OPERATOR_KEY" placeholder:"KEY" help:"The operator's key, at least 24 characters; it makes tenants and their keys (${env}). Two, one a line, are both accepted, so that one can follow the other. Prefer the variable or the file: flags are visible to other users."`
	OperatorKeyFile string `env:"PRAETOR_OPERATOR_KEY_FILE" type:"path" placeholder:"FILE" help:"A file with the operator's key (${env})."`

	BootstrapTenant  string `env:"PRAETOR_BOOTSTRAP_TENANT" default:"default" placeholder:"ID" help:"The first tenant, made with the bootstrap key (${env}; ${default})."`
	BootstrapKey     string `env:"PRAETOR_BOOTSTRAP_KEY" placeholder:"KEY" help:"Make the first tenant with this admin's key, unless the tenant has one: prk_ and at least 32 characters (${env}). Prefer the variable or the file."`
	BootstrapKeyFile string `env:"PRAETOR_BOOTSTRAP_KEY_FILE" type:"path" placeholder:"FILE" help:"A file with the bootstrap key (${env})."`

	BackupDir   string        `env:"PRAETOR_BACKUP_DIR" placeholder:"DIR|s3://BUCKET/PREFIX" help:"Write backups into this directory or bucket, on the node that leads (${env}; none)."`
	BackupEvery time.Duration `env:"PRAETOR_BACKUP_EVERY" default:"24h" placeholder:"D" help:"How often (${env}; ${default})."`
	BackupKeep  int           `env:"PRAETOR_BACKUP_KEEP" default:"7" placeholder:"N" help:"How many backups to keep there (${env}; ${default})."`

	Lake      string        `env:"PRAETOR_LAKE" placeholder:"DIR|s3://BUCKET/PREFIX|off" help:"Write the history and the logged decisions as Parquet into this directory or bucket, for other tools; the same on every node. off ends the lake that the cluster has (${env}; none)."`
	LakeEvery time.Duration `env:"PRAETOR_LAKE_EVERY" default:"5m" placeholder:"D" help:"How often (${env}; ${default})."`
	LakeDays  int           `env:"PRAETOR_LAKE_DAYS" default:"0" placeholder:"N" help:"Days an interaction or a decision stays there; 0: for ever (${env}; ${default})."`

	JoinSecret     string `env:"PRAETOR_JOIN_SECRET" placeholder:"SECRET" help:"What every node of the cluster proves to the others, at least 32 characters; needed where they talk without TLS (${env}). Two, one a line: the first is this node's, both are accepted. Prefer the variable or the file."`
	JoinSecretFile string `env:"PRAETOR_JOIN_SECRET_FILE" type:"path" placeholder:"FILE" help:"A file with the join secret (${env})."`

	TLSCert       string  `env:"PRAETOR_TLS_CERT" type:"path" placeholder:"FILE" help:"PEM certificate of the HTTP API (${env})."`
	TLSKey        string  `env:"PRAETOR_TLS_KEY" type:"path" placeholder:"FILE" help:"PEM key of the HTTP API (${env})."`
	Insecure      bool    `env:"PRAETOR_INSECURE" help:"Serve the HTTP API on other than loopback without TLS: behind a proxy that has it, or in a network that nobody else can reach (${env}). It does not concern the traffic between nodes."`
	NodeTLSCert   string  `name:"node-tls-cert" env:"PRAETOR_NODE_TLS_CERT" type:"path" placeholder:"FILE" help:"PEM certificate of the traffic between nodes, naming this node: praetor cluster certs makes them (${env})."`
	NodeTLSKey    string  `name:"node-tls-key" env:"PRAETOR_NODE_TLS_KEY" type:"path" placeholder:"FILE" help:"Its PEM key (${env})."`
	NodeTLSCA     string  `name:"node-tls-ca" env:"PRAETOR_NODE_TLS_CA" type:"path" placeholder:"FILE" help:"PEM certificates of the private CA of all nodes (${env})."`
	NodeInsecure  bool    `name:"node-insecure" env:"PRAETOR_NODE_INSECURE" help:"Talk to nodes on other machines without TLS, with a join secret: in a network where nobody else can read or change what is sent (${env})."`
	TraceEndpoint string  `env:"PRAETOR_TRACE_ENDPOINT,OTEL_EXPORTER_OTLP_ENDPOINT" placeholder:"URL" help:"Export traces to an OpenTelemetry collector by OTLP over HTTP, such as http://127.0.0.1:4318 (${env}, OTEL_EXPORTER_OTLP_ENDPOINT; none)."`
	TraceShare    float64 `env:"PRAETOR_TRACE_SHARE,OTEL_TRACES_SAMPLER_ARG" default:"0.01" placeholder:"N" help:"Share, 0 to 1, of the requests without a traceparent that are traced; the others follow theirs, 200 a second at most (${env}, OTEL_TRACES_SAMPLER_ARG; ${default})."`

	MetricsListen string `env:"PRAETOR_METRICS_LISTEN" placeholder:"HOST:PORT" help:"Serve /metrics at this address alone, without TLS; it may be that of the profiler (${env}; with the HTTP API)."`
	AdminListen   string `env:"PRAETOR_ADMIN_LISTEN" placeholder:"HOST:PORT" help:"Address of the profiler, loopback only; off unless given (${env})."`
	MaxStreams    int    `name:"max-event-streams" env:"PRAETOR_MAX_EVENT_STREAMS" default:"256" placeholder:"N" help:"Streams of events that may be open on this node; one tenant may have a quarter of them (${env}; ${default})."`
	MaxBodyBytes  Size   `env:"PRAETOR_MAX_BODY_BYTES" default:"1MiB" placeholder:"SIZE" help:"Largest request body (${env}; ${default})."`

	MaxConns        int `name:"max-connections" env:"PRAETOR_MAX_CONNECTIONS" default:"4096" placeholder:"N" help:"Open connections to the HTTP API (${env}; ${default})."`
	MaxConnsPerAddr int `name:"max-connections-per-address" env:"PRAETOR_MAX_CONNECTIONS_PER_ADDRESS" default:"1024" placeholder:"N" help:"How many of them one address may have; a proxy is one address (${env}; ${default})."`

	RateLimits map[string]string `name:"rate-limit" env:"PRAETOR_RATE_LIMIT" mapsep:"," placeholder:"CLASS=N/WINDOW,…" help:"Requests that a tenant may make to this node in any span of a window, by class: read, write, score, respond, train, admin, serve; such as respond=5000/10s (${env}; none)."`

	MaxHistoryRows      int64         `env:"PRAETOR_MAX_HISTORY_ROWS" default:"20000000" placeholder:"N" help:"Interactions stored per tenant (${env}; ${default})."`
	MaxHistoryDays      int64         `env:"PRAETOR_MAX_HISTORY_DAYS" default:"400" placeholder:"N" help:"Days an interaction is stored (${env}; ${default})."`
	MaxSummaryCustomers int64         `env:"PRAETOR_MAX_SUMMARY_CUSTOMERS" default:"5000000" placeholder:"N" help:"Customers with summaries, per tenant (${env}; ${default})."`
	CustomersInMemory   int64         `env:"PRAETOR_CUSTOMERS_IN_MEMORY" default:"5000000" placeholder:"N" help:"How many of them are in this node's memory, per tenant; the others are on its disk, and a score reads them there (${env}; ${default})."`
	MaxAnswerBytes      *Size         `env:"PRAETOR_MAX_ANSWER_BYTES" placeholder:"SIZE" help:"Memory of the answers stored 24 hours for idempotency keys (${env}; 256 MiB, at most an eighth of --max-memory)."`
	MaxMemory           Size          `env:"PRAETOR_MAX_MEMORY" placeholder:"SIZE" help:"Memory that the node may take, such as 2GiB; at 80 % in use it refuses outcomes, new models and other writes that need memory (${env}; GOMEMLIMIT, else nine tenths of the container's or machine's memory)."`
	MaxModels           int64         `env:"PRAETOR_MAX_MODELS" default:"2000" placeholder:"N" help:"Models per tenant (${env}; ${default})."`
	MaxAuditEntries     int64         `env:"PRAETOR_MAX_AUDIT_ENTRIES" default:"1000000" placeholder:"N" help:"Entries stored of a tenant's audit log (${env}; ${default})."`
	MaxAuditDays        int64         `env:"PRAETOR_MAX_AUDIT_DAYS" default:"2557" placeholder:"N" help:"Days an entry of the audit log is stored (${env}; ${default})."`
	MaxDrop             float64       `env:"PRAETOR_MAX_DROP" default:"0.1" placeholder:"N" help:"Largest share, to 1, of a tenant's interactions, customers or audit entries that lower limits may drop at once; limits that would drop more wait (${env}; ${default})."`
	RollbackWindow      time.Duration `env:"PRAETOR_ROLLBACK_WINDOW" default:"1h" placeholder:"DURATION" help:"How long after an upgrade the build before can still take over; what only the new build can count begins then (${env}; ${default})."`
	TrainWorkers        int           `env:"PRAETOR_TRAIN_WORKERS" default:"1" placeholder:"N" help:"Trainings at a time on this node; as many more may read from PostgreSQL (${env}; ${default})."`
	TrainTimeout        time.Duration `env:"PRAETOR_TRAIN_TIMEOUT" default:"2h" placeholder:"D" help:"How long one training may run; then it fails, and the next one starts (${env}; ${default})."`

	ShadowShare float64 `env:"PRAETOR_SHADOW_SHARE" default:"0.02" placeholder:"N" help:"Share, 0 to 1, of the scores of families with an experiment that all its models score, off the response path (${env}; ${default})."`

	DecisionBytes       *Size `env:"PRAETOR_DECISION_BYTES" placeholder:"SIZE" help:"Memory of the decisions that wait on this node for their outcomes, about 120 bytes each; beyond it a sample is remembered (${env}; 512 MiB, at most a quarter of --max-memory)."`
	DecisionTenantBytes *Size `env:"PRAETOR_DECISION_TENANT_BYTES" placeholder:"SIZE" help:"How much of it one tenant's decisions may take (${env}; 256 MiB, at most an eighth of --max-memory)."`

	MonitorScores int           `env:"PRAETOR_MONITOR_SCORES" default:"524288" placeholder:"N" help:"Served scores that wait on this node for their outcomes, 16 bytes each; 0: what is served is not monitored (${env}; ${default})."`
	MonitorWindow time.Duration `env:"PRAETOR_MONITOR_WINDOW" default:"24h" placeholder:"D" help:"How long an outcome may follow a score, at most 168h (${env}; ${default})."`

	DecisionLogDir        string        `env:"PRAETOR_DECISION_LOG_DIR" type:"path" placeholder:"DIR" help:"Where decisions are logged that are to be; decisions in the data directory when not set (${env})."`
	DecisionLogFileBytes  Size          `env:"PRAETOR_DECISION_LOG_FILE_BYTES" default:"64MiB" placeholder:"SIZE" help:"Size from which on a file of decisions is complete and the next one begins (${env}; ${default})."`
	DecisionLogFileAge    time.Duration `env:"PRAETOR_DECISION_LOG_FILE_AGE" default:"1h" placeholder:"D" help:"Age from which on it is (${env}; ${default})."`
	DecisionLogTotalBytes Size          `env:"PRAETOR_DECISION_LOG_TOTAL_BYTES" default:"10GiB" placeholder:"SIZE" help:"Size of all files of decisions on this node; beyond it the oldest are deleted (${env}; ${default})."`

	MLWorkerURL   string `env:"ML_WORKER_URL" placeholder:"URL" help:"The ML worker that trains gradient boosted models; none: they cannot be trained here (${env})."`
	MLWorkerToken string `env:"ML_WORKER_TOKEN" placeholder:"TOKEN" help:"The ML worker's token (${env})."`

	EndpointAllow     []string `env:"PRAETOR_ENDPOINT_ALLOW" placeholder:"PREFIX|ADDRESS|HOST,…" help:"What webhooks and the endpoints of external models may be although it is not public, such as 10.1.0.0/16 or scorer.internal (${env}; none)."`
	EndpointHTTP      bool     `env:"PRAETOR_ENDPOINT_HTTP" help:"Permit webhooks and endpoints of external models without TLS (${env})."`
	InsecureEndpoints string   `env:"PRAETOR_INSECURE_ENDPOINTS" default:"deny" enum:"deny,allow" placeholder:"deny|allow" help:"allow: webhooks and endpoints of external models may be anywhere, this machine included; for tests (${env}; ${default})."`

	WarehouseDir     string        `env:"PRAETOR_WAREHOUSE_DIR" type:"path" placeholder:"DIR" help:"Directory of files that optimizations learn from, with a directory for each tenant; none: files cannot be read here (${env})."`
	WarehouseTimeout time.Duration `env:"PRAETOR_WAREHOUSE_TIMEOUT" default:"5m" placeholder:"D" help:"How long reading a warehouse for one training may take (${env}; ${default})."`
	WarehouseMaxRows int64         `env:"PRAETOR_WAREHOUSE_MAX_ROWS" default:"50000000" placeholder:"N" help:"Rows read for one training at most, of exposures and of rewards each (${env}; ${default})."`

	CredentialsKey     string `env:"PRAETOR_CREDENTIALS_KEY" placeholder:"KEY,…" help:"Keys that seal the passwords of warehouses and the secrets of webhooks, 32 bytes in base 64 or hexadecimal each; the first seals, all open. The same on every node; without them a node alone makes one for the passwords only (${env}). Prefer the variable or the file."`
	CredentialsKeyFile string `env:"PRAETOR_CREDENTIALS_KEY_FILE" type:"path" placeholder:"FILE" help:"A file with these keys, one a line (${env})."`

	SnapshotEntries  uint64        `env:"PRAETOR_SNAPSHOT_ENTRIES" default:"8192" placeholder:"N" help:"Log entries after which a snapshot is taken (${env}; ${default})."`
	SnapshotBytes    Size          `env:"PRAETOR_SNAPSHOT_BYTES" default:"256MiB" placeholder:"SIZE" help:"Size of the log after which a snapshot is taken (${env}; ${default})."`
	CheckInterval    time.Duration `env:"PRAETOR_CHECK_INTERVAL" default:"1m" placeholder:"D" help:"Time between two comparisons of the nodes' states (${env}; ${default})."`
	SnapshotInterval time.Duration `env:"PRAETOR_SNAPSHOT_INTERVAL" default:"30s" placeholder:"D" help:"Least time between snapshots (${env}; ${default})."`
	TrailingEntries  uint64        `env:"PRAETOR_TRAILING_ENTRIES" default:"16384" placeholder:"N" help:"Log entries stored behind a snapshot; at least twice snapshot-entries (${env}; ${default})."`
	LogRetention     time.Duration `env:"PRAETOR_LOG_RETENTION" default:"24h" placeholder:"D" help:"Longest time that log entries and snapshots, and so erased data, stay on the disk; 0: no limit (${env}; ${default})."`
	AppendEntries    int           `env:"PRAETOR_APPEND_ENTRIES" default:"64" placeholder:"N" help:"Log entries in one append, with one fsync; at most 64 (${env}; ${default})."`
	GroupCommit      bool          `env:"PRAETOR_GROUP_COMMIT" default:"true" negatable:"" help:"Put concurrent writes into one log entry (${env}; ${default})."`

	DrainDelay      *time.Duration `env:"PRAETOR_DRAIN_DELAY" placeholder:"D" help:"How long the node serves on after SIGTERM, while /readyz answers 503 and balancers look for another node (${env}; 5s, on loopback 0)."`
	ShutdownTimeout time.Duration  `env:"PRAETOR_SHUTDOWN_TIMEOUT" default:"20s" placeholder:"D" help:"How long a graceful stop may take after that (${env}; ${default})."`
	LogLevel        string         `env:"PRAETOR_LOG_LEVEL" default:"info" enum:"debug,info,warn,error" placeholder:"LEVEL" help:"debug, info, warn or error (${env}; ${default})."`
	Version         string         `kong:"-"`
	LogFormat       string         `env:"PRAETOR_LOG_FORMAT" default:"auto" enum:"auto,json,console" placeholder:"FORMAT" help:"json, console, or auto: console on a terminal (${env}; ${default})."`
}

// credentials returns the keys of credentials from the setting or its file, nil for
// none.
func (c *Config) credentials() (*vault.Keys, error) {
	switch {
	case c.CredentialsKeyFile != "" && c.CredentialsKey != "":
		return nil, fmt.Errorf("set the keys of credentials or their file, not both")
	case c.CredentialsKeyFile != "":
		k, err := vault.Load(c.CredentialsKeyFile)
		if err != nil {
			return nil, fmt.Errorf("keys of credentials: %w", err)
		}
		return k, nil
	case c.CredentialsKey != "":
		k, err := vault.Parse(strings.ReplaceAll(c.CredentialsKey, ",", "\n"))
		if err != nil {
			return nil, fmt.Errorf("keys of credentials: %w", err)
		}
		return k, nil
	}
	return nil, nil
}

// parts returns the configurations of the server and of the engine, checked.
func (c *Config) parts() (server httpapi.Config, eng engine.Config, err error) {
	operatorKeys, err := ReadSecrets("operator's key", c.OperatorKey, c.OperatorKeyFile)
	if err != nil {
		return server, eng, err
	}
	if len(operatorKeys) > 2 {
		return server, eng, fmt.Errorf("operator's key: must be one, or two while one follows the other, got %d", len(operatorKeys))
	}
	if server, err = c.httpConfig(); err != nil {
		return server, eng, err
	}
	if err = server.Validate(); err != nil {
		return server, eng, err
	}
	if eng, err = c.engineConfig(); err != nil {
		return server, eng, err
	}
	server.BodyMemory = max(httpapi.BodyMemory(eng.MaxMemory), int64(server.MaxBody)*3/2)
	for i, key := range operatorKeys {
		*[...]*string{&eng.OperatorKey, &eng.SecondOperatorKey}[i] = key
	}
	return server, eng, nil
}

// Validate is called by kong, for flags and variables.
func (c *Config) Validate() error {
	return errors.Join(checkUnit("max-memory", &c.MaxMemory), checkUnit("decision-bytes", c.DecisionBytes),
		checkUnit("decision-tenant-bytes", c.DecisionTenantBytes), checkUnit("max-answer-bytes", c.MaxAnswerBytes))
}

// checkUnit refuses a bound of memory whose unit was forgotten. A start with it would drop decisions and idempotency keys.
func checkUnit(flag string, bytes *Size) error {
	if bytes != nil && *bytes > 0 && *bytes < 1<<20 {
		return fmt.Errorf("--%s must be at least 1MiB, got %d bytes; add a unit, as in %[2]dMiB", flag, *bytes)
	}
	return nil
}

// engineConfig is the engine's part.
func (c *Config) engineConfig() (engine.Config, error) {
	cfg := engine.DefaultConfig(c.Data)
	peers, err := cluster.ParsePeers(c.Peers)
	if err != nil {
		return cfg, byFlag(err)
	}
	if cfg.Credentials, err = c.credentials(); err != nil {
		return cfg, err
	}
	cfg.Warehouse.Dir, cfg.Warehouse.Timeout, cfg.Warehouse.Limits.MaxRows = c.WarehouseDir, c.WarehouseTimeout, c.WarehouseMaxRows
	cfg.TrainWorkers, cfg.TrainTimeout, cfg.ShadowShare = c.TrainWorkers, c.TrainTimeout, c.ShadowShare
	if c.MaxMemory != 0 {
		cfg.MaxMemory = int64(c.MaxMemory)
	}
	cfg.Decisions.Dir, cfg.Decisions.FileBytes = c.DecisionLogDir, int64(c.DecisionLogFileBytes)
	cfg.Decisions.FileAge, cfg.Decisions.TotalBytes = c.DecisionLogFileAge, int64(c.DecisionLogTotalBytes)
	cfg.Pending.Bytes = memoryBound(c.DecisionBytes, cfg.Pending.Bytes, cfg.MaxMemory/4)
	cfg.Pending.TenantBytes = min(memoryBound(c.DecisionTenantBytes, cfg.Pending.TenantBytes, cfg.MaxMemory/8), cfg.Pending.Bytes)
	cfg.MonitorScores, cfg.MonitorWindow = c.MonitorScores, c.MonitorWindow
	cfg.CheckInterval = c.CheckInterval
	if c.Dev {
		cfg.MonitorInterval = 5 * time.Second // somebody waits for the first figures and alerts
	}
	cfg.Lake.Location, cfg.Lake.Every, cfg.Lake.Days = c.Lake, c.LakeEvery, c.LakeDays
	if c.LakeEvery < time.Second || c.LakeEvery > 30*time.Minute || c.LakeDays < 0 {
		return cfg, fmt.Errorf("--lake-every must be a second to 30 minutes, --lake-days at least 0, got %v and %d", c.LakeEvery, c.LakeDays)
	}
	if c.Lake != "" && c.Lake != lakes.Off && !objectstore.IsBucket(c.Lake) {
		cfg.Lake.Location = kong.ExpandPath(c.Lake)
	}
	cfg.Worker = mlclient.DefaultConfig(c.MLWorkerURL, c.MLWorkerToken)
	cfg.MaxDrop, cfg.RollbackWindow, cfg.CustomersInMemory = c.MaxDrop, c.RollbackWindow, c.CustomersInMemory
	cfg.Limits = engine.Limits{
		MaxHistoryRows: c.MaxHistoryRows, MaxHistoryDays: c.MaxHistoryDays,
		MaxSummaryCustomers: c.MaxSummaryCustomers, MaxAnswerBytes: memoryBound(c.MaxAnswerBytes, cfg.Limits.MaxAnswerBytes, cfg.MaxMemory/8),
		MaxModels: c.MaxModels, MaxAuditEntries: c.MaxAuditEntries, MaxAuditDays: c.MaxAuditDays,
	}
	cfg.Cluster.NodeID, cfg.Cluster.Version, cfg.Cluster.Clock = c.NodeID, c.Version, wallClock(c.Data)
	cfg.Cluster.Peers = peers
	if err := c.nodePort(&cfg.Cluster); err != nil {
		return cfg, err
	}
	cfg.Cluster.SnapshotEntries, cfg.Cluster.SnapshotBytes = c.SnapshotEntries, uint64(c.SnapshotBytes)
	cfg.Cluster.SnapshotInterval, cfg.Cluster.TrailingEntries = c.SnapshotInterval, c.TrailingEntries
	cfg.Cluster.AppendEntries, cfg.Cluster.LogRetention = c.AppendEntries, c.LogRetention
	if !c.GroupCommit {
		cfg.Cluster.GroupBytes = 0
	}
	return cfg, byFlag(cfg.Cluster.Validate())
}

// memoryBound returns the bytes that were set, else the usual ones or a smaller share of the
// node's memory. The share is 0 where that memory is not known.
func memoryBound(set *Size, usual, share int64) int64 {
	switch {
	case set != nil:
		return int64(*set)
	case share > 0:
		return min(usual, share)
	}
	return usual
}

// endpointOptions are the rules of calls to the endpoints of external models.
// own are the addresses that this node listens on.
func (c *Config) endpointOptions(own ...string) (endpoint.Options, error) {
	o := endpoint.Options{AllowHTTP: c.EndpointHTTP, Allow: c.EndpointAllow}
	if c.InsecureEndpoints == "allow" {
		o.AllowHTTP = true
		o.Allow = append(slices.Clone(o.Allow), "0.0.0.0/0", "::/0")
	}
	for _, address := range own {
		if address == "" {
			continue
		}
		a, err := net.ResolveTCPAddr("tcp", address)
		if err != nil {
			return o, fmt.Errorf("own address: %w", err)
		}
		ip, _ := netip.AddrFromSlice(a.IP) // the zero value stands for all
		if !ip.IsValid() {
			ip = netip.IPv6Unspecified()
		}
		o.Own = append(o.Own, netip.AddrPortFrom(ip.Unmap(), uint16(a.Port)))
	}
	return o, nil
}

// rateLimits reads limits written as N/WINDOW.
func (c *Config) rateLimits() (map[httpapi.Class]httpapi.RateLimit, error) {
	limits := map[httpapi.Class]httpapi.RateLimit{}
	for class, text := range c.RateLimits {
		n, window, ok := strings.Cut(text, "/")
		requests, err := strconv.Atoi(n)
		span, err2 := time.ParseDuration(window)
		if !ok || err != nil || err2 != nil {
			return nil, fmt.Errorf("rate limit of class %q: must be requests/window such as 5000/10s, got %q", class, text)
		}
		limits[httpapi.Class(class)] = httpapi.RateLimit{Requests: requests, Window: span}
	}
	return limits, nil
}

// httpConfig is the server's part.
func (c *Config) httpConfig() (httpapi.Config, error) {
	cfg := httpapi.DefaultConfig()
	cfg.Addr, cfg.AdminAddr, cfg.MetricsAddr = c.Listen, c.AdminListen, c.MetricsListen
	cfg.CertFile, cfg.KeyFile, cfg.Insecure = c.TLSCert, c.TLSKey, c.Insecure
	cfg.MaxBody, cfg.MaxEventStreams = int(c.MaxBodyBytes), c.MaxStreams
	cfg.MaxConns, cfg.MaxConnsPerIP = c.MaxConns, c.MaxConnsPerAddr
	var err error
	if cfg.RateLimits, err = c.rateLimits(); err != nil {
		return cfg, err
	}
	if (c.TLSCert == "") != (c.TLSKey == "") {
		return cfg, fmt.Errorf("TLS needs both --tls-cert and --tls-key")
	}
	if c.TLSCert != "" { // read again by the server; here before anything is opened
		if _, err := tls.LoadX509KeyPair(c.TLSCert, c.TLSKey); err != nil {
			return cfg, fmt.Errorf("TLS certificate: %w", err)
		}
	}
	if host, _, err := net.SplitHostPort(c.Listen); err == nil && c.Dev {
		if ip := net.ParseIP(host); host != "localhost" && (ip == nil || !ip.IsLoopback()) {
			return cfg, fmt.Errorf("--dev listens on loopback only, got %q", c.Listen)
		}
	}
	return cfg, nil
}
