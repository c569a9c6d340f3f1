package state

import (
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/idempotency"
	"github.com/praetor-engine/praetor/internal/monitor"
)

// A copy of the registry is in no quota, so it would make the node full for all tenants.
func TestADigestMakesNoCopyOfTheRegistry(t *testing.T) {
	const keys, nameBytes = 2000, 10_000
	s := New(monitor.NewStore())
	if _, err := s.Catalogue.CreateTenant("t", "t", 1, 0); err != nil {
		t.Fatal(err)
	}
	name := strings.Repeat("k", nameBytes)
	for i := range keys {
		if _, err := s.Catalogue.CreateKey("t", catalogue.Key{ID: strconv.Itoa(i), Name: name}, catalogue.KeyHash{}, 1); err != nil {
			t.Fatal(err)
		}
	}
	p := PendingDigest{Digest: Digest{Parts: map[string]string{}}, CapturedParts: s.Digests()}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	d, err := p.Wait(t.Context())
	runtime.ReadMemStats(&after)
	if got, most := after.TotalAlloc-before.TotalAlloc, uint64(keys*nameBytes/4); err != nil || got > most {
		t.Errorf("allocated %d bytes, %v, want at most %d", got, err, most)
	}
	if got, want := d.Parts[Registry], "a01acbe077bf8d5f"; got != want { // as of builds that made a copy
		t.Errorf("fingerprint %s, want %s", got, want)
	}
}

// What is left by Only goes into the log of another cluster.
func TestAnExportHasNoErasedCustomers(t *testing.T) {
	s := New(monitor.NewStore())
	for _, id := range []string{"moves", "stays"} {
		if _, err := s.Catalogue.CreateTenant(id, id, 1, 0); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Own[1].Restore(`{"id":"lake","sequence":1,"removals":[{"sequence":1,"tenantId":"stays","customerId":"ann@example.com"}]}`); err != nil {
		t.Fatal(err)
	}
	s.Answers.Limit(1 << 20)
	s.Answers.Add(&idempotency.Answer{Body: []byte(`{"name":"ann@example.com"}`)})
	s.Only("moves")
	for _, p := range s.Capture() {
		var form strings.Builder
		if err := p.Encode(&form); err != nil || strings.Contains(form.String(), "ann@example.com") {
			t.Errorf("section %s: got %q, %v, want no customer of another tenant", p.Name, &form, err)
		}
	}
}
