package registry

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn/types"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/modelconfig"
)

// ExportOptions are for praetor's own format. The zero value exports all versions, without a bound.
type ExportOptions struct {
	Newest  *int   // only so many versions
	Version uint64 // only this version
	// Reserve gets the size of the export while it grows. Its error ends the export.
	Reserve func(bytes int) error
}

// versions returns the versions that are asked for, newest first.
func (o *ExportOptions) versions(rec *catalogue.ModelRecord) ([]catalogue.Version, error) {
	all := slices.Clone(rec.Versions)
	slices.Reverse(all)
	switch {
	case o.Version != 0 && !rec.HasVersion(o.Version):
		return nil, decision.Errorf(decision.KindNotFound, "algorithm model %q has no stored version %d", rec.ID, o.Version)
	case o.Version != 0:
		return slices.DeleteFunc(all, func(v catalogue.Version) bool { return v.Version != o.Version }), nil
	case o.Newest != nil:
		return all[:min(*o.Newest, len(all))], nil
	}
	return all, nil
}

// export returns the JSON of an Export. Each version has a whole state, so all of them may be larger
// than the node's memory: a state is counted before the next one is read.
func (s *Registry) export(ctx context.Context, mr *machine.Model, o ExportOptions) ([]byte, error) {
	rec := mr.Record()
	versions, err := o.versions(rec)
	if err != nil {
		return nil, err
	}
	state, err := mr.Actor.StateJSON(ctx)
	if err != nil {
		return nil, err
	}
	out := exportParts{reserve: o.Reserve}
	head := map[string]any{"format": FormatPraetor, "formatVersion": exportVersion, "model": modelconfig.Shown(&rec.Model)}
	if err := out.open(head, state); err != nil {
		return nil, err
	}
	out.add([]byte(`,"versions":[`))
	for i, v := range versions {
		if state, err = s.versionState(mr, rec, v.Version); err != nil {
			return nil, err
		}
		if i > 0 {
			out.add([]byte(","))
		}
		if err := out.open(v, state); decision.KindOf(err) == decision.KindTooLarge && o.Version == 0 {
			return nil, decision.Errorf(decision.KindTooLarge, "the export is too large for this node, which has room for the newest %d of the model's %d versions; "+
				"ask with versions=%[1]d (praetor models export --versions %[1]d), or raise --max-memory", i, len(rec.Versions))
		} else if err != nil {
			return nil, err
		}
		out.add([]byte("}"))
	}
	out.add([]byte("]}"))
	return slices.Concat(out.parts...), nil
}

// exportParts are the pieces of an export. One buffer would copy the states each time it grows.
type exportParts struct {
	parts   [][]byte
	size    int
	reserve func(bytes int) error
}

func (x *exportParts) add(parts ...[]byte) {
	for _, p := range parts {
		x.parts, x.size = append(x.parts, p), x.size+len(p)
	}
}

// Write adds a copy of p.
func (x *exportParts) Write(p []byte) (int, error) {
	x.add(slices.Clone(p))
	return len(p), x.check(0)
}

// check reports whether there is room for what was added, and so many bytes more.
func (x *exportParts) check(more int) error {
	if x.reserve == nil {
		return nil
	}
	return x.reserve(x.size + more)
}

// open adds an object with a modelState as its last member, and without its closing brace.
func (x *exportParts) open(v any, state json.RawMessage) error {
	object, err := json.Marshal(v)
	if err != nil {
		return err
	}
	if len(state) == 0 {
		state = json.RawMessage("null")
	}
	x.add(object[:len(object)-1], []byte(`,"modelState":`), state)
	return x.check(len(`,"versions":[]}`)) // what may follow without another state
}

// versionState reads the state of a version in the API's shape. A version
// without one, or with one that the present configuration cannot go on from,
// has null: it cannot be restored here either.
func (s *Registry) versionState(mr *machine.Model, rec *catalogue.ModelRecord, version uint64) (json.RawMessage, error) {
	state, err := s.Machine.History.State(mr.Ordinal, mr.ID, version)
	if decision.KindOf(err) == decision.KindNotFound {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	spec, err := modelconfig.SpecOf(&rec.Model)
	if err != nil {
		return nil, err
	}
	t, _ := types.Of(rec.ModelType)
	learner, err := t.Load(spec, string(state))
	if err != nil {
		return nil, nil
	}
	return learner.StateJSON()
}
