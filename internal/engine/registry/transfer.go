package registry

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/history"
	"github.com/praetor-engine/praetor/internal/jsontext"
	"github.com/praetor-engine/praetor/internal/learn/boosted"
	"github.com/praetor-engine/praetor/internal/learn/types"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/modelconfig"
	"github.com/praetor-engine/praetor/internal/pmml"
)

// Format is a form in which a model leaves or enters the engine.
type Format string

// The formats.
const (
	FormatPraetor      Format = "praetor"       // everything the model has, versions included
	FormatLightGBMText Format = "lightgbm_text" // model.txt
	FormatLightGBMJSON Format = "lightgbm_json" // the result of dump_model
	FormatXGBoostJSON  Format = "xgboost_json"  // of XGBoost's save_model; in only
	FormatPMML         Format = "pmml"          // what scores, of scorecards and logistic regressions
)

// exportVersion is the version of praetor's own format.
const exportVersion = 1

// Export is a model with everything it has, in praetor's own format. The
// configuration has placeholders for its secrets.
type Export struct {
	Format        Format          `json:"format"`
	FormatVersion int             `json:"formatVersion"`
	Model         catalogue.Model `json:"model"`
	// ModelState is what the model has learned up to now; null where its type
	// keeps nothing.
	ModelState json.RawMessage   `json:"modelState"`
	Versions   []ExportedVersion `json:"versions"` // newest first
}

// ExportedVersion is a version with the state that restoring it brings back;
// null where none is stored.
type ExportedVersion struct {
	catalogue.Version
	ModelState json.RawMessage `json:"modelState"`
}

// Document is a model as it leaves the engine.
type Document struct {
	MediaType string
	Body      []byte // the caller may change it
}

// The media types of documents.
const (
	mediaJSON = "application/json"
	mediaText = "text/plain; charset=utf-8"
	mediaXML  = "application/xml"
)

// ExportModel returns a model in a format.
func (s *Registry) ExportModel(ctx context.Context, tenant, id string, format Format, o ExportOptions) (Document, error) {
	mr, err := s.Machine.Directory.Find(tenant, id)
	if err != nil {
		return Document{}, err
	}
	switch format {
	case FormatPraetor:
		body, err := s.export(ctx, mr, o)
		return Document{mediaJSON, body}, err
	case FormatLightGBMText, FormatLightGBMJSON:
		state, err := mr.Actor.StateJSON(ctx)
		if err != nil {
			return Document{}, err
		}
		return exportLightGBM(mr.Record(), state, format)
	case FormatPMML:
		return s.exportPMML(mr, o)
	}
	return Document{}, decision.Invalid("format", "must be %s, %s, %s or %s, got %.40q",
		FormatPraetor, FormatLightGBMText, FormatLightGBMJSON, FormatPMML, string(format))
}

// exportPMML returns what scores as PMML.
func (s *Registry) exportPMML(mr *machine.Model, o ExportOptions) (Document, error) {
	m := &mr.Record().Model
	p := mr.Actor.Published()
	if p.Fault != nil {
		return Document{}, p.Fault.Err()
	}
	sent, err := s.sentFields(mr.TenantID, m.Family)
	if err != nil {
		return Document{}, err
	}
	out := exportParts{reserve: o.Reserve}
	err = pmml.Write(&out, pmml.Meta{ModelKey: m.Key, Name: m.Name, Version: m.Version, Timestamp: m.UpdatedAt.String(), Sent: sent}, p.View)
	if err != nil {
		return Document{}, err
	}
	return Document{mediaXML, slices.Concat(out.parts...)}, nil
}

