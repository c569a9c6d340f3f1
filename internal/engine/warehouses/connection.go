package warehouses

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/praetor-engine/praetor/internal/attribution"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/endpoint"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/optimization"
	"github.com/praetor-engine/praetor/internal/warehouse"
	"github.com/praetor-engine/praetor/internal/warehouse/files"
	"github.com/praetor-engine/praetor/internal/warehouse/postgres"
)

// The providers of observations.
const (
	ProviderEmbedded = "embedded" // the engine's own store, as without a connection
	ProviderPostgres = "postgres"
	ProviderFiles    = "files"
)

// Config bounds what this node reads from the warehouses of its tenants.
type Config struct {
	Dir     string        // of files; a tenant's are below Dir/tenant; empty: none
	Timeout time.Duration // of one reading
	Limits  warehouse.Limits
}

// DefaultTimeout is how long one reading may take.
const DefaultTimeout = 5 * time.Minute

// testTimeout bounds the test of a connection.
const testTimeout = 15 * time.Second

// sources makes sources of connections and counts what they do.
type sources struct {
	pageBytes   int64 // see files.Options
	temp        string
	tempRoom    func() int64
	config      Config
	dialer      *endpoint.Dialer
	credentials *core.Credentials
	testing     chan struct{} // has a token while a test reads rows

	Reads, Failures, Exposures atomic.Uint64
	Nanos                      atomic.Int64 // spent reading
}

// CreateConnection gives a tenant its connection. The configuration is the
// provider's; its password is sealed before it goes anywhere.
func (s *Warehouses) CreateConnection(ctx context.Context, w core.Write, provider string, config json.RawMessage) (catalogue.Connection, core.Receipt, error) {
	n := catalogue.Connection{ID: core.NewUUID(), Provider: provider}
	shown, secret, err := s.sources.parse(provider, config)
	if err != nil {
		return n, core.Receipt{}, err
	}
	if n.Config, err = json.Marshal(shown); err != nil {
		return n, core.Receipt{}, err
	}
	c := command.CreateConnection{Connection: n}
	if secret != "" {
		keys, err := s.Credentials.Keys()
		if err != nil {
			return n, core.Receipt{}, err
		}
		if c.Sealed, err = keys.Seal([]byte(secret), w.Principal.TenantID, n.ID); err != nil {
			return n, core.Receipt{}, err
		}
		// The hash that came with the request is of its body, and would let the
		// password be guessed from the log.
		w.Fingerprint = keys.Fingerprint(append([]byte(provider+"\x00"), config...))
	}
	return core.Do[catalogue.Connection](ctx, s.Core, w.Header(command.KindCreateConnection), c)
}

// parse returns what of a configuration may be shown, and the secret.
func (x *sources) parse(provider string, config json.RawMessage) (shown any, secret string, err error) {
	switch provider {
	case ProviderEmbedded:
		if len(config) > 0 && !bytes.Equal(bytes.Join(bytes.Fields(config), nil), []byte("{}")) {
			return nil, "", decision.Invalid("config", "must be {} or absent for the provider %s", provider)
		}
		return struct{}{}, "", nil
	case ProviderFiles:
		c, err := files.Parse(config, "config")
		return c, "", err
	case ProviderPostgres:
		c, password, err := postgres.Parse(config, "config")
		if err == nil && c.SSLMode == postgres.Disable && !x.dialer.Plain() {
			err = decision.Invalid("config.sslmode", "must be one with TLS; this server permits no connections without")
		}
		return c, password, err
	}
	return nil, "", decision.Invalid("provider", "must be %s, %s or %s, got %.40q", ProviderEmbedded, ProviderPostgres, ProviderFiles, provider)
}

// DeleteConnection removes a tenant's connection; its models learn from the
// engine's own store again.
func (s *Warehouses) DeleteConnection(ctx context.Context, w core.Write, id string) (core.Receipt, error) {
	_, receipt, err := core.Do[machine.Nothing](ctx, s.Core, w.Header(command.KindDeleteConnection), command.DeleteConnection{ID: id})
	return receipt, err
}

// Connections lists a tenant's connections: one or none.
func (s *Warehouses) Connections(tenant string) []catalogue.Connection {
	s.Machine.RLock()
	defer s.Machine.RUnlock()
	if n, _, ok := s.Machine.Catalogue.Connection(tenant); ok {
		return []catalogue.Connection{n}
	}
	return []catalogue.Connection{}
}

