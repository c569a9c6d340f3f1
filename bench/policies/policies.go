package policies

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Config says what to play and where to put the results.
type Config struct {
	Seeds     int      `default:"16" placeholder:"N" help:"Seeds of each world (${default}): one run scatters by 5 to 10 points."`
	PeerSeeds int      `default:"2" placeholder:"N" help:"Seeds that the peers in Python play (${default}); they take most of the time."`
	Worlds    []string `placeholder:"NAME,…" help:"Only these worlds."`
	Python    string   `type:"path" placeholder:"FILE" help:"The interpreter that has the peers' packages; without it praetor, lints and linucb play, in the simulated worlds."`
	Datasets  string   `env:"PRAETOR_DATASETS" type:"path" placeholder:"DIR" help:"Folder of bank-additional-full.csv.gz, which makes one more world (${env})."`
	Peers     []string `default:"vw,mabwiser" placeholder:"NAME,…" help:"The peers in Python (${default}); numpy-lints and numpy-linucb repeat the linear ones."`
	Remote    int      `placeholder:"N" help:"Play the first N rounds of the world delay through the API of a cluster, too."`
	ModelConf string   `name:"config" placeholder:"JSON" help:"The configuration of praetor's model; empty: the defaults."`
	Docs      string   `type:"path" placeholder:"FILE" help:"Put the table into this file, between its marks."`
	Plot      string   `type:"path" placeholder:"FILE" help:"Write the plot, as SVG, into this file."`
}

// Validate names what is wrong.
func (c *Config) Validate() error {
	if c.Seeds < 2 {
		return fmt.Errorf("seeds: got %d, want at least 2, for an interval", c.Seeds)
	}
	if c.PeerSeeds < 1 && c.Python != "" {
		return fmt.Errorf("peer-seeds: got %d, want at least 1", c.PeerSeeds)
	}
	for _, name := range c.Peers {
		if name != "" && packages[name] == "" {
			return fmt.Errorf("peers: got %q, want some of %s", name, strings.Join(slices.Sorted(maps.Keys(packages)), ", "))
		}
	}
	return nil
}

// The policies that always play: the engine's model, and a ridge regression for each
// offer that draws its score or adds a width to it.
const (
	praetor = "praetor"
	lints   = "lints"
	linucb  = "linucb"
)

// outcome has the results by world and policy, one for each seed.
type outcome struct {
	worlds   []Maker
	policies []string
	results  []map[string][]Result
	missing  []string       // worlds and policies that are not installed
	remote   *remoteOutcome // nil: not played
}

// remoteOutcome compares a run through the API with one in process.
type remoteOutcome struct {
	rounds, delay       int
	remote, withoutHTTP float64
}

// Measure has the policies play, prints the table as Markdown and writes what
// Config names.
func Measure(ctx context.Context, c *Config, out, progress io.Writer) error {
	worlds, missing, err := c.worlds()
	if err != nil {
		return err
	}
	peers, without := c.peers(ctx)
	o := &outcome{worlds: worlds, policies: append([]string{praetor, lints, linucb}, peers...), missing: append(missing, without...)}
	for _, name := range o.missing {
		_, _ = fmt.Fprintf(progress, "%s is left out: what it needs is not installed next to %s\n", name, c.Python) // progress only
	}
	for _, m := range worlds {
		results, err := c.playSeeds(ctx, m, peers)
		if err != nil {
			return err
		}
		o.results = append(o.results, results)
		_, _ = fmt.Fprintf(progress, "%-9s", m.Name) // progress only
		for _, p := range o.policies {
			_, _ = fmt.Fprintf(progress, "  %s %s", p, intervalOf(ways(results[p])))
		}
		_, _ = fmt.Fprintln(progress)
	}
	if o.remote, err = c.playRemote(ctx, progress); err != nil {
		return err
	}
	return o.write(c, out)
}

func (c *Config) playRemote(ctx context.Context, progress io.Writer) (*remoteOutcome, error) {
	if c.Remote <= 0 {
		return nil, nil
	}
	w := shop(0, 0.06, 0, 500)
	w.Rounds = min(w.Rounds, c.Remote)
	_, _ = fmt.Fprintf(progress, "through the API, %d rounds\n", w.Rounds) // progress only
	p, err := Own(w, 0, decision.ContextualBandit, c.ModelConf)
	if err != nil {
		return nil, err
	}
	through, err := playRemote(ctx, w, c.ModelConf)
	return &remoteOutcome{w.Rounds, w.Delay, through.Way, Play(w, p).Way}, err
}

