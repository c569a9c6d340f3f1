package factorial

import "math"

// Arm is what was seen of the visitors of one side: the held out, the treated.
type Arm struct {
	Users      uint64
	Sum, SumSq float64 // of a value each: whether they converted, or what they brought
}

// MinLiftUsers is how many visitors both sides need before an interval is given;
// below that the normal approximation is not worth its name.
const MinLiftUsers = 100

// Lift is a measured difference in percent. Without Known there is none: a side
// has no visitors, or the held out brought nothing. Without Tested there are too
// few visitors for the interval and p, or their rewards' delays are not known yet.
type Lift struct {
	Known, Tested bool
	Percent, SE   float64
	Lower, Upper  float64 // 95 %
	P             float64 // two-sided, of no difference
	HoldoutUsers  uint64
	TreatedUsers  uint64
}

// Reason says why there is no lift, given all who were held out. It is empty if there is one.
func (l *Lift) Reason(holdout Arm) string {
	switch {
	case l.Known:
		return ""
	case l.HoldoutUsers == 0:
		return "no_holdout_users"
	case l.TreatedUsers == 0:
		return "no_treated_users"
	case holdout.Sum <= 0:
		return "holdout_not_positive"
	}
	return "holdout_not_comparable"
}

// MeasureLift compares the treated with the held out:
//
//	L = 100·(m − h)/h,  se = 100·√(V_m/h² + m²·V_h/h⁴)
//
// m and h are the means of a visitor, V their variances: p(1−p)/n of a proportion,
// the sample variance over n of a number. se is the delta method's for a ratio
// (G. Casella, R. L. Berger, Statistical Inference, 5.5.4). The interval is
// L ± 1.96·se, p that of z = L/se, unless h is too uncertain for that: see test.
func MeasureLift(treated, holdout Arm, numeric bool) Lift {
	return StratifiedLift([]Stratum{{Treated: treated, Holdout: holdout}}, nil, numeric)
}

// Stratum has visitors who all had the same chance to be held out.
type Stratum struct {
	Treated, Holdout Arm
	Skipped          bool   // they are counted, but not compared
	Due              [2]Due // of the treated and the held out
}

// Due estimates what is still to come for an arm's Sum. Its error is the same in all strata.
type Due struct{ Sum, SE float64 }

// growth returns by what factor a side's mean grows with what is due to a visitor, and the factor's relative error.
func (d Due) growth(mean float64) (factor, relativeError float64) {
	if !(mean > 0 && mean+d.Sum > 0) {
		return 1, 0
	}
	return 1 + d.Sum/mean, d.SE / (mean + d.Sum)
}

// Overlap has the visitors who are in two strata, on one side of each.
type Overlap struct {
	Strata   [2]int
	Holdout  [2]bool
	Users    uint64
	Repeated uint64     // how many to take off the visitors of the side, so that each counts once
	Sums     [2]float64 // of their values in each stratum
	Products float64    // the sum of the products of both values
}

// covariance returns what the overlap adds to the variance of m/h, where the strata have so much
// weight in all.
func (o *Overlap) covariance(strata []Stratum, weights, m, h float64) float64 {
	var means [2]float64
	factor := 2.0
	for i, at := range o.Strata {
		s := &strata[at]
		if s.Weight() == 0 {
			return 0
		}
		arm, slope := s.Treated, 1/h
		if o.Holdout[i] {
			arm, slope = s.Holdout, -m/(h*h)
		}
		means[i] = arm.Sum / float64(arm.Users)
		factor *= slope * s.Weight() / weights / float64(arm.Users)
	}
	return factor * (o.Products - means[0]*o.Sums[1] - means[1]*o.Sums[0] + float64(o.Users)*means[0]*means[1])
}

