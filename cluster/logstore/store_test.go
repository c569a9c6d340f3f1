package logstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
)

func TestStableValuesAreChecked(t *testing.T) {
	logs, err := Open(t.TempDir(), false)
	must(t, err)
	defer logs.Close()
	if _, err := logs.GetUint64([]byte("term")); err == nil || err.Error() != "not found" {
		t.Errorf("got %v, want Raft's not found", err)
	}
	must(t, logs.SetUint64([]byte("term"), 5))
	if v, err := logs.GetUint64([]byte("term")); v != 5 || err != nil {
		t.Errorf("got %d, %v, want 5", v, err)
	}
	must(t, logs.bolt.Set([]byte("term"), []byte("\x00\x00\x00\x00\x00\x00\x00\x06abcd")))
	if _, err := logs.GetUint64([]byte("term")); !errors.Is(err, ErrDamaged) {
		t.Errorf("got %v, want damage", err)
	}
}

func TestFollowerRefusesADamagedRecord(t *testing.T) {
	logs, err := Open(t.TempDir(), false)
	must(t, err)
	defer logs.Close()
	l := &raft.Log{Index: 1, Term: 1, Data: []byte("abc")}
	must(t, logs.StoreLog(l))
	sent := *l
	sent.Index, sent.Data = 2, []byte("abd")
	if err := logs.StoreLog(&sent); err == nil || !strings.Contains(err.Error(), "entry 2: checksum is") {
		t.Errorf("got %v, want the record refused", err)
	}
	if err := logs.GetLog(2, new(raft.Log)); !errors.Is(err, raft.ErrLogNotFound) {
		t.Errorf("got %v, want nothing stored", err)
	}
}

// Damage found while the node runs stops it, and what is handed on fails its
// checksum wherever it goes.
func TestDamageFoundWhileRunning(t *testing.T) {
	logs, err := Open(t.TempDir(), false)
	must(t, err)
	defer logs.Close()
	var failed error
	logs.OnFail = func(err error) { failed = err }
	l := &raft.Log{Index: 1, Term: 1, Data: []byte("abc")}
	must(t, logs.StoreLog(l))
	l.Data = []byte("abd")
	must(t, logs.bolt.StoreLog(l))
	var got raft.Log
	must(t, logs.GetLog(1, &got))
	if !errors.Is(failed, ErrDamaged) {
		t.Errorf("got %v reported, want damage", failed)
	}
	if err := CheckRecord(&got); err == nil {
		t.Error("got a record that passes its checksum")
	}
	follower, err := Open(t.TempDir(), false)
	must(t, err)
	defer follower.Close()
	if err := follower.StoreLog(&got); err == nil {
		t.Error("got a record that a follower stores")
	}
	failed = nil
	logs.writeFailed(syscall.ENOSPC)
	if failed != nil {
		t.Errorf("got %v reported for a full disk, want it to pass", failed)
	}
	logs.writeFailed(&fs.PathError{Op: "fdatasync", Err: syscall.EIO})
	if !errors.Is(failed, syscall.EIO) {
		t.Errorf("got %v reported, want the I/O error", failed)
	}
}

// Appends wait for one step of a compaction, not for the whole.
func TestCompactionGoesInSteps(t *testing.T) {
	logs, err := Open(t.TempDir(), false)
	must(t, err)
	defer logs.Close()
	var all []*raft.Log
	for i := range uint64(3 * compactStep) {
		all = append(all, &raft.Log{Index: i + 1, Term: 1})
	}
	must(t, logs.StoreLogs(all))
	const kept = 2*compactStep + 2
	logs.KeepAfter = func() uint64 { return kept - 1 }
	must(t, logs.DeleteRange(1, kept+5))
	if first, err := logs.FirstIndex(); err != nil || first != kept || logs.deletes.Load() != 3 {
		t.Errorf("got a log from %d, %v, after %d transactions, want from %d after 3", first, err, logs.deletes.Load(), kept)
	}
}

func TestAFileThatIsCutOffIsRefused(t *testing.T) {
	dir := t.TempDir()
	s, err := Open(dir, false)
	must(t, err)
	must(t, s.Close())
	must(t, os.Truncate(s.Path, 3*int64(os.Getpagesize())))
	if _, err := Open(dir, false); !errors.Is(err, ErrDamaged) {
		t.Errorf("got %v, want that the log is damaged", err)
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Whatever is in the place of a record is that record or damage.
func FuzzRecord(f *testing.F) {
	dir := f.TempDir()
	want := raft.Log{Index: 1, Term: 2, Type: raft.LogNoop, Data: []byte("abc")}
	key := binary.BigEndian.AppendUint64(nil, want.Index)
	logs, err := Open(dir, false)
	must(f, err)
	must(f, errors.Join(logs.StoreLog(&want), logs.Close()))
	update := func(t testing.TB, change func(*bbolt.Bucket) error) {
		db, err := bbolt.Open(logs.Path, 0o600, &bbolt.Options{NoSync: true})
		must(t, err)
		must(t, errors.Join(db.Update(func(tx *bbolt.Tx) error { return change(tx.Bucket([]byte("logs"))) }), db.Close()))
	}
	update(f, func(b *bbolt.Bucket) error { f.Add(bytes.Clone(b.Get(key))); return nil })
	f.Fuzz(func(t *testing.T, record []byte) {
		update(t, func(b *bbolt.Bucket) error { return b.Put(key, record) })
		logs, err := Open(dir, true)
		must(t, err)
		defer logs.Close()
		var got raft.Log
		if err := logs.Read(want.Index, &got); err == nil && (got.Term != want.Term || got.Type != want.Type || !bytes.Equal(got.Data, want.Data)) {
			t.Errorf("Read() = %+v, want %+v or an error", got, want)
		}
	})
}
