// Package stored writes what nodes store, replicate, compare and hash as JSON that
// does not depend on the build: a field that is not set, one with its type's zero
// value, is not written. So a build whose types have one field more writes the same
// bytes as one without it, as long as nobody sets the field, and nodes of both builds
// agree during a rolling upgrade. encoding/json reads the form: what is absent stays
// zero.
//
// # Adding a field
//
//   - Its zero value must mean what happened before there was the field.
//   - It names the level of builds that know it, one above command.Level of the last
//     release: `json:"note" since:"2"`. A command that sets it then needs that level,
//     and the log refuses the command until all members have it: an older node can
//     neither lose the field nor misunderstand it.
//
// A field is never renamed and never changes its type: logs and snapshots have it.
package stored

import (
	"encoding"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/praetor-engine/praetor/internal/jsontext"
)

// Marshal returns the stored form of a value.
func Marshal(v any) ([]byte, error) {
	form, _, err := Encode(v)
	return form, err
}

// Encode returns the stored form of a value, and the greatest level that one of the
// fields in it names; 0: none does.
func Encode(v any) (form []byte, level uint8, err error) {
	var e encoder
	err = e.value(reflect.ValueOf(v))
	return e.form, e.level, err
}

// Write writes the stored form of a value in pieces, so that long lists take little memory.
func Write(w io.Writer, v any) error {
	e := encoder{to: w}
	if err := e.value(reflect.ValueOf(v)); err != nil {
		return err
	}
	_, err := w.Write(e.form)
	return err
}

// Member is a field of a struct.
type Member struct {
	JSON json.RawMessage // also of one that is not set
	Set  bool
}

// Members returns the fields of a struct, or of what a pointer to one points to, by
// their names in JSON; none of nil.
func Members(v any) (map[string]Member, error) {
	s := reflect.ValueOf(v)
	for s.Kind() == reflect.Pointer {
		s = s.Elem()
	}
	if !s.IsValid() {
		return nil, nil
	}
	fields := planOf(s.Type()).fields
	all := make(map[string]Member, len(fields))
	var e encoder
	for _, f := range fields {
		value, err := s.FieldByIndexErr(f.index)
		if err != nil {
			continue // of an embedded struct that is not there
		}
		start := len(e.form)
		if err := e.value(value); err != nil {
			return nil, err
		}
		all[f.name] = Member{slices.Clip(e.form[start:]), !value.IsZero()}
	}
	return all, nil
}

// plan says how the values of a type are written.
type plan struct {
	leaf   bool // by encoding/json: nothing in it can be left out
	number bool // of these, an integer or a boolean that does not write itself
	text   bool // or a string that does not
	fields []field
}

type field struct {
	name  string
	index []int
	since uint8
}

var plans sync.Map // reflect.Type → *plan

func planOf(t reflect.Type) *plan {
	if p, ok := plans.Load(t); ok {
		return p.(*plan)
	}
	p := &plan{leaf: isLeaf(t)}
	switch t.Kind() {
	case reflect.Struct:
		if !p.leaf {
			p.fields = fieldsOf(t)
		}
	case reflect.Bool, reflect.Int, reflect.Int64, reflect.Uint32, reflect.Uint64:
		p.number = !marshals(t)
	case reflect.String:
		p.text = !marshals(t) && t != reflect.TypeFor[json.Number]()
	}
	plans.Store(t, p)
	return p
}

var marshalers = []reflect.Type{reflect.TypeFor[json.Marshaler](), reflect.TypeFor[encoding.TextMarshaler]()}

func marshals(t reflect.Type) bool {
	return slices.ContainsFunc(marshalers, func(m reflect.Type) bool { return t.Implements(m) || reflect.PointerTo(t).Implements(m) })
}

// isLeaf reports whether there is no struct in a type but those that write themselves.
func isLeaf(t reflect.Type) bool {
	if marshals(t) {
		return true
	}
	switch t.Kind() {
	case reflect.Struct, reflect.Interface:
		return false
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return isLeaf(t.Elem())
	}
	return true
}

// fieldsOf lists the fields as encoding/json has them: those of an embedded struct are
// the outer one's, unless that has one of the same name.
func fieldsOf(t reflect.Type) []field {
	var all []field
	for _, f := range reflect.VisibleFields(t) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		flat := f.Type
		if flat.Kind() == reflect.Pointer {
			flat = flat.Elem()
		}
		if name == "-" || !f.IsExported() || f.Anonymous && name == "" && flat.Kind() == reflect.Struct {
			continue
		}
		if name == "" {
			name = f.Name
		}
		since, err := strconv.ParseUint("0"+f.Tag.Get("since"), 10, 8)
		if err != nil {
			panic(fmt.Sprintf("stored: field %s of %s: %v", f.Name, t, err))
		}
		next := field{name, f.Index, uint8(since)}
		i := slices.IndexFunc(all, func(o field) bool { return o.name == name })
		switch {
		case i < 0:
			all = append(all, next)
		case len(next.index) < len(all[i].index):
			all[i] = next
		}
	}
	return all
}

