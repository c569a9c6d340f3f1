package monitor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/thompson"
)

// The types of the API that this package fills.
type (
	Arm      = api.BanditArm
	Verdict  = api.BanditVerdict
	Collapse = api.BanditCollapse
	Bandit   = api.Bandit
)

// Policy is what a bandit would choose by now, and what else has a say in it.
type Policy struct {
	// Known is how many arms the model has, and Belief what it holds of one.
	Known  []string
	Belief func(offerID string) learn.Belief
	// Epsilon is how much an ε-greedy bandit explores; nil for others.
	Epsilon *float64
	// Adapted: evidence ranks offers in place of the bandit's draws.
	Adapted bool
	// Paused are the scopes that learn nothing, such as offer "a".
	Paused []string
	// PerCustomer: what is best depends on the customer. Then no arm is the best of all,
	// and that one gets nearly all decisions can be right.
	PerCustomer bool
	// Weighted: its outcomes have weights, so what it believes is no share of its responses.
	Weighted bool
}

// The reasons of a verdict.
const (
	BecauseBest         = "best"                 // one arm is the best with a probability of 0.99
	BecauseLittleToLose = "little_to_lose"       // choosing the leader loses no more than the bound
	BecauseUndecided    = "undecided"            // neither
	BecauseEvidence     = "little_evidence"      // the leader has fewer than 100 outcomes
	BecauseOutdated     = "outdated"             // the week had far fewer yeses than it believes
	BecauseCandidates   = "different_candidates" // not all requests have the same offers
	BecauseOtherServed  = "other_served"         // offers with lower rates are served most, as when they are worth more
)

// The bounds of a verdict: one on the probability, as Scott ends a test with, and one on the
// expected loss, as Stucchio does, half a percent of the rate (see thompson.Compare for both).
// Scott has 0.95. Somebody who looks again and again then sees a best one in half of the tests
// of two equal arms, and with 0.99 in one of a hundred.
const (
	surelyBest    = 0.99
	lossShare     = 0.005
	leastEvidence = 100
)

// The likely causes of a collapse, in the order in which they are looked for.
const (
	CauseOneRequested = "one_offer_requested"
	CauseAdapted      = "adapted"
	CauseReset        = "reset"
	CausePaused       = "paused"
	CausePrior        = "prior"
	CauseConverged    = "converged"
	CauseOutdated     = "outdated"
	CauseEpsilon      = "epsilon"
	CauseUnexplained  = "unexplained"
)

// shownArms bounds the arms of a report.
const shownArms = 50

// Bandit reports on the health of a bandit.
func (l *Life) Bandit(p *Policy, now decision.Time) *Bandit {
	if l == nil {
		l = &Life{}
	}
	today := DateOf(now)
	week := l.arms(today-weekDays+1, today+1)
	c, places := p.compare(week)
	b := &Bandit{
		Allocation: allocate(week, l.eligible(today, len(p.Known))), Days: []Allocation{}, Arms: []Arm{},
		Verdict: l.checked(p, p.verdict(c), week, today),
	}
	for _, d := range slices.Backward(l.upTo(today)) {
		if len(d.Arms) > 0 && d.Date > today-ArmDays {
			a := l.allocation(d.Date, len(p.Known))
			a.Date = d.Date
			b.Days = append(b.Days, a)
		}
	}
	for _, n := range mostServed(week, shownArms) {
		if n.OfferID == "" {
			continue
		}
		a := Arm{OfferID: n.OfferID, Served: n.served()}
		if b.Allocation.Served > 0 {
			a.Share = float64(a.Served) / float64(b.Allocation.Served)
		}
		s := &c.Arms[places[n.OfferID]]
		a.Rate, a.Lower, a.Upper, a.ProbabilityBest = s.Mean, s.Lower, s.Upper, s.Propensity
		belief := p.Belief(n.OfferID)
		if a.Evidence = evidence(belief); p.PerCustomer && a.Evidence > 0 { // the uniform prior is not the model's
			positives := min(max(belief.Alpha-belief.Given/2, 0), a.Evidence)
			a.Rate = positives / a.Evidence
			a.Lower, a.Upper = learn.Wilson(positives, a.Evidence)
		}
		b.Arms = append(b.Arms, a)
	}
	b.Collapse = l.collapse(p, b.Verdict, today, now)
	return b
}

