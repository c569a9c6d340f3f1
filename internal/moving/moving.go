// Package moving moves a tenant from one cluster to another while it is used: it calls both.
//
// Any number of runs may overlap, stall or end anywhere. Each step names its attempt, and the
// cluster checks that in its log, so no step relies on what was read before:
//
//   - An attempt makes its copy once, and its pieces go into no other. So a copy that enters is complete.
//   - The new copy is deleted only before it takes writes.
//   - The old copy is deleted only after the copy of the same attempt takes writes.
//   - A tenant that has left comes back only after the new copy is deleted.
package moving

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
)

// The places of a tenant, see package catalogue.
const (
	home, copying, leaving, left = "home", "copying", "leaving", "left"
	arriving, entering           = "arriving", "entering"
)

// moveLease is how long a tenant waits for the next step. Then it takes writes again where it was.
const moveLease = time.Minute

// Move is a tenant on its way.
type Move struct {
	TenantID string
	From, To *client.Client // with the operators' keys
	// Switch has the proxy send the tenant's requests to the other cluster.
	Switch func(ctx context.Context) error
	// Lost are the decisions that Run could not move. It has them after an error too.
	Lost []api.LostDecisions

	began time.Time // of the time without writes
}

// Run moves the tenant and returns how long its writes waited, 0 if an earlier call knows. It may
// be called again after it was stopped anywhere: until the other cluster has all of the tenant, it
// begins anew, and then it goes on.
func (m *Move) Run(ctx context.Context) (waited time.Duration, err error) {
	was, is, err := m.places(ctx)
	if err != nil {
		return 0, err
	}
	attempt := client.Attempt(was.Attempt)
	switch {
	case was.Place != left:
		if attempt, err = m.takeOver(ctx, is); err != nil {
			return 0, err
		}
		if err := m.prepare(ctx, attempt); err != nil {
			return 0, errors.Join(err, m.giveUp(ctx, attempt))
		}
		// From here on the tenant does not come back by itself.
		if _, err := m.From.Tenants.Move(ctx, m.TenantID, left, 0, attempt); err != nil {
			return 0, fmt.Errorf("the tenant's writes may wait until the move goes on: %w", err)
		}
	case is.Attempt == was.Attempt && is.Place == entering:
	case is.Attempt == was.Attempt && is.Place == home && is.Attempt != "":
		return 0, m.discard(ctx, m.From, attempt)
	default:
		return 0, fmt.Errorf("tenant %s has left, but the other cluster does not have the copy of that move", m.TenantID)
	}
	if err := m.finish(ctx, attempt); err != nil {
		return 0, fmt.Errorf("the tenant's writes wait until the move goes on: %w", err)
	}
	if !m.began.IsZero() {
		waited = time.Since(m.began)
	}
	return waited, m.discard(ctx, m.From, attempt)
}

// Undo gives the move up: the tenant goes on where it was.
func (m *Move) Undo() error {
	ctx, cancel := context.WithTimeout(context.Background(), moveLease)
	defer cancel()
	was, is, err := m.places(ctx)
	if err != nil {
		return err
	}
	attempt := client.Attempt(was.Attempt)
	switch {
	case is.Place == home:
		err = fmt.Errorf("the other cluster has a tenant %s that takes writes", m.TenantID)
	case was.Place == left:
		err = m.discard(ctx, m.To, attempt)
	default:
		attempt, err = m.takeOver(ctx, is)
	}
	if err == nil {
		_, err = m.From.Tenants.Move(ctx, m.TenantID, home, 0, attempt)
	}
	return err
}

// places returns the tenant as both clusters have it, if it can move from one to the other.
func (m *Move) places(ctx context.Context) (from, to api.Tenant, err error) {
	if from, err = m.find(ctx, m.From); err != nil {
		return from, to, err
	}
	if to, err = m.find(ctx, m.To); err != nil {
		return from, to, err
	}
	switch {
	case from.Place == "":
		err = fmt.Errorf("there is no tenant %s here", m.TenantID)
	case from.Place == arriving || from.Place == entering:
		err = fmt.Errorf("tenant %s moves to this cluster, not from it: the clusters are swapped", m.TenantID)
	case to.Place == copying || to.Place == leaving || to.Place == left:
		err = fmt.Errorf("tenant %s moves away from the other cluster: the clusters are swapped, or the same", m.TenantID)
	case to.Place == home && from.Place != left:
		err = fmt.Errorf("the other cluster has a tenant %s already", m.TenantID)
	}
	return from, to, err
}

