package datadir

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"testing"
)

func FuzzIdentity(f *testing.F) {
	f.Add([]byte(`{"format":1,"node_id":"n1","incarnation":"000102030405060708090a0b0c0d0e0f","cluster":"000102030405060708090a0b0c0d0e0f"}`))
	f.Fuzz(func(_ *testing.T, file []byte) {
		if id, err := decodeIdentity(IdentityName, file); err == nil {
			_, _ = id.owner(IdentityName)
		}
	})
}

func FuzzMembership(f *testing.F) {
	f.Add([]byte(`{"index":3,"servers":[{"id":"n1","address":"a:1","voter":true},{"id":"n2"}]}`))
	f.Fuzz(func(t *testing.T, form []byte) {
		want, index, err := decodeMembership(form)
		if err != nil {
			return
		}
		if form, err = encodeMembership(want, index); err != nil {
			t.Fatal(err)
		}
		if got, _, err := decodeMembership(form); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %v, %v, want %v", got, err, want)
		}
	})
}

func FuzzHighWater(f *testing.F) {
	f.Add(encodeHighWater(0))
	f.Add(encodeHighWater(1 << 63))
	dir := f.TempDir()
	f.Fuzz(func(t *testing.T, b []byte) {
		if err := os.WriteFile(filepath.Join(dir, HighWaterName), b, 0o600); err != nil {
			t.Fatal(err)
		}
		if h, err := openHighWater(dir); err == nil && !bytes.Equal(encodeHighWater(h.Index()), b) {
			t.Errorf("%q was read as %d", b, h.Index())
		}
	})
}
