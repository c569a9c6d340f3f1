package pending

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"maps"
	"math"
	"os"
	"sync"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/durable"
)

// Progress is a small file from which a node learns, when it starts, whether it lost decisions, and
// which. It is safe for use from any goroutine. The file:
//
//	through   8 bytes   little endian; the silence of all windows that ended until then is recorded
//	saved     1 byte    1: the node stopped and saved its decisions
//
// It is not synced while the node runs: an older time only makes a loss seem larger.
//
// A node that stops writes a second file, with the ending ".rejoined": see Rejoined; 8 bytes, little endian.
// With an outage that it has not reported it writes a third, ".outage": Since and Until, in the same form.
//
// Tenants whose outcomes the node refuses fall behind. They are in ".tenants": see behind.
type Progress struct {
	mu               sync.Mutex
	path             string
	through, started decision.Time
	lost             bool
	resumed          bool // the node stopped before, and saved its decisions
	reported         atomic.Bool
	rejoined         uint64
	behind           behind
	rewinds          uint64 // calls of Rewind

	outageMu sync.Mutex // not mu, which is held while a report waits for the log
	outages  map[uint32]Outage
}

// behind has the tenants that are not as far as the node, by their numbers. It is stored as JSON.
type behind struct {
	Through map[uint32]decision.Time `json:"through,omitempty"`
	// These count only after a stop.
	Rejoined map[uint32]uint64 `json:"rejoined,omitempty"`
	Outages  map[uint32]Outage `json:"outages,omitempty"`
}

const (
	progressSize   = 9
	rejoinedEnding = ".rejoined"
	outageEnding   = ".outage"
	absentEnding   = ".absent"
	tenantsEnding  = ".tenants"
	notYet         = math.MaxUint64 // Rejoined of a node that started without decisions, until it is set
)

// OpenProgress reads the file and marks the node as running. loaded is false when decisions were
// saved and could not be read. The Progress can be used after an error too.
func OpenProgress(path string, now decision.Time, loaded bool) (*Progress, error) {
	p := &Progress{path: path, through: now, started: now, outages: map[uint32]Outage{}}
	if b, err := os.ReadFile(path); err == nil && len(b) == progressSize {
		p.through, p.lost = decision.Time(binary.LittleEndian.Uint64(b)), b[8] != 1 || !loaded
		p.resumed = !p.lost
	}
	p.reported.Store(!p.lost && !p.resumed)
	if !p.resumed {
		p.rejoined = notYet
	} else if b, err := os.ReadFile(path + rejoinedEnding); err == nil && len(b) == 8 {
		p.rejoined = binary.LittleEndian.Uint64(b)
	}
	return p, errors.Join(p.loadBehind(), p.loadOutage(), p.write(0, os.O_SYNC))
}

// MarkLost changes the file of a stopped node, so that it reports its decisions as lost.
func MarkLost(path string) error {
	b, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil || len(b) != progressSize {
		return err
	}
	b[progressSize-1] = 0
	return durable.WriteFile(path, path+".new", b)
}

func (p *Progress) loadBehind() error {
	b, err := os.ReadFile(p.path + tenantsEnding)
	if err != nil {
		return nil // no tenant was behind
	}
	if err = json.Unmarshal(b, &p.behind); p.resumed {
		maps.Copy(p.outages, p.behind.Outages)
	} else {
		p.behind.Rejoined = nil
	}
	return err
}

func (p *Progress) saveBehind(b behind) error {
	path := p.path + tenantsEnding
	b.Outages = p.Outages()
	if delete(b.Outages, AllTenants); len(b.Through)+len(b.Rejoined)+len(b.Outages) == 0 {
		return os.RemoveAll(path)
	}
	form, err := json.Marshal(b)
	if err != nil {
		return err
	}
	return durable.WriteFile(path, path+".new", form)
}

// Absent returns what SetAbsent stored last, also before a restart.
func (p *Progress) Absent() (seen map[string]decision.Time) {
	if b, err := os.ReadFile(p.path + absentEnding); err != nil || json.Unmarshal(b, &seen) != nil {
		return nil
	}
	return seen
}

