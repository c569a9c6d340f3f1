package catalogue

import "github.com/praetor-engine/praetor/internal/decision"

// levelValues is the level of the log from which experiments count conversion values.
const levelValues = 10

// earns reports whether an outcome's conversion value counts for the sample of its decision. The value may
// come after the label, as a purchase does after a click. Then the outcome must be joined, so that it has
// the variant and the time of that sample. It must be the first of its type, as a second one may be a retry.
func (c *Catalogue) earns(o *decision.Outcome) bool {
	if !o.HasValue || o.Class != decision.Positive || c.settings.Level < levelValues {
		return false
	}
	return !o.Answered() || o.Joined && !o.Follows([]string{o.Type, decision.NoResponse})
}