type encoder struct {
	form  []byte
	level uint8
	to    io.Writer // takes the form in pieces; nil: it stays whole
}

func (e *encoder) text(s string) { e.form = append(e.form, s...) }

// pieceBytes is from how many bytes on a piece is written.
const pieceBytes = 64 << 10

// makeRoom writes a piece, or doubles the memory of a form that is nearly full. append adds
// a quarter, and so leaves four times the size of a large form as garbage.
func (e *encoder) makeRoom() (err error) {
	switch n := len(e.form); {
	case e.to != nil && n >= pieceBytes:
		_, err = e.to.Write(e.form)
		e.form = e.form[:0]
	case n > cap(e.form)-cap(e.form)/16:
		e.form = slices.Grow(e.form, n)
	}
	return err
}

// verbatim reports whether encoding/json surely leaves a text as it is: printable ASCII without
// what it escapes for HTML, without backslashes, and without one more byte.
func verbatim[T string | []byte](text T, without byte) bool {
	for i := range len(text) {
		if c := text[i]; c < ' ' || c > '~' || c == '<' || c == '>' || c == '&' || c == '\\' || c == without {
			return false
		}
	}
	return true
}

func (e *encoder) value(v reflect.Value) error {
	if !v.IsValid() {
		e.text("null")
		return nil
	}
	p := planOf(v.Type())
	if p.leaf {
		return e.leaf(v, p)
	}
	switch v.Kind() {
	case reflect.Struct:
		return e.object(v, p)
	case reflect.Pointer, reflect.Interface:
		return e.value(v.Elem())
	case reflect.Map:
		return e.dictionary(v)
	}
	if v.Kind() == reflect.Slice && v.IsNil() {
		e.text("null")
		return nil
	}
	e.text("[")
	for i := range v.Len() {
		if i > 0 {
			e.text(",")
		}
		if err := e.makeRoom(); err != nil {
			return err
		}
		if err := e.value(v.Index(i)); err != nil {
			return err
		}
	}
	e.text("]")
	return nil
}

// leaf writes a value as encoding/json does, by a pointer: it may be that that writes
// itself.
func (e *encoder) leaf(v reflect.Value, p *plan) error {
	switch {
	case v.Kind() == reflect.Pointer && v.IsNil():
		e.text("null")
		return nil
	case p.number && v.CanInt():
		e.form = strconv.AppendInt(e.form, v.Int(), 10)
		return nil
	case p.number && v.CanUint():
		e.form = strconv.AppendUint(e.form, v.Uint(), 10)
		return nil
	case p.number:
		e.form = strconv.AppendBool(e.form, v.Bool())
		return nil
	case p.text && verbatim(v.String(), '"'):
		e.form = jsontext.AppendString(e.form, v.String())
		return nil
	case v.Type() == reflect.TypeFor[json.RawMessage]() && verbatim(v.Bytes(), ' ') && jsontext.Check(v.Bytes()) == nil:
		e.form = append(e.form, v.Bytes()...)
		return nil
	}
	copied := reflect.New(v.Type())
	copied.Elem().Set(v)
	form, err := json.Marshal(copied.Interface())
	if err != nil {
		return fmt.Errorf("stored: %w", err)
	}
	e.form = append(e.form, form...)
	return nil
}

func (e *encoder) object(v reflect.Value, p *plan) error {
	e.text("{")
	for i := range p.fields {
		f := &p.fields[i]
		value, err := v.FieldByIndexErr(f.index)
		if err != nil || value.IsZero() {
			continue
		}
		e.form = jsontext.AppendKey(e.form, f.name)
		if err := e.value(value); err != nil {
			return err
		}
		e.level = max(e.level, f.since)
	}
	e.text("}")
	return nil
}

// dictionary writes a map whose keys are texts, in their order.
func (e *encoder) dictionary(v reflect.Value) error {
	if v.IsNil() {
		e.text("null")
		return nil
	}
	if v.Type().Key().Kind() != reflect.String {
		return fmt.Errorf("stored: got a %s, the keys of a map must be texts", v.Type())
	}
	keys := v.MapKeys()
	slices.SortFunc(keys, func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) })
	e.text("{")
	for i, key := range keys {
		if i > 0 {
			e.text(",")
		}
		name, err := json.Marshal(key.String())
		if err != nil {
			return fmt.Errorf("stored: %w", err)
		}
		e.form = append(append(e.form, name...), ':')
		if err := e.value(v.MapIndex(key)); err != nil {
			return err
		}
	}
	e.text("}")
	return nil
}
