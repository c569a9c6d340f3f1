package importing

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
)

// Only separators are dropped, no two pieces have one key, and a pipe gives the keys that a file does.
func FuzzPieces(f *testing.F) {
	for _, seed := range []string{"{}\n{}\n", "\ufeff{\"a\":\"}\\\"\"}{}\r{},\u00a0x,y\r\n\n[{}]", "{\"a\":\n1}"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		cut := func(in io.Reader) (all []string) {
			p, err := newPieces(in)
			if err != nil {
				t.Skip()
			}
			rest, keys := file, map[string]bool{}
			for p.Scan() {
				rest = bytes.TrimLeftFunc(rest, separator)
				if !bytes.HasPrefix(rest, p.Bytes()) || keys[p.at.key()] {
					t.Fatalf("%s is %q, want a new key and the beginning of %q", p.at, p.Bytes(), rest)
				}
				rest, keys[p.at.key()] = rest[len(p.Bytes()):], true
				all = append(all, fmt.Sprint(p.at.key(), " ", p.Text()))
				_, _ = decode(p.Bytes()) // must not panic
			}
			if left := strings.TrimLeftFunc(string(rest), separator); p.Err() == nil && left != "" {
				t.Fatalf("%q is dropped", left)
			}
			return all
		}
		if whole, slow := cut(bytes.NewReader(file)), cut(iotest.OneByteReader(bytes.NewReader(file))); !slices.Equal(whole, slow) {
			t.Errorf("byte by byte the pieces are %q, want %q", slow, whole)
		}
	})
}
