package httpapi

import (
	"encoding/json"

	"github.com/valyala/fasthttp"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/warehouses"
)

// warehouseRoutes is the table of /api/v2 about where observations come from.
func (s *Server) warehouseRoutes() []*route {
	const connections, connection = prefixV2 + "/warehouse/connections", prefixV2 + "/warehouse/connections/{id}"
	const metrics, metric = prefixV2 + "/warehouse/metrics", prefixV2 + "/warehouse/metrics/{id}"
	return []*route{
		{method: get, path: connections, access: admin, class: ClassAdmin, strong: true, handle: s.listConnections},
		{method: post, path: connections, access: admin, class: ClassAdmin, write: true, handle: s.createConnection},
		{method: get, path: connection, access: admin, class: ClassAdmin, strong: true, handle: s.getConnection},
		{method: remove, path: connection, access: admin, class: ClassAdmin, write: true, handle: s.deleteConnection},
		{method: post, path: connection + "/test", access: admin, class: ClassAdmin, serial: true, handle: s.testConnection},
		{method: get, path: metrics, access: editor, class: ClassRead, strong: true, handle: s.listWarehouseMetrics},
		{method: post, path: metrics, access: editor, class: ClassWrite, write: true, handle: s.createWarehouseMetric},
		{method: get, path: metric, access: editor, class: ClassRead, strong: true, handle: s.getWarehouseMetric},
		{method: remove, path: metric, access: editor, class: ClassWrite, write: true, handle: s.deleteWarehouseMetric},
	}
}

// connectionAnswer is a connection as clients see it: without what is secret.
type connectionAnswer struct {
	ID             string          `json:"id"`
	Provider       string          `json:"provider"`
	Config         json.RawMessage `json:"config"`
	HasCredentials bool            `json:"has_credentials"`
	CreatedAt      timeV2          `json:"created_at"`
}

func answerOfConnection(c catalogue.Connection) connectionAnswer {
	return connectionAnswer{c.ID, c.Provider, c.Config, c.HasCredentials, timeV2(c.CreatedAt)}
}

func (s *Server) listConnections(rq *request) error {
	answer := struct {
		Connections []connectionAnswer `json:"connections"`
	}{[]connectionAnswer{}}
	for _, c := range s.engine.Warehouses.Connections(rq.tenant()) {
		answer.Connections = append(answer.Connections, answerOfConnection(c))
	}
	return rq.replyV2(fasthttp.StatusOK, answer)
}

func (s *Server) getConnection(rq *request) error {
	c, err := s.engine.Warehouses.Connection(rq.tenant(), rq.param())
	return rq.repliedV2(fasthttp.StatusOK, answerOfConnection(c), core.Receipt{}, err)
}

func (s *Server) createConnection(rq *request) error {
	provider, config, err := rq.connection()
	if err != nil {
		return err
	}
	c, receipt, err := s.engine.Warehouses.CreateConnection(rq.ctx, rq.write(), provider, config)
	return rq.repliedV2(fasthttp.StatusCreated, answerOfConnection(c), receipt, err)
}

// connection reads the body of POST on connections.
func (rq *request) connection() (provider string, config json.RawMessage, err error) {
	config = json.RawMessage(emptyObject)
	err = rq.form(fields{
		"provider": set(&provider, oneOf(&rq.decoder, warehouses.ProviderEmbedded, warehouses.ProviderPostgres, warehouses.ProviderFiles)),
		"config":   func() { config = rq.rawObject(maxObjectKeys) },
	}, "provider")
	return provider, config, err
}

// deletedAnswer says what is gone.
type deletedAnswer struct {
	ID     string `json:"id"`
	Status string `json:"status"`
}

func (s *Server) deleteConnection(rq *request) error {
	receipt, err := s.engine.Warehouses.DeleteConnection(rq.ctx, rq.write(), rq.param())
	return rq.repliedV2(fasthttp.StatusOK, deletedAnswer{rq.about, "deleted"}, receipt, err)
}

