// Package nodeport is how nodes talk to each other: one port for Raft and for the requests
// of the node protocol.
//
// Purpose: after the handshake (handshake.go) both sides know which node, with which data,
// of which cluster is at the other end, and under TLS or with a join secret have proven it.
//
//	dialler                                     acceptor
//	Links (requests) ──┐                    ┌── Serve ──▶ Handler
//	                   ├── Port ◀──────▶ Port ──┤
//	RaftTransport ─────┘                    └── RaftTransport ──▶ Raft
//
// Invariants:
//   - No byte is decoded before the handshake, and no memory is taken for bytes that have
//     not arrived.
//   - Connections, requests and their bytes are bounded. One more connection in the handshake
//     ends the oldest one there, so that idle ones do not lock out nodes.
//   - A muted node sends nothing to others, so that a leader that cannot write is replaced.
package nodeport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster/members"
	"github.com/praetor-engine/praetor/internal/certificate"
)

// Bounds of the node port.
const (
	// handshakeTimeout bounds everything before a connection is known.
	handshakeTimeout = 3 * time.Second
	// maxStrangers are the connections in the handshake. One more ends the oldest, so that
	// idle ones do not lock out nodes.
	maxStrangers = 64
	// maxConns are the connections after it; a peer needs about six.
	maxConns = 512
)

// Port is the node port: one listener for Raft's streams and the node protocol,
// and the dialler of both. See handshake.go for how connections begin.
type Port struct {
	layer     Transport
	advertise string // empty: the listener's own address
	self      *members.Self
	tls       *certificate.Source // nil: plain
	secrets   [][]byte            // join secrets: the first proves this node, each proves another; none: no proofs
	log       zerolog.Logger
	strange   zerolog.Logger                                         // a few lines a minute, however many connections cause them
	check     func(id string, i members.Incarnation) members.Verdict // whether a node may be a member
	onRemoved func(*RefusedError)                                    // called when a peer says that this node was removed
	hasData   func() bool                                            // whether this node has applied a command
	serve     func(c net.Conn, peer string)                          // the node protocol
	muted     atomic.Bool                                            // no new connections to others
	places    *places                                                // other addresses of nodes than those in the log
	own       atomic.Int64                                           // connections that came with this node's own id
	claim     atomic.Pointer[Claim]                                  // see noteClaim

	raft chan net.Conn
	stop chan struct{}
	work sync.WaitGroup

	mu        sync.Mutex
	strangers []net.Conn // in the handshake, the oldest first
	conns     map[net.Conn]struct{}
	closed    bool
}

func newPort(layer Transport, advertise string, self *members.Self, source *certificate.Source, log zerolog.Logger) *Port {
	return &Port{
		layer: layer, advertise: advertise, self: self, tls: source, log: log,
		strange:   log.Sample(&zerolog.BurstSampler{Burst: 3, Period: time.Minute}),
		check:     func(string, members.Incarnation) members.Verdict { return members.Accepted },
		onRemoved: func(*RefusedError) {},
		hasData:   func() bool { return false },
		serve:     func(c net.Conn, _ string) { c.Close() },
		raft:      make(chan net.Conn),
		stop:      make(chan struct{}),
		conns:     make(map[net.Conn]struct{}),
		places:    newPlaces(nil),
	}
}

// Config configures a Port.
type Config struct {
	Advertise    string // the address that the peers know; empty: the listener's own
	Self         *members.Self
	Certificates *certificate.Source // nil: no TLS
	// JoinSecrets are what nodes prove to each other, see secret.go: the first is this
	// node's, each is accepted from others. None: no proof.
	JoinSecrets []string
	Peers       []members.Peer // where nodes are configured to be

	Check     func(id string, i members.Incarnation) members.Verdict // whether a node may be a member
	OnRemoved func(*RefusedError)                                    // called when a peer says that this node was removed
	HasData   func() bool                                            // whether this node has applied a command
	Serve     func(c net.Conn, peer string)                          // the node protocol
}

