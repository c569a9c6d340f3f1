package types

import (
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Key documents one key of a model's config.
type Key struct {
	Name    string
	Default string // as JSON; empty: none
	Range   string
	Meaning string
}

// Keys returns the keys of config that models of a type read, by name.
func Keys(t decision.ModelType) []Key {
	return slices.SortedFunc(slices.Values(keys[t]), func(a, b Key) int { return strings.Compare(a.Name, b.Name) })
}

var (
	crosses = Key{"crosses", `"offer"`, `"offer" or up to 100 pairs of fields`, "pairs of inputs that have weights of their own, so that offers are ranked by customer: the offer with every other input once there are two offers, the pairs listed, or none: `[]`"}
	maxArms = Key{"maxArms", "10000", "1 to 1000000", "offers with evidence of their own; beyond it those idle longest make room"}
	seed    = Key{"seed", "", "0 to 9007199254740991", "starts the random numbers of a training; each training has its own without it"}
)

// keys has what readConfig or parseConfig of each learner reads.
var keys = map[decision.ModelType][]Key{
	decision.Scorecard: {
		{"baseScore", "50", "a number", "points before the rules"},
		{"minScore", "0", "a number", "least points"},
		{"maxScore", "100", "a number over minScore", "most points"},
		{"normalization", `"sigmoid"`, `"sigmoid" or "linear"`, "how points become a score in 0 to 1"},
		{"rules", "[]", "up to 1000 with the bins", "`{id?, field, operator, value, points, description?}`: points where the field meets the condition"},
		{"bins", "[]", "up to 1000 with the rules", "`{field, bins: [{min?, max?, value?, points}]}`: points of the bin a value falls into"},
	},
	decision.Bayesian: {
		{"laplaceSmoothingAlpha", "1", "1e-09 to 1e+06", "outcomes of each class that every value starts with; with `smoothing: prior`, of the rarer class"},
		{"smoothing", `"laplace"`, `"laplace" or "prior"`, "where a new or rare value starts: at 50 %, or at the mean rate. Use `prior` where successes are rare: `laplace` scores such values far too high"},
		{"calibrate", "true", "true or false", "whether a training corrects scores that are too sure of themselves"},
		{"maxCategories", "1000", "1 to 10000", "categories of a field that count; later ones do not"},
		{"binEdges", "{}", "up to 1000 ascending numbers for each field", "inner edges of the bins of numeric fields; the others get quantiles"},
	},
	decision.LogisticRegression: {
		{"learningRate", "0.05", "1e-09 to 10", "step of a training"},
		{"l1", "0", "0 to 1e+06", "penalty on the magnitude of weights; it makes weights 0"},
		{"l2", "0", "0 to 1e+06", "penalty on the square of weights"},
		{"epochs", "30", "1 to 10000", "passes over the rows, at most: a training stops when held-out rows no longer gain. If not set, it goes on to 480 while they clearly gain"},
		{"batchSize", "32", "1 to 65536", "rows of a step"},
		seed, crosses,
	},
	decision.GradientBoosted: {
		{"numTrees", "100", "1 to 10000", "trees"},
		{"numLeaves", "31", "2 to 4096", "leaves of a tree, at most; 1000000 of all trees"},
		{"learningRate", "0.1", "1e-06 to 1", "share of each tree's correction that is taken"},
		{"minDataInLeaf", "20", "1 to 1000000", "rows of a leaf, at least"},
		{"featureFraction", "1", "1e-06 to 1", "share of the inputs that each tree may use"},
		{"seed", "", "0 to 2147483647", seed.Meaning},
	},
	decision.ThompsonBandit: {
		{"priorAlpha", "1", "1e-09 to 1e+12", "successes that an offer starts with"},
		{"priorBeta", "1", "1e-09 to 1e+12", "failures that an offer starts with"},
		{"discount", "1", "1e-06 to 1", "share of the evidence that is left after a day"},
		{"bootstrap", "{}", "up to maxArms offers", "`{offerId: {rate, weight}}`: where offers start that are known from elsewhere"},
		maxArms,
	},
	decision.EpsilonGreedy: {
		{"epsilon", "0.1", "0 to 1", "share of the decisions that explore"},
		{"decayRate", "0", "0 to 1e+06", "how fast exploration fades: epsilon / (1 + decayRate·outcomes)"},
		maxArms,
	},
	decision.ContextualBandit: {
		{"exploration", "1", "0 to 10", "how much is explored; 0 takes what is expected to be best"},
		{"maxOffers", "10000", "1 to 1000000", "offers with weights of their own; beyond it those idle longest make room"},
	},
	decision.NeuralCF: {
		{"embeddingDim", "16", "1 to 256", "numbers that describe a customer, and an offer"},
		{"hiddenUnits", "32", "1 to 1024", "width of the hidden layer"},
		{"learningRate", "0.15", "1e-09 to 10", "step of a training"},
		{"l2", "15", "0 to 1e+06", "penalty on the square of the numbers"},
		{"epochs", "30", "1 to 1000", "passes over the rows, at most"},
		{"batchSize", "32", "1 to 16384", "rows of a step"},
		{"maxCustomers", "200000", "1 to 1000000", "customers with numbers of their own; the others count as the average one"},
		seed,
	},
	decision.OnlineLearner: {
		{"normalize", "true", "true or false", "whether numbers are standardised and categories learned; false by default for a state of given weights"},
		{"optimizer", `"ftrl"`, `"sgd", "adagrad" or "ftrl"`, `how weights move; "sgd" by default without normalize`},
		{"learningRate", "0.05", "1e-09 to 10", "step of an outcome; 0.01 for sgd, 0.02 for adagrad. A change leaves the learned weights as they are; so does one of `l1` or `l2`, until a training"},
		{"biasLearningRate", "", "1e-09 to 10", "step of the bias; without it that of the weights. Use 0.5 with ftrl where successes are rare: otherwise new offers, and new or missing categories, score too high"},
		{"l1", "0", "0 to 1e+06", "ftrl's penalty on the magnitude of weights"},
		{"l2", "0", "0 to 1e+06", "ftrl's penalty on the square of weights"},
		crosses,
	},
	decision.ExternalEndpoint: {
		{"endpoint", "", "an https URL", "required: where scores are asked for"},
		{"auth", "{}", "`{token}`", "bearer token, never shown again"},
		{"timeoutMs", "3000", "1 to 30000", "time for an answer"},
		{"fallbackScore", "0.5", "0 to 1", "score where no answer comes"},
		{"responseMapping", "{}", "`{scoresPath, offerIdField, scoreField}`", "where an answer has its scores, by default `{scores: [{offerId, score}]}`"},
	},
}