// Connection returns a tenant's connection.
func (s *Warehouses) Connection(tenant, id string) (catalogue.Connection, error) {
	for _, n := range s.Connections(tenant) {
		if n.ID == id {
			return n, nil
		}
	}
	return catalogue.Connection{}, decision.Errorf(decision.KindNotFound, "warehouse connection %q does not exist", id)
}

// ConnectionTest is the result of testing a connection.
type ConnectionTest struct {
	Problem  error // nil: it can be read
	Duration time.Duration
	Readings []TestReading
}

// TestConnection reaches for what a connection names, from this node, and looks at
// the tenant's metrics there. With read, it also reads the rows, as trainings would.
func (s *Warehouses) TestConnection(ctx context.Context, tenant, id string, read bool) (ConnectionTest, error) {
	if _, err := s.Connection(tenant, id); err != nil {
		return ConnectionTest{}, err
	}
	began := time.Now()
	var readings []TestReading
	source, ok, err := s.Source(tenant)
	if err == nil && ok {
		ctx, cancel := context.WithTimeout(ctx, testTimeout)
		defer cancel()
		if err = source.Test(ctx); err == nil && read {
			readings = s.readAll(ctx, tenant, source)
		}
		err = errors.Join(err, source.Close())
	}
	return ConnectionTest{Problem: err, Duration: time.Since(began), Readings: readings}, nil
}

// CreateMetric makes a metric. The kind defaults to reward.
func (s *Warehouses) CreateMetric(ctx context.Context, w core.Write, m catalogue.WarehouseMetric) (catalogue.WarehouseMetric, core.Receipt, error) {
	if m.Kind == "" {
		m.Kind = string(warehouse.KindReward)
	}
	metric, err := metricOf(&m)
	if err != nil {
		return m, core.Receipt{}, err
	}
	var p decision.Problems
	metric.Check(&p)
	postgres.CheckSQL(&p, "sql", m.SQL)
	if err := p.Err(); err != nil {
		return m, core.Receipt{}, err
	}
	m.ID = core.NewUUID()
	if m.ColumnMapping, err = json.Marshal(metric.Mapping); err != nil {
		return m, core.Receipt{}, err
	}
	return core.Do[catalogue.WarehouseMetric](ctx, s.Core, w.Header(command.KindCreateWarehouseMetric), command.CreateWarehouseMetric{
		Metric: m, Exposures: metric.Kind == warehouse.KindExposures,
	})
}

// metricOf reads a metric's mapping.
func metricOf(m *catalogue.WarehouseMetric) (warehouse.Metric, error) {
	metric := warehouse.Metric{Name: m.Name, Kind: warehouse.Kind(m.Kind), Optimization: m.OptimizationID, SQL: m.SQL}
	dec := json.NewDecoder(bytes.NewReader(m.ColumnMapping))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&metric.Mapping); err != nil {
		return metric, decision.Invalid("column_mapping", "must name the columns of fields as text: %s", strings.TrimPrefix(err.Error(), "json: "))
	}
	return metric, nil
}

// DeleteMetric removes a metric.
func (s *Warehouses) DeleteMetric(ctx context.Context, w core.Write, id string) (core.Receipt, error) {
	_, receipt, err := core.Do[machine.Nothing](ctx, s.Core, w.Header(command.KindDeleteWarehouseMetric), command.DeleteWarehouseMetric{ID: id})
	return receipt, err
}

// Metric returns a metric.
func (s *Warehouses) Metric(tenant, id string) (catalogue.WarehouseMetric, error) {
	s.Machine.RLock()
	defer s.Machine.RUnlock()
	return s.Machine.Catalogue.WarehouseMetric(tenant, id)
}

// Metrics lists a tenant's metrics, oldest first.
func (s *Warehouses) Metrics(tenant string) []catalogue.WarehouseMetric {
	s.Machine.RLock()
	defer s.Machine.RUnlock()
	return s.Machine.Catalogue.WarehouseMetrics(tenant)
}

// IsServer reports whether a tenant's observations come from a server that the tenant has named.
func (s *Warehouses) IsServer(tenant string) bool {
	s.Machine.RLock()
	defer s.Machine.RUnlock()
	n, _, found := s.Machine.Catalogue.Connection(tenant)
	return found && n.Provider == ProviderPostgres
}

