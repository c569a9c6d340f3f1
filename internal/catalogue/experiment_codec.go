package catalogue

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/experiment"
	"github.com/praetor-engine/praetor/internal/stored"
	"github.com/praetor-engine/praetor/internal/wire"
)

// The form of the experiments in a snapshot: a version byte, a count, then of
// each, ordered by tenant and id, its document (JSON), the tallies of the document's
// variants, the customers who keep a variant, and those who were assigned; with
// recountedAt in the document also those who were assigned before then. Without
// experiments it is empty. Version 1 had two sums in place of a tally; no release
// wrote it.
const experimentsVersion = 2

// minExperimentSize is the encoded size of the smallest experiment.
const minExperimentSize = 4

type experimentDocument struct {
	TenantID   string        `json:"tenantId"`
	Experiment *Experiment   `json:"experiment"`
	Sequence   uint64        `json:"sequence"`
	Revision   uint64        `json:"revision"`
	Crowned    bool          `json:"crowned,omitempty"`
	Keys       []string      `json:"keys"`
	Earlier    []formerSplit `json:"earlier,omitempty"`
	Variants   []string      `json:"variants"` // of the tallies
	Unkept     uint64        `json:"unkept,omitempty"`
	From       decision.Time `json:"from,omitempty"`
	Open       []byte        `json:"open,omitempty"`    // of the tallies: outcomes that wait
	Values     []byte        `json:"values,omitempty"`  // of the tallies, if one has conversion values
	Late       []byte        `json:"late,omitempty"`    // of the tallies, if one has late answers
	Imports    []byte        `json:"imports,omitempty"` // of the tallies, if they count some apart
	ClientIDs  bool          `json:"clientIds,omitempty"`

	Uncounted []byte `json:"uncounted,omitempty"` // of the tallies, if one has values that do not count
	Days      []byte `json:"days,omitempty"`      // of the tallies, if one has any

	RecountedAt decision.Time `json:"recountedAt,omitempty"`

	Shared sharedLearning `json:"sharedLearning,omitzero"`

	Decisions []experiment.Decisions `json:"decisions,omitempty"` // of the tallies, if one has any
}

// capturedExperiment is an experiment as of one log index.
type capturedExperiment struct {
	doc       experimentDocument
	tallies   []byte
	sticky    *experiment.Sticky
	customers experiment.CustomersCapture
	before    experiment.CustomersCapture // of the recount
}

// ExperimentsCapture is the experiments as of one log index.
type ExperimentsCapture []capturedExperiment

// CaptureExperiments returns the present experiments. It encodes their tallies.
func (c *Catalogue) CaptureExperiments() ExperimentsCapture {
	var all ExperimentsCapture
	for _, t := range c.sortedTenants() {
		for _, id := range slices.Sorted(maps.Keys(t.experiments)) {
			all = append(all, t.experiments[id].capture())
		}
	}
	return all
}

func (x *experimentRecord) capture() capturedExperiment {
	d := experimentDocument{
		TenantID: x.tenantID, Experiment: x.Experiment, Sequence: x.sequence, Revision: x.revision, Crowned: x.crowned, Shared: x.shared,
		Keys: x.keys, Earlier: x.earlier, Unkept: x.overflow, From: x.from, ClientIDs: x.clientIDs,
	}
	var tallies, values, late, imports, uncounted, days []byte
	valued, anyLate, imported, anyUncounted, anyDays := false, false, false, false, false
	for _, t := range x.tallies {
		d.Variants, tallies, d.Open = append(d.Variants, t.variant), t.Append(tallies), t.AppendOpen(d.Open)
		var has bool
		values, has = t.AppendValues(values)
		valued = valued || has
		late, has = t.AppendLate(late)
		anyLate = anyLate || has
		imports, imported = t.AppendImports(imports) // all have the same
		uncounted, has = t.AppendUncounted(uncounted)
		anyUncounted = anyUncounted || has
		days, has = t.AppendDays(days)
		anyDays = anyDays || has
	}
	if anyDays {
		d.Days = days
	}
	if imported {
		d.Imports = imports
	}
	if anyUncounted {
		d.Uncounted = uncounted
	}
	if anyLate {
		d.Late = late
	}
	if valued {
		d.Values = values
	}
	if slices.ContainsFunc(x.tallies, func(t tally) bool { return t.decisions != experiment.Decisions{} }) {
		for _, t := range x.tallies {
			d.Decisions = append(d.Decisions, t.decisions)
		}
	}
	var before experiment.CustomersCapture
	if x.recount != nil {
		d.RecountedAt, before = x.recount.since, x.recount.before.Capture()
	}
	return capturedExperiment{d, tallies, x.sticky, x.customers.Capture(), before}
}

// Append appends the encoded experiments.
func (c ExperimentsCapture) Append(b []byte) ([]byte, error) {
	return c.append(b, (*experiment.CustomersCapture).Append)
}

// AppendDigest appends what is equal for equal experiments; it does not name the
// customers one by one.
func (c ExperimentsCapture) AppendDigest(b []byte) ([]byte, error) {
	return c.append(b, (*experiment.CustomersCapture).AppendDigest)
}

