package raftlogger

import (
	"bytes"
	"errors"
	"net"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/rs/zerolog"
)

func TestLogBridge(t *testing.T) {
	var b bytes.Buffer
	l := New(zerolog.New(&b).Level(zerolog.DebugLevel).With().Str("component", "cluster").Logger(), false)
	l.Named("net").With("peer", "n2").Warn("failed", "servers", hclog.Fmt("%+v", []int{1}), "error", errors.New("no"), "odd")
	want := `{"level":"warn","component":"cluster","from":"raft","part":"net","peer":"n2","servers":"[1]","error":"no","extra":"odd","message":"failed"}` + "\n"
	if got := b.String(); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	b.Reset()
	l.Warn("failed to get previous log", "previous-index", 7, "error", "log not found")
	l.Error("failed to decode incoming command", "error", &net.OpError{Op: "read", Err: net.ErrClosed})
	if strings.Count(b.String(), `"level":"debug"`) != 2 {
		t.Errorf("got %s, want what happens on healthy nodes at debug", b.String())
	}
	b.Reset()
	l.Debug("not worth it")
	if l.IsDebug() || !l.IsInfo() || l.GetLevel() != hclog.Info || b.Len() > 0 {
		t.Errorf("got debug %v, info %v, level %v, output %q, want Raft's debug left out", l.IsDebug(), l.IsInfo(), l.GetLevel(), b.String())
	}
}
