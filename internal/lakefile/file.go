package lakefile

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/objectstore"
	"github.com/praetor-engine/praetor/internal/parquetcheck"
)

// The tables. A table has a folder, in that one for each tenant, and in that one for each day.
const (
	interactions = "interactions"
	decisions    = "decisions"
)

// File is a file of a table.
type File struct {
	objectstore.Object
	Table, Tenant string
	Day           decision.Date
	Part          string // its own name, without the ending
}

const ending = ".parquet"

func fileName(table, tenant string, day decision.Date, part string) string {
	return folder(table, tenant) + "day=" + day.String() + "/" + part + ending
}

func folder(table, tenant string) string { return table + "/tenant=" + tenant + "/" }

// files lists a tenant's files of a table, by day.
func files(ctx context.Context, store objectstore.Store, table, tenant string) ([]File, error) {
	objects, err := store.List(ctx, folder(table, tenant))
	if err != nil {
		return nil, err
	}
	var all []File
	for _, o := range objects {
		f := File{Object: o, Table: table, Tenant: tenant}
		day, part, _ := strings.Cut(strings.TrimPrefix(o.Name, folder(table, tenant)), "/")
		date, isDay := strings.CutPrefix(day, "day=")
		var isFile bool
		if f.Part, isFile = strings.CutSuffix(part, ending); isFile && isDay && f.Day.UnmarshalText([]byte(date)) == nil {
			all = append(all, f)
		}
	}
	return all, nil
}

// after returns the log index after which an interactions' file begins.
func (f *File) after() (uint64, bool) {
	index, _, _ := strings.Cut(f.Part, "-") // see Refill
	n, err := strconv.ParseUint(index, 16, 64)
	return n, err == nil && f.Table == interactions
}

// PutTime bounds the writing of one file: a leader that lost the leadership without knowing writes
// no longer than that.
const PutTime = 2 * time.Minute

func put(ctx context.Context, store objectstore.Store, name string, content []byte) error {
	ctx, cancel := context.WithTimeout(ctx, PutTime)
	defer cancel()
	return store.Put(ctx, name, bytes.NewReader(content), int64(len(content)))
}

// groupRows is how many rows a file's groups have: large ones are read faster, and are in
// memory until they are written.
const groupRows = 50_000

// groupBytes ends a group sooner. No read takes rows of two groups, so this bounds its memory too.
const groupBytes = 16 << 20

// newWriter writes rows in the form that all files have. The filters let a reader who looks
// for one customer skip most files.
func newWriter[T any](w io.Writer, filters ...string) *parquet.GenericWriter[T] {
	columns := make([]parquet.BloomFilterColumn, len(filters))
	for i, name := range filters {
		columns[i] = parquet.SplitBlockFilter(10, name)
	}
	return parquet.NewGenericWriter[T](w, parquet.Compression(&parquet.Zstd), parquet.MaxRowsPerRowGroup(groupRows), parquet.BloomFilters(columns...),
		// The least and the greatest JSON of each page would stay in memory until Close.
		parquet.DataPageStatistics(false), parquet.SkipPageBounds("attributes"), parquet.SkipPageBounds("context"), parquet.SkipPageBounds("offerAttributes"),
		parquet.SkipPageBounds("features"), parquet.SkipPageBounds("candidates", "list", "element", "features"))
}

// open opens a file for reading: all of it at once, or only what is asked for. closeFile ends that.
func open(ctx context.Context, store objectstore.Store, f *File, whole bool) (file *parquet.File, closeFile func() error, err error) {
	body, err := store.Get(ctx, f.Name)
	if err != nil {
		return nil, nil, err
	}
	at, ok := body.(interface {
		io.ReaderAt
		io.Seeker
	})
	closeFile = body.Close
	if whole || !ok {
		content, err := io.ReadAll(body)
		if err = errors.Join(err, body.Close()); err != nil {
			return nil, nil, err
		}
		at, closeFile = bytes.NewReader(content), func() error { return nil } // a few MB
	}
	size, err := at.Seek(0, io.SeekEnd) // it may have been written again since it was listed
	if err != nil {
		return nil, nil, errors.Join(err, closeFile())
	}
	if whole {
		file, err = parquetcheck.OpenAll(at, size)
	} else {
		file, err = parquetcheck.Open(at, size, parquet.SkipBloomFilters(false))
	}
	if err != nil {
		return nil, nil, errors.Join(fmt.Errorf("%s: %w", f.Name, err), closeFile())
	}
	return file, closeFile, nil
}

// recovered makes an error of a panic: the library panics on files that are not what they
// claim to be.
func recovered(name string, err *error) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("%s: this is no file of the lake: %v", name, p)
	}
}

// read calls f with all rows of a file, some at a time.
func read[T any](ctx context.Context, store objectstore.Store, file *File, f func([]T) error) (err error) {
	defer recovered(file.Name, &err)
	opened, closeFile, err := open(ctx, store, file, true)
	if objectstore.Replaced(err) { // by an erasure
		opened, closeFile, err = open(ctx, store, file, true)
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, closeFile()) }()
	rows := parquet.NewGenericReader[T](opened)
	defer rows.Close()
	batch := make([]T, 1000)
	for groups, left := opened.RowGroups(), int64(0); ; {
		if left <= 0 && len(groups) > 0 {
			left, groups = groups[0].NumRows(), groups[1:]
		}
		clear(batch)
		n, err := rows.Read(batch[:min(max(left, 1), int64(len(batch)))])
		left -= int64(n)
		if err := f(batch[:n]); err != nil {
			return err
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil && n == 0 {
			err = io.ErrNoProgress
		}
		if err = errors.Join(err, ctx.Err()); err != nil {
			return fmt.Errorf("%s: %w", file.Name, err)
		}
	}
}