// Source returns where a tenant's observations come from; ok is false when
// that is the engine's own store. The caller closes it.
func (s *Warehouses) Source(tenant string) (_ warehouse.Source, ok bool, err error) {
	s.Machine.RLock()
	n, sealed, found := s.Machine.Catalogue.Connection(tenant)
	stored := s.Machine.Catalogue.WarehouseMetrics(tenant)
	t, _ := s.Machine.Catalogue.Tenant(tenant)
	s.Machine.RUnlock()
	if !found || n.Provider == ProviderEmbedded {
		return nil, false, nil
	}
	source, err := s.sources.source(&t, &n, sealed, stored)
	if err != nil {
		return nil, false, err
	}
	return &countedSource{source, s.sources}, true, nil
}

func (x *sources) source(tenant *catalogue.Tenant, n *catalogue.Connection, sealed []byte, stored []catalogue.WarehouseMetric) (warehouse.Source, error) {
	switch n.Provider {
	case ProviderFiles:
		c, err := files.Parse(n.Config, "config")
		if err != nil {
			return nil, fmt.Errorf("engine: the stored connection: %w", err)
		}
		return files.New(c, tenant.ID, files.Options{Root: x.config.Dir, FormerDeletedAt: tenant.FormerDeletedAt, Limits: x.config.Limits, PageBytes: x.pageBytes,
			Temp: x.temp, TempRoom: x.tempRoom}), nil
	case ProviderPostgres:
		c, _, err := postgres.Parse(n.Config, "config")
		if err != nil {
			return nil, fmt.Errorf("engine: the stored connection: %w", err)
		}
		var password []byte
		if sealed != nil {
			if password, err = x.credentials.Open(sealed, tenant.ID, n.ID); err != nil {
				return nil, err
			}
		}
		metrics := make([]warehouse.Metric, len(stored))
		for i := range stored {
			if metrics[i], err = metricOf(&stored[i]); err != nil {
				return nil, fmt.Errorf("engine: the stored metric %s: %w", stored[i].ID, err)
			}
		}
		return postgres.New(c, string(password), metrics, postgres.Options{Dialer: x.dialer, Timeout: x.config.Timeout, Limits: x.config.Limits}), nil
	}
	return nil, warehouse.Fault(warehouse.ReasonSetup, nil, "this build does not know the provider %q", n.Provider)
}

// warehouseLookback is how long before an optimization was made its events may have
// been: what was recorded elsewhere may be older than it. The bound is for the
// database, which need not look at everything it has.
const warehouseLookback = 365 * 24 * time.Hour

// Request asks for what was seen of an optimization until now.
func Request(rt *machine.Optimization, now int64) *warehouse.Request {
	o := rt.Record().Optimization
	return &warehouse.Request{
		Optimization: o.ID, Space: rt.Plan.Space, Rules: rt.Plan.Rules, Reward: o.TrainingDataConfig.Reward.Name, Holdout: o.HoldoutPercentage,
		Start: max(int64(o.CreatedAt)-warehouseLookback.Milliseconds(), 1), Now: now, Periods: o.Periods,
		Contextual: o.ModelType == optimization.CMAB,
	}
}

// countedSource counts what its source does, and bounds its time.
type countedSource struct {
	warehouse.Source
	in *sources
}

func (s *countedSource) Observations(ctx context.Context, r *warehouse.Request) (*attribution.Table, error) {
	ctx, cancel := context.WithTimeout(ctx, s.in.config.Timeout)
	defer cancel()
	began := time.Now()
	table, err := s.Source.Observations(ctx, r)
	s.in.Reads.Add(1)
	s.in.Nanos.Add(int64(time.Since(began)))
	if err != nil {
		s.in.Failures.Add(1)
		return nil, err
	}
	s.in.Exposures.Add(table.Exposures())
	return table, nil
}

// Observes reports whether a tenant's observations are in a warehouse.
func (s *Warehouses) Observes(tenant string) bool {
	s.Machine.RLock()
	defer s.Machine.RUnlock()
	n, _, found := s.Machine.Catalogue.Connection(tenant)
	return found && n.Provider != ProviderEmbedded
}
