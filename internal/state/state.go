// Package state is what the log drives besides the history and the models: the catalogue and
// the other parts. Snapshots, restores, digests and the end of a tenant loop over its sections.
//
// One goroutine changes it. What captures return may be used by any.
package state

import (
	"bytes"
	"cmp"
	"fmt"
	"io"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/erasure"
	"github.com/praetor-engine/praetor/internal/event"
	"github.com/praetor-engine/praetor/internal/idempotency"
	"github.com/praetor-engine/praetor/internal/labels"
	"github.com/praetor-engine/praetor/internal/monitor"
	"github.com/praetor-engine/praetor/internal/offers"
	"github.com/praetor-engine/praetor/internal/optimization"
	"github.com/praetor-engine/praetor/internal/part"
	"github.com/praetor-engine/praetor/internal/part/lake"
	"github.com/praetor-engine/praetor/internal/part/loss"
	"github.com/praetor-engine/praetor/internal/part/webhook"
	"github.com/praetor-engine/praetor/snapshot"
)

// State is made of parts.
type State struct {
	Catalogue     *catalogue.Catalogue
	Answers       *idempotency.Answers
	Labels        *labels.Memory
	Offers        *offers.Store
	Trials        *offers.Store // of the experiments' variants
	Monitoring    *monitor.Store
	Events        *event.Store
	Optimizations *optimization.Registry // like the catalogue
	Erasures      *erasure.List
	Own           []part.Part // those of NewParts
}

// NewParts makes the parts that live in folders of their own, empty. A new one comes last.
func NewParts() []part.Part {
	return []part.Part{
		webhook.NewSet(),
		lake.New(),
		loss.New(),
	}
}

// New returns an empty state. The store of the monitoring has readers who take no lock, so a
// machine has one for its whole life, and restoring fills it in place.
func New(monitoring *monitor.Store) State {
	return State{
		Catalogue: catalogue.New(), Answers: idempotency.New(), Labels: labels.New(), Offers: offers.New(), Trials: offers.New(), Monitoring: monitoring,
		Events: event.NewStore(), Optimizations: optimization.NewRegistry(), Erasures: &erasure.List{}, Own: NewParts(),
	}
}

// levelSharedAnswers is the level from which a sandbox's idempotency keys count for the tenant that made it.
const levelSharedAnswers = 19

// ShareAnswers follows a change of the tenants or of the level.
func (s *State) ShareAnswers() {
	byID, owners := map[string]catalogue.Tenant{}, map[uint32]uint32{}
	if s.Catalogue.Settings().Level >= levelSharedAnswers {
		tenants := s.Catalogue.AllTenants()
		for _, t := range tenants {
			byID[t.ID] = t
		}
		for _, t := range tenants {
			if of := byID[t.SandboxOf]; t.IsSandboxOf(of) {
				owners[t.Ordinal] = of.Ordinal
			}
		}
	}
	s.Answers.Share(owners)
}

// BeginEntry gives the parts what they need of the log before each entry: its level, and the sum of
// the steps of its time. Snapshots have neither for them.
func (s *State) BeginEntry(steps decision.Time) {
	s.Labels.SetSteps(steps)
	s.Monitoring.SetLevel(s.Catalogue.Settings().Level)
}

// section is a part of the state as snapshots, digests, restores and the deletion of
// tenants have it: they loop over the sections.
type section struct {
	name string
	// capture takes the state by reference, on the apply goroutine. What it returns
	// encodes that state later, on any goroutine: equal states give equal bytes.
	capture func() encoder
	// digest is capture for the comparison of replicas, where less than the whole
	// state is enough; nil: capture.
	digest func() encoder
	// restore reads what capture gave; "" is the empty state, for snapshots from
	// before the part existed.
	restore func(form string) error
	drop    func(t *catalogue.Tenant) // forgets a deleted tenant; nil: the catalogue did
	// adopt takes a tenant of another state, with what the catalogues have of it; nil: the
	// catalogue did.
	adopt func(from *State, was, is *catalogue.Tenant)
	// later: some builds do not have the part. An empty one is neither in the digest
	// nor in a snapshot, so that nodes of two builds agree until all of them can fill it.
	later bool
}

// encoder writes the encoded state.
type encoder func(io.Writer) error

// returns makes an encoder of one that gives its bytes.
func returns(f func() ([]byte, error)) encoder {
	return func(w io.Writer) error {
		form, err := f()
		if err == nil {
			_, err = w.Write(form)
		}
		return err
	}
}

// appends makes an encoder of one that appends its bytes.
func appends(f func(b []byte) []byte) encoder {
	return returns(func() ([]byte, error) { return f(nil), nil })
}

