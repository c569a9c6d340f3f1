// Package objectstore stores files under names, in a directory or in a bucket of S3-compatible
// storage. Backups and the lake go there.
package objectstore

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"time"
)

// Store has objects by name. Names are slash-separated paths, as fs.ValidPath has them.
// Its methods may be called concurrently; their errors name the store and the cause.
type Store interface {
	// Put stores size bytes. The object appears whole or not at all, in place of an older
	// one of the same name.
	Put(ctx context.Context, name string, from io.Reader, size int64) error
	// Replace is Put for an object that exists. In a directory it fails without that object: the
	// directory may be a mount point whose volume has just gone.
	Replace(ctx context.Context, name string, from io.Reader, size int64) error
	// Get opens an object; the error is fs.ErrNotExist when there is none.
	Get(ctx context.Context, name string) (io.ReadCloser, error)
	// List returns the objects whose names begin with prefix, by name. A store that nobody
	// has written to is empty.
	List(ctx context.Context, prefix string) ([]Object, error)
	// Delete removes an object; that there is none is no error.
	Delete(ctx context.Context, name string) error
}

// Object is what List says of one.
type Object struct {
	Name     string
	Size     int64
	Modified time.Time
}

const s3Scheme = "s3://"

// IsBucket says whether a location is in a bucket.
func IsBucket(location string) bool { return strings.HasPrefix(location, s3Scheme) }

// Open returns the store at a location, a directory or s3://BUCKET[/PREFIX]. It asks nobody:
// a bucket that cannot be reached fails the first call.
func Open(location string) (Store, error) {
	if IsBucket(location) {
		return openS3(location)
	}
	if location == "" {
		return nil, fmt.Errorf("a store needs a directory or s3://BUCKET/PREFIX")
	}
	return openMount(location), nil
}

// OpenShared is Open of a store that others read: in a directory, who may enter it may read
// its files.
func OpenShared(location string) (Store, error) {
	s, err := Open(location)
	if m, ok := s.(*mount); ok {
		m.dir.shared = true
	}
	return s, err
}

// Split returns the store's location and the name of an object in it: what stands behind
// the last slash.
func Split(location string) (store, name string) {
	i := strings.LastIndexByte(location, '/')
	return location[:i+1], location[i+1:]
}

func checkName(name string) error {
	if !fs.ValidPath(name) || name == "." {
		return fmt.Errorf("object name %q: %w", name, fs.ErrInvalid)
	}
	return nil
}
