package nodeport

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/internal/certificate"
)

// TLSConfig secures the node port: TLS 1.3, with certificates of a private CA on
// both sides. A node's certificate names its node id, either as the URI
// praetor://node/<id> or as a DNS name equal to the id; it must be good for
// server and client authentication. The files are read again when they change,
// so certificates are renewed without a restart.
type TLSConfig struct {
	CertFile string // PEM: the node's certificate, then any between it and the CA
	KeyFile  string // PEM: its private key
	CAFile   string // PEM: the accepted CAs
}

// OpenTLS reads the files of the node with an id.
func OpenTLS(files TLSConfig, id string, log zerolog.Logger) (*certificate.Source, error) {
	if files.CAFile == "" {
		return nil, errors.New("node port: got no file of the cluster's CA")
	}
	check := func(chain []*x509.Certificate, cas *x509.CertPool) error {
		shown := tls.ConnectionState{PeerCertificates: chain} // as the other nodes see it
		if !namesNode(shown, id) {
			return fmt.Errorf("it names %s, want node %q", certNames(shown), id)
		}
		return cmp.Or(verifyChain(shown, cas, x509.ExtKeyUsageServerAuth), verifyChain(shown, cas, x509.ExtKeyUsageClientAuth))
	}
	s, err := certificate.Open(certificate.Files{Cert: files.CertFile, Key: files.KeyFile, CA: files.CAFile, Check: check}, log)
	if err != nil {
		return nil, fmt.Errorf("node port: %w", err)
	}
	return s, nil
}

// connectionTLS returns the settings for one connection. They check the chain of certificates
// instead of crypto/tls: a node is known by its id and not by a host name, and the id comes
// later, with the handshake frame.
func connectionTLS(s *certificate.Source, usage x509.ExtKeyUsage) *tls.Config {
	m := s.Current()
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		Certificates:           []tls.Certificate{m.Certificate},
		ClientAuth:             tls.RequireAnyClientCert,
		InsecureSkipVerify:     true, // VerifyConnection does it
		SessionTicketsDisabled: true,
		VerifyConnection:       func(cs tls.ConnectionState) error { return verifyChain(cs, m.CAs, usage) },
	}
}

func verifyChain(cs tls.ConnectionState, roots *x509.CertPool, usage x509.ExtKeyUsage) error {
	if len(cs.PeerCertificates) == 0 {
		return errors.New("got no certificate from the peer")
	}
	between := x509.NewCertPool()
	for _, c := range cs.PeerCertificates[1:] {
		between.AddCert(c)
	}
	_, err := cs.PeerCertificates[0].Verify(x509.VerifyOptions{
		Roots: roots, Intermediates: between, KeyUsages: []x509.ExtKeyUsage{usage},
	})
	return err
}

// namesNode says whether a peer's certificate is that of a node id.
func namesNode(cs tls.ConnectionState, id string) bool {
	if len(cs.PeerCertificates) == 0 {
		return false
	}
	cert := cs.PeerCertificates[0]
	want := nodeURI(id).String()
	for _, u := range cert.URIs {
		if u.String() == want {
			return true
		}
	}
	return slices.Contains(cert.DNSNames, id)
}
