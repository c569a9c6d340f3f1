package experiment

import "testing"

func TestOnlyAVerdictAgainstTheBanditIsWarnedOf(t *testing.T) {
	more, less := Anytime{Lower: 1, Upper: 2, Conclusive: true}, Anytime{Lower: -2, Upper: -1, Conclusive: true}
	for _, c := range []struct {
		bandit       string
		found        Anytime // of b against the champion a
		warned, held bool
	}{
		{"a", more, true, true}, {"a", less, false, true}, {"a", Anytime{}, false, true},
		{"b", more, false, false}, {"b", less, true, false}, {"c", more, false, true}, {"none", more, false, false},
	} {
		r := Results{Variants: []VariantResult{{Variant: Champion, ModelID: "a"}, {Variant: "b", ModelID: "b", Anytime: c.found}, {Variant: "c", ModelID: "c"}}}
		r.WarnOfSharedLearning([]string{c.bandit})
		v := &r.Variants[1]
		if h := learningHolds(nil, &r, v); v.SharedLearningWarning != c.warned || (h != nil) != c.held {
			t.Errorf("%+v: got warning %v and holds %v", c, v.SharedLearningWarning, h)
		}
	}
}
