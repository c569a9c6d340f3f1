package logistic

import (
	"context"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// world has customers with numbers, and a known truth.
type world struct {
	name                  string
	rows, offers, numbers int
	shape                 func(x []float64) // changes normal numbers; may be nil
	odds                  func(offer int, x []float64) float64
	most                  float64 // the error with slopes, as a share of that without
}

var worlds = []world{
	{"count", 30_000, 2, 2, func(x []float64) { x[0] = math.Floor(max(1.3*x[0], 0)) }, func(o int, x []float64) float64 { return -1.7 + float64(o)*(1.5*x[0]-2.1) }, 0.5},
	{"skewed", 20_000, 3, 3, func(x []float64) { x[0] = math.Exp(x[0]) }, func(o int, x []float64) float64 { return -2 + 0.3*float64(o-1)*(x[0]-2) }, 0.6},
	{"difference", 20_000, 3, 3, func(x []float64) { x[1] = 0.98*x[0] + 0.2*x[1] }, func(o int, x []float64) float64 { return -2 + 4*float64(o-1)*(x[1]-x[0]) }, 0.4},
	{"firms", 16_000, 2, 2, firms, func(o int, x []float64) float64 { return -1.7 + float64(o)*(-1.8+3.1*min(math.Floor(x[0]/40), 1)) }, 0.5},
	{"many", 8000, 4, 40, nil, func(o int, x []float64) float64 { return -2.2 + 0.5*x[o] - 0.4*x[4+o] }, 1},
	{"rare", 40_000, 5, 5, nil, func(o int, x []float64) float64 { return -5.6 + 0.7*x[o] - 0.4*x[(o+1)%5] }, 0.8},
	{"rare and shared", 40_000, 5, 5, nil, func(o int, x []float64) float64 { return -5.9 + 0.2*float64(o) + 0.7*x[0] }, 1.3}, // the price of "rare"
	{"shared", 8000, 10, 10, nil, func(o int, x []float64) float64 { return -2.5 + 0.1*float64(o) + 0.7*x[0] }, 1.1},
	{"small", 1000, 4, 10, nil, func(o int, x []float64) float64 { return -2.5 + 0.2*float64(o) + 0.7*x[0] }, 1.1},
	{"middle", 20_000, 2, 3, nil, func(o int, x []float64) float64 { return -2 + float64(o)*(1-min(x[0]*x[0], 2)) }, 1.1},
}

// firms gives 3 % of the customers far more lines than the others.
func firms(x []float64) {
	if x[0] > 1.88 {
		x[0] = math.Round(25 * x[0])
	} else {
		x[0] = float64(1 + int(1000*math.Abs(x[0]))%3)
	}
}

func (w *world) customer(rng *rand.Rand) []float64 {
	x := make([]float64, w.numbers)
	for j := range x {
		x[j] = rng.NormFloat64()
	}
	if w.shape != nil {
		w.shape(x)
	}
	return x
}

func worldRow(offer int, x []float64) (row decision.Row) {
	for j, v := range x {
		row = append(row, decision.Field{Name: string(rune('A' + j)), Kind: decision.Number, Num: v})
	}
	return append(row, decision.Field{Name: learn.FieldOfferID, Kind: decision.Text, Text: fmt.Sprint("o", offer)})
}

type worldSource struct {
	*world
	seed uint64
}

func (w worldSource) Scan(_ context.Context, f func(*learn.Example) error) (err error) {
	rng := newRand(w.seed)
	for i := 0; i < w.rows && err == nil; i++ {
		offer, x := rng.IntN(w.offers), w.customer(rng)
		row := worldRow(offer, x)
		err = f(&learn.Example{ID: decision.InteractionID{Index: uint64(i) + 1}, Row: row, OfferID: row[len(x)].Text, Positive: rng.Float64() < learn.Sigmoid(w.odds(offer, x)), Weight: 1})
	}
	return err
}

func (w *world) train(t testing.TB, seed uint64, slopes bool) *table {
	trained, err := Train(t.Context(), learn.Spec{Type: decision.LogisticRegression}, worldSource{w, seed}, learn.TrainOptions{NoSlopes: !slopes})
	if err != nil {
		t.Fatal(err)
	}
	view, err := decodeState(string(trained.State))
	if err != nil {
		t.Fatal(err)
	}
	return view
}

// judge returns the root mean square error of the scores, and the share of the possible gain over random offers.
func (w *world) judge(view *table) (rmse, gain float64) {
	const customers = 2000
	var possible float64
	var res learn.Result
	rng := newRand(999)
	for range customers {
		x := w.customer(rng)
		var top, chosen, best, mean float64
		for offer := range w.offers {
			view.Score(&learn.Request{Row: worldRow(offer, x)}, &res)
			p := learn.Sigmoid(w.odds(offer, x))
			if res.Score > top {
				top, chosen = res.Score, p
			}
			best, mean, rmse = max(best, p), mean+p/float64(w.offers), rmse+(res.Score-p)*(res.Score-p)
		}
		gain, possible = gain+chosen-mean, possible+best-mean
	}
	return math.Sqrt(rmse / float64(customers*w.offers)), gain / possible
}

var slopeRuns = flag.Uint("slope-runs", 3, "simulations of each world")

func TestSlopesAgainstTheTruth(t *testing.T) {
	runs := float64(*slopeRuns)
	for _, w := range worlds {
		var rmse, gain [2]float64
		sloped := 0
		for seed := range uint64(runs) {
			for k := range 2 {
				view := w.train(t, seed, k == 1)
				e, g := w.judge(view)
				rmse[k], gain[k], sloped = rmse[k]+e/runs, gain[k]+g/runs, sloped+min(len(view.slopes), 1)
			}
		}
		t.Logf("%s: error %.4f, gain %.2f without and with slopes; %d of %v have them", w.name, rmse, gain, sloped, runs)
		if rmse[1] > w.most*rmse[0] {
			t.Errorf("%s: want at most %v of the error", w.name, w.most)
		}
	}
}

func TestSlopesScoreTheSameEverywhere(t *testing.T) {
	scoresTheSame(t, &worlds[2])
	scoresTheSame(t, &worlds[3])
}

func scoresTheSame(t *testing.T, w *world) {
	view := w.train(t, 1, true)
	raw, _ := view.json()
	l, err := New(learn.Spec{}, raw)
	if err != nil || !view.needsSlopesVersion() || string(l.AppendState(nil)) != string(view.append(nil)) {
		t.Fatalf("the state does not come back with slopes: %v, %s", err, raw)
	}
	l.(*learner).ResetInput("A")
	reset, err := decodeState(string(l.AppendState(nil)))
	if err != nil {
		t.Fatal(err)
	}
	var res, other learn.Result
	rng := newRand(1)
	for i := range 100 {
		row := worldRow(i%4, w.customer(rng))[i%3:] // also an unknown offer, and missing numbers
		view.Score(&learn.Request{Row: row, Explain: true}, &res)
		z := res.Baseline
		for _, e := range res.Explanations {
			z += e.Value
		}
		cut := rng.IntN(len(row))
		parts, _ := view.Share(row[:cut], nil)
		if shared := view.ScoreShared(parts, row[cut:]); shared != res.Score || math.Abs(learn.Sigmoid(z)-res.Score) > 1e-12 {
			t.Fatalf("a score of %v is %v in a ranking, and %v by its explanations", res.Score, shared, learn.Sigmoid(z))
		}
		req := &learn.Request{Row: row}
		l.Publish().Score(req, &res)
		if allocs := testing.AllocsPerRun(2, func() { reset.Score(req, &other) }); allocs > 0 || other.Score != res.Score {
			t.Fatalf("after a reset: %v, and %v after a restart; %v allocations", res.Score, other.Score, allocs)
		}
	}
}

func TestFarValuesWithoutCrossesAreNamed(t *testing.T) {
	trained, err := Train(t.Context(), learn.Spec{Config: []byte(`{"crosses":[]}`)}, worldSource{&worlds[3], 1}, learn.TrainOptions{})
	if got := fmt.Sprint(trained.Metrics.Warnings); err != nil || !strings.Contains(got, "A is often far") || strings.Contains(got, "B is") {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestHugeNumbersWithSlopesHaveAScore(t *testing.T) {
	l, err := New(learn.Spec{}, []byte(`{"weights":{"A":1,"B":1},"crosses":{"offer":true,"weights":{"productHash":0,"A × offer.id=o0":1,"B × offer.id=o0":1}}}`))
	if err != nil {
		t.Fatal(err)
	}
	view, row := l.(*learner).table, worldRow(0, []float64{1e308, -1e308})
	var res learn.Result
	view.Score(&learn.Request{Row: row}, &res)
	parts, _ := view.Share(row[:2], nil)
	if shared := view.ScoreShared(parts, row[2:]); res.Score != 0.5 || shared != 0.5 {
		t.Errorf("got %v, and %v in a ranking, want 0.5", res.Score, shared)
	}
}

// priced gives each offer a fixed price.
type priced struct{ learn.Source }

func (p priced) Scan(ctx context.Context, f func(*learn.Example) error) error {
	return p.Source.Scan(ctx, func(ex *learn.Example) error {
		ex.Row = append(ex.Row, decision.Field{Name: "offer.price", Kind: decision.Number, Num: float64(ex.OfferID[1])})
		return f(ex)
	})
}

func TestAFixedPriceHasNoSlope(t *testing.T) {
	src := priced{worldSource{&worlds[0], 1}}
	trained, err := Train(t.Context(), learn.Spec{}, src, learn.TrainOptions{})
	if err != nil {
		t.Fatal(err)
	}
	view, _ := decodeState(string(trained.State))
	if raw, _ := view.json(); len(view.slopes) == 0 || strings.Contains(string(raw), "price"+slopeInfix) {
		t.Errorf("got %s, want slopes, but not of the price", raw)
	}
	var res learn.Result
	off := 0.0
	_ = src.Scan(t.Context(), func(ex *learn.Example) error {
		view.Score(&learn.Request{Row: ex.Row}, &res)
		off += (res.Score - ex.Label()) / float64(trained.SampleCount)
		return nil
	})
	if math.Abs(off) > 0.005 {
		t.Errorf("the mean score is off by %.4f", off)
	}
}

// discounted has four offers whose prices differ a hundredfold. Each sells better when it is cheaper.
type discounted uint64

var listPrices = [...]float64{10, 30, 200, 1000}

func discountedRate(factor float64) float64 { return learn.Sigmoid(-1.5 - 1.2*math.Log(factor)) }

func (seed discounted) Scan(_ context.Context, f func(*learn.Example) error) (err error) {
	rng := newRand(uint64(seed))
	for i := 0; i < 16_000 && err == nil; i++ {
		offer, factor := rng.IntN(len(listPrices)), 0.7+0.5*rng.Float64()
		row := worldRow(offer, []float64{factor * listPrices[offer], rng.NormFloat64(), rng.NormFloat64()})
		err = f(&learn.Example{ID: decision.InteractionID{Index: uint64(i) + 1}, Row: row, OfferID: row[3].Text, Positive: rng.Float64() < discountedRate(factor), Weight: 1})
	}
	return err
}

func TestThePriceOfACheapOfferCounts(t *testing.T) {
	runs, want := float64(*slopeRuns), discountedRate(0.7)-discountedRate(1.2)
	var gains [len(listPrices)]float64
	for seed := range discounted(runs) {
		view, _ := train(t, `{}`, seed, 1)
		for offer, price := range listPrices {
			var low, high learn.Result
			view.Score(&learn.Request{Row: worldRow(offer, []float64{0.7 * price, 0, 0})}, &low)
			view.Score(&learn.Request{Row: worldRow(offer, []float64{1.2 * price, 0, 0})}, &high)
			gains[offer] += (low.Score - high.Score) / runs
		}
	}
	t.Logf("a lower price gains %.3f, for %.3f", gains, want)
	for offer, got := range gains {
		if math.Abs(got-want) > 0.4*want {
			t.Errorf("a list price of %v: got a gain of %.3f, want about %.3f", listPrices[offer], got, want)
		}
	}
}
