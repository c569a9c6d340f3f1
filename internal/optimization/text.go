package optimization

import (
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/factorial"
)

// maxVariantBytes bounds the text of all variants. State and results spell out every variant,
// so a definition of 42 KB could have answers of 225 MB.
const maxVariantBytes = 16 << 20

// VariantBytes returns what AppendVariant appends for all allowed variants together.
func (p *Plan) VariantBytes() (n int) {
	for _, variant := range p.Space.Allowed() {
		n++
		for f, l := range p.Space.Levels(int(variant)) {
			n += 1 + len(p.fragments[f][l])
		}
	}
	return n
}

// CheckText refuses variants with too much text. It is for new optimizations: those in
// the log and in snapshots must still load.
func (p *Plan) CheckText() error {
	if n := p.VariantBytes(); n > maxVariantBytes {
		return decision.Invalid("training_data_config.design_factors",
			"all variants together must have at most %d bytes of names and levels, got %d; use shorter ones, or fewer variants", maxVariantBytes, n)
	}
	return nil
}

// Bytes estimates the memory of the plan with its definition, which has the levels once more.
func (p *Plan) Bytes() int { return p.bytes }

func (p *Plan) measure(excluded []factorial.Combination) int {
	n := 8192 // an optimization that has seen nothing
	for _, levels := range p.fragments {
		for _, level := range levels {
			n += 2 * len(level)
		}
	}
	for _, f := range p.Space.Context {
		for _, level := range f.Levels {
			n += 24 + len(level.Text)
		}
	}
	for _, combination := range excluded {
		n += 320 // an empty map
		for name, level := range combination {
			n += 64 + len(name) + len(level.Text)
		}
	}
	return n
}
