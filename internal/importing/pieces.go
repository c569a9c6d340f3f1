package importing

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/praetor-engine/praetor/api"
)

// place is where an outcome is in a file. A line ends with LF, and may have several outcomes:
// files are joined without a final newline, or end their lines with CR.
type place struct{ line, nth int }

// key ends the idempotency key. It must not change: a second run would count an outcome twice.
func (p place) key() string {
	if p.nth == 1 {
		return strconv.Itoa(p.line)
	}
	return fmt.Sprintf("%d.%d", p.line, p.nth)
}

func (p place) String() string {
	if p.nth == 1 {
		return fmt.Sprintf("line %d", p.line)
	}
	return fmt.Sprintf("line %d, outcome %d", p.line, p.nth)
}

const (
	maxPiece      = 1 << 20
	byteOrderMark = '\ufeff' // Windows begins files with it
)

// pieces cuts a file into JSON objects and the text that is none. Only separators are dropped.
type pieces struct {
	*bufio.Scanner
	at place // of the last piece
}

// errUnreadable is the error of a file that a second run cannot read either.
var errUnreadable = errors.New("the file cannot be read")

func newPieces(in io.Reader) (*pieces, error) {
	buffered := bufio.NewReader(in)
	head, err := buffered.Peek(4)
	if err != nil && err != io.EOF {
		return nil, err
	}
	if format := foreign(head); format != "" {
		return nil, fmt.Errorf("%w: it is %s", errUnreadable, format)
	}
	p := &pieces{Scanner: bufio.NewScanner(buffered), at: place{line: 1}}
	p.Buffer(nil, maxPiece)
	p.Split(p.split)
	return p, nil
}

// foreign names the format of a file that is not text in UTF-8, and what to do.
func foreign(head []byte) string {
	switch begins := func(s string) bool { return bytes.HasPrefix(head, []byte(s)) }; {
	case begins("\x1f\x8b"):
		return "compressed with gzip; run: gzip -dc FILE | praetor outcomes import - --import-id NAME"
	case begins("PAR1"), begins("PK\x03\x04"):
		return "Parquet, a spreadsheet or a ZIP archive; write one JSON object on each line"
	case begins("\xff\xfe"), begins("\xfe\xff"), begins("{\x00"), begins("\x00{"):
		return "UTF-16; convert it to UTF-8, for example: iconv -f UTF-16 -t UTF-8 FILE"
	}
	return ""
}

func (p *pieces) split(data []byte, atEOF bool) (advance int, piece []byte, err error) {
	rest := bytes.TrimLeftFunc(data, separator)
	advance = len(data) - len(rest)
	if lines := bytes.Count(data[:advance], []byte("\n")); lines > 0 {
		p.at = place{line: p.at.line + lines}
	}
	n, whole := pieceLength(rest)
	if n == 0 || !whole && !atEOF {
		return advance, nil, nil
	}
	p.at.nth++
	return advance + n, rest[:n], nil
}

func separator(r rune) bool { return unicode.IsSpace(r) || r == ',' || r == byteOrderMark }

// pieceLength returns where the object ends that data begins with, or else its line.
func pieceLength(data []byte) (n int, whole bool) {
	depth, quoted, escaped := 0, false, false
	for i, c := range data {
		switch {
		case c == '\n', c == '\r' && data[0] != '{':
			return i, true
		case data[0] != '{':
		case escaped:
			escaped = false
		case quoted:
			quoted, escaped = c != '"', c == '\\'
		case c == '"':
			quoted = true
		case c == '{':
			depth++
		case c == '}':
			if depth--; depth == 0 {
				return i + 1, true
			}
		}
	}
	return len(data), false
}

// Err returns why the file was not read to its end.
func (p *pieces) Err() error {
	err := p.Scanner.Err()
	if errors.Is(err, bufio.ErrTooLong) {
		return fmt.Errorf("%w further, at %s: an outcome must be a JSON object of at most %d bytes; of a JSON array, import the output of: jq -c '.[]' FILE",
			errUnreadable, place{p.at.line, p.at.nth + 1}, maxPiece)
	}
	return err
}

// jsonTypes has what the fields of an outcome are in a file.
var jsonTypes = map[reflect.Kind]string{reflect.String: "a text in quotes", reflect.Float64: "a number", reflect.Map: "an object"}

// decode reads the outcome of a piece.
func decode(piece []byte) (o api.Outcome, err error) {
	switch {
	case piece[0] == '[':
		return o, errors.New("is a JSON array; import the output of: jq -c '.[]' FILE")
	case piece[0] != '{':
		return o, errors.New(`is not a JSON object; convert CSV and other text to lines like {"customerId":"C7","offerId":"travel","outcome":"accept"}`)
	case !utf8.Valid(piece): // encoding/json would replace the bytes, and different ids would become one
		return o, errors.New("is not UTF-8; convert the file and run this again: iconv -f ITS-ENCODING -t UTF-8 FILE")
	}
	decoder := json.NewDecoder(bytes.NewReader(piece))
	decoder.DisallowUnknownFields()
	if err = decoder.Decode(&o); errors.Is(err, io.ErrUnexpectedEOF) {
		err = errors.New("the object does not end on its line; of indented JSON, import the output of: jq -c . FILE")
	} else if err != nil && err.Error() == `json: unknown field "interactionId"` {
		err = errors.New("has an interactionId, as the lines of outcomes export do; an export cannot be imported: move the tenant or restore a backup")
	} else if err != nil && (errors.As(err, new(*time.ParseError)) || strings.HasPrefix(err.Error(), "Time.UnmarshalJSON")) {
		err = errors.New(`timestamp: must be a text with a zone, like "2026-07-01T09:30:00Z"`)
	} else if wrong := new(json.UnmarshalTypeError); errors.As(err, &wrong) {
		err = fmt.Errorf("%s: must be %s, got a JSON %s", wrong.Field, jsonTypes[wrong.Type.Kind()], wrong.Value)
	} else if name, unknown := strings.CutPrefix(fmt.Sprint(err), "json: unknown field "); unknown {
		err = fmt.Errorf(`has the unknown field %s; what is known of the customer belongs in "attributes"`, name)
	}
	return o, err
}
