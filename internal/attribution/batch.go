package attribution

import (
	"fmt"
	"slices"
)

// Stream gives events in the order of their visitors, ascending by bytes; those of one
// visitor in any order. ok is false at the end.
type Stream[E any] interface {
	Next() (visitor string, event E, ok bool, err error)
}

// Batch counts what two streams say as of a time. It holds the events of one visitor
// at a time; memory and errors of the streams apart, its cost is n·log n of each. A
// stream that fails or is out of order fails it.
func Batch(rules Rules, periods Periods, now int64, exposures Stream[Exposure], rewards Stream[Reward]) (*Table, error) {
	t := NewTable(rules)
	t.now, t.strata = now, strata{periods, make([][2]counts, len(periods)), nil}
	var w workspace
	e, r := group[Exposure]{stream: exposures, name: "exposures"}, group[Reward]{stream: rewards, name: "rewards"}
	if err := e.next(); err != nil {
		return nil, err
	}
	if err := r.next(); err != nil {
		return nil, err
	}
	for !e.done || !r.done {
		var err error
		switch {
		case e.done || !r.done && r.visitor < e.visitor:
			t.Reading.NoExposure += uint64(len(r.events))
			err = r.next()
		case r.done || r.visitor > e.visitor:
			w.count(t, e.events, nil)
			err = e.next()
		default:
			w.count(t, e.events, r.events)
			if err = e.next(); err == nil {
				err = r.next()
			}
		}
		if err != nil {
			return nil, err
		}
	}
	t.curves = t.ownCurves()
	t.refunds.estimate()
	return t, nil
}

// group reads the events of one visitor after the other.
type group[E any] struct {
	stream  Stream[E]
	name    string
	visitor string
	events  []E
	done    bool

	following string // the visitor of ahead
	ahead     E
	started   bool
	last      bool // nothing is ahead
}

func (g *group[E]) next() error {
	if !g.started {
		g.started = true
		if err := g.read(); err != nil {
			return err
		}
	}
	if g.last {
		g.done = true
		return nil
	}
	g.visitor, g.events = g.following, g.events[:0]
	for !g.last && g.following == g.visitor {
		g.events = append(g.events, g.ahead)
		if err := g.read(); err != nil {
			return err
		}
	}
	return nil
}

func (g *group[E]) read() error {
	visitor, event, ok, err := g.stream.Next()
	if err != nil {
		return fmt.Errorf("attribution: %s: %w", g.name, err)
	}
	if !ok {
		g.last = true
		return nil
	}
	if visitor < g.following {
		return fmt.Errorf("attribution: %s: visitor %.60q comes after %.60q; sort by the bytes of the ids", g.name, visitor, g.following)
	}
	g.following, g.ahead = visitor, event
	return nil
}

// workspace is what counting one visitor after the other uses again.
type workspace struct {
	touches []touch
	seen    map[uint64]bool
}

// count counts one visitor.
func (w *workspace) count(t *Table, exposures []Exposure, rewards []Reward) {
	exposures = unique(w, exposures, func(e *Exposure) uint64 { return e.Key })
	all := len(rewards)
	rewards = unique(w, rewards, func(r *Reward) uint64 { return r.Key })
	t.Reading.Duplicates += uint64(all - len(rewards))
	slices.SortFunc(exposures, func(a, b Exposure) int { return a.compare(&b) })
	slices.SortFunc(rewards, func(a, b Reward) int { return a.compare(&b) })
	w.credit(t, exposures, rewards)
	j := Journey{touches: w.touches, gains: rewards}
	for i := range j.touches {
		j.put(t, &j.touches[i])
	}
	j.enter(t)
	t.survey(&j)
}

// credit fills the touches, and counts the delays; both kinds of
// events ascend.
func (w *workspace) credit(t *Table, exposures []Exposure, rewards []Reward) {
	rules := &t.rules
	w.touches = w.touches[:0]
	for _, e := range exposures {
		w.touches = append(w.touches, touch{Exposure: e})
	}
	first, after := 0, 0 // exposures from at−window on, exposures after at
	for i := range rewards {
		at := rewards[i].At
		for after < len(exposures) && exposures[after].At <= at {
			after++
		}
		for first < after && at-exposures[first].At > rules.Window {
			first++
		}
		if AtMidnight(at) && after < len(exposures) && exposures[after].At < at+dayMillis {
			t.Unordered++
		}
		if after == 0 {
			t.Reading.BeforeExposure++
			continue
		}
		if first == after {
			t.Reading.AfterWindow++
			continue
		}
		t.Reading.Credited++
		to := after - 1
		if rules.First {
			to = first
		}
		if rules.Numeric || w.touches[to].hits == 0 {
			t.delays[binOf(at-exposures[to].At)]++
		}
		w.touches[to].hits++
		w.touches[to].amount += rewards[i].Value
	}
}

// few events are compared with each other, more are looked up.
const few = 16

// unique drops, in place, events whose key came before.
func unique[E any](w *workspace, events []E, key func(*E) uint64) []E {
	kept := events[:0]
	if len(events) <= few {
		for i := range events {
			k := key(&events[i])
			if k == 0 || !slices.ContainsFunc(kept, func(e E) bool { return key(&e) == k }) {
				kept = append(kept, events[i])
			}
		}
		return kept
	}
	if w.seen == nil {
		w.seen = make(map[uint64]bool)
	}
	clear(w.seen)
	for i := range events {
		k := key(&events[i])
		if k != 0 && w.seen[k] {
			continue
		}
		w.seen[k] = true
		kept = append(kept, events[i])
	}
	return kept
}
