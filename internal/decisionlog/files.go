package decisionlog

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/durable"
)

// The endings of files.
const (
	endOpen = ".open"
	endTemp = ".tmp"
)

// files are the log's files. The writing goroutine owns the growing ones; what is
// complete is completed later, as making a Parquet file of lines, or erasing
// from all files, takes longer than the queue would last.
type files struct {
	options *Options
	growing map[stream]*growing
	number  int // of the next file

	mu       sync.Mutex
	complete []completeFile // oldest first
	bytes    int64          // of complete files
	open     int64          // of growing ones
	bound    int64          // of both together; see Log.StopGrowing
	opened   string         // when, in the form of the files' names
	dropping []dropping
	erasing  []string // files that say what is to be erased
	failed   []string // the same, to be tried again
	retried  time.Time
	figures  Stats
	warned   time.Time
	backlogs map[string]*backlog // of the tenants that have jobs

	unwritten map[string]string // the content of files like those in erasing, which the disk refused
	failing   map[string]bool   // tenants whose last erasure failed
	stranded  []string          // files that could not be completed; the next start tries again

	working chan struct{} // see inTurn
}

// backlog is what waits to be done with a tenant's files.
type backlog struct {
	last    chan struct{} // is closed when the newest job has ended
	bytes   int64         // of the files that are to be completed
	erasing bool          // a job erases
}

// later runs a job in the background, after all earlier ones of the tenant.
func (f *files) later(tenant string, job func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.enqueue(tenant, job)
}

// enqueue is later with the lock held.
func (f *files) enqueue(tenant string, job func()) *backlog {
	b := f.backlogs[tenant]
	if b == nil {
		b = &backlog{}
		f.backlogs[tenant] = b
	}
	before, done := b.last, make(chan struct{})
	b.last = done
	go func() {
		defer close(done)
		if before != nil {
			<-before
		}
		job()
		f.mu.Lock()
		defer f.mu.Unlock()
		if b.last == done {
			delete(f.backlogs, tenant)
		}
	}()
	return b
}

// inTurn works on one file. Tenants take turns, so all jobs together need one core, and memory for one file.
func (f *files) inTurn(work func() error) error {
	f.working <- struct{}{}
	defer func() { <-f.working }()
	return work()
}

// dropping is a tenant whose files are to be deleted.
type dropping struct {
	tenant string
	before string // in the form of the files' names
}

type stream struct {
	tenant string
	format Format
}

type growing struct {
	file    *os.File
	path    string
	since   time.Time
	buffer  []byte
	records uint64 // in the buffer
	bytes   int64
}

type completeFile struct {
	path  string
	bytes int64
}

func tenantOf(path string) string {
	dir, _ := filepath.Split(path)
	return filepath.Base(dir)
}

func newFiles(options *Options) *files {
	return &files{
		options: options, bound: options.TotalBytes, growing: map[stream]*growing{}, opened: nameOf(time.Now()), backlogs: map[string]*backlog{},
		unwritten: map[string]string{}, failing: map[string]bool{}, working: make(chan struct{}, 1),
	}
}

// write adds a record to its stream's file.
func (f *files) write(tenant string, format Format, record []byte) {
	key := stream{tenant, format}
	g := f.growing[key]
	if g == nil {
		g = &growing{}
		f.growing[key] = g
	}
	g.buffer = append(g.buffer, record...)
	g.records++
}

// flush writes the buffers. A file that cannot be written is left as it is, and
// the next record has a new one.
func (f *files) flush() {
	full := f.shed()
	for key, g := range f.growing {
		if len(g.buffer) == 0 {
			continue
		}
		var err error
		if key.tenant != full {
			err = f.flushOne(key, g)
		}
		f.mu.Lock()
		switch {
		case key.tenant == full:
			f.figures.Dropped += g.records
		case err != nil:
			f.figures.Lost += g.records
			f.warn(err)
		default:
			f.figures.Records += g.records
			f.open += int64(len(g.buffer))
		}
		f.mu.Unlock()
		g.buffer, g.records = g.buffer[:0], 0
		if err != nil {
			f.finish(key, g)
		}
	}
}

func (f *files) flushOne(key stream, g *growing) error {
	if g.file == nil {
		if err := f.create(key, g); err != nil {
			return err
		}
	}
	n, err := g.file.Write(g.buffer)
	if err != nil {
		// A torn record goes, so that the file ends with a whole one.
		return errors.Join(err, g.file.Truncate(g.bytes))
	}
	g.bytes += int64(n)
	return nil
}

