package decisionlog

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/durable"
	"github.com/praetor-engine/praetor/internal/erasure"
	"github.com/praetor-engine/praetor/internal/jsontext"
)

// These end the names of files that say what is to be erased from the files of their
// directory. Such a file outlives a restart and is removed when that is done.
const (
	endErase  = ".erase"  // the content is a customer's id; only older builds write it
	endUndo   = ".undo"   // an interaction's id, a line break, and the id of an import
	endMissed = ".missed" // a list, in the form of package erasure
)

// UndoImport removes an import's outcomes that were recorded before an interaction from the
// tenant's files, later.
func (l *Log) UndoImport(tenant, importID string, before decision.InteractionID) {
	l.erase(tenant, before.String()+"\n"+importID, endUndo)
}

// erase reports whether the request is on disk.
func (l *Log) erase(tenant, content, ending string) bool {
	f := l.files
	name := sha256.Sum256([]byte(content))
	f.mu.Lock() // eraseIn removes the file unless it is asked for again
	defer f.mu.Unlock()
	return f.request(filepath.Join(f.options.Dir, tenant, hex.EncodeToString(name[:])+ending), content)
}

// request writes what is to be erased, or remembers it for requestAgain. It is called with the lock.
func (f *files) request(path, content string) bool {
	err := durable.MkdirAll(filepath.Dir(path), 0o700) // what is queued may be the tenant's first
	if err == nil {
		err = durable.WriteFile(path, path+endTemp, []byte(content)) // after a snapshot the log does not ask again
	}
	if err != nil {
		f.warn(fmt.Errorf("an erasure waits: %w", err))
		if len(f.unwritten) < erasure.Max {
			f.unwritten[path] = content
		}
		return false
	}
	delete(f.unwritten, path)
	f.erasing = append(f.erasing, path)
	return true
}

// requestAgain writes a few of the requests that the disk refused. It is called with the lock.
func (f *files) requestAgain() {
	left := 16 // the apply goroutine may wait for the lock
	for path, content := range f.unwritten {
		if left--; !f.request(path, content) || left == 0 {
			return
		}
	}
}

// removal is what is to be erased: a customer's records, the outcomes of imports, or what a list
// has of a tenant.
type removal struct {
	customer string
	imports  map[string]string // the interaction before which each was undone
	member   []byte            // as AppendDecision and AppendOutcome write it
	list     *erasure.List
	tenant   string
	now      func() decision.Time
}

// readRemovals reads files that erase made for a tenant. It joins the lists, and the imports:
// each removal is a pass over all its files. A request that cannot be read holds up no other.
func readRemovals(tenant string, paths []string, now func() decision.Time) (all []*removal, unread error) {
	var listed []erasure.Erasure
	imports := map[string]string{}
	for _, path := range paths {
		content, err := os.ReadFile(path)
		switch {
		case errors.Is(err, fs.ErrNotExist): // asked for twice and done, or deleted with its tenant
		case err != nil:
			unread = err
		case filepath.Ext(path) == endMissed:
			list, err := erasure.Read(string(content))
			if err != nil {
				unread = fmt.Errorf("%s: %w", path, err)
				continue
			}
			listed = append(listed, list.After(0)...)
		case filepath.Ext(path) == endErase:
			all = append(all, &removal{customer: string(content), member: jsontext.AppendString([]byte(`"customerId":`), string(content))})
		default:
			before, importID, _ := strings.Cut(string(content), "\n")
			imports[importID] = max(imports[importID], before)
		}
	}
	if len(imports) > 0 {
		all = append(all, &removal{imports: imports, member: []byte(`"importId":`)})
	}
	slices.SortFunc(listed, func(a, b erasure.Erasure) int { return cmp.Or(cmp.Compare(a.Index, b.Index), cmp.Compare(a.At, b.At)) })
	for part := range slices.Chunk(listed, erasure.Max) {
		list := &erasure.List{}
		for _, e := range part {
			list.Add(e)
		}
		all = append(all, &removal{list: list, tenant: tenant, now: now})
	}
	return all, unread
}

// has reports whether a record is to be erased. The text of ids has their order.
func (e *removal) has(r *Record) bool {
	if e.list != nil {
		return listed(e.list, e.tenant, r, e.now)
	}
	if e.imports == nil {
		return r.CustomerID == e.customer
	}
	return r.ImportID != "" && r.InteractionID < e.imports[r.ImportID]
}

// hasLine is has of a record's line. A customer's id goes wherever a record has it.
func (e *removal) hasLine(line []byte) bool {
	if e.list != nil {
		return listedLine(e.list, e.tenant, line, e.now)
	}
	if !bytes.Contains(line, e.member) {
		return false
	}
	if e.customer != "" {
		return true
	}
	r, err := Parse(line)
	return err == nil && e.has(r)
}

