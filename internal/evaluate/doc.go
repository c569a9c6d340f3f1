// Package evaluate estimates from logged decisions what another policy would have
// earned: off-policy evaluation.
//
// # What is given
//
// A logged Decision has its features x, its candidates, which of them was chosen
// (a), with which probability the log chose it (the propensity p), and what came
// of it (the reward r). A Policy gives the probabilities π with which it would
// choose each candidate. The weight of a decision is w = π(a)/p.
//
// # Estimators
//
// With n decisions and sums over them:
//
//	logged   Σ r / n                      what the log itself earned
//	replay   Σ k·r / Σ k                  k: accepted, with probability w/max w
//	ips      Σ w·r / n
//	snips    Σ w·r / Σ w
//	dr       Σ (m(x) + w·(r − q(x,a))) / n
//
// with q the reward model's expectation and m(x) = Σ π(c)·q(x,c) over the
// candidates c.
//
// Replay is L. Li, W. Chu, J. Langford and X. Wang, "Unbiased offline evaluation
// of contextual-bandit-based news article recommendation algorithms", WSDM 2011:
// of a log that chose uniformly, the decisions that the policy would have made
// too. Where the log did not choose uniformly, decisions are accepted with a
// probability in proportion to their weight, as in M. Dudík, D. Erhan, J. Langford
// and L. Li, "Sample-efficient nonstationary policy evaluation for contextual
// bandits", UAI 2012; for a uniform log and a policy that does not randomise both
// are the same. Whether a decision is accepted depends on a hash of its id, so
// that the same log gives the same figures.
//
// IPS is D. G. Horvitz and D. J. Thompson, "A generalization of sampling without
// replacement from a finite universe", JASA 47 (1952): unbiased, its variance grows
// with the weights. SNIPS is A. Swaminathan and T. Joachims, "The self-normalized
// estimator for counterfactual learning", NIPS 2015: a bias of order 1/n for a
// variance that is mostly smaller, and never outside of the rewards seen. DR is
// M. Dudík, J. Langford and L. Li, "Doubly robust policy evaluation and learning",
// ICML 2011: unbiased with right propensities whatever the model, and the better
// the model the smaller the variance.
//
// # Intervals
//
// Every estimator above is a ratio Σ u / Σ v, so that one rule serves all: by the
// influence function ψ = (u − θ·v)/v̄ the standard error is √(Σψ²/(n(n−1))), and the
// 95 % interval θ ± 1.96 of it. For replay of rewards that are all 0 or 1 it is
// Wilson's.
//
// Few decisions with large weights may carry IPS and SNIPS. A log that happens to lack
// their successes gives an estimate that is too low, with a small standard error. So
// their interval has all θ with (Σ(u − θ·v))² ≤ 1.96²·Σ(u − θ·v)² (E. C. Fieller, "Some
// problems in interval estimation", JRSS B 16, 1954), and each end counts one decision
// more: of the highest weight that the log could have had, with the lowest or the highest
// reward. Where all weights are small it changes hardly anything. Without it the intervals
// of both covered the truth in 86 of 100 logs of a contextual_bandit.
//
// Next to the interval is the percentile interval of a bootstrap of customers with a fixed
// seed, which needs no symmetry; where the two differ much, a few decisions with
// large weights, or a few customers, carry the estimate and neither is to be trusted.
//
// # Customers who return
//
// The rewards of one customer are not independent. So every variance above is multiplied by
// the design effect, and Wilson's counts are divided by it. With e = u − θ·v of a decision, and
// the sum E of e over the m decisions of a customer, it is
//
//	Σ E²/(1 − m/n) / (Σ e²/(1 − 1/n)) · (1 + 3/k),  k = n²/Σm²
//
// as experiment.Tally has it, which names the sources. The last factor stands for Student's t. Few
// customers may agree by chance, so one of the k is taken to answer always the same. The effect
// is 1 at least, and exactly 1 where nobody returns. The log is in memory, so customers need no
// groups by hash. A large customer is not trimmed: the estimate is that of the traffic as it was.
//
// # The reward model
//
// DR's q is a logistic regression on the features, the candidate, and, where there
// are at least 20 decisions for each, their products; rewards are scaled to [0, 1].
// It is cross-fitted (V. Chernozhukov et al., "Double/debiased machine learning",
// Econometrics Journal 21, 2018): a decision's predictions come from a model fitted
// without its fifth of the customers, so that no customer predicts its own rewards.
//
// # Support
//
// What the log never chooses it says nothing about, and little about what it chooses
// rarely: an estimate that hangs on a few large weights has an interval that is too
// narrow. So candidates whose weight would exceed √n (E. L. Ionides, "Truncated
// importance sampling", JCGS 17, 2008) are left out, whether they were chosen or not.
// The policy's probability of them is known. The estimates are those of the rest; DR
// has its reward model's guess. The intervals allow what was left out any reward between
// the lowest and the highest one seen, 0 included. Without that, intervals from logs of a
// contextual_bandit that has made up its mind covered the truth in 57 of 100 cases.
//
// Where more than half of the policy's probability is left out there is no estimate but
// a reason. A log that never randomises can only be evaluated against policies that
// mostly agree with it. Where the log lacks propensities of candidates that were not
// chosen nothing is left out.
//
// Cost: O(n·candidates) scores, five fits of the reward model, O(n) for each of
// the bootstrap's replicates. Deterministic.
package evaluate