func (f *files) create(key stream, g *growing) error {
	f.mu.Lock() // jobs remove an empty directory
	defer f.mu.Unlock()
	dir := filepath.Join(f.options.Dir, key.tenant)
	if err := durable.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	now := time.Now().UTC()
	f.number++
	g.path = filepath.Join(dir, fmt.Sprintf("decisions-%s-%s-%06d.%s%s",
		url.PathEscape(f.options.Node), nameOf(now)+"Z", f.number, key.format, endOpen))
	file, err := os.OpenFile(g.path, os.O_WRONLY|os.O_CREATE|os.O_EXCL|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	g.file, g.since, g.bytes = file, now, 0
	return nil
}

// warnInterval is how often a failing disk is written about.
const warnInterval = time.Minute

// warn is called with the lock.
func (f *files) warn(err error) {
	if time.Since(f.warned) < warnInterval {
		return
	}
	f.warned = time.Now()
	f.options.Log.Warn().Err(err).Uint64("lost", f.figures.Lost).Msg("the decision log has a problem with its files")
}

// retryInterval is how often an erasure that failed is tried again. Each try reads all files of its tenant.
const retryInterval = time.Minute

// requests are deleted tenants, and files that say what is to be erased.
type requests struct {
	dropping []dropping
	erasing  []string
}

// dropped returns the requests that were noted since the last call. Unless they are urgent, erasures
// wait for those of their tenant that have begun: each job costs it a new file.
func (f *files) dropped(urgent bool) requests {
	f.mu.Lock()
	defer f.mu.Unlock()
	all := requests{dropping: f.dropping}
	f.dropping = nil
	f.requestAgain()
	if len(f.failed) > 0 && (urgent || time.Since(f.retried) >= retryInterval) {
		f.erasing, f.failed, f.retried = append(f.erasing, f.failed...), nil, time.Now()
	}
	f.erasing = slices.DeleteFunc(f.erasing, func(path string) bool {
		if b := f.backlogs[tenantOf(path)]; !urgent && b != nil && b.erasing {
			return false
		}
		all.erasing = append(all.erasing, path)
		return true
	})
	return all
}

// turn completes the files that are large or old enough, and deletes tenants. Of these
// everything is written that was logged before their deletion.
func (f *files) turn(now time.Time, deleted requests) {
	for key, g := range f.growing {
		if g.file != nil && (g.bytes >= f.options.FileBytes || now.Sub(g.since) >= f.options.FileAge) {
			f.finish(key, g)
		}
	}
	for _, d := range deleted.dropping {
		f.dropNow(d)
	}
	f.eraseAll(deleted.erasing)
}

// finish hands a stream's file over to be completed.
func (f *files) finish(key stream, g *growing) {
	delete(f.growing, key)
	if g.file == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	b := f.enqueue(key.tenant, func() {
		err := f.inTurn(func() error { return f.close(g) })
		f.mu.Lock()
		f.open -= g.bytes
		f.backlogs[key.tenant].bytes -= g.bytes
		if err != nil && g.bytes > 0 {
			f.stranded = append(f.stranded, g.path)
		}
		if err != nil {
			f.warn(err)
		}
		f.mu.Unlock()
		f.shed()
	})
	b.bytes += g.bytes
}

func (f *files) close(g *growing) error {
	err := errors.Join(g.file.Sync(), g.file.Close())
	switch {
	case g.bytes == 0: // the disk took nothing of it
		return errors.Join(err, os.Remove(g.path))
	case err != nil:
		return err
	}
	return f.completeOne(g.path)
}

func (f *files) finishTenant(tenant string) {
	for _, format := range []Format{NDJSON, Parquet} {
		if g := f.growing[stream{tenant, format}]; g != nil {
			f.finish(stream{tenant, format}, g)
		}
	}
}

// completeOne makes a complete file of one that grew.
func (f *files) completeOne(path string) error {
	done := strings.TrimSuffix(path, endOpen)
	if strings.HasSuffix(done, "."+string(Parquet)) {
		if err := convert(path, done); err != nil {
			return fmt.Errorf("make a Parquet file of %s: %w", filepath.Base(path), err)
		}
	} else if err := os.Rename(path, done); err != nil {
		return err
	}
	info, err := os.Stat(done)
	if err != nil {
		return err
	}
	f.mu.Lock()
	f.complete = append(f.complete, completeFile{done, info.Size()})
	f.bytes += info.Size()
	f.mu.Unlock()
	return durable.SyncDir(filepath.Dir(done))
}

// nameTime is how a file's name has the time when it was begun, in UTC.
const nameTime = "20060102T150405.000"

func nameOf(t time.Time) string { return t.UTC().Format(nameTime) }

// shed deletes complete files while all together are too large: the oldest of the tenant that has the most.
// If all its files still wait to be completed, it returns that tenant, which must not write more.
func (f *files) shed() (full string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for f.bytes+f.open > f.bound {
		largest := f.largest()
		i := slices.IndexFunc(f.complete, func(c completeFile) bool { return tenantOf(c.path) == largest })
		if i < 0 {
			return largest
		}
		oldest := f.complete[i]
		if err := os.Remove(oldest.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			f.warn(err)
			break
		}
		f.complete = slices.Delete(f.complete, i, i+1)
		f.bytes -= oldest.bytes
		f.figures.DeletedFiles++
	}
	return ""
}

// largest returns the tenant with the most bytes in files that grow no more. It is called with the lock.
func (f *files) largest() (largest string) {
	sizes := map[string]int64{}
	add := func(tenant string, bytes int64) {
		if sizes[tenant] += bytes; sizes[tenant] > sizes[largest] {
			largest = tenant
		}
	}
	for _, c := range f.complete {
		add(tenantOf(c.path), c.bytes)
	}
	for tenant, b := range f.backlogs {
		add(tenant, b.bytes)
	}
	return largest
}

// drop notes that a tenant's files are to be deleted, all that this process has begun and
// the older ones from before a time. A node that starts again repeats what it knows of the
// past: its later files are those of a tenant that was made under the same name.
func (f *files) drop(tenant string, before decision.Time) {
	f.mu.Lock()
	f.dropping = append(f.dropping, dropping{tenant, nameOf(time.UnixMilli(int64(before)))})
	f.mu.Unlock()
}

func (f *files) dropNow(d dropping) {
	dir := filepath.Join(f.options.Dir, d.tenant)
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		return
	}
	f.finishTenant(d.tenant)
	f.later(d.tenant, func() { f.remove(dir, d.before) })
}

