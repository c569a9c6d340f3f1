package scorecard

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// If each value were compared with each member, these scores would take a minute.
func TestLongListsAndLargeSets(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	texts := func(n int) (all []string) {
		for range n {
			all = append(all, strconv.Itoa(rng.IntN(500_000)))
		}
		return all
	}
	var rules []any
	for i := range 80 {
		var value any = texts(1)[0][:3]
		if i%4 < 2 {
			value = texts(maxValues / 2)
		}
		rules = append(rules, map[string]any{"field": "a", "operator": operators[int(opIn)+i%4], "value": value, "points": points(rng)})
	}
	members := slices.Compact(slices.Sorted(slices.Values(append(texts(489), rules[2].(map[string]any)["value"].(string)))))
	config, err := json.Marshal(map[string]any{"baseScore": 0, "minScore": -1e4, "maxScore": 1e4, "rules": rules})
	if err != nil {
		t.Fatal(err)
	}
	var slow reference
	if err := json.Unmarshal(config, &slow); err != nil {
		t.Fatal(err)
	}
	_, want, _ := slow.score(map[string]any{"a": members})
	view, req := newCard(t, string(config)).Publish(), learn.Request{Row: set("a", members...)}
	var got learn.Result
	if allocs := testing.AllocsPerRun(1000, func() { view.Score(&req, &got) }); allocs != 0 || got.Raw != want {
		t.Errorf("got %v points with %v allocations, want %v with none", got.Raw, allocs, want)
	}
}

// Long lists of different values, such as postal codes, are cheap, and the estimate knows it.
func TestCost(t *testing.T) {
	cost := func(step, values int) int64 {
		var rules []any
		for i := range 50 {
			list := make([]string, 200)
			for k := range list {
				list[k] = strconv.Itoa(i*step + k)
			}
			rules = append(rules, map[string]any{"field": "a", "operator": "in", "value": list, "points": 1})
		}
		config, err := json.Marshal(map[string]any{"rules": rules})
		if err != nil {
			t.Fatal(err)
		}
		return newCard(t, string(config)).Publish().(learn.CostView).Cost(values, 5)
	}
	if got := cost(200, 10); got > 1000 {
		t.Errorf("different lists and 10 values: got %d steps, want at most 1000", got)
	}
	if got := cost(0, 200); got < 50*200 {
		t.Errorf("equal lists and 200 values: got %d steps, want one for each operand at least", got)
	}
}

// A card is compiled while the log waits.
func TestListsOfNumbersTakeFewAllocations(t *testing.T) {
	config := `{"rules":[{"field":"x","operator":"in","value":[` + strings.Repeat("7,", maxValues-1) + `7],"points":1}]}`
	if got := testing.AllocsPerRun(3, func() { newCard(t, config) }); got > maxValues/5 {
		t.Errorf("got %v allocations for %d values, want at most %d", got, maxValues, maxValues/5)
	}
}

func TestALargeCardIsCompiledOnce(t *testing.T) {
	padding := strings.Repeat(" ", sharedFrom)
	if config := `{"baseScore":1` + padding + `}`; newCard(t, config) != newCard(t, strings.Clone(config)) || newCard(t, config) == newCard(t, `{"baseScore":2`+padding+`}`) {
		t.Error("want the same card for the same config, and only then")
	}
	for range 2 {
		if _, err := New(learn.Spec{Config: []byte(`{"baseScore":"x"` + padding + `}`)}, nil); err == nil {
			t.Error("a config that is not valid was taken")
		}
	}
}

// Nodes of different builds must make the same card.
func FuzzValidOperands(f *testing.F) {
	for _, seed := range []string{`[1, -0.5 ,1e3,"a\u00e4\n",true,false]`, `[]`, `[null]`, `[1e999]`, `["\ud800"]`, `[[1]]`, `[0.1234567890123456789]`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		var items []json.RawMessage
		if json.Unmarshal(raw, &items) != nil {
			return
		}
		c := compiler{problems: &decision.Problems{}}
		var want []operand
		for _, item := range items {
			want = append(want, c.operand("value", item))
		}
		if got := validOperands(raw); got != nil && (len(got) == 0 || c.problems.Err() != nil || !slices.Equal(got, want)) {
			t.Errorf("validOperands(%s) = %v, want %v, %v", raw, got, want, c.problems.Err())
		}
	})
}

func TestBinsBeyondTheBoundAreNotCompiled(t *testing.T) {
	field := `{"field":"f","bins":[` + strings.Repeat(`{"min":1,"points":1},`, MaxRules-1) + `{"min":1,"points":1}]}`
	var problems decision.Problems
	card := compile([]byte(`{"bins":[`+field+","+field+"]}"), &problems)
	if err := problems.Err(); err == nil || !strings.Contains(err.Error(), "got 2000") || len(card.names) > MaxRules {
		t.Errorf("got %d bins, %v; want at most %d, and an error that counts all", len(card.names), err, MaxRules)
	}
}
