package app

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster/nodeport"
)

// When a certificate ends is in the metrics, in the status of the cluster, and from
// 30 days before in the log.
func TestExpiryOfCertificates(t *testing.T) {
	ca, err := nodeport.NewCA("test", 100*24*time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	cert, key, err := ca.Issue("node-1", []string{"127.0.0.1"}, 40*24*time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	config := defaults(t)
	dir := t.TempDir()
	config.TLSCert, config.TLSKey = filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	for name, b := range map[string][]byte{config.TLSCert: cert, config.TLSKey: key} {
		if err := os.WriteFile(name, b, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var log bytes.Buffer
	a, err := Start(t.Context(), config, zerolog.New(zerolog.SyncWriter(&log)).Level(zerolog.WarnLevel))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	if err := a.WaitReady(ctx); err != nil {
		t.Fatal(err)
	}
	expires := a.server.Certificates().Current().Expires
	status := a.engine.ClusterStatus(ctx)
	if got := status.Nodes[0].Certificates; len(got) != 1 || got[0].Of != "api" || !got[0].Expires.Equal(expires) {
		t.Errorf("got certificates %+v in the status, want that of the API until %v", got, expires)
	}
	families, err := a.registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	shown := ""
	for _, f := range families {
		if f.GetName() == "praetor_certificate_expiry_timestamp_seconds" {
			shown = strconv.FormatFloat(f.Metric[0].Gauge.GetValue(), 'f', 0, 64)
		}
	}
	if want := strconv.FormatInt(expires.Unix(), 10); shown != want {
		t.Errorf("got the end %s in the metrics, want %s", shown, want)
	}
	a.Reload()
	stop(t, a) // nobody writes into the log any more
	const warning = "a certificate ends soon"
	if strings.Contains(log.String(), warning) {
		t.Errorf("got a warning 40 days before the end: %s", &log)
	}
	a.warnOfExpiry(expires.Add(-29 * 24 * time.Hour))
	if !strings.Contains(log.String(), warning) {
		t.Errorf("got no warning 29 days before the end: %s", &log)
	}
}
