package app

import "testing"

func TestSizesHaveUnits(t *testing.T) {
	for text, want := range map[string]Size{"0": 0, "268435456": 256 << 20, "512MiB": 512 << 20, "512Mi": 512 << 20, "1.5GiB": 3 << 29, "2 GB": 2e9} {
		if got := defaults(t, "--max-memory", text).MaxMemory; got != want {
			t.Errorf("%s: got %d, want %d", text, got, want)
		}
	}
	for _, text := range []string{"", "-1", "1,5GiB", "2 apples", "9EiB", "GiB"} {
		var got Size
		if err := got.UnmarshalText([]byte(text)); err == nil {
			t.Errorf("%q: got %d, want an error", text, got)
		}
	}
}
