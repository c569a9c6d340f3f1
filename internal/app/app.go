// Package app is a node put together: configuration, engine, HTTP server. The
// command serve and the end-to-end tests start the same App.
package app

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/httpapi"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/trace"
)

// App is a running node.
type App struct {
	config   Config
	log      zerolog.Logger
	engine   *engine.Engine
	server   *httpapi.Server
	listener net.Listener
	registry *prometheus.Registry
	tracer   *trace.Tracer // nil: traces are not exported
	scheme   string
	served   chan struct{} // closed when serving has ended, with serveErr; nil before it begins
	serveErr error

	// DevKey is the admin key of the tenant demo, when the node was started
	// with Dev.
	DevKey string

	keyPending   atomic.Bool                  // see preparing
	certificates atomic.Pointer[certificates] // nil until the engine is open
	stop         context.CancelFunc           // of the background work
	working      sync.WaitGroup

	closeOnce sync.Once
	closeErr  error
}

// DevTenant is the tenant that Dev makes.
const DevTenant = "demo"

// Start starts a node. It listens when Start returns; Ready reports when it
// serves whole. With Dev it returns when the tenant demo has its key.
func Start(ctx context.Context, config Config, log zerolog.Logger) (_ *App, err error) {
	a := &App{config: config, log: log, scheme: "http", registry: prometheus.NewRegistry()}
	defer func() {
		if err != nil {
			err = errors.Join(err, a.abandon())
		}
	}()
	httpConfig, engineConfig, err := config.parts()
	if err != nil {
		return nil, err
	}
	leaveFiles(&httpConfig, openFiles(), log)
	firstKey, err := config.bootstrapKey()
	if err != nil {
		return nil, err
	}
	a.keyPending.Store(firstKey != "")
	httpConfig.Preparing = a.preparing
	backups, err := newBackups(&config)
	if err != nil {
		return nil, err
	}
	if address := engineConfig.Cluster.PlainAddress(); address != "" {
		log.Warn().Str("address", address).Msg("the nodes talk without TLS beyond this machine: who can read the network reads all data, who can change it changes them; see --node-tls-cert")
	}
	if engineConfig.OperatorKey == "" && !config.Dev && firstKey == "" {
		log.Warn().Msg("there is no operator's key: nobody can make tenants, change the cluster or take backups; see --operator-key-file")
	}
	if config.TraceEndpoint != "" {
		if a.tracer, err = trace.New(trace.Config{Endpoint: config.TraceEndpoint, Share: config.TraceShare, Node: config.NodeID, Version: config.Version}, log); err != nil {
			return nil, err
		}
		httpConfig.Tracer = a.tracer
	}
	// The port first: a second node on it must not touch the data.
	if a.listener, err = net.Listen("tcp", config.Listen); err != nil {
		return nil, fmt.Errorf("listen: %w", err)
	}
	var progress cluster.Progress
	if err := a.serve(httpConfig, &progress); err != nil {
		return nil, err
	}
	engineConfig.Cluster.Progress, engineConfig.Cluster.Detail = &progress, a.describe
	if err := a.open(engineConfig); err != nil {
		return nil, err
	}
	if config.Dev {
		if err := a.develop(ctx); err != nil {
			return nil, fmt.Errorf("set up the demo tenant: %w", err)
		}
	}
	watching, stop := context.WithCancel(context.Background())
	a.stop = stop
	a.working.Go(func() { a.watchExpiry(watching) })
	if backups != nil {
		backups.collect(a.registry)
		a.working.Go(func() { backups.run(watching, a) })
	}
	if firstKey != "" {
		a.working.Go(func() { a.bootstrap(watching, firstKey) })
	}
	return a, nil
}

// serve starts the server, which answers probes while a large node restores.
func (a *App) serve(config httpapi.Config, progress *cluster.Progress) (err error) {
	config.Starting = func() httpapi.Starting {
		step, done, total := progress.Step()
		return httpapi.Starting{Step: step, Done: done, Total: total}
	}
	a.registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), buildInfo(a.config.Version))
	if a.server, err = httpapi.New(config, nil, a.log, a.registry); err != nil {
		return err
	}
	if a.config.TLSCert != "" {
		a.scheme = "https"
	}
	a.served = make(chan struct{})
	go func() {
		defer close(a.served)
		a.serveErr = a.server.Serve(a.listener)
	}()
	return nil
}

// open opens the engine and has the server answer from it.
func (a *App) open(config engine.Config) (err error) {
	own := []string{a.listener.Addr().String(), a.config.AdminListen, a.config.MetricsListen, config.Cluster.Listen}
	if config.Endpoints, err = a.config.endpointOptions(own...); err != nil {
		return err
	}
	if a.engine, err = engine.Open(config, a.log); err != nil {
		return err
	}
	a.registry.MustRegister(newCollector(a.engine))
	a.collectCertificates()
	a.server.Open(a.engine)
	return nil
}

