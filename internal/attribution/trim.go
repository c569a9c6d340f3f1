package attribution

import "slices"

// Trim takes back a visitor's oldest events until at most so many are left, and returns how many went.
// The table is then as if they had never come. They must not stay in it as forgotten events do: those
// have full weight, so one visitor could outweigh all others (visits.go).
//
// The first reward that was credited stays with its exposure, so a visitor who converted still has.
// The latest exposure stays too, for the rewards that follow it. So most must be 3 or more.
func (t *Tracker) Trim(visitor string, most int) (dropped int) {
	if t.EventsOf(visitor) <= most {
		return 0
	}
	for j := t.journey(visitor); j.events() > most; dropped++ {
		j.dropOldest(t.table)
		t.events--
	}
	return dropped
}

func (j *Journey) dropOldest(t *Table) {
	j.leave(t)
	defer j.enter(t)
	x, g := 0, 0 // the oldest exposure and reward that may go
	if converted := slices.IndexFunc(j.touches, func(x touch) bool { return x.hits > 0 }); converted >= 0 {
		if converted == 0 {
			x++
		}
		if len(j.gains) > 0 && j.credited(&t.rules, j.gains[0].At) == converted {
			g++
		}
	}
	if x < len(j.touches)-1 && (g == len(j.gains) || j.touches[x].At <= j.gains[g].At) {
		j.dropExposure(t, x)
	} else {
		j.dropReward(t, g)
	}
}

// dropExposure undoes Expose: its rewards go to the exposures that are left.
func (j *Journey) dropExposure(t *Table, i int) {
	left := j.rewardsOf(&t.rules, i)
	j.change(t, i, -1, left)
	j.remove(t, &j.touches[i])
	j.touches = slices.Delete(j.touches, i, i+1)
	heir := i - 1
	if t.rules.First {
		heir = i
	}
	j.change(t, heir, 1, j.inWindow(&t.rules, heir, left))
}

// dropReward undoes Reward.
func (j *Journey) dropReward(t *Table, g int) {
	r := j.gains[g]
	j.gains = slices.Delete(j.gains, g, g+1)
	if i := j.credited(&t.rules, r.At); i >= 0 {
		j.change(t, i, -1, []Reward{r})
	}
}
