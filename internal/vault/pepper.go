package vault

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"hash"
	"sync"
)

// Pepper makes key hashes under one pepper. The hashers are pooled: setting
// one up costs more than a hash.
type Pepper struct {
	secret []byte
	pool   sync.Pool
}

type hasher struct {
	mac hash.Hash
	sum []byte
}

// NewPepper returns the pepper with a secret from the settings, nil when they have none yet.
func NewPepper(hexadecimal string) *Pepper {
	secret, err := hex.DecodeString(hexadecimal)
	if err != nil || len(secret) == 0 { // settings come from our own command
		return nil
	}
	p := &Pepper{secret: secret}
	p.pool.New = func() any { return &hasher{mac: hmac.New(sha256.New, secret), sum: make([]byte, 0, sha256.Size)} }
	return p
}

// Hash returns the HMAC-SHA-256 of a raw key. It does not allocate.
func (p *Pepper) Hash(raw []byte) (sum [sha256.Size]byte) {
	h := p.pool.Get().(*hasher)
	h.mac.Reset()
	_, _ = h.mac.Write(raw)
	h.sum = h.mac.Sum(h.sum[:0])
	copy(sum[:], h.sum)
	p.pool.Put(h)
	return sum
}
