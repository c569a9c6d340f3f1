package app

import (
	"fmt"
	"math"
	"strings"

	"github.com/dustin/go-humanize"
)

// Size is a setting in bytes. It may have a unit: 2GiB, 512Mi, 64MB.
type Size int64

// UnmarshalText reads a size from a flag or a variable.
func (s *Size) UnmarshalText(text []byte) error {
	n, err := humanize.ParseBytes(string(text))
	if err != nil || n > math.MaxInt64 || strings.Contains(string(text), ",") { // the library reads 1,5 as 15
		return fmt.Errorf("must be a number of bytes, or a size such as 512MiB or 1.5GiB, got %q", text)
	}
	*s = Size(n)
	return nil
}
