package files

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"

	"github.com/praetor-engine/praetor/internal/parquetcheck"
	"github.com/praetor-engine/praetor/internal/warehouse"
)

// parquetTable reads the flat columns of a Parquet file in step, row group by row
// group and page by page.
type parquetTable struct {
	source io.ReaderAt
	file   *parquet.File
	what   string
	most   int64 // bytes that the pages of all columns may take at a time
	names  []string
	leaves []*parquet.Column // nil: a group or a list
	read   []*column         // the wanted ones
	groups []parquet.RowGroup
	group  int   // the one after the one being read
	left   int64 // rows of that
	row    int64 // rows read
}

// column is what is read of a column.
type column struct {
	cell    int // where its values go
	leaf    int // its place in a row group
	name    string
	convert conversion
	pages   parquet.Pages
	page    parquet.Page
	values  parquet.ValueReader
	buffer  [256]parquet.Value
	at, n   int // of the buffer
	text    []byte
}

func newParquet(r io.ReaderAt, size int64, what string, most int64) (table, error) {
	f, err := parquetcheck.OpenWithin(r, size, max(most, leastPages), parquet.ReadBufferSize(64<<10))
	if errors.Is(err, parquetcheck.ErrLimit) {
		return nil, warehouse.Fault(warehouse.ReasonLimit, nil, "%s: %v", what, err)
	} else if err != nil {
		return nil, damaged(what, err)
	}
	t := &parquetTable{source: r, file: f, what: what, most: max(most, leastPages), groups: f.RowGroups()}
	for _, c := range f.Root().Columns() {
		t.names = append(t.names, c.Name())
		if !c.Leaf() || c.MaxRepetitionLevel() > 0 {
			c = nil
		}
		t.leaves = append(t.leaves, c)
	}
	if len(t.names) > maxColumns {
		return nil, warehouse.Fault(warehouse.ReasonData, nil, "%s has %d columns, want at most %d", what, len(t.names), maxColumns)
	}
	return t, nil
}

func damaged(what string, err error) error {
	return warehouse.Fault(warehouse.ReasonData, err, "%s is no whole Parquet file", what)
}

// maxPage bounds a page, uncompressed. Writers make pages of about a megabyte.
const maxPage = 64 << 20

// leastPages is what the pages of all columns may take on any node: a dictionary and a page of the largest size.
const leastPages = 2 * maxPage

// checkPages refuses a row group with too large a page, or whose wanted columns take too much together.
func (t *parquetTable) checkPages(group int) error {
	var sum int64
	for _, c := range t.read {
		held, err := parquetcheck.Pages(t.source, t.leaves[c.cell], &t.file.Metadata().RowGroups[group].Columns[c.leaf].MetaData, maxPage)
		switch sum += held; {
		case errors.Is(err, parquetcheck.ErrLimit):
			return warehouse.Fault(warehouse.ReasonLimit, nil, "%s, column %.80q: %v", t.what, c.name, err)
		case err != nil:
			return damaged(t.what, fmt.Errorf("column %.80q: %w", c.name, err))
		case sum > t.most:
			return warehouse.Fault(warehouse.ReasonLimit, nil, "%s: a page and the dictionary of each column up to %.80q take %d bytes of memory together, want at most %d; write smaller pages or row groups",
				t.what, c.name, sum, t.most)
		}
	}
	return nil
}

func (t *parquetTable) columns() []string { return t.names }

func (t *parquetTable) project(wanted []bool) error {
	for i, want := range wanted {
		if !want {
			continue
		}
		leaf := t.leaves[i]
		if leaf == nil {
			return warehouse.Fault(warehouse.ReasonData, nil, "%s, column %.80q: is nested, want single values", t.what, t.names[i])
		}
		convert := conversionOf(leaf.Type())
		if convert == nil {
			return warehouse.Fault(warehouse.ReasonData, nil, "%s, column %.80q: the type %s is not one that is read", t.what, t.names[i], leaf.Type())
		}
		if err := t.checkChunks(leaf.Index(), t.names[i]); err != nil {
			return err
		}
		t.read = append(t.read, &column{cell: i, leaf: leaf.Index(), name: t.names[i], convert: convert})
	}
	return nil
}

