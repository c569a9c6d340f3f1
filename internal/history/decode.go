package history

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"strings"
	"time"
	"unsafe"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/summaries"
	"github.com/praetor-engine/praetor/internal/wire"
)

// captureReader brings an encoded capture back, section by section.
type captureReader struct {
	in   *bufio.Reader
	buf  bytes.Buffer
	im   *image
	jobs []job
	last byte // kind of the section before

	only uint32  // the tenant to read; 0: all
	into *tenant // what the one in the capture becomes; nil: a tenant of the image
	skip bool    // the tenant being read

	t                    *tenant // the one being read
	loader               *summaries.Loader
	rows                 int64 // how many are announced, and so on
	customers, summaries int64
}

func newCaptureReader(r io.Reader, im *image) *captureReader {
	return &captureReader{in: bufio.NewReaderSize(r, sectionSize), im: im}
}

func (d *captureReader) decode() ([]job, error) {
	for n := 0; ; n++ {
		kind, payload, err := d.section()
		if err == nil {
			if (n == 0) != (kind == sectionHead) {
				err = fmt.Errorf("%w: section of kind %d at place %d", wire.ErrCorrupt, kind, n)
			} else {
				err = d.read(kind, payload)
			}
		}
		if err != nil {
			return nil, fmt.Errorf("history: capture, section %d: %w", n, err)
		}
		if kind == sectionEnd {
			return d.jobs, nil
		}
	}
}

// section reads the next section. The payload is valid until the next.
func (d *captureReader) section() (kind byte, payload string, err error) {
	if kind, err = d.in.ReadByte(); err != nil {
		return 0, "", cutOff(err)
	}
	size, err := binary.ReadUvarint(d.in)
	if err != nil {
		return 0, "", cutOff(err)
	}
	if size > maxSection {
		return 0, "", fmt.Errorf("%w: length %d, want at most %d", wire.ErrCorrupt, size, maxSection)
	}
	d.buf.Reset()
	// The buffer grows with what is there, not with what is announced.
	if _, err := io.CopyN(&d.buf, d.in, int64(size)); err != nil {
		return 0, "", cutOff(err)
	}
	b := d.buf.Bytes()
	return kind, unsafe.String(unsafe.SliceData(b), len(b)), nil
}

func cutOff(err error) error {
	if err == io.EOF || err == io.ErrUnexpectedEOF {
		return fmt.Errorf("%w: cut off", wire.ErrCorrupt)
	}
	return err
}

func (d *captureReader) read(kind byte, payload string) error {
	r := wire.NewReader(payload)
	if kind == sectionTenant && d.only != 0 {
		ordinal := wire.NewReader(payload)
		d.skip = ordinal.Uvarint32() != d.only
	}
	if d.skip && kind >= sectionTenant {
		return nil
	}
	switch {
	case kind == sectionHead:
		d.readHead(&r)
	case kind == sectionEnd:
		d.finishTenant(&r)
	case kind == sectionTenant:
		d.readTenant(&r)
	case kind == sectionJobs && d.last <= sectionJobs:
		d.each(&r, d.readJob)
	case kind <= sectionCustomers && d.t != nil && kind >= d.last:
		d.each(&r, [...]func(*wire.Reader){
			sectionSegments: d.readSegment, sectionStates: d.readState,
			sectionOffers: d.loader.Offer, sectionCustomers: d.loader.Customer,
		}[kind])
	default:
		r.Fail("section of kind %d after one of kind %d", kind, d.last)
	}
	d.last = kind
	return r.Close()
}

// each reads the items of a section of a list.
func (d *captureReader) each(r *wire.Reader, item func(*wire.Reader)) {
	for r.Err() == nil && r.Len() > 0 {
		item(r)
	}
}

func (d *captureReader) readHead(r *wire.Reader) {
	want := uint64(captureFormat)
	if d.im.disk.Used() {
		want = captureFormatDisk
	}
	if format := r.Uvarint(); r.Err() == nil && format != want {
		r.Fail("format %d, want %d", format, want)
		return
	}
	applied, clock, aged, nextSpace := r.Uvarint(), r.Varint(), r.Varint(), r.Uvarint32()
	limits := Limits{
		MaxRows: r.Varint(), MaxAge: time.Duration(r.Varint()),
		MaxCustomers: r.Varint(), MaxSummaries: r.Varint(), MaxOffersPerCustomer: r.Varint(),
	}
	if err := limits.Validate(); err != nil && r.Err() == nil {
		r.Fail("limits: %v", err)
	}
	d.im.limits.Store(&limits)
	d.im.applied.Store(applied)
	d.im.clock, d.im.aged, d.im.nextSpace = clock, aged, nextSpace
	for _, c := range d.im.gone.all() {
		c.Store(readCount(r))
	}
}