// StratifiedLift is MeasureLift with m and h as weighted means over strata. Both sides have the
// same weights, n_m·n_h/(n_m + n_h), which gives the Mantel-Haenszel ratio (S. Greenland, J. M.
// Robins, Biometrics 41, 1985). A stratum with one side only has no weight.
// The variance is clustered by visitor. What is due scales each side and its error.
func StratifiedLift(strata []Stratum, overlaps []Overlap, numeric bool) (l Lift) {
	var weights, m, h, vm, vh float64
	var treated, holdout uint64 // who are compared
	var due [2]Due              // to a visitor
	for i := range strata {
		weights += strata[i].Weight()
	}
	for _, s := range strata {
		l.TreatedUsers += s.Treated.Users
		l.HoldoutUsers += s.Holdout.Users
		if s.Weight() == 0 {
			continue
		}
		treated, holdout = treated+s.Treated.Users, holdout+s.Holdout.Users
		w := s.Weight() / weights
		mean, variance := s.Treated.mean(numeric)
		m, vm = m+w*mean, vm+w*w*variance
		mean, variance = s.Holdout.mean(numeric)
		h, vh = h+w*mean, vh+w*w*variance
		for i, users := range [2]uint64{s.Treated.Users, s.Holdout.Users} {
			due[i].Sum += w * s.Due[i].Sum / float64(users)
			due[i].SE += w * s.Due[i].SE / float64(users)
		}
	}
	variance := vm/(h*h) + m*m*vh/(h*h*h*h)
	for _, o := range overlaps {
		variance += o.covariance(strata, weights, m, h)
		if o.Holdout[1] {
			l.HoldoutUsers -= o.Repeated
		} else {
			l.TreatedUsers -= o.Repeated
		}
	}
	if !(h > 0) {
		return l
	}
	holdoutError := math.Sqrt(vh) / h
	gm, em := due[0].growth(m)
	gh, eh := due[1].growth(h)
	m, h = m*gm, h*gh
	variance = variance*(gm*gm)/(gh*gh) + m*m/(h*h)*(em*em+eh*eh)
	l.Known = true
	l.Percent = 100 * (m - h) / h
	l.SE = 100 * math.Sqrt(max(variance, 0))
	if min(treated, holdout, l.TreatedUsers, l.HoldoutUsers) < MinLiftUsers || !(l.SE > 0) {
		return l
	}
	l.test(holdoutError)
	return l
}

const (
	// A ratio is near to normal while the relative error of its denominator is at most this
	// (W. G. Cochran, Sampling Techniques, 6.3).
	maxNormalError = 0.1
	// Of values that are not negative, a ratio's relative error is at most √2. Beyond that, gains
	// and losses cancel, and the logarithm says nothing.
	maxLogError = 1.5
)

// test sets the interval and p, given the relative error of h. Where that is large the ratio is
// skewed, so both are of its logarithm (D. Katz et al., Biometrics 34, 1978). Elsewhere they are
// symmetric, as the check values of the API demand.
func (l *Lift) test(holdoutError float64) {
	const z = 1.96 // as experimenters write it; the quantile is 1.959964
	l.Tested = true
	if ratio := 100 + l.Percent; holdoutError > maxNormalError && l.SE < maxLogError*ratio {
		se := l.SE / ratio
		l.Lower, l.Upper = ratio*math.Exp(-z*se)-100, ratio*math.Exp(z*se)-100
		l.P = math.Erfc(math.Abs(math.Log(ratio/100)/se) / math.Sqrt2)
		return
	}
	l.Lower, l.Upper = l.Percent-z*l.SE, l.Percent+z*l.SE
	l.P = math.Erfc(math.Abs(l.Percent/l.SE) / math.Sqrt2)
}

// Weight is what the stratum counts for in the lift.
func (s *Stratum) Weight() float64 {
	if s.Skipped {
		return 0
	}
	m, h := float64(s.Treated.Users), float64(s.Holdout.Users)
	return m * h / max(m+h, 1)
}

// mean returns the mean of a visitor's value and that mean's variance.
func (a *Arm) mean(numeric bool) (mean, variance float64) {
	n := float64(a.Users)
	mean = a.Sum / n
	if !numeric {
		return mean, mean * (1 - mean) / n
	}
	if a.Users < 2 {
		return mean, 0
	}
	return mean, max(a.SumSq-a.Sum*mean, 0) / (n - 1) / n
}
