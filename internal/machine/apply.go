package machine

import (
	"fmt"
	"slices"
	"sync"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/part"
	"github.com/praetor-engine/praetor/internal/state"
)

// declared is what the machine has to know of a kind of command. Each feature declares
// its own in a table, next to the functions that apply them.
type declared struct {
	kind   command.Kind
	apply  applier
	audit  *auditRule
	growth Growth
}

// Growth says how a kind of command needs memory.
type Growth struct {
	Grows bool // refused while the memory of the proposer runs short
	Stays bool // its payload stays in the catalogue or in an optimization's definition
}

// commands joins the tables with what the parts declare. Record is not among them: see
// applyRecord.
func commands(parts []part.Part) map[command.Kind]declared {
	tables := slices.Concat(
		settingsCommands, tenantCommands, modelCommands, experimentCommands, alertCommands, monitorCommands, offerCommands, decisionLogCommands,
		optimizationCommands, warehouseCommands, erasureCommands, undoCommands, checkCommands, moveCommands,
	)
	for _, p := range parts {
		for _, c := range p.Commands() {
			tables = append(tables, declaration(p, c))
		}
	}
	all := map[command.Kind]declared{}
	for _, c := range tables {
		if _, twice := all[c.kind]; twice {
			panic(fmt.Sprintf("machine: command kind %d is declared twice", c.kind))
		}
		all[c.kind] = c
	}
	return all
}

// applier applies one kind of command. It runs on the apply goroutine under the
// machine's lock; an error means that nothing was changed, except for what counts
// requests. A value with it goes to the proposer too.
type applier func(m *Machine, ctx *entryContext, h *command.Header, payload string) (any, error)

// on declares a kind of command whose function takes the decoded payload.
func on[T, R any](kind command.Kind, f func(m *Machine, ctx *entryContext, tenant string, c T) (R, error), audit *auditRule) declared {
	return declared{kind: kind, audit: audit, apply: func(m *Machine, ctx *entryContext, h *command.Header, payload string) (any, error) {
		c, err := command.Decode[T](payload)
		if err != nil {
			return nil, unreadable(err)
		}
		return m.audited(ctx, h, c, func() (any, error) { return f(m, ctx, h.Tenant, c) })
	}}
}

// growing marks a kind that makes the state larger by what a client sends.
func (d declared) growing() declared {
	d.growth.Grows = true
	return d
}

// staying marks a kind whose payload stays in memory.
func (d declared) staying() declared {
	d.growth.Stays = true
	return d
}

var growths = sync.OnceValue(func() map[command.Kind]Growth {
	all := map[command.Kind]Growth{command.KindRecord: {Grows: true}}
	for kind, c := range commands(state.NewParts()) {
		all[kind] = c.growth
	}
	return all
})

// GrowthOf returns how a kind of command needs memory.
func GrowthOf(kind command.Kind) Growth { return growths()[kind] }

func unreadable(err error) error {
	return &decision.Error{Kind: decision.KindInternal, Op: "engine.Apply", Msg: "the command cannot be read", Err: err}
}

// Nothing is the answer of a command whose success says it all.
type Nothing = part.Nothing