// find returns the tenant in a cluster. It has no place if it does not exist.
func (m *Move) find(ctx context.Context, in *client.Client) (api.Tenant, error) {
	for t, err := range in.Tenants.All(ctx) {
		if err != nil || t.ID == m.TenantID {
			t.Place = cmp.Or(t.Place, home)
			return t, err
		}
	}
	return api.Tenant{}, nil
}

// takeOver begins an attempt, which ends all earlier ones, and deletes what has arrived of them.
func (m *Move) takeOver(ctx context.Context, arrived api.Tenant) (client.Option, error) {
	name := rand.Text()
	attempt := client.Attempt(name)
	t, err := m.From.Tenants.Move(ctx, m.TenantID, copying, time.Hour, attempt)
	switch {
	case err != nil:
		return nil, err
	case t.Attempt != name:
		err = errors.New("this cluster has an older build, which cannot tell two moves apart: upgrade it first")
	case arrived.Place != "":
		err = m.discard(ctx, m.To, client.Attempt(arrived.Attempt))
	}
	if err != nil {
		return nil, errors.Join(err, m.giveUp(ctx, attempt))
	}
	return attempt, nil
}

// prepare copies the tenant, first what does not change while it goes on, and stops its writes
// for the rest.
func (m *Move) prepare(ctx context.Context, attempt client.Option) error {
	from, to := m.From.Tenants, m.To.Tenants
	if _, err := to.Move(ctx, m.TenantID, arriving, 0, attempt); err != nil {
		return err
	}
	position, err := from.Copy(ctx, m.TenantID, client.CopyInteractions, 0, to, attempt)
	if err == nil { // what came meanwhile is less
		position, err = from.Copy(ctx, m.TenantID, client.CopyInteractions, position, to, attempt)
	}
	if err != nil {
		return err
	}
	m.began = time.Now()
	if _, err := from.Move(ctx, m.TenantID, leaving, moveLease, attempt); err != nil {
		return err
	}
	if _, err := from.Copy(ctx, m.TenantID, client.CopyAll, position, to, attempt); err != nil {
		return err
	}
	_, err = to.Move(ctx, m.TenantID, entering, 0, attempt)
	return err
}

// giveUp ends an attempt of this run before the tenant has left. What another one has taken over
// stays as it is.
func (m *Move) giveUp(ctx context.Context, attempt client.Option) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), moveLease)
	defer cancel()
	_, err := m.From.Tenants.Move(ctx, m.TenantID, home, 0, attempt)
	return errors.Join(except(err, http.StatusConflict), except(m.discard(ctx, m.To, attempt), http.StatusConflict))
}

// discard deletes the copy that an attempt brought to a cluster or left there.
func (m *Move) discard(ctx context.Context, in *client.Client, attempt client.Option) error {
	return except(in.Tenants.Delete(ctx, m.TenantID, attempt), http.StatusNotFound)
}

// except returns err, unless it is an answer with this status.
func except(err error, status int) error {
	if client.HasStatus(err, status) {
		return nil
	}
	return err
}

// everywhere waits until each node that is well knows the tenant: the proxy may ask any.
func everywhere(ctx context.Context, to *client.Client) error {
	status, err := to.Cluster.Status(ctx)
	if err != nil {
		return err
	}
	written := status.AppliedIndex
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		behind := slices.ContainsFunc(status.Nodes, func(n api.NodeStatus) bool { return n.Healthy && n.AppliedIndex != nil && *n.AppliedIndex < written })
		if !behind {
			return nil
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
		if status, err = to.Cluster.Status(ctx); err != nil {
			return err
		}
	}
}

// finish has the proxy and then the other cluster take over.
func (m *Move) finish(ctx context.Context, attempt client.Option) error {
	if err := everywhere(ctx, m.To); err != nil {
		return err
	}
	if err := m.Switch(ctx); err != nil {
		return err
	}
	// Also those of the scores that were answered here in the meantime.
	lost, err := m.From.Tenants.HandOver(ctx, m.TenantID, m.To.Tenants)
	if m.Lost = append(m.Lost, lost...); err != nil {
		return err
	}
	_, err = m.To.Tenants.Move(ctx, m.TenantID, home, 0, attempt)
	return err
}
