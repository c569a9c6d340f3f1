package boosted

import (
	"encoding/json"
	"fmt"
	"strings"
	"unicode"
)

// Text returns LightGBM's text of a state in the API's shape, with the names and
// categories of its columns inside: for LightGBM and pandas in their own form, and in
// a line of ours that has what theirs cannot say. ok is false for a state that is no
// text.
func Text(state json.RawMessage) (text string, ok bool, err error) {
	var s textJSON
	if err := json.Unmarshal(state, &s); err != nil {
		return "", false, fmt.Errorf("gradient_boosted state: %w", err)
	}
	if s.Model == "" || len(s.Columns) == 0 {
		return s.Model, s.Model != "", nil
	}
	given, err := json.Marshal(s.Columns)
	if err != nil {
		return "", false, fmt.Errorf("gradient_boosted state: %w", err)
	}
	categories := [][]string{}
	for i := range s.Columns {
		if c := &s.Columns[i]; c.Categorical {
			categories = append(categories, c.Categories)
		}
	}
	pandas, err := json.Marshal(categories)
	if err != nil {
		return "", false, fmt.Errorf("gradient_boosted state: %w", err)
	}
	var b strings.Builder
	for line := range strings.Lines(s.Model) {
		switch {
		case strings.HasPrefix(line, columnsLine), strings.HasPrefix(line, pandasLine):
		case strings.HasPrefix(line, "feature_names="):
			b.WriteString("feature_names=" + strings.Join(featureNames(s.Columns), " ") + "\n")
		default:
			b.WriteString(line)
		}
	}
	return fmt.Sprintf("%s\n\n%s%s\n%s%s\n", strings.TrimRight(b.String(), "\n"), columnsLine, given, pandasLine, pandas), true, nil
}

// featureNames returns names that LightGBM takes: without spaces and what JSON has a
// meaning for, and none twice.
func featureNames(columns []Column) []string {
	names, taken := make([]string, len(columns)), make(map[string]bool, len(columns))
	for i := range columns {
		name := columns[i].Name
		if columns[i].Member != "" {
			name += "=" + columns[i].Member
		}
		name = strings.Map(func(r rune) rune {
			if unicode.IsSpace(r) || strings.ContainsRune(`",:[]{}`, r) {
				return '_'
			}
			return r
		}, name)
		for taken[name] {
			name += fmt.Sprint("_", i)
		}
		names[i], taken[name] = name, true
	}
	return names
}
