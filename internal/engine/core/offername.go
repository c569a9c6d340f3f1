package core

import (
	"fmt"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// offerName finds an attribute that repeats the offer's id in some rows only. A model that was trained
// elsewhere needs one in its rankings, and a recorded table may lack it. A training then gives the
// attribute the difference between the rates of both kinds of rows.
type offerName struct {
	attribute     string
	with, without int
}

func (n *offerName) count(o *decision.Outcome, offer decision.Row) {
	if o.OfferID == "" {
		return
	}
	isID := func(f decision.Field) bool { return f.Kind == decision.Text && f.Text == o.OfferID }
	switch i := slices.IndexFunc(offer, isID); {
	case i >= 0:
		if n.with++; n.attribute == "" {
			n.attribute = strings.Clone(offer[i].Name)
		}
	case len(offer) == 0 && !slices.ContainsFunc(o.Attributes, isID):
		n.without++
	}
}

// warnings has one if a twentieth of the rows or more lack the attribute.
func (n *offerName) warnings(spec *learn.Spec) []string {
	if n == nil || n.with == 0 || 19*n.without < n.with || !spec.TakesOffer() || !spec.Uses(n.attribute) {
		return nil
	}
	return []string{fmt.Sprintf("the attribute %q has the offer's id in %d rows and is missing in %d, so scores are off by the difference between these rows; "+
		"record the other rows with this attribute too, or deselect it in predictors and train again", n.attribute, n.with, n.without)}
}
