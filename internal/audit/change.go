package audit

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/praetor-engine/praetor/internal/jsontext"
	"github.com/praetor-engine/praetor/internal/stored"
)

// View is an entity at a moment; without an entity it does not exist.
type View struct {
	Name    string
	Entity  any
	Members map[string]stored.Member
}

// ViewOf returns the view of a struct, nil for none, without some of its members.
func ViewOf(name string, entity any, without ...string) View {
	if entity == nil {
		return View{}
	}
	v := View{Name: name, Entity: entity, Members: Members(entity)}
	for _, name := range without {
		delete(v.Members, name)
	}
	return v
}

// Members returns the members of a struct. What cannot be encoded is not there:
// nothing in the catalogue cannot.
func Members(v any) map[string]stored.Member {
	members, _ := stored.Members(v)
	return members
}

// Differ reports whether an entity was changed.
func Differ(before, after View) bool {
	b, a := Changes(before, after, nil)
	return !bytes.Equal(b, a)
}

// Changes returns the members of an entity that differ, as they were and as they are;
// where it is new or gone, those that are set, and null for the other side. The details
// are in the latter.
func Changes(before, after View, details map[string]stored.Member) (was, is json.RawMessage) {
	b, a := map[string]json.RawMessage{}, map[string]json.RawMessage{}
	differing(before, after, b)
	differing(after, before, a)
	for name, v := range details {
		if v.Set {
			a[name] = bounded(v.JSON)
		}
	}
	was, is = json.RawMessage("null"), json.RawMessage("null")
	if before.Entity != nil {
		was = objectOf(b)
	}
	if after.Entity != nil || len(details) > 0 {
		is = objectOf(a)
	}
	return was, is
}

// objectOf is json.Marshal for members in their stored form, which need no second check.
func objectOf(members map[string]json.RawMessage) json.RawMessage {
	names, size := make([]string, 0, len(members)), len("{}")
	for name, value := range members {
		names, size = append(names, name), size+len(`"":,`)+len(name)+len(value)
	}
	slices.Sort(names)
	form := append(make([]byte, 0, size), '{')
	for _, name := range names {
		form = append(jsontext.AppendKey(form, name), members[name]...)
	}
	return append(form, '}')
}

// differing puts the members of a view that the other has not into to.
func differing(view, other View, to map[string]json.RawMessage) {
	for name, v := range view.Members {
		if other.Entity == nil && v.Set || other.Entity != nil && !bytes.Equal(v.JSON, other.Members[name].JSON) {
			to[name] = bounded(v.JSON)
		}
	}
}

// maxMember bounds a member of an entry; a longer one is replaced by its length
// and hash. A list of entries stays one that can be sent.
const maxMember = 32 << 10

// Sum stands for content that the audit log does not keep.
type Sum struct {
	Bytes  int    `json:"bytes"`
	SHA256 string `json:"sha256"`
}

// SumOf sums content up.
func SumOf(raw []byte) *Sum {
	return &Sum{Bytes: len(raw), SHA256: fmt.Sprintf("%x", sha256.Sum256(raw))}
}

func bounded(v json.RawMessage) json.RawMessage {
	if len(v) <= maxMember {
		return v
	}
	b, _ := json.Marshal(SumOf(v)) // always has a form
	return b
}
