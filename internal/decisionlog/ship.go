package decisionlog

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/durable"
	"github.com/praetor-engine/praetor/internal/erasure"
)

// shippedName is the file in the log's directory that names, a line each, the complete files
// that were shipped. Without it all are shipped again.
const shippedName = "shipped"

// ErrLater is what Ship's send returns for a file that must wait. It is no failure.
var ErrLater = errors.New("the file is shipped later")

// Ship calls send with every complete file that it has not taken yet, by tenant and name, and
// with what reads its records. A file that send took may come again, after a crash or when
// something was erased from it meanwhile; it has the same name then. A file that cannot be read
// holds up no other.
func (l *Log) Ship(ctx context.Context, send func(tenant, name string, read func(func(*Record) error) error) error) error {
	list := filepath.Join(l.options.Dir, shippedName)
	content, err := os.ReadFile(list)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	there := l.files.completeFiles()
	shipped := slices.DeleteFunc(strings.Fields(string(content)), func(path string) bool { return !slices.Contains(there, path) })
	var damaged error
	for _, path := range there {
		if slices.Contains(shipped, path) || l.erasingIn(path) {
			continue
		}
		full := filepath.Join(l.options.Dir, path)
		name, _, _ := strings.Cut(filepath.Base(path), "."+string(formatOf(path)))
		var unread error
		err := send(filepath.Dir(path), name, func(f func(*Record) error) error { _, unread = readFile(ctx, full, f); return unread })
		switch {
		case errors.Is(err, ErrLater), errors.Is(unread, fs.ErrNotExist): // complete files may be moved away
			continue
		case unread != nil && ctx.Err() == nil:
			damaged = cmp.Or(damaged, unread)
			continue
		case err != nil:
			return err
		case l.erasingIn(path):
			continue // it may have had what is to be erased
		}
		shipped = append(shipped, path)
		if err := durable.WriteFile(list, list+endTemp, []byte(strings.Join(shipped, "\n"))); err != nil {
			return err
		}
	}
	return damaged
}

func formatOf(path string) Format { return Format(strings.TrimPrefix(filepath.Ext(path), ".")) }

// erasingIn reports whether something is still to be erased from a file.
func (l *Log) erasingIn(path string) bool {
	f := l.files
	f.mu.Lock()
	unwritten := len(f.unwritten) >= erasure.Max // those of any tenant may be missing
	for request := range f.unwritten {
		unwritten = unwritten || tenantOf(request) == tenantOf(path)
	}
	f.mu.Unlock()
	if unwritten {
		return true
	}
	entries, err := entriesOf(filepath.Join(l.options.Dir, filepath.Dir(path)))
	return err != nil || slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return slices.Contains([]string{endErase, endUndo, endMissed}, filepath.Ext(e.Name())) && ownName.MatchString(e.Name())
	})
}

// completeFiles returns the paths of the complete files below the log's directory.
func (f *files) completeFiles() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	all := make([]string, 0, len(f.complete))
	for _, c := range f.complete {
		if path, err := filepath.Rel(f.options.Dir, c.path); err == nil {
			all = append(all, path)
		}
	}
	return all
}
