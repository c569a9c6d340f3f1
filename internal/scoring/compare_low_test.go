package scoring

import "testing"

func TestThePSIOfShadowsSeesSmallScores(t *testing.T) {
	var rare, same, other scoreDistribution
	for range 1000 {
		for _, edge := range []float64{-1, 0, 1e-300, 0.049999999999999996, 0.05, 1} {
			rare.add(edge)
			same.add(edge)
			other.add(edge)
		}
		rare.add(0.005)
		same.add(0.005)
		other.add(0.03)
	}
	if equal, apart := same.psi(&rare), other.psi(&rare); equal != 0 || apart < 0.25 {
		t.Errorf("got a PSI of %v for the same scores and %v for others", equal, apart)
	}
}