// compare compares the arms that could be served in the week or, without any, those
// that the model knows.
func (p *Policy) compare(week []ArmCount) (c thompson.Comparison, places map[string]int) {
	beliefs := p.beliefs(week)
	places = make(map[string]int, len(beliefs))
	for i := range beliefs {
		places[beliefs[i].OfferID] = i
	}
	return thompson.Compare(beliefs), places
}

// beliefs returns what is held of these arms.
func (p *Policy) beliefs(week []ArmCount) []learn.Belief {
	names := make([]string, 0, len(week))
	for i := range week {
		if week[i].OfferID != "" {
			names = append(names, week[i].OfferID)
		}
	}
	if len(names) < 2 {
		names = append(names, p.Known[:min(len(p.Known), MaxArms)]...)
		slices.Sort(names)
		names = slices.Compact(names)
	}
	beliefs := make([]learn.Belief, len(names))
	for i, name := range names {
		beliefs[i] = p.Belief(name)
	}
	return beliefs
}

// converged returns the verdict of a bandit that has converged, nil for another. To compare
// arms takes 10 µs each, so it does not while the leader has little evidence: this is asked of
// all models every minute.
func (p *Policy) converged(week []ArmCount) *Verdict {
	if p.PerCustomer {
		return nil
	}
	beliefs := p.beliefs(week)
	mean := func(a, b learn.Belief) int { return cmp.Compare(a.Alpha/(a.Alpha+a.Beta), b.Alpha/(b.Alpha+b.Beta)) }
	if len(beliefs) < 2 || evidence(slices.MaxFunc(beliefs, mean)) < leastEvidence {
		return nil
	}
	if v := p.verdict(thompson.Compare(beliefs)); v.Converged {
		return v
	}
	return nil
}

// evidence is the weight of the outcomes in a belief.
func evidence(b learn.Belief) float64 { return max(b.Alpha+b.Beta-b.Given, 0) }

// verdict judges a comparison.
func (p *Policy) verdict(c thompson.Comparison) *Verdict {
	if len(c.Arms) < 2 || p.PerCustomer {
		return nil
	}
	a := &c.Arms[c.Leader]
	v := &Verdict{
		OfferID: a.OfferID, ProbabilityBest: a.Propensity, Rate: a.Mean, Lower: a.Lower, Upper: a.Upper,
		ExpectedLoss: c.Loss, LossBound: lossShare * a.Mean, Evidence: evidence(p.Belief(a.OfferID)),
	}
	switch {
	case v.Evidence < leastEvidence:
		v.Because = BecauseEvidence
	case v.ProbabilityBest >= surelyBest:
		v.Because = BecauseBest
	case v.ExpectedLoss <= v.LossBound:
		v.Because = BecauseLittleToLose
	default:
		v.Because = BecauseUndecided
	}
	v.Converged = v.Because == BecauseBest || v.Because == BecauseLittleToLose
	return v
}

func servedOf(week []ArmCount, offerID string) float64 {
	if at, found := slices.BinarySearchFunc(week, offerID, byOffer); found {
		return float64(week[at].served())
	}
	return 0
}

// outdatedShare is the part of the believed rate that the week's rate must surely be below.
const outdatedShare = 0.7

