package parquetcheck

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"
)

func TestAPageThatSaysItIsSmall(t *testing.T) {
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	if _, err := z.Write(make([]byte, 1<<20)); err != nil {
		t.Fatal(err)
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := expand(format.Gzip, packed.Bytes(), 1000); !errors.Is(err, errPageSize) {
		t.Errorf("got %v, want the lie found", err)
	}
	if _, err := expand(format.Gzip, packed.Bytes(), 1<<20); err != nil {
		t.Errorf("got %v for a page that is what it says", err)
	}
}

// The description of a page has its least and its greatest value.
func TestLongValues(t *testing.T) {
	var b bytes.Buffer
	rows := []struct{ Text string }{{strings.Repeat("a", 2<<20)}}
	if err := parquet.Write(&b, rows, parquet.Compression(&parquet.Zstd), parquet.DataPageStatistics(true)); err != nil {
		t.Fatal(err)
	}
	if _, err := OpenAll(bytes.NewReader(b.Bytes()), int64(b.Len())); err != nil {
		t.Error(err)
	}
}

func withFooter(footer string) *bytes.Reader {
	return bytes.NewReader(append(binary.LittleEndian.AppendUint32([]byte("PAR1"+footer), uint32(len(footer))), "PAR1"...))
}

func TestFootersThatClaimTooMuch(t *testing.T) {
	for name, footer := range map[string]string{
		"two billion columns":    "\x29\xfc\xff\xff\xff\xff\x07\x00",
		"a name of 2 GiB":        "\x29\x1c\x48\xff\xff\xff\xff\x07\x00\x00",
		"a group of two billion": "\x29\x1c\x55\xfe\xff\xff\xff\x0f\x00\x00",
		"groups in groups":       "\x29\xfc\x64" + strings.Repeat("\x55\x02\x00", 100) + "\x00",
		"five million strings":   "\x29\xf8\xc0\x96\xb1\x02" + strings.Repeat("\x00", 5_000_001),
		"65 536 columns":         "\x29\xfc\x80\x80\x04" + strings.Repeat("\x00", 65_537),
		"structs in structs":     strings.Repeat("\xfc", 100) + strings.Repeat("\x00", 101),
	} {
		r := withFooter(footer)
		if _, err := Open(r, r.Size()); !errors.Is(err, errClaim) && !errors.Is(err, ErrLimit) {
			t.Errorf("%s: got %v, want it refused", name, err)
		}
	}
}

func TestMetadataIsBoundedByMemory(t *testing.T) {
	var b bytes.Buffer
	if err := parquet.Write(&b, make([]struct{ A, B int64 }, 1000), parquet.MaxRowsPerRowGroup(1)); err != nil {
		t.Fatal(err)
	}
	for memory, want := range map[int64]error{1 << 20: ErrLimit, 16 << 20: nil} {
		if _, err := OpenWithin(bytes.NewReader(b.Bytes()), int64(b.Len()), memory); !errors.Is(err, want) {
			t.Errorf("within %d bytes: got %v, want %v", memory, err, want)
		}
	}
}

// DuckDB writes them for ids that use all 32 bits.
func TestDifferencesWiderThanTheirType(t *testing.T) {
	b := everyEncoding(t, 2)
	file, err := Open(bytes.NewReader(b), int64(len(b)))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"List", "Number"} { // of 32 and 64 bits
		for _, width := range []byte{32, 33} {
			w := walker{rest: append([]byte{0x80, 1, 4, 2, 0, 0, width, 99, 99, 99}, make([]byte, 4*width)...)}
			if w.values(file.Root().Column(name), format.DeltaBinaryPacked, 1<<20); w.failed || w.tooWide != (name == "List" && width == 33) {
				t.Errorf("%s with %d bits: failed %v, too wide %v", name, width, w.failed, w.tooWide)
			}
		}
	}
}

// everyEncoding returns a file whose pages are not compressed.
func everyEncoding(t testing.TB, version int) []byte {
	type row struct {
		Flag    bool
		Number  int64  `parquet:",delta"`
		Name    string `parquet:",delta"`
		Text    string `parquet:",optional"`
		Segment string `parquet:",dict"`
		List    []int32
	}
	rows := make([]row, 150)
	for i := range rows {
		rows[i] = row{i%3 == 0, int64(i * i), fmt.Sprint("customer-", i), "ab"[:i%3], "abc"[i/50:], make([]int32, i%2)}
	}
	var b bytes.Buffer
	if err := parquet.Write(&b, rows, parquet.DataPageVersion(version)); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestValuesThatClaimTooMuch(t *testing.T) {
	const billion = "\x80\x80\x80\x80\x04"
	repeated, err := parquet.DeltaByteArray.EncodeByteArray(nil, make([]byte, 3000), []uint32{0, 1000, 2000, 3000})
	if err != nil {
		t.Fatal(err)
	}
	for version := 1; version <= 2; version++ {
		b := everyEncoding(t, version)
		file, err := OpenAll(bytes.NewReader(b), int64(len(b)))
		if err != nil {
			t.Fatalf("a whole file with pages of version %d: %v", version, err)
		}
		for _, tc := range []struct {
			encoding format.Encoding
			values   string
		}{
			{format.RLE, "\x06\x00\x00\x00" + billion + "\x01"},
			{format.RLEDictionary, "\x01" + billion + "\x01"},
			{format.DeltaBinaryPacked, "\x80\x01\x04" + billion + "\x00"},
			{format.DeltaByteArray, "\x80\x01\x04\x01\x00" + "\x80\x01\x04" + billion + "\x00"},
			{format.DeltaByteArray, string(repeated)},
		} {
			h := format.PageHeader{Type: []format.PageType{1: format.DataPage, 2: format.DataPageV2}[version]}
			h.DataPageHeader.V.Encoding, h.DataPageHeaderV2.V.Encoding = tc.encoding, tc.encoding
			want := errClaim
			if tc.values == string(repeated) { // whole, but too large
				want = ErrLimit
			}
			if _, err := checkPage(file.Root().Column("Flag"), format.Uncompressed, &h, strings.NewReader(tc.values), 1500); !errors.Is(err, want) {
				t.Errorf("%s, version %d: got %v, want it refused", tc.encoding, version, err)
			}
		}
	}
}
