package idempotency

import (
	"fmt"
	"slices"
	"strconv"
	"testing"

	"pgregory.net/rapid"

	"github.com/praetor-engine/praetor/internal/decision"
)

func TestFind(t *testing.T) {
	a := New()
	key := KeyOf(1, Request, "k")
	if key == KeyOf(2, Request, "k") || key == KeyOf(1, Outcome, "k") || key == KeyOf(1, Request, "l") {
		t.Error("keys of other tenants, scopes or texts are equal")
	}
	a.Add(&Answer{Key: key, Tenant: 1, Fingerprint: 7, At: 1000, Body: []byte("first")})
	if got, err := a.Find(1, key, 7, 1000+Lifetime-1); err != nil || got == nil || string(got.Body) != "first" {
		t.Errorf("Find() = %+v, %v, want the first answer", got, err)
	}
	if _, err := a.Find(1, key, 8, 2000); decision.KindOf(err) != decision.KindConflict {
		t.Errorf("Find() with another content = %v, want a conflict", err)
	}
	if got, err := a.Find(1, key, 8, 1000+Lifetime); got != nil || err != nil {
		t.Errorf("Find() after 24 hours = %+v, %v, want nothing", got, err)
	}
}

// The estimate of the answers' memory holds for answers that are really there.
func TestBound(t *testing.T) {
	const size = overhead + 40
	a := New()
	a.Limit(100 * size)
	for i := range 10_000 {
		a.Add(&Answer{Key: KeyOf(1, Outcome, strconv.Itoa(i)), Tenant: 1, At: decision.Time(i), Body: make([]byte, 40)})
		if a.Bytes() > 100*size {
			t.Fatalf("%d bytes after %d answers, want at most %d", a.Bytes(), i+1, 100*size)
		}
	}
	if a.Len() != 100 || a.Evicted() != 9900 {
		t.Errorf("%d answers, %d evicted, want 100 and 9900", a.Len(), a.Evicted())
	}
	if got, _ := a.Find(1, KeyOf(1, Outcome, "9900"), 0, 10_000); got == nil {
		t.Error("the oldest that fits is gone")
	}
	if got, _ := a.Find(1, KeyOf(1, Outcome, "9899"), 0, 10_000); got != nil {
		t.Error("one that does not fit is there")
	}
	if q := a.tenants[1]; len(q.queue)-q.head > 200 || cap(q.queue) > 20_000 {
		t.Errorf("the queue has %d places for 100 answers", cap(q.queue))
	}
	a.DropTenant(1)
	if a.Len() != 0 || a.Bytes() != 0 {
		t.Errorf("%d answers of %d bytes after the tenant is gone, want none", a.Len(), a.Bytes())
	}
}

// A tenant with many keys takes nothing of the share of the others.
func TestANeighbourKeepsItsShare(t *testing.T) {
	a := New()
	a.Limit(300 * overhead)
	add := func(tenant uint32, i int, at decision.Time) {
		a.Add(&Answer{Key: KeyOf(tenant, Outcome, strconv.Itoa(i)), Tenant: tenant, Fingerprint: 1, At: at})
	}
	for i := range 100 {
		add(1, i, 1)
	}
	for i := range 100_000 {
		add(2+uint32(i%2), i, 2)
	}
	for i := range 100 {
		if got, err := a.Find(1, KeyOf(1, Outcome, strconv.Itoa(i)), 1, 3); got == nil || err != nil {
			t.Fatalf("the answer to key %d of 100 is gone (%v): the neighbours took its room", i, err)
		}
	}
	if got := len(a.tenants[2].byKey); got != 100 {
		t.Errorf("a busy tenant has %d answers, want its share of 100", got)
	}
}

func TestSandboxesHaveTheShareOfTheirTenant(t *testing.T) {
	a, owners := New(), map[uint32]uint32{}
	a.Limit(200 * overhead)
	for i := range 100 {
		a.Add(&Answer{Key: KeyOf(1, Outcome, strconv.Itoa(i)), Tenant: 1, At: 1})
	}
	for i := range uint32(10_000) {
		sandbox := 3 + i/500
		if i%500 == 0 {
			owners[sandbox] = 2
			a.Share(owners)
		}
		a.Add(&Answer{Key: KeyOf(sandbox, Outcome, fmt.Sprint(i)), Tenant: sandbox, At: 2})
	}
	if got := len(a.tenants[1].byKey); got != 100 || a.Len() != 200 {
		t.Errorf("the neighbour of 20 sandboxes has %d of %d answers, want 100 of 200", got, a.Len())
	}
}

// reference is the answers as slow and simple as their rules read.
type reference struct {
	answers []*Answer // oldest first
	max     int64
	swept   decision.Time
	evicted uint64
}

func (m *reference) bytes(of func(*Answer) bool) (n int64) {
	for _, a := range m.answers {
		if of(a) {
			n += a.size()
		}
	}
	return n
}

func all(*Answer) bool { return true }

func (m *reference) add(a *Answer) {
	m.answers = slices.DeleteFunc(m.answers, func(o *Answer) bool { return o.Key == a.Key })
	m.answers = append(m.answers, a)
	expired := func(o *Answer) bool { return a.At-o.At >= Lifetime }
	if a.At-m.swept >= sweepInterval {
		m.swept = a.At
		m.answers = slices.DeleteFunc(m.answers, expired)
	}
	for m.bytes(all) > m.max {
		largest, most := uint32(0), int64(0)
		for tenant := range uint32(tenants) {
			if n := m.bytes(func(o *Answer) bool { return o.Tenant == tenant }); n > most {
				largest, most = tenant, n
			}
		}
		i := slices.IndexFunc(m.answers, func(o *Answer) bool { return o.Tenant == largest })
		if !expired(m.answers[i]) {
			m.evicted++
		}
		m.answers = slices.Delete(m.answers, i, i+1)
	}
}

