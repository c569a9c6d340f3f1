package logstore

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
)

// sixEntries is a log of which 4 entries are applied, and 2 may go. It takes two transactions to copy.
func sixEntries(t *testing.T) (logs *Store, dir string) {
	dir = t.TempDir()
	logs, err := Open(dir, false)
	must(t, err)
	t.Cleanup(func() { logs.Close() })
	for i := range uint64(6) {
		must(t, logs.StoreLog(entryOf(i+1, 1)))
	}
	logs.KeepAfter, logs.Applied = func() uint64 { return 2 }, func() uint64 { return 4 }
	return logs, dir
}

func entryOf(index, term uint64) *raft.Log {
	l := &raft.Log{Index: index, Term: term, Type: raft.LogNoop, Data: fmt.Appendf(nil, "entry %d of term %d", index, term)}
	if index == 3 {
		l.Data = append(l.Data, make([]byte, copyBytes)...)
	}
	return l
}

// meanwhile has f run once while Rewrite copies.
func meanwhile(logs *Store, f func()) {
	calls := 0
	logs.Applied = func() uint64 {
		if calls++; calls == 2 {
			f()
		}
		return 4
	}
}

// wantLog opens the file again and checks the terms of its entries; 0: there is none.
func wantLog(t *testing.T, logs *Store, dir string, terms ...uint64) *Store {
	t.Helper()
	must(t, logs.Close())
	logs, err := Open(dir, true)
	must(t, err)
	t.Cleanup(func() { logs.Close() })
	for i, term := range append(terms, 0) {
		var l raft.Log
		err := logs.Read(uint64(i+1), &l)
		if term == 0 && !errors.Is(err, raft.ErrLogNotFound) || term != 0 && !bytes.Equal(l.Data, entryOf(uint64(i+1), term).Data) {
			t.Errorf("entry %d: got term %d, %v, want term %d", i+1, l.Term, err, term)
		}
	}
	if files, _ := os.ReadDir(dir); len(files) != 1 {
		t.Errorf("got the files %v, want the log alone", files)
	}
	return logs
}

func TestRewriteLosesNoWrite(t *testing.T) {
	logs, dir := sixEntries(t)
	must(t, os.WriteFile(logs.Path+tempSuffix, []byte("torn by a crash"), 0o600))
	meanwhile(logs, func() {
		must(t, logs.StoreLog(entryOf(7, 2)))
		must(t, logs.SetTerm(2))
	})
	must(t, logs.Rewrite(t.Context(), 6))
	must(t, logs.StoreLog(entryOf(8, 2)))
	logs = wantLog(t, logs, dir, 0, 0, 1, 1, 1, 1, 2, 2)
	if term, err := logs.Term(); term != 2 {
		t.Errorf("got term %d, %v, want 2", term, err)
	}
	if file, _ := os.ReadFile(logs.Path); bytes.Contains(file, entryOf(2, 1).Data) {
		t.Error("the file has an entry that was cut")
	}
}

func TestRewriteFollowsALink(t *testing.T) {
	moved, _ := sixEntries(t)
	must(t, moved.Close())
	dir := t.TempDir()
	must(t, os.Symlink(moved.Path, filepath.Join(dir, FileName)))
	logs, err := Open(dir, false)
	must(t, err)
	logs.KeepAfter = moved.KeepAfter
	must(t, errors.Join(logs.Rewrite(t.Context(), 6), logs.Close()))
	if file, err := os.ReadFile(moved.Path); err != nil || bytes.Contains(file, entryOf(2, 1).Data) {
		t.Errorf("the file behind the link has an entry that was cut; %v", err)
	}
}

func TestRewriteGivesUp(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Store)
		want   []uint64
	}{
		"an election replaces entries": {func(logs *Store) {
			meanwhile(logs, func() {
				must(t, logs.DeleteRange(5, 6))
				must(t, logs.StoreLog(entryOf(5, 2)))
			})
		}, []uint64{1, 1, 1, 1, 2}},
		"an installed snapshot leaves a gap": {func(logs *Store) {
			meanwhile(logs, func() { must(t, logs.StoreLog(entryOf(8, 2))) })
		}, []uint64{1, 1, 1, 1, 1, 1, 0, 2}},
		"no entry would stay": {func(logs *Store) { logs.KeepAfter = func() uint64 { return 6 } }, []uint64{1, 1, 1, 1, 1, 1}},
	} {
		t.Run(name, func(t *testing.T) {
			logs, dir := sixEntries(t)
			c.change(logs)
			if err := logs.Rewrite(t.Context(), 6); err == nil {
				t.Error("got no error")
			}
			wantLog(t, logs, dir, c.want...)
		})
	}
}
