package main

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// command runs a command line and returns what it wrote.
func command(t *testing.T, args string) (code int, out, errs string) {
	t.Helper()
	var o, e bytes.Buffer
	code = run(context.Background(), strings.Fields(args), &environment{out: &o, err: &e})
	return code, o.String(), e.String()
}

const evaluateLog = "evaluate --log testdata/decisions.ndjson --export testdata/challenger.json"

// The challenger knows which offer fits whom, its second version the contrary.
func TestEvaluate(t *testing.T) {
	clearEnvironment(t)
	code, out, errs := command(t, evaluateLog)
	if code != exitOK {
		t.Fatal(errs)
	}
	for _, want := range []string{
		"evaluated    challenger, version 3 (logistic_regression)",
		"decisions    40 from 2026-03-14T06:00:00.000Z to 2026-03-14T06:00:39.000Z; none left out",
		"decided by   nbo, version 2 (thompson_bandit): 40",
		"ESTIMATOR  REWARD  95 %", "logged ", "replay ", "ips ", "snips ", "dr ",
		"warning: 40 decisions are few",
	} {
		if !strings.Contains(out, want) {
			t.Errorf("got output\n%s\nwant %q in it", out, want)
		}
	}
	value := func(args string) float64 {
		code, out, errs := command(t, args+" --estimator snips --json")
		var e struct {
			Policy struct{ Version int }
			Report struct {
				Estimates []struct {
					Estimator string
					Value     *float64
				}
			}
		}
		if err := json.Unmarshal([]byte(out), &e); code != exitOK || err != nil || len(e.Report.Estimates) != 2 || e.Report.Estimates[1].Value == nil {
			t.Fatalf("%s: %v, %s %s", args, err, out, errs)
		}
		return *e.Report.Estimates[1].Value
	}
	good, bad := value(evaluateLog), value(evaluateLog+" --export-version 2")
	if !(good > bad+0.2) {
		t.Errorf("the third version earns %v, the second %v; want it much better", good, bad)
	}
	if got := value(evaluateLog + " --reward accept=10"); got < 9*good || got > 11*good {
		t.Errorf("with a reward of ten %v, want ten times %v", got, good)
	}
	// The model need not come from a file.
	f := newFake(t)
	code, _, errs = command(t, "evaluate --log testdata/decisions.ndjson --model challenger@3 --key prk_test --url "+f.URL)
	if code == exitOK || !strings.Contains(errs, "challenger") {
		t.Errorf("a model that the engine does not have: %d, %s", code, errs)
	}
}

func TestEvaluateRefuses(t *testing.T) {
	clearEnvironment(t)
	f := newFake(t)
	for args, want := range map[string]string{
		"evaluate --log testdata/decisions.ndjson":                       "--model",
		evaluateLog + " --export-version 7":                              "it has those of: 2",
		evaluateLog + " --reward accept=much":                            "--reward: the reward of accept",
		evaluateLog + " --family other":                                  "the log has no decisions to evaluate on",
		evaluateLog + " --estimator magic":                               "must be one of",
		evaluateLog + " --since yesterday":                               "yesterday",
		"evaluate --log testdata/none --export testdata/model.json":      "does not score without its engine",
		"evaluate --log testdata/none --export testdata/challenger.json": "testdata/none",
		"evaluate --log testdata --model cards@x --key k --url " + f.URL: "a version from 1 on",
	} {
		if code, _, errs := command(t, args); code == exitOK || !strings.Contains(errs, want) {
			t.Errorf("%s: exit code %d, %q, want %q", args, code, errs, want)
		}
	}
}

func TestEvaluateWarnsOfTheModel(t *testing.T) {
	clearEnvironment(t)
	export, err := os.ReadFile("testdata/challenger.json")
	if err != nil {
		t.Fatal(err)
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, export); err != nil {
		t.Fatal(err)
	}
	// f evaluates the challenger with texts of its export replaced. The log is of March 14.
	f := func(name, flags, want string, replacements ...string) {
		t.Helper()
		path := filepath.Join(t.TempDir(), "model.json")
		if err := os.WriteFile(path, []byte(strings.NewReplacer(replacements...).Replace(compact.String())), 0o600); err != nil {
			t.Fatal(err)
		}
		code, out, errs := command(t, "evaluate --log testdata/decisions.ndjson --estimator snips --export "+path+" "+flags)
		_, got, _ := strings.Cut(out, "the effective sample")
		if code != exitOK || !strings.Contains(got, want) || want == "" && strings.Contains(got, "warning") {
			t.Errorf("%s: got\n%s%s\nwant the warning %q", name, out, errs, want)
		}
	}
	f("nothing to doubt", "", "")
	f("a version from before", "--export-version 2", "", "2026-03-01", "2026-04-01")
	f("the offer is an input", "", "", "fit=a/gold", "offer.id=a")
	f("inputs that the log lacks", "", "no decision of the log has these inputs of challenger: income, product.",
		`"fit=a/gold":1`, `"product=a":1,"income":1,"segment=gold":1`)
	f("an older version from later", "--export-version 2", "version 2 of challenger was made at 2026-04-01", "2026-02-01", "2026-04-01")
	f("a state that may be replaced", "", "challenger was changed at 2026-04-01", `"updatedAt":"2026-03-01`, `"updatedAt":"2026-04-01`)
	f("a stored version is not replaced", "--export-version 2", "", `"updatedAt":"2026-03-01`, `"updatedAt":"2026-04-01`)
	imported := []string{`"version":3`, `"version":1`, `"2026-03-01T00:00:00.000Z","createdAt"`, `null,"createdAt"`}
	f("imported before", "", "", imported...)
	f("imported later", "", "version 1 of challenger was made at 2026-04-01", append(imported, "2026-01-01", "2026-04-01")...)
}

func TestEvaluateWarnsOfAMistypedReward(t *testing.T) {
	clearEnvironment(t)
	for _, flags := range []string{" --reward acept=1", " --reward accept=1 --reward acept=2"} {
		_, out, _ := command(t, evaluateLog+" --estimator snips"+flags)
		if !strings.Contains(out, "--reward names acept, but the outcomes of these decisions are: accept") || strings.Contains(out, "decisionId") {
			t.Errorf("%s: got\n%s\nwant a warning of acept, and none of the decisionId", flags, out)
		}
	}
}

func TestEvaluateWarnsOfAnInputThatSomeDecisionsLack(t *testing.T) {
	clearEnvironment(t)
	log, err := os.ReadFile("testdata/decisions.ndjson")
	if err != nil {
		t.Fatal(err)
	}
	export, err := os.ReadFile("testdata/challenger.json")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for lacking, want := range map[int]bool{0: false, 3: false, 10: true} {
		for name, data := range map[string][]byte{
			"log.ndjson": bytes.Replace(log, []byte(`"segment"`), []byte(`"other"`), lacking),
			"model.json": bytes.ReplaceAll(export, []byte("fit=a/gold"), []byte("segment=gold")),
		} {
			if err := os.WriteFile(filepath.Join(dir, name), data, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		_, out, errs := command(t, "evaluate --estimator snips --log "+dir+"/log.ndjson --export "+dir+"/model.json")
		if strings.Contains(out, "some decisions lack") != want || want && !strings.Contains(out, "segment (25 %)") {
			t.Errorf("%d of 40 without the input: got\n%s%s\nwant a warning: %t", lacking, out, errs, want)
		}
	}
}
