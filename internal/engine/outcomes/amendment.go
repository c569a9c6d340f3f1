package outcomes

import (
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/pending"
)

// amendmentOf compares what an outcome brings with its decision. It is nil if that changes nothing.
//
// A client may rank without any attributes and send them with every outcome, to collect data for a
// later model. They count as the decision's, unless its silence is learned: no silence has them.
func amendmentOf(o *decision.Outcome, m *pending.Match, silence bool) *decision.Amendment {
	var a decision.Amendment
	own := o.Attributes
	if len(o.Context) > 0 {
		own = decision.AppendMerged(nil, own, o.Context)
	}
	a.Added, a.Changed = compare(own, m.Row, nil)
	for _, name := range a.Changed {
		i, j := m.Row.Find(name)
		a.Replaced = append(a.Replaced, m.Row[i:j]...)
	}
	a.AddedToOffer, a.Changed = compare(o.OfferAttributes, m.Offer, a.Changed)
	for _, id := range [...]struct {
		name, own, decided string
		added              *[]string
	}{{learn.FieldChannelID, o.ChannelID, m.ChannelID, &a.Added}, {learn.FieldOfferCategory, o.CategoryID, m.CategoryID, &a.AddedToOffer}} {
		switch {
		case id.own == "" || id.own == id.decided:
		case m.Row.Get(id.name) != nil || m.Offer.Get(id.name) != nil: // that attribute is the input
		case id.decided == "":
			*id.added = append(*id.added, id.name)
		default:
			a.Changed = append(a.Changed, id.name)
		}
	}
	if len(m.Row)+len(m.Offer) == 0 && !silence && m.Counted == nil {
		a.Added, a.AddedToOffer = nil, nil
	}
	if a.IsZero() {
		return nil
	}
	return &decision.Amendment{Added: sorted(a.Added), AddedToOffer: sorted(a.AddedToOffer), Changed: sorted(a.Changed), Replaced: a.Replaced}
}

// compare returns the names in own that decided lacks, and appends those with another value to changed.
func compare(own, decided decision.Row, changed []string) (added, _ []string) {
	for len(own) > 0 {
		name := own[0].Name
		_, n := own.Find(name)
		if i, j := decided.Find(name); i == j {
			added = append(added, name)
		} else if !slices.Equal(own[:n], decided[i:j]) {
			changed = append(changed, name)
		}
		own = own[max(n, 1):]
	}
	return added, changed
}

func sorted(names []string) []string {
	slices.Sort(names)
	return slices.Compact(names)
}
