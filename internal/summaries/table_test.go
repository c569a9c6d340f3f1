package summaries

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
)

// TestIndexAgainstMap adds and removes at random, with few distinct hashes so
// that probing runs long.
func TestIndexAgainstMap(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	var x index
	hashes := map[uint64]uint64{} // place → hash
	for step := range 50_000 {
		place := uint64(1 + rng.IntN(400))
		if hash, ok := hashes[place]; ok {
			x.remove(hash, place)
			delete(hashes, place)
		} else {
			hash := uint64(rng.IntN(1000)) * 7
			if slots := x.grown(1); slots != nil {
				x.slots = slots
			}
			x.insert(hash, place)
			hashes[place] = hash
		}
		probe := uint64(1 + rng.IntN(400))
		want := uint64(0)
		hash, ok := hashes[probe]
		if ok {
			want = probe
		}
		if got := x.find(hash, func(p uint64) bool { return p == probe }); got != want || x.used != len(hashes) {
			t.Fatalf("step %d: find() = %d of %d, want %d of %d", step, got, x.used, want, len(hashes))
		}
	}
}

// TestShardAgainstMaps makes customers come and go, with captures held in
// between: the captures must not change.
func TestShardAgainstMaps(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	tn := New(&Counters{}, nil, 0)
	sh := newShard(0)
	live := map[string]uint32{}
	for round := range 40 {
		frozen, want := sh.capture(), slices.Sorted(maps.Keys(live))
		for range 500 {
			n := rng.IntN(700)
			id := strings.Repeat("x", n%40) + fmt.Sprint("c", n)
			if c, ok := live[id]; ok {
				for sh.customers.at(c).rows != 0 {
					tn.offers.release(sh.removeRow(c, 0).offer)
				}
				sh.removeCustomer(c)
				delete(live, id)
				continue
			}
			sh.reserve(1)
			live[id] = sh.customer(id)
			o := tn.offers.intern(fmt.Sprint("o", rng.IntN(30)))
			o.refs++
			sh.addRow(live[id], o.number)
		}
		for id, c := range live {
			if got := sh.findCustomer(id); got != c {
				t.Fatalf("round %d: findCustomer(%q) = %d, want %d", round, id, got, c)
			}
		}
		var got []string
		if err := frozen.each(func(record []byte) error {
			r := wire.NewReader(string(record))
			id := r.String()
			if n := r.Count(minSummary); n != 1 || len(got) == len(want) {
				return fmt.Errorf("customer %d is %q with %d rows", len(got), id, n)
			}
			got = append(got, id)
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Fatalf("round %d: the capture has %d customers, want %d as they were", round, len(got), len(want))
		}
		sh.frozen.Add(-1)
	}
	if units, longest := sh.keys.units.len(), unitsOf(45)*700; units > longest {
		t.Errorf("ids take %d units, want at most %d: removed ones are used again", units, longest)
	}
}

func TestArenaKeepsTexts(t *testing.T) {
	sh := newShard(0)
	texts := map[uint32]string{}
	for i := range 2000 {
		s := strings.Repeat(string(rune('a'+i%26)), 1+i*7%MaxCustomerID)
		texts[sh.keys.put(s)] = s
	}
	for at, want := range texts {
		if got := sh.keys.text(at, uint16(len(want))); got != want {
			t.Fatalf("text(%d) = %q, want %q", at, got, want)
		}
	}
}

func TestOffersForgetWhatNobodyNames(t *testing.T) {
	tn := New(&Counters{}, nil, 0)
	kept := tn.offers.intern("kept")
	kept.refs++
	for i := range 10_000 {
		o := tn.offers.intern(fmt.Sprint("passing ", i))
		o.refs++
		if got := tn.offers.find(o.id); got != o || tn.offers.id(o.number) != o.id {
			t.Fatalf("find(%q) = %v", o.id, got)
		}
		tn.offers.release(o.number)
		if !o.dead.Load() || tn.offers.find(o.id) != nil {
			t.Fatalf("%q is still there", o.id)
		}
	}
	if tn.offers.find("kept") != kept || tn.offers.live != 1 || len(tn.offers.number) > 2 || len(*tn.offers.table.Load()) > 16 {
		t.Errorf("%d offers alive of %d numbers in %d slots, want 1 of 2", tn.offers.live, len(tn.offers.number), len(*tn.offers.table.Load()))
	}
}

func contact(customer, offer string, at int64) *decision.Outcome {
	return &decision.Outcome{CustomerID: customer, OfferID: offer, Class: decision.Positive, At: at}
}

// TestPlacesAreUsedAgain: the tables hold what is live and no more.
func TestPlacesAreUsedAgain(t *testing.T) {
	tn, limits := New(&Counters{}, nil, 0), Limits{Customers: 640, Summaries: 1280, OffersPerCustomer: 3}
	for i := range 10_000 {
		tn.Record(contact(fmt.Sprint("c", i/50*20+i%50), fmt.Sprint("o", i/50*(i%50)%97), int64(i)), false, &limits)
	}
	if live, slots := tn.offers.live, len(*tn.offers.table.Load()); live > 97 || slots > 512 {
		t.Errorf("%d offers are numbered in %d slots, want at most 97", live, slots)
	}
	var customers, rows int
	for i := range tn.shards {
		if sh := tn.shards[i].Load(); sh != nil {
			customers += int(sh.customers.len())
			rows += int(sh.rows.len())
		}
	}
	if customers > 640+2*Shards || rows > 1280+6*Shards {
		t.Errorf("tables of %d customers and %d rows, want at most 640 and 1280 and a few", customers, rows)
	}
}

func TestHotPathsAllocateNothing(t *testing.T) {
	tn, limits := New(&Counters{}, nil, 0), Limits{Customers: 640, Summaries: 1280, OffersPerCustomer: 3}
	o := contact("anna", "loan", 5)
	tn.Record(o, false, &limits)
	if got := testing.AllocsPerRun(100, func() { tn.Record(o, false, &limits) }); got != 0 {
		t.Errorf("a contact of a known customer allocates %v times, want 0", got)
	}
	var past Reader
	if got := testing.AllocsPerRun(100, func() { past.Open(tn, "anna"); past.Summary("loan") }); got != 0 {
		t.Errorf("Summary() allocates %v times, want 0", got)
	}
}

// Ids that share the low bits of Hash would lie in one run of slots, which every look-up goes through.
func TestChosenIDsMakeNoLongRuns(t *testing.T) {
	const n = 520
	sh, named := newShard(0), new(offers)
	for i := 0; named.live < n; i++ {
		if id := strconv.Itoa(i); Hash(id)%2048 == 0 {
			sh.reserve(1)
			sh.customer(id)
			named.intern(id)
		}
	}
	customers, ofOffers := 0, 0
	for sh.byCustomer.slots[customers] != 0 {
		customers++
	}
	for (*named.table.Load())[ofOffers].Load() != nil {
		ofOffers++
	}
	if max(customers, ofOffers) > n/2 {
		t.Errorf("got runs of %d customers and %d offers", customers, ofOffers)
	}
}
