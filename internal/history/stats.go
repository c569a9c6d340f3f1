package history

// Stats are figures for metrics. The counters of what was dropped and evicted
// are the same on every node and survive restarts and the tenants they were
// about; the rest is of the moment.
type Stats struct {
	Tenants   int
	Rows      int64  // interactions retained
	Customers int64  // customers with summaries
	OnDisk    int64  // those of them who are not in memory
	DiskReads uint64 // of such customers, since the last restore
	Summaries int64  // customer × offer summaries

	DroppedRows      int64 // interactions dropped by retention or with their tenant
	EvictedCustomers int64 // customers whose summaries were dropped
	EvictedSummaries int64 // summaries dropped, those of evicted customers included
	Untracked        int64 // outcomes whose customer id is too long for a summary

	PendingSweeps int    // dropped and still on disk
	Erasures      int    // of customers, imports and tenants whose data may still be in the files
	DiskBytes     uint64 // of the live database
	Damaged       bool   // the last checkpoint had a damaged file, or the storage failed
}

// Stats returns the figures of the moment, over all tenants.
func (s *Store) Stats() (Stats, error) {
	im, err := s.acquire()
	if err != nil {
		return Stats{}, err
	}
	defer im.done()
	st := Stats{PendingSweeps: im.sweep.pending(), Erasures: im.sweep.erasures(), DiskReads: im.disk.Reads(), DiskBytes: im.db.Metrics().DiskSpaceUsage() + im.disk.Bytes()}
	st.Damaged = s.Damaged()
	im.addCounts(&st)
	return st, nil
}

// Damaged is Stats.Damaged, without the cost of the other figures.
func (s *Store) Damaged() bool { return s.image.Load().damaged.Load() || s.Err() != nil }

func (im *image) addCounts(st *Stats) {
	im.mu.Lock()
	defer im.mu.Unlock()
	var sum totals
	sum.add(&im.gone)
	for _, t := range *im.tenants.Load() {
		st.Tenants++
		st.Rows += t.rows.Load()
		sum.add(&t.totals)
		customers, summaries, onDisk := t.summaries.Counts()
		st.OnDisk += onDisk
		st.Customers += customers
		st.Summaries += summaries
	}
	st.DroppedRows = sum.droppedRows.Load()
	st.EvictedCustomers = sum.EvictedCustomers.Load()
	st.EvictedSummaries = sum.EvictedSummaries.Load()
	st.Untracked = sum.Untracked.Load()
}

// SummaryBytes estimates the memory of a tenant's summaries.
func (s *Store) SummaryBytes(tenant uint32) int64 {
	if t := s.image.Load().tenant(tenant); t != nil {
		return t.summaries.Bytes()
	}
	return 0
}

// DiskBytes estimates what a tenant's interactions, versions and audit entries take on disk, without the newest ones; 0 if that is not known.
func (s *Store) DiskBytes(tenant uint32) uint64 {
	im, err := s.acquire()
	if err != nil {
		return 0
	}
	defer im.done()
	t := im.tenant(tenant)
	if t == nil {
		return 0
	}
	var all uint64
	for _, kind := range kinds {
		bytes, _ := im.db.EstimateDiskUsage(spaceRange(kind, t.space))
		all += bytes
	}
	return all
}
