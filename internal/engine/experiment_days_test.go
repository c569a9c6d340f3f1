package engine

import (
	"bytes"
	"encoding/json"
	"fmt"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/machine"
)

// Each model has 300 answers on each of four days. The percentages of yeses are those of the days.
func TestDaysHoldBackAPromotion(t *testing.T) {
	t.Parallel()
	const day = decision.Time(24 * 3600 * 1000)
	for name, c := range map[string]struct {
		champion, challenger [4]int
		want                 string
		silence              bool
	}{
		"better":                        {[4]int{20, 20, 20, 20}, [4]int{40, 40, 40, 40}, "better", false},
		"the champion's yeses get lost": {[4]int{30, 30, 0, 0}, [4]int{30, 30, 30, 30}, "its days put it in doubt", false},
		"they got lost for a while":     {[4]int{30, 0, 0, 30}, [4]int{30, 30, 30, 30}, "its days put it in doubt", false},
		"behind on the last day":        {[4]int{20, 20, 20, 20}, [4]int{50, 50, 50, 5}, "its days put it in doubt", false},
		"behind on the first day":       {[4]int{70, 20, 20, 20}, [4]int{50, 50, 50, 50}, "its days put it in doubt", false},
		"which lacks its silence":       {[4]int{70, 20, 20, 20}, [4]int{50, 50, 50, 50}, "better", true},
	} {
		t.Run(name, func(t *testing.T) {
			n, at := fresh(t), now()
			champion, challenger := n.rivals()
			if c.silence {
				fields := catalogue.ModelFields{LearningConfig: json.RawMessage(`{"reward":{"silence":"negative"}}`)}
				if _, _, err := n.Registry.UpdateModel(n.ctx, n.w(), champion.ID, fields); err != nil {
					t.Fatal(err)
				}
			}
			more := fmt.Appendf(nil, `{"autoPromote":true,"promoteAfterDays":1,"startedAt":"%s",`, at-4*day)
			x := n.experiment(bytes.Replace(definition("e", "active", champion.ID, 50, challenger.ID, 50), []byte("{"), more, 1))
			var all []machine.OutcomeInput
			for id, rates := range map[string][4]int{champion.ID: c.champion, challenger.ID: c.challenger} {
				for i := range 1200 {
					kind := "dismiss"
					if i%100 < rates[i/300] {
						kind = "click"
					}
					o := outcome(kind, fmt.Sprint(id, "-", i), "o")
					o.ModelID, o.At = id, int64(at-decision.Time(4-i/300)*day)
					all = append(all, o)
				}
				n.record(all[len(all)-1200 : len(all)-600]...)
				n.record(all[len(all)-600:]...)
			}
			r, err := n.Experiments.Results("t1", x.ID, at)
			if err != nil {
				t.Fatal(err)
			}
			if got := r.Variants[1].Verdict(); got != c.want {
				t.Errorf("got the verdict %q, want %q", got, c.want)
			}
			n.Experiments.PromoteWinners(n.ctx, at)
			if got := n.get(challenger.ID).RegistryStatus; (got == decision.RegistryChampion) != (c.want == "better") {
				t.Errorf("the challenger is %s with the verdict %q", got, c.want)
			}
		})
	}
}

// The champion's customers buy as often as the challenger's, but have not done so yet.
func TestSlowYesesHoldBackAPromotion(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	champion, challenger := n.rivals()
	x := n.experiment(definition("e", "active", champion.ID, 50, challenger.ID, 50))
	n.alter(x.ID, `{"autoPromote":true,"promoteAfterDays":0}`)
	const customers = 800
	var quick, slow []machine.OutcomeInput
	for i := range customers {
		o := outcome([...]string{"click", "dismiss", "dismiss"}[i%3], fmt.Sprint("c", i), "o")
		if _, o.ModelID = n.variant(o.CustomerID); o.ModelID == champion.ID && i%3 == 0 {
			slow = append(slow, o)
		} else {
			quick = append(quick, o)
		}
	}
	n.assignedHere(customers)
	n.record(quick...)
	if v := n.results(x.ID).Variants[1]; v.Verdict() != "too early: yeses may still come" || len(v.HeldBack) != 1 || v.HeldBack[0].Reason != "too_early" {
		t.Errorf("got %q, held back by %+v, want too early", v.Verdict(), v.HeldBack)
	}
	if n.Experiments.PromoteWinners(n.ctx, now()); n.get(challenger.ID).RegistryStatus == decision.RegistryChampion {
		t.Fatal("the quicker challenger was promoted")
	}
	if got := n.resultsAt(x.ID, now()+12*oneHour).Variants[1].Verdict(); got != "better" {
		t.Errorf("twelve windows later, without these yeses: got %q, want better", got)
	}
	n.record(slow...)
	if got := n.results(x.ID).Variants[1].Verdict(); got != "no difference yet" {
		t.Errorf("with all yeses: got %q, want no difference yet", got)
	}
}
