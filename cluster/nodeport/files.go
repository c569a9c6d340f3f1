package nodeport

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// caLifetime is how long a CA is valid: it must outlive what it issues.
const caLifetime = 10 * 365 * 24 * time.Hour

// WriteCertificates writes to a directory ca.pem and ca-key.pem, unless they are there, and for
// each node ID.pem and ID-key.pem, which must not be there.
func WriteCertificates(dir string, nodes []string, validFor time.Duration) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	ca, err := authority(dir)
	if err != nil {
		return err
	}
	for _, id := range nodes {
		cert, key, err := ca.Issue(id, nil, validFor)
		if err != nil {
			return err
		}
		if err := writeNew(dir, id+".pem", cert, 0o644); err != nil {
			return err
		}
		if err := writeNew(dir, id+"-key.pem", key, 0o600); err != nil {
			return err
		}
	}
	return nil
}

// authority reads the CA of the directory, or makes one.
func authority(dir string) (*CA, error) {
	cert, err := os.ReadFile(filepath.Join(dir, "ca.pem"))
	if err == nil {
		key, err := os.ReadFile(filepath.Join(dir, "ca-key.pem"))
		if err != nil {
			return nil, err
		}
		return LoadCA(cert, key)
	}
	if !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	ca, err := NewCA("praetor cluster", caLifetime)
	if err != nil {
		return nil, err
	}
	key, err := ca.KeyPEM()
	if err != nil {
		return nil, err
	}
	if err := writeNew(dir, "ca-key.pem", key, 0o600); err != nil {
		return nil, err
	}
	return ca, writeNew(dir, "ca.pem", ca.CertPEM(), 0o644)
}

// writeNew writes a file that must not be there yet.
func writeNew(dir, name string, content []byte, mode os.FileMode) error {
	f, err := os.OpenFile(filepath.Join(dir, name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if errors.Is(err, os.ErrExist) {
		return fmt.Errorf("%w; to renew a node's certificate, move it and its key away first", err)
	}
	if err != nil {
		return err
	}
	if _, err := f.Write(content); err != nil {
		_ = f.Close()
		return err
	}
	return f.Close()
}
