package stored

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"

	"github.com/praetor-engine/praetor/internal/intern"
	"github.com/praetor-engine/praetor/internal/jsontext"
)

// Unmarshal reads a stored form into a zero value, as encoding/json does. It is for large forms: it
// takes less time, and short texts and JSON that are equal share their memory. So a
// json.RawMessage in the value must not be changed.
func Unmarshal[T any](form []byte, v *T) error {
	if jsontext.Check(form) != nil {
		return json.Unmarshal(form, v) // it reads deeper trees, or says what is wrong
	}
	d := decoder{shared: map[string][]byte{}}
	d.Reset(form)
	return d.value(reflect.ValueOf(v).Elem())
}

type decoder struct {
	jsontext.Cursor
	shared map[string][]byte // {}, [], null and other JSON that is as short
}

// value reads what is frequent, and leaves the rest to encoding/json.
func (d *decoder) value(v reflect.Value) error {
	switch p, next := planOf(v.Type()), d.Kind(); {
	case p.text && next == '"':
		v.SetString(intern.Clone(d.Text()))
		d.DropTexts()
	case v.Type() == reflect.TypeFor[json.RawMessage]():
		v.SetBytes(d.raw())
	case !p.leaf && v.Kind() == reflect.Struct && next == '{':
		return d.object(v, p.fields)
	case !p.leaf && v.Kind() == reflect.Slice && next == '[':
		return d.list(v)
	case !p.leaf && v.Kind() == reflect.Pointer && next != 'n':
		return d.value(allocated(v))
	default:
		return readLeaf(d.Skip(), v, p)
	}
	return nil
}

// readLeaf is json.Unmarshal, with short ways for counts and for what reads itself, such as times.
func readLeaf(raw []byte, v reflect.Value, p *plan) error {
	to := v.Addr().Interface()
	if u, ok := to.(json.Unmarshaler); ok {
		return u.UnmarshalJSON(raw)
	}
	if p.number && v.Kind() != reflect.Bool {
		if n, err := strconv.ParseUint(string(raw), 10, 31); err == nil { // fits all kinds
			if v.CanInt() {
				v.SetInt(int64(n))
			} else {
				v.SetUint(n)
			}
			return nil
		}
	}
	return json.Unmarshal(raw, to)
}

func (d *decoder) raw() []byte {
	raw := d.Skip()
	if len(raw) > len("null") {
		return bytes.Clone(raw)
	}
	if d.shared[string(raw)] == nil {
		d.shared[string(raw)] = slices.Clip(bytes.Clone(raw))
	}
	return d.shared[string(raw)]
}

func (d *decoder) object(v reflect.Value, fields []field) error {
	for d.Open(); d.More(); {
		name := d.Text()
		i := slices.IndexFunc(fields, func(f field) bool { return f.name == name })
		if i < 0 { // of another build
			d.Skip()
			continue
		}
		member := v
		for _, n := range fields[i].index {
			member = allocated(member).Field(n)
		}
		if err := d.value(member); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

func (d *decoder) list(v reflect.Value) error {
	v.Set(reflect.MakeSlice(v.Type(), 0, 0))
	for d.Open(); d.More(); {
		v.Grow(1)
		v.SetLen(v.Len() + 1)
		if err := d.value(v.Index(v.Len() - 1)); err != nil {
			return err
		}
	}
	return nil
}

// allocated returns what a pointer points to, which it makes for nil, and any other value as it is.
func allocated(v reflect.Value) reflect.Value {
	if v.Kind() == reflect.Pointer && v.IsNil() {
		v.Set(reflect.New(v.Type().Elem()))
	}
	return reflect.Indirect(v)
}