// appendsOrFails is appends for one that can fail.
func appendsOrFails(f func(b []byte) ([]byte, error)) encoder {
	return returns(func() ([]byte, error) { return f(nil) })
}

// constant makes an encoder of what is encoded already.
func constant(form []byte) encoder {
	return returns(func() ([]byte, error) { return form, nil })
}

// Monitoring is the name of the part whose fingerprint is shown by itself.
const Monitoring = "monitoring"

// Registry is the name of the section with the catalogue.
const Registry = "registry"

// sections lists the sections in the order in which they are restored.
func (s *State) sections() []section {
	all := []section{
		{
			name:    Registry,
			capture: func() encoder { return s.Catalogue.Capture().Encode },
			restore: func(form string) (err error) { s.Catalogue, err = restoreCatalogue(form); return err },
		},
		{
			name:    "experiments",
			capture: func() encoder { return appendsOrFails(s.Catalogue.CaptureExperiments().Append) },
			digest:  func() encoder { return appendsOrFails(s.Catalogue.CaptureExperiments().AppendDigest) },
			restore: func(form string) error { return s.Catalogue.RestoreExperiments(form) },
		},
		{
			name:    "answers",
			capture: func() encoder { return appends(s.Answers.Capture().Append) },
			digest:  func() encoder { return constant(s.Answers.Digest(nil)) },
			restore: func(form string) (err error) {
				if s.Answers, err = idempotency.Restore(form); err == nil {
					s.Answers.Limit(s.Catalogue.Settings().MaxAnswerBytes)
				}
				return err
			},
			drop:  func(t *catalogue.Tenant) { s.Answers.DropTenant(t.Ordinal) },
			adopt: func(from *State, was, is *catalogue.Tenant) { s.Answers.Adopt(from.Answers, was.Ordinal, is.Ordinal) },
		},
		{
			name:    "labels",
			capture: func() encoder { return appends(s.Labels.Capture().Append) },
			digest:  func() encoder { return constant(s.Labels.Digest(nil)) },
			restore: func(form string) (err error) { s.Labels, err = labels.Restore(form); return err },
			drop:    func(t *catalogue.Tenant) { s.Labels.DropTenant(t.Ordinal) },
			adopt:   func(from *State, was, is *catalogue.Tenant) { s.Labels.Adopt(from.Labels, was.Ordinal, is.Ordinal) },
		},
		{
			name:    "offers",
			later:   true,
			capture: func() encoder { return appends(s.Offers.Capture().Append) },
			digest:  func() encoder { return constant(s.Offers.Digest(nil)) },
			restore: func(form string) (err error) { s.Offers, err = offers.Restore(form); return err },
			drop:    func(t *catalogue.Tenant) { s.Offers.DropTenant(t.ID) },
			adopt:   func(from *State, _, is *catalogue.Tenant) { s.Offers.Adopt(from.Offers, is.ID) },
		},
		{
			name:    "trials",
			later:   true,
			capture: func() encoder { return appends(s.Trials.Capture().Append) },
			digest:  func() encoder { return constant(s.Trials.Digest(nil)) },
			restore: func(form string) (err error) { s.Trials, err = offers.Restore(form); return err },
			drop:    func(t *catalogue.Tenant) { s.Trials.DropTenant(t.ID) },
			adopt:   func(from *State, _, is *catalogue.Tenant) { s.Trials.Adopt(from.Trials, is.ID) },
		},
		{
			name:    Monitoring,
			capture: func() encoder { return appends(s.Monitoring.Capture().Append) },
			restore: s.Monitoring.Restore,
			drop:    func(t *catalogue.Tenant) { s.Monitoring.DropTenant(t.ID) },
			adopt:   func(from *State, _, is *catalogue.Tenant) { s.Monitoring.Adopt(from.Monitoring, is.ID) },
		},
		{
			name:    "events",
			capture: func() encoder { return appends(s.Events.Capture().Append) },
			restore: func(form string) (err error) { s.Events, err = event.Restore(form); return err },
			drop:    func(t *catalogue.Tenant) { s.Events.DropTenant(t.ID) },
			adopt:   func(from *State, _, is *catalogue.Tenant) { s.Events.Adopt(from.Events, is.ID) },
		},
	}
	for i, p := range s.Own {
		all = append(all, section{
			name: p.Name(), later: i > 0, capture: func() encoder { return returns(p.Capture()) },
			restore: func(form string) error { defer p.Publish(); return p.Restore(form) },
			drop:    func(t *catalogue.Tenant) { p.DropTenant(t.ID) },
			adopt:   func(from *State, _, is *catalogue.Tenant) { p.Adopt(from.Own[i], is.ID, s.Catalogue.Settings().Level) },
		})
	}
	return append(all, section{
		name:    "optimizations",
		capture: func() encoder { return appendsOrFails(s.Optimizations.Capture().Append) },
		restore: func(form string) (err error) { s.Optimizations, err = optimization.ReadRegistry(form); return err },
		drop:    func(t *catalogue.Tenant) { s.Optimizations.DropTenant(t.ID) },
		adopt:   func(from *State, _, is *catalogue.Tenant) { s.Optimizations.Adopt(from.Optimizations, is.ID) },
	}, section{ // it outlives tenants, and is about this cluster's nodes: no drop, no adopt
		name:    "erasures",
		later:   true,
		capture: func() encoder { return appends(s.Erasures.Capture()) },
		restore: func(form string) (err error) { s.Erasures, err = erasure.Read(form); return err },
	})
}

