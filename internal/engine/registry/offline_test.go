package registry

import (
	"fmt"
	"strings"
	"testing"
)

func TestVersionOneHasWhatWasLearnedUntilItWasStored(t *testing.T) {
	for kind, want := range map[string]string{"thompson_bandit": "2026-02", "logistic_regression": "2026-01"} {
		m, err := ReadOffline(fmt.Appendf(nil, `{"format":%q,"formatVersion":%d,"model":{"modelType":%[3]q,"version":2,"createdAt":"2026-01-01T00:00:00Z"},
			"versions":[{"version":1,"modelType":%[3]q,"createdAt":"2026-02-01T00:00:00Z","modelState":{}}]}`, FormatPraetor, exportVersion, kind), 1)
		if err != nil || !strings.HasPrefix(m.MadeAt.String(), want) {
			t.Errorf("%s: made at %s, %v, want %s", kind, m.MadeAt, err, want)
		}
	}
}
