package core

import "testing"

func FuzzCursors(f *testing.F) {
	f.Add(FormatCursor(7))
	f.Add(formatNameCursor("gold"))
	f.Fuzz(func(t *testing.T, s string) {
		if n, err := ParseCursor(s); err == nil && s != "" {
			if again, err := ParseCursor(FormatCursor(n)); again != n || err != nil {
				t.Errorf("%q is %d, and written again %d, %v", s, n, again, err)
			}
		}
		if name, err := parseNameCursor(s); err == nil && s != "" {
			if again, err := parseNameCursor(formatNameCursor(name)); again != name || err != nil {
				t.Errorf("%q is %q, and written again %q, %v", s, name, again, err)
			}
		}
	})
}