// abandon closes what a Start that failed had opened.
func (a *App) abandon() error {
	ctx, cancel := context.WithTimeout(context.Background(), a.config.ShutdownTimeout)
	defer cancel()
	var errs []error
	switch {
	case a.served != nil:
		errs = append(errs, a.server.Shutdown(ctx))
		<-a.served
	case a.listener != nil:
		errs = append(errs, a.listener.Close())
	}
	if a.engine != nil {
		errs = append(errs, a.engine.Close(ctx))
	}
	return errors.Join(append(errs, a.tracer.Close(ctx))...)
}

// devKeyName is the file in the data directory that has the key of the demo tenant,
// so that the next start shows the same.
const devKeyName = "dev.key"

// DevKeyFile is where DevKey is stored.
func (a *App) DevKeyFile() string { return filepath.Join(a.config.Data, devKeyName) }

// develop makes the tenant demo, if it is not there, and a key for it, unless there is
// one from before.
func (a *App) develop(ctx context.Context) error {
	if err := a.WaitReady(ctx); err != nil {
		return err
	}
	operator := core.Principal{Role: decision.RoleOperator, KeyName: "operator"}
	if !a.engine.Access.TenantExists(DevTenant) {
		if _, _, err := a.engine.Access.CreateTenant(ctx, core.Write{Principal: operator}, DevTenant, "Demo"); err != nil {
			return err
		}
	}
	file := a.DevKeyFile()
	if b, err := os.ReadFile(file); err == nil {
		if p, ok := a.engine.Access.Authenticate(b); ok && p.TenantID == DevTenant {
			a.DevKey = string(b)
			return nil
		}
	}
	operator.TenantID = DevTenant
	suffix := make([]byte, 4)
	_, _ = rand.Read(suffix) // never fails since Go 1.24
	k, _, err := a.engine.Access.CreateKey(ctx, core.Write{Principal: operator}, "dev-"+hex.EncodeToString(suffix), decision.RoleAdmin.String(), 0, nil)
	if err != nil {
		return err
	}
	a.DevKey = k.Raw
	return os.WriteFile(file, []byte(k.Raw), 0o600)
}

// readyInterval is how often WaitReady looks.
const readyInterval = 5 * time.Millisecond

// WaitReady returns when the node is ready, or ctx ends.
func (a *App) WaitReady(ctx context.Context) error {
	tick := time.NewTicker(readyInterval)
	defer tick.Stop()
	for {
		err := a.engine.Ready()
		if err == nil {
			return nil
		}
		select {
		case <-tick.C:
		case <-a.engine.Failed():
			return a.engine.Err()
		case <-ctx.Done():
			return fmt.Errorf("the node is not ready: %w", err)
		}
	}
}

// URL is where the API is.
func (a *App) URL() string { return a.scheme + "://" + a.listener.Addr().String() }

// Wait returns when the node stopped by itself, with the reason, or ctx ends.
func (a *App) Wait(ctx context.Context) error {
	select {
	case <-a.served:
		return a.serveErr
	case <-a.engine.Failed():
		return a.engine.Err()
	case <-ctx.Done():
		return nil
	}
}

// defaultDrainDelay is a few checks of a balancer.
const defaultDrainDelay = 5 * time.Second

// drainDelay is how long the node serves on after readiness went off. Nobody
// balances over a node that only this machine can reach, unless it says so.
func (a *App) drainDelay() time.Duration {
	if d := a.config.DrainDelay; d != nil {
		return *d
	}
	if addr, ok := a.listener.Addr().(*net.TCPAddr); ok && addr.IP.IsLoopback() {
		return 0
	}
	return defaultDrainDelay
}

// Drain turns readiness off and returns when balancers have had the time to notice.
// Until Close everything is served.
func (a *App) Drain() {
	a.server.Drain()
	select {
	case <-time.After(a.drainDelay()):
	case <-a.served:
	}
}

// Close stops the node: readiness off, requests in flight finished, leadership
// handed over, state kept. ctx bounds the courtesy.
func (a *App) Close(ctx context.Context) error {
	a.closeOnce.Do(func() {
		a.stop()
		a.working.Wait()
		err := a.server.Shutdown(ctx)
		<-a.served
		a.closeErr = errors.Join(err, a.engine.Close(ctx))
		_ = a.tracer.Close(ctx) // what a collector misses is in its log
	})
	return a.closeErr
}