// sentFields returns the fields of the newest outcomes, except those of other families.
func (s *Registry) sentFields(tenant, family string) (pmml.Sent, error) {
	const pages, inPage = 10, 100
	t, err := s.Machine.Directory.Tenant(tenant)
	if err != nil {
		return nil, err
	}
	sent, page := pmml.Sent{}, history.Page{More: true}
	for i := 0; i < pages && page.More; i++ {
		if page, err = s.Machine.History.List(t.Ordinal, history.Filter{}, page.Next, inPage); err != nil {
			return nil, &decision.Error{Kind: decision.KindInternal, Op: "engine.ExportModel", Msg: "the history cannot be read", Err: err}
		}
		for _, o := range page.Rows {
			if o.Family == "" || o.Family == family {
				sent.Add(slices.Concat(o.Attributes, o.Context, o.OfferAttributes))
			}
		}
	}
	return sent, nil
}

// exportLightGBM returns the trees in the form they were given in.
func exportLightGBM(rec *catalogue.ModelRecord, state json.RawMessage, format Format) (Document, error) {
	if rec.ModelType != decision.GradientBoosted {
		return Document{}, decision.Invalid("format", "%s is for models of type %s, this one is a %s", format, decision.GradientBoosted, rec.ModelType)
	}
	if string(state) == "{}" {
		return Document{}, decision.Errorf(decision.KindConflict, "the model has no trees yet")
	}
	text, isText, err := boosted.Text(state)
	switch {
	case err != nil:
		return Document{}, err
	case isText && format == FormatLightGBMText:
		return Document{mediaText, []byte(text)}, nil
	case !isText && format == FormatLightGBMJSON:
		return Document{mediaJSON, slices.Clone(state)}, nil
	case isText:
		return Document{}, decision.Invalid("format", "must be %s: the trees are stored as LightGBM's text", FormatLightGBMText)
	}
	return Document{}, decision.Invalid("format", "must be %s: the trees are stored as LightGBM's JSON dump", FormatLightGBMJSON)
}

// Import is a model to be brought in.
type Import struct {
	Format Format
	Model  json.RawMessage // in the format: an object, or of lightgbm_text a string
	// Fields win over what the model brings; of LightGBM's formats they are all
	// there is besides the trees.
	Fields catalogue.ModelFields
	// MaxBody is the size of the largest ordinary request; 0: any.
	MaxBody int
}

// checkSettings refuses settings that are far larger than ordinary requests can make them. The
// size of an import is meant for states.
func (s *Registry) checkSettings(m *catalogue.Model, maxBody int) error {
	const (
		requests = 8  // each setting may have come with its own
		cost     = 64 // bytes of memory for a byte of JSON, with a margin: a list of "" took 27
	)
	most := cmp.Or(requests*maxBody, math.MaxInt)
	if s.StateMemory > 0 {
		most = min(most, max(int(s.StateMemory/cost), maxBody))
	}
	if size := catalogue.SettingsBytes(m) + len(m.Metrics); size > most {
		return decision.Errorf(decision.KindTooLarge, "config, predictors, metrics and the other settings of the model have %d bytes, and this node takes %d; "+
			"make them smaller, or raise --max-body-bytes", size, most)
	}
	return nil
}

// importCopies is how many times its size an import takes in memory, on its way from the request through the log.
const importCopies = 10

// ImportModel makes a model of what another engine or library exported.
func (s *Registry) ImportModel(ctx context.Context, w core.Write, in Import) (*catalogue.Model, core.Receipt, error) {
	if err := s.checkSettings(catalogue.With(&catalogue.Model{}, &in.Fields), in.MaxBody); err != nil {
		return nil, core.Receipt{}, err
	}
	if most := s.StateMemory / importCopies; most > 0 && int64(len(in.Model)) > most {
		return nil, core.Receipt{}, decision.Errorf(decision.KindTooLarge, "the model has %d bytes, and this node has the memory to import %d; "+
			"send a smaller model or fewer versions, or raise --max-memory", len(in.Model), most)
	}
	switch in.Format {
	case FormatPraetor:
		return s.importExport(ctx, w, in)
	case FormatLightGBMText, FormatLightGBMJSON:
		return s.importLightGBM(ctx, w, in)
	case FormatXGBoostJSON:
		state, err := boosted.FromXGBoost(in.Model)
		if err != nil {
			return nil, core.Receipt{}, err
		}
		in.Format, in.Model = FormatLightGBMJSON, state
		return s.importLightGBM(ctx, w, in)
	case FormatPMML:
		return s.importPMML(ctx, w, in)
	}
	return nil, core.Receipt{}, decision.Invalid("format", "must be %s, %s, %s, %s or %s, got %.40q; a model of another kind can stay where it runs, as an external_endpoint",
		FormatPraetor, FormatLightGBMText, FormatLightGBMJSON, FormatXGBoostJSON, FormatPMML, string(in.Format))
}

