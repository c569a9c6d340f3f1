package endpoint

import (
	"context"
	"sync"
)

// There may be thousands of calls at a time, and an endpoint can send each nearly MaxBody and
// then wait. So only the beginning of an answer is read at once; the rest waits for a turn.
const (
	smallAnswer   = 32 << 10 // bytes
	largeAnswers  = 64       // at a time, of all tenants
	largeOfTenant = 8
)

// turns are the turns for large answers.
type turns struct {
	all chan struct{}

	mu       sync.Mutex
	byTenant map[string]*tenantTurns // of those with a turn or a wait for one
}

type tenantTurns struct {
	taken chan struct{}
	users int
}

// take waits for a turn until ctx ends. leave must be called in either case.
func (t *turns) take(ctx context.Context, tenant string) (leave func(), err error) {
	t.mu.Lock()
	own := t.byTenant[tenant]
	if own == nil {
		own = &tenantTurns{taken: make(chan struct{}, largeOfTenant)}
		t.byTenant[tenant] = own
	}
	own.users++
	t.mu.Unlock()
	var taken []chan struct{}
	leave = func() {
		for _, turn := range taken {
			<-turn
		}
		t.mu.Lock()
		defer t.mu.Unlock()
		if own.users--; own.users == 0 {
			delete(t.byTenant, tenant)
		}
	}
	for _, turn := range [...]chan struct{}{own.taken, t.all} {
		select {
		case turn <- struct{}{}:
			taken = append(taken, turn)
		case <-ctx.Done():
			return leave, ctx.Err()
		}
	}
	return leave, nil
}