const tenants = 4

func (a *Answers) figures() string { return fmt.Sprint(a.Len(), a.Bytes(), a.Evicted()) }

// The answers do what their rules say, also with a snapshot anywhere in between, and
// equal answers have equal digests.
func TestAgainstReference(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, m, at := New(), &reference{max: DefaultMaxBytes}, decision.Time(1)
		t.Repeat(map[string]func(*rapid.T){
			"": func(t *rapid.T) {
				if got, want := a.figures(), fmt.Sprint(len(m.answers), m.bytes(all), m.evicted); got != want {
					t.Fatalf("answers, bytes, evicted = %s, want %s", got, want)
				}
				for _, want := range m.answers {
					if got, err := a.Find(want.Tenant, want.Key, want.Fingerprint, want.At); got == nil || got.At != want.At || err != nil {
						t.Fatalf("Find() = %+v, %v, want %+v", got, err, want)
					}
				}
			},
			"add": func(t *rapid.T) {
				tenant := uint32(rapid.IntRange(0, tenants-1).Draw(t, "tenant"))
				key := KeyOf(tenant, Request, rapid.SampledFrom([]string{"a", "b", "c", "d", "e", "f"}).Draw(t, "key"))
				if first, _ := a.Find(tenant, key, 1, at); first == nil {
					ans := &Answer{Key: key, Tenant: tenant, Fingerprint: 1, At: at, Body: make([]byte, rapid.IntRange(0, 400).Draw(t, "size"))}
					a.Add(ans)
					m.add(ans)
				}
			},
			"limit": func(t *rapid.T) {
				m.max = int64(rapid.IntRange(1, 5).Draw(t, "kilobytes")) << 10
				a.Limit(m.max)
			},
			"tick": func(t *rapid.T) {
				at += rapid.SampledFrom([]decision.Time{1, 1000, 40_000, Lifetime / 3, Lifetime}).Draw(t, "later")
			},
			"drop": func(t *rapid.T) {
				if rapid.IntRange(0, 9).Draw(t, "rarely") == 0 {
					a.DropTenant(1)
					m.answers = slices.DeleteFunc(m.answers, func(o *Answer) bool { return o.Tenant == 1 })
				}
			},
			"snapshot": func(t *rapid.T) {
				form := a.Capture().Append(nil)
				again, err := Restore(string(form))
				if err != nil {
					t.Fatal(err)
				}
				again.Limit(m.max)
				if got, want := again.Digest(nil), a.Digest(nil); string(got) != string(want) {
					t.Fatalf("the digest after a snapshot is %x, want %x", got, want)
				}
				if got := again.Capture().Append(nil); string(got) != string(form) {
					t.Fatalf("the second snapshot is %x, want %x", got, form)
				}
				a = again
			},
		})
	})
}

// Whatever differs shows in the digest.
func TestDigestCoversEveryField(t *testing.T) {
	base := Answer{Key: Key{1}, Tenant: 1, Fingerprint: 2, At: 3, ID: decision.InteractionID{Index: 4, Seq: 5}, Class: decision.Positive, RecordedFor: 6, Body: []byte("x")}
	digest := func(change func(*Answer)) string {
		a, ans := New(), base
		change(&ans)
		a.Add(&ans)
		return string(a.Digest(nil))
	}
	want := digest(func(*Answer) {})
	for name, change := range map[string]func(*Answer){
		"key": func(a *Answer) { a.Key[15]++ }, "tenant": func(a *Answer) { a.Tenant++ }, "fingerprint": func(a *Answer) { a.Fingerprint++ },
		"time": func(a *Answer) { a.At++ }, "index": func(a *Answer) { a.ID.Index++ }, "seq": func(a *Answer) { a.ID.Seq++ },
		"class": func(a *Answer) { a.Class++ }, "recorded for": func(a *Answer) { a.RecordedFor++ }, "body": func(a *Answer) { a.Body = []byte("y") },
	} {
		if digest(change) == want {
			t.Errorf("another %s gives the same digest", name)
		}
	}
}

func FuzzRestore(f *testing.F) {
	a := New()
	a.Add(&Answer{Key: KeyOf(1, Request, "k"), Tenant: 1, At: 3, Body: []byte("{}")})
	a.Add(&Answer{Key: KeyOf(1, Outcome, "k"), Tenant: 1, At: 3, ID: decision.InteractionID{Index: 1, Seq: 2}, Class: decision.Positive})
	f.Add(string(a.Capture().Append(nil)))
	f.Add("\x01\x00\x00\xff\xff\xff\xff\x0f")
	f.Fuzz(func(t *testing.T, form string) {
		a, err := Restore(form)
		if err != nil {
			return
		}
		// What can be read can be written, and then reads the same.
		want := a.Capture().Append(nil)
		again, err := Restore(string(want))
		if err != nil || string(again.Capture().Append(nil)) != string(want) {
			t.Errorf("after a round trip: %v, %x, want %x", err, again.Capture().Append(nil), want)
		}
	})
}

func BenchmarkAdd(b *testing.B) {
	b.ReportAllocs()
	a := New()
	i := 0
	for b.Loop() {
		i++
		key := KeyOf(1, Outcome, strconv.Itoa(i))
		if ans, _ := a.Find(1, key, 1, decision.Time(i)); ans == nil {
			a.Add(&Answer{Key: key, Tenant: 1, Fingerprint: 1, At: decision.Time(i)})
		}
	}
}