// eraseAll completes the growing files of the tenants with records to be erased, and
// has these removed from the complete ones in the background.
func (f *files) eraseAll(all []string) {
	byDir := map[string][]string{}
	for _, path := range all {
		byDir[filepath.Dir(path)] = append(byDir[filepath.Dir(path)], path)
	}
	for dir, paths := range byDir {
		tenant := filepath.Base(dir)
		f.finishTenant(tenant)
		f.mu.Lock()
		b := f.enqueue(tenant, func() {
			err := f.eraseIn(dir, paths)
			f.mu.Lock()
			defer f.mu.Unlock()
			f.backlogs[tenant].erasing = false
			if err != nil {
				f.failing[tenant] = true
				f.warn(fmt.Errorf("an erasure waits: %w", err))
				f.failed = append(f.failed, paths...)
			} else if !slices.ContainsFunc(f.failed, func(path string) bool { return tenantOf(path) == tenant }) {
				delete(f.failing, tenant)
			}
		})
		b.erasing = true
		f.mu.Unlock()
	}
}

// eraseIn carries out requests of the tenant with a directory.
func (f *files) eraseIn(dir string, paths []string) error {
	removals, err := readRemovals(filepath.Base(dir), paths, f.options.now)
	f.mu.Lock()
	complete := slices.DeleteFunc(slices.Clone(f.complete), func(c completeFile) bool { return filepath.Dir(c.path) != dir })
	stranded := slices.DeleteFunc(slices.Clone(f.stranded), func(path string) bool { return filepath.Dir(path) != dir })
	f.mu.Unlock()
	for _, e := range removals {
		for _, path := range stranded {
			if _, failed := rewriteWithout(path, e); !errors.Is(failed, fs.ErrNotExist) {
				err = cmp.Or(err, failed)
			}
		}
		for _, c := range complete {
			err = cmp.Or(err, f.inTurn(func() error { return f.rewrite(c.path, e) })) // a damaged file holds up no other
		}
	}
	if err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, path := range paths {
		if !slices.Contains(f.erasing, path) { // else asked for again, for what was logged since
			_ = os.Remove(path)
		}
	}
	removeIfEmpty(dir)
	return nil
}

// rewrite erases from a complete file, and notes its new size.
func (f *files) rewrite(path string, e *removal) error {
	size, err := rewriteWithout(path, e)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // deleted meanwhile
	}
	if err != nil {
		return fmt.Errorf("erase from %s (delete the file if it is damaged): %w", path, err)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for i := range f.complete {
		if c := &f.complete[i]; c.path == path {
			f.bytes += size - c.bytes
			c.bytes = size
			return nil
		}
	}
	return os.RemoveAll(path) // it was shed meanwhile, and the new one took its name
}

// rewriteWithout replaces a complete file by one without the records that are to be
// erased, if it has any, and returns its size.
func rewriteWithout(path string, e *removal) (size int64, err error) {
	in, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer in.Close()
	info, err := in.Stat()
	if err != nil {
		return 0, err
	}
	temp := path + endTemp
	out, err := os.OpenFile(temp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return 0, err
	}
	defer os.Remove(temp) // fails when it was renamed
	buffered := bufio.NewWriterSize(out, 1<<20)
	copyFile := copyLines
	if strings.HasSuffix(path, "."+string(Parquet)) {
		copyFile = copyRows
	}
	removed, err := copyFile(buffered, in, info.Size(), e)
	if err = errors.Join(err, buffered.Flush(), out.Sync(), out.Close()); err != nil || removed == 0 {
		return info.Size(), err
	}
	if info, err = os.Stat(temp); err != nil {
		return 0, err
	}
	return info.Size(), durable.Rename(temp, path)
}

// copyLines copies all lines that stay.
func copyLines(out io.Writer, in *os.File, _ int64, e *removal) (removed int, err error) {
	lines := bufio.NewReaderSize(in, 256<<10)
	for {
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			return removed, nil // a torn last line goes too
		}
		if err != nil {
			return removed, err
		}
		if e.hasLine(line) {
			removed++
		} else if _, err := out.Write(line); err != nil {
			return removed, err
		}
	}
}

// copyRows copies all rows of a Parquet file that stay.
func copyRows(out io.Writer, in *os.File, size int64, e *removal) (removed int, err error) {
	w := newParquetWriter(out)
	_, err = readParquet(in, size, func(r *Record) error {
		if e.has(r) {
			removed++
			return nil
		}
		return w.add(r)
	})
	return removed, errors.Join(err, w.Close())
}
