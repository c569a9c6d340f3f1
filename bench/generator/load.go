package generator

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// Load is what a server is put under: prepared requests over connections that
// are kept alive, each with one request under way at a time.
type Load struct {
	Addr     string
	Requests [][]byte // sent in turn; a run goes on where the last one ended
	Conns    int
	// Units says how many units of work an answer acknowledges. An error ends
	// the run: a benchmark with failed requests measures something else.
	Units func(status int, body []byte) (int, error)
	// Dial opens a connection; nil: HTTP.
	Dial func(addr string) (Client, error)

	sent uint32 // changed atomically; a Load that does not run may be copied
}

// Client is one connection, for one goroutine. The body of an answer is valid until
// the next call.
type Client interface {
	Do(request []byte) (status int, body []byte, err error)
	SetDeadline(time.Time) error
	Close() error
}

// Run is what one run of a load gave.
type Run struct {
	Requests, Units int64
	Elapsed         time.Duration
	Latency         *hdrhistogram.Histogram // of requests, in microseconds
}

// Rate returns units a second.
func (r *Run) Rate() float64 { return float64(r.Units) / r.Elapsed.Seconds() }

// The range and precision of latencies: a microsecond to a minute, three digits.
const (
	leastLatency, mostLatency = 1, 60_000_000
	latencyDigits             = 3
)

// NewHistogram returns an empty histogram of latencies in microseconds.
func NewHistogram() *hdrhistogram.Histogram {
	return hdrhistogram.New(leastLatency, mostLatency, latencyDigits)
}

// Grace is how long the answers under way at the end of a run may take.
const Grace = 30 * time.Second

// Closed runs the load in a closed loop: a connection sends its next request
// when the last is answered. It shows the throughput; its latencies are those of
// a saturated server.
func (l *Load) Closed(ctx context.Context, d time.Duration) (Run, error) {
	return l.run(ctx, d, func(start time.Time) func() (due time.Time, ok bool) {
		return func() (time.Time, bool) {
			now := time.Now()
			return now, now.Sub(start) < d
		}
	})
}

// Once sends every request once, in a closed loop that may last d.
func (l *Load) Once(ctx context.Context, d time.Duration) (Run, error) {
	var tickets atomic.Int64
	return l.run(ctx, d, func(time.Time) func() (time.Time, bool) {
		return func() (time.Time, bool) { return time.Now(), tickets.Add(1) <= int64(len(l.Requests)) }
	})
}

// ErrBehind ends an open loop whose server does not keep up. The run has what was measured until then.
var ErrBehind = errors.New("the server fell behind the rate")

// Open runs the load in an open loop: requests are due at a fixed rate, whether
// or not the server keeps up, and a latency counts from the moment its request
// was due. A stall therefore shows in every request it held up, not only in the
// ones under way (no coordinated omission). The run ends with ErrBehind when the server is so far behind
// that its answers would not come within Grace.
func (l *Load) Open(ctx context.Context, rate float64, d time.Duration) (Run, error) {
	stop, err := sharpenTimers()
	if err != nil {
		return Run{}, err
	}
	defer stop()
	return l.OpenCoarse(ctx, rate, d)
}

// OpenCoarse is Open with the usual timers, which are a millisecond late and cost less CPU.
func (l *Load) OpenCoarse(ctx context.Context, rate float64, d time.Duration) (Run, error) {
	interval := time.Duration(float64(time.Second) / rate)
	var tickets atomic.Int64
	var behind atomic.Bool
	run, err := l.run(ctx, d, func(start time.Time) func() (time.Time, bool) {
		return func() (time.Time, bool) {
			after := time.Duration(tickets.Add(1)-1) * interval
			if after >= d {
				return time.Time{}, false
			}
			due := start.Add(after)
			wait := time.Until(due)
			if wait < -Grace/2 {
				behind.Store(true)
			}
			time.Sleep(wait)
			return due, !behind.Load()
		}
	})
	if err == nil && behind.Load() {
		err = ErrBehind
	}
	return run, err
}

