package pmml

import (
	"bufio"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/logistic"
	"github.com/praetor-engine/praetor/internal/learn/scorecard"
)

// Meta is what is known of the model in addition to its state. Nothing in it changes a
// score, and what is empty is left out of the header.
type Meta struct {
	ModelKey           string
	Name               string
	Version            uint64
	Timestamp          string // written as it is
	ApplicationVersion string // of praetor
	Sent               Sent
}

// Sent has the kinds of values that clients send, by field. A model's state does not have them.
type Sent map[string][]decision.ValueKind

// Add notes the fields of a row.
func (s Sent) Add(row decision.Row) {
	for _, f := range row {
		if !slices.Contains(s[f.Name], f.Kind) {
			s[f.Name] = append(s[f.Name], f.Kind)
		}
	}
}

// Write writes the model that the view scores with. Only scorecards and logistic
// regressions have a form in PMML here; any other is refused. Nothing is written
// of a model that is refused, and an error of w is returned wrapped.
func Write(w io.Writer, meta Meta, view learn.View) error {
	switch v := view.(type) {
	case interface{ Card() scorecard.Card }:
		return Scorecard(w, meta, v.Card())
	case interface{ Weights() logistic.Weights }:
		return Logistic(w, meta, v.Weights())
	}
	return decision.Errorf(decision.KindUnprocessable, "the model cannot be written as PMML: its type must be %s or %s",
		decision.Scorecard, decision.LogisticRegression)
}

// names hands out names that no input field has.
type names map[string]bool

func (n names) free(name string) string {
	for n[name] {
		name += "_"
	}
	n[name] = true
	return name
}

// checkText notes a name or a text that XML cannot hold. Package xml would write
// another character in the place of such a one.
func checkText(p *decision.Problems, path, text string) {
	if !utf8.ValidString(text) {
		p.Addf(path, "must be UTF-8, got %q", text)
	} else if strings.ContainsFunc(text, func(r rune) bool { return !inXML(r) }) {
		p.Addf(path, "must have only characters that XML 1.0 can hold, got %q", text)
	}
}

// inXML is the production Char of XML 1.0.
func inXML(r rune) bool {
	switch {
	case r == '\t', r == '\n', r == '\r':
		return true
	}
	return r >= 0x20 && r <= 0xD7FF || r >= 0xE000 && r <= 0xFFFD || r >= 0x10000
}

func (m *Meta) check(p *decision.Problems) {
	checkText(p, "key", m.ModelKey)
	checkText(p, "name", m.Name)
	checkText(p, "timestamp", m.Timestamp)
	checkText(p, "applicationVersion", m.ApplicationVersion)
}

// checkInput notes a field that the model reads, if other tools would misread what is sent as that type.
func (m *Meta) checkInput(p *decision.Problems, name, dataType string) {
	if dataType == typeDouble && slices.Contains(m.Sent[name], decision.Bool) {
		p.Addf("inputs["+name+"]", "is used as a number and as a boolean, and a field of PMML has one type; use only one of them, in requests and in rules")
	}
	if slices.Contains(m.Sent[name], decision.Member) {
		p.Addf("inputs["+name+"]", "is sent as an array, and a field of PMML has one value; send its members as numbers, 1 or 0, or leave it out of the model")
	}
}

// refuse makes the problems of a model one error, nil when there are none.
func refuse(op string, p *decision.Problems) error {
	err := p.Err()
	var e *decision.Error
	if errors.As(err, &e) {
		e.Kind, e.Op, e.Msg = decision.KindUnprocessable, op, "the model cannot be written as PMML: "+e.Msg
	}
	return err
}

// encode writes the whole document.
func encode(w io.Writer, op string, doc *document) error {
	buf := bufio.NewWriter(w)
	buf.WriteString(xml.Header) // Flush returns the error of a failed write
	e := xml.NewEncoder(buf)
	e.Indent("", " ")
	err := e.Encode(doc)
	if err == nil {
		buf.WriteByte('\n')
		err = buf.Flush()
	}
	if err != nil {
		return fmt.Errorf("%s: %w", op, err)
	}
	return nil
}

// number writes v so that it reads back as the same bits; −0 becomes 0, which
// some readers hold for different numbers.
func number(v float64) string { return strconv.FormatFloat(v+0, 'g', -1, 64) }
