package decisionlog

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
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
	path := filepath.Join(f.options.Dir, tenant, hex.EncodeToString(name[:])+ending)
	f.mu.Lock() // eraseOne removes the file unless it is asked for again
	defer f.mu.Unlock()
	err := durable.MkdirAll(filepath.Dir(path), 0o700) // what is queued may be the tenant's first
	if err == nil {
		err = durable.WriteFile(path, path+endTemp, []byte(content)) // after a snapshot the log does not ask again
	}
	if err != nil {
		f.warn(err)
		return false
	}
	f.erasing = append(f.erasing, path)
	return true
}

// removal is what is to be erased: a customer's records, an import's outcomes, or what a list
// has of a tenant.
type removal struct {
	customer         string
	importID, before string
	member           []byte // as AppendDecision and AppendOutcome write it
	list             *erasure.List
	tenant           string
	now              func() decision.Time
}

// readRemoval reads a file that erase made.
func readRemoval(path string, now func() decision.Time) (*removal, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	if filepath.Ext(path) == endMissed {
		list, err := erasure.Read(string(content))
		return &removal{list: list, tenant: filepath.Base(filepath.Dir(path)), now: now}, err
	}
	if filepath.Ext(path) == endErase {
		e := &removal{customer: string(content)}
		e.member = jsontext.AppendString([]byte(`"customerId":`), e.customer)
		return e, nil
	}
	e := &removal{}
	e.before, e.importID, _ = strings.Cut(string(content), "\n")
	e.member = jsontext.AppendString([]byte(`"importId":`), e.importID)
	return e, nil
}

// has reports whether a record is to be erased. The text of ids has their order.
func (e *removal) has(r *Record) bool {
	if e.list != nil {
		return listed(e.list, e.tenant, r, e.now)
	}
	if e.importID == "" {
		return r.CustomerID == e.customer
	}
	return r.ImportID == e.importID && r.InteractionID < e.before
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
	if len(all) == 0 {
		return
	}
	for key, g := range f.growing {
		if slices.ContainsFunc(all, func(path string) bool { return filepath.Base(filepath.Dir(path)) == key.tenant }) {
			f.finish(key, g)
		}
	}
	f.erasures.Add(1)
	f.later(func() {
		defer f.erasures.Add(-1)
		for _, path := range all {
			if err := f.eraseOne(path); err != nil {
				f.mu.Lock()
				f.warn(err)
				f.erasing = append(f.erasing, path) // tried again
				f.mu.Unlock()
			}
		}
	})
}

func (f *files) eraseOne(path string) error {
	e, err := readRemoval(path, f.options.now)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // asked for twice and done, or deleted with its tenant
	}
	if err != nil {
		return err
	}
	f.mu.Lock()
	complete := slices.Clone(f.complete)
	f.mu.Unlock()
	for _, c := range complete {
		if filepath.Dir(c.path) != filepath.Dir(path) {
			continue
		}
		size, err := rewriteWithout(c.path, e)
		if errors.Is(err, fs.ErrNotExist) {
			continue // deleted meanwhile
		}
		if err != nil {
			return err
		}
		f.resize(c.path, size)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if !slices.Contains(f.erasing, path) { // else asked for again, for what was logged since
		_ = os.Remove(path)
		_ = os.Remove(filepath.Dir(path)) // goes when it is empty
	}
	return nil
}

// resize notes a complete file's new size.
func (f *files) resize(path string, size int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for i := range f.complete {
		if c := &f.complete[i]; c.path == path {
			f.bytes += size - c.bytes
			c.bytes = size
		}
	}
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
