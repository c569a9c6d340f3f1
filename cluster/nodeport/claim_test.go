package nodeport

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster/members"
	"github.com/praetor-engine/praetor/cluster/nodeport/certtest"
)

func TestWhoCanClaimANode(t *testing.T) {
	theirs, ours := members.ClusterID{1}, members.ClusterID{2}
	ca := newTestCA(t)
	certify := func(p *Port, ca *CA, name string) {
		source, err := OpenTLS(certtest.Issue(t, ca, filepath.Join(t.TempDir(), name), name, time.Hour), name, zerolog.Nop())
		must(t, err)
		p.tls = source
	}
	for name, test := range map[string]struct {
		to     string
		change func(a, b *Port)
		want   bool
	}{
		"with the secret":      {"n2", func(a, b *Port) { a.secrets, b.secrets = [][]byte{oldSecret}, [][]byte{oldSecret} }, true},
		"with a certificate":   {"n2", func(a, b *Port) { certify(a, ca, "n1"); certify(b, ca, "n2") }, true},
		"before the founding":  {"n2", func(_, b *Port) { b.self.SetCluster(members.ClusterID{}) }, true},
		"without the secret":   {"n2", func(_, b *Port) { b.secrets = [][]byte{oldSecret} }, false},
		"with another secret":  {"n2", func(a, b *Port) { a.secrets, b.secrets = [][]byte{newSecret}, [][]byte{oldSecret} }, false},
		"of another CA":        {"n2", func(a, b *Port) { certify(a, newTestCA(t), "n1"); certify(b, ca, "n2") }, false},
		"under another name":   {"n2", func(a, b *Port) { certify(a, ca, "n9"); certify(b, ca, "n2") }, false},
		"for another node":     {"n3", func(_, _ *Port) {}, false},
		"for any node":         {"", func(_, _ *Port) {}, false},
		"an empty node":        {"n2", func(a, _ *Port) { a.self.SetCluster(members.ClusterID{}) }, false},
		"a configured peer":    {"n2", func(_, b *Port) { b.places = newPlaces([]members.Peer{{ID: "n1", Address: "n1:1"}}) }, false},
		"the cluster it joins": {"n2", func(a, b *Port) { a.self.SetCluster(ours); b.self.SetCluster(members.ClusterID{}) }, false},
	} {
		a, b := pair(t, func(a, b *Port) {
			a.self.SetCluster(theirs)
			b.self.SetCluster(ours)
			test.change(a, b)
		})
		if c, _, err := a.dial(connNode, test.to, b.Addr().String(), handshakeTimeout); err == nil {
			c.Close()
		}
		b.self.SetCluster(ours)
		if got := b.Claim(); got.Recent() != test.want {
			t.Errorf("%s: got the claim %+v, want one: %t", name, got, test.want)
		}
	}
}
