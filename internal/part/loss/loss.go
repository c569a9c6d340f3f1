// Package loss has the times at which nodes lost their pending decisions. The history has the
// answers to such decisions and not their silence, so trainings and experiments must leave them out.
package loss

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/part"
)

// KindReport is the kind of the command that a Loss is.
const KindReport command.Kind = 83

// Level is that of the builds that know losses.
const Level = 7

// LevelMoved is the level of a report that names a tenant.
const LevelMoved = 14

// LevelMembers is the level from which a loss has Members, and tenants share the list fairly.
const LevelMembers = 16

// maxLosses bounds the list; see makeRoom.
const maxLosses = 1000

// Lag is how far Through may be behind the end of a node, in milliseconds: it moves on every second.
const Lag = 2000

// MaxGrace is how long clients have at most to repeat their outcomes after an outage, in milliseconds.
const MaxGrace = 30_000

// Loss says that a node is gone for good, started without the decisions that it had, or had an outage.
type Loss struct {
	Node uint32 `json:"node"` // its decision.NodeNumber
	// Through: the node had recorded the silence of all reward windows that ended until then.
	Through decision.Time `json:"through"`
	Started decision.Time `json:"started" since:"7"`
	// TenantID names the tenant that brought the loss from another cluster; empty: it is of all.
	TenantID string `json:"tenantId,omitempty"`
	// Outage is set if the node kept its decisions, and took no writes for so long from Started on. Then it
	// is answers that are missing. The decisions of that time itself have decision.Outcome.InOutage.
	Outage decision.Time `json:"outage,omitempty" since:"15"`
	// Reported is when the node, or the leader, could write the report; 0: not known. A node that takes no writes
	// decides on while Through stands still, and clients repeat their answers until writes are back.
	Reported decision.Time `json:"reported,omitempty" since:"15"`
	// Members are the numbers of the cluster's nodes at the report; empty: not known. A decision whose id
	// names none of them came with its tenant from another cluster, and any node may have had it.
	Members []uint32 `json:"members,omitempty" since:"16"`
}

// mayHold reports whether the node may have had a decision whose id names a node.
func (l *Loss) mayHold(made uint32) bool {
	return l.Node == made || len(l.Members) > 0 && !slices.Contains(l.Members, made)
}

// outageReach is how many times its own length an outage reaches back. Answers get rarer with time, so
// an older decision loses less than one in so many. A short outage must not cost a long window.
const outageReach = 16

// reach returns how long before the loss a decision with a reward window may have been made.
func (l *Loss) reach(window decision.Time) decision.Time {
	if l.Outage != 0 {
		return min(window, outageReach*l.Outage)
	}
	return window
}

// KindAbsence is the kind of the command that an Absence is.
const KindAbsence command.Kind = 89

// LevelAbsence is the level of that command.
const LevelAbsence = 8

// Absence says that an experiment cannot wait any longer for the silence of a node that is away. It
// is not stored: the node may come back with its decisions.
type Absence struct {
	ExperimentID string        `json:"experimentId" since:"8"`
	Since        decision.Time `json:"since"`
}

// Has reports whether the decision of an outcome was open during one of the losses. window is the
// decision's reward window.
func Has(all []Loss, o *decision.Outcome, window decision.Time) bool {
	if id, ok := decision.ParseDecisionID(o.DecisionID); ok {
		second := decision.Time(id.Seconds) * 1000
		return slices.ContainsFunc(all, func(l Loss) bool {
			return second+1000+l.reach(window) > l.Through && second <= l.Started && l.mayHold(id.Node)
		})
	}
	// An id that the client chose names no node. So the decisions of all nodes are
	// left out. Without its decision's time, an answer is taken to have come at once.
	at := decision.Time(o.At)
	if o.Decided != 0 {
		at = o.Decided
	} else if o.Type == decision.NoResponse {
		at -= window
	}
	return slices.ContainsFunc(all, func(l Loss) bool { return at+l.reach(window) > l.Through && at <= min(l.Through+Lag, l.Started) })
}

// Follows reports whether an outcome at a time may answer a decision that one of the losses took. It is
// for outcomes without their decision: a client's id does not show where and when that was made.
func Follows(all []Loss, at, window decision.Time) bool {
	return slices.ContainsFunc(all, func(l Loss) bool {
		return l.Outage == 0 && at > l.Through && at <= max(min(l.Through+Lag, l.Started), l.Reported+MaxGrace)+window
	})
}

// AsOf corrects the losses that a wrong clock has dated. By one that was ahead, they would have all decisions
// until its date, and by one that was behind, none. It changes the slice.
func AsOf(all []Loss, now decision.Time) []Loss {
	all = withoutReplaced(all)
	for i := range all {
		l := &all[i]
		if max(l.Started, l.Reported) > now+maxSkew {
			l.Started, l.Reported = min(l.Started, l.Through+Lag), 0
		}
		if l.Outage == 0 && l.Started < l.Through {
			l.Started = l.Through + Lag
		}
	}
	return all
}

