package registry

import (
	"encoding/json"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
)

func FuzzExport(f *testing.F) {
	for _, kind := range decision.ModelTypes {
		f.Add([]byte(`{"format":"praetor","formatVersion":1,"model":{"key":"m","name":"m","status":"active","version":1,"config":{},"modelType":"` + kind +
			`"},"modelState":{},"versions":[{"version":1,"modelType":"` + kind + `","modelState":{}}]}`))
	}
	f.Fuzz(func(t *testing.T, document []byte) {
		_, _ = ReadOffline(document, 1)
		var x Export
		if json.Unmarshal(document, &x) != nil {
			return
		}
		if c, err := new(Registry).imported(&x, catalogue.ModelFields{}); err == nil && len(c.States) != len(c.Model.Versions) {
			t.Errorf("got %d states of %d versions", len(c.States), len(c.Model.Versions))
		}
	})
}
