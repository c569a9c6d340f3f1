package monitor

import (
	"maps"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
)

// A store's binary form: a version byte and a count of tenants; of each its id and
// a count of models; of each its id and its life, by ascending ids. A histogram
// is its first bin, a count, and the counts of the bins from there.
//
// A store in which an alert is snoozed has version 2, where each alert ends with its snooze:
// builds that do not know them write the same as this one as long as there are none.
// Version 3 also has Day.Unshown after each day; it is written only where one is not 0. So is version 4,
// which adds Day.Late, version 5, which adds Day.Changed, and version 6, which ends each life with its Fallbacks.
// Version 7 adds Day.Returns.
const (
	storeVersion     = 1
	snoozedVersion   = 2
	unshownVersion   = 3
	lateVersion      = 4
	changedVersion   = 5
	fallbacksVersion = 6
	returnsVersion   = 7
)

// The encoded sizes of the smallest of each.
const (
	minTenant  = 2
	minLife    = 12
	minDay     = 18
	minArm     = 3
	minReset   = 2
	minDrift   = 10
	minAlert   = 17
	minChanged = 3
)

// Append appends the store's binary form, the same on every node.
func (c *Capture) Append(b []byte) []byte {
	version := c.version()
	b = wire.AppendUvarint(append(b, version), uint64(len(c.lives)))
	for _, tenant := range slices.Sorted(maps.Keys(c.lives)) {
		models := c.lives[tenant]
		b = wire.AppendUvarint(wire.AppendString(b, tenant), uint64(len(models)))
		for _, id := range slices.Sorted(maps.Keys(models)) {
			b = models[id].append(wire.AppendString(b, id), version)
		}
	}
	return b
}

func (c *Capture) version() byte {
	version := byte(storeVersion)
	for _, models := range c.lives {
		for _, l := range models {
			if l.Fallbacks.Degraded > 0 {
				version = fallbacksVersion
			}
			for _, d := range l.Days {
				switch {
				case d.Returns != 0:
					return returnsVersion
				case len(d.Changed) > 0:
					version = max(version, changedVersion)
				case d.Late != 0:
					version = max(version, lateVersion)
				case d.Unshown != 0:
					version = max(version, unshownVersion)
				}
			}
			if slices.ContainsFunc(l.Open, func(s AlertRecord) bool { return s.SnoozedUntil != 0 }) {
				version = max(version, snoozedVersion)
			}
		}
	}
	return version
}

func (l *Life) append(b []byte, version byte) []byte {
	b = wire.AppendVarint(b, int64(l.Since))
	b = wire.AppendVarint(b, int64(l.LastResponse))
	b = wire.AppendVarint(b, int64(l.ReferenceFrom))
	b = wire.AppendVarint(b, int64(l.ReferenceTo))
	b = l.Reference.append(b)
	b = wire.AppendVarint(b, int64(l.DriftsAt))
	b = wire.AppendUvarint(b, uint64(len(l.Drifts)))
	for i := range l.Drifts {
		d := &l.Drifts[i]
		b = wire.AppendFloat(wire.AppendString(wire.AppendString(b, d.Field), d.Member), d.PSI)
	}
	b = wire.AppendUvarint(b, uint64(len(l.Days)))
	for _, d := range l.Days {
		if b = d.append(b); version >= unshownVersion {
			b = wire.AppendUvarint(b, d.Unshown)
		}
		if version >= lateVersion {
			b = wire.AppendUvarint(b, d.Late)
		}
		if version >= changedVersion {
			b = wire.AppendUvarint(b, uint64(len(d.Changed)))
			for _, c := range d.Changed {
				b = wire.AppendUvarint(wire.AppendUvarint(wire.AppendString(b, c.Field), c.Responses), c.Positives)
			}
		}
		if version >= returnsVersion {
			b = wire.AppendUvarint(b, d.Returns)
		}
	}
	for _, list := range [][]AlertRecord{l.Open, l.Closed} {
		b = wire.AppendUvarint(b, uint64(len(list)))
		for i := range list {
			b = list[i].append(b)
			if version >= snoozedVersion {
				b = wire.AppendString(wire.AppendVarint(b, int64(list[i].SnoozedUntil)), list[i].SnoozedBy)
			}
		}
	}
	b = wire.AppendUvarint(b, uint64(len(l.Resets)))
	for _, r := range l.Resets {
		b = wire.AppendVarint(wire.AppendString(b, r.Scope), int64(r.At))
	}
	if f := &l.Fallbacks; version >= fallbacksVersion {
		b = wire.AppendUvarint(wire.AppendUvarint(b, f.Decisions), f.Degraded)
		b = wire.AppendVarint(wire.AppendVarint(b, int64(f.Last)), int64(f.Halved))
	}
	return b
}

// append leaves out what the rule says and what the place does: the model, whether
// the alert stands.
func (s *AlertRecord) append(b []byte) []byte {
	for _, v := range []string{s.ID, s.Name, s.Field, s.Member, s.Message, string(s.Reason)} {
		b = wire.AppendString(b, v)
	}
	for _, at := range []decision.Time{s.OpenedAt, s.ClosedAt, s.Since} {
		b = wire.AppendVarint(b, int64(at))
	}
	return wire.AppendFloat(b, s.Value)
}

