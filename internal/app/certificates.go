package app

import (
	"context"
	"encoding/json"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/certificate"
)

// ExpiryNotice is how long before a certificate ends the log and the CLI say so.
const ExpiryNotice = 30 * 24 * time.Hour

// expiryInterval is how often the log says it.
const expiryInterval = 12 * time.Hour

// certificates are those that the node shows, by whom they are for.
type certificates map[string]*certificate.Source

func (c certificates) unusable() (n int) {
	for _, source := range c {
		if !source.Usable() {
			n++
		}
	}
	return n
}

// collectCertificates finds them and makes their metrics.
func (a *App) collectCertificates() {
	all := certificates{}
	for of, source := range map[string]*certificate.Source{"api": a.server.Certificates(), "nodes": a.engine.Certificates()} {
		if source == nil {
			continue
		}
		all[of] = source
		a.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "praetor_certificate_expiry_timestamp_seconds", ConstLabels: prometheus.Labels{"of": of},
			Help: "When the certificate ends that is shown to clients (api) or to other nodes (nodes), or the nodes' CA if that ends first, in Unix seconds.",
		}, func() float64 { return float64(source.Current().Expires.Unix()) }))
	}
	a.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "praetor_certificates_unusable", Help: "Certificates whose files cannot be used; the log says why. The old ones stay only until a restart.",
	}, func() float64 { return float64(all.unusable()) }))
	a.certificates.Store(&all)
}

// describe is what the other nodes get to know of this one.
func (a *App) describe() []byte {
	var d api.NodeDetail
	if all := a.certificates.Load(); all != nil {
		d = a.engine.Describe(a.server.Load()) // both are there once the certificates are
		d.UnusableCertificates = all.unusable()
		for _, of := range [...]string{"api", "nodes"} {
			if source := (*all)[of]; source != nil {
				d.Certificates = append(d.Certificates, api.Certificate{Of: of, Expires: source.Current().Expires.UTC()})
			}
		}
	}
	b, _ := json.Marshal(d) // has nothing that fails
	return b
}

// Reload reads the certificates again now. They are also read when their files
// change; what cannot be used is logged, and the old ones stay.
func (a *App) Reload() {
	for _, source := range *a.certificates.Load() {
		_ = source.Reload()
	}
}

// watchExpiry warns of certificates that end soon until ctx ends.
func (a *App) watchExpiry(ctx context.Context) {
	tick := time.NewTicker(expiryInterval)
	defer tick.Stop()
	for {
		a.warnOfExpiry(time.Now())
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

func (a *App) warnOfExpiry(now time.Time) {
	for of, source := range *a.certificates.Load() {
		if m := source.Current(); m.Expires.Sub(now) < ExpiryNotice {
			a.log.Warn().Str("of", of).Time("expires", m.Expires).
				Msg("a certificate ends soon, or its CA does: replace the files; they are read again without a restart")
		}
	}
}
