// Package admission decides how many outcomes of one tenant are on their way through the
// log at a time, so that the writes of the others need not wait long.
package admission

import (
	"context"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Outcomes cost what they teach: an update for each model that learns from them,
// and a new view of each of these models for each command. Everybody's writes pass through
// one log, and each waits for what is before it. So a tenant's outcomes go into the log in
// portions, and only so many portions of one tenant are under way on a node: a write of
// another tenant waits for these and not for all that the first one sends. A tenant that
// has been alone for a while may send larger ones, as its outcomes are learned faster so.
const (
	// viewUpdates is what a new view of a model costs, in updates. A view took 9 to 14 µs of
	// CPU with three types of models, an update 0.2 to 0.7 µs.
	viewUpdates = 20
	// CommandUpdates is what one command of outcomes may cost, unless a few outcomes cost
	// more already: a few milliseconds.
	CommandUpdates = 8192
	// aloneUpdates is the same for a tenant that is alone. The largest request fits for a
	// tenant with 60 models that learn.
	aloneUpdates = 8 * CommandUpdates
	// commandsUnderWay is how many such commands one tenant may have under way on a node.
	commandsUnderWay = 2
	// aloneAfter is how long after the last write of another tenant one is alone.
	aloneAfter = time.Minute
)

// Shares has what every tenant has under way, by id.
type Shares struct {
	tenants sync.Map
	wide    Share // of all tenants, see Enter
	growth  Share // of all tenants, in bytes, see Reserve
	charged atomic.Int64

	latest   string       // tenant with a write; the apply goroutine's
	latestAt time.Time    // the same
	several  atomic.Int64 // when two tenants last took turns, Unix nanoseconds
}

// Wrote notes that a tenant's write is applied. It is for the apply goroutine.
func (s *Shares) Wrote(tenant string) {
	now := time.Now()
	if tenant != s.latest {
		if s.latest != "" && now.Sub(s.latestAt) < aloneAfter {
			s.several.Store(now.UnixNano())
		}
		s.latest = strings.Clone(tenant)
	}
	s.latestAt = now
}

// alone says that only one tenant writes.
func (s *Shares) alone() bool { return time.Since(time.Unix(0, s.several.Load())) >= aloneAfter }

// Updates returns what one command may cost.
func (s *Shares) Updates() int64 {
	if s.alone() {
		return aloneUpdates
	}
	return CommandUpdates
}

func (s *Shares) Of(tenant string) *Share {
	if v, ok := s.tenants.Load(tenant); ok {
		return v.(*Share)
	}
	v, _ := s.tenants.LoadOrStore(tenant, &Share{memory: Account{all: &s.charged}, changes: make(chan struct{}, ChangesUnderWay), lookUps: make(chan struct{}, 1)})
	return v.(*Share)
}

func (s *Shares) Drop(tenant string) { s.tenants.Delete(tenant) }

// Share is one tenant's.
type Share struct {
	Backlog Backlog
	memory  Account
	changes chan struct{} // see EnterChange
	lookUps chan struct{} // see LookUp

	all, ofFamily atomic.Int64 // see SetLearners

	mu      sync.Mutex
	used    int64
	waiting []*turn // first come, first served
}

type turn struct {
	cost, limit int64
	ready       chan struct{}
}

// SetLearners says how many models learn, and how many at most from the decisions of one family.
func (s *Share) SetLearners(all, ofFamily int) {
	s.all.Store(int64(all))
	s.ofFamily.Store(int64(ofFamily))
}

// AllFamilies is the number of families that an outcome without a family concerns.
const AllFamilies = math.MaxInt32

// learners returns how many models at most get the outcomes of so many families.
func (s *Share) learners(families int) int64 {
	return max(min(s.all.Load(), int64(families)*s.ofFamily.Load()), 1)
}

// Portion returns how many outcomes a command of so many updates may have. When the views
// alone cost more than that, it is as many as double their cost.
func (s *Share) Portion(families int, updates int64) int {
	return int(max(updates/s.learners(families)-viewUpdates, viewUpdates))
}

// Place is the room that a command has until it leaves.
type Place struct {
	Waited               bool
	tenant, wide, growth *Share
	cost, bytes          int64
}

// Weights returns how many weights the place has room for.
func (p Place) Weights() int64 { return p.cost * UpdateWeights }

// Leave gives the room back.
func (p Place) Leave() {
	if p.growth != nil {
		p.growth.leave(p.bytes)
	}
	if p.wide != nil {
		p.wide.leave(p.cost)
	}
	p.tenant.leave(p.cost)
}

// Enter waits for room for so many outcomes with so many weights, where a command may cost so
// many updates. An outcome that costs more by itself also takes turns with those of other
// tenants: one log entry has the commands of many. The models of the first share set the cost, and
// the room is the owner's: a sandbox uses that of its tenant.
func (s *Shares) Enter(ctx context.Context, of, owner *Share, outcomes, families int, weights, updates int64) (p Place, err error) {
	limit := commandsUnderWay * updates
	p.tenant, p.cost = owner, min(max(int64(outcomes+viewUpdates)*of.learners(families), weights/UpdateWeights), limit)
	if p.Waited, err = owner.enter(ctx, p.cost, limit); err != nil || weights <= updates*UpdateWeights {
		return p, err
	}
	if _, err = s.wide.enter(ctx, p.cost, limit); err != nil {
		p.Leave()
		return Place{}, err
	}
	p.wide = &s.wide
	return p, nil
}

// smallPart: a command that needs less than this part of the limit reserves no memory, so that
// narrow outcomes do not wait for wide ones.
const smallPart = 512

// Reserve waits until the commands of all tenants that are under way, with that of the place, may
// need at most limit bytes. Memory is charged only when a command is applied: without this, every
// tenant could be admitted to the same free memory. A larger command goes alone. After an error the
// place is left.
func (s *Shares) Reserve(ctx context.Context, p Place, bytes, limit int64) (Place, error) {
	if bytes < limit/smallPart {
		return p, nil
	}
	bytes = min(bytes, limit)
	waited, err := s.growth.enter(ctx, bytes, limit)
	if err != nil {
		p.Leave()
		return Place{}, err
	}
	p.Waited, p.growth, p.bytes = p.Waited || waited, &s.growth, bytes
	return p, nil
}

// Hold calls f while none of the tenant's outcomes are under way on this node.
func (s *Share) Hold(ctx context.Context, f func() error) error {
	const all = commandsUnderWay * aloneUpdates
	if _, err := s.enter(ctx, all, all); err != nil {
		return err
	}
	defer s.leave(all)
	return f()
}

// enter waits until cost fits below limit; leave gives it back.
func (s *Share) enter(ctx context.Context, cost, limit int64) (waited bool, err error) {
	s.mu.Lock()
	if len(s.waiting) == 0 && s.used+cost <= limit {
		s.used += cost
		s.mu.Unlock()
		return false, nil
	}
	t := &turn{cost: cost, limit: limit, ready: make(chan struct{})}
	s.waiting = append(s.waiting, t)
	s.mu.Unlock()
	select {
	case <-t.ready:
		return true, nil
	case <-ctx.Done():
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	select {
	case <-t.ready: // just now
		s.used -= cost
	default:
		for i, w := range s.waiting {
			if w == t {
				s.waiting = append(s.waiting[:i:i], s.waiting[i+1:]...)
				break
			}
		}
	}
	s.next()
	return true, &decision.Error{Kind: decision.KindUnavailable, Op: "engine.Respond", Reason: "tenant_share", Err: ctx.Err(),
		Msg: "the outcomes of this tenant and its sandboxes under way take its whole share of the log; nothing was written: try again later, or let fewer models learn"}
}

func (s *Share) leave(cost int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.used -= cost
	s.next()
}

// next lets in who has room. s.mu is held.
func (s *Share) next() {
	for len(s.waiting) > 0 && s.used+s.waiting[0].cost <= s.waiting[0].limit {
		s.used += s.waiting[0].cost
		close(s.waiting[0].ready)
		s.waiting = s.waiting[1:]
	}
}
