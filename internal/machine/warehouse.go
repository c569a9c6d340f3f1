package machine

import (
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
)

var warehouseCommands = []declared{
	on(command.KindCreateConnection, applyCreateConnection, audits("create", auditedConnections, func(c command.CreateConnection) string { return c.Connection.ID })).growing().staying(),
	on(command.KindDeleteConnection, applyDeleteConnection, audits("delete", auditedConnections, func(c command.DeleteConnection) string { return c.ID })),
	on(command.KindCreateWarehouseMetric, applyCreateWarehouseMetric, audits("create", auditedWarehouseMetrics, func(c command.CreateWarehouseMetric) string { return c.Metric.ID })).growing().staying(),
	on(command.KindDeleteWarehouseMetric, applyDeleteWarehouseMetric, audits("delete", auditedWarehouseMetrics, func(c command.DeleteWarehouseMetric) string { return c.ID })),
}

var (
	auditedConnections      = &auditedEntity{"warehouseConnection", viewConnection, nil}
	auditedWarehouseMetrics = &auditedEntity{"warehouseMetric", viewWarehouseMetric, nil}
)

func applyCreateConnection(m *Machine, ctx *entryContext, tenant string, c command.CreateConnection) (catalogue.Connection, error) {
	return m.Catalogue.CreateConnection(tenant, c.Connection, c.Sealed, ctx.at)
}

func applyDeleteConnection(m *Machine, _ *entryContext, tenant string, c command.DeleteConnection) (Nothing, error) {
	return Nothing{}, m.Catalogue.DeleteConnection(tenant, c.ID)
}

func applyCreateWarehouseMetric(m *Machine, ctx *entryContext, tenant string, c command.CreateWarehouseMetric) (catalogue.WarehouseMetric, error) {
	return m.Catalogue.CreateWarehouseMetric(tenant, c.Metric, c.Exposures, ctx.at)
}

func applyDeleteWarehouseMetric(m *Machine, _ *entryContext, tenant string, c command.DeleteWarehouseMetric) (Nothing, error) {
	return Nothing{}, m.Catalogue.DeleteWarehouseMetric(tenant, c.ID)
}

func viewConnection(m *Machine, tenant, id string) (string, any) {
	if n, _, ok := m.Catalogue.Connection(tenant); ok && n.ID == id {
		return n.Provider, n
	}
	return "", nil
}

func viewWarehouseMetric(m *Machine, tenant, id string) (string, any) {
	if metric, err := m.Catalogue.WarehouseMetric(tenant, id); err == nil {
		return metric.Name, metric
	}
	return "", nil
}
