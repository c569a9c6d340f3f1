package decisionlog

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"
)

func TestParquetWithAndWithoutCategories(t *testing.T) {
	type candidate struct {
		OfferID  string  `parquet:"offerId,dict"`
		Features string  `parquet:"features,optional"`
		Score    float64 `parquet:"score"`
	}
	type older struct {
		Type       string      `parquet:"type"`
		DecisionID string      `parquet:"decisionId"`
		Candidates []candidate `parquet:"candidates,list"`
	}
	dir := t.TempDir()
	paths := []string{filepath.Join(dir, "1.parquet"), filepath.Join(dir, "2.parquet")}
	old := older{TypeDecision, "1", []candidate{{"a", "", 1}, {"b", `{"x":1}`, 2}, {"c", "", 3}}}
	if err := parquet.WriteFile(paths[0], []older{old, {TypeOutcome, "1", nil}, old}); err != nil {
		t.Fatal(err)
	}
	row := rowOf(&Record{Type: TypeDecision, DecisionID: "2", ChannelID: "web:", Candidates: []CandidateRecord{{OfferID: "a", CategoryID: "/cards"}}})
	if err := parquet.WriteFile(paths[1], []parquetRow{row}); err != nil {
		t.Fatal(err)
	}
	got := ""
	_, err := ReadAll(t.Context(), paths, func(r *Record) error {
		got += r.ChannelID
		for _, c := range r.Candidates {
			got += c.OfferID + c.CategoryID
		}
		got += ";"
		return nil
	})
	if want := "abc;;abc;web:a/cards;"; got != want || err != nil {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}

func TestAFileOfTheLakeIsRefused(t *testing.T) {
	type row struct {
		DecisionID string `parquet:"decisionId"`
	}
	path := filepath.Join(t.TempDir(), "lake.parquet")
	if err := parquet.WriteFile(path, []row{{"d1"}}); err != nil {
		t.Fatal(err)
	}
	_, err := ReadAll(t.Context(), []string{path}, func(*Record) error { return nil })
	if err == nil || !strings.Contains(err.Error(), "lake") || !strings.Contains(err.Error(), "no column type") {
		t.Errorf("got %v, want an error that names the column and the lake", err)
	}
}

// Without a contact the time is null, not 1970. Older builds write 0, and both read the other's files.
func TestParquetWithoutAContact(t *testing.T) {
	type required struct {
		LastContactAt int64 `parquet:"lastContactAt,timestamp(millisecond)"`
	}
	type older struct {
		Type       string     `parquet:"type"`
		DecisionID string     `parquet:"decisionId"`
		Candidates []required `parquet:"candidates,list"`
	}
	type nullable struct {
		Candidates []struct {
			LastContactAt *int64 `parquet:"lastContactAt,optional,timestamp(millisecond)"`
		} `parquet:"candidates,list"`
	}
	old := []older{{TypeDecision, "1", []required{{0}, {7}, {0}}}, {TypeOutcome, "1", []required{}}, {TypeDecision, "2", []required{{9}}}}
	oldPath, path := filepath.Join(t.TempDir(), "old.parquet"), filepath.Join(t.TempDir(), "new.parquet")
	if err := parquet.WriteFile(oldPath, old); err != nil {
		t.Fatal(err)
	}
	rows, err := parquet.ReadFile[parquetRow](oldPath)
	if err != nil {
		t.Fatal(err)
	}
	if err := parquet.WriteFile(path, rows); err != nil {
		t.Fatal(err)
	}
	if got, err := parquet.ReadFile[older](path); err != nil || !reflect.DeepEqual(got, old) {
		t.Errorf("an older build reads %v, %v; want %v", got, err, old)
	}
	got, err := parquet.ReadFile[nullable](path)
	if err != nil {
		t.Fatal(err)
	}
	if c := got[0].Candidates; c[0].LastContactAt != nil || c[1].LastContactAt == nil {
		t.Errorf("last contacts %v, want null, then a time", c)
	}
}

func TestLargeRowsMakeShortGroups(t *testing.T) {
	var r Record
	if err := json.Unmarshal([]byte(`{"features":{"a":"`+strings.Repeat("x", groupBytes/8)+`"}}`), &r); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	w := newParquetWriter(&out)
	for range 20 {
		if err := w.add(&r); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	file, err := parquet.OpenFile(bytes.NewReader(out.Bytes()), int64(out.Len()))
	if err != nil {
		t.Fatal(err)
	}
	if groups := len(file.RowGroups()); groups != 3 || file.NumRows() != 20 {
		t.Errorf("got %d rows in %d groups, want 20 in 3", file.NumRows(), groups)
	}
}
