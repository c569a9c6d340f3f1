package modelconfig

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
)

func TestWrongStatesAreRefusedBeforeTheyTakeMemory(t *testing.T) {
	list := func(n int) string { return "[" + strings.Repeat("0,", n) + "0]" }
	var users strings.Builder
	for i := range 10_000 {
		fmt.Fprintf(&users, `"customer-%016d":0,`, i)
	}
	for _, c := range []struct {
		model decision.ModelType
		state string
	}{
		{decision.ContextualBandit, `{"attributes":` + list(100_000) + `}`},
		{decision.ContextualBandit, `{"offerAttributes":[{"values":` + list(100_000) + `}]}`},
		{decision.ContextualBandit, `{"factors":` + list(100_000) + `}`},
		{decision.ContextualBandit, `{"traits":` + list(100_000) + `}`},
		{decision.ContextualBandit, `{"offers":` + list(100_000) + `}`},
		{decision.NeuralCF, `{"w1":` + list(100_000) + `}`},
		{decision.NeuralCF, `{"dim":256,"users":{` + users.String() + `"c":0}}`},
	} {
		state := []byte(c.state)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		err := CheckUpdate(&catalogue.Model{ModelType: c.model}, &catalogue.ModelFields{ModelState: state})
		runtime.ReadMemStats(&after)
		if times := int(after.TotalAlloc-before.TotalAlloc) / len(state); err == nil || times > 30 {
			t.Errorf("%.30s: took %d times its size, want a refusal and at most 30 times (error: %.80v)", state, times, err)
		}
	}
}

func TestEntriesOfAStateAreBounded(t *testing.T) {
	table := `{` + strings.Repeat(`"":1,`, 600_000) + `"a":1}`
	state := []byte(`{"weights":` + table + `,"averages":` + table + `}`)
	err := CheckUpdate(&catalogue.Model{ModelType: decision.LogisticRegression}, &catalogue.ModelFields{ModelState: state})
	if err == nil || !strings.Contains(err.Error(), "at most 1200000") {
		t.Errorf("got %v, want a refusal of 1 200 002 entries", err)
	}
}
