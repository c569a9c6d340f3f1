package catalogue

// Bytes estimates the memory of what a tenant has here. Models count on their own, and so do the
// customers of experiments.
func Bytes(c *Catalogue, tenantID string) int {
	const (
		entity = 512  // a record with its ids and its places in maps
		named  = 1536 // the same with the longest name
	)
	t := c.tenants[tenantID]
	if t == nil {
		return 0
	}
	n := named * len(t.outcomeTypes)
	for _, k := range t.keys {
		n += entity + len(k.Name)
		if s := k.KeyScope; s != nil {
			n += TextBytes(s.Families) + TextBytes(s.Optimizations)
		}
	}
	if t.connection != nil {
		n += entity + len(t.connection.Config) + len(t.connection.sealed)
	}
	for _, m := range t.metrics {
		n += entity + len(m.Name) + len(m.OptimizationID) + len(m.SQL) + len(m.ColumnMapping)
	}
	for _, f := range t.families {
		n += named * len(f.history)
	}
	for _, x := range t.experiments {
		n += 2*named + len(x.Description)
		for i := range x.earlier {
			n += 2*named + len(x.earlier[i].Definition.Description)
		}
	}
	return n
}

// TextBytes estimates the memory of a list of strings.
func TextBytes(all []string) (n int) {
	for _, s := range all {
		n += 24 + len(s)
	}
	return n
}
