package decisionlog

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/durable"
	"github.com/praetor-engine/praetor/internal/erasure"
)

// caughtUpName is the file in the log's directory with the last erasure that Erase took, twice:
// with the log's time and with this node's. Without it all are taken again.
const caughtUpName = "caught-up"

// Applied notes the time of a log entry that is applied now, and the sum of the log's steps. Only
// the apply goroutine calls it.
func (l *Log) Applied(at, steps decision.Time) {
	l.tick()
	l.clock.Applied(at, steps)
}

func (l *Log) tick() {
	l.clock.Tick(l.options.now(), decision.Time(time.Since(l.opened).Milliseconds()))
}

// Erase carries out erasures, later, in one pass over a tenant's files. What was logged after an
// erasure stays, also when a restart brings the erasure again. It returns a test for the decisions
// that go, nil if no erasure is new. Only the apply goroutine calls it, in the order of the log.
func (l *Log) Erase(all ...erasure.Erasure) func(tenantID, customerID string, at decision.Time) bool {
	l.tick()
	path := filepath.Join(l.options.Dir, caughtUpName)
	last, lastBound := readCaughtUp(path)
	var mark []byte
	taken, tenants := &erasure.List{}, map[string][]byte{}
	done := slices.Index(all, last)
	for i, e := range all {
		own := e
		switch {
		case e.Kind == erasure.Tenant:
			l.DropTenant(e.TenantID, e.At) // every time: a crash forgets it
			l.hurry()                      // before a new tenant of the same name logs
			continue
		case i <= done, e.Index < last.Index && e.At <= last.At:
			continue
		case e.Index == last.Index && e.At == last.At: // a crash may have come between two of one entry
			own.At = lastBound
		default:
			own.At = l.clock.Bound(e.At)
		}
		taken.Add(own)
		tenants[e.TenantID], mark = erasure.Append(tenants[e.TenantID], own), erasure.Append(mark[:0], e, own)
	}
	if mark == nil {
		return nil
	}
	for tenant, list := range tenants {
		l.unnoted = !l.erase(tenant, string(list), endMissed) || l.unnoted
	}
	if !l.unnoted {
		_ = durable.WriteFile(path, path+endTemp, mark)
	}
	now := l.options.now()
	return func(tenantID, customerID string, at decision.Time) bool {
		return taken.HasDecision(tenantID, customerID, at, now)
	}
}

func readCaughtUp(path string) (last erasure.Erasure, bound decision.Time) {
	content, _ := os.ReadFile(path)
	list, err := erasure.Read(string(content))
	if all := list.After(0); err == nil && len(all) > 0 {
		return all[0], all[len(all)-1].At
	}
	return last, 0
}

// listedLine is listed of a record's line. It parses only lines that name something erased. A
// customer's id counts wherever a record has it.
func listedLine(l *erasure.List, tenant string, line []byte, now func() decision.Time) bool {
	customer := erasedID(l, erasure.Customer, tenant, line, `"customerId":"`)
	if customer == "" && erasedID(l, erasure.Import, tenant, line, `"importId":"`) == "" {
		return false
	}
	r, err := Parse(line)
	if err != nil {
		return customer != ""
	}
	r.CustomerID = customer
	return listed(l, tenant, r, now)
}

// erasedID returns the first value of a member in a line that the list has, else "".
func erasedID(l *erasure.List, kind erasure.Kind, tenant string, line []byte, member string) string {
	for {
		i := bytes.Index(line, []byte(member))
		if i < 0 {
			return ""
		}
		line = line[i+len(member)-1:] // from the opening quote on
		text, _, _ := bytes.Cut(line[1:], []byte(`"`))
		id := string(text)
		if bytes.IndexByte(text, '\\') >= 0 && json.NewDecoder(bytes.NewReader(line)).Decode(&id) != nil {
			continue
		}
		if _, ok := l.Latest(kind, tenant, id); ok {
			return id
		}
	}
}

// listed reports whether a record is from before an erasure of its customer or its import.
func listed(l *erasure.List, tenant string, r *Record, now func() decision.Time) bool {
	if r.InteractionID == "" {
		return l.HasDecision(tenant, r.CustomerID, r.At, now())
	}
	// The time of an outcome is the client's, so its id says when it came.
	before := func(kind erasure.Kind, id string) bool {
		e, ok := l.Latest(kind, tenant, id)
		return ok && r.InteractionID < decision.InteractionID{Index: e.Index + 1}.String()
	}
	return before(erasure.Customer, r.CustomerID) || before(erasure.Import, r.ImportID)
}
