// Package certificate holds certificates that are read from files, and again when
// the files change, so that they are renewed without a restart.
package certificate

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"
)

// Files are PEM files.
type Files struct {
	Cert string // the certificate, then any between it and the CA
	Key  string // its private key
	CA   string // the CAs whose certificates are accepted; empty: none are asked for
	// Check says why peers would refuse the certificate, which is the first of chain. It may be nil.
	Check func(chain []*x509.Certificate, cas *x509.CertPool) error
}

// Material is what the files hold.
type Material struct {
	Certificate tls.Certificate
	CAs         *x509.CertPool // nil without a CA file
	// Expires is when the first of the certificate, its CA and those between them ends.
	Expires time.Time
	begins  time.Time // when the last of chain does
	chain   []*x509.Certificate
}

// Source is the current content of the files. Its methods may be called from any
// goroutine.
type Source struct {
	files Files
	log   zerolog.Logger

	mu      sync.Mutex
	looked  time.Time
	stamps  [3]stamp
	current *Material
	refused string // the reason that was logged last, while it holds
}

type stamp struct {
	modified time.Time
	size     int64
}

// lookInterval is how often the files are looked at, at most.
const lookInterval = time.Second

// Open reads the files, which must fit together.
func Open(files Files, log zerolog.Logger) (*Source, error) {
	s := &Source{files: files, log: log}
	if err := s.read(); err != nil {
		return nil, err
	}
	if err := s.check(s.current); err != nil {
		log.Error().Err(err).Msg("the certificate will be refused; replace its files")
	}
	return s, nil
}

// Current returns what the files hold. Files that cannot be read, do not fit together because
// they are just being replaced, or would be refused by peers leave the old in place.
func (s *Source) Current() *Material {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.looked) < lookInterval {
		return s.current
	}
	stamps, err := s.stat()
	if err == nil && stamps == s.stamps {
		s.looked, s.refused = time.Now(), ""
		return s.current
	}
	s.replace()
	return s.current
}

// Usable reports whether the files are good as they are now. If not, the old content may still
// be in use, but a restart loses it.
func (s *Source) Usable() bool {
	err := s.check(s.Current())
	s.mu.Lock()
	defer s.mu.Unlock()
	return err == nil && s.refused == ""
}

// Reload reads the files now, whether they have changed or not. An error leaves the
// old content in place.
func (s *Source) Reload() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.replace()
}

func (s *Source) replace() error {
	if err := s.read(); err != nil {
		if reason := err.Error(); reason != s.refused { // the files are read again every second
			s.log.Error().Err(err).Msg("new certificates cannot be used; the old ones stay")
			s.refused = reason
		}
		return err
	}
	s.refused = ""
	s.log.Info().Str("file", s.files.Cert).Time("expires", s.current.Expires).Msg("certificates read again")
	return nil
}

func (s *Source) stat() (stamps [3]stamp, err error) {
	for i, name := range []string{s.files.Cert, s.files.Key, s.files.CA} {
		if name == "" && i == 2 {
			continue
		}
		info, err := os.Stat(name)
		if err != nil {
			return stamps, err
		}
		stamps[i] = stamp{info.ModTime(), info.Size()}
	}
	return stamps, nil
}

// read replaces the content when all files are good.
func (s *Source) read() error {
	s.looked = time.Now()
	stamps, err := s.stat() // before the content, so that what changes meanwhile is read again
	if err != nil {
		return err
	}
	cert, err := s.files.keyPair()
	if err != nil {
		return fmt.Errorf("certificate %s with key %s: %w", s.files.Cert, s.files.Key, err)
	}
	m := &Material{Certificate: cert}
	for _, der := range cert.Certificate {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			return fmt.Errorf("certificate %s: %w", s.files.Cert, err)
		}
		m.chain = append(m.chain, c)
		if m.Expires.IsZero() || c.NotAfter.Before(m.Expires) {
			m.Expires = c.NotAfter
		}
		if c.NotBefore.After(m.begins) {
			m.begins = c.NotBefore
		}
	}
	if s.files.CA != "" {
		if err := m.readCAs(s.files.CA); err != nil {
			return err
		}
	}
	if err := s.check(m); err != nil && s.current != nil && s.check(s.current) == nil {
		return err
	}
	s.stamps, s.current = stamps, m
	return nil
}

// keyPair is tls.LoadX509KeyPair, but it does not skip a certificate that is cut off.
func (f *Files) keyPair() (tls.Certificate, error) {
	chain, chainErr := os.ReadFile(f.Cert)
	key, keyErr := os.ReadFile(f.Key)
	if err := errors.Join(chainErr, keyErr); err != nil {
		return tls.Certificate{}, err
	}
	if bytes.LastIndex(chain, []byte("-----BEGIN CERTIFICATE-----")) > bytes.LastIndex(chain, []byte("-----END CERTIFICATE-----")) {
		return tls.Certificate{}, errors.New("the last certificate of the chain is cut off")
	}
	return tls.X509KeyPair(chain, key)
}

// check says why peers would refuse a certificate now.
func (s *Source) check(m *Material) error {
	if now := time.Now(); !now.After(m.begins) || !now.Before(m.Expires) {
		return fmt.Errorf("certificate %s with its CA is valid from %s to %s, and not now", s.files.Cert, m.begins.UTC().Format(time.RFC3339), m.Expires.UTC().Format(time.RFC3339))
	}
	if s.files.Check != nil {
		if err := s.files.Check(m.chain, m.CAs); err != nil {
			return fmt.Errorf("certificate %s: %w", s.files.Cert, err)
		}
	}
	return nil
}

// readCAs reads the accepted CAs. Of those that issued the chain, the one that lasts longest
// bounds Expires: a renewed CA may be in the file next to its old certificate.
func (m *Material) readCAs(file string) error {
	b, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	m.CAs = x509.NewCertPool()
	if !m.CAs.AppendCertsFromPEM(b) {
		return fmt.Errorf("got no certificate in %s, want those of the CA", file)
	}
	var ends time.Time
	for block, rest := pem.Decode(b); block != nil; block, rest = pem.Decode(rest) {
		ca, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			continue // the pool skips it too
		}
		issued := func(c *x509.Certificate) bool {
			return bytes.Equal(c.RawIssuer, ca.RawSubject) && c.CheckSignatureFrom(ca) == nil
		}
		if ca.NotAfter.After(ends) && slices.ContainsFunc(m.chain, issued) {
			ends = ca.NotAfter
		}
	}
	if !ends.IsZero() && ends.Before(m.Expires) {
		m.Expires = ends
	}
	return nil
}
