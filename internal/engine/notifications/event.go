package notifications

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/event"
)

// Events returns a tenant's events as they are on this node. It takes no lock.
func (s *Notifications) Events(tenant string) event.View {
	return s.Machine.Directory.Events(tenant)
}

// Beyond reports whether an id is after the end of the cluster's log, as one may be that was lost
// with a restore. Only the leader can tell that from a node that is behind.
func (s *Notifications) Beyond(ctx context.Context, id event.ID) (bool, error) {
	beyond := func() bool { return id.Index > max(s.Machine.History.Applied(), s.Node.AppliedIndex()) }
	if !beyond() {
		return false, nil
	}
	if err := s.Node.Barrier(ctx); err != nil {
		return false, err
	}
	return beyond(), nil
}

// Feed notifies those who wait for events. It costs the apply
// goroutine next to nothing, however many listen.
type Feed struct {
	changed   chan struct{} // gets a value when any tenant has events
	listening atomic.Int64

	mu        sync.Mutex
	listeners map[string]map[*Listener]struct{} // by tenant
}

// NewFeed returns a feed that nobody listens to.
func NewFeed() *Feed {
	return &Feed{changed: make(chan struct{}, 1), listeners: map[string]map[*Listener]struct{}{}}
}

// Notify wakes those who wait for the tenant's events.
func (f *Feed) Notify(tenant string) {
	select {
	case f.changed <- struct{}{}:
	default:
	}
	if f.listening.Load() == 0 {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for l := range f.listeners[tenant] {
		select {
		case l.woken <- struct{}{}:
		default: // it has yet to look
		}
	}
}

// Idle reports whether nobody waits for events.
func (f *Feed) Idle() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.listening.Load() == 0 && len(f.listeners) == 0
}

// Listener waits for a tenant's events.
type Listener struct {
	feed   *Feed
	tenant string
	woken  chan struct{}
}

// Listen returns a listener to a tenant's events; Close ends it.
func (s *Notifications) Listen(tenant string) *Listener {
	f := s.Feed
	l := &Listener{feed: f, tenant: tenant, woken: make(chan struct{}, 1)}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.listeners[tenant] == nil {
		f.listeners[tenant] = map[*Listener]struct{}{}
	}
	f.listeners[tenant][l] = struct{}{}
	f.listening.Add(1)
	return l
}

// Woken gets a value when there may be events that were not there when the last
// one was taken.
func (l *Listener) Woken() <-chan struct{} { return l.woken }

// Close ends the listener.
func (l *Listener) Close() {
	f := l.feed
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.listeners[l.tenant], l)
	if len(f.listeners[l.tenant]) == 0 {
		delete(f.listeners, l.tenant)
	}
	f.listening.Add(-1)
}