// run sends from every connection for as long as next says; next returns when
// the request counts from.
func (l *Load) run(ctx context.Context, d time.Duration, schedule func(start time.Time) func() (time.Time, bool)) (Run, error) {
	conns, err := l.dial()
	defer func() {
		for _, c := range conns {
			_ = c.Close()
		}
	}()
	if err != nil {
		return Run{}, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	total := tally{Run: Run{Latency: NewHistogram()}}
	start := time.Now()
	next := schedule(start)
	var wg sync.WaitGroup
	for _, c := range conns {
		if err := c.SetDeadline(start.Add(d + Grace)); err != nil {
			return Run{}, fmt.Errorf("bench: %w", err)
		}
		wg.Go(func() {
			if err := l.drive(ctx, c, next, &total); err != nil {
				cancel(err)
			}
		})
	}
	wg.Wait()
	total.Elapsed = time.Since(start)
	return total.Run, context.Cause(ctx)
}

// tally is the run that all connections add to.
type tally struct {
	mu sync.Mutex
	Run
}

func (t *tally) add(latency time.Duration, units int) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.Requests++
	t.Units += int64(units)
	if err := t.Latency.RecordValue(max(leastLatency, latency.Microseconds())); err != nil {
		return fmt.Errorf("bench: latency: %w", err)
	}
	return nil
}

func (l *Load) dial() (conns []Client, err error) {
	dial := l.Dial
	if dial == nil {
		dial = func(addr string) (Client, error) { return Dial(addr) }
	}
	for range l.Conns {
		c, err := dial(l.Addr)
		if err != nil {
			return conns, err
		}
		conns = append(conns, c)
	}
	return conns, nil
}

// drive is one connection's part of a run.
func (l *Load) drive(ctx context.Context, c Client, next func() (time.Time, bool), total *tally) error {
	for ctx.Err() == nil {
		from, ok := next()
		if !ok {
			return nil
		}
		status, body, err := c.Do(l.Requests[(atomic.AddUint32(&l.sent, 1)-1)%uint32(len(l.Requests))])
		if err != nil {
			return err
		}
		latency := time.Since(from)
		units, err := l.Units(status, body)
		if err != nil {
			return err
		}
		if err := total.add(latency, units); err != nil {
			return err
		}
	}
	return nil
}

// UnitsEach is a Load's Units for requests of n units each.
func UnitsEach(n int) func(status int, body []byte) (int, error) {
	return func(status int, body []byte) (int, error) {
		one, err := OneUnit(status, body)
		return n * one, err
	}
}

// OneUnit is a Load's Units for requests that are a unit each.
func OneUnit(status int, body []byte) (int, error) {
	if status/100 != 2 {
		return 0, ErrStatus(status, body)
	}
	return 1, nil
}

// ErrStatus is the error of an answer with an unexpected status.
func ErrStatus(status int, body []byte) error {
	return fmt.Errorf("bench: got status %d, want 2xx: %.300s", status, body)
}

// ErrNoRequests is a load without requests.
var ErrNoRequests = errors.New("bench: got no requests, want at least one")

// BulkUnits is a Load's Units for bulk requests: the outcomes acknowledged, all
// of which must be.
func BulkUnits(status int, body []byte) (int, error) {
	if status != 200 {
		return 0, ErrStatus(status, body)
	}
	if failed, ok := IntField(body, "failed"); !ok || failed != 0 {
		return 0, fmt.Errorf("bench: got an answer with failures: %.300s", body)
	}
	n, ok := IntField(body, "succeeded")
	if !ok {
		return 0, fmt.Errorf("bench: got an answer without succeeded: %.300s", body)
	}
	return n, nil
}

// IntField finds a number in an answer of the engine, which writes no spaces.
// It is there because decoding would cost the client more than the request.
func IntField(body []byte, name string) (n int, ok bool) {
	_, rest, ok := bytes.Cut(body, []byte(`"`+name+`":`))
	if !ok {
		return 0, false
	}
	end := 0
	for end < len(rest) && rest[end] >= '0' && rest[end] <= '9' {
		end++
	}
	n, err := strconv.Atoi(string(rest[:end]))
	return n, err == nil
}