func (d *Day) append(b []byte) []byte {
	b = wire.AppendVarint(b, int64(d.Date))
	b = wire.AppendUvarint(b, d.Responses)
	b = wire.AppendUvarint(b, d.Positives)
	b = d.Scores.append(b)
	b = d.Joined[0].append(b)
	b = d.Joined[1].append(b)
	b = wire.AppendFloat(b, d.LogLoss)
	b = wire.AppendUvarint(b, uint64(len(d.Arms)))
	for i := range d.Arms {
		a := &d.Arms[i]
		b = wire.AppendUvarint(wire.AppendUvarint(wire.AppendString(b, a.OfferID), a.Chosen), a.Forced)
	}
	return b
}

func (h *Histogram) append(b []byte) []byte {
	b = wire.AppendUvarint(b, uint64(h.first))
	b = wire.AppendUvarint(b, uint64(len(h.counts)))
	for _, n := range h.counts {
		b = wire.AppendUvarint(b, uint64(n))
	}
	return b
}

// Read reads a store's binary form.
func Read(s string) (*Capture, error) {
	r := wire.NewReader(s)
	version := r.Byte()
	if version < storeVersion || version > returnsVersion {
		r.Fail("want a store of version %d to %d, got %d", storeVersion, returnsVersion, version)
	}
	c := &Capture{lives: map[string]map[string]*Life{}}
	for range r.Count(minTenant) {
		tenant := strings.Clone(r.String())
		models := map[string]*Life{}
		for range r.Count(minLife) {
			id := strings.Clone(r.String())
			models[id] = readLife(&r, id, version)
		}
		c.lives[tenant] = models
	}
	return c, r.Close()
}

func readLife(r *wire.Reader, model string, version byte) *Life {
	l := &Life{Since: decision.Time(r.Varint()), LastResponse: decision.Time(r.Varint())}
	l.ReferenceFrom, l.ReferenceTo = Date(r.Varint()), Date(r.Varint())
	l.Reference = readHistogram(r)
	l.DriftsAt = decision.Time(r.Varint())
	for range r.Count(minDrift) {
		l.Drifts = append(l.Drifts, Drift{strings.Clone(r.String()), strings.Clone(r.String()), r.Float()})
	}
	for i := range r.Count(minDay) {
		d := readDay(r)
		if version >= unshownVersion {
			d.Unshown = r.Uvarint()
		}
		if version >= lateVersion {
			d.Late = r.Uvarint()
		}
		if version >= changedVersion {
			for range r.Count(minChanged) {
				d.Changed = append(d.Changed, ChangedInput{strings.Clone(r.String()), r.Uvarint(), r.Uvarint()})
			}
		}
		if version >= returnsVersion {
			d.Returns = r.Uvarint()
		}
		if i > 0 && d.Date <= l.Days[i-1].Date {
			r.Fail("want days in order, got %v after %v", d.Date, l.Days[i-1].Date)
		}
		l.Days = append(l.Days, d)
	}
	l.Open, l.Closed = readAlerts(r, model, Open, version), readAlerts(r, model, Closed, version)
	for range r.Count(minReset) {
		l.Resets = append(l.Resets, Reset{strings.Clone(r.String()), decision.Time(r.Varint())})
	}
	if version >= fallbacksVersion {
		l.Fallbacks = Fallbacks{r.Uvarint(), r.Uvarint(), decision.Time(r.Varint()), decision.Time(r.Varint())}
	}
	return l
}

func readAlerts(r *wire.Reader, model string, state State, version byte) (all []AlertRecord) {
	for range r.Count(minAlert) {
		s := AlertRecord{State: state, Alert: Alert{ModelID: model}}
		for _, to := range []*string{&s.ID, &s.Name, &s.Field, &s.Member, &s.Message, (*string)(&s.Reason)} {
			*to = strings.Clone(r.String())
		}
		for _, to := range []*decision.Time{&s.OpenedAt, &s.ClosedAt, &s.Since} {
			*to = decision.Time(r.Varint())
		}
		s.Value, s.Rule = r.Float(), rule(s.Name)
		if version >= snoozedVersion {
			s.SnoozedUntil, s.SnoozedBy = decision.Time(r.Varint()), strings.Clone(r.String())
		}
		all = append(all, s)
	}
	return all
}

func readDay(r *wire.Reader) *Day {
	d := &Day{Date: Date(r.Varint()), Responses: r.Uvarint(), Positives: r.Uvarint()}
	d.Scores = readHistogram(r)
	d.Joined[0], d.Joined[1] = readHistogram(r), readHistogram(r)
	d.LogLoss = r.Float()
	for i := range r.Count(minArm) {
		a := ArmCount{strings.Clone(r.String()), r.Uvarint(), r.Uvarint()}
		if i > 0 && a.OfferID <= d.Arms[i-1].OfferID {
			r.Fail("want arms in order, got %q after %q", a.OfferID, d.Arms[i-1].OfferID)
		}
		d.Arms = append(d.Arms, a)
	}
	return d
}

func readHistogram(r *wire.Reader) (h Histogram) {
	first, n := r.Uvarint(), r.Count(1)
	if first >= Bins || first+uint64(n) > Bins {
		r.Fail("want bins below %d, got %d from %d", Bins, n, first)
		return h
	}
	h.first = int(first)
	for range n {
		c := r.Uvarint()
		if c > 1<<32-1 {
			r.Fail("want a count of 32 bits, got %d", c)
		}
		h.counts = append(h.counts, uint32(c))
	}
	return h
}
