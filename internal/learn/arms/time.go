package arms

import (
	"time"

	"github.com/praetor-engine/praetor/internal/learn/encode"
)

// timeLayout is the API's: RFC 3339, UTC, milliseconds.
const timeLayout = "2006-01-02T15:04:05.000Z"

// ValidTime reports whether a time in Unix milliseconds can be written: the API's
// years have four digits.
func ValidTime(at int64) bool {
	year := time.UnixMilli(at).UTC().Year()
	return 0 <= year && year <= 9999
}

// FormatTime returns a time in Unix milliseconds as the API writes it, empty for 0,
// which is no time.
func FormatTime(at int64) string {
	if at == 0 {
		return ""
	}
	return time.UnixMilli(at).UTC().Format(timeLayout)
}

// ReadTime reads a key, a time as FormatTime writes it, 0 when it is missing.
func ReadTime(o encode.Object, key string) int64 {
	const longest = 40
	text := o.Text(key, "", longest)
	if text == "" {
		return 0
	}
	at, err := time.Parse(time.RFC3339, text)
	if err != nil || !ValidTime(at.UnixMilli()) {
		o.Fail(key, "must be a time such as %s, got %.60q", timeLayout, text)
		return 0
	}
	return at.UnixMilli()
}
