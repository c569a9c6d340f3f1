package registry

import (
	"slices"
	"strconv"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// NumbersAsText returns the sorted names of an outcome's texts that its model knows only as
// numbers: for that model they are missing. An outcome without a model has none, as asking all
// models would make its cost grow with their number.
func (s *Registry) NumbersAsText(tenant string, o *decision.Outcome) (names []string) {
	if o.ModelID == "" {
		return nil
	}
	mr := s.Machine.Directory.Models().Get(o.ModelID)
	if mr == nil || mr.TenantID != tenant {
		return nil
	}
	view := mr.Actor.Published().View
	for _, row := range [...]decision.Row{o.Attributes, o.Context, o.OfferAttributes} {
		names = append(names, knownAsNumbers(view, row)...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func beginsAsNumber(f decision.Field) bool {
	return f.Kind == decision.Text && f.Text != "" && (f.Text[0] == '-' || '0' <= f.Text[0] && f.Text[0] <= '9')
}

// knownAsNumbers returns the texts of a row that a model does not know, and would know as numbers.
// So a new category of digits, such as a postcode, is not among them.
func knownAsNumbers(model learn.View, row decision.Row) (names []string) {
	view, ok := model.(learn.InputView)
	if !ok || !slices.ContainsFunc(row, beginsAsNumber) {
		return nil
	}
	var numbers decision.Row
	for _, name := range view.AppendUnknown(nil, row) {
		if f := row.Get(name); f != nil && beginsAsNumber(*f) {
			if x, err := strconv.ParseFloat(f.Text, 64); err == nil {
				numbers, names = append(numbers, decision.Field{Name: name, Kind: decision.Number, Num: x}), append(names, name)
			}
		}
	}
	unknown := view.AppendUnknown(nil, numbers)
	return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(unknown, name) })
}
