package objectstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/praetor-engine/praetor/internal/durable"
)

// directory is a store in a directory, which the first Put makes.
type directory struct {
	root string
	// shared: who may enter the directory may read what is in it.
	shared bool
	// existed: the directory was there. If it is gone, a new one may be on another disk.
	existed *atomic.Bool
}

// partSuffix ends the names of files that are being written.
const partSuffix = ".part"

// abandoned is the age at which such a file belongs to a process that was killed.
const abandoned = 24 * time.Hour

func (d directory) path(name string) string {
	return filepath.Join(d.root, filepath.FromSlash(name))
}

// Put writes to another name first.
func (d directory) Put(ctx context.Context, name string, from io.Reader, size int64, replace bool) (err error) {
	if err := checkName(name); err != nil {
		return err
	}
	path := d.path(name)
	if err := d.makeFolder(filepath.Dir(path)); err != nil {
		return err
	}
	if err := removeAbandoned(filepath.Dir(path)); err != nil {
		return err
	}
	// Readers of folders, such as Spark, leave out what begins with a dot.
	f, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*"+partSuffix)
	if err != nil {
		return err
	}
	defer func() {
		if err = errors.Join(err, f.Close(), ctx.Err()); err == nil {
			err = durable.Rename(f.Name(), path)
		}
		if err != nil {
			err = errors.Join(err, os.Remove(f.Name()))
		}
	}()
	if replace { // if the volume goes after this, the rename fails
		if _, err := os.Stat(path); err != nil {
			return err
		}
	}
	n, err := io.Copy(f, contextReader{ctx, from})
	if err != nil {
		return err
	}
	if n != size {
		return fmt.Errorf("%s: got %d bytes, want %d", path, n, size)
	}
	if d.shared {
		if err := f.Chmod(0o644); err != nil {
			return err
		}
	}
	return f.Sync()
}

func (d directory) makeFolder(path string) error {
	if _, err := os.Stat(d.root); errors.Is(err, fs.ErrNotExist) && d.existed.Load() {
		return fmt.Errorf("the directory %s is gone: mount its volume, or make it again", d.root)
	}
	if err := durable.MkdirAll(d.root, 0o700); err != nil {
		return err
	}
	if d.existed.Store(true); !d.shared {
		return durable.MkdirAll(path, 0o700)
	}
	return durable.MkdirAll(path, 0o755)
}

func removeAbandoned(dir string) error {
	parts, err := fs.Glob(os.DirFS(dir), ".*.[0-9]*"+partSuffix) // as Put names them
	for _, part := range parts {
		part = filepath.Join(dir, part)
		if info, statErr := os.Stat(part); statErr == nil && time.Since(info.ModTime()) > abandoned {
			err = errors.Join(err, os.Remove(part))
		}
	}
	return err
}

func (d directory) Get(name string) (*os.File, error) {
	if err := checkName(name); err != nil {
		return nil, err
	}
	return os.Open(d.path(name))
}

func (d directory) List(ctx context.Context, prefix string) ([]Object, error) {
	var objects []Object
	folder, _ := path.Split(prefix)
	err := durable.Walk(d.path(folder), func(file string, entry fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil // deleted meanwhile, or a store without objects
		}
		if err = cmp.Or(err, ctx.Err()); err != nil || !entry.Type().IsRegular() {
			return err
		}
		name, err := filepath.Rel(d.root, file)
		if name = filepath.ToSlash(name); err != nil || !strings.HasPrefix(name, prefix) || strings.HasSuffix(name, partSuffix) {
			return err
		}
		info, err := entry.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err == nil {
			objects = append(objects, Object{Name: name, Size: info.Size(), Modified: info.ModTime()})
		}
		return err
	})
	slices.SortFunc(objects, func(a, b Object) int { return cmp.Compare(a.Name, b.Name) })
	return objects, err
}

func (d directory) Delete(name string) error {
	if err := checkName(name); err != nil {
		return err
	}
	err := os.Remove(d.path(name))
	if err == nil {
		err = durable.SyncDir(filepath.Dir(d.path(name)))
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// contextReader ends with its context.
type contextReader struct {
	ctx context.Context
	io.Reader
}

func (r contextReader) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.Reader.Read(p)
}
