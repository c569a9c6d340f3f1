package monitor

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

const changedAt = 1_770_000_000_000

var bandit = &learn.Spec{Type: decision.ContextualBandit}

// change counts a response that changed some inputs.
func (b *Store) change(positive bool, names ...string) {
	b.Respond("t", "m", changedAt, changedAt, positive, false)
	b.Changed("t", "m", bandit, &decision.Outcome{At: changedAt, Amendment: &decision.Amendment{Changed: names}}, changedAt, positive)
}

// A tenth says yes, and a third of the noes changes the input. Each run has 10 looks.
func TestChangedInputsAgainstTruth(t *testing.T) {
	for _, c := range []struct {
		ofYeses float64
		want    int
	}{{0.3, 0}, {1, 200}} {
		opened := 0
		for run := range uint64(200) {
			b, r, opens := NewStore(), rand.New(rand.NewPCG(run, 1)), false
			b.SetLevel(LevelChanged)
			for i := 1; i <= 1000; i++ {
				yes, share := r.Float64() < 0.1, 0.3
				if yes {
					share = c.ofYeses
				}
				if names := []string{"clock"}; r.Float64() < share { // all change the clock, which must not hide the page
					b.change(yes, append(names, "page")...)
				} else {
					b.change(yes, names...)
				}
				if i%100 == 0 {
					all := b.Life("t", "m").WithChangedInputs(nil, "m", bandit, changedAt)
					opens = opens || len(all) > 0
					if len(all) > 0 && all[0].Field != "page" {
						t.Fatalf("got %+v, want page alone", all)
					}
				}
			}
			if opens {
				opened++
			}
		}
		if opened != c.want {
			t.Errorf("%v of the yeses change it: got an alert in %d of 200 runs, want %d", c.ofYeses, opened, c.want)
		}
	}
}

func TestChangedInputsAreBoundedAndStored(t *testing.T) {
	for level, want := range map[uint8]int{LevelChanged - 1: 0, LevelChanged: changedInputs} {
		b := NewStore()
		b.SetLevel(level)
		for i := range 100 {
			b.change(true, fmt.Sprint("f", i))
		}
		before := b.Capture()
		form := string(before.Append(nil))
		b.change(true, "f0")
		c, err := Read(form)
		if err != nil || len(c.lives["t"]["m"].Days[0].Changed) != want || string(c.Append(nil)) != form || string(before.Append(nil)) != form {
			t.Errorf("level %d: got %+v, %v, want the same store with %d inputs", level, c, err, want)
		}
	}
}
