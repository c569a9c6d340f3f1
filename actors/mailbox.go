package actors

import (
	"runtime/debug"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"
)

// mailbox has the messages that wait for one actor, in the order in which they came. While
// there are none it has neither memory for them nor a goroutine: most models are idle, and the
// library's own mailbox sets half a kilobyte aside for each.
type mailbox struct {
	mu      sync.Mutex
	waiting []letter
	working bool // a goroutine delivers
	to      actor.MessageInvoker
	log     *zerolog.Logger
}

// letter is a message of ours, or one of the library's to the actor itself.
type letter struct {
	message any
	library bool
}

func (m *mailbox) PostUserMessage(message any)   { m.post(letter{message, false}) }
func (m *mailbox) PostSystemMessage(message any) { m.post(letter{message, true}) }

func (m *mailbox) RegisterHandlers(to actor.MessageInvoker, _ actor.Dispatcher) { m.to = to }

func (m *mailbox) Start() {}

func (m *mailbox) UserMessageCount() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.waiting)
}

func (m *mailbox) post(l letter) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.waiting = append(m.waiting, l)
	if _, waits := l.message.(mark); !m.working && !waits {
		m.working = true
		go m.work()
	}
}

// work delivers until nothing waits.
func (m *mailbox) work() {
	for {
		m.mu.Lock()
		letters := m.waiting
		m.waiting = nil
		m.working = len(letters) > 0
		m.mu.Unlock()
		if len(letters) == 0 {
			return
		}
		for i := range letters {
			m.deliver(&letters[i])
			letters[i] = letter{}
		}
	}
}

// deliver is the supervision of last resort too. The actor recovers from every panic itself;
// should one escape, going on with the state there is beats the library's default, a restart
// with an empty one.
func (m *mailbox) deliver(l *letter) {
	defer func() {
		if r := recover(); r != nil {
			m.log.Error().Bytes("stack", debug.Stack()).Msgf("an actor panicked outside of a change, and goes on: %v", r)
		}
	}()
	if l.library {
		m.to.InvokeSystemMessage(l.message)
	} else {
		m.to.InvokeUserMessage(l.message)
	}
}
