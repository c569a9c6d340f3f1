package learn

import (
	"context"
	"errors"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/hash"
)

// The values of Metrics.HeldOutBy.
const (
	ByCustomer = "customer"
	ByRow      = "row"
)

// Tenth is one of ten random parts of a training's rows, 1 to 10. Two of them are held out.
type Tenth uint8

func tenthOf(h uint64) Tenth { return Tenth(h%10) + 1 }

func (e *Example) tenth() Tenth {
	if e.Tenth != 0 {
		return e.Tenth
	}
	return tenthOf(e.ID.Hash())
}

// HeldOut reports whether the example belongs to the fifth of the rows that
// training keeps for its metrics.
func (e *Example) HeldOut() bool { return e.tenth()%5 == 1 }

// Half divides the held-out rows, and the others too, into the halves 0 and 1.
func (e *Example) Half() uint8 { return uint8(e.tenth()-1) / 5 }

// KeepWithCustomer puts the example into the part of its customer, if it has one. A model that has
// seen other rows of a customer would seem better than it is for new ones.
func (e *Example) KeepWithCustomer() {
	if e.CustomerID != "" {
		e.Tenth = tenthOf(hash.Mix(hash.Of(e.CustomerID)))
	}
}

// minCustomers is how many customers a holdout by customer needs. Of 50, none is held out once in
// 70 000 times.
const minCustomers = 50

// HoldsOutCustomers reports whether a training is to hold out whole customers. neural_cf does not: it
// learns the customers themselves, and knows nothing of one who is held out. The scan ends as soon as
// there are enough customers.
func HoldsOutCustomers(ctx context.Context, spec *Spec, src Source) (bool, error) {
	if spec.Type == decision.NeuralCF {
		return false, nil
	}
	seen, enough := map[uint64]bool{}, errors.New("enough customers")
	err := src.Scan(ctx, func(ex *Example) error {
		if seen[hash.Of(ex.CustomerID)] = true; len(seen) == minCustomers {
			return enough
		}
		return nil
	})
	if errors.Is(err, enough) {
		return true, nil
	}
	return false, err
}