// Corrections returns reports that replace a node's losses with a start in the future. AsOf alone would
// take that start as true once it has passed.
func (s *List) Corrections(node uint32, now decision.Time) []Loss {
	sound := func(l Loss) bool {
		return l.Node != node || l.Outage != 0 || now < l.Through+Lag || l.Started <= now+maxSkew
	}
	all := s.published.Load()
	if all == nil || !slices.ContainsFunc(*all, func(l Loss) bool { return !sound(l) }) {
		return nil
	}
	wrong := slices.DeleteFunc(withoutReplaced(slices.Clone(*all)), sound)
	for i := range wrong {
		wrong[i].Started = now
	}
	return wrong
}

// withoutReplaced removes the losses that were reported again with a far earlier start.
func withoutReplaced(all []Loss) []Loss {
	type crash struct {
		node     uint32
		through  decision.Time
		tenantID string
	}
	latest := map[crash]decision.Time{}
	for _, l := range all {
		if l.Outage == 0 && l.Started >= l.Through {
			latest[crash{l.Node, l.Through, l.TenantID}] = l.Started
		}
	}
	return slices.DeleteFunc(all, func(l Loss) bool {
		started, ok := latest[crash{l.Node, l.Through, l.TenantID}]
		return ok && l.Outage == 0 && l.Started > started+maxSkew
	})
}

// maxSkew is how far clocks that agree may be apart, in milliseconds.
const maxSkew = 60_000

// List has the losses of a cluster.
type List struct {
	all       []Loss // immutable, replaced whole
	published atomic.Pointer[[]Loss]
}

// New returns an empty list.
func New() *List { return &List{} }

// Of returns the losses that concern a tenant, for any goroutine.
func (s *List) Of(tenantID string) []Loss {
	if all := s.published.Load(); all != nil {
		return of(*all, tenantID)
	}
	return nil
}

func of(all []Loss, tenantID string) []Loss {
	return slices.DeleteFunc(slices.Clone(all), func(l Loss) bool { return l.TenantID != "" && l.TenantID != tenantID })
}

// has reports whether the loss is known. It may be reported more than once, and by several nodes.
func (s *List) has(l Loss) bool {
	return slices.ContainsFunc(s.all, func(known Loss) bool {
		return known.Node == l.Node && known.Through == l.Through && known.Started == l.Started && known.TenantID == l.TenantID && known.Outage == l.Outage
	})
}

func (s *List) add(l Loss, level uint8) {
	if !s.has(l) {
		s.all = append(makeRoom(slices.Clone(s.all), level), l)
	}
}

// makeRoom removes from a full list the oldest loss of the tenant that has the most. The losses of all tenants
// count as those of one more. Each tenant that moves in brings a copy of its old cluster's list.
func makeRoom(all []Loss, level uint8) []Loss {
	for len(all) >= maxLosses {
		oldest := 0
		if level >= LevelMembers {
			counts, most := map[string]int{}, 0
			for i := range all {
				counts[all[i].TenantID]++
				most = max(most, counts[all[i].TenantID])
			}
			oldest = slices.IndexFunc(all, func(l Loss) bool { return counts[l.TenantID] == most })
		}
		all = slices.Delete(all, oldest, oldest+1)
	}
	return all
}

// Name implements part.Part.
func (s *List) Name() string { return "losses" }

// Commands implements part.Part.
func (s *List) Commands() []part.Command {
	report := func(e *part.Entry, l Loss) (part.Nothing, error) {
		if l.Outage == 0 && !s.has(l) {
			e.Machine.LoseSilence(l.Through, l.TenantID, "")
		}
		s.add(l, e.Level)
		return part.Nothing{}, nil
	}
	absent := func(e *part.Entry, a Absence) (part.Nothing, error) {
		e.Machine.LoseSilence(a.Since, "", a.ExperimentID)
		return part.Nothing{}, nil
	}
	silent := part.Unaudited("says what happened to a node")
	return []part.Command{part.On(KindReport, report, silent), part.On(KindAbsence, absent, silent)}
}

// Capture implements part.Part.
func (s *List) Capture() func() ([]byte, error) {
	all := s.all
	return func() ([]byte, error) {
		if len(all) == 0 {
			return nil, nil
		}
		return json.Marshal(all)
	}
}

// Restore implements part.Part.
func (s *List) Restore(form string) error {
	if form == "" {
		return nil
	}
	if err := json.Unmarshal([]byte(form), &s.all); err != nil {
		return fmt.Errorf("loss: %w", err)
	}
	return nil
}

// Adopt implements part.Part.
func (s *List) Adopt(from part.Part, tenantID string, level uint8) {
	for _, l := range of(from.(*List).all, tenantID) {
		l.TenantID = tenantID
		s.add(l, level)
	}
}

// DropTenant implements part.Part.
func (s *List) DropTenant(id string) {
	s.all = slices.DeleteFunc(slices.Clone(s.all), func(l Loss) bool { return l.TenantID == id })
}

// Publish implements part.Part.
func (s *List) Publish() {
	all := s.all
	s.published.Store(&all)
}
