package audit

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/jsontext"
)

var null = json.RawMessage("null")

// Canonical returns JSON in the form of RFC 8785; nothing is null. Numbers are
// those of a float64, as the RFC has it: integers beyond 2^53 lose digits.
func Canonical(raw json.RawMessage) (json.RawMessage, error) {
	if len(raw) == 0 {
		return null, nil
	}
	var err error
	if jsontext.Check(raw) != nil {
		if raw, err = rewritten(raw); err != nil {
			return nil, fmt.Errorf("audit: canonical JSON: %w", err)
		}
	}
	var c jsontext.Cursor
	c.Reset(raw)
	return appendValue(make([]byte, 0, len(raw)), &c)
}

// rewritten makes JSON safe for a cursor. encoding/json is slower, and reads more: deeper
// trees, broken UTF-8.
func rewritten(raw []byte) ([]byte, error) {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil {
		return nil, err
	}
	if _, err := d.Token(); err != io.EOF {
		return nil, fmt.Errorf("got more than one value")
	}
	return json.Marshal(v)
}

func appendValue(dst []byte, c *jsontext.Cursor) (_ []byte, err error) {
	switch c.Kind() {
	case 'n', 't', 'f':
		return append(dst, c.Skip()...), nil
	case '"':
		return appendString(dst, c.Text()), nil
	case '{':
		return appendObject(dst, c)
	case '[':
		dst = append(dst, '[')
		c.Open()
		for i := 0; c.More(); i++ {
			if i > 0 {
				dst = append(dst, ',')
			}
			if dst, err = appendValue(dst, c); err != nil {
				return nil, err
			}
		}
		return append(dst, ']'), nil
	}
	start := c.Offset()
	n, ok := c.Number()
	if !ok {
		return nil, fmt.Errorf("audit: canonical JSON: the number %.40s is out of range", c.Since(start))
	}
	f := decision.Field{Kind: decision.Number, Num: n}
	return f.AppendCategory(dst), nil
}

// appendObject sorts the members. Of names that are repeated the last one counts.
func appendObject(dst []byte, c *jsontext.Cursor) (_ []byte, err error) {
	type member struct {
		name   string
		offset int // of its value
	}
	members := make([]member, 0, 16) // on the stack
	for c.Open(); c.More(); c.Skip() {
		members = append(members, member{c.Text(), c.Offset()})
	}
	defer c.Seek(c.Offset())
	slices.SortFunc(members, func(a, b member) int { return cmp.Or(compareUTF16(a.name, b.name), b.offset-a.offset) })
	dst = append(dst, '{')
	for i, m := range slices.CompactFunc(members, func(a, b member) bool { return a.name == b.name }) {
		if i > 0 {
			dst = append(dst, ',')
		}
		c.Seek(m.offset)
		if dst, err = appendValue(append(appendString(dst, m.name), ':'), c); err != nil {
			return nil, err
		}
	}
	return append(dst, '}'), nil
}

func compareUTF16(a, b string) int {
	if utf8.RuneCountInString(a) == len(a) { // against ASCII all orders are the same
		return strings.Compare(a, b)
	}
	return slices.Compare(utf16.Encode([]rune(a)), utf16.Encode([]rune(b)))
}

// appendString appends a string with the escapes of ECMAScript's JSON.stringify.
func appendString(dst []byte, s string) []byte {
	dst = append(dst, '"')
	for i := range len(s) {
		switch c := s[i]; c {
		case '"', '\\':
			dst = append(dst, '\\', c)
		case '\b':
			dst = append(dst, '\\', 'b')
		case '\f':
			dst = append(dst, '\\', 'f')
		case '\n':
			dst = append(dst, '\\', 'n')
		case '\r':
			dst = append(dst, '\\', 'r')
		case '\t':
			dst = append(dst, '\\', 't')
		default:
			if c < 0x20 {
				dst = fmt.Appendf(dst, `\u%04x`, c)
			} else {
				dst = append(dst, c)
			}
		}
	}
	return append(dst, '"')
}
