package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/api"
)

// imported imports a file. It returns what arrived, as customer@end of the key, and what the command says.
func imported(t *testing.T, content string) (sent []string, code int, says string) {
	t.Helper()
	clearEnvironment(t)
	engine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			fmt.Fprint(w, `{"repeatable":true}`)
			return
		}
		var body struct{ Outcomes []api.Outcome }
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
			t.Error(err)
		}
		for _, o := range body.Outcomes {
			sent = append(sent, o.CustomerID+"@"+o.IdempotencyKey[strings.LastIndex(o.IdempotencyKey, ":")+1:])
		}
		fmt.Fprintf(w, `{"succeeded":%d}`, len(body.Outcomes))
	}))
	file := filepath.Join(t.TempDir(), "july.json")
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	code, out, errs := command(t, "outcomes import --import-id july "+file+" --key prk_test --url "+engine.URL)
	engine.Close()
	return sent, code, out + errs
}

func TestAnImportReadsEveryOutcomeOrSaysWhyNot(t *testing.T) {
	const a, b, c = `{"customerId":"a"}`, `{"customerId":"b"}`, `{"customerId":"c"}`
	for name, tc := range map[string]struct{ file, sent, refusal string }{
		"lines":               {"\ufeff" + a + "\r\n\r\n " + b + ",\n" + c, "a@1 b@3 c@4", ""},
		"no final newline":    {a + "\n" + b + "\ufeff" + c + "\n" + a, "a@1 b@2 c@2.2 a@3", ""},
		"CR":                  {a + "\r" + b + "\r" + c + "\r", "a@1 b@1.2 c@1.3", ""},
		"braces in a text":    {`{"customerId":"}\"{\\","context":{"x":{}}}` + b, `}"{\@1 b@1.2`, ""},
		"text after":          {a + " and more\n" + b, "a@1 b@2", "line 1, outcome 2: is not a JSON object"},
		"cut off":             {`{"customerId":"a` + "\n" + b, "b@2", "line 1: the object does not end on its line"},
		"Windows-1251":        {a + "\n{\"customerId\":\"\xc2\xea\"}", "a@1", "line 2: is not UTF-8; convert the file"},
		"a replacement, sent": {"{\"customerId\":\"\ufffd\"}", "\ufffd@1", ""},
		"a numeric id":        {`{"customerId":7}`, "", "line 1: customerId: must be a text in quotes, got a JSON number"},
		"a value as text":     {`{"conversionValue":"7"}`, "", "conversionValue: must be a number, got a JSON string"},
		"a flat row":          {`{"customerId":"a","age":40}`, "", `unknown field "age"; what is known of the customer belongs in "attributes"`},
		"CSV":                 {"customerId,outcome\na,accept\n", "", "CSV"},
		"an array":            {"[" + a + "," + b + "]", "", "jq -c '.[]'"},
		"an export":           {`{"interactionId":"int_1","customerId":"a"}`, "", "outcomes export"},
		"UTF-16":              {"\xff\xfe{\x00}\x00", "", "UTF-16"},
		"UTF-16 without mark": {"{\x00\"\x00", "", "UTF-16"},
		"gzip":                {"\x1f\x8b\x08\x00", "", "gzip"},
		"too long":            {a + "\n{" + strings.Repeat(" ", 1<<20), "a@1", "line 2: "},
	} {
		sent, code, says := imported(t, tc.file)
		if got := strings.Join(sent, " "); got != tc.sent || (code == exitOK) != (tc.refusal == "") || !strings.Contains(says, tc.refusal) {
			t.Errorf("%s: got %q, exit code %d, %q, want %q and %q", name, got, code, says, tc.sent, tc.refusal)
		}
	}
	if sent, code, says := imported(t, strings.Repeat(a+strings.Repeat(" ", 2000)+"\r", 600)); len(sent) != 600 || code != exitOK {
		t.Errorf("a line of over 1 MiB: got %d outcomes, %q, want 600", len(sent), says)
	}
}