// importPMML makes a model of a PMML document. Its key and name are the document's unless
// others are given.
func (s *Registry) importPMML(ctx context.Context, w core.Write, in Import) (*catalogue.Model, core.Receipt, error) {
	var document string
	if err := json.Unmarshal(in.Model, &document); err != nil {
		return nil, core.Receipt{}, decision.Invalid("model", "must be a string with the text of the PMML document")
	}
	text := []byte(document)
	if n := pmml.ReadingBytes(text); s.StateMemory > 0 && n > s.StateMemory {
		return nil, core.Receipt{}, decision.Errorf(decision.KindTooLarge, "reading the document takes up to %d MiB, and this node has %d MiB for it; "+
			"send a smaller model, or raise --max-memory", n>>20, s.StateMemory>>20)
	}
	m, err := pmml.Read(text)
	if err != nil {
		return nil, core.Receipt{}, err
	}
	f := in.Fields
	f.ModelType, f.ModelState = &m.Type, m.State
	if m.Config != nil {
		f.Config = m.Config
	}
	if err := s.checkSettings(catalogue.With(&catalogue.Model{}, &f), in.MaxBody); err != nil {
		return nil, core.Receipt{}, err
	}
	if f.Key == nil && m.Key != "" {
		f.Key = &m.Key
	}
	if f.Name == nil {
		if f.Name = &m.Name; m.Name == "" {
			f.Name = f.Key
		}
	}
	return s.CreateModel(ctx, w, f)
}

// importLightGBM makes a gradient boosted model of LightGBM's trees.
func (s *Registry) importLightGBM(ctx context.Context, w core.Write, in Import) (*catalogue.Model, core.Receipt, error) {
	isText := len(in.Model) > 0 && in.Model[0] == '"'
	if isText != (in.Format == FormatLightGBMText) {
		want := "an object, as dump_model gives it"
		if in.Format == FormatLightGBMText {
			want = "a string with the text of the model's file"
		}
		return nil, core.Receipt{}, decision.Invalid("model", "must be %s", want)
	}
	f := in.Fields
	kind := decision.GradientBoosted
	f.ModelType, f.ModelState = &kind, in.Model
	if isText {
		f.ModelState = slices.Concat([]byte(`{"model":`), in.Model, []byte{'}'})
	}
	if err := s.checkCost(kind, f.ModelState); err != nil {
		return nil, core.Receipt{}, err
	}
	if err := boosted.CheckCategories(f.ModelState); err != nil {
		return nil, core.Receipt{}, atPath(err, "modelState", "model")
	}
	var text string
	if isText && f.Config == nil && json.Unmarshal(in.Model, &text) == nil {
		f.Config = boosted.ConfigOf(text)
	}
	m, receipt, err := s.CreateModel(ctx, w, f)
	return m, receipt, atPath(err, "modelState", "model")
}

