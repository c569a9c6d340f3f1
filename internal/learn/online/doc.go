// Package online is the online learner: a logistic model that takes one step for
// every outcome, in the order of the log.
//
// What: z = bias + Σ w·x, score p = 1/(1 + e^−z), and after an outcome y of weight
// v, with the learning rate lr,
//
//	w += lr·v·(y − p)·x,  bias += lr·v·(y − p).
//
// The plain model does just that on the numbers as they are (a boolean is 1 or
// 0). It is what imported weights get, and config.normalize false. Categories
// count where the state has their weight, under the key "field=value", with x = 1;
// no new ones are added.
//
// The normalised model, the default without imported weights, standardises:
// x = (value − mean)/deviation within ±8, mean and variance running over the
// values seen (West 1979, the weighted form of Welford's method) that are within
// the bounds of a sample of them: beyond, an outlier counts at most ±4 and a value
// that repeats, a code for "unknown", is missing (encode.FindBounds). Each category
// and each member of a set is a feature with x = 1. What a field is, its first
// value decides: after a number, its texts are missing; after a text, its numbers
// are categories of their shortest decimal text. In a training most rows decide.
// A missing value contributes
// nothing, which for a number is its mean; a missing or new offer counts as the
// average one. Once there are two offers, each has weights of its own for every
// other input, or the pairs that config.crosses names have (encode.Crosses).
// Memory is bounded: the first 1000
// categories of a field, the first 65 536 features of a model; later ones
// contribute nothing. Imported weights under config.normalize true are taken as
// weights of standardised numbers.
//
// The step is one of config.optimizer, by default ftrl for the normalised model and
// sgd for the plain one: sgd as above; adagrad (Duchi, Hazan, Singer
// 2011), whose rate falls per feature as its squared gradients add up; ftrl
// (FTRL-Proximal: McMahan et al., Ad click prediction: a view from the trenches,
// 2013, algorithm 1, with β = 1), which adds the penalties config.l1 and config.l2.
// The bias may have a rate of its own, config.biasLearningRate. A fast bias takes up a low
// mean rate. Otherwise all weights share that, and a value without a weight lacks its part.
//
// A training may make several passes: see Train.
//
// Units: weights are log-odds per unit of x. Cost: an outcome costs O(its fields)
// and, after its features are known, does not allocate; a score is one pass over
// the row. Deterministic: the same outcomes in the same order give the same bytes;
// no product is fused with a sum and e^x is computed portably.
//
// Each published weight, with the mean and deviation that belong to it, changes in
// one piece: a score during an outcome may mix weights from before and after it,
// never halves of one feature.
package online
