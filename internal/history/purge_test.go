package history

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/summaries"
)

// checkpointed returns a checkpoint, which has the live tables, and its capture.
func checkpointed(t *testing.T, s *Store) (string, *bytes.Buffer) {
	t.Helper()
	c, err := s.Capture()
	if err != nil {
		t.Fatal(err)
	}
	defer c.Release()
	dir, form := filepath.Join(t.TempDir(), "checkpoint"), &bytes.Buffer{}
	if err := errors.Join(c.Checkpoint(dir), c.Encode(form)); err != nil {
		t.Fatal(err)
	}
	return dir, form
}

func filesHave(dir, text string) bool {
	paths, _ := filepath.Glob(filepath.Join(dir, "*"))
	for _, path := range paths {
		if content, _ := os.ReadFile(path); bytes.Contains(content, []byte(text)) {
			return true
		}
	}
	return false
}

func TestPurgeRemovesErasedRowsFromTheFiles(t *testing.T) {
	const id, mail = "VICTIMq8zXw", "Zq7.Kx9@Wv3" // compression finds nothing to shorten
	for _, kind := range []string{"uncount", "undo", "drop"} {
		for _, restart := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/restart=%v", kind, restart), func(t *testing.T) {
				opts := testOptions()
				opts.fs, opts.CustomersInMemory = nil, summaries.Shards
				s := openStore(t, opts)
				victim := record(1, id, "o", decision.Positive, 1)
				victim.outcome.ImportID, victim.outcome.Attributes = "july", decision.Row{{Name: "mail", Kind: decision.Text, Text: mail}}
				ops := []op{victim}
				for i := range 1000 {
					ops = append(ops, record(1, fmt.Sprint("c", i), "o", decision.Positive, 2))
				}
				apply(t, s, 1, entry{at: 1, ops: ops})
				check := func(want bool, erasures int) {
					t.Helper()
					swept(s)
					dir, form := checkpointed(t, s)
					got := [...]bool{filesHave(dir, id), filesHave(dir, mail), filesHave(filepath.Join(dir, customersDir), id)}
					if st, _ := s.Stats(); st.Erasures != erasures || erasures == 0 && got != [...]bool{want, want, want} {
						t.Fatalf("id, attribute and summary in the files: %v, with %d erasures, want %v with %d", got, st.Erasures, want, erasures)
					}
					if restart {
						s = openStore(t, opts)
						if err := s.Restore(dir, form); err != nil {
							t.Fatal(err)
						}
						swept(s)
					}
				}
				check(true, 0)
				victim.kind = kind
				apply(t, s, 2, entry{at: 2, ops: []op{victim}})
				check(true, 1)
				before := digest(t, s)
				if err := s.image.Load().sweep.purge(t.Context()); err != nil {
					t.Fatal(err)
				}
				check(false, 0)
				if got := digest(t, s); got != before {
					t.Errorf("the digest is %s, want %s", got, before)
				}
			})
		}
	}
}
