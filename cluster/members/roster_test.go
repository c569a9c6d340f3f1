package members

import (
	"testing"
)

func FuzzRecord(f *testing.F) {
	f.Add(EncodeRecord("n1", Incarnation{1}))
	f.Add([]byte("\x01\x80\x000123456789abcdef")) // a length with more bytes than it needs
	f.Fuzz(func(t *testing.T, b []byte) {
		id, i, err := DecodeRecord(string(b))
		if err != nil {
			return
		}
		if id2, i2, err := DecodeRecord(string(EncodeRecord(id, i))); id2 != id || i2 != i || err != nil {
			t.Errorf("%x is %q, %v, and written again %q, %v, %v", b, id, i, id2, i2, err)
		}
	})
}
