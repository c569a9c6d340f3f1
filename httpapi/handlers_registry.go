package httpapi

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"github.com/valyala/fasthttp"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/registry"
)

func (s *Server) getRegistry(rq *request) error {
	m, entry, err := s.engine.Registry.Entry(rq.tenant(), rq.about)
	if err != nil {
		return err
	}
	return rq.reply(fasthttp.StatusOK, api.RegistryEntry{ModelID: m.ID, ModelName: m.Name, ModelType: m.ModelType, Registry: entry})
}

// setRegistry changes a model's status in its family. A body that is not valid goes to the
// engine too: it counts against the limit like any other.
func (s *Server) setRegistry(rq *request) error {
	t, err := rq.transition()
	t.Invalid = err
	result, receipt, err := s.engine.Registry.Transition(rq.ctx, rq.write(), rq.param(), t)
	rq.registryQuota(result.Quota, decision.KindOf(err) == decision.KindRateLimited)
	if err != nil {
		if len(result.Breaches) > 0 {
			b, err := json.Marshal(result.Breaches)
			if err != nil {
				return err
			}
			rq.extra = `,"rollbackGuardBreaches":` + string(b)
		}
		return err
	}
	rq.wrote(receipt)
	return rq.reply(fasthttp.StatusOK, result)
}

// registryPolicy is the RateLimit-Policy of the registry.
var registryPolicy = fmt.Sprintf(`"registry";q=%d;w=%d`, catalogue.RegistryRequests, catalogue.RegistryWindow/1000)

// registryQuota shows the client what is left; nil is a request that the log did
// not count.
func (rq *request) registryQuota(q *catalogue.Quota, refused bool) {
	if q == nil {
		return
	}
	rq.ratePolicy = registryPolicy
	rq.rateLimit = `"registry";r=` + strconv.Itoa(q.Remaining) + ";t=" + strconv.Itoa(q.Seconds())
	if refused {
		rq.retryAfter = max(q.Seconds(), 1)
	}
}

// maxSnapshot is how many metrics a promotion may bring: one for each input, and
// those of the whole model.
const maxSnapshot = 600

// transition reads the body of POST on a model's registry entry.
func (rq *request) transition() (t registry.Transition, err error) {
	d := &rq.decoder
	threshold := func(to **float64) func() { return given(to, d.threshold) }
	err = rq.form(fields{
		"status":              set(&t.To, oneOf(d, decision.RegistryDraft, decision.RegistryChallenger, decision.RegistryChampion, decision.RegistryArchived)),
		"actor":               set(&t.Actor, ownNullable[string](d, maxName)),
		"metricsSnapshot":     d.unlessNull(func() { t.Metrics = d.metrics(maxSnapshot) }),
		"bypassRollbackGuard": set(&t.BypassGuard, d.boolean),
		"rollbackThresholds": func() {
			d.object(fields{
				"maxAucDrop": threshold(&t.MaxAUCDrop), "maxPsi": threshold(&t.MaxPSI), "maxErrorRate": threshold(&t.MaxErrorRate),
				"maxLogLossRise": threshold(&t.MaxLogLossRise), "maxMiscalibration": threshold(&t.MaxMiscalibration),
			})
		},
	}, "status")
	return t, err
}

// threshold reads what the rollback guard permits.
func (d *decoder) threshold() float64 {
	v := d.float()
	if v < 0 {
		d.wrongf("must be a number from 0 on, got %v", v)
	}
	return v
}

// metrics reads an object of numbers.
func (d *decoder) metrics(most int) map[string]float64 {
	raw := d.rawObject(most)
	if raw == nil {
		return nil
	}
	var fields map[string]json.RawMessage // what is nested is not built
	if err := json.Unmarshal(raw, &fields); err != nil {
		d.wrongf("must be an object of numbers")
		return nil
	}
	all := make(map[string]float64, len(fields))
	var wrong []string
	for name, v := range fields {
		f, err := strconv.ParseFloat(string(v), 64)
		if all[name] = f; err != nil {
			wrong = append(wrong, name)
		}
	}
	slices.Sort(wrong)
	for _, name := range wrong {
		d.invalid(clip(name), "must be a number")
	}
	return all
}

func (s *Server) listFamilies(rq *request) error {
	return answerList(rq, s.engine.Registry.Families)
}

func (s *Server) getFamily(rq *request) error {
	return rq.answer(s.engine.Registry.Family(rq.tenant(), rq.about))
}
