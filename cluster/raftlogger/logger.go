// Package raftlogger writes the messages of the Raft library into the node's own log.
package raftlogger

import (
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster/logstore"
	"github.com/praetor-engine/praetor/cluster/nodeport"
)

// bridge writes what Raft logs through zerolog. Raft reports every election and
// connection at info; here that is debug, so that info stays worth reading.
type bridge struct {
	log     zerolog.Logger
	name    string
	args    []any
	alone   bool // there are no peers, and warnings are about peers
	repeats *repeats
}

// New returns a logger for Raft. A node that is alone logs Raft's warnings at debug.
func New(l zerolog.Logger, alone bool) hclog.Logger {
	return &bridge{log: l.With().Str("from", "raft").Logger(), alone: alone, repeats: &repeats{last: make(map[string]time.Time)}}
}

// repeats remembers recent messages: Raft reports a peer that is down with every heartbeat.
type repeats struct {
	mu   sync.Mutex
	last map[string]time.Time
}

const (
	repeatPause = 10 * time.Second
	maxRepeats  = 1000
)

// again says whether the same message about the same peer was logged within repeatPause.
func (r *repeats) again(msg string, args []any) bool {
	key := msg + fmt.Sprint(args[:min(2, len(args))]...)
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.last[key]) < repeatPause {
		return true
	}
	if len(r.last) >= maxRepeats {
		clear(r.last)
	}
	r.last[key] = time.Now()
	return false
}

var bridgeLevels = map[hclog.Level]zerolog.Level{
	hclog.Trace: zerolog.TraceLevel, hclog.Debug: zerolog.TraceLevel, hclog.Info: zerolog.DebugLevel,
	hclog.Warn: zerolog.WarnLevel, hclog.Error: zerolog.ErrorLevel,
}

// ordinary says that Raft warns of what happens on healthy nodes: a commit hint that overtook
// its entries, and connections that a node closes when it stops.
func ordinary(msg string, args []any) bool {
	return msg == "failed to get previous log" || slices.ContainsFunc(args, func(a any) bool {
		err, ok := a.(error)
		return ok && errors.Is(err, net.ErrClosed)
	})
}

func (b *bridge) Log(level hclog.Level, msg string, args ...any) {
	to, ok := bridgeLevels[level]
	if b.alone && to == zerolog.WarnLevel {
		to = zerolog.DebugLevel
	}
	if !ok || to < b.log.GetLevel() {
		return
	}
	for _, a := range args {
		if err, ok := a.(error); ok && (logstore.NoSpace(err) || errors.Is(err, nodeport.ErrMuted)) {
			return // the node itself logs it, once
		}
	}
	if to >= zerolog.WarnLevel && ordinary(msg, args) {
		to = zerolog.DebugLevel
	}
	if to >= zerolog.WarnLevel && b.repeats.again(msg, args) {
		return
	}
	e := b.log.WithLevel(to)
	if b.name != "" {
		e = e.Str("part", b.name)
	}
	e = fields(fields(e, b.args), args)
	e.Msg(msg)
}

// fields adds alternating keys and values.
func fields(e *zerolog.Event, args []any) *zerolog.Event {
	for i := 0; i < len(args); i += 2 {
		key := fmt.Sprint(args[i])
		if i+1 == len(args) {
			return e.Str("extra", key)
		}
		switch v := args[i+1].(type) {
		case hclog.Format:
			e = e.Str(key, format(v))
		case error:
			e = e.AnErr(key, v)
		case fmt.Stringer:
			e = e.Str(key, v.String())
		default:
			e = e.Interface(key, v)
		}
	}
	return e
}

func format(f hclog.Format) string {
	if len(f) == 0 {
		return ""
	}
	return fmt.Sprintf(fmt.Sprint(f[0]), f[1:]...)
}

func (b *bridge) Trace(msg string, args ...any) { b.Log(hclog.Trace, msg, args...) }
func (b *bridge) Debug(msg string, args ...any) { b.Log(hclog.Debug, msg, args...) }
func (b *bridge) Info(msg string, args ...any)  { b.Log(hclog.Info, msg, args...) }
func (b *bridge) Warn(msg string, args ...any)  { b.Log(hclog.Warn, msg, args...) }
func (b *bridge) Error(msg string, args ...any) { b.Log(hclog.Error, msg, args...) }

func (b *bridge) enabled(l hclog.Level) bool { return bridgeLevels[l] >= b.log.GetLevel() }
func (b *bridge) IsTrace() bool              { return b.enabled(hclog.Trace) }
func (b *bridge) IsDebug() bool              { return b.enabled(hclog.Debug) }
func (b *bridge) IsInfo() bool               { return b.enabled(hclog.Info) }
func (b *bridge) IsWarn() bool               { return b.enabled(hclog.Warn) }
func (b *bridge) IsError() bool              { return b.enabled(hclog.Error) }

func (b *bridge) ImpliedArgs() []any { return b.args }
func (b *bridge) Name() string       { return b.name }

func (b *bridge) With(args ...any) hclog.Logger {
	c := *b
	c.args = append(append([]any(nil), b.args...), args...)
	return &c
}

func (b *bridge) Named(name string) hclog.Logger {
	if b.name != "" {
		name = b.name + "." + name
	}
	return b.ResetNamed(name)
}

func (b *bridge) ResetNamed(name string) hclog.Logger {
	c := *b
	c.name = name
	return &c
}

// SetLevel does nothing: zerolog's level counts.
func (b *bridge) SetLevel(hclog.Level) {}

func (b *bridge) GetLevel() hclog.Level {
	for _, l := range []hclog.Level{hclog.Trace, hclog.Info, hclog.Warn, hclog.Error} {
		if b.enabled(l) {
			return l
		}
	}
	return hclog.Off
}

func (b *bridge) StandardLogger(*hclog.StandardLoggerOptions) *log.Logger {
	return log.New(b.log, "", 0)
}

func (b *bridge) StandardWriter(*hclog.StandardLoggerOptions) io.Writer { return b.log }
