package types

import (
	"context"
	"strconv"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/boosted"
	"github.com/praetor-engine/praetor/internal/learn/logistic"
)

// madeUp has rows with a number and one more field.
type madeUp func(row int) decision.Field

func (field madeUp) Scan(_ context.Context, f func(*learn.Example) error) error {
	for i := range 20_000 {
		if err := f(&learn.Example{Positive: i%2 == 0, Weight: 1, Row: decision.Row{{Name: "age", Kind: decision.Number, Num: float64(i % 10)}, field(i)}}); err != nil {
			return err
		}
	}
	return nil
}

// The history is on disk and in no quota, so a training must not hold all its names and values.
func TestATrainingStaysWithinItsMemory(t *testing.T) {
	const memory = 1 << 20
	long := strings.Repeat("x", 200)
	names := func(i int) decision.Field {
		return decision.Field{Name: "viewed." + strconv.Itoa(i), Kind: decision.Bool}
	}
	values := func(different int) madeUp {
		return func(i int) decision.Field {
			return decision.Field{Name: "url", Kind: decision.Text, Text: long + strconv.Itoa(i%different)}
		}
	}
	for name, c := range map[string]struct {
		src     madeUp
		spec    learn.Spec
		refused bool
	}{
		"new names":        {src: names, refused: true},
		"new values":       {src: values(20_000), refused: true},
		"repeated values":  {src: values(100)},
		"other predictors": {src: names, spec: learn.Spec{Predictors: []learn.Predictor{{Field: "age"}}}},
	} {
		_, line := logistic.Train(t.Context(), c.spec, c.src, learn.TrainOptions{Memory: memory})
		_, trees := boosted.NewEncoder(t.Context(), &c.spec, c.src, &learn.TrainOptions{Memory: memory})
		for _, err := range []error{line, trees} {
			if (err != nil) != c.refused || err != nil && !strings.Contains(err.Error(), "--max-memory") {
				t.Errorf("%s: got %v, want a refusal: %v", name, err, c.refused)
			}
		}
	}
}

func TestRareNumbersMakeNoHugeMatrix(t *testing.T) {
	src := madeUp(func(i int) decision.Field {
		return decision.Field{Name: "bought." + strconv.Itoa(i%200), Kind: decision.Number, Num: float64(i % 7)}
	})
	if _, err := logistic.Train(t.Context(), learn.Spec{}, src, learn.TrainOptions{Memory: 1 << 20}); err == nil || !strings.Contains(err.Error(), "20000 rows of 201 inputs") {
		t.Errorf("got %v, want a refusal", err)
	}
}
