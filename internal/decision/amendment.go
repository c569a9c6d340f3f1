package decision

import (
	"slices"
	"strings"
)

// Amendment says how the inputs of a joined outcome differ from those of its decision. Often only
// a success amends them, as a checkout knows more than a ranking. That gives the label away.
type Amendment struct {
	// Added names the customer's inputs that the decision did not have, AddedToOffer the offer's.
	// The history has them. Models do not learn them.
	Added        []string `json:"added,omitempty"`
	AddedToOffer []string `json:"addedToOffer,omitempty"`
	// Changed names the inputs that the decision had with another value. The outcome's value wins.
	Changed []string `json:"changed,omitempty"`
	// Replaced has the decision's values of the customer's attributes among them.
	Replaced Row `json:"-"`
}

// IsZero reports whether the outcome has the inputs of its decision.
func (a *Amendment) IsZero() bool { return len(a.Added)+len(a.AddedToOffer)+len(a.Changed) == 0 }

func (a *Amendment) clone() *Amendment {
	c := Amendment{slices.Clone(a.Added), slices.Clone(a.AddedToOffer), slices.Clone(a.Changed), a.Replaced.Clone()}
	for _, names := range [...][]string{c.Added, c.AddedToOffer, c.Changed} {
		for i := range names {
			names[i] = strings.Clone(names[i])
		}
	}
	return &c
}

// HasName reports whether sorted names have one.
func HasName(names []string, name string) bool {
	_, found := slices.BinarySearch(names, name)
	return found
}

// AppendWithout appends the fields of row whose names are not among the sorted names. dst may be row[:0].
func AppendWithout(dst, row Row, names []string) Row {
	for _, f := range row {
		if !HasName(names, f.Name) {
			dst = append(dst, f)
		}
	}
	return dst
}
