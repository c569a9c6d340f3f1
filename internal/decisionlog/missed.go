package decisionlog

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/durable"
	"github.com/praetor-engine/praetor/internal/erasure"
)

// caughtUpName is the file in the log's directory with the last erasure that CatchUp took.
// Without it every start would read all files.
const caughtUpName = "caught-up"

// CatchUp carries out, later, erasures that this node may have missed, in one pass over a
// tenant's files. What was logged after an erasure stays, so one may come twice.
func (l *Log) CatchUp(all []erasure.Erasure) {
	mark := filepath.Join(l.options.Dir, caughtUpName)
	last, _ := os.ReadFile(mark) // without it all are taken again
	taken := slices.IndexFunc(all, func(e erasure.Erasure) bool { return bytes.Equal(erasure.Append(nil, e), last) })
	tenants := map[string][]byte{}
	for i, e := range all {
		if e.Kind == erasure.Tenant {
			l.DropTenant(e.TenantID, e.At) // every time: a crash forgets it
		} else if i > taken {
			tenants[e.TenantID] = erasure.Append(tenants[e.TenantID], e)
		}
	}
	noted := len(tenants) > 0
	for tenant, list := range tenants {
		noted = l.erase(tenant, string(list), endMissed) && noted
	}
	if noted {
		_ = durable.WriteFile(mark, mark+endTemp, erasure.Append(nil, all[len(all)-1]))
	}
	select {
	case l.urgent <- struct{}{}: // before a new tenant of the same name logs
	default:
	}
}

// listed reports whether a record is from before an erasure of its customer or its import.
func listed(l *erasure.List, tenant string, r *Record) bool {
	if r.InteractionID == "" {
		return l.HasDecision(tenant, r.CustomerID, r.At)
	}
	// The time of an outcome is the client's, so its id says when it came.
	before := func(kind erasure.Kind, id string) bool {
		e, ok := l.Latest(erasure.Of(kind, tenant, id))
		return ok && r.InteractionID < decision.InteractionID{Index: e.Index + 1}.String()
	}
	return before(erasure.Customer, r.CustomerID) || before(erasure.Import, r.ImportID)
}