// importExport makes a model of praetor's own export.
func (s *Registry) importExport(ctx context.Context, w core.Write, in Import) (*catalogue.Model, core.Receipt, error) {
	if len(in.Model) == 0 || in.Model[0] != '{' {
		return nil, core.Receipt{}, decision.Invalid("model", "must be an object, as an export gives it")
	}
	var lengths struct {
		Versions jsontext.Length
		Model    struct{ MetricsHistory jsontext.Length }
	}
	_ = json.Unmarshal(in.Model, &lengths) // errors are reported below
	if lengths.Versions > catalogue.MaxVersions {
		return nil, core.Receipt{}, decision.Invalid("versions", "must be at most %d, got %d", catalogue.MaxVersions, lengths.Versions)
	}
	if n := lengths.Model.MetricsHistory; n > catalogue.MaxMetricsHistory {
		return nil, core.Receipt{}, decision.Invalid("metricsHistory", "must be at most %d, got %d", catalogue.MaxMetricsHistory, n)
	}
	const mostUnescaped = 1 << 20 // each takes six bytes in the log
	if n := bytes.Count(in.Model, []byte("<")) + bytes.Count(in.Model, []byte(">")) + bytes.Count(in.Model, []byte("&")); n > mostUnescaped {
		return nil, core.Receipt{}, decision.Errorf(decision.KindTooLarge, `the export has <, > or & %d times, and may have %d; write them as \u003c, \u003e and \u0026`, n, mostUnescaped)
	}
	var x Export
	if err := json.Unmarshal(in.Model, &x); err != nil {
		return nil, core.Receipt{}, modelconfig.JSONProblem("model", err)
	}
	if x.Format == "" {
		return nil, core.Receipt{}, decision.Invalid("model", "must be the whole document of an export, with its format and formatVersion")
	}
	if x.Format != FormatPraetor || x.FormatVersion != exportVersion {
		return nil, core.Receipt{}, decision.Invalid("model.formatVersion", "must be format %s version %d, got %.40q version %d", FormatPraetor, exportVersion, string(x.Format), x.FormatVersion)
	}
	if err := s.checkSettings(catalogue.With(&x.Model, &in.Fields), in.MaxBody); err != nil {
		return nil, core.Receipt{}, err
	}
	for _, v := range x.Versions {
		if _, known := types.Of(v.ModelType); !known {
			return nil, core.Receipt{}, decision.Invalid("versions", "version %d: want a type of model, got %.40q", v.Version.Version, string(v.ModelType))
		}
	}
	c, err := s.imported(&x, in.Fields)
	if err != nil {
		return nil, core.Receipt{}, err
	}
	if err := s.checkEndpoint(modelconfig.ModelOf(&c.Model.Fields)); err != nil {
		return nil, core.Receipt{}, err
	}
	h := configuring(&w, command.KindImportModel, &c.Model.Fields)
	for i := range x.Versions {
		h.Level = max(h.Level, levelOf(x.Versions[i].ModelState))
	}
	return core.Do[*catalogue.Model](ctx, s.Core, h, c)
}

