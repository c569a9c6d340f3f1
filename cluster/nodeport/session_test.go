package nodeport

import (
	"context"
	"net"
	"sync"
	"testing"
	"time"
)

// slowHandler answers when it is released.
type slowHandler struct {
	Handler
	released chan struct{}
}

func (slowHandler) IsMember(string) bool { return true }

func (h slowHandler) Handle(_ context.Context, op byte, _ []byte, _ string) ([]byte, error) {
	if op == OpAsk {
		<-h.released
	}
	return nil, nil
}

// Each outcome at another node than its decision is a question, so hundreds can come at once.
func TestManyQuestionsWait(t *testing.T) {
	const count = 500
	near, far := net.Pipe()
	h, link := slowHandler{released: make(chan struct{})}, newLink(near, Hello{})
	var work sync.WaitGroup
	defer work.Wait()
	defer near.Close()
	work.Go(func() { _ = Serve(far, "n1", h) })
	work.Go(link.read)
	work.Go(link.ping)
	send := func(op byte, answers chan error) {
		if _, err := link.Send(op, time.Minute, nil, func(_ []byte, err error) { answers <- err }); err != nil {
			answers <- err
		}
	}
	answers, status := make(chan error, count), make(chan error, 1)
	for range count {
		send(OpAsk, answers)
	}
	send(OpStatus, status)
	if err := <-status; err != nil {
		t.Errorf("another request: %v", err)
	}
	close(h.released)
	for range count {
		if err := <-answers; err != nil {
			t.Fatal(err)
		}
	}
}
