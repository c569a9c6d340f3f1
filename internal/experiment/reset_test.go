package experiment

import (
	"testing"

	"github.com/praetor-engine/praetor/api"
)

func TestAResetMattersWhileMostSamplesAreOlder(t *testing.T) {
	var days []api.TrialDay
	for date := range api.Date(5) {
		days = append(days, api.TrialDay{Date: date, Variants: []api.TrialFigures{{Variant: Champion, Samples: 900}, {Variant: "v", Samples: 100}}})
	}
	for _, c := range []struct {
		on                       api.Date
		ended, noted, conclusive bool
	}{{1, false, false, true}, {2, false, true, false}, {9, true, true, true}} {
		var r Results
		r.Variants = []VariantResult{{Variant: "v", Anytime: Anytime{Lower: 0.1, Upper: 0.2, Conclusive: true}}}
		v := &r.Variants[0]
		if r.CheckReset(v, 1, c.on, c.ended, days); (v.ResetAt != 0) != c.noted || v.Anytime.Conclusive != c.conclusive {
			t.Errorf("%+v: got %d and %+v", c, v.ResetAt, v.Anytime)
		}
	}
}
