package core

import (
	"fmt"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// oddNames are attributes with "=" in their names. The key of a weight is "field=value", so no model learns them.
type oddNames []string

const maxOddNames = 5

func (n *oddNames) count(spec *learn.Spec, row decision.Row) {
	for i := range row {
		if name := row[i].Name; len(*n) < maxOddNames && strings.Contains(name, "=") && !slices.Contains(*n, name) && spec.Uses(name) {
			*n = append(*n, strings.Clone(name))
		}
	}
}

func (n *oddNames) warnings(spec *learn.Spec) []string {
	if n == nil || len(*n) == 0 || spec.Type.HasArms() || spec.Type == decision.NeuralCF {
		return nil
	}
	return []string{fmt.Sprintf(`attributes with "=" in their names are not learned, such as %.64q; rename them, or send the category as a value: {"segment":"student"}`, []string(*n))}
}
