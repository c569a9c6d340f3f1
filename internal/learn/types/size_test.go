package types

import (
	"context"
	"fmt"
	"runtime"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

type source []learn.Example

func (s source) Scan(_ context.Context, f func(*learn.Example) error) (err error) {
	for i := 0; i < len(s) && err == nil; i++ {
		err = f(&s[i])
	}
	return err
}

func liveBytes() int {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC() // for what pools had
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}

// Quotas rest on Bytes: it is within a factor of two of what the heap has, after learning and
// after loading.
func TestBytesAreNearTheHeap(t *testing.T) {
	examples := make([]learn.Example, 3000)
	for i := range examples {
		examples[i] = learn.Example{
			ID: decision.InteractionID{Index: uint64(i + 1)}, CustomerID: fmt.Sprint("customer-", i), OfferID: fmt.Sprint("offer-", i%1000), Positive: i%3 == 0, Weight: 1,
			Row: decision.Row{{Name: "age", Kind: decision.Number, Num: float64(i % 70)}},
		}
		for f := range 8 {
			examples[i].Row = append(examples[i].Row, decision.Field{Name: fmt.Sprint("f", f), Kind: decision.Text, Text: fmt.Sprintf("%040d", i%(190+f))})
		}
	}
	for name, e := range table {
		if e.Stateless {
			continue
		}
		spec := learn.Spec{Type: name, AutoLearn: true}
		check := func(how string, build func() (learn.Learner, error)) learn.Learner {
			before := liveBytes()
			l, err := build()
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			l.Publish()
			heap, got := liveBytes()-before, l.(learn.Sizer).Bytes()
			t.Logf("%s, %s: %d bytes, the heap has %d", name, how, got, heap)
			if got < heap/2 || got > 2*heap {
				t.Errorf("%s, %s: got %d bytes, the heap has %d", name, how, got, heap)
			}
			if allocs := testing.AllocsPerRun(100, func() { l.(learn.Sizer).Bytes() }); allocs != 0 {
				t.Errorf("%s: Bytes() allocates", name)
			}
			return l
		}
		var state []byte
		switch {
		case e.Learns(&spec):
			state = check("learned", func() (learn.Learner, error) {
				l, err := e.New(spec, nil)
				for i := 0; err == nil && i < len(examples); i++ {
					if l.Observe(&examples[i]); i == 10 {
						l.(learn.Sizer).Bytes() // it keeps count from here on
					}
				}
				return l, err
			}).AppendState(nil)
		case e.Train != nil:
			trained, err := e.Train(context.Background(), spec, source(examples), learn.TrainOptions{})
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			state = trained.State
		default:
			if l, err := e.New(spec, nil); err != nil || l.(learn.Sizer).Bytes() < 0 {
				t.Errorf("%s: %v", name, err)
			}
			continue
		}
		check("loaded", func() (learn.Learner, error) { return e.Load(spec, string(state)) })
		runtime.KeepAlive(state)
	}
	runtime.KeepAlive(examples)
}