// remove deletes a tenant's files; see drop.
func (f *files) remove(dir, before string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	remove := func(c completeFile) bool {
		if began := order(c.path)[:len(nameTime)]; filepath.Dir(c.path) != dir || before < began && began < f.opened {
			return false
		}
		if err := os.Remove(c.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			f.warn(err)
			return false
		}
		f.bytes -= c.bytes
		return true
	}
	f.complete = slices.DeleteFunc(f.complete, remove)
	f.stranded = slices.DeleteFunc(f.stranded, func(path string) bool { return remove(completeFile{path: path}) })
	removeIfEmpty(dir)
}

// completeAll completes every file, later, and then closes done.
func (f *files) completeAll(done chan struct{}) {
	for key, g := range f.growing {
		f.finish(key, g)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	var jobs []chan struct{}
	for _, b := range f.backlogs {
		jobs = append(jobs, b.last)
	}
	go func() {
		for _, job := range jobs {
			<-job
		}
		close(done)
	}()
}

func (f *files) stats() Stats {
	f.mu.Lock()
	defer f.mu.Unlock()
	s := f.figures
	s.Files, s.Bytes = len(f.complete), f.bytes+f.open
	s.ErasuresFailing = len(f.unwritten)+len(f.failing) > 0
	if f.open > 0 {
		s.Files++
	}
	return s
}

// recover lists the complete files and completes those that were left open, these
// later: making Parquet files takes its time, and the node is to start.
func (f *files) recover() error {
	open, err := f.list()
	if err != nil {
		return err
	}
	f.sort()
	for _, path := range open {
		f.later(tenantOf(path), func() {
			if err := f.inTurn(func() error { return f.recoverOne(path) }); err != nil {
				f.options.Log.Warn().Err(err).Str("file", path).Msg("a file of decisions that was left open cannot be completed; it stays as it is")
				f.mu.Lock()
				f.stranded = append(f.stranded, path)
				f.mu.Unlock()
			}
			f.sort()
		})
	}
	return nil
}

// sort brings the complete files into the order of their making.
func (f *files) sort() {
	f.mu.Lock()
	defer f.mu.Unlock()
	slices.SortFunc(f.complete, func(a, b completeFile) int { return cmp.Compare(order(a.path), order(b.path)) })
}

// order is what a file's name is sorted by: its time, then its number.
func order(path string) string {
	name := filepath.Base(path)
	return name[strings.LastIndex(name, "Z-")-len(nameTime):]
}

// list finds the files, removes what was never completed, and returns those that
// are open. The directory need not be there.
func (f *files) list() (open []string, err error) {
	paths, err := ownFiles(f.options.Dir)
	for _, path := range paths {
		switch filepath.Ext(path) {
		case endTemp:
			err = errors.Join(err, os.Remove(path))
		case endOpen:
			open = append(open, path)
		case endErase, endUndo, endMissed:
			f.erasing = append(f.erasing, path)
		default:
			if info, err := os.Stat(path); err == nil {
				f.complete = append(f.complete, completeFile{path, info.Size()})
				f.bytes += info.Size()
			} else if !errors.Is(err, fs.ErrNotExist) {
				return nil, err
			}
		}
	}
	return open, err
}

// recoverOne completes a file that was left open; an empty one goes.
func (f *files) recoverOne(path string) error {
	whole, err := cutTorn(path)
	if err != nil {
		return err
	}
	if whole == 0 {
		return os.Remove(path)
	}
	return f.completeOne(path)
}

// cutTorn cuts an incomplete last line off a file and returns what is left.
func cutTorn(path string) (size int64, err error) {
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	end, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return 0, err
	}
	block := make([]byte, 64<<10)
	for size = end; size > 0; {
		n := min(int64(len(block)), size)
		if _, err := file.ReadAt(block[:n], size-n); err != nil {
			return 0, err
		}
		if i := bytes.LastIndexByte(block[:n], '\n'); i >= 0 {
			size = size - n + int64(i) + 1
			break
		}
		size -= n
	}
	if size == end {
		return size, nil
	}
	return size, errors.Join(file.Truncate(size), file.Sync())
}
