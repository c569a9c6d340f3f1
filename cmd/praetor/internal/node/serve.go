package node

import (
	"context"
	"fmt"
	"io"
	"math"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/internal/app"
	"github.com/praetor-engine/praetor/internal/demo"
	"github.com/praetor-engine/praetor/internal/engine/core"
)

// Serve runs a node.
type Serve struct {
	app.Config `embed:""`
	Shop       bool `env:"PRAETOR_SHOP" help:"With --dev: give the demo tenant 28 days of a shop to look at, once (${env})."`
}

// Run serves until the process is told to stop, or the node stops by itself.
func (c *Serve) Run(ctx context.Context, env *Environment) error {
	log := newLogger(env.Err, c.LogLevel, c.LogFormat)
	c.Version = env.Version
	if len(env.Unknown) > 0 {
		log.Warn().Strs("variables", env.Unknown).Msg("these environment variables are no settings and have no effect; praetor serve --help has all settings")
	}
	limitMemory(int64(c.MaxMemory))
	hangups := make(chan os.Signal, 1) // would end the process otherwise
	signal.Notify(hangups, syscall.SIGHUP)
	defer signal.Stop(hangups)
	a, err := app.Start(ctx, c.Config, log)
	if err != nil {
		return err
	}
	log.Info().Str("url", a.URL()).Str("data", c.Data).Str("node", c.NodeID).Str("version", env.Version).Msg("praetor is up")
	if c.Dev {
		if c.Shop {
			if err := demo.Shop(ctx, a.URL(), a.DevKey); err != nil {
				log.Warn().Err(err).Msg("the demo tenant has no shop, or a part of it")
			}
		}
		printWelcome(env.Out, a)
	}
	go func() {
		for {
			select {
			case <-hangups:
				a.Reload()
			case <-ctx.Done():
				return
			}
		}
	}()
	failure := a.Wait(ctx)
	log.Info().Msg("stopping")
	a.Drain()
	closing, cancel := context.WithTimeout(context.Background(), c.ShutdownTimeout)
	defer cancel()
	if err := a.Close(closing); err != nil && failure == nil {
		failure = err
	}
	return failure
}

// limitMemory has the garbage collector work harder before the memory is used up, unless
// GOMEMLIMIT says when: it lets the heap double otherwise, and the system ends the process.
func limitMemory(most int64) {
	if most == 0 {
		most = core.DefaultMaxMemory()
	}
	if most > 0 && debug.SetMemoryLimit(-1) == math.MaxInt64 {
		debug.SetMemoryLimit(most)
	}
}

// printWelcome shows the demo tenant's key, and what to do with it.
func printWelcome(out io.Writer, a *app.App) {
	fmt.Fprintf(out, `
  praetor is ready.

    URL     %[1]s
    tenant  %[2]s
    key     %[3]s   (admin; also in %[4]s)

  Open this in a browser; it signs in:

    %[1]s/console/#key=%[3]s

  In another terminal:

    export PRAETOR_URL=%[1]s
    export PRAETOR_KEY=%[3]s
    bin/praetor models list
    bin/praetor demo --url $PRAETOR_URL

  The API's page: %[1]s/docs      Ctrl-C stops the engine.

`, a.URL(), app.DevTenant, a.DevKey, a.DevKeyFile())
}

// newLogger writes JSON, or lines for people on a terminal.
func newLogger(out io.Writer, level, format string) zerolog.Logger {
	zerolog.TimeFieldFormat = "2006-01-02T15:04:05.000Z07:00" // the order of an incident is in the milliseconds
	l, err := zerolog.ParseLevel(level)
	if err != nil {
		l = zerolog.InfoLevel
	}
	if f, ok := out.(*os.File); format == "console" || (format == "auto" && ok && isTerminal(f)) {
		_, noColor := os.LookupEnv("NO_COLOR")
		out = zerolog.ConsoleWriter{Out: out, TimeFormat: "15:04:05.000", NoColor: noColor}
	}
	return zerolog.New(out).Level(l).With().Timestamp().Logger()
}

func isTerminal(f *os.File) bool {
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}
