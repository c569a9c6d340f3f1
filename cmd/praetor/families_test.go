package main

import (
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/api"
)

// A model's family is its name unless one is given. The application asks the champion's.
func TestPromotingAWinnerOfAnotherFamilySaysWhatIsLeftToDo(t *testing.T) {
	clearEnvironment(t)
	c, url, admin := runningEngine(t)
	run := func(line string) string {
		t.Helper()
		code, out, errs := command(t, line+" --key "+admin+" --url "+url)
		if code != exitOK {
			t.Fatalf("%s: got exit code %d, %s%s", line, code, out, errs)
		}
		return out
	}
	const hint = "Requests to the family old do not get new"
	var winner string
	for _, name := range []string{"old", "new"} {
		m, err := c.Models.Create(t.Context(), api.NewModel{Key: name, Name: name, ModelType: "thompson_bandit"})
		if err != nil {
			t.Fatal(err)
		}
		winner = m.ID
		run("models promote " + name + " --to challenger")
	}
	run("models promote old")
	run("experiments create x --champion old --challenger new=50 --start")
	if got := run("models promote new"); !strings.Contains(got, hint) {
		t.Errorf("got %q, want %q", got, hint)
	}
	run("models promote new --to challenger")
	if _, err := c.Models.Update(t.Context(), winner, map[string]any{"family": "old"}); err != nil {
		t.Fatal(err)
	}
	if got := run("models promote new"); strings.Contains(got, hint) || !strings.Contains(got, "new of the family old was challenger and is champion") {
		t.Errorf("after the steps of the hint: got %q", got)
	}
}

func TestWhichAUCTheGuardCanTrust(t *testing.T) {
	for metrics, want := range map[string]bool{
		`{"auc":0.7,"evaluation":"holdout"}`: true, `{"auc":0.7}`: true, `{"auc":0.9,"evaluation":"in_sample"}`: false, `{}`: false,
	} {
		var m api.Model
		m.Metrics = []byte(metrics)
		if got := heldOutAUC(&m); got != want {
			t.Errorf("heldOutAUC(%s) = %t, want %t", metrics, got, want)
		}
	}
}
