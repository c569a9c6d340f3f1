package parquetcheck

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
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
	if err := checkExpansion(format.Gzip, bytes.NewReader(packed.Bytes()), 1000); !errors.Is(err, errPageSize) {
		t.Errorf("got %v, want the lie found", err)
	}
	if err := checkExpansion(format.Gzip, bytes.NewReader(packed.Bytes()), 1<<20); err != nil {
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
		"structs in structs":     strings.Repeat("\xfc", 100) + strings.Repeat("\x00", 101),
	} {
		r := withFooter(footer)
		if _, err := Open(r, r.Size()); !errors.Is(err, errClaim) {
			t.Errorf("%s: got %v, want it refused", name, err)
		}
	}
}
