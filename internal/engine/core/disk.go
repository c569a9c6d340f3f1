package core

import (
	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/decision"
)

// A full disk stops all writes, also the deletion of the key that filled it. So shortly before, the
// outcomes and large changes of the tenant with the largest history are refused alone.

// DiskMargin returns the free bytes below which a disk is nearly full: twice what the log leaves free.
// On a small disk it is more, as a tenant writes that much between two looks.
func DiskMargin(size uint64) uint64 { return max(min(size/5, 1<<30), min(size/2, 384<<20)) }

// WatchDisk takes the size of the node's disk and its free bytes.
func (c *Core) WatchDisk(size, free uint64) {
	short, largest := DiskMargin(size), ""
	if free < short {
		bytes := map[string]uint64{}
		for _, t := range c.Machine.Directory.Tenants() {
			if bytes[t.Owner()] += c.Machine.History.DiskBytes(t.Ordinal); bytes[t.Owner()] > bytes[largest] {
				largest = t.Owner()
			}
		}
		if len(bytes) < 2 || bytes[largest] < short/2 { // it has no neighbour, or something else fills the disk
			largest = ""
		}
	}
	if largest == "" {
		c.largest.Store(nil)
	} else if c.largest.Swap(&largest) == nil {
		c.Log.Error().Str("tenant", largest).Uint64("free", free).Msg("the disk is nearly full: the outcomes and large changes of the tenant with the largest history are refused; make room")
	}
}

// DiskRefusesTenant reports whether CheckDisk refuses anybody.
func (c *Core) DiskRefusesTenant() bool { return c.largest.Load() != nil }

// CheckDisk refuses a tenant that must leave the rest of the disk to the others.
func (c *Core) CheckDisk(tenant string) error {
	if largest := c.largest.Load(); largest == nil || *largest != c.Owner(tenant) {
		return nil
	}
	return &decision.Error{
		Kind: decision.KindUnavailable, Reason: cluster.ReasonDiskFull,
		Msg: "the disk of this node is nearly full, and this tenant has the largest history; nothing was written: ask the operator for room",
	}
}
