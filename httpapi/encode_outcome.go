package httpapi

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/outcomes"
	"github.com/praetor-engine/praetor/internal/jsontext"
)

// appendRecorded appends the answer of respond.
func appendRecorded(dst []byte, in *outcomes.Input, r *outcomes.Result, numbersAsText []string) []byte {
	dst = r.ID.Append(append(dst, `{"interactionId":"`...))
	dst = jsontext.AppendNullable(append(dst, '"'), "customerId", in.CustomerID)
	dst = jsontext.AppendNullable(dst, "offerId", in.OfferID)
	if in.DecisionID != "" {
		dst = jsontext.AppendNullable(dst, "modelId", in.ModelID)
		dst = strconv.AppendBool(append(dst, `,"joined":`...), in.Joined)
	}
	dst = jsontext.AppendNullable(dst, "channelId", in.ChannelID)
	dst = jsontext.AppendNullable(dst, "categoryId", in.CategoryID)
	dst = jsontext.AppendText(dst, "outcome", in.Type)
	dst = jsontext.AppendText(dst, "classification", r.Classification.String())
	dst = append(dst, `,"status":"recorded","timestamp":`...)
	dst = r.At.AppendJSON(dst)
	if r.Duplicate {
		dst = append(dst, `,"duplicate":true`...)
	}
	if in.Family == outcomes.UnknownFamily && !r.Duplicate {
		dst = append(dst, `,"unknownModel":true`...)
	}
	dst = appendNames(dst, `,"numbersAsText":[`, numbersAsText)
	if in.Amendment != nil {
		dst = appendNames(dst, `,"changedInputs":[`, in.Amendment.Changed)
	}
	return append(dst, '}', '\n')
}

// appendBulk appends the answer of respond/bulk; a duplicate is neither a
// success nor a failure of this request.
func appendBulk(dst []byte, total, duplicates int, failed []outcomeFailure) []byte {
	slices.SortFunc(failed, func(a, b outcomeFailure) int { return cmp.Compare(a.index, b.index) })
	dst = strconv.AppendInt(append(dst, `{"processed":`...), int64(total), 10)
	dst = jsontext.AppendCount(dst, "succeeded", total-duplicates-len(failed))
	dst = jsontext.AppendCount(dst, "failed", len(failed))
	dst = jsontext.AppendCount(dst, "duplicates", duplicates)
	dst = append(dst, `,"errors":[`...)
	for i, f := range failed {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = strconv.AppendInt(append(dst, `{"index":`...), int64(f.index), 10)
		dst = appendEntryError(dst, f.err)
	}
	return append(dst, "]}\n"...)
}

// appendInteraction appends one row of the history.
func appendInteraction(dst []byte, o *decision.Outcome) []byte {
	dst = o.ID.Append(append(dst, `{"interactionId":"`...))
	dst = jsontext.AppendNullable(append(dst, '"'), "customerId", o.CustomerID)
	dst = jsontext.AppendNullable(dst, "offerId", o.OfferID)
	dst = jsontext.AppendNullable(dst, "categoryId", o.CategoryID)
	dst = jsontext.AppendNullable(dst, "channelId", o.ChannelID)
	dst = jsontext.AppendNullable(dst, "placementId", o.PlacementID)
	dst = jsontext.AppendNullable(dst, "direction", o.Direction.String())
	dst = jsontext.AppendNullable(dst, "modelId", o.ModelID)
	dst = jsontext.AppendNullable(dst, "family", o.Family)
	dst = jsontext.AppendNullable(dst, "decisionId", o.DecisionID)
	dst = jsontext.AppendNullable(dst, "importId", o.ImportID)
	dst = jsontext.AppendText(dst, "outcome", o.Type)
	dst = jsontext.AppendText(dst, "classification", o.Class.String())
	if o.HasValue {
		dst = jsontext.AppendNumber(dst, "conversionValue", o.ConversionValue)
	} else {
		dst = append(dst, `,"conversionValue":null`...)
	}
	dst = jsontext.AppendRow(append(dst, `,"attributes":`...), o.Attributes)
	dst = jsontext.AppendRow(append(dst, `,"context":`...), o.Context)
	dst = jsontext.AppendRow(append(dst, `,"offerAttributes":`...), o.OfferAttributes)
	dst = strconv.AppendBool(append(dst, `,"joined":`...), o.Joined)
	dst = append(dst, `,"timestamp":`...)
	return append(decision.Time(o.At).AppendJSON(dst), '}')
}