// connectionError is why a test failed; nil if it did not.
func connectionError(problem error) *api.ConnectionError {
	if problem == nil {
		return nil
	}
	e := asError(problem)
	return &api.ConnectionError{Code: codeV2(e.Kind), Reason: e.Reason, Message: messageV2(e)}
}

func (s *Server) testConnection(rq *request) error {
	read, err := rq.queryChoice("read", []string{"true", "false"})
	if err != nil {
		return err
	}
	tested, err := s.engine.Warehouses.TestConnection(rq.ctx, rq.tenant(), rq.param(), read == "true")
	if err != nil {
		return err
	}
	answer := api.ConnectionTest{ConnectionID: rq.about, OK: tested.Problem == nil, Error: connectionError(tested.Problem), DurationMS: tested.Duration.Milliseconds()}
	for _, r := range tested.Readings {
		answer.Optimizations = append(answer.Optimizations, api.OptimizationTest{
			ID: r.ID, Name: r.Name, Reading: (*api.WarehouseReading)(r.Reading), Error: connectionError(r.Problem),
		})
	}
	return rq.replyV2(fasthttp.StatusOK, answer)
}

// warehouseMetricAnswer is a metric as clients see it.
type warehouseMetricAnswer struct {
	ID             string          `json:"id"`
	Name           string          `json:"name"`
	Kind           string          `json:"kind"`
	OptimizationID *string         `json:"optimization_id"`
	SQL            string          `json:"sql"`
	ColumnMapping  json.RawMessage `json:"column_mapping"`
	CreatedAt      timeV2          `json:"created_at"`
}

func answerOfWarehouseMetric(m catalogue.WarehouseMetric) warehouseMetricAnswer {
	a := warehouseMetricAnswer{m.ID, m.Name, m.Kind, nil, m.SQL, m.ColumnMapping, timeV2(m.CreatedAt)}
	if m.OptimizationID != "" {
		a.OptimizationID = &m.OptimizationID
	}
	return a
}

func (s *Server) listWarehouseMetrics(rq *request) error {
	answer := struct {
		Metrics []warehouseMetricAnswer `json:"metrics"`
	}{[]warehouseMetricAnswer{}}
	for _, m := range s.engine.Warehouses.Metrics(rq.tenant()) {
		answer.Metrics = append(answer.Metrics, answerOfWarehouseMetric(m))
	}
	return rq.replyV2(fasthttp.StatusOK, answer)
}

func (s *Server) getWarehouseMetric(rq *request) error {
	m, err := s.engine.Warehouses.Metric(rq.tenant(), rq.param())
	return rq.repliedV2(fasthttp.StatusOK, answerOfWarehouseMetric(m), core.Receipt{}, err)
}

func (s *Server) createWarehouseMetric(rq *request) error {
	m, err := rq.warehouseMetric()
	if err != nil {
		return err
	}
	m, receipt, err := s.engine.Warehouses.CreateMetric(rq.ctx, rq.write(), m)
	return rq.repliedV2(fasthttp.StatusCreated, answerOfWarehouseMetric(m), receipt, err)
}

// maxSQL bounds a query, in characters.
const maxSQL = 32 << 10

// warehouseMetric reads the body of POST on metrics.
func (rq *request) warehouseMetric() (m catalogue.WarehouseMetric, err error) {
	d := &rq.decoder
	err = rq.form(fields{
		"name":            set(&m.Name, d.name),
		"kind":            set(&m.Kind, oneOf(d, "exposures", "reward")),
		"optimization_id": d.unlessNull(set(&m.OptimizationID, d.name)),
		"sql":             set(&m.SQL, ownText[string](d, 1, maxSQL)),
		"column_mapping":  func() { m.ColumnMapping = d.rawObject(maxObjectKeys) },
	}, "name", "sql", "column_mapping")
	return m, err
}

func (s *Server) deleteWarehouseMetric(rq *request) error {
	receipt, err := s.engine.Warehouses.DeleteMetric(rq.ctx, rq.write(), rq.param())
	return rq.repliedV2(fasthttp.StatusOK, deletedAnswer{rq.about, "deleted"}, receipt, err)
}