// checked takes back a verdict that the week contradicts: beliefs have all outcomes since the start.
func (l *Life) checked(p *Policy, v *Verdict, week []ArmCount, today Date) *Verdict {
	if v == nil || !v.Converged {
		return v
	}
	var served, believed, responses, positives float64
	for i := range week {
		if n := float64(week[i].served()); week[i].OfferID != "" {
			b := p.Belief(week[i].OfferID)
			served, believed = served+n, believed+n*b.Alpha/(b.Alpha+b.Beta)
		}
	}
	for _, d := range l.upTo(today) {
		if d.Date > today-weekDays {
			responses, positives = responses+float64(d.Responses), positives+float64(d.Positives)
		}
	}
	if _, upper := learn.Wilson(positives, responses); !p.Weighted && responses >= leastEvidence && upper*served < outdatedShare*believed {
		v.Because, v.Converged = BecauseOutdated, false
	} else if l.candidatesDiffer(v.OfferID, week, today) {
		v.Because, v.Converged = BecauseCandidates, false
	} else if believed < v.Lower*served && servedOf(week, v.OfferID) < served/float64(2*len(week)) {
		v.Because, v.Converged = BecauseOtherServed, false
	}
	return v
}

// Offers that are added, or sold out for a time, come back less often than this.
const (
	leastReturns = 10
	returnsShare = 0.05 // of the leader's decisions
)

// candidatesDiffer reports whether offers come and go between the week's requests, as with eligibility
// rules. Their rates are then those of different customers.
func (l *Life) candidatesDiffer(leader string, week []ArmCount, today Date) bool {
	var returns uint64
	for _, d := range l.upTo(today) {
		if d.Date > today-weekDays {
			returns += d.Returns
		}
	}
	return returns >= leastReturns && eligibleEvery*float64(returns) > returnsShare*servedOf(week, leader)
}

// collapse says why the allocation has collapsed; nil when it has not.
func (l *Life) collapse(p *Policy, v *Verdict, today Date, now decision.Time) *Collapse {
	a, broken := l.collapsed(today, len(p.Known))
	if !broken {
		return nil
	}
	since := today
	for since > today-ArmDays {
		if _, before := l.collapsed(since-1, len(p.Known)); !before {
			break
		}
		since--
	}
	c := &Collapse{Since: since.Start(), Date: a.Date, Entropy: *a.Entropy, OfferID: a.Leader, Share: a.LeaderShare}
	c.Cause, c.Message = l.cause(p, v, &a, now)
	if p.PerCustomer && c.Cause == CauseUnexplained {
		return nil
	}
	return c
}

// The bounds of the causes.
const (
	forcedShare    = 0.5  // of the decisions
	littleEpsilon  = 0.05 // explores less than a decision in twenty
	heavyShare     = 0.5  // of a belief, that no outcome made
	heavyMass      = 20   // pseudo-outcomes that weigh
	recentlyResets = weekDays
)

// cause looks for what most likely made an allocation collapse: first what somebody
// did, then what was learned.
func (l *Life) cause(p *Policy, v *Verdict, a *Allocation, now decision.Time) (cause, message string) {
	if float64(a.Forced) > forcedShare*float64(a.Served) {
		return CauseOneRequested, fmt.Sprintf("%.0f %% of the requests name one offer or have no other: the bandit has nothing to choose", 100*float64(a.Forced)/float64(a.Served))
	}
	if p.Adapted {
		return CauseAdapted, "adaptive learning ranks the offers in place of the bandit's draws"
	}
	if r, ok := l.recentReset(now); ok {
		return CauseReset, fmt.Sprintf("%s was reset on %s", r.Scope, DateOf(r.At))
	}
	if len(p.Paused) > 0 {
		return CausePaused, fmt.Sprintf("%s learns nothing while it is paused", strings.Join(p.Paused[:min(len(p.Paused), 5)], ", "))
	}
	if b, ok := p.heavy(l.arms(DateOf(now)-weekDays+1, DateOf(now)), a.Leader); ok {
		return CausePrior, fmt.Sprintf("%.0f %% of what is believed of offer %q was given and not observed: its prior or bootstrap weighs as much as %.0f outcomes", 100*b.Given/(b.Alpha+b.Beta), b.OfferID, b.Given)
	}
	if v != nil && (v.Converged || v.Because == BecauseCandidates) { // nearly all requests had this offer
		return CauseConverged, fmt.Sprintf("the evidence agrees: offer %q is the best with a probability of %.3f", v.OfferID, v.ProbabilityBest)
	}
	if v != nil && v.Because == BecauseOtherServed {
		return CauseConverged, fmt.Sprintf("the rates are clear: offer %q has the highest, but another may be worth more", v.OfferID)
	}
	if v != nil && v.Because == BecauseOutdated {
		return CauseOutdated, fmt.Sprintf("it believes in a rate of %.4f for offer %q, and the last week had far fewer yeses; if none get lost, reset that offer", v.Rate, v.OfferID)
	}
	if p.Epsilon != nil && *p.Epsilon < littleEpsilon {
		return CauseEpsilon, fmt.Sprintf("ε is down to %.4f: one decision in %.0f explores", *p.Epsilon, 1/max(*p.Epsilon, 1e-6))
	}
	return CauseUnexplained, "not known, look at the arms' evidence"
}