// Open makes a port on a layer, which it closes. RaftTransport.Start starts it.
func Open(layer Transport, c Config, log zerolog.Logger) *Port {
	p := newPort(layer, c.Advertise, c.Self, c.Certificates, log)
	for _, secret := range c.JoinSecrets {
		p.secrets = append(p.secrets, []byte(secret))
	}
	p.places = newPlaces(c.Peers)
	p.check, p.onRemoved, p.hasData, p.serve = c.Check, c.OnRemoved, c.HasData, c.Serve
	return p
}

// Greet connects to a node and closes the connection. A member that knows that this node was
// removed says so in the handshake, and nowhere else.
func (p *Port) Greet(id, address string) error {
	c, _, err := p.dial(connNode, id, address, dialTimeout)
	if err != nil {
		return err
	}
	return c.Close()
}

// start accepts connections until Close. The functions of the port must be set.
func (p *Port) start() { p.work.Go(p.accept) }

// acceptPause is how long a failing listener, such as one out of file
// descriptors, is left alone.
const acceptPause = 50 * time.Millisecond

func (p *Port) accept() {
	for {
		c, err := p.layer.Accept()
		if err != nil {
			select {
			case <-p.stop:
				return
			case <-time.After(acceptPause):
				p.log.Warn().Err(err).Msg("node port: cannot accept a connection; trying again")
				continue
			}
		}
		if p.admitStranger(c) {
			p.work.Go(func() { p.receive(c) })
		}
	}
}

func (p *Port) admitStranger(c net.Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed || len(p.conns) >= maxConns {
		c.Close()
		return false
	}
	if len(p.strangers) >= maxStrangers {
		p.strangers[0].Close()
		p.strangers = slices.Delete(p.strangers, 0, 1)
	}
	p.strangers = append(p.strangers, c)
	return true
}

// finishHandshake notes that a connection is known, or closes it.
func (p *Port) finishHandshake(c net.Conn, known bool) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if i := slices.Index(p.strangers, c); i >= 0 {
		p.strangers = slices.Delete(p.strangers, i, i+1)
	} else {
		known = false // it was ended for another one
	}
	if known && !p.closed && len(p.conns) < maxConns {
		p.conns[c] = struct{}{}
		return true
	}
	c.Close()
	return false
}

func (p *Port) forget(c net.Conn) {
	p.mu.Lock()
	delete(p.conns, c)
	p.mu.Unlock()
}

// receive handles a connection from its first byte on.
func (p *Port) receive(raw net.Conn) {
	c, h, err := p.welcome(raw)
	if !p.finishHandshake(raw, err == nil) {
		if err != nil {
			p.log.Debug().Err(err).Stringer("from", raw.RemoteAddr()).Msg("node port: connection refused")
		}
		return
	}
	known := &knownConn{Conn: c, raw: raw, port: p}
	if h.kind == connNode {
		p.serve(known, h.From)
		known.Close()
		return
	}
	select {
	case p.raft <- known:
	case <-p.stop:
		known.Close()
	}
}

// welcome reads the hello of a stranger and answers it.
func (p *Port) welcome(c net.Conn) (net.Conn, Hello, error) {
	if err := c.SetDeadline(time.Now().Add(handshakeTimeout)); err != nil {
		return nil, Hello{}, err
	}
	var secured *tls.Conn
	if p.tls != nil {
		secured = tls.Server(c, connectionTLS(p.tls, x509.ExtKeyUsageClientAuth))
		if err := secured.Handshake(); err != nil {
			return nil, Hello{}, fmt.Errorf("TLS: %w", err)
		}
		c = secured
	}
	h, version, err := readHello(c)
	var proven *exchange
	if err == nil && version == challengeVersion && len(p.secrets) > 0 {
		proven, h, version, err = p.askProof(c, h.nonce)
	}
	if err != nil {
		return nil, h, err
	}
	why := p.judge(h, version, secured, proven)
	answer := p.hello(byte(why), h.From)
	if proven != nil {
		answer = append(answer, proven.proof(acceptorSide, h.encode(), answer)...)
	}
	if _, err := c.Write(answer); err != nil {
		return nil, h, fmt.Errorf("handshake: %w", err)
	}
	if why != welcome {
		if why >= wantsSecret {
			p.strange.Warn().Str("member", h.From).Stringer("from", c.RemoteAddr()).Msg("node port: connection refused: the two nodes do not have the same join secret")
		}
		return nil, h, fmt.Errorf("node %q: %s", h.From, why)
	}
	return c, h, c.SetDeadline(time.Time{})
}

