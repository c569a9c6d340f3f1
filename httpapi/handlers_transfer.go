package httpapi

import (
	"math"
	"slices"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/registry"
	"github.com/praetor-engine/praetor/internal/engine/training"
)

// A model may be brought in with all its versions, so an import may be larger
// than other requests, and take longer.
const (
	maxImport  = 64 << 20
	importTime = 5 * time.Minute
)

// exportModel answers with a model in a format that another engine, or another
// library, reads.
func (s *Server) exportModel(rq *request) error {
	format, err := rq.queryText("format")
	if err != nil {
		return err
	}
	if format == "" {
		format = string(registry.FormatPraetor)
	}
	o, err := rq.exportOptions(registry.Format(format))
	if err != nil {
		return err
	}
	x, err := s.engine.Registry.ExportModel(rq.ctx, rq.tenant(), rq.about, registry.Format(format), o)
	if err != nil {
		return err
	}
	rq.contentType, rq.out = x.MediaType, x.Body
	return nil
}

// exportOptions reads which versions an export has.
func (rq *request) exportOptions(format registry.Format) (o registry.ExportOptions, err error) {
	newest, err := rq.queryWhole("versions", catalogue.MaxVersions, 0, catalogue.MaxVersions)
	if err != nil {
		return o, err
	}
	version, err := rq.queryWhole("version", 0, 1, math.MaxInt)
	switch {
	case err != nil:
		return o, err
	case version != 0 && rq.query.Has("versions"):
		return o, decision.Invalid("version", "cannot be given together with versions")
	case version != 0 && format != registry.FormatPraetor:
		return o, decision.Invalid("version", "is for the format %s; the others have what scores now", registry.FormatPraetor)
	}
	return registry.ExportOptions{Newest: &newest, Version: uint64(version), Reserve: rq.reserve}, nil
}

// modelPredictors answers with what the history says of a model's inputs.
func (s *Server) modelPredictors(rq *request) error {
	var o training.PredictorOptions
	for name, v := range map[string]*int{"bins": &o.Bins, "categories": &o.Categories, "maxPredictors": &o.MaxPredictors} {
		if !rq.query.Has(name) {
			continue
		}
		n, err := rq.query.GetUint(name)
		if err != nil || n == 0 {
			return decision.Invalid(name, "must be a whole number above 0, got %q", clip(string(rq.query.Peek(name))))
		}
		*v = n
	}
	return rq.inTurn(s.reportTurns, func(rq *request) error {
		return rq.answer(s.engine.Training.Predictors(rq.ctx, rq.tenant(), rq.param(), o))
	})
}

func (s *Server) importModel(rq *request) error {
	in, err := rq.importBody()
	if err != nil {
		return err
	}
	m, receipt, err := s.engine.Registry.ImportModel(rq.ctx, rq.write(), in)
	return rq.replyModel(fasthttp.StatusCreated, m, receipt, err)
}

// importBody reads the body of an import: what exportModel answers, as it is, or a
// model in one of the formats. Both may have fields of a model besides, which win.
func (rq *request) importBody() (in registry.Import, err error) {
	in.MaxBody = rq.server.cfg.MaxBody
	exported := false
	all := rq.sharedModelFields(&in.Fields)
	delete(all, "metrics")
	var exportOnly []string // formatVersion may come after them
	ofExport := func() {
		if !slices.Contains(exportOnly, rq.key) {
			exportOnly = append(exportOnly, rq.key)
		}
		rq.raw(0, 0)
	}
	all["formatVersion"] = func() { exported = true; rq.raw(0, 0) }
	all["versions"], all["modelState"] = ofExport, ofExport
	all["format"] = set(&in.Format, ownText[registry.Format](&rq.decoder, 1, maxName))
	all["model"] = func() { in.Model = rq.raw(0, 0) }
	all["key"] = given(&in.Fields.Key, rq.name)
	err = rq.form(all, "format", "model")
	if exported {
		in.Model = rq.body
	} else if rq.strict {
		for _, field := range exportOnly {
			rq.invalid(field, "is not a known field")
			err = rq.decoder.err()
		}
	}
	return in, err
}
