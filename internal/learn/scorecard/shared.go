package scorecard

import (
	"crypto/sha256"
	"encoding/json"
	"runtime"
	"slices"
	"sync"
	"weak"

	"github.com/praetor-engine/praetor/internal/decision"
)

// sharedFrom is the size of a config from which its card is shared, in bytes.
const sharedFrom = 64 << 10

// cards has a weak.Pointer to each large card that is in use, by the SHA-256 of its config.
var cards sync.Map

// compileShared is compile, but may return a card that is in use. Each change of a model compiles its
// config several times while the log waits. A card never changes, so nobody sees that it is shared.
func compileShared(config json.RawMessage, problems *decision.Problems) *Scorecard {
	if len(config) < sharedFrom {
		return compile(config, problems)
	}
	key := sha256.Sum256(config)
	if known, ok := cards.Load(key); ok {
		if card := known.(weak.Pointer[Scorecard]).Value(); card != nil {
			return card
		}
	}
	card := compile(slices.Clone(config), problems) // the caller may reuse its bytes
	if problems.Err() == nil {
		p := weak.Make(card)
		cards.Store(key, p)
		runtime.AddCleanup(card, func(p weak.Pointer[Scorecard]) { cards.CompareAndDelete(key, p) }, p)
	}
	return card
}