func (p *Port) judge(h Hello, version byte, secured *tls.Conn, proven *exchange) refusal {
	mine := p.self.Cluster()
	if h.From == p.self.ID {
		p.own.Add(1)
	}
	switch {
	case version == challengeVersion:
		return noSecret
	case version != helloVersion:
		return wrongVersion
	case len(p.secrets) > 0 && proven == nil:
		return wantsSecret
	case proven != nil && proven.secret == nil:
		return wrongSecret
	case h.kind != connRaft && h.kind != connNode:
		return wrongKind
	case h.to != "" && h.to != p.self.ID, h.From == p.self.ID, h.From == "":
		return wrongNode
	}
	p.noteClaim(h, secured)
	switch {
	case mine.Known() && h.Cluster.Known() && mine != h.Cluster:
		return wrongCluster
	case secured != nil && !namesNode(secured.ConnectionState(), h.From):
		return wrongCert
	}
	// A node with other data than this one knows may have its id back, and lead. An empty one
	// only asks to join.
	if p.check(h.From, h.Incarnation) == members.RemovedData {
		return wasRemoved
	}
	return welcome
}

// hello is this node's frame.
func (p *Port) hello(kind byte, to string) []byte {
	h := Hello{kind: kind, Cluster: p.self.Cluster(), Incarnation: p.self.Incarnation, From: p.self.ID, to: to}
	return h.encode()
}

// dial connects to a node; an empty id: to any. The connection that it returns has passed the
// handshake on both sides. When the node does not answer at address, dial tries where it
// answered last and where it is configured.
func (p *Port) dial(kind byte, id, address string, timeout time.Duration) (net.Conn, Hello, error) {
	var errs []error
	for _, a := range p.places.order(id, address) {
		c, h, err := p.dialAt(kind, id, a, timeout)
		if err == nil {
			p.places.note(h.From, a)
			return c, h, nil
		}
		errs = append(errs, err)
		if refused := (*RefusedError)(nil); errors.As(err, &refused) && refused.Peer == id {
			break // it was found
		}
	}
	return nil, Hello{}, errors.Join(errs...)
}

// Copied reports whether another process answers as this node at the address that the peers
// know: a machine was copied with its data. A node that asks there meets itself otherwise.
func (p *Port) Copied(timeout time.Duration) bool {
	before := p.own.Load()
	c, _, err := p.dialAt(connNode, "", p.Addr().String(), timeout)
	if err == nil { // another node has the address
		_ = c.Close()
		return false
	}
	refused := (*RefusedError)(nil)
	return errors.As(err, &refused) && refused.Peer == p.self.ID && p.own.Load() == before
}

func (p *Port) dialAt(kind byte, id, address string, timeout time.Duration) (net.Conn, Hello, error) {
	if p.muted.Load() {
		return nil, Hello{}, ErrMuted
	}
	timeout = min(timeout, handshakeTimeout)
	select {
	case <-p.stop:
		return nil, Hello{}, net.ErrClosed
	default:
	}
	c, err := p.layer.Dial(address, timeout)
	if err != nil {
		return nil, Hello{}, err
	}
	conn, h, err := p.introduce(c, kind, id, address, timeout)
	if err != nil {
		c.Close()
		var refused *RefusedError
		if errors.As(err, &refused) && refused.why == wasRemoved && refused.detail == "" {
			p.onRemoved(refused)
		}
		return nil, h, err
	}
	return conn, h, nil
}

