package core

import (
	"cmp"
	"math"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/machine"
)

// What a tenant may have is bounded for each tenant; the sum over all tenants is not.
// So a node whose live memory comes near its limit refuses the writes that make the
// replicated state grow, before the system ends the process. Scores, reads and deletions
// go on. Writes that other nodes take still arrive through the log.
// The live memory is known only after a collection, and a second of writes can fill a node.
// So what the accounts were charged since then counts too.
// Before that, the largest tenants are refused alone: see quota.go.

// The shares of the limit at which growth is refused, and below which it is taken again.
// The garbage collector needs the rest: near the limit it would take all of the processor.
const (
	memoryFull  = 0.80
	memoryAgain = 0.75
)

// marginPart is the part of the limit that is the Margin.
const marginPart = 10

// collectInterval is how often the live memory is measured again while it is short: a
// collection walks all of it, and scores need the processor too.
const collectInterval = 30 * time.Second

// Memory watches the live memory of the process.
type Memory struct {
	Limit uint64 // bytes; 0: none
	live  func() uint64
	Full  atomic.Bool
	// Margin is how many bytes a full node may still grow by: the outcomes under way may need so
	// many, and changes of models are taken up to it.
	Margin atomic.Int64
	Quota

	collected time.Time // when collect last ran a collection; its caller's alone
}

// NewMemory measures the process against a limit in bytes; 0: there is none.
func NewMemory(limit int64, of *machine.Machine) *Memory {
	m := &Memory{Limit: uint64(limit), live: liveMemory, Quota: Quota{machine: of, least: limit / leastQuota}}
	m.Room.Store(noQuota)
	m.NodeRoom.Store(noQuota)
	m.Margin.Store(cmp.Or(limit/marginPart, noQuota))
	return m
}

// DefaultMaxMemory returns what this process may take: GOMEMLIMIT where it is set, else
// nine tenths of what the container or the machine has, 0 where that is not known.
func DefaultMaxMemory() int64 {
	if limit := debug.SetMemoryLimit(-1); limit < math.MaxInt64 {
		return limit
	}
	return int64(availableMemory("/") / 10 * 9)
}

// availableMemory returns the least of what the machine has and the limits of the control
// groups that this process is in, 0 where none is known. root is / but in tests.
func availableMemory(root string) uint64 {
	least := readMemory(filepath.Join(root, "proc/meminfo"), "MemTotal:")
	look := func(dir, group, file string) {
		for ; ; group = path.Dir(group) { // a group has its parents' limits, too
			if n := readMemory(filepath.Join(root, "sys/fs/cgroup", dir, group, file), ""); n > 0 && (least == 0 || n < least) {
				least = n
			}
			if group == path.Dir(group) {
				return
			}
		}
	}
	groups, _ := os.ReadFile(filepath.Join(root, "proc/self/cgroup")) // not there but on Linux
	for line := range strings.Lines(string(groups)) {
		// "0::/system.slice/praetor.service" of version 2, "4:memory:/docker/…" of version 1
		id, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		controllers, group, _ := strings.Cut(rest, ":")
		switch {
		case id == "0":
			look("", path.Clean("/"+group), "memory.max")
		case slices.Contains(strings.Split(controllers, ","), "memory"):
			look("memory", path.Clean("/"+group), "memory.limit_in_bytes")
		}
	}
	return least
}

// readMemory reads a number of bytes from a file, or a number of KiB behind a field.
func readMemory(file, field string) uint64 {
	b, err := os.ReadFile(file)
	if err != nil {
		return 0
	}
	text, unit := string(b), uint64(1)
	if field != "" {
		_, text, _ = strings.Cut(text, field)
		unit = 1024
	}
	words := strings.Fields(text)
	if len(words) == 0 {
		return 0
	}
	n, err := strconv.ParseUint(words[0], 10, 52)
	if err != nil { // "max", or beyond all memory: no limit
		return 0
	}
	return n * unit
}

// liveMemory returns the bytes that the last garbage collection found in use.
func liveMemory() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// Watch looks at the live memory, and logs when it begins or ends to be short.
func (m *Memory) Watch(log zerolog.Logger) {
	reserved := m.unmeasured.Load()
	measured, tenants := m.measure()
	if m.Limit == 0 {
		m.unmeasured.Add(-reserved)
		return
	}
	if tenant := m.refused.Swap(nil); tenant != nil && m.collect() {
		log.Warn().Str("tenant", *tenant).Int64("bytes", m.machine.Shares.Account(*tenant).Bytes()).Uint64("limit", m.Limit).
			Msg("a tenant has reached its quota of memory: its writes that need memory are refused; it can delete models and sandboxes, or raise --max-memory")
	}
	full := m.look()
	m.unmeasured.Add(-reserved) // before the room shrinks by the same bytes
	m.share(int64(memoryFull*float64(m.Limit)), int64(m.live()), m.machine.Shares.Charged(), measured, tenants)
	full = full || m.free() < 0
	if full == m.Full.Swap(full) {
		return
	}
	line := log.Warn().Uint64("live", m.live()).Uint64("limit", m.Limit)
	if full {
		line.Msg("memory runs short: outcomes, new models and other writes that need memory are refused until there is room; delete what is not used, lower the limits per tenant, or raise --max-memory")
	} else {
		line.Msg("there is memory again: all writes are taken")
	}
}

// look reports whether memory is short.
func (m *Memory) look() bool {
	share := memoryFull
	if m.Full.Load() {
		share = memoryAgain
		m.collect()
	}
	return float64(m.live()) > share*float64(m.Limit)
}

// collect runs a collection if one is due, and reports that. Without it nothing would show that
// something was deleted.
func (m *Memory) collect() bool {
	if time.Since(m.collected) < collectInterval {
		return false
	}
	m.collected = time.Now()
	runtime.GC()
	return true
}

// smallCommand is the size up to which a command needs no room unless it Grows: people must be able to
// replace a key or a champion on a full node. What these commands store has a bound on its count.
const smallCommand = 2 << 10

// admit refuses a command of so many bytes if it needs memory while that runs short, for the node or
// for its tenant.
func (m *Memory) admit(kind command.Kind, tenant string, bytes int64) (err error) {
	growth := machine.GrowthOf(kind)
	switch {
	case growth.Grows:
		err = m.Admit(tenant, 0)
	case growth.Stays && bytes > smallCommand:
		err = m.Fits(tenant, bytes)
	default:
		return nil // and reserves nothing: no quota would bound that
	}
	if err == nil && growth.Stays {
		m.reserve(tenant, bytes)
	}
	return err
}

// Admit refuses a tenant's write that may need so many bytes, while memory runs short for the node
// or for the tenant. The tenant "" has no quota.
func (m *Memory) Admit(tenant string, bytes int64) error {
	if m.Full.Load() || m.free() < 0 {
		return errFull()
	}
	return m.Fits(tenant, bytes)
}

// Fits refuses a write that may need so many bytes, unless the tenant has them left. Unlike Admit
// it refuses no small tenant when the node is full, until the margin is used up too.
func (m *Memory) Fits(tenant string, bytes int64) error {
	if err := m.fitsQuota(tenant, bytes); err != nil {
		return err
	}
	if bytes > m.free()+m.Margin.Load() {
		return errFull()
	}
	return nil
}

func errFull() error {
	return &decision.Error{
		Kind: decision.KindUnavailable, Reason: "memory_full",
		Msg: "the memory of this node runs short: it takes no outcomes, models or other writes that need memory; scores go on",
	}
}
