package admission

import (
	"hash/maphash"

	"github.com/praetor-engine/praetor/internal/decision"
)

// What wide outcomes cost is estimated in weights that models change or add. A weight of a
// contextual bandit is the unit. A step of a score takes as long, but no memory.
const (
	// WeightBytes is about the memory of a weight.
	WeightBytes = 40
	// UpdateWeights is how many weights count as one update.
	UpdateWeights = 128
	// MaxWeights is what one outcome may cost, and so one command.
	MaxWeights = aloneUpdates * UpdateWeights
	// fieldWeights is what a value, or a crossed pair of values, costs a model.
	fieldWeights = 4
	// A contextual bandit has at most so many columns for a number, for a category, and in all.
	numberColumns, categoryColumns, maxColumns = 9, 25, 256 * 33
)

// Width is what the cost of an outcome depends on.
type Width struct {
	fields  int // values of all its attributes
	traits  int // values of the offer's
	columns int // that a contextual bandit may come to have for the customer's
	pair    int // the product of the sizes of its two largest sets
	text    int // bytes of its longest text
}

// Row returns how many values the outcome has, and the bytes of its longest text. Members of sets are no texts.
func (w Width) Row() (values, text int) { return w.fields, w.text }

// Weights returns what an outcome costs a model that has so many attributes of offers, columns
// and crossed pairs of fields. Only a contextual bandit has columns. It works on all that it has,
// also for a narrow outcome.
func (w Width) Weights(traits, columns, pairs int) int64 {
	n := fieldWeights * (int64(w.fields) + int64(pairs)*int64(w.pair))
	if columns > 0 {
		n += int64(max(traits, w.traits)+2) * int64(max(columns, w.columns)) // 2: the shared row and the id's
	}
	return n
}

// Meter measures the outcomes of one command. Each counts as wide as those before it made the models.
type Meter struct {
	Width
	customer, offer names
	offerNames      int
}

// Add widens the meter by an outcome.
func (m *Meter) Add(o *decision.Outcome) {
	offer := o.OfferAttributes
	if o.Counted != nil && len(o.Counted.OfferAttributes) > len(offer) {
		offer = o.Counted.OfferAttributes
	}
	largest, second := 1, 1
	for r, row := range [...]decision.Row{offer, o.Attributes, o.Context} {
		for len(row) > 0 {
			f, n := &row[0], 1
			for f.Kind == decision.Member && n < len(row) && row[n].Name == f.Name {
				n++
			}
			row, largest, second = row[n:], max(largest, n), max(second, min(largest, n))
			if f.Kind == decision.Text {
				m.text = max(m.text, len(f.Text))
			}
			switch {
			case r == 0:
				m.offerNames += m.offer.add(f)
			case f.Kind == decision.Number:
				m.columns += numberColumns * m.customer.add(f)
			default:
				m.columns += categoryColumns * m.customer.add(f)
			}
		}
	}
	m.fields = max(m.fields, len(offer)+len(o.Attributes)+len(o.Context))
	m.traits = max(m.traits, len(offer), m.offerNames)
	m.columns = min(m.columns, maxColumns)
	m.pair = max(m.pair, largest*second)
}

// names is a set of attributes, by their hashes. Of 256 about 4 share a bit with another.
type names [128]uint64

var nameSeed = maphash.MakeSeed()

// add returns 1 for an attribute that is new, else 0.
func (s *names) add(f *decision.Field) int {
	h := maphash.String(nameSeed, f.Name) + uint64(f.Kind)
	word := &s[h/64%uint64(len(s))]
	had := *word >> (h % 64) & 1
	*word |= 1 << (h % 64)
	return int(1 - had)
}

// ErrTooWide refuses an outcome that costs more than MaxWeights.
func ErrTooWide(weights int64) error {
	e := decision.Errorf(decision.KindTooLarge, "the models that learn from this outcome or score it would work on about %d weights, and %d is the most; "+
		"send fewer attributes, send modelId so that only its family learns, reset contextual bandits that learned too many attributes, "+
		"or use learningConfig.adaptive blend in fewer large models", weights, MaxWeights)
	e.Reason = "outcome_too_wide"
	return e
}
