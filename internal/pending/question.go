package pending

import (
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
)

// An outcome may arrive at a node that did not decide. That one asks for all decisions
// that a request names at once. A question is the tenant's number and id, a count, and per
// decision its id and the offer's; the answer has for each what is known: nothing, the
// match, or the match and that its silence counted. Hints may follow the question: per decision the
// customer, the model, its family and the key's families. Only then may a match be ambiguous. The hints may
// be followed by the key's id for each decision. Only then may a match have the bit ownBit. The keys
// may be followed by the byte 1. Only then may a match have the bit seenBit: the history follows it.
// No decision has outageBit before command.LevelOutage.
const (
	unknown = iota
	matched
	matchedCounted
	matchedAmbiguous

	ownBit    = 0x80
	seenBit   = 0x40
	outageBit = 0x20
)

// Question says which decision an outcome means. Families may use the same id for their decisions.
type Question struct {
	ID, OfferID string
	// The hints, each empty where the outcome does not say.
	CustomerID, ModelID string
	Family              string   // of the model
	Families            []string // without a model: those that the key is limited to
	KeyID               string   // of the key that sends the outcome
}

// fit says how well a decision fits, 0: not at all. The family counts more than the customer, and that
// more than the key. Another key can guess an id and a customer, but it cannot rank as this key.
func (q *Question) fit(m *Match) (fit int) {
	if m.ID == "" {
		return 0
	}
	if q.Family == "" && len(q.Families) == 0 || q.Family == m.Family || slices.Contains(q.Families, m.Family) || q.ModelID == m.ModelID {
		fit = 4
	} else if _, unique := decision.ParseDecisionID(m.ID); !unique {
		return 0
	}
	if q.CustomerID != "" && q.CustomerID == m.CustomerID {
		fit += 2
	}
	if m.Own {
		fit++
	}
	return fit + 1
}

// Choose replaces best by m if that fits better or is a newer try of it, and reports whether it did.
func (q *Question) Choose(best, m *Match) bool {
	was, is := q.fit(best), q.fit(m)
	if is > was {
		*best = *m
	} else if is == was && is > 0 && (m.Ambiguous || m.Family != best.Family) {
		best.Ambiguous = true
	} else if is == was && is > 0 && m.At > best.At && !best.Ambiguous {
		*best = *m
		return true
	}
	return is > was
}

// LevelHints is the level of the builds that read hints.
const LevelHints = 8

// AppendHints appends the hints to a question.
func AppendHints(b []byte, asked []Question) []byte {
	for _, q := range asked {
		b = wire.AppendString(wire.AppendString(wire.AppendString(b, q.CustomerID), q.ModelID), q.Family)
		b = wire.AppendUvarint(b, uint64(len(q.Families)))
		for _, family := range q.Families {
			b = wire.AppendString(b, family)
		}
	}
	return b
}

// LevelKeys is the level of the builds that read the keys.
const LevelKeys = 10

// AppendKeys appends the keys to a question with hints.
func AppendKeys(b []byte, asked []Question) []byte {
	for _, q := range asked {
		b = wire.AppendString(b, q.KeyID)
	}
	return b
}

// AskSeen makes a question with keys ask for Match.Seen too. It needs command.LevelSeen.
func AskSeen(b []byte) []byte { return wire.AppendBool(b, true) }

// AppendQuestions appends the question for decisions of a tenant.
func AppendQuestions(b []byte, tenant uint32, tenantID string, asked []Question) []byte {
	b = wire.AppendString(wire.AppendUvarint(b, uint64(tenant)), tenantID)
	b = wire.AppendUvarint(b, uint64(len(asked)))
	for _, q := range asked {
		b = wire.AppendString(wire.AppendString(b, q.ID), q.OfferID)
	}
	return b
}

// maxAnswer bounds the bytes of an answer. Builds before level 27 read no more.
const maxAnswer = 256 << 10

// Answer answers another node: the first decisions, as many as fit into maxAnswer.
func (s *Store) Answer(question string) ([]byte, error) {
	r := wire.NewReader(question)
	tenant, tenantID := uint32(r.Uvarint()), r.String()
	asked := make([]Question, r.Count(2))
	for i := range asked {
		asked[i] = Question{ID: r.String(), OfferID: r.String()}
	}
	hints := r.Len() > 0
	for i := 0; hints && i < len(asked); i++ {
		q := &asked[i]
		q.CustomerID, q.ModelID, q.Family = r.String(), r.String(), r.String()
		for range r.Count(1) {
			q.Families = append(q.Families, r.String())
		}
	}
	keys := r.Len() > 0
	for i := 0; keys && i < len(asked); i++ {
		asked[i].KeyID = r.String()
	}
	seen := r.Len() > 0 && r.Bool()
	var b []byte
	for _, q := range asked {
		begin := len(b)
		m, bits := s.Seek(tenant, tenantID, &q), byte(0)
		if m.Own {
			bits = ownBit
		}
		if m.InOutage {
			bits |= outageBit
		}
		if seen && m.Seen.Known {
			bits |= seenBit
		}
		switch {
		case m.ID == "":
			b = append(b, unknown)
		case m.Ambiguous && hints:
			b = m.append(append(b, matchedAmbiguous|bits))
		case m.Counted == nil:
			b = m.append(append(b, matched|bits))
		default:
			b = command.AppendCounted(m.append(append(b, matchedCounted|bits)), m.Counted)
		}
		if bits&seenBit != 0 {
			b = command.AppendSeen(b, &m.Seen)
		}
		if begin > 0 && len(b) > maxAnswer {
			return b[:begin], r.Close()
		}
	}
	return b, r.Close()
}

// ReadAnswer reads the answer to a question for count decisions; those that the other
// node does not remember have no ID. It may have only the first ones, but at least one.
func ReadAnswer(answer string, count int) ([]Match, error) {
	all := make([]Match, count)
	r := wire.NewReader(strings.Clone(answer))
	for i := range all {
		if i > 0 && r.Len() == 0 {
			return all[:i], r.Close()
		}
		head := r.Byte()
		known := head &^ (ownBit | seenBit | outageBit)
		if known != unknown {
			all[i] = readMatch(&r)
			all[i].Ambiguous, all[i].Own, all[i].InOutage = known == matchedAmbiguous, head&ownBit != 0, head&outageBit != 0
		}
		if known == matchedCounted {
			all[i].Counted = command.ReadCounted(&r)
		}
		if head&seenBit != 0 {
			all[i].Seen = command.ReadSeen(&r)
		}
	}
	return all, r.Close()
}

func (m *Match) append(b []byte) []byte {
	for _, s := range [...]string{m.ID, m.TenantID, m.ModelID, m.Family, m.Variant, m.ExperimentID, m.CustomerID, m.ChannelID, m.OfferID, m.CategoryID} {
		b = wire.AppendString(b, s)
	}
	b = wire.AppendUvarint(wire.AppendVarint(b, int64(m.At)), m.Version)
	return command.AppendRow(command.AppendRow(wire.AppendFloat(b, m.Propensity), m.Row), m.Offer)
}

func readMatch(r *wire.Reader) Match {
	return Match{
		ID: r.String(), TenantID: r.String(), ModelID: r.String(), Family: r.String(), Variant: r.String(), ExperimentID: r.String(),
		CustomerID: r.String(), ChannelID: r.String(), OfferID: r.String(), CategoryID: r.String(), At: decision.Time(r.Varint()), Version: r.Uvarint(),
		Propensity: r.Float(), Row: command.ReadRow(r, nil), Offer: command.ReadRow(r, nil),
	}
}
