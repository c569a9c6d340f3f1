package pending

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

func smallStore() *Store { return New(Options{Node: "n1", Bytes: 4 << 20, TenantBytes: 4 << 20}) }

func storeOfOne() (*Store, *Decision) {
	s := smallStore()
	d := newDecision(s, 1_700_000_000_000, rand.New(rand.NewPCG(1, 2)))
	s.Remember(d)
	return s, d
}

func allOf(s *Store) (b []byte) {
	for part := range Parts {
		b = s.AppendTenant(b, "t1", part, nil)
	}
	return b
}

func wantReadable(t *testing.T, s *Store) {
	t.Helper()
	if _, err := ReadMoved(string(allOf(s)), 1, "t1"); err != nil {
		t.Errorf("the decisions that were taken cannot be read: %v", err)
	}
}

func FuzzFile(f *testing.F) {
	s, _ := storeOfOne()
	var file bytes.Buffer
	if err := s.write(&file); err != nil {
		f.Fatal(err)
	}
	f.Add(file.Bytes())
	f.Fuzz(func(t *testing.T, file []byte) {
		s := smallStore()
		_ = s.read(bytes.NewReader(file)) // what comes before a damage is taken
		wantReadable(t, s)
	})
}

func FuzzReadMoved(f *testing.F) {
	s, _ := storeOfOne()
	f.Add(string(allOf(s)))
	f.Fuzz(func(t *testing.T, form string) {
		if all, err := ReadMoved(form, 1, "t1"); err == nil {
			s := smallStore()
			s.Take(all)
			wantReadable(t, s)
		}
	})
}

func FuzzQuestionAndAnswer(f *testing.F) {
	s, d := storeOfOne()
	question := string(AppendQuestions(nil, 1, "t1", []Question{{ID: d.ID}}))
	answer, err := s.Answer(question)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(question, string(answer))
	f.Fuzz(func(_ *testing.T, question, answer string) {
		_, _ = s.Answer(question)
		_, _ = ReadAnswer(answer, 1)
	})
}
