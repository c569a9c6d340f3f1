package httpapi

import (
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
)

// fields say how the fields of an object are read, each by its name. It is for bodies that
// come rarely: scores and outcomes read theirs without an allocation.
type fields map[string]func()

// form reads the body of a request, which is an object. need are the fields that it must
// have.
func (rq *request) form(f fields, need ...string) error {
	if err := rq.beginBody(); err != nil {
		return err
	}
	rq.object(f, need...)
	return rq.decoder.err()
}

// object reads an object.
func (d *decoder) object(f fields, need ...string) {
	if !d.enterObject() {
		return
	}
	for d.nextField() {
		if read := f[d.key]; read != nil {
			read()
		} else {
			d.unknown()
		}
	}
	d.need(need...)
}

// items reads an array of at most most items; it returns none as [].
func items[T any](d *decoder, most int, read func() T) []T {
	all := []T{}
	if d.enterArray() {
		for d.nextItem(most) {
			all = append(all, read())
		}
	}
	return all
}

// set reads a field into to.
func set[T any](to *T, read func() T) func() { return func() { *to = read() } }

// given reads a field that may be left out: to stays nil then.
func given[T any](to **T, read func() T) func() {
	return func() {
		v := read()
		*to = &v
	}
}

// unlessNull reads a field that may be null, which leaves it as it is.
func (d *decoder) unlessNull(read func()) func() {
	return func() {
		if !d.null() {
			read()
		}
	}
}

// name reads a string of 1 to maxName characters into memory of its own.
func (d *decoder) name() string { return strings.Clone(d.str(1, maxName)) }

// ownText reads a string of least to most characters into memory of its own.
func ownText[T ~string](d *decoder, least, most int) func() T {
	return func() T { return T(strings.Clone(d.str(least, most))) }
}

// ownNullable reads a string or null, which is "", into memory of its own.
func ownNullable[T ~string](d *decoder, most int) func() T {
	return func() T { return T(strings.Clone(d.optionalStr(most))) }
}

// oneOf reads one of the words.
func oneOf[T ~string](d *decoder, words ...T) func() T {
	return func() T {
		all := make([]string, len(words))
		for i, w := range words {
			all[i] = string(w)
		}
		list := strings.Join(all, ", ")
		if !d.expect('"', "one of "+list) {
			return ""
		}
		got := d.Text()
		for _, w := range words {
			if got == string(w) {
				return w
			}
		}
		d.wrongf("must be one of %s, got %q", list, clip(got))
		return ""
	}
}

// between reads a number of least to most; what names it in a message, such as "a
// percentage".
func (d *decoder) between(what string, least, most float64) func() float64 {
	return func() float64 {
		v := d.float()
		if v < least || v > most {
			d.wrongf("must be %s from %v to %v, got %v", what, least, most, v)
		}
		return v
	}
}

// integer reads a whole number of least to most.
func integer[T ~int | ~uint64](d *decoder, least, most T) func() T {
	return func() T { return T(d.whole(uint64(least), uint64(most))) }
}

// moment reads a time.
func (d *decoder) moment() decision.Time {
	at, _ := d.time()
	return at
}
