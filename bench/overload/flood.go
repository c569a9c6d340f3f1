package overload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/praetor-engine/praetor/bench/generator"
	"github.com/praetor-engine/praetor/bench/nodes"
)

// memorySamples is how often the memory is read during the overload.
const memorySamples = 120

// flood offers the load in an open loop. A request that finds no free connection before the
// end is never sent, and does not count as offered.
func (m *measurement) flood(ctx context.Context, n *nodes.Node, load generator.Load, plan Plan) error {
	var clients []*client
	load.Conns = plan.Clients
	load.Dial = func(addr string) (generator.Client, error) {
		conn, err := generator.Dial(addr)
		c := &client{Conn: conn}
		clients = append(clients, c)
		return c, err
	}
	load.Units = func(_ int, body []byte) (int, error) {
		recorded, _ := generator.IntField(body, "succeeded")
		return recorded, nil
	}
	over := errors.New("the time is over")
	ctx, cancel := context.WithTimeoutCause(ctx, plan.For, over)
	var watcher sync.WaitGroup
	watcher.Go(func() { m.memory, m.mapped = watchMemory(ctx, n.Process().Pid(), plan.For/memorySamples) })
	run, err := load.OpenCoarse(ctx, plan.Times*m.before/bulkSize, plan.For)
	cancel()
	watcher.Wait()
	if err != nil && !errors.Is(err, over) && !errors.Is(err, generator.ErrBehind) { // the report shows how little was offered
		return err
	}
	m.offered, m.goodput = float64(run.Requests*bulkSize)/plan.For.Seconds(), run.Rate()
	for _, c := range clients {
		m.slowest, m.failed = max(m.slowest, c.slowest), m.failed+c.failed
		m.failure = cmp.Or(m.failure, c.failure)
	}
	return nil
}

// client is a connection that ignores Retry-After. One that breaks ends the measurement.
type client struct {
	*generator.Conn
	slowest time.Duration
	failed  int64
	failure string // the last one
}

func (c *client) Do(request []byte) (int, []byte, error) {
	start := time.Now()
	status, body, err := c.Conn.Do(request)
	c.slowest = max(c.slowest, time.Since(start))
	if status != http.StatusOK && status != http.StatusServiceUnavailable && status != http.StatusTooManyRequests {
		c.failed++
		c.failure = generator.ErrStatus(status, body).Error()
	}
	return status, body, err
}

// watchMemory returns the resident MiB of a process at each interval: its own, and those of mapped
// files, which the system takes back when it needs them. There are none where the system has no /proc.
func watchMemory(ctx context.Context, pid int, interval time.Duration) (own, mapped []float64) {
	mibPerPage := float64(os.Getpagesize()) / (1 << 20)
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		var size, resident, ofFiles float64
		statm, _ := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
		if _, err := fmt.Sscan(string(statm), &size, &resident, &ofFiles); err == nil {
			own, mapped = append(own, (resident-ofFiles)*mibPerPage), append(mapped, ofFiles*mibPerPage)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return own, mapped
		}
	}
}