// worlds returns the worlds to be played.
func (c *Config) worlds() (some []Maker, missing []string, err error) {
	tables, missing, err := realWorlds(c.Python, c.Datasets)
	if err != nil {
		return nil, nil, err
	}
	all := slices.Concat(Worlds, tables)
	if len(c.Worlds) == 0 {
		return all, missing, nil
	}
	for _, name := range c.Worlds {
		i := slices.IndexFunc(all, func(m Maker) bool { return m.Name == name })
		if i < 0 {
			return nil, nil, fmt.Errorf("policies: there is no world %q", name)
		}
		some = append(some, all[i])
	}
	return some, nil, nil
}

// playSeeds has the policies play one world with every seed, and returns the results by
// policy and seed.
func (c *Config) playSeeds(ctx context.Context, m Maker, peers []string) (map[string][]Result, error) {
	bySeed := make([]map[string]Result, c.Seeds)
	err := eachSeed(c.Seeds, func(seed int) (err error) {
		bySeed[seed], err = c.play(ctx, m.Make(uint64(seed)), uint64(seed), peers)
		return err
	})
	results := make(map[string][]Result)
	for _, one := range bySeed { // the peers in Python play fewer seeds
		for name, r := range one {
			results[name] = append(results[name], r)
		}
	}
	return results, err
}

// eachSeed calls play for every seed, as many at a time as there are processors.
func eachSeed(seeds int, play func(seed int) error) error {
	failures := make([]error, seeds)
	running := make(chan struct{}, runtime.GOMAXPROCS(0))
	var wait sync.WaitGroup
	for seed := range seeds {
		running <- struct{}{}
		wait.Go(func() {
			defer func() { <-running }()
			failures[seed] = play(seed)
		})
	}
	wait.Wait()
	return errors.Join(failures...)
}

// play has the policies play one world and returns their results by name.
func (c *Config) play(ctx context.Context, w *World, seed uint64, peers []string) (map[string]Result, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	p, err := Own(w, seed, decision.ContextualBandit, c.ModelConf)
	if err != nil {
		return nil, err
	}
	x := w.Tidy()
	policies := map[string]Policy{praetor: p, lints: newLinear(w, x, seed, false, 0.05), linucb: newLinear(w, x, seed, true, 0.1)}
	results := make(map[string]Result)
	if c.Python == "" {
		for name, p := range policies {
			results[name] = Play(w, p)
		}
		return results, nil
	}
	f, err := w.export(x)
	if err != nil {
		return nil, fmt.Errorf("policies: %w", err)
	}
	build, err := executable()
	if err != nil {
		return nil, fmt.Errorf("policies: %w", err)
	}
	versions := map[string]string{praetor: build + c.ModelConf, lints: linearSource, linucb: linearSource}
	for name, p := range policies {
		choices, err := f.choices(c.memory(), name, versions[name], seed, w.Rounds, func() ([]byte, error) {
			r := recorded{Policy: p}
			Play(w, &r)
			return r.choices, nil
		})
		if err != nil {
			return nil, err
		}
		results[name] = Play(w, choices)
	}
	if seed >= uint64(c.PeerSeeds) {
		return results, nil
	}
	for _, name := range peers {
		choices, err := f.choices(c.memory(), name, peersScript+peersVersions, seed, w.Rounds, func() ([]byte, error) {
			return playPython(ctx, c.Python, name, f, seed)
		})
		if err != nil {
			return nil, err
		}
		results[name] = Play(w, choices)
	}
	return results, nil
}

// executable returns the fingerprint of this program, by which praetor's choices are
// known again.
var executable = sync.OnceValues(func() (string, error) {
	path, err := os.Executable()
	if err != nil {
		return "", err
	}
	b, err := os.ReadFile(path)
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:]), err
})

// memory returns the folder for the choices of all policies, next to the packages. A run
// that was interrupted goes on from there.
func (c *Config) memory() string { return filepath.Join(filepath.Dir(c.Python), "..", "choices") }

// peers returns the peers that play in Python, and those whose package is missing.
func (c *Config) peers(ctx context.Context) (some, missing []string) {
	for _, name := range c.Peers {
		switch {
		case name == "" || c.Python == "":
		case exec.CommandContext(ctx, c.Python, "-c", "import numpy, "+packages[name]).Run() != nil:
			missing = append(missing, name)
		default:
			some = append(some, name)
		}
	}
	return some, missing
}

// packages are what the peers in Python need.
var packages = map[string]string{"vw": "vowpalwabbit", "mabwiser": "mabwiser", "numpy-lints": "numpy", "numpy-linucb": "numpy"}
