package intern

import (
	"strconv"
	"testing"
	"unsafe"
)

func TestClone(t *testing.T) {
	for i := range 5000 { // more than it remembers
		s := "offer-" + strconv.Itoa(i)
		a, b := Clone(s), Clone(s)
		if a != s || unsafe.StringData(a) == unsafe.StringData(s) || unsafe.StringData(a) != unsafe.StringData(b) {
			t.Fatalf("got %q and %q, want one copy of %q", a, b, s)
		}
	}
}