// readCount reads a number that is not negative.
func readCount(r *wire.Reader) int64 {
	n := r.Varint()
	if n < 0 {
		r.Fail("count of %d", n)
		return 0
	}
	return n
}

func readID(r *wire.Reader) decision.InteractionID {
	return decision.InteractionID{Index: r.Uvarint(), Seq: r.Uvarint32()}
}

func (d *captureReader) readJob(r *wire.Reader) {
	kind := r.Uvarint()
	j := job{kind: jobKind(min(kind, math.MaxUint8)), space: r.Uvarint32(), from: readID(r), to: readID(r), key: strings.Clone(r.String())}
	if j.kind == jobCustomer || j.kind == jobImport {
		j.hash = r.Uvarint()
	}
	switch {
	case r.Err() != nil:
	case j.kind < jobRows || j.kind > jobImport || j.space >= d.im.nextSpace || j.to.Less(j.from):
		r.Fail("job of kind %d on space %d", kind, j.space)
	case j.kind == jobCustomer && len(j.key) == sha256.Size:
		d.jobs = append(d.jobs, j)
	case (j.kind == jobKey) != (j.key != "") || (j.key != "" && j.key[0] != kindState):
		r.Fail("job of kind %d with key %x", kind, j.key)
	default:
		d.jobs = append(d.jobs, j)
	}
}

func (d *captureReader) readTenant(r *wire.Reader) {
	if d.finishTenant(r); r.Err() != nil {
		return
	}
	ordinal, space := r.Uvarint32(), r.Uvarint32()
	if d.t != nil && ordinal <= d.t.ordinal {
		r.Fail("tenant %d after tenant %d", ordinal, d.t.ordinal)
	}
	for _, t := range *d.im.tenants.Load() {
		if t.space == space {
			r.Fail("tenants %d and %d share space %d", t.ordinal, ordinal, space)
		}
	}
	if space >= d.im.nextSpace {
		r.Fail("space %d, next is %d", space, d.im.nextSpace)
	}
	t := d.into
	if t == nil {
		t = newTenant(ordinal, space, d.im.disk)
	}
	floor := readID(r)
	t.floor.Store(&floor)
	d.rows = readCount(r)
	for _, c := range t.all() {
		c.Store(readCount(r))
	}
	d.customers, d.summaries = readCount(r), readCount(r)
	d.t, d.loader = t, t.summaries.Loader()
	if r.Err() == nil {
		(*d.im.tenants.Load())[ordinal] = t // nobody else sees the image yet
	}
}

// finishTenant checks that everything announced of a tenant has come.
func (d *captureReader) finishTenant(r *wire.Reader) {
	if d.t == nil {
		return
	}
	d.loader.Finish(r)
	customers, summaries, _ := d.t.summaries.Counts()
	if rows := d.t.rows.Load(); rows != d.rows || customers != d.customers || summaries != d.summaries {
		r.Fail("tenant %d has %d rows, %d customers, %d summaries, want %d, %d, %d", d.t.ordinal,
			rows, customers, summaries, d.rows, d.customers, d.summaries)
	}
}

func (d *captureReader) readSegment(r *wire.Reader) {
	s := segment{first: readID(r), last: readID(r), rows: readCount(r), opened: r.Varint(), newest: r.Varint()}
	before := *d.t.floor.Load()
	if n := len(d.t.segments); n > 0 {
		before = d.t.segments[n-1].last
	}
	if !before.Less(s.first) || s.last.Less(s.first) || s.last.Index > d.im.applied.Load() {
		r.Fail("segment from %v to %v after %v with %d rows", s.first, s.last, before, s.rows)
		return
	}
	d.t.segments = append(d.t.segments, s)
	d.t.rows.Add(s.rows)
}

func (d *captureReader) readState(r *wire.Reader) {
	model := r.String()
	ref := stateRef{version: r.Uvarint(), id: readID(r)}
	if _, again := d.t.state(model, ref.version); again || ref.id.Index > d.im.applied.Load() {
		r.Fail("state of version %d of model %q put at %v", ref.version, model, ref.id)
	}
	if r.Err() == nil {
		d.t.putState(strings.Clone(model), ref)
	}
}
