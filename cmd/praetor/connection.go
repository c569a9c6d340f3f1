package main

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"os"
	"sync/atomic"
	"time"

	"github.com/praetor-engine/praetor/client"
	"github.com/praetor-engine/praetor/internal/app"
)

// operatorKeyVariable holds the operator's key. There is no flag for the key
// itself: a command line is visible to every user of a machine.
const operatorKeyVariable = "PRAETOR_OPERATOR_KEY"

// target is the engine a command talks to.
type target struct {
	URL             string        `name:"url" env:"PRAETOR_URL" default:"http://127.0.0.1:8080" group:"Connection" help:"The engine's address (${env})."`
	OperatorKeyFile string        `env:"PRAETOR_OPERATOR_KEY_FILE" type:"path" placeholder:"FILE" group:"Connection" help:"File with the operator's key (${env}), or set PRAETOR_OPERATOR_KEY to the key."`
	CA              string        `name:"ca" env:"PRAETOR_CA" type:"path" placeholder:"FILE" group:"Connection" help:"PEM certificates of the CA that the engine's is from, where it is a private one (${env})."`
	Timeout         time.Duration `env:"PRAETOR_TIMEOUT" default:"60s" group:"Connection" help:"Longest time for the calls of a command; where it moves outcomes or a backup, for each wait. It does not limit a training, a move, events tail or mcp. 0 is no limit (${env}; ${default})."`
	JSON            bool          `name:"json" env:"PRAETOR_JSON" help:"Print JSON instead of a table (${env})."`

	onStale func()
}

// BeforeApply is called by the parser.
func (t *target) BeforeApply(stale *staleAnswers) error {
	t.onStale = func() { stale.Store(true) }
	return nil
}

// staleAnswers is true once a node has answered that gets no new writes.
type staleAnswers struct{ atomic.Bool }

// report warns of them after a command that succeeded, and returns its exit code.
func (s *staleAnswers) report(w io.Writer, command string) int {
	if !s.Load() {
		return exitOK
	}
	fmt.Fprintln(w, "praetor: the answer may lack acknowledged writes: its node knows no leader, lags, or has a full disk. Ask another node with --url")
	if command == "export" || command == "verify" { // these promise to be complete
		return exitFailed
	}
	return exitOK
}

// connection is a target with a tenant's key, or with the operator's key and the
// tenant to act for.
type connection struct {
	target `embed:""`
	Key    string `env:"PRAETOR_KEY" placeholder:"prk_…" group:"Connection" help:"The tenant's API key (${env})."`
	Tenant string `env:"PRAETOR_TENANT" placeholder:"ID" group:"Connection" help:"Act for this tenant with the operator's key (${env})."`
}

// operator returns a client that has the operator's key.
func (t *target) operator() (*client.Client, error) { return t.operatorFor("") }

// operatorFor returns a client that has the operator's key and acts for a tenant.
func (t *target) operatorFor(tenant string) (*client.Client, error) {
	key, err := t.operatorKey()
	if err != nil {
		return nil, err
	}
	return t.connect(key, tenant)
}

func (t *target) connect(key, tenant string) (*client.Client, error) {
	cfg := client.DefaultConfig(t.URL, key)
	cfg.Tenant, cfg.OnStale = tenant, t.onStale
	if t.CA != "" {
		b, err := os.ReadFile(t.CA)
		if err != nil {
			return nil, fmt.Errorf("--ca: %w", err)
		}
		cfg.CAs = x509.NewCertPool()
		if !cfg.CAs.AppendCertsFromPEM(b) {
			return nil, fmt.Errorf("--ca: got no certificate in %s", t.CA)
		}
	}
	return client.New(cfg)
}

func (t *target) operatorKey() (string, error) {
	if t.OperatorKeyFile == "" {
		if key := os.Getenv(operatorKeyVariable); key != "" {
			return key, nil
		}
		return "", errors.New("the operator's key is needed: give --operator-key-file or set " + operatorKeyVariable)
	}
	keys, err := app.ReadSecrets("--operator-key-file", "", t.OperatorKeyFile)
	if err != nil {
		return "", err
	}
	return keys[0], nil // a second one may follow it
}

// open returns the client of a command with the time that its calls may take; done closes
// its connections.
func (t *target) open(ctx context.Context, connect func() (*client.Client, error)) (engine *client.Client, limited context.Context, done func(), err error) {
	if engine, err = connect(); err != nil {
		return nil, nil, nil, err
	}
	return engine, t.ProvideLimited(ctx), engine.Close, nil
}

// limited is a context with the time that all calls of a command may take.
type limited struct{ context.Context }

// ProvideLimited gives it to the Run of a command, as ProvideClient its client.
func (t *target) ProvideLimited(ctx context.Context) limited {
	within, cancel := t.within(ctx)
	context.AfterFunc(ctx, cancel)
	return limited{within}
}

// within limits a context by --timeout.
func (t *target) within(ctx context.Context) (context.Context, context.CancelFunc) {
	if t.Timeout <= 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, t.Timeout)
}

// ProvideClient returns a client that has the operator's key.
func (t *target) ProvideClient() (*client.Client, error) { return t.operator() }

// ProvideClient returns a client of the tenant.
func (c *connection) ProvideClient() (*client.Client, error) {
	if c.Tenant != "" {
		return c.operatorFor(c.Tenant)
	}
	if c.Key == "" {
		return nil, errors.New("a key is needed: give --key or set PRAETOR_KEY, or --tenant with the operator's key")
	}
	return c.connect(c.Key, "")
}