// maxChunk bounds a column's part of a row group, uncompressed.
const maxChunk = 1 << 30

// checkChunks refuses what is too large, and what is compressed with LZ4: the
// library doubles its memory until that fits, which what is damaged never does.
func (t *parquetTable) checkChunks(leaf int, name string) error {
	for _, g := range t.file.Metadata().RowGroups {
		if leaf >= len(g.Columns) {
			return damaged(t.what, errors.New("a row group lacks columns"))
		}
		m := &g.Columns[leaf].MetaData
		if !slices.Contains([]format.CompressionCodec{format.Uncompressed, format.Snappy, format.Gzip, format.Brotli, format.Zstd}, m.Codec) {
			return warehouse.Fault(warehouse.ReasonData, nil, "%s, column %.80q: the codec %s is not one that is read; want none, snappy, zstd, gzip or brotli", t.what, name, m.Codec)
		}
		if m.TotalUncompressedSize > maxChunk || m.TotalUncompressedSize < 0 {
			return warehouse.Fault(warehouse.ReasonLimit, nil, "%s, column %.80q: has %d bytes in a row group, want at most %d; write smaller row groups", t.what, name, m.TotalUncompressedSize, maxChunk)
		}
	}
	return nil
}

func (t *parquetTable) place() string { return fmt.Sprintf("%s, row %d", t.what, t.row) }

func (t *parquetTable) next(cells []warehouse.Cell) (bool, error) {
	for t.left == 0 {
		if t.group == len(t.groups) {
			return false, nil
		}
		if err := t.open(t.group); err != nil {
			return false, err
		}
		t.group++
	}
	t.left--
	t.row++
	for _, c := range t.read {
		v, err := c.next()
		if err != nil {
			return false, warehouse.Fault(warehouse.ReasonData, err, "%s, column %.80q: is damaged", t.place(), c.name)
		}
		cell := &cells[c.cell]
		*cell = warehouse.Cell{}
		if !v.IsNull() && !c.convert(v, cell, &c.text) {
			return false, warehouse.Fault(warehouse.ReasonData, nil, "%s, column %.80q: got a value that is not text in UTF-8, a finite number, or a time in bounds", t.place(), c.name)
		}
		if len(cell.Text) > warehouse.MaxRow {
			return false, warehouse.Fault(warehouse.ReasonLimit, nil, "%s, column %.80q: must be at most %d bytes", t.place(), c.name, warehouse.MaxRow)
		}
	}
	return true, nil
}

// open starts a row group.
func (t *parquetTable) open(group int) error {
	t.close()
	if err := t.checkPages(group); err != nil {
		return err
	}
	g := t.groups[group]
	t.left = g.NumRows()
	chunks := g.ColumnChunks()
	for _, c := range t.read {
		c.pages = chunks[c.leaf].Pages()
	}
	return nil
}

func (t *parquetTable) close() {
	for _, c := range t.read {
		c.close()
	}
}

func (c *column) close() {
	c.drop()
	if c.pages != nil {
		_ = c.pages.Close() // it was only read
		c.pages = nil
	}
}

// drop gives the page back; what was read of it is not to be used any more.
func (c *column) drop() {
	c.at, c.n, c.values = 0, 0, nil
	if c.page != nil {
		parquet.Release(c.page)
		c.page = nil
	}
}

// next returns the value of the next row. It is valid until the one after.
func (c *column) next() (parquet.Value, error) {
	for c.at == c.n {
		if err := c.fill(); err != nil {
			return parquet.Value{}, err
		}
	}
	c.at++
	return c.buffer[c.at-1], nil
}

// fill reads values of the page, or goes to the next page.
func (c *column) fill() (err error) {
	c.at, c.n = 0, 0
	if c.values != nil {
		if c.n, err = c.values.ReadValues(c.buffer[:]); err != nil && err != io.EOF {
			return err
		}
		if c.n > 0 {
			return nil
		}
		c.drop()
	}
	if c.page, err = c.pages.ReadPage(); err != nil { // the end, too: a row is owed
		return err
	}
	c.values = c.page.Values()
	return nil
}
