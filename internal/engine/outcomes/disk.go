package outcomes

import "github.com/praetor-engine/praetor/internal/engine/core"

// A full disk stops all writes, also the deletion of the key that filled it. So shortly before, the
// outcomes of the tenant with the largest history are refused alone.

// WatchDisk takes the size of the node's disk and its free bytes.
func (s *Outcomes) WatchDisk(size, free uint64) {
	short, largest := min(size/5, 1<<30), "" // twice what the log leaves free
	if free < short {
		bytes := map[string]uint64{}
		for _, t := range s.Machine.Directory.Tenants() {
			if bytes[t.Owner()] += s.Machine.History.DiskBytes(t.Ordinal); bytes[t.Owner()] > bytes[largest] {
				largest = t.Owner()
			}
		}
		if len(bytes) < 2 || bytes[largest] < short/2 { // it has no neighbour, or something else fills the disk
			largest = ""
		}
	}
	if largest == "" {
		s.largest.Store(nil)
	} else if s.largest.Swap(&largest) == nil {
		s.Log.Error().Str("tenant", largest).Uint64("free", free).Msg("the disk is nearly full: the outcomes of the tenant with the largest history are refused; make room")
	}
}

// checkDisk refuses a tenant that must leave the rest of the disk to the others.
func (s *Outcomes) checkDisk(tenant string) error {
	if largest := s.largest.Load(); largest == nil || *largest != s.Owner(tenant) {
		return nil
	}
	return core.ErrDiskShare
}
