package httpapi

import (
	"unicode/utf8"

	"github.com/praetor-engine/praetor/internal/decision"
)

// The bounds of one set of attributes. A row of 500 fields is ten times what
// the reference data sets have; names and texts are keys of counts in the
// learners' states, so they are bounded like keys.
const (
	maxRowFields = 500  // fields and members of sets together
	maxRowName   = 255  // characters of a dotted name
	maxRowText   = 4096 // characters of a text or a member
	maxRowDepth  = 8    // objects within objects
)

// Each field of a nested object repeats the object's name. All dotted names of a body may take
// freeNames bytes, and namesFactor times its size. So may the names of sets, which each member repeats, beyond freeSetName bytes.
const (
	freeNames   = 128 << 10
	namesFactor = 8
	freeSetName = 40
)

// row reads an object of attributes as a feature row: numbers, texts and
// booleans as they are, nested objects by dotted names, arrays of strings as
// sets, null as missing. The row aliases the body and the decoder's memory.
func (d *decoder) row() decision.Row {
	if d.null() {
		return nil
	}
	if !d.expect('{', "an object of attributes") {
		return nil
	}
	start := len(d.rows)
	fields := d.rowObject("", start, 0)
	row := d.rows[start:len(d.rows):len(d.rows)]
	if len(row) == 0 {
		return nil
	}
	row, distinct := d.order.Sort(row)
	if !distinct {
		d.checkRepeats(row, fields)
	}
	return row
}

// rowObject reads the fields of one object, whose own dotted name is prefix, and
// returns how many there were, an array counting as one.
func (d *decoder) rowObject(prefix string, start, depth int) (fields int) {
	if depth == maxRowDepth {
		d.wrongf("attributes must not nest deeper than %d objects", maxRowDepth)
		d.Skip()
		return 0
	}
	d.Open()
	d.frames = append(d.frames, frame{object: true, keys: len(d.keys)})
	top := len(d.frames) - 1
	for d.More() {
		key := d.Text()
		d.frames[top].key = key
		if len(d.rows)-start >= maxRowFields {
			d.wrongf("attributes must have at most %d fields", maxRowFields)
			d.skipRest()
			return fields
		}
		name, ok, before, names := key, true, len(d.rows), len(d.names)
		if prefix != "" || key == "" || len(key) > maxRowName {
			name, ok = d.rowName(prefix, key)
		}
		switch {
		case !ok:
			d.Skip()
		case d.Kind() == '{':
			fields += d.rowObject(name, start, depth+1)
		default:
			if d.rowValue(name, start); len(d.rows) > before {
				fields++
			}
		}
		if len(d.rows) == before { // no field has the name
			d.names = d.names[:names]
		}
	}
	d.frames = d.frames[:top]
	return fields
}

// rowName returns the dotted name of key within prefix, and whether it is valid.
func (d *decoder) rowName(prefix, key string) (name string, ok bool) {
	if name = key; prefix != "" {
		at := len(d.names)
		d.names = append(append(append(d.names, prefix...), '.'), key...)
		name = alias(d.names[at:])
	}
	switch {
	case key == "":
		d.wrongf("a name must not be empty")
	case len(name) > maxRowName && utf8.RuneCountInString(name) > maxRowName:
		d.wrongf("a name must be at most %d characters", maxRowName)
	case len(d.names) > d.maxNames:
		d.wrongf("the dotted names of nested attributes must be at most %d times as long as the body; use shorter names for the objects", namesFactor)
	default:
		return name, true
	}
	return "", false
}

// rowValue reads one value that is not an object.
func (d *decoder) rowValue(name string, start int) {
	switch d.Kind() {
	case '"':
		d.field(name, decision.Text).Text = d.str(0, maxRowText)
	case '[':
		d.rowSet(name, start)
	case 't':
		d.Skip()
		d.field(name, decision.Bool).Num = 1
	case 'f':
		d.Skip()
		d.field(name, decision.Bool)
	case 'n':
		d.Skip()
	default:
		d.field(name, decision.Number).Num = d.finite()
	}
}

// field adds a field to the current row. It is filled in place: to copy one that was just
// written makes the processor wait.
func (d *decoder) field(name string, kind decision.ValueKind) *decision.Field {
	d.rows = append(d.rows, decision.Field{})
	f := &d.rows[len(d.rows)-1]
	f.Name, f.Kind = name, kind
	return f
}

// rowSet reads an array of strings.
func (d *decoder) rowSet(name string, start int) {
	d.enterArray()
	empty := true
	for d.nextItem(maxRowFields) {
		empty = false
		switch {
		case d.Kind() != '"':
			d.wrongf("must be a string, got %s: an array in attributes is a set of strings", d.typeName())
			d.Skip()
		case len(d.rows)-start >= maxRowFields:
			d.wrongf("attributes must have at most %d fields and members", maxRowFields)
			d.Skip()
		case d.repeats > d.maxNames:
			d.wrongf("too many members for a set with so long a name; use a name of at most %d bytes", freeSetName)
			d.Skip()
		default:
			d.repeats += max(len(name)-freeSetName, 0)
			d.field(name, decision.Member).Text = d.str(0, maxRowText)
		}
	}
	if empty {
		d.field(name, decision.EmptySet)
	}
}

// checkRepeats notes names that two fields share: the row is sorted, so there
// are as many names in it as there were fields unless one repeats.
func (d *decoder) checkRepeats(row decision.Row, fields int) {
	names := 1
	for i := 1; i < len(row); i++ {
		if row[i].Name != row[i-1].Name {
			names++
		}
	}
	if names == fields || d.failed {
		return
	}
	for i := 1; i < len(row); i++ {
		same := row[i].Name == row[i-1].Name
		if same && (row[i].Kind != decision.Member || row[i-1].Kind != decision.Member) {
			d.wrongf("%s is duplicated", clip(row[i].Name))
			return
		}
	}
	d.wrongf("a set is duplicated")
}
