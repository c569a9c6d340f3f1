package app

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestACommentIsNoSecret(t *testing.T) {
	file := filepath.Join(t.TempDir(), "key")
	for content, want := range map[string][]string{"# Ansible managed: do not edit\nnew\n #old\n": {"new"}, "# only a comment\n": nil} {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := ReadSecrets("key", "", file); !slices.Equal(got, want) || (err != nil) != (want == nil) {
			t.Errorf("%q: got %q, %v", content, got, err)
		}
	}
	if got, _ := ReadSecrets("key", "#random", ""); len(got) != 1 {
		t.Errorf("a variable: got %q", got)
	}
}
