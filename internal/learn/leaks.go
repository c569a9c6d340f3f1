package learn

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Leaks finds the inputs of a training that give the label away, those that came too late to be learned, and those that the offer hides.
type Leaks struct {
	rows                    byLabel
	present, changed, added fieldCounts
	// hidden counts where the offer has another value than the customer or the context; nil if the model has both.
	hidden fieldCounts
	// bare: an outcome added fields to a decision without attributes.
	bare bool
}

// byLabel counts failures and successes.
type byLabel struct{ no, yes float64 }

func (n *byLabel) add(positive bool) {
	if positive {
		n.yes++
	} else {
		n.no++
	}
}

// fieldCounts counts rows by the name of a field, for the first maxLeakFields names.
type fieldCounts map[string]*byLabel

const maxLeakFields = 4096

func (c fieldCounts) add(name string, positive bool) {
	n := c[name]
	if n == nil {
		if len(c) == maxLeakFields {
			return
		}
		n = &byLabel{}
		c[strings.Clone(name)] = n
	}
	n.add(positive)
}

// NewLeaks returns nil for a model that learns no weights of fields.
func NewLeaks(s *Spec) *Leaks {
	if !s.TakesOffer() && !s.OfferApart() {
		return nil
	}
	l := &Leaks{present: fieldCounts{}, changed: fieldCounts{}, added: fieldCounts{}}
	if !s.OfferApart() {
		l.hidden = fieldCounts{}
	}
	return l
}

// hides reports whether an offer's attribute takes the place of another value.
func hides(o *decision.Outcome, offer decision.Row, name string) bool {
	row := o.Context
	if row.Get(name) == nil {
		row = o.Attributes
	}
	i, j := row.Find(name)
	from, to := offer.Find(name)
	return i < j && !slices.Equal(row[i:j], offer[from:to])
}

// Count takes an outcome with its example.
func (l *Leaks) Count(o *decision.Outcome, ex *Example) {
	l.rows.add(ex.Positive)
	for i, f := range ex.Row {
		if i == 0 || ex.Row[i-1].Name != f.Name {
			l.present.add(f.Name, ex.Positive)
		}
	}
	for i, f := range ex.Offer {
		if i > 0 && ex.Offer[i-1].Name == f.Name {
			continue
		}
		if ex.Row.Get(f.Name) == nil {
			l.present.add(f.Name, ex.Positive)
		}
		if l.hidden != nil && hides(o, ex.Offer, f.Name) {
			l.hidden.add(f.Name, ex.Positive)
		}
	}
	a := o.Amendment
	if a == nil {
		return
	}
	for _, name := range a.Changed {
		l.changed.add(name, ex.Positive)
	}
	for _, name := range slices.Concat(a.Added, a.AddedToOffer) {
		if ex.Row.Get(name) == nil && ex.Offer.Get(name) == nil { // or the ranking had it too, in its other place
			l.added.add(name, ex.Positive)
		}
	}
	decided := func(f decision.Field) bool {
		return !slices.Contains(OfferFields, f.Name) && !strings.HasPrefix(f.Name, "interaction.")
	}
	l.bare = l.bare || len(a.Added) > 0 && len(ex.Offer) == 0 && !slices.ContainsFunc(ex.Row, decided)
}

// MinLeak is how many rows a warning needs.
const MinLeak = 20

// onlySuccesses reports whether at least 98 % of the rows with a field are successes, and chance would
// have given it to 20 times as many failures.
func (l *Leaks) onlySuccesses(n *byLabel) bool {
	return n.yes >= MinLeak && 49*n.no <= n.yes && n.yes*l.rows.no/l.rows.yes >= MinLeak*max(n.no, 1)
}

func (l *Leaks) differs(n *byLabel) bool { return GivesLabelAway(n.yes, l.rows.yes, n.no, l.rows.no) }

// GivesLabelAway judges something that yes of all yeses have, and no of all noes: whether its share in
// one label is at least twice that in the other, and 5 standard errors away from it.
func GivesLabelAway(yes, yeses, no, noes float64) bool {
	if yeses < MinLeak || noes < MinLeak || yes+no < MinLeak {
		return false
	}
	p, q, all := yes/yeses, no/noes, (yes+no)/(yeses+noes)
	return max(p, q) >= 2*min(p, q) && max(p, q)*lossShare >= 1 && math.Abs(p-q) >= 5*math.Sqrt(all*(1-all)*(1/yeses+1/noes))
}

// LearnsInput reports whether the model learns a weight of a field that a client sends.
func (s *Spec) LearnsInput(name string) bool {
	return s.Uses(name) && !slices.Contains(s.InteractionInputs, name) && (s.TakesOffer() || s.OfferApart() && !slices.Contains(OfferFields, name))
}

// Warnings names the inputs and says what to do.
func (l *Leaks) Warnings(s *Spec) (all []string) {
	if l == nil {
		return nil
	}
	warn := func(format string, counts fieldCounts, fits func(*byLabel) bool) {
		names := slices.DeleteFunc(slices.Sorted(maps.Keys(counts)), func(name string) bool {
			return !fits(counts[name]) || !s.LearnsInput(name)
		})
		if len(names) == 0 {
			return
		}
		n := counts[names[0]]
		fields := fmt.Sprintf("%q (%.0f of %.0f successes, %.0f of %.0f failures)", names[0], n.yes, l.rows.yes, n.no, l.rows.no)
		const most = 10
		for _, name := range names[1:min(len(names), most)] {
			fields += fmt.Sprintf(", %q", name)
		}
		if len(names) > most {
			fields += fmt.Sprintf(" and %d more", len(names)-most)
		}
		all = append(all, fmt.Sprintf(format, fields))
	}
	warn("almost only successes have %s; if a field is not known when you rank, it gives the label away, so the metrics are too good and the scores too low; "+
		"deselect it in predictors and train again", l.present, l.onlySuccesses)
	warn("outcomes changed the value of %s after the ranking; the outcome's value is learned and gives the label away; "+
		"send it under another name, and deselect the field in predictors while the history has these outcomes", l.changed, l.differs)
	// What only successes add is the checkout's. What failures add too was meant as an input.
	warn("the training left out %s where only the outcome had it, and not the ranking; if it is known when you rank, send it with the ranking",
		l.added, func(n *byLabel) bool { return n.no >= MinLeak || l.bare && n.yes >= MinLeak })
	warn("an attribute of the offer hides that of the customer or the context in %s; the model gets only the offer's value; to learn from both, give them different names",
		l.hidden, func(n *byLabel) bool { return n.yes+n.no >= MinLeak })
	return all
}