// introduce is the dialler's half of the handshake.
func (p *Port) introduce(c net.Conn, kind byte, id, address string, timeout time.Duration) (net.Conn, Hello, error) {
	if err := c.SetDeadline(time.Now().Add(timeout)); err != nil {
		return nil, Hello{}, err
	}
	var secured *tls.Conn
	if p.tls != nil {
		secured = tls.Client(c, connectionTLS(p.tls, x509.ExtKeyUsageServerAuth))
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		if err := secured.HandshakeContext(ctx); err != nil {
			return nil, Hello{}, fmt.Errorf("node at %s: TLS: %w", address, err)
		}
		c = secured
	}
	h, version, err := p.exchangeHellos(c, p.hello(kind, id), address)
	if err != nil {
		return nil, h, err
	}
	if err := p.judgeAnswer(h, version, id, address, secured); err != nil {
		return nil, h, err
	}
	return c, h, c.SetDeadline(time.Time{})
}

// exchangeHellos sends this node's frame and reads the answer, both with proofs
// where there is a join secret.
func (p *Port) exchangeHellos(c net.Conn, mine []byte, address string) (h Hello, version byte, err error) {
	var proven *exchange
	message := mine
	if len(p.secrets) > 0 {
		if proven, err = p.challenge(c, address); err != nil {
			return h, 0, err
		}
		message = slices.Concat(mine, proven.proof(diallerSide, mine))
	}
	if _, err = c.Write(message); err != nil {
		return h, 0, fmt.Errorf("handshake: %w", err)
	}
	if h, version, err = readHello(c); err != nil {
		return h, version, fmt.Errorf("node at %s: %w", address, err)
	}
	if proven != nil {
		err = proven.checkAnswer(c, mine, h, address)
	}
	return h, version, err
}

// judgeAnswer checks the node that answered. A refusal with a detail is this node's own
// decision.
func (p *Port) judgeAnswer(h Hello, version byte, id, address string, secured *tls.Conn) error {
	refuse := func(why refusal, format string, args ...any) error {
		return &RefusedError{Peer: h.From, Address: address, why: why, detail: fmt.Sprintf(format, args...)}
	}
	mine := p.self.Cluster()
	switch {
	case version != helloVersion:
		return refuse(wrongVersion, "it answers in version %d, this build speaks version %d", version, helloVersion)
	case secured != nil && !namesNode(secured.ConnectionState(), h.From):
		return refuse(wrongCert, "it names %s", certNames(secured.ConnectionState()))
	case id != "" && h.From != id:
		return refuse(wrongNode, "got node %q, want node %q", h.From, id)
	case h.From == p.self.ID:
		return refuse(wrongNode, "it has this node's own id %q", h.From)
	case mine.Known() && h.Cluster.Known() && mine != h.Cluster:
		return refuse(wrongCluster, "got cluster %s, want cluster %s", h.Cluster, mine)
	case h.kind != byte(welcome):
		return &RefusedError{Peer: h.From, Address: address, why: refusal(h.kind)}
	}
	switch p.check(h.From, h.Incarnation) {
	case members.OtherData:
		return refuse(wrongData, "as this node knows")
	case members.RemovedData:
		return refuse(wasRemoved, "as this node knows")
	}
	return nil
}

// certNames lists what a peer's certificate is for, for messages.
func certNames(cs tls.ConnectionState) string {
	var names []string
	if len(cs.PeerCertificates) > 0 {
		for _, u := range cs.PeerCertificates[0].URIs {
			names = append(names, u.String())
		}
		names = append(names, cs.PeerCertificates[0].DNSNames...)
	}
	return strings.Join(names, ", ")
}

// Addr returns the address that the peers know.
func (p *Port) Addr() net.Addr {
	if p.advertise == "" {
		return p.layer.Addr()
	}
	return address(p.advertise)
}

type address string

func (address) Network() string  { return "tcp" }
func (a address) String() string { return string(a) }

// Close ends the listener and every connection that was accepted.
func (p *Port) Close() error {
	p.mu.Lock()
	if p.closed {
		p.mu.Unlock()
		return nil
	}
	p.closed = true
	close(p.stop)
	for _, c := range p.strangers {
		c.Close()
	}
	for c := range p.conns {
		c.Close()
	}
	p.mu.Unlock()
	err := p.layer.Close()
	p.work.Wait()
	return err
}

// knownConn is an accepted connection after its handshake.
type knownConn struct {
	net.Conn
	raw  net.Conn
	port *Port
}

func (k *knownConn) Close() error {
	k.port.forget(k.raw)
	return k.Conn.Close()
}
