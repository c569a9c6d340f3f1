// Package certtest writes the certificate files of a node, for tests. It does not import
// nodeport, so that the tests of nodeport can use it too.
package certtest

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

// CA is a *nodeport.CA.
type CA interface {
	Issue(nodeID string, hosts []string, validFor time.Duration) (cert, key []byte, err error)
	CertPEM() []byte
}

// Files can be assigned to a nodeport.TLSConfig.
type Files = struct{ CertFile, KeyFile, CAFile string }

// Issue writes the files of a node to dir, over those that are there, and returns their names.
func Issue(t testing.TB, ca CA, dir, id string, validFor time.Duration, hosts ...string) Files {
	t.Helper()
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	cert, key, err := ca.Issue(id, hosts, validFor)
	if err != nil {
		t.Fatal(err)
	}
	f := Files{CertFile: filepath.Join(dir, "cert.pem"), KeyFile: filepath.Join(dir, "key.pem"), CAFile: filepath.Join(dir, "ca.pem")}
	for name, b := range map[string][]byte{f.CertFile: cert, f.KeyFile: key, f.CAFile: ca.CertPEM()} {
		if err := os.WriteFile(name, b, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return f
}
