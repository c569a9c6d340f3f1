package encode

import "github.com/praetor-engine/praetor/internal/decision"

// AppendUnknown is learn.InputView's method for a view with n inputs that ascend by name.
// knows reports whether input k can use a value.
func AppendUnknown(dst []string, row decision.Row, n int, name func(k int) string, knows func(k int, v *decision.Field) bool) []string {
	for k := 0; k < n && len(row) > 0; k++ {
		input := name(k)
		for len(row) > 0 && decision.Before(row[0].Name, input) {
			row = row[1:]
		}
		for ; len(row) > 0 && row[0].Name == input; row = row[1:] {
			if !knows(k, &row[0]) {
				dst = append(dst, input)
				break
			}
		}
	}
	return dst
}