// SetAbsent stores when each of the nodes that do not answer was last seen.
func (p *Progress) SetAbsent(seen map[string]decision.Time) error {
	form, err := json.Marshal(seen)
	if err != nil {
		return err
	}
	return durable.WriteFile(p.path+absentEnding, p.path+absentEnding+".new", form)
}

// Reported reports whether the log has every loss of the node's decisions. After a restart that
// is certain only from the first Advance on.
func (p *Progress) Reported() bool { return p.reported.Load() }

// Resumed reports whether the node started with the decisions that it had when it stopped.
func (p *Progress) Resumed() bool { return p.resumed }

// Lose notes that these decisions are lost after all. It comes before the first call of Advance.
func (p *Progress) Lose() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lost = true
}

// Report calls f if decisions were lost, until it succeeds once: those that were made before
// started, and whose windows ended after through. Some tenants have an earlier time of their own.
func (p *Progress) Report(f func(through, started decision.Time, tenants map[uint32]decision.Time) (done bool)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lost = p.lost && !f(p.through, p.started, p.behind.Through)
}

// Advance notes that silence is recorded up to a time, and for some tenants up to an earlier one. The file
// keeps a loss until it is reported.
func (p *Progress) Advance(through decision.Time, tenants map[uint32]decision.Time) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.lost {
		return nil
	}
	p.reported.Store(true)
	if !maps.Equal(tenants, p.behind.Through) {
		if err := p.saveBehind(behind{Through: tenants}); err != nil {
			return err
		}
	}
	p.through, p.behind.Through = through, tenants
	return p.write(0, 0)
}

// Rejoined says how far a node has joined outcomes to its decisions.
type Rejoined struct {
	Index   uint64            // of the log; no outcome up to it waits for this node
	Tenants map[uint32]uint64 // those that are behind; the map must not be changed
	rewinds uint64
}

// Of returns the index of a tenant.
func (r Rejoined) Of(tenant uint32) uint64 {
	if index, late := r.Tenants[tenant]; late {
		return index
	}
	return r.Index
}

// Rejoined returns how far this node is.
func (p *Progress) Rejoined() Rejoined {
	p.mu.Lock()
	defer p.mu.Unlock()
	return Rejoined{p.rejoined, p.behind.Rejoined, p.rewinds}
}

// SetRejoined sets what Rejoined returns, unless Rewind was called since that returned was.
func (p *Progress) SetRejoined(was Rejoined, index uint64, tenants map[uint32]uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if was.rewinds == p.rewinds {
		p.rejoined, p.behind.Rejoined = index, tenants
	}
}

// Rewind notes that a tenant's outcomes after a log index may wait for this node: it has taken
// decisions from a node that was only so far.
func (p *Progress) Rewind(tenant uint32, index uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.rewinds++
	next := map[uint32]uint64{}
	maps.Copy(next, p.behind.Rejoined)
	// Also if this node is further behind: it reads the history unasked only for the tenants that are listed.
	next[tenant] = min(index, Rejoined{Index: p.rejoined, Tenants: next}.Of(tenant))
	p.behind.Rejoined = next
}

// Saved notes that the node stops and has saved its decisions.
func (p *Progress) Saved() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.lost {
		return nil
	}
	if p.rejoined == notYet {
		p.rejoined = 0
	}
	return errors.Join(p.saveBehind(p.behind), p.saveOutage(), os.WriteFile(p.path+rejoinedEnding, binary.LittleEndian.AppendUint64(nil, p.rejoined), 0o600), p.write(1, os.O_SYNC))
}

func (p *Progress) write(saved byte, flag int) error {
	f, err := os.OpenFile(p.path, os.O_WRONLY|os.O_CREATE|flag, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(append(binary.LittleEndian.AppendUint64(nil, uint64(p.through)), saved))
	return errors.Join(err, f.Close())
}
