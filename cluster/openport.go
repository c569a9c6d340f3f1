package cluster

import (
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/praetor-engine/praetor/cluster/nodeport"
	"github.com/praetor-engine/praetor/cluster/raftlogger"
	"github.com/praetor-engine/praetor/internal/certificate"
)

// openTransport returns Raft's transport and the address of this node in it. A node alone
// without a listener has no port.
func (n *Node) openTransport() (raft.Transport, raft.ServerAddress, error) {
	layer := n.cfg.Transport
	if layer == nil && n.cfg.Listen == "" {
		local, t := raft.NewInmemTransport(raft.ServerAddress(n.cfg.NodeID))
		return t, local, nil
	}
	if n.cfg.TLS != nil {
		var err error
		if n.certificates, err = nodeport.OpenTLS(*n.cfg.TLS, n.cfg.NodeID, n.log); err != nil {
			return nil, "", err
		}
	}
	if layer == nil {
		var err error
		if layer, err = ListenTCP(n.cfg.Listen); err != nil {
			return nil, "", fmt.Errorf("node port: %w; --raft-listen says where to listen", err)
		}
	}
	p := nodeport.Open(layer, nodeport.Config{
		Advertise: n.cfg.advertised(), Self: &n.dir.Owner.Self, Certificates: n.certificates, JoinSecrets: n.cfg.JoinSecrets, Peers: n.cfg.Peers,
		Check: n.checkData, OnRemoved: n.refusedAsRemoved, HasData: n.hasData, Serve: n.serve,
	}, n.log)
	n.net, n.links = nodeport.NewTransport(p, 2*n.cfg.times(false).heartbeat, raftlogger.New(n.log, false)), nodeport.NewLinks(p)
	return n.net, n.net.LocalAddr(), nil
}

// Transport carries the connections of the node port: it accepts those of the others and
// dials them. TLS, where configured, runs on top of it.
type Transport = nodeport.Transport

// ListenTCP returns a Transport over TCP.
func ListenTCP(address string) (Transport, error) { return nodeport.ListenTCP(address) }

// TLSConfig secures the node port with certificates that name node ids.
type TLSConfig = nodeport.TLSConfig

// startPort accepts connections, now that Raft runs.
func (n *Node) startPort() {
	n.net.Start(func(id string, term uint64) bool {
		return n.raft.State() == raft.Leader && n.raft.CurrentTerm() == term && n.knows(id)
	}, n.mayElect)
	n.onClose(func() error { n.links.Close(); return nil })
	n.work.Go(n.refuseCopy)
	n.work.Go(n.maintainMembership)
	n.work.Go(n.exchangeNotes)
	n.work.Go(n.watchMajority)
	n.work.Go(n.watchLag)
	n.work.Go(n.watchLeaderLink)
	n.work.Go(n.watchCalls)
	n.work.Go(func() {
		select {
		case <-n.failed: // whatever Raft still does, other nodes must not see it
			n.net.Close()
		case <-n.stop:
		}
	})
}

// Certificates are those of the node port; nil: there are none.
func (n *Node) Certificates() *certificate.Source { return n.certificates }

// WriteCertificates writes the certificates of nodes to a directory, from the CA there or a new
// one; see nodeport.WriteCertificates.
func WriteCertificates(dir string, nodes []string, validFor time.Duration) error {
	return nodeport.WriteCertificates(dir, nodes, validFor)
}
