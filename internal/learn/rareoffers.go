package learn

import (
	"context"
	"math"
	"strings"
)

// Priors, small steps and an early stop hold an offer near the others. An offer that sells fifty times
// less is then scored several times too high. A log-loss hardly shows that, but a ranking by value does.
const (
	rareRate       = 0.25   // of the rate of all offers
	leastExpected  = 3      // successes; fewer say too little
	maxWatched     = 10_000 // offers
	periods        = 16     // into which the rows are divided
	recentEvidence = 3      // the log-likelihood by which the last periods refuse a correction
)

// RareOffers is a Source that counts the successes of each offer in its first whole scan.
type RareOffers struct {
	Source
	rows   int       // 0 before that scan
	all    successes // with weights as expected
	offers map[string]*successes
}

type successes struct{ real, expected float64 }

func (s *successes) add(ex *Example, chance float64) {
	s.real, s.expected = s.real+ex.Weight*ex.Label(), s.expected+ex.Weight*chance
}

// Scan implements Source.
func (r *RareOffers) Scan(ctx context.Context, f func(*Example) error) error {
	if r.rows > 0 {
		return r.Source.Scan(ctx, f)
	}
	rows := 0
	r.all, r.offers = successes{}, map[string]*successes{}
	err := r.Source.Scan(ctx, func(ex *Example) error {
		rows++
		r.all.add(ex, 1)
		of := r.offers[ex.OfferID]
		if of == nil && len(r.offers) < maxWatched {
			of = new(successes)
			r.offers[strings.Clone(ex.OfferID)] = of
		}
		if of != nil {
			of.add(ex, 1)
		}
		return f(ex)
	})
	if err == nil {
		r.rows = rows
	}
	return err
}

// Shifts returns what is to be added to the log-odds of rare offers, of which a trained model expects more
// successes than they had. It scans the source again if there are rare offers.
func (r *RareOffers) Shifts(ctx context.Context, publish func() View) (map[string]float64, error) {
	limit, rare := rareRate*r.all.real/r.all.expected, map[string]*[periods]successes{}
	for id, of := range r.offers {
		// Clearly below the limit: of many small offers, some have no success by chance.
		if most := limit * of.expected; id != "" && most >= leastExpected && of.real < most-math.Sqrt(most) {
			rare[id] = new([periods]successes)
		}
	}
	if len(rare) == 0 {
		return nil, nil
	}
	var all [periods]successes
	var res Result
	trained, row := publish(), 0
	err := r.Source.Scan(ctx, func(ex *Example) error {
		trained.Score(&Request{Row: ex.Row, Offer: ex.Offer, CustomerID: ex.CustomerID, OfferID: ex.OfferID}, &res)
		period := min(row*periods/r.rows, periods-1)
		row++
		all[period].add(ex, res.Score)
		if of := rare[ex.OfferID]; of != nil {
			of[period].add(ex, res.Score)
		}
		return nil
	})
	shifts := map[string]float64{}
	for id, of := range rare {
		if by := shiftOf(of, &all); by < 0 {
			shifts[id] = by
		}
	}
	return shifts, err
}

// shiftOf treats an offer's successes as Poisson counts. A model that follows drift is wrong about old
// rows for good reasons. So what all offers share in a period is no error, and the last periods can refuse.
func shiftOf(offer, all *[periods]successes) float64 {
	var since [periods + 1]successes
	for i := periods - 1; i >= 0; i-- {
		season := (all[i].real + 0.5) / (all[i].expected + 0.5)
		since[i] = successes{since[i+1].real + offer[i].real, since[i+1].expected + season*offer[i].expected}
	}
	factor := (since[0].real + 0.5) / (since[0].expected + 0.5)
	for _, s := range since {
		if s.expected*(factor-1)-s.real*math.Log(factor) > recentEvidence {
			return 0
		}
	}
	return math.Log(factor)
}
