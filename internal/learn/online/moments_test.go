package online

import "testing"

// A state with a mean beyond its bound could not be loaded.
func TestAMeanStaysWithinItsBound(t *testing.T) {
	for i := range 1000 {
		var m moments
		m.add(largest/float64(i+1), 5e-324)
		if m.add(-largest, 1); m.mean < -largest {
			t.Fatalf("got a mean of %v, want at least %v", m.mean, -largest)
		}
	}
}
