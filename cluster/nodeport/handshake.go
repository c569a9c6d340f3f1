package nodeport

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"

	"github.com/praetor-engine/praetor/cluster/members"
)

// Every connection to a node port begins with two frames of a fixed size: the
// dialler's hello and the acceptor's answer. Both are read whole, within a
// deadline, and checked before a byte of anything else is looked at.
//
//	 0  magic        4 bytes   "PRTR"
//	 4  version      1 byte    1; 2 is a challenge, see secret.go
//	 5  kind         1 byte    hello: 1 Raft's streams, 2 the node protocol
//	                           answer: 0 welcome, else why not, see refusal
//	 6  lengths      2 bytes   of from and to
//	 8  cluster     16 bytes   zeros: not known
//	24  incarnation 16 bytes   of the sender's data directory
//	40  from        64 bytes   the sender's node id, padded with zeros
//	104 to          64 bytes   hello: the node that it wants; empty: any
//	                           answer: the asking node
//	168 checksum     4 bytes   CRC-32C of all before, little endian
const (
	helloMagic   = "PRTR"
	helloVersion = 1
	helloSize    = 172
)

// The kinds of connections.
const (
	connRaft byte = 1
	connNode byte = 2
)

// refusal says why a connection is refused; zero: it is not.
type refusal byte

const (
	welcome      refusal = iota
	wrongVersion         // the acceptor reads another version of the hello
	wrongKind            // neither Raft nor node protocol
	wrongNode            // another node lives at this address
	wrongCluster         // the nodes belong to different clusters
	wrongCert            // the certificate does not name the node id
	wrongData            // the sender's id is known with other data
	wasRemoved           // the sender was removed from the cluster
	wantsSecret          // the acceptor has a join secret, the sender proved none
	noSecret             // the sender has a join secret, the acceptor has none
	wrongSecret          // their join secrets differ
)

var refusals = [...]string{
	welcome:      "welcome",
	wrongVersion: "it reads another version of the handshake",
	wrongKind:    "it does not know this kind of connection",
	wrongNode:    "it is another node",
	wrongCluster: "it belongs to another cluster",
	wrongCert:    "the certificate does not name the node id",
	wrongData:    members.OtherData.String(),
	wasRemoved:   members.RemovedData.String(),
	wantsSecret:  "it wants a join secret and this node has none: give every node of the cluster the same",
	noSecret:     "it has no join secret and this node has one: give every node of the cluster the same",
	wrongSecret:  "its join secret is another than this node's: give every node of the cluster the same",
}

func (r refusal) String() string {
	if int(r) < len(refusals) {
		return refusals[r]
	}
	return fmt.Sprintf("refusal %d", byte(r))
}

// Hello is either frame.
type Hello struct {
	kind        byte // of connection, or the refusal
	Cluster     members.ClusterID
	Incarnation members.Incarnation
	From, to    string
	nonce       nonce // of a challenge, which has nothing else
}

func (h *Hello) encode() []byte {
	b := make([]byte, helloSize)
	copy(b, helloMagic)
	b[4], b[5] = helloVersion, h.kind
	b[6], b[7] = byte(len(h.From)), byte(len(h.to))
	copy(b[8:], h.Cluster[:])
	copy(b[24:], h.Incarnation[:])
	copy(b[40:40+members.MaxIDLength], h.From)
	copy(b[104:104+members.MaxIDLength], h.to)
	binary.LittleEndian.PutUint32(b[168:], crc32.Checksum(b[:168], castagnoli))
	return b
}

// errHello is a first frame that is no hello.
type errHello string

func (e errHello) Error() string { return "handshake: " + string(e) }

// decodeHello reads a frame of helloSize. Of another version it only says so:
// magic, version and size will stay.
func decodeHello(b []byte) (h Hello, version byte, err error) {
	if len(b) != helloSize || string(b[:4]) != helloMagic {
		return h, 0, errHello(fmt.Sprintf("got %d bytes %q..., want %d that begin with %q", len(b), b[:min(4, len(b))], helloSize, helloMagic))
	}
	if got, want := binary.LittleEndian.Uint32(b[168:]), crc32.Checksum(b[:168], castagnoli); got != want {
		return h, 0, errHello(fmt.Sprintf("checksum is %08x, want %08x", got, want))
	}
	switch version = b[4]; version {
	case helloVersion:
	case challengeVersion:
		copy(h.nonce[:], b[8:])
		return h, version, nil
	default:
		return h, version, nil
	}
	h.kind = b[5]
	copy(h.Cluster[:], b[8:])
	copy(h.Incarnation[:], b[24:])
	if h.From, err = paddedID(b[40:104], b[6]); err != nil {
		return h, version, err
	}
	h.to, err = paddedID(b[104:168], b[7])
	return h, version, err
}

func paddedID(b []byte, n byte) (string, error) {
	if int(n) > len(b) || len(bytes.Trim(b[n:], "\x00")) > 0 {
		return "", errHello(fmt.Sprintf("node id of %d bytes in %q", n, b))
	}
	id := string(b[:n])
	if id != "" && !members.ValidID(id) {
		return "", errHello(fmt.Sprintf("got node id %q, want letters, digits, '.', '-' and '_'", id))
	}
	return id, nil
}

func readHello(r io.Reader) (Hello, byte, error) {
	var b [helloSize]byte
	if _, err := io.ReadFull(r, b[:]); err != nil {
		return Hello{}, 0, fmt.Errorf("handshake: %w", err)
	}
	return decodeHello(b[:])
}

// RefusedError is a connection that the other side, or this one, refused in the handshake.
type RefusedError struct {
	Peer    string // the node that answered; empty: not known
	Address string
	why     refusal
	detail  string
}

// KnowsOther says that the peer belongs to a cluster that knows this node id with other data.
func (e *RefusedError) KnowsOther() bool {
	return e.why == wrongData || e.why == wasRemoved || e.why == wrongCluster
}

// Error names the node and the reason.
func (e *RefusedError) Error() string {
	s := fmt.Sprintf("node %q at %s: %s", e.Peer, e.Address, e.why)
	if e.detail != "" {
		s += " (" + e.detail + ")"
	}
	return s
}