// imported reads an export into a command; given fields win.
func (s *Registry) imported(x *Export, given catalogue.ModelFields) (c command.ImportModel, err error) {
	m := catalogue.With(&x.Model, &given)
	setIf(&m.Key, given.Key)
	c.ID, c.Model = core.NewID("model"), catalogue.ImportedModel{
		Fields: catalogue.FieldsOf(m), Version: m.Version, TrainingSamples: m.TrainingSamples, LastTrainedAt: m.LastTrainedAt,
	}
	if most := core.MaxCommandBytes / max(catalogue.SettingsBytes(m), 1); len(x.Versions) > most { // they are read with each
		return c, decision.Errorf(decision.KindTooLarge, "a model with %d bytes of settings can bring at most %d versions; "+
			"export fewer, with versions=N (praetor models export --versions N)", catalogue.SettingsBytes(m), most)
	}
	if m.Version > 1<<53 { // it must be able to rise
		return c, decision.Invalid("version", "must be at most 2^53, got %d", m.Version)
	}
	if err := s.checkCost(m.ModelType, x.ModelState); err != nil {
		return c, err
	}
	f := &c.Model.Fields
	f.ModelState = x.ModelState
	if err = modelconfig.CheckScheduleLength(f.LearningConfig); err == nil {
		err = modelconfig.CheckImport(f)
	}
	if err == nil {
		// A newer build may know such a key, and each node would begin to use it at its own upgrade.
		err = cmp.Or(modelconfig.CheckKeys(m.ModelType, f.Config), modelconfig.CheckLearningKeys(f.LearningConfig))
	}
	if err == nil && !modelconfig.Absent(f.ModelState) {
		c.State, err = stateBytes(modelconfig.ModelOf(f), f.ModelState)
	}
	if err == nil {
		err = modelconfig.CheckOutcomeWeights(f.OutcomeWeights)
	}
	if err != nil {
		return c, inExport(err, given)
	}
	c.States = make([][]byte, len(x.Versions))
	size := len(c.State)
	for i, v := range slices.Backward(x.Versions) {
		at := len(c.Model.Versions)
		c.Model.Versions = append(c.Model.Versions, v.Version)
		if v.ModelType != m.ModelType || (modelconfig.Absent(v.ModelState) && !modelconfig.Stateless(m.ModelType)) {
			continue // not kept
		}
		if err := s.checkCost(m.ModelType, v.ModelState); err != nil {
			return c, err
		}
		if c.States[at], err = stateBytes(modelconfig.ModelOf(f), v.ModelState); err != nil {
			return c, atPath(err, "modelState", modelconfig.Indexed("model.versions", i)+".modelState")
		}
		if size += len(c.States[at]); size > core.MaxCommandBytes { // a state can be many times its JSON
			return c, decision.Errorf(decision.KindTooLarge, "the states of the model and its versions take more than %d MiB when they are stored; "+
				"export fewer versions, with versions=N (praetor models export --versions N)", core.MaxCommandBytes>>20)
		}
	}
	return c, nil
}

func setIf(dst *string, v *string) {
	if v != nil {
		*dst = *v
	}
}

// inExport puts the paths of an error about a model's fields to where they are
// in the request: those given with the export stay.
func inExport(err error, given catalogue.ModelFields) error {
	var beside map[string]json.RawMessage
	if raw, e := json.Marshal(given); e == nil {
		_ = json.Unmarshal(raw, &beside)
	}
	return movePaths(err, func(path string) string {
		field, _, _ := strings.Cut(path, ".")
		field, _, _ = strings.Cut(field, "[")
		switch {
		case beside[field] != nil:
			return path
		case field == "modelState":
			return "model." + path
		}
		return "model.model." + path
	})
}

// atPath puts the paths of an error that lie at or below one place to another.
func atPath(err error, from, to string) error {
	return movePaths(err, func(path string) string {
		if rest, ok := strings.CutPrefix(path, from); ok && (rest == "" || rest[0] == '.' || rest[0] == '[') {
			return to + rest
		}
		return path
	})
}

// movePaths returns an error about fields with other paths.
func movePaths(err error, move func(path string) string) error {
	var e *decision.Error
	if !errors.As(err, &e) || len(e.Details) == 0 {
		return err
	}
	var p decision.Problems
	for _, d := range e.Details {
		p.Addf(move(d.Path), "%s", d.Message)
	}
	return p.Err()
}

// stateBytes returns the binary form of a state in the API's shape.
func stateBytes(m *catalogue.Model, state json.RawMessage) (_ []byte, err error) {
	defer modelconfig.Recovered(&err)
	spec, err := modelconfig.SpecOf(m)
	if err != nil {
		return nil, err
	}
	t, _ := types.Of(m.ModelType)
	if modelconfig.Absent(state) {
		state = nil
	}
	learner, err := t.NewOfRequest(spec, state)
	if err != nil {
		return nil, err
	}
	return learner.AppendState(nil), nil
}