func (l *Life) recentReset(now decision.Time) (Reset, bool) {
	if len(l.Resets) == 0 {
		return Reset{}, false
	}
	r := l.Resets[len(l.Resets)-1]
	return r, now-r.At < recentlyResets*decision.Time(millisecondsADay)
}

// heavy returns the belief that what was given weighs most in: the leader's, where it
// is believed to be good, or that of another arm, which is not tried for it.
func (p *Policy) heavy(week []ArmCount, leader string) (heaviest learn.Belief, ok bool) {
	for i := range week {
		b := p.Belief(week[i].OfferID)
		share := b.Given / (b.Alpha + b.Beta)
		if week[i].OfferID == "" || b.Given < heavyMass || share < heavyShare {
			continue
		}
		if !ok || b.OfferID == leader || (heaviest.OfferID != leader && b.Given > heaviest.Given) {
			heaviest, ok = b, true
		}
	}
	return heaviest, ok
}

// BanditAlerts returns the rules that a bandit breaks: those of all models, except for
// the two that its draws break in good health, as they tell apart no more than the
// arms differ and shift as it learns; a collapse, unless the evidence is its cause;
// and that the evidence shows which arm is best.
func (l *Life) BanditAlerts(model string, p *Policy, now decision.Time) []Alert {
	if l == nil {
		return nil
	}
	all := slices.DeleteFunc(l.Alerts(model, now), func(a Alert) bool { return a.Name == RuleAUC || a.Name == RuleScorePSI })
	today := DateOf(now)
	week := l.arms(today-weekDays+1, today+1)
	v := l.checked(p, p.converged(week), week, today)
	if c := l.collapse(p, v, today, now); c != nil && c.Cause != CauseConverged {
		all = append(all, Alert{
			ModelID: model, Rule: rule(RuleCollapsed), Since: c.Since, Value: c.Entropy,
			Message: fmt.Sprintf("on %s, %.0f %% of the decisions fell on offer %q; likely cause: %s", c.Date, 100*c.Share, c.OfferID, c.Message),
		})
	}
	if v != nil && v.Converged && allocate(week, 0).Served > 0 {
		message := fmt.Sprintf("offer %q is the best with a probability of %.3f, at a rate of %.4f (%.4f to %.4f)", v.OfferID, v.ProbabilityBest, v.Rate, v.Lower, v.Upper)
		if v.Because == BecauseLittleToLose {
			message = fmt.Sprintf("there is little to lose: choosing offer %q alone costs %.6f of a rate of %.4f, on average over what is believed", v.OfferID, v.ExpectedLoss, v.Rate)
		}
		all = append(all, Alert{ModelID: model, Rule: rule(RuleConverged), Since: DateOf(now).Start(), Value: v.ProbabilityBest, Message: message})
	}
	return all
}
