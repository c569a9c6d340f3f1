package nodeport

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster/nodeport/certtest"
)

func newTestCA(t testing.TB) *CA {
	t.Helper()
	ca, err := NewCA("test", time.Hour)
	must(t, err)
	return ca
}

func TestTLSHandshake(t *testing.T) {
	ours, theirs := newTestCA(t), newTestCA(t)
	expired := *ours
	expired.now = func() time.Time { return time.Now().Add(-time.Hour) }
	// A name in the place of the URI, as other tools make certificates.
	dns := func(ca *CA, dir, id string) TLSConfig { return certtest.Issue(t, ca, dir, "someone", time.Hour, id) }
	good := func(ca *CA, dir, id string) TLSConfig { return certtest.Issue(t, ca, dir, id, time.Hour) }
	type maker func(ca *CA, dir, id string) TLSConfig
	tests := map[string]struct {
		ca         *CA // of n1
		dial, list maker
		want       string // of n1's error; empty: accepted
	}{
		"good":                      {ours, good, good, ""},
		"named by DNS":              {ours, dns, dns, ""},
		"another CA":                {theirs, good, good, "TLS"},
		"expired on the dialler":    {&expired, func(ca *CA, dir, id string) TLSConfig { return certtest.Issue(t, ca, dir, id, time.Minute) }, good, ""},
		"expired on the other side": {ours, good, func(_ *CA, dir, id string) TLSConfig { return certtest.Issue(t, &expired, dir, id, time.Minute) }, "expired"},
		"dialler's name":            {ours, func(ca *CA, dir, id string) TLSConfig { return good(ca, dir, "n9") }, good, "the certificate does not name the node id"},
		"other side's name":         {ours, good, func(ca *CA, dir, id string) TLSConfig { return good(ca, dir, "n9") }, "it names praetor://node/n9"},
		"plain dialler":             {ours, nil, good, "handshake"},
		"plain other side":          {ours, good, nil, "TLS"},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			a, b := pair(t, func(a, b *Port) {
				for _, side := range []struct {
					p    *Port
					ca   *CA
					make maker
				}{{a, test.ca, test.dial}, {b, ours, test.list}} {
					if side.make == nil {
						continue
					}
					files := side.make(side.ca, filepath.Join(dir, side.p.self.ID), side.p.self.ID)
					source, err := OpenTLS(files, side.p.self.ID, zerolog.Nop())
					must(t, err)
					side.p.tls = source
				}
			})
			c, _, err := a.dial(connNode, "n2", b.Addr().String(), time.Second)
			if err == nil {
				defer c.Close()
			}
			want := test.want
			if name == "expired on the dialler" {
				want = "n" // whatever it is, it is refused by the other side
			}
			if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
				t.Errorf("got %v, want %q", err, want)
			}
		})
	}
}

func TestCA(t *testing.T) {
	ca := newTestCA(t)
	key, err := ca.KeyPEM()
	must(t, err)
	again, err := LoadCA(ca.CertPEM(), key)
	must(t, err)
	if _, _, err := again.Issue("n1", []string{"127.0.0.1", "host"}, time.Hour); err != nil {
		t.Error(err)
	}
	if _, _, err := ca.Issue("a/b", nil, time.Hour); err == nil {
		t.Error("got a certificate for a node id with a slash")
	}
	otherKey, err := newTestCA(t).KeyPEM()
	must(t, err)
	for name, pair := range map[string][2][]byte{"nothing": {}, "swapped": {key, ca.CertPEM()}, "another's key": {ca.CertPEM(), otherKey}} {
		if _, err := LoadCA(pair[0], pair[1]); err == nil {
			t.Errorf("%s: got no error", name)
		}
	}
}

// A certificate that the other nodes would refuse does not replace a good one.
func TestWrongCertificateReplacesNoGoodOne(t *testing.T) {
	ours, theirs, dir := newTestCA(t), newTestCA(t), t.TempDir()
	files := certtest.Issue(t, ours, dir, "n1", time.Hour)
	s, err := OpenTLS(files, "n1", zerolog.Nop())
	must(t, err)
	both := append(ours.CertPEM(), theirs.CertPEM()...)
	for _, step := range []struct {
		name, id string
		issuer   *CA
		cas      []byte
		good     bool
	}{
		{"another node's", "n2", ours, ours.CertPEM(), false},
		{"another CA's", "n1", theirs, ours.CertPEM(), false},
		{"the new CA too early", "n1", ours, theirs.CertPEM(), false},
		{"both CAs", "n1", ours, both, true},
		{"the new CA's", "n1", theirs, both, true},
		{"without the old CA", "n1", theirs, theirs.CertPEM(), true},
	} {
		before := s.Current()
		certtest.Issue(t, step.issuer, dir, step.id, time.Hour)
		must(t, os.WriteFile(files.CAFile, step.cas, 0o600))
		err := s.Reload()
		if taken := s.Current() != before; taken != step.good || s.Usable() != step.good {
			t.Errorf("%s: got taken %t, usable %t, %v, want %t", step.name, taken, s.Usable(), err, step.good)
		}
	}
	// Without a better one the node starts, and says what is wrong.
	if s, err := OpenTLS(files, "n2", zerolog.Nop()); err != nil || s.Usable() {
		t.Errorf("got %v, want files that are open and not usable", err)
	}
}

// A certificate ends with its CA. Other CAs in the file do not count.
func TestCertificateEndsWithItsCA(t *testing.T) {
	other, err := NewCA("test", time.Minute)
	must(t, err)
	for _, left := range []time.Duration{time.Hour, time.Nanosecond} {
		ca, err := NewCA("test", left)
		must(t, err)
		files := certtest.Issue(t, ca, t.TempDir(), "n1", 48*time.Hour)
		must(t, os.WriteFile(files.CAFile, append(other.CertPEM(), ca.CertPEM()...), 0o600))
		s, err := OpenTLS(files, "n1", zerolog.Nop())
		must(t, err)
		if got := s.Current().Expires; !got.Equal(ca.cert.NotAfter) {
			t.Errorf("got the end %v, want that of the CA, %v", got, ca.cert.NotAfter)
		}
	}
}
