package httpapi

import (
	"strconv"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/jsontext"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// appendScore appends the answer of one score.
func appendScore(dst []byte, req *scoring.Request, a *scoring.Answer) []byte {
	dst = append(dst, '{')
	if req.Family != "" {
		dst = jsontext.AppendString(append(dst, `"modelId":`...), a.Model.ID)
		dst = append(appendVariant(dst, a), ',')
	}
	dst = appendScoreFields(dst, a.Model.ModelType, &a.Result)
	dst = appendOffer(dst, req, a)
	if a.DecisionID != "" {
		dst = jsontext.AppendText(dst, "decisionId", a.DecisionID)
	}
	return append(appendReasons(dst, a), '}', '\n')
}

// appendReasons appends the explanations that were asked for.
func appendReasons(dst []byte, a *scoring.Answer) []byte {
	if !a.Explained {
		return dst
	}
	dst = append(dst, `,"explanations":[`...)
	if a.Model.ModelType.HasArms() {
		dst = appendArms(dst, a.Arms)
	} else {
		dst = appendExplanations(dst, a.Result.Explanations)
	}
	return appendInputs(append(dst, ']'), a)
}

// appendInputs appends which inputs of the model the request does not have, and which have
// values that the model does not know.
func appendInputs(dst []byte, a *scoring.Answer) []byte {
	return appendNames(appendNames(dst, `,"missing":[`, a.Missing), `,"unknown":[`, a.Unknown)
}

// appendNames appends a member that begins with start, unless there are no names.
func appendNames(dst []byte, start string, names []string) []byte {
	if len(names) == 0 {
		return dst
	}
	dst = append(dst, start...)
	for _, name := range names {
		dst = append(jsontext.AppendString(dst, name), ',')
	}
	dst[len(dst)-1] = ']'
	return dst
}

// appendVariant appends what decided for a family's model, if that was an
// experiment.
func appendVariant(dst []byte, a *scoring.Answer) []byte {
	if a.ExperimentID == "" {
		return dst
	}
	return jsontext.AppendText(jsontext.AppendText(dst, "variant", a.Variant), "experimentId", a.ExperimentID)
}

// appendOffer appends the offer that a model which explores scored or chose, and what
// it expects of it.
func appendOffer(dst []byte, req *scoring.Request, a *scoring.Answer) []byte {
	switch {
	case a.Chosen >= 0:
		arm := &a.Arms[a.Chosen]
		return jsontext.AppendNumber(jsontext.AppendText(dst, "offerId", arm.OfferID), "propensity", arm.Propensity)
	case a.HasExpected:
		dst = jsontext.AppendNumber(dst, "expected", a.Expected)
	case !a.Model.ModelType.HasArms():
		return dst
	}
	if req.Offer.ID != "" {
		dst = jsontext.AppendText(dst, "offerId", req.Offer.ID)
	}
	return dst
}

// appendScoreFields appends the fields that every answer with a score shares.
func appendScoreFields(dst []byte, t decision.ModelType, res *learn.Result) []byte {
	dst = jsontext.AppendFloat(append(dst, `"score":`...), res.Score)
	if res.HasConfidence {
		dst = jsontext.AppendNumber(dst, "confidence", res.Confidence)
	}
	if res.HasRaw {
		name := "rawMargin"
		if t == decision.Scorecard {
			name = "rawScore"
		}
		dst = jsontext.AppendNumber(dst, name, res.Raw)
	}
	if res.HasBaseline {
		dst = jsontext.AppendNumber(dst, "baseline", res.Baseline)
	}
	if res.Degraded {
		dst = append(dst, `,"degraded":true`...)
	}
	if res.Source != "" {
		dst = appendAdapted(dst, res.Source, res.Own)
	}
	return dst
}

// appendAdapted appends what an adapted score is made of, besides the model's own.
func appendAdapted(dst []byte, source string, own float64) []byte {
	return jsontext.AppendNumber(jsontext.AppendText(dst, "source", source), "modelScore", own)
}

func appendExplanations(dst []byte, list []learn.Explanation) []byte {
	for i := range list {
		e := &list[i]
		if i > 0 {
			dst = append(dst, ',')
		}
		if e.Rule {
			dst = jsontext.AppendString(append(dst, `{"rule":`...), e.Name)
			if e.Matched {
				dst = append(dst, `,"matched":true`...)
			} else {
				dst = append(dst, `,"matched":false`...)
			}
			dst = jsontext.AppendNumber(dst, "points", e.Value)
			dst = append(jsontext.AppendNumber(dst, "contribution", e.Value), '}')
			continue
		}
		dst = jsontext.AppendString(append(dst, `{"field":`...), e.Name)
		dst = append(jsontext.AppendNumber(dst, "contribution", e.Value), '}')
	}
	return dst
}

// appendDistinctions appends what tells an offer from the others.
func appendDistinctions(dst []byte, list []learn.Explanation) []byte {
	for i := range list {
		if i > 0 {
			dst = append(dst, ',')
		}
		if list[i].Rule {
			dst = append(dst, `{"rule":`...)
		} else {
			dst = append(dst, `{"field":`...)
		}
		dst = append(jsontext.AppendNumber(jsontext.AppendString(dst, list[i].Name), "contribution", list[i].Value), '}')
	}
	return dst
}

func appendArms(dst []byte, arms []learn.ArmScore) []byte {
	for i := range arms {
		a := &arms[i]
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = jsontext.AppendString(append(dst, `{"offerId":`...), a.OfferID)
		dst = jsontext.AppendNumber(dst, "score", a.Score)
		dst = jsontext.AppendNumber(dst, "mean", a.Mean)
		dst = jsontext.AppendNumber(dst, "lower", a.Lower)
		dst = jsontext.AppendNumber(dst, "upper", a.Upper)
		dst = append(jsontext.AppendNumber(dst, "propensity", a.Propensity), '}')
	}
	return dst
}

// appendRanking appends the answer of a score-offer-set. One that exceeds scoring.MaxAnswer is incomplete.
func appendRanking(dst []byte, req *scoring.Request, a *scoring.Answer) []byte {
	m, ranked := a.Model, a.Ranked
	dst = jsontext.AppendString(append(dst, `{"modelId":`...), m.ID)
	dst = jsontext.AppendText(dst, "modelKey", m.Key)
	dst = jsontext.AppendText(dst, "modelType", string(m.ModelType))
	dst = jsontext.AppendNullable(dst, "customerId", req.CustomerID)
	if a.DecisionID != "" || req.DryRun {
		dst = jsontext.AppendText(dst, "decisionId", a.DecisionID)
	}
	dst = jsontext.AppendCount(dst, "count", len(ranked))
	dst = append(dst, `,"scores":[`...)
	degraded := false
	for i := 0; i < len(ranked) && len(dst) <= scoring.MaxAnswer; i++ {
		r := &ranked[i]
		degraded = degraded || r.Degraded
		if i > 0 {
			dst = append(dst, ',')
		}
		offer := &req.Offers[r.Index]
		dst = jsontext.AppendString(append(dst, `{"offerId":`...), offer.ID)
		if offer.Name != "" {
			dst = jsontext.AppendText(dst, "offerName", offer.Name)
		}
		dst = jsontext.AppendNumber(dst, "score", r.Score)
		if r.HasPropensity {
			dst = jsontext.AppendNumber(dst, "expected", r.Expected)
			dst = jsontext.AppendNumber(dst, "propensity", r.Propensity)
		}
		if req.Valued {
			dst = jsontext.AppendNumber(dst, "expectedValue", req.ExpectedValue(r))
		}
		if r.Degraded {
			dst = append(dst, `,"degraded":true`...)
		}
		if r.Source != "" {
			dst = appendAdapted(dst, r.Source, r.Own)
		}
		if r.HasHistory {
			dst = appendSummary(append(dst, `,"interactionFeatures":{`...), &r.History)
			dst = append(dst, '}')
		}
		if a.Explained {
			dst = jsontext.AppendNumber(dst, "baseline", r.Baseline)
			dst = append(appendExplanations(append(dst, `,"explanations":[`...), r.Explanations), ']')
			dst = append(appendDistinctions(append(dst, `,"reasons":[`...), r.Reasons), ']')
		}
		dst = append(dst, '}')
	}
	dst = appendInputs(append(dst, ']'), a)
	if a.Undistinguished {
		dst = append(dst, `,"undistinguished":true`...)
	}
	if degraded {
		dst = append(dst, `,"degraded":true`...)
	}
	return append(appendVariant(dst, a), '}', '\n')
}

// appendSummary appends the fields of a customer's history with an offer.
func appendSummary(dst []byte, s *decision.Summary) []byte {
	dst = strconv.AppendUint(append(dst, `"impressions":`...), uint64(s.Impressions), 10)
	dst = jsontext.AppendCount(dst, "positives", s.Positives)
	dst = jsontext.AppendCount(dst, "negatives", s.Negatives)
	dst = jsontext.AppendNumber(dst, "positiveRate", s.PositiveRate())
	dst = append(dst, `,"lastContactAt":`...)
	return decision.Time(s.LastContactAt).AppendJSON(dst)
}
