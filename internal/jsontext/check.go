package jsontext

import (
	"fmt"
	"unicode/utf8"
)

// maxDepth is how deep arrays and objects may nest in a request. The API's own
// shapes need 6; tree ensembles as modelState need their depth (LightGBM's
// default is unlimited, in practice below 64) times two.
const maxDepth = 128

// syntaxError says where and why a body is not acceptable JSON.
type syntaxError struct {
	offset int
	msg    string
}

// Error says the offset in bytes and the reason.
func (e *syntaxError) Error() string { return fmt.Sprintf("at byte %d: %s", e.offset, e.msg) }

// Check reports whether b is exactly one JSON value (RFC 8259) in valid
// UTF-8, nested at most maxDepth deep, without escapes of lone surrogates. It
// accepts nothing that encoding/json.Valid rejects. One pass, no allocation
// unless there is an error.
func Check(b []byte) error {
	i, problem := checkValue(b, skipSpace(b, 0), 0)
	if problem == "" {
		if i = skipSpace(b, i); i == len(b) {
			return nil
		}
		problem = "data after the end of the value"
	}
	return &syntaxError{offset: i, msg: problem}
}

// Blank reports whether b is empty or white space.
func Blank(b []byte) bool { return skipSpace(b, 0) == len(b) }

// The functions below begin at b[i] and return where they ended: after what they checked, or at
// its problem. The offset is passed along and is no field of a struct, so it stays in a register.

func skipSpace(b []byte, i int) int {
	for i < len(b) && b[i] <= ' ' && (b[i] == ' ' || b[i] == '\n' || b[i] == '\t' || b[i] == '\r') {
		i++
	}
	return i
}

func skipDigits(b []byte, i int) int {
	for i < len(b) && b[i]-'0' <= 9 {
		i++
	}
	return i
}

// plain are the bytes that stand for themselves in a string: ASCII without quotes,
// backslashes and control characters.
var plain = func() (t [256]bool) {
	for ch := ' '; ch < 0x7f; ch++ {
		t[ch] = ch != '"' && ch != '\\'
	}
	return t
}()

func skipPlain[T string | []byte](b T, i int) int {
	for uint(i) < uint(len(b)) && plain[b[i]] { // unsigned: no second check of the bounds
		i++
	}
	return i
}

// checkValue checks a value that is inside of depth arrays and objects.
func checkValue(b []byte, i, depth int) (end int, problem string) {
	if i == len(b) {
		return i, "the input ends where a value was expected"
	}
	switch ch := b[i]; {
	case ch == '"':
		return checkText(b, i)
	case ch-'0' <= 9 || ch == '-':
		return checkNumber(b, i)
	case ch == '{':
		return checkElements(b, i, depth, '}')
	case ch == '[':
		return checkElements(b, i, depth, ']')
	case hasWord(b[i:], "true"), hasWord(b[i:], "null"):
		return i + 4, ""
	case hasWord(b[i:], "false"):
		return i + 5, ""
	case ch == 't' || ch == 'f' || ch == 'n':
		return i, "not a JSON value"
	case i == 0 && hasWord(b, "\ufeff"):
		return i, "there is a byte order mark; send UTF-8 without one"
	}
	return i, "a value was expected"
}

func hasWord(b []byte, word string) bool { return len(b) >= len(word) && string(b[:len(word)]) == word }

// checkElements checks an array or an object from its opening bracket.
func checkElements(b []byte, i, depth int, closing byte) (end int, problem string) {
	if depth == maxDepth {
		return i, fmt.Sprintf("nested deeper than %d levels", maxDepth)
	}
	i++
	for first := true; ; first = false {
		switch i = skipSpace(b, i); {
		case i == len(b):
			return i, "the input ends inside an array or object"
		case b[i] == closing:
			return i + 1, ""
		case first:
		case b[i] == ',':
			i = skipSpace(b, i+1)
		default:
			return i, "a comma or the closing bracket was expected"
		}
		if closing == '}' {
			if i == len(b) || b[i] != '"' {
				return i, "a field's name in double quotes was expected"
			}
			if i, problem = checkText(b, i); problem != "" {
				return i, problem
			}
			if i = skipSpace(b, i); i == len(b) || b[i] != ':' {
				return i, "a colon after the field's name was expected"
			}
			i = skipSpace(b, i+1)
		}
		if i, problem = checkValue(b, i, depth+1); problem != "" {
			return i, problem
		}
	}
}

func checkNumber(b []byte, i int) (end int, problem string) {
	if b[i] == '-' {
		i++
	}
	if end = skipDigits(b, i); end == i {
		return i, "a digit was expected"
	}
	if b[i] == '0' && end > i+1 {
		return i + 1, "a number must not start with 0"
	}
	if i = end + 1; end < len(b) && b[end] == '.' {
		if end = skipDigits(b, i); end == i {
			return i, "a digit after the decimal point was expected"
		}
	}
	if i = end + 1; end < len(b) && (b[end] == 'e' || b[end] == 'E') {
		if i < len(b) && (b[i] == '+' || b[i] == '-') {
			i++
		}
		if end = skipDigits(b, i); end == i {
			return i, "a digit in the exponent was expected"
		}
	}
	return end, ""
}

// checkText checks a string from its opening quote.
func checkText(b []byte, i int) (end int, problem string) {
	for n := 1; ; {
		switch i = skipPlain(b, i+n); {
		case i == len(b):
			return i, "the input ends inside a string"
		case b[i] == '"':
			return i + 1, ""
		case b[i] == '\\':
			if n = escape(b[i:]); n == 0 {
				return i, "not a valid escape in a string"
			}
		case b[i] < ' ':
			return i, "a control character in a string must be escaped"
		default:
			var r rune
			if r, n = utf8.DecodeRune(b[i:]); r == utf8.RuneError && n == 1 {
				return i, "a string is not valid UTF-8"
			}
		}
	}
}

// escape returns the length of the escape sequence that b starts with, 0 when
// it is not a valid one. A pair of surrogates is one sequence.
func escape(b []byte) int {
	if len(b) < 2 {
		return 0
	}
	switch b[1] {
	case '"', '\\', '/', 'b', 'f', 'n', 'r', 't':
		return 2
	case 'u':
		r, ok := hex4(b[2:])
		switch {
		case !ok || (r >= 0xdc00 && r < 0xe000):
			return 0
		case r < 0xd800 || r >= 0xe000:
			return 6
		}
		if len(b) < 12 || b[6] != '\\' || b[7] != 'u' {
			return 0
		}
		low, ok := hex4(b[8:])
		if !ok || low < 0xdc00 || low >= 0xe000 {
			return 0
		}
		return 12
	}
	return 0
}

// hex4 reads four hexadecimal digits.
func hex4(b []byte) (r rune, ok bool) {
	if len(b) < 4 {
		return 0, false
	}
	for _, ch := range b[:4] {
		switch {
		case ch-'0' <= 9:
			r = r<<4 | rune(ch-'0')
		case ch|0x20 >= 'a' && ch|0x20 <= 'f':
			r = r<<4 | rune(ch|0x20-'a'+10)
		default:
			return 0, false
		}
	}
	return r, true
}
