package certificate

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
)

// write makes files with a certificate that is its own CA.
func write(t *testing.T, dir string, expires time.Time) Files {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(expires.Unix()), NotBefore: time.Now().Add(-time.Hour), NotAfter: expires, IsCA: true, BasicConstraintsValid: true}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	files := Files{Cert: filepath.Join(dir, "cert.pem"), Key: filepath.Join(dir, "key.pem"), CA: filepath.Join(dir, "ca.pem")}
	cert := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	for name, b := range map[string][]byte{files.Cert: cert, files.CA: cert, files.Key: pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER})} {
		if err := os.WriteFile(name, b, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return files
}

func TestFilesAreReadAgain(t *testing.T) {
	dir, first, second := t.TempDir(), time.Now().Add(time.Hour).Truncate(time.Second), time.Now().Add(48*time.Hour).Truncate(time.Second)
	files := write(t, dir, first)
	s, err := Open(files, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	before := s.Current()
	if !before.Expires.Equal(first) || before.CAs == nil {
		t.Errorf("got %v and CAs %v, want the end %v and the CAs", before.Expires, before.CAs, first)
	}
	write(t, dir, second)
	later := time.Now().Add(time.Minute)
	for _, name := range []string{files.Cert, files.Key, files.CA} {
		if err := os.Chtimes(name, later, later); err != nil {
			t.Fatal(err)
		}
	}
	s.looked = time.Now()
	if s.Current() != before {
		t.Error("got the files read again within a second, want them looked at rarely")
	}
	s.looked = time.Time{}
	after := s.Current()
	if !after.Expires.Equal(second) {
		t.Fatalf("got the end %v, want that of the new certificate, %v", after.Expires, second)
	}
	// Half a replacement leaves what there is.
	if err := os.WriteFile(files.Key, []byte("half"), 0o600); err != nil {
		t.Fatal(err)
	}
	s.looked = time.Time{}
	if s.Current() != after || s.Reload() == nil || s.Current() != after {
		t.Error("got a key that does not fit the certificate, want the last good pair")
	}
	write(t, dir, first)
	if err := s.Reload(); err != nil || !s.Current().Expires.Equal(first) {
		t.Errorf("got %v and the end %v after a reload, want %v", err, s.Current().Expires, first)
	}
}

// A renewal that went wrong must not take a node out of service that has a good certificate.
func TestEndedCertificateReplacesNoGoodOne(t *testing.T) {
	dir, good := t.TempDir(), time.Now().Add(time.Hour).Truncate(time.Second)
	files := write(t, dir, good)
	var log bytes.Buffer
	s, err := Open(files, zerolog.New(&log))
	if err != nil {
		t.Fatal(err)
	}
	write(t, dir, time.Now().Add(-time.Minute))
	for range 3 {
		if s.Reload() == nil || !s.Current().Expires.Equal(good) {
			t.Fatalf("got the end %v, want that of the certificate before, %v", s.Current().Expires, good)
		}
	}
	if n := strings.Count(log.String(), "\n"); n != 1 {
		t.Errorf("got %d lines for one bad certificate, want 1:\n%s", n, log.String())
	}
	// Without a better one it is used: the node starts, and says what is wrong.
	if _, err := Open(files, zerolog.Nop()); err != nil {
		t.Errorf("Open() with an ended certificate: %v", err)
	}
}

func TestAChainThatIsCutOffReplacesNoGoodOne(t *testing.T) {
	files := write(t, t.TempDir(), time.Now().Add(time.Hour))
	s, err := Open(files, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	leaf, err := os.ReadFile(files.Cert)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(files.Cert, append(leaf, leaf[:len(leaf)/2]...), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := s.Reload(); err == nil || s.Usable() {
		t.Errorf("Reload() = %v, want a refusal, and files that are not usable", err)
	}
}

func TestOpenRefuses(t *testing.T) {
	good := write(t, t.TempDir(), time.Now().Add(time.Hour))
	other := write(t, t.TempDir(), time.Now().Add(time.Hour))
	for name, files := range map[string]Files{
		"nothing":         {},
		"another's key":   {Cert: good.Cert, Key: other.Key},
		"no CA in a file": {Cert: good.Cert, Key: good.Key, CA: good.Key},
		"absent CA":       {Cert: good.Cert, Key: good.Key, CA: "/does/not/exist"},
	} {
		if _, err := Open(files, zerolog.Nop()); err == nil {
			t.Errorf("%s: got no error", name)
		}
	}
}
