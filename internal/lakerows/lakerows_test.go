package lakerows

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/lakefile"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/boosted"
	"github.com/praetor-engine/praetor/internal/mlclient"
	"github.com/praetor-engine/praetor/internal/objectstore"
)

const outcomes = 1000

// history has outcomes of three days.
func history(_ context.Context, after, upTo uint64, f func(*decision.Outcome) error) error {
	for i := after + 1; i <= min(upTo, outcomes); i++ {
		var amendment *decision.Amendment
		if i%4 == 0 {
			amendment = &decision.Amendment{Added: []string{"device"}}
		}
		if err := f(&decision.Outcome{
			ID: decision.InteractionID{Index: i}, CustomerID: fmt.Sprint("c", i%50), OfferID: fmt.Sprint("o", i%7), Type: "click", Class: decision.Classification(i % 3),
			At: 1_790_000_000_000 + int64(i)*250_000, Before: decision.Summary{Positives: uint32(i % 5), Impressions: 9},
			Attributes: decision.Row{{Name: "age", Kind: decision.Number, Num: float64(i * 31 % 70)}, {Name: "segment", Kind: decision.Text, Text: fmt.Sprint("s", i%4)}},
			Context:    decision.Row{{Name: "device", Kind: decision.Text, Text: fmt.Sprint("d", i%3)}},
			Amendment:  amendment,
		}); err != nil {
			return err
		}
	}
	return nil
}

// inOrder is the whole history as the engine's source.
type inOrder struct{ spec *learn.Spec }

func (s inOrder) Scan(ctx context.Context, f func(*learn.Example) error) error {
	var ex learn.Example
	var scratch decision.Row
	return history(ctx, 0, outcomes, func(o *decision.Outcome) error {
		if s.spec.Example("m", o, &ex, &scratch) {
			ex.KeepWithCustomer()
			return f(&ex)
		}
		return nil
	})
}

// The rows of all files together are those that the engine sends.
func TestRowsAreTheEngines(t *testing.T) {
	store, err := objectstore.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	r, err := lakefile.Measure(t.Context(), history, "t", 0, outcomes, lakefile.DefaultLimits())
	if err != nil {
		t.Fatal(err)
	}
	files, err := r.Write(t.Context(), store, history, nil)
	if err != nil || len(files) < 3 {
		t.Fatal(files, err)
	}
	spec := &learn.Spec{
		Type: decision.GradientBoosted, Config: json.RawMessage(`{"numTrees":7}`), InteractionInputs: []string{"interaction.positiveRate"},
		OutcomeWeights: map[string]float64{"view": -0.5}, Filter: learn.Filter{OfferIDs: []string{"o1", "o2", "o3"}}, Reward: learn.Reward{Window: learn.DefaultRewardWindow},
	}
	enc, err := boosted.NewEncoder(t.Context(), spec, inOrder{spec}, &learn.TrainOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range []boosted.Part{boosted.AllRows, boosted.FittingRows} {
		var want, got bytes.Buffer
		if err := enc.Each(t.Context(), inOrder{spec}, part, func(positive bool, weight float32, values []float64) error {
			want.Write(mlclient.AppendRow(nil, positive, weight, values))
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		for _, f := range files {
			order := Request{Files: []string{f.Name}, Through: outcomes, ModelID: "m", Spec: *spec, Columns: enc.Columns(), WithoutHeldOut: part == boosted.FittingRows, ByCustomer: true}
			text, err := json.Marshal(order)
			if err != nil {
				t.Fatal(err)
			}
			var again Request
			if err := json.Unmarshal(text, &again); err != nil || !reflect.DeepEqual(again, order) {
				t.Fatalf("the order arrives as %+v, %v, want %+v", again, err, order)
			}
			if err := Write(t.Context(), store, bytes.NewReader(text), &got); err != nil {
				t.Fatal(err)
			}
		}
		if want.Len() < 8*200 || !bytes.Equal(got.Bytes(), want.Bytes()) {
			t.Errorf("part %d: got %d bytes of rows, want the engine's %d", part, got.Len(), want.Len())
		}
	}
}

func TestAnotherReleasesOrderIsRefused(t *testing.T) {
	store, err := objectstore.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	err = Write(t.Context(), store, strings.NewReader(`{"files":[],"later":1}`), new(bytes.Buffer))
	if err == nil || !strings.Contains(err.Error(), "release") {
		t.Errorf("Write() = %v, want it to name the release", err)
	}
}
