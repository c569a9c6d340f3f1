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

// levelUncounted is the level of the log from which experiments sum the values that do not count.
const levelUncounted = 18

// mayBeMoney reports whether an outcome has the value of a purchase or of a refund, unless it is a retry.
// A value above 0 without a success is only the offer's price.
func (c *Catalogue) mayBeMoney(o *decision.Outcome) bool {
	return c.settings.Level >= levelUncounted && o.HasValue && (o.Class == decision.Positive || o.ConversionValue < 0)
}
