package monitor

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/intern"
)

// The bounds of what is stored of a bandit's arms.
const (
	// MaxArms is how many arms are counted by name on a node; further ones count
	// together under no name.
	MaxArms = 256
	// maxArmBytes bounds their ids together.
	maxArmBytes = 64 * MaxArms
	// A model that has fewArms takes further ones from the sharedArms of its tenant and that one's sandboxes.
	fewArms    = 16
	sharedArms = 256 * MaxArms
	// ArmDays is how many days the counts are stored, today's included.
	ArmDays = weekDays + 1
	// keptResets is how many resets are stored of a model.
	keptResets = 20
)

// ArmCount is how often an arm was served: chosen among several, or forced, as a
// request named it or had no other. One that could have been chosen and was not has
// neither.
type ArmCount struct {
	OfferID string `json:"offer"`
	Chosen  uint64 `json:"chosen,omitempty"`
	Forced  uint64 `json:"forced,omitempty"`
}

func (a *ArmCount) served() uint64 { return a.Chosen + a.Forced }

// Reset is when somebody reset what a model learned of a scope, such as offer "a".
type Reset struct {
	Scope string
	At    decision.Time
}

func byOffer(a ArmCount, offerID string) int { return strings.Compare(a.OfferID, offerID) }

// addArms adds counts to those of a day, which are ascending and at most as many as
// the nodes of a cluster can name.
func addArms(to, arms []ArmCount) []ArmCount {
	if len(to) == 0 {
		to = slices.Grow(to, len(arms))
	}
	for _, a := range arms {
		at, found := slices.BinarySearchFunc(to, a.OfferID, byOffer)
		if !found {
			if len(to) > MaxArms && a.OfferID != "" {
				to = addArms(to, []ArmCount{{"", a.Chosen, a.Forced}})
				continue
			}
			to = slices.Insert(to, at, ArmCount{OfferID: a.OfferID})
		}
		to[at].Chosen += a.Chosen
		to[at].Forced += a.Forced
	}
	return to
}

// armCounts counts what one node's requests chose. Counting takes no lock and
// allocates nothing except for an arm that was not seen before.
type armCounts struct {
	choices atomic.Uint64
	returns atomic.Uint64                        // see Day.Returns
	counts  atomic.Pointer[map[string]*armCount] // replaced when an arm joins
	mu      sync.Mutex                           // of replacing it
	bytes   atomic.Int64                         // of the ids in counts
	shared  *atomic.Int64                        // how many of the sharedArms are taken
	own     int64                                // by this model
	others  armCount                             // beyond MaxArms
	taken   Date                                 // when take was last called
}

type armCount struct {
	chosen, forced atomic.Uint64
	eligible       atomic.Bool
	seen           atomic.Uint64 // the last look at which it was a candidate
	reported       Date          // of take: when it last reported the arm
}

// of returns the count of an arm. The offer's id may be in memory that is used
// again.
func (c *armCounts) of(offerID string) *armCount {
	if all := c.counts.Load(); all != nil {
		if n := (*all)[offerID]; n != nil {
			return n
		}
		if c.full(*all) {
			return &c.others
		}
	}
	return c.add(offerID)
}

func (c *armCounts) full(all map[string]*armCount) bool {
	return len(all) >= MaxArms || c.bytes.Load() >= maxArmBytes || c.many(all) && c.shared.Load() >= sharedArms
}

func (c *armCounts) many(all map[string]*armCount) bool {
	return len(all) >= fewArms || c.bytes.Load() >= maxArmBytes/MaxArms*fewArms
}

// forget gives all arms up.
func (c *armCounts) forget() {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counts.Store(nil)
	c.shared.Add(-c.own)
	c.own = 0
}

func (c *armCounts) add(offerID string) *armCount {
	c.mu.Lock()
	defer c.mu.Unlock()
	all, bytes := map[string]*armCount{}, int64(0)
	if old := c.counts.Load(); old != nil {
		if n := (*old)[offerID]; n != nil {
			return n
		}
		if c.full(*old) {
			return &c.others
		}
		if c.many(*old) {
			c.own++
			c.shared.Add(1)
		}
		all, bytes = maps.Clone(*old), c.bytes.Load()
	}
	c.bytes.Store(bytes + int64(len(offerID)))
	n := new(armCount)
	all[intern.Clone(offerID)] = n
	c.counts.Store(&all)
	return n
}

// eligibleEvery is how many choices share one look at the arms that could have been
// chosen: the look costs as much as counting them all.
const eligibleEvery = 16

// Choose records that a bandit served an offer, which it chose among n.
func (t *Track) Choose(chosen string, n int, candidate func(i int) (offerID string)) {
	if t == nil || chosen == "" {
		return
	}
	if t.arms.Load() == nil {
		t.arms.CompareAndSwap(nil, &armCounts{shared: t.sharedArms})
	}
	c := t.arms.Load()
	if n < 2 {
		c.of(chosen).forced.Add(1)
	} else {
		c.of(chosen).chosen.Add(1)
	}
	choice := c.choices.Add(1)
	if choice%eligibleEvery != 1 || n < 2 {
		return
	}
	look, returned := choice/eligibleEvery+1, false
	for i := range n {
		a := c.of(candidate(i))
		if !a.eligible.Load() {
			a.eligible.Store(true)
		}
		if last := a.seen.Swap(look); last != 0 && last+1 < look {
			returned = true
		}
	}
	if returned {
		c.returns.Add(1)
	}
}

// LevelReturns is the level of the log that has Day.Returns.
const LevelReturns = 23

func (c *armCounts) takeReturns() uint64 {
	if c == nil {
		return 0
	}
	return c.returns.Swap(0)
}

// take empties the counts. An arm that could have been chosen and was not is reported
// once a day. Where there is no room for further arms, all leave with the day; what
// is counted in that moment is lost.
func (c *armCounts) take(today Date) (arms []ArmCount) {
	if c == nil {
		return nil
	}
	all := c.counts.Load()
	if all == nil {
		return nil
	}
	take := func(offerID string, n *armCount) {
		a := ArmCount{offerID, n.chosen.Swap(0), n.forced.Swap(0)}
		if a.served() > 0 || (n.reported != today && n.eligible.Swap(false)) {
			arms, n.reported = append(arms, a), today
		}
	}
	for offerID, n := range *all {
		take(offerID, n)
	}
	take("", &c.others)
	slices.SortFunc(arms, func(a, b ArmCount) int { return strings.Compare(a.OfferID, b.OfferID) })
	if c.taken != today && c.full(*all) {
		c.forget()
	}
	c.taken = today
	return arms
}
