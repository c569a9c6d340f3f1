package jsontext

import (
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
	"unsafe"
)

// Cursor walks over JSON that Check has accepted; that is why it never
// meets a syntax error. The strings it returns share memory with the input or,
// where they had escapes, with the cursor's own buffer: they are valid until
// the input is overwritten or the cursor is reset.
type Cursor struct {
	b       []byte
	i       int
	unquote []byte // text of the strings that had escapes
}

// Reset points the cursor at the start of b, which must be valid.
func (c *Cursor) Reset(b []byte) {
	c.b, c.unquote = b, c.unquote[:0]
	c.Seek(0)
}

// separates has the bytes between values.
var separates = [256]bool{' ': true, '\t': true, '\n': true, '\r': true, ',': true, ':': true}

// Seek moves to the first value or closing bracket from an offset on. The cursor is always
// at one of these, or at the end.
func (c *Cursor) Seek(i int) {
	for b := c.b; uint(i) < uint(len(b)) && separates[b[i]]; {
		i++
	}
	c.i = i
}

// Offset returns where the next value starts.
func (c *Cursor) Offset() int { return c.i }

// Since returns the values that were consumed from an offset on.
func (c *Cursor) Since(offset int) []byte {
	end := c.i
	for separates[c.b[end-1]] {
		end--
	}
	return c.b[offset:end]
}

// TextBytes returns how much memory the cursor has for strings.
func (c *Cursor) TextBytes() int { return cap(c.unquote) }

// DropTexts uses the memory of the texts so far again. They are not valid any more.
func (c *Cursor) DropTexts() { c.unquote = c.unquote[:0] }

// Kind returns the first byte of the next value, which says its type, without consuming it.
func (c *Cursor) Kind() byte { return c.b[c.i] }

// Open consumes the opening bracket of an array or object.
func (c *Cursor) Open() { c.Seek(c.i + 1) }

// More reports whether the current array or object has another element;
// otherwise it consumes the closing bracket.
func (c *Cursor) More() bool {
	if ch := c.Kind(); ch == '}' || ch == ']' {
		c.Seek(c.i + 1)
		return false
	}
	return true
}

// Text consumes a string.
func (c *Cursor) Text() string {
	b, start := c.b, c.i+1
	for i := start; ; i++ {
		switch i = skipPlain(b, i); b[i] {
		case '"':
			c.Seek(i + 1)
			return alias(b[start:i])
		case '\\':
			return c.escaped(start, i)
		}
	}
}

// escaped consumes a string that starts at start and has its first escape at i.
func (c *Cursor) escaped(start, i int) string {
	out := len(c.unquote)
	c.unquote = append(c.unquote, c.b[start:i]...)
	for {
		switch ch := c.b[i]; ch {
		case '"':
			c.Seek(i + 1)
			return alias(c.unquote[out:])
		case '\\':
			i += c.appendEscape(c.b[i:])
		default:
			c.unquote = append(c.unquote, ch)
			i++
		}
	}
}

// appendEscape appends what the escape sequence at the start of b stands for and
// returns its length.
func (c *Cursor) appendEscape(b []byte) int {
	switch b[1] {
	case 'b':
		c.unquote = append(c.unquote, '\b')
	case 'f':
		c.unquote = append(c.unquote, '\f')
	case 'n':
		c.unquote = append(c.unquote, '\n')
	case 'r':
		c.unquote = append(c.unquote, '\r')
	case 't':
		c.unquote = append(c.unquote, '\t')
	case 'u':
		r, _ := hex4(b[2:])
		if !utf16.IsSurrogate(r) {
			c.unquote = utf8.AppendRune(c.unquote, r)
			return 6
		}
		low, _ := hex4(b[8:])
		c.unquote = utf8.AppendRune(c.unquote, utf16.DecodeRune(r, low))
		return 12
	default: // quote, backslash, slash
		c.unquote = append(c.unquote, b[1])
	}
	return 2
}

// Number consumes a number; ok is false when it is beyond a float64.
func (c *Cursor) Number() (v float64, ok bool) {
	if v, n := shortNumber(c.b[c.i:]); n > 0 {
		c.Seek(c.i + n)
		return v, true
	}
	v, err := strconv.ParseFloat(alias(c.Skip()), 64)
	return v, err == nil
}

// powers are those of ten that shortNumber divides by.
var powers = [...]float64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14}

// shortNumber reads the n bytes of a number of at most 15 digits without an exponent, which most
// are; n is 0 for others. Its digits and the power of ten are exact, so their quotient is rounded
// once, as it must be (W. D. Clinger, How to read floating point numbers accurately, 1990).
func shortNumber(b []byte) (v float64, n int) {
	sign, first := 1.0, 0
	if b[0] == '-' {
		sign, first = -1, 1
	}
	digits, point := int64(0), 0
	for n = first; n < len(b); n++ {
		if ch := b[n]; ch-'0' <= 9 {
			digits = 10*digits + int64(ch-'0')
		} else if ch == '.' {
			point = n
		} else if ch == 'e' || ch == 'E' {
			return 0, 0
		} else {
			break
		}
	}
	switch {
	case n-first > len(powers)+1: // with the point
		return 0, 0
	case point == 0:
		return sign * float64(digits), n
	}
	return sign * float64(digits) / powers[n-1-point], n
}

// Skip consumes the next value and returns its bytes.
func (c *Cursor) Skip() []byte {
	b, start := c.b, c.i
	end := start
	switch b[start] {
	case '"':
		end = closingQuote(b, start) + 1
	case '{', '[':
		end = closingBracket(b, start) + 1
	default:
		for end < len(b) && !separates[b[end]] && b[end] != '}' && b[end] != ']' {
			end++
		}
	}
	c.Seek(end)
	return b[start:end:end]
}

// closingBracket finds the end of the array or object that opens at i.
func closingBracket(b []byte, i int) int {
	for depth := 0; ; i++ {
		switch b[i] {
		case '"':
			i = closingQuote(b, i)
		case '{', '[':
			depth++
		case '}', ']':
			if depth--; depth == 0 {
				return i
			}
		}
	}
}

// closingQuote finds the end of the string that opens at i.
func closingQuote(b []byte, i int) int {
	for i++; b[i] != '"'; i++ {
		if b[i] == '\\' {
			i++
		}
	}
	return i
}

// alias returns b as a string without copying; it is valid while b is.
func alias(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
