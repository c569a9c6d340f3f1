package guard

import "testing"

func TestAModelThatSellsMoreIsNoWorseChampion(t *testing.T) {
	champion, thresholds := map[string]float64{"logLoss": 0.294, "positiveRate": 0.085}, DefaultThresholds()
	for _, c := range []struct {
		loss, rate      float64
		byRate, refused bool
	}{{0.446, 0.186, true, false}, {0.446, 0.186, false, true}, {0.6, 0.186, true, true}, {0.446, 0.085, true, true}, {0.446, 0, true, true}} {
		if got := thresholds.Breaches(map[string]float64{"logLoss": c.loss, "positiveRate": c.rate}, champion, c.byRate); (got != nil) != c.refused {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
