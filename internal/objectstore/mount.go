package objectstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync/atomic"
	"time"
)

// mount is a directory whose system calls may never return, as with NFS without its server.
// Callers leave such a call behind. No other begins until it has returned: so few threads are
// lost, and a late rename cannot replace a newer file.
type mount struct {
	dir     directory
	hanging atomic.Int32 // calls that were left behind
}

const (
	// callTime bounds each call but Put, whose time depends on the size.
	callTime = 10 * time.Minute
	// grace is how long a call may go on after its context has ended.
	grace = 5 * time.Second
)

var errHangs = errors.New("the file system does not answer; check its mount")

// await calls f, and waits until shortly after the context ends.
func await[T any](ctx context.Context, m *mount, f func() (T, error)) (none T, _ error) {
	if m.hanging.Load() > 0 {
		return none, fmt.Errorf("%s: %w", m.dir.root, errHangs)
	}
	var result T
	done := make(chan error, 1)
	go func() {
		var err error
		result, err = f()
		done <- err
	}()
	select {
	case err := <-done:
		return result, err
	case <-ctx.Done():
	}
	select {
	case err := <-done:
		return result, err
	case <-time.After(grace):
	}
	m.hanging.Add(1)
	go func() {
		<-done
		m.hanging.Add(-1)
	}()
	return none, fmt.Errorf("%s: %w", m.dir.root, errHangs)
}

// call is await for at most callTime.
func call[T any](ctx context.Context, m *mount, f func() (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, callTime)
	defer cancel()
	return await(ctx, m, f)
}

func openMount(root string) *mount {
	m := &mount{dir: directory{root: root, existed: new(atomic.Bool)}}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_, _ = await(ctx, m, func() (any, error) { // if it hangs, the next call says so
		info, err := os.Stat(root)
		m.dir.existed.Store(err == nil && info.IsDir())
		return nil, nil
	})
	return m
}

func (m *mount) Put(ctx context.Context, name string, from io.Reader, size int64) error {
	_, err := await(ctx, m, func() (any, error) { return nil, m.dir.Put(ctx, name, from, size, false) })
	return err
}

func (m *mount) Replace(ctx context.Context, name string, from io.Reader, size int64) error {
	_, err := await(ctx, m, func() (any, error) { return nil, m.dir.Put(ctx, name, from, size, true) })
	return err
}

func (m *mount) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	f, err := call(ctx, m, func() (*os.File, error) { return m.dir.Get(name) })
	if err != nil {
		return nil, err
	}
	return mountedFile{ctx, m, f}, nil
}

func (m *mount) List(ctx context.Context, prefix string) ([]Object, error) {
	return call(ctx, m, func() ([]Object, error) { return m.dir.List(ctx, prefix) })
}

func (m *mount) Delete(ctx context.Context, name string) error {
	_, err := call(ctx, m, func() (any, error) { return nil, m.dir.Delete(name) })
	return err
}

// mountedFile is an open file of a mount. After a hang, the garbage collector closes it.
type mountedFile struct {
	ctx  context.Context
	on   *mount
	file *os.File
}

// read uses memory of its own: a call that was left behind must not write into p.
func (f mountedFile) read(p []byte, read func([]byte) (int, error)) (int, error) {
	own := make([]byte, len(p))
	n, err := call(f.ctx, f.on, func() (int, error) { return read(own) })
	return copy(p, own[:n]), err
}

func (f mountedFile) Read(p []byte) (int, error) { return f.read(p, f.file.Read) }

func (f mountedFile) ReadAt(p []byte, offset int64) (int, error) {
	return f.read(p, func(b []byte) (int, error) { return f.file.ReadAt(b, offset) })
}

func (f mountedFile) Seek(offset int64, whence int) (int64, error) {
	return call(f.ctx, f.on, func() (int64, error) { return f.file.Seek(offset, whence) })
}

func (f mountedFile) Close() error {
	_, err := call(f.ctx, f.on, func() (any, error) { return nil, f.file.Close() })
	return err
}
