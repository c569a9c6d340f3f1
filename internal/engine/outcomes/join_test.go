package outcomes

import (
	"slices"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/pending"
)

func TestAQuestionIsBoundedInBytes(t *testing.T) {
	q := &search{Question: pending.Question{ID: "d", Families: slices.Repeat([]string{strings.Repeat("f", 255)}, 100)}}
	if got := len(firstPage(slices.Repeat([]*search{q}, 250))); got != 2 {
		t.Errorf("got a page of %d decisions with 25 KiB each, want 2", got)
	}
}
