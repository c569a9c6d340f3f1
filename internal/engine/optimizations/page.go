package optimizations

import (
	"cmp"
	"crypto/hmac"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/optimization"
	"github.com/praetor-engine/praetor/internal/vault"
)

// What web pages may do without a key, for optimizations with public_serve.

// withoutDefaultPort returns an origin as browsers send it.
func withoutDefaultPort(origin string) string {
	if strings.HasPrefix(origin, "https:") {
		return strings.TrimSuffix(origin, ":443")
	}
	return strings.TrimSuffix(origin, ":80")
}

// PublicOrigin reports whether pages of an origin may call an optimization that serves
// without a key; an empty id stands for any.
func (s *Optimizations) PublicOrigin(id, origin string) bool {
	all := s.Machine.Directory.Optimizations()
	permits := func(o *machine.OptimizationDetail) bool {
		return o.PublicServe && slices.ContainsFunc(o.AllowedOrigins, func(allowed string) bool {
			return allowed == origin || allowed == optimization.AnyOrigin || withoutDefaultPort(allowed) == origin
		})
	}
	if id != "" {
		rt := all[id]
		return rt != nil && permits(rt.Record())
	}
	for _, rt := range all {
		if permits(rt.Record()) {
			return true
		}
	}
	return false
}

// A reward token is base64url of: when the variant was served, Unix milliseconds, 8 bytes,
// big-endian; the first 16 bytes of an HMAC-SHA-256 of optimization, time and visitor under
// the tenant's pepper, which moves with it; the visitor.
const (
	tokenTime = 8
	tokenMAC  = 16
	// MaxTokenLength is that of the token of the longest visitor, in characters.
	MaxTokenLength = (4*(tokenTime+tokenMAC+utf8.UTFMax*core.MaxIDLength) + 2) / 3
)

// AppendRewardToken appends what permits a page to send one reward of a visitor who was
// served.
func (s *Optimizations) AppendRewardToken(dst []byte, o *Optimizer, visitor string, at decision.Time) []byte {
	pepper := s.Machine.Directory.PepperOf(o.TenantID)
	if pepper == nil {
		return dst
	}
	raw := binary.BigEndian.AppendUint64(nil, uint64(at))
	mac := rewardMAC(pepper, o.ID, raw, visitor)
	raw = append(append(raw, mac[:tokenMAC]...), visitor...)
	return base64.RawURLEncoding.AppendEncode(dst, raw)
}

func rewardMAC(p *vault.Pepper, optimization string, at []byte, visitor string) catalogue.KeyHash {
	text := append([]byte("reward\x00"), optimization...)
	return p.Hash(append(append(append(text, 0), at...), visitor...))
}

// PageReward makes the event of a reward that a page sends with its token. Each token
// counts once, for as long as the conversion window lasts.
func (s *Optimizations) PageReward(tenant, id, token string, value float64, now decision.Time) (IngestEvent, error) {
	o, err := s.Optimizer(tenant, id)
	if err != nil {
		return IngestEvent{}, err
	}
	raw, err := base64.RawURLEncoding.DecodeString(token)
	pepper := s.Machine.Directory.PepperOf(tenant)
	if err != nil || len(raw) <= tokenTime+tokenMAC || pepper == nil {
		return IngestEvent{}, decision.Invalid("token", "is no reward_token of a serve")
	}
	visitor := string(raw[tokenTime+tokenMAC:])
	mac := rewardMAC(pepper, id, raw[:tokenTime], visitor)
	if !hmac.Equal(mac[:tokenMAC], raw[tokenTime:tokenTime+tokenMAC]) {
		return IngestEvent{}, decision.Invalid("token", "is no reward_token of a serve of this optimization")
	}
	served := decision.Time(binary.BigEndian.Uint64(raw))
	window := time.Duration(o.TrainingDataConfig.Attribution.ConversionWindowHours) * time.Hour
	if now-served > decision.Time(window.Milliseconds()) {
		return IngestEvent{}, decision.Invalid("token", "is older than the conversion window of %v", window)
	}
	return IngestEvent{
		AnonymousID: visitor, OptimizationID: id, RewardName: o.TrainingDataConfig.Reward.Name, Value: value,
		IdempotencyKey: "page:" + hex.EncodeToString(raw[tokenTime:tokenTime+tokenMAC]),
	}, nil
}

// Live returns the ids of a tenant's optimizations that are not archived, newest first.
// With a name it returns those that have it.
func (s *Optimizations) Live(tenant, name string) []string {
	return s.named(tenant, name, false)
}

// Archived is Live for the archived optimizations.
func (s *Optimizations) Archived(tenant, name string) []string {
	return s.named(tenant, name, true)
}

func (s *Optimizations) named(tenant, name string, archived bool) []string {
	var found []*machine.OptimizationDetail
	for _, rt := range s.Machine.Directory.Optimizations() {
		if rt.TenantID != tenant {
			continue
		}
		if o := rt.Record(); (o.Status == optimization.Archived) == archived && (name == "" || o.Name == name) {
			found = append(found, o)
		}
	}
	slices.SortFunc(found, func(a, b *machine.OptimizationDetail) int { return cmp.Compare(b.Sequence, a.Sequence) })
	ids := make([]string, len(found))
	for i, o := range found {
		ids[i] = o.ID
	}
	return ids
}
