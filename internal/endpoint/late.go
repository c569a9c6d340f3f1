package endpoint

import (
	"context"
	"net"
)

const maxLateDials = 16 // of one tenant

// lateDials has a place for each dial that outlives its call; net/http lets all of them go on. A few
// must, or an endpoint whose handshake takes longer than its timeout would never get a connection.
type lateDials chan struct{}

// callEnd is the context key of a call's Done channel. A dial has only the values of its call's context.
type callEnd struct{}

type dialFunc = func(ctx context.Context, network, hostPort string) (net.Conn, error)

// bound makes a dial end with its call, unless there is a place for it.
func (l lateDials) bound(dial dialFunc) dialFunc {
	return func(ctx context.Context, network, hostPort string) (net.Conn, error) {
		ended, _ := ctx.Value(callEnd{}).(<-chan struct{})
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		go func() {
			select {
			case <-ctx.Done():
				return
			case <-ended:
			}
			select {
			case l <- struct{}{}:
				<-ctx.Done()
				<-l
			default:
				cancel()
			}
		}()
		return dial(ctx, network, hostPort)
	}
}
