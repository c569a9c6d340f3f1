package offers

import (
	"cmp"
	"slices"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
)

// Nothing remembers which offers of a decision had which outcomes. What the customer had done with the
// offer (Outcome.Before) often shows it. Where it does not, the outcome is counted as a doubt.

// levelDoubts is the level of the log from which further yeses and doubts are counted.
const levelDoubts = 11

// levelAfterNo is the level from which a yes after a no of its decision is counted or doubted, whatever the customer did before.
const levelAfterNo = 21

// levelSilent is the level from which the silences among the responses are counted.
const levelSilent = 22

// levelRepeats is the level from which neutral answers are counted, and the repeated yeses of trials.
const levelRepeats = 23

// levelOwnIDs is the level of the log from which impressions with a client's decision id can count as repeated.
const levelOwnIDs = 24

// levelFurtherNoes is the level from which the noes that no rate has are counted.
const levelFurtherNoes = 27

// levelUnjoined is the level from which the yeses without a decision id are counted.
const levelUnjoined = 28

// repeatTime stands for the age of a decision whose id has no time, in milliseconds.
const repeatTime = 60_000

// furtherYes reports whether the outcome is certainly a yes to another offer of a page than the one that was
// answered first: the customer saw this offer and has never given it that answer.
func furtherYes(o *decision.Outcome, level uint8) bool {
	return o.Class == decision.Positive && o.Answered() && !follows(o, decision.NoResponse) &&
		o.Before.Impressions > 0 && o.Before.Negatives == 0 && (o.Before.Positives == 0 || followsNoes(o, level))
}

func followsNoes(o *decision.Outcome, level uint8) bool {
	return level >= levelAfterNo && o.FollowsNoes()
}

func follows(o *decision.Outcome, outcomeType string) bool {
	return slices.ContainsFunc(o.Earlier, func(k decision.OutcomeKind) bool { return k.Type == outcomeType })
}

// doubts are api.OfferDoubts of one day, its silences and its neutral answers. Offers that differ in these are hard to compare.
type doubts struct{ repeatedPositives, uncountedPositives, repeatedImpressions, silent, neutral, uncountedNegatives, unjoined uint32 }

// some reports whether there are api.OfferDoubts. Unjoined yeses are one only next to silence.
func (d doubts) some() bool {
	return d != doubts{silent: d.silent, neutral: d.neutral, unjoined: d.unjoined}
}

func doubtsOf(o *decision.Outcome, impression bool, level uint8) (d doubts) {
	positive, again := o.Class == decision.Positive, follows(o, o.Type)
	if level >= levelSilent && o.Type == decision.NoResponse {
		d.silent = countsOf(o, impression).Responses
	}
	if level >= levelRepeats && o.Class == decision.Neutral && !impression && len(o.Earlier) == 0 && o.Type != decision.NoResponse && o.Type != "not_presented" {
		d.neutral = 1
	}
	if positive && o.DecisionID == "" && o.Before.Positives > 0 {
		d.repeatedPositives = 1
	}
	if level >= levelUnjoined && positive && o.DecisionID == "" {
		d.unjoined = 1
	}
	if positive && (again || followsNoes(o, level)) && !furtherYes(o, level) {
		d.uncountedPositives = 1
	}
	if impression && again && o.Before.Impressions > 0 && metSinceDecision(o, level) {
		d.repeatedImpressions = 1
	}
	if level >= levelFurtherNoes && o.Class == decision.Negative && !impression && o.Answered() && !follows(o, decision.NoResponse) &&
		o.Before.Impressions == 0 && !metSinceDecision(o, level) {
		d.uncountedNegatives = 1
	}
	return d
}

// metSinceDecision reports whether the customer has had a contact with the offer since the outcome's decision.
func metSinceDecision(o *decision.Outcome, level uint8) bool {
	at, known := o.DecidedAt()
	if !known && level >= levelOwnIDs {
		at, known = decision.Time(o.At)-repeatTime, true
	}
	return known && o.Before.LastContactAt >= int64(at)
}

func (d doubts) plus(o doubts) doubts {
	return doubts{d.repeatedPositives + o.repeatedPositives, d.uncountedPositives + o.uncountedPositives, d.repeatedImpressions + o.repeatedImpressions, d.silent + o.silent, d.neutral + o.neutral,
		d.uncountedNegatives + o.uncountedNegatives, d.unjoined + o.unjoined}
}

// minus takes away what there is of o.
func (d doubts) minus(o doubts) doubts {
	d.repeatedPositives -= min(d.repeatedPositives, o.repeatedPositives)
	d.uncountedPositives -= min(d.uncountedPositives, o.uncountedPositives)
	d.repeatedImpressions -= min(d.repeatedImpressions, o.repeatedImpressions)
	d.uncountedNegatives -= min(d.uncountedNegatives, o.uncountedNegatives)
	d.unjoined -= min(d.unjoined, o.unjoined)
	d.silent -= min(d.silent, o.silent)
	d.neutral -= min(d.neutral, o.neutral)
	return d
}

func (d doubts) append(b []byte) []byte {
	for _, n := range [...]uint32{d.repeatedPositives, d.uncountedPositives, d.repeatedImpressions} {
		b = wire.AppendUvarint(b, uint64(n))
	}
	return b
}

func readDoubts(r *wire.Reader) doubts {
	return doubts{uint32(r.Uvarint()), uint32(r.Uvarint()), uint32(r.Uvarint()), 0, 0, 0, 0}
}

// mixDoubts is the part of a day's doubts in the digest.
func (d *groupedDay) mixDoubts(place uint64) uint64 {
	if d.doubts == (doubts{}) {
		return 0
	}
	return mix(^place+uint64(d.doubts.silent)<<32+uint64(d.doubts.neutral)+uint64(d.doubts.uncountedNegatives)<<20+uint64(d.doubts.unjoined)<<44, d.date, d.doubts.repeatedPositives, d.doubts.uncountedPositives, d.doubts.repeatedImpressions)
}

func (f *Figures) doubt(d doubts) {
	f.Neutral += uint64(d.neutral)
	f.unjoined += uint64(d.unjoined)
	if f.Silent += uint64(d.silent); !d.some() {
		return
	}
	if f.Doubts == nil {
		f.Doubts = &api.OfferDoubts{}
	}
	f.Doubts.RepeatedPositives += uint64(d.repeatedPositives)
	f.Doubts.UncountedPositives += uint64(d.uncountedPositives)
	f.Doubts.UncountedNegatives += uint64(d.uncountedNegatives)
	f.Doubts.RepeatedImpressions += uint64(d.repeatedImpressions)
}

// doubtUnjoined adds the yeses without a decision id: their rankings may have ended as silence too.
func (f *Figures) doubtUnjoined() {
	if n := min(f.unjoined, f.Silent); n > 0 {
		f.Doubts = cmp.Or(f.Doubts, &api.OfferDoubts{})
		f.Doubts.UnjoinedPositives = n
	}
}

// firstSilences returns for each offer the first day with a silence, from a day on. Earlier yeses are of a history.
func firstSilences(all []*series, from decision.Date) map[string]decision.Date {
	first := map[string]decision.Date{}
	for _, one := range all {
		start, _ := one.groupedFrom(from)
		days := one.grouped[start:]
		if i := slices.IndexFunc(days, func(d *groupedDay) bool { return d.doubts.silent > 0 }); i >= 0 {
			if known, ok := first[one.offer]; !ok || days[i].date < known {
				first[one.offer] = days[i].date
			}
		}
	}
	return first
}
