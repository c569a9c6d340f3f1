package state

import (
	"errors"
	"fmt"

	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/evidence"
	"github.com/praetor-engine/praetor/internal/modelconfig"
	"github.com/praetor-engine/praetor/snapshot"
)

// ModelSections are the sections of a snapshot that CheckModels reads.
var ModelSections = [...]string{Registry, SectionModels}

// Sections reads the sections of a snapshot.
func Sections(src *snapshot.Source) func(name string) (string, error) {
	return func(name string) (string, error) { return ReadSection(src, name) }
}

// CheckModels loads every model of a snapshot, as a node does that starts from it. Its error
// names those that would be out of service.
func CheckModels(read func(section string) (string, error)) error {
	registry, err := read(Registry)
	if err != nil {
		return err
	}
	models, err := read(SectionModels)
	if err != nil {
		return err
	}
	c, err := restoreCatalogue(registry)
	if err != nil {
		return fmt.Errorf("the registry cannot be loaded: %w", err)
	}
	initials, err := ReadModels(models)
	if err != nil {
		return fmt.Errorf("the models cannot be read: %w", err)
	}
	var problems []error
	for _, rec := range c.AllModels() {
		if err := checkModel(&rec.Model, initials[rec.ID]); err != nil {
			problems = append(problems, fmt.Errorf("model %s of tenant %s cannot be loaded: %w", rec.ID, rec.TenantID, err))
		}
	}
	return errors.Join(problems...)
}

func checkModel(m *catalogue.Model, b actors.Initial) error {
	if b.Fault != nil {
		return nil // it was out of service
	}
	if _, err := modelconfig.Load(m, b.State); err != nil {
		return err
	}
	spec, err := modelconfig.SpecOf(m)
	if err != nil {
		return err
	}
	_, err = evidence.Load(modelconfig.EvidenceOf(m, &spec), string(b.EvidenceState))
	return err
}