func (c ExperimentsCapture) append(b []byte, customers func(*experiment.CustomersCapture, []byte) []byte) ([]byte, error) {
	if len(c) == 0 {
		return b, nil
	}
	b = wire.AppendUvarint(append(b, experimentsVersion), uint64(len(c)))
	for i := range c {
		x := &c[i]
		doc, err := stored.Marshal(&x.doc)
		if err != nil {
			return nil, fmt.Errorf("catalogue: write experiment %q: %w", x.doc.Experiment.ID, err)
		}
		b = experiment.AppendKeeps(append(wire.AppendBytes(b, doc), x.tallies...), x.sticky.Keeps())
		b = customers(&x.customers, b)
		if x.doc.RecountedAt != 0 {
			b = customers(&x.before, b)
		}
	}
	return b, nil
}

// RestoreExperiments reads what Append wrote into a catalogue that has
// none, just restored.
func (c *Catalogue) RestoreExperiments(s string) error {
	if s == "" {
		return nil
	}
	r := wire.NewReader(s)
	if v := r.Byte(); v != experimentsVersion {
		r.Fail("want version %d, got %d", experimentsVersion, v)
	}
	for range r.Count(minExperimentSize) {
		if err := c.restoreExperiment(&r); err != nil {
			return fmt.Errorf("catalogue: read the experiments: %w", err)
		}
		if r.Err() != nil {
			break
		}
	}
	if err := r.Close(); err != nil {
		return fmt.Errorf("catalogue: read the experiments: %w", err)
	}
	for _, t := range c.tenants {
		t.listActive()
	}
	return nil
}

func (c *Catalogue) restoreExperiment(r *wire.Reader) error {
	var d experimentDocument
	if err := json.NewDecoder(strings.NewReader(r.String())).Decode(&d); err != nil {
		return err
	}
	if d.Experiment == nil {
		return fmt.Errorf("one has no definition")
	}
	var tallies []tally
	for _, variant := range d.Variants {
		tallies = append(tallies, tally{variant: variant, Tally: experiment.ReadTally(r)})
	}
	if err := cmp.Or(readEach(tallies, d.Open, tally.ReadOpen), readEach(tallies, d.Values, tally.ReadValues), readEach(tallies, d.Late, tally.ReadLate),
		readEach(tallies, d.Imports, tally.ReadImports), readEach(tallies, d.Uncounted, tally.ReadUncounted), readEach(tallies, d.Days, tally.ReadDays)); err != nil {
		return fmt.Errorf("experiment %q: %w", d.Experiment.ID, err)
	}
	keeps, customers := experiment.ReadKeeps(r), experiment.ReadCustomers(r)
	var before *experiment.Customers
	if d.RecountedAt != 0 {
		before = experiment.ReadCustomers(r)
	}
	if r.Err() != nil {
		return r.Err()
	}
	t := c.tenants[d.TenantID]
	switch {
	case t == nil:
		return fmt.Errorf("experiment %q is of tenant %q, who is not there", d.Experiment.ID, d.TenantID)
	case t.experiments[d.Experiment.ID] != nil || t.experimentOf(d.Experiment.Key) != nil:
		return fmt.Errorf("experiment %q of tenant %q is duplicated", d.Experiment.ID, d.TenantID)
	}
	splits := append([]formerSplit{{Definition: d.Experiment.Definition, Keys: d.Keys}}, d.Earlier...)
	for i := range splits {
		if err := splits[i].check(); err != nil {
			return fmt.Errorf("experiment %q: %w", d.Experiment.ID, err)
		}
	}
	sticky, dropped := new(experiment.Sticky).With(keeps, 0)
	if dropped > 0 {
		return fmt.Errorf("experiment %q keeps %d customers too many", d.Experiment.ID, dropped)
	}
	x := &experimentRecord{
		Experiment: d.Experiment, tenantID: d.TenantID, sequence: d.Sequence, revision: d.Revision, crowned: d.Crowned,
		keys: d.Keys, earlier: d.Earlier, overflow: d.Unkept, sticky: sticky, customers: customers, tallies: tallies, from: d.From,
		clientIDs: d.ClientIDs, shared: d.Shared,
	}
	if x.running() && t.lacks(&x.Definition) {
		return fmt.Errorf("experiment %q is %s without all its models", x.ID, x.Status)
	}
	x.addDecisions(d.Decisions)
	x.prepare()
	if before != nil {
		x.recountFrom(d.RecountedAt, before)
	}
	if t.experiments == nil {
		t.experiments = map[string]*experimentRecord{}
	}
	t.experiments[d.Experiment.ID] = x
	return nil
}

// readEach reads a part of each tally from a form, unless that is empty.
func readEach(tallies []tally, form []byte, read func(tally, *wire.Reader)) error {
	if len(form) == 0 {
		return nil
	}
	r := wire.NewReader(string(form))
	for _, t := range tallies {
		read(t, &r)
	}
	return r.Close()
}

// check says what of a split cannot have come from an experiment.
func (f *formerSplit) check() error {
	raw, err := json.Marshal(&f.Definition)
	if err != nil {
		return err
	}
	if _, err := experiment.Read(raw); err != nil {
		return err
	}
	if len(f.Keys) != len(f.Definition.Challengers) {
		return fmt.Errorf("%d challengers with %d keys", len(f.Definition.Challengers), len(f.Keys))
	}
	return nil
}