// Captured is a part as of one log index.
type Captured struct {
	Name   string
	Encode func(io.Writer) error // equal states give equal bytes
	// Later: builds of level 2 do not have the part. An empty one is left out.
	Later bool
}

// encodeTo encodes the part to what open returns. It does not call open for a part that is left out.
func (p Captured) encodeTo(open func() io.Writer) error {
	w := &lazyWriter{open: open}
	if !p.Later {
		w.to = open()
	}
	return p.Encode(w)
}

// lazyWriter opens its writer at the first byte.
type lazyWriter struct {
	open func() io.Writer
	to   io.Writer
}

func (w *lazyWriter) Write(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	if w.to == nil {
		w.to = w.open()
	}
	return w.to.Write(b)
}

// Save writes the part as a section of a snapshot.
func (p Captured) Save(w *snapshot.Writer) error {
	var section io.WriteCloser
	err := p.encodeTo(func() io.Writer { section = w.Section(p.Name); return section })
	if section == nil {
		return err
	}
	return cmp.Or(err, section.Close())
}

// Capture takes the parts by reference.
func (s *State) Capture() (all []Captured) {
	for _, p := range s.sections() {
		all = append(all, Captured{p.name, p.capture(), p.later})
	}
	return all
}

// Encoded returns what a snapshot has of a part; nil for a part that there is not.
func (s *State) Encoded(name string) ([]byte, error) {
	for _, p := range s.sections() {
		if p.name == name {
			var form bytes.Buffer
			err := p.capture()(&form)
			return form.Bytes(), err
		}
	}
	return nil, nil
}

// Digests is Capture for the comparison of replicas.
func (s *State) Digests() (all []Captured) {
	for _, p := range s.sections() {
		if p.digest == nil {
			p.digest = p.capture
		}
		all = append(all, Captured{p.name, p.digest(), p.later})
	}
	return all
}

// Restore reads every part into a new state. read returns what Capture encoded of a part,
// "" of one that was left out or is newer.
func (s *State) Restore(read func(name string) (string, error)) error {
	for _, p := range s.sections() {
		form, err := read(p.name)
		if err != nil {
			return err
		}
		if err := p.restore(form); err != nil {
			return fmt.Errorf("engine: snapshot section %s: %w", p.name, err)
		}
	}
	return nil
}

// Adopt takes a tenant of another state, which is not used any more, in the place of the one
// that stands for it here.
func (s *State) Adopt(from *State, id string, m catalogue.Move) catalogue.Tenant {
	was, _ := from.Catalogue.Tenant(id)
	is := s.Catalogue.Adopt(from.Catalogue, id, m)
	for _, p := range s.sections() {
		if p.adopt != nil {
			p.adopt(from, &was, &is)
		}
	}
	return is
}

// Only drops all tenants but one. The erasures and the lake go too: they name erased customers
// of all tenants, and no other cluster adopts them.
func (s *State) Only(id string) {
	s.Erasures = &erasure.List{}
	s.Answers.DropTenant(0) // the operator's, which name other tenants
	for i, p := range s.Own {
		if _, is := p.(*lake.Lake); is {
			s.Own[i] = lake.New()
		}
	}
	for _, t := range s.Catalogue.AllTenants() {
		if t.ID != id {
			_, _, _ = s.Catalogue.DeleteTenant(t.ID) // it is there
			s.DropTenant(&t)
		}
	}
}

// DropTenant forgets a tenant that the catalogue has deleted.
func (s *State) DropTenant(t *catalogue.Tenant) {
	for _, p := range s.sections() {
		if p.drop != nil {
			p.drop(t)
		}
	}
}
