package encode

import (
	"math"
	"math/rand/v2"
	"testing"
)

// draw makes n values, of which a share is code.
func draw(n int, seed uint64, share, code float64, value func(*rand.Rand) float64) []float64 {
	rng := rand.New(rand.NewPCG(seed, 3))
	out := make([]float64, n)
	for i := range out {
		if out[i] = value(rng); rng.Float64() < share {
			out[i] = code
		}
	}
	return out
}

func normal(r *rand.Rand) float64 { return 40 + 12*r.NormFloat64() }

// Values of common shapes are all within the bounds, whatever the sample.
func TestBoundsAdmitOrdinaryValues(t *testing.T) {
	shapes := map[string]func(*rand.Rand) float64{
		"normal":      normal,
		"uniform":     func(r *rand.Rand) float64 { return r.Float64() },
		"exponential": func(r *rand.Rand) float64 { return r.ExpFloat64() },
		"two groups":  func(r *rand.Rand) float64 { return float64(r.IntN(2))*100 + r.Float64() },
		"mostly zero": func(r *rand.Rand) float64 { return max(0, float64(r.IntN(10)-7)) },
		"mostly a code": func(r *rand.Rand) float64 {
			return map[bool]float64{true: 999, false: float64(r.IntN(27))}[r.IntN(10) > 0]
		},
		"rates of an index": func(r *rand.Rand) float64 { return []float64{1.4, 1.4, 1.1, 1.1, -0.1, -1.8, -1.8, -2.9}[r.IntN(8)] },
	}
	for name, value := range shapes {
		outside, total := 0, 0
		for seed := range uint64(200) {
			b := FindBounds(draw(64, seed, 0, 0, value), 3)
			for _, x := range draw(500, seed+1000, 0, 0, value) {
				if v, ok := b.Take(x); v != x || !ok {
					outside++
				}
				total++
			}
		}
		if share := float64(outside) / float64(total); share > 0.002 {
			t.Errorf("%s: %.4f of the values are outside, want at most 0.002", name, share)
		}
	}
}

func TestBoundsKeepOutliersAndCodesOut(t *testing.T) {
	for seed := range uint64(200) {
		one := draw(64, seed, 0, 0, normal)
		one[seed%64] = 999999
		b := FindBounds(one, 3)
		if v, ok := b.Take(999999); !ok || v > 400 || v < 50 {
			t.Fatalf("seed %d: one outlier counts as %v, %v, want the bound", seed, v, ok)
		}
		for _, share := range []float64{0.05, 0.1} {
			for _, code := range []float64{9999, -9999} {
				values := draw(1000, seed, share, code, normal)
				b := FindBounds(values, 0.25)
				if _, ok := b.Take(code); ok {
					t.Fatalf("seed %d: the code %v of %v of the values is not missing: %+v", seed, code, share, b)
				}
				if v, ok := b.Take(70); v != 70 || !ok {
					t.Fatalf("seed %d: 70 counts as %v, %v", seed, v, ok)
				}
			}
		}
	}
}

func TestBoundsOfFewOrEqualValues(t *testing.T) {
	for _, values := range [][]float64{nil, {1, 2, 999999}, {5, 5, 5, 5, 5, 5, 5, 5, 5}, {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}} {
		if b := FindBounds(values, 3); b != Unbounded() {
			t.Errorf("FindBounds(%v) = %+v, want none", values, b)
		}
	}
	huge := []float64{-math.MaxFloat64, math.MaxFloat64, 1, 2, 3, 4, 5, 6, 7, -math.MaxFloat64, math.MaxFloat64, 0}
	if b := FindBounds(huge, 3); math.IsInf(b.Low, 0) || math.IsInf(b.High, 0) || math.IsNaN(b.Low+b.High) {
		t.Errorf("bounds of huge values: %+v", b)
	}
}

func TestAFrequentFarValueIsACodeOnlyIfItLooksLikeOne(t *testing.T) {
	for far, isCode := range map[float64]bool{199: false, 365: false, 1000: false, 2500: false, 999: true, 9998: true, 8888: true, 1e6: true, 65535: true, -999: true} {
		values := draw(1000, 1, 0.12, far, func(r *rand.Rand) float64 { return float64(9 + 3*r.IntN(3)) })
		b := FindBoundsWithUsualCodes(values, 0.25)
		if v, ok := b.Take(far); ok == isCode || ok && v != far {
			t.Errorf("%v counts as %v, %v", far, v, ok)
		}
		if got := b.CodeWarnings("price", values); (len(got) == 1) != isCode || len(got)+len(b.FarWarnings("price", values)) != 1 {
			t.Errorf("%v: got the warnings %q", far, got)
		}
	}
}
