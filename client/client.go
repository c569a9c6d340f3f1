// Package client calls the engine from Go programs. The types of requests and answers
// are in package api.
//
// A Client is safe for concurrent use and keeps its connections. Every method takes a
// context, which bounds the whole call with its repetitions. What the server refuses
// comes back as *Error.
//
// # When something fails
//
// Every write has an idempotency key, the same in all tries, so that the engine applies
// it once. So a call is repeated when a node does not answer, and after the statuses 429,
// 502, 503 and 504. The next node of the cluster is asked at once; when all have failed,
// the client waits, each time longer, or as long as Retry-After says. [Client.Serve],
// [Client.BestVariant] and [Webhooks.Test] are not repeated: a second call would do
// the same again.
//
// # Own writes
//
// A read waits until its node has what this client wrote before. A score waits for
// changes of models, not for outcomes.
package client

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/praetor-engine/praetor/api"
)

// Config says which engine to talk to, and as whom.
type Config struct {
	// URL is where the engine is, such as http://127.0.0.1:8080; the nodes of a cluster
	// are separated by commas.
	URL string
	Key string // API key or the operator's key
	// Tenant selects the tenant of a call with the operator's key; the server
	// ignores it for a tenant's own key.
	Tenant string
	// MaxRetries bounds how often a call is repeated. With 0 writes have no idempotency
	// keys but those that the caller gives them.
	MaxRetries int
	// MaxRetryWait bounds one wait before a repetition, whatever the server
	// asks for.
	MaxRetryWait time.Duration
	// CAs are whose certificates are accepted; nil: those that the system trusts.
	CAs *x509.CertPool
	// HTTP makes the requests; nil is a client of its own with kept connections
	// and without redirects.
	HTTP *http.Client
	// OnStale is called for each answer of a node that may lack acknowledged writes (X-Stale); it may be nil.
	OnStale func()
}

// DefaultConfig is the configuration for an engine at url, or at several.
func DefaultConfig(url, key string) Config {
	return Config{URL: url, Key: key, MaxRetries: 4, MaxRetryWait: 5 * time.Second}
}

// Client calls one engine: scores and outcomes by itself, everything else by its fields.
type Client struct {
	*conn
	Models        *Models
	Families      *Families
	Jobs          *Jobs
	Alerts        *Alerts
	Experiments   *Experiments
	Optimizations *Optimizations
	Warehouse     *Warehouse
	Webhooks      *Webhooks
	Audit         *Audit
	Keys          *Keys
	Tenants       *Tenants // with the operator's key
	Cluster       *Cluster // likewise
}

// What a Client has. Each calls the engine as the Client does.
type (
	// Models are models, their training and registry. A patch has fields by their JSON
	// names. Lists are without versions and learned state.
	Models struct {
		collection[api.Model, api.NewModel, map[string]any]
	}
	// Families are what models compete in. Lists are without histories.
	Families struct{ readable[api.Family] }
	// Experiments are tests of models against each other. Editors change them; an active
	// one cannot be deleted.
	Experiments struct {
		collection[api.Experiment, api.ExperimentFields, api.ExperimentFields]
	}
	// Webhooks are endpoints that events are sent to. Admins only. The answer of Create
	// has the secret, and nothing else has it; Update has the webhook tried at once.
	Webhooks struct {
		collection[api.Webhook, api.WebhookFields, api.WebhookFields]
	}
	Alerts        struct{ listable[api.Alert] }  // what of the models needs attention
	Keys          struct{ listable[api.Key] }    // API keys of a tenant, in lists without their secrets
	Tenants       struct{ listable[api.Tenant] } // tenants and sandboxes
	Jobs          struct{ *conn }                // trainings in the background
	Optimizations struct{ *conn }                // of /api/v2, with their models
	Warehouse     struct{ *conn }                // where the observations of optimizations come from
	Audit         struct{ *conn }                // who changed what
	Cluster       struct{ *conn }                // nodes and backups
)

// conn makes the calls.
type conn struct {
	cfg   Config
	bases []string // of the nodes
	http  *http.Client
	pause func(context.Context, time.Duration) error

	at      atomic.Uint32 // the node that answers
	written atomic.Uint64 // the log index of the last write
	changed atomic.Uint64 // the same, without outcomes
}

// idleConnections is how many connections stay open: what a load generator
// uses at once, where the default of net/http is two.
const idleConnections = 512

// New makes a client. It opens no connection.
func New(cfg Config) (*Client, error) {
	c := &conn{cfg: cfg, http: cfg.HTTP, pause: pause}
	for node := range strings.SplitSeq(cfg.URL, ",") {
		u, err := url.Parse(strings.TrimSpace(node))
		if err != nil {
			return nil, fmt.Errorf("client: url: %w", err)
		}
		if (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" {
			return nil, fmt.Errorf("client: url: must be one like http://127.0.0.1:8080, got %q", node)
		}
		c.bases = append(c.bases, u.Scheme+"://"+u.Host+strings.TrimRight(u.EscapedPath(), "/"))
	}
	if c.http == nil {
		transport := http.DefaultTransport.(*http.Transport).Clone()
		transport.MaxIdleConns = idleConnections
		transport.MaxIdleConnsPerHost = idleConnections
		if cfg.CAs != nil {
			transport.TLSClientConfig = &tls.Config{RootCAs: cfg.CAs, MinVersion: tls.VersionTLS12}
		}
		c.http = &http.Client{
			Transport:     transport,
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		}
	}
	a := &Client{
		conn: c, Models: &Models{}, Families: &Families{}, Jobs: &Jobs{c}, Alerts: &Alerts{}, Experiments: &Experiments{}, Optimizations: &Optimizations{c},
		Warehouse: &Warehouse{c}, Webhooks: &Webhooks{}, Audit: &Audit{c}, Keys: &Keys{}, Tenants: &Tenants{}, Cluster: &Cluster{c},
	}
	a.Models.listable = listable[api.Model]{c, modelsPath}
	a.Families.listable = listable[api.Family]{c, familiesPath}
	a.Experiments.listable = listable[api.Experiment]{c, "/api/v1/experiments"}
	a.Webhooks.listable = listable[api.Webhook]{c, "/api/v1/webhooks"}
	a.Alerts.listable = listable[api.Alert]{c, "/api/v1/alerts"}
	a.Keys.listable = listable[api.Key]{c, keysPath}
	a.Tenants.listable = listable[api.Tenant]{c, tenantsPath}
	return a, nil
}

// Close closes the idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// call is one request in the making.
type call struct {
	method string
	path   string
	query  url.Values
	body   any // nil: none; []byte: as it is, not JSON

	safe           bool // changes nothing
	keyed          bool // the body carries idempotency keys: outcomes
	once           bool // has no idempotency key, and a repetition would do something again
	idempotencyKey string
	minIndex       uint64
	appliedIndex   *uint64
	stale          *bool
}

// Option is something a single call adds.
type Option func(*call)

// IdempotencyKey names a write: the same key and body are applied once and get the first
// answer, also when another process sends them again. Each write has a key of its own
// otherwise.
func IdempotencyKey(key string) Option { return func(c *call) { c.idempotencyKey = key } }

// DryRun makes a score leave no trace: it is not counted, logged or remembered.
func DryRun() Option { return with("dryRun", "true") }

// ByDay adds the figures of each day to the results of an experiment or an optimization.
func ByDay() Option { return with("by", "day") }

// ReadRows has the test of a warehouse connection read the rows, as trainings would.
func ReadRows() Option { return with("read", "true") }

func with(name, value string) Option {
	return func(c *call) {
		if c.query == nil {
			c.query = url.Values{}
		}
		c.query.Set(name, value)
	}
}

// MinIndex makes a read wait until the node has applied the log up to index, so
// that it sees the write of another client that returned that index.
func MinIndex(index uint64) Option { return func(c *call) { c.minIndex = index } }

// AppliedIndex stores in dst the log index the answer names: for a write the
// index at which it was applied.
func AppliedIndex(dst *uint64) Option { return func(c *call) { c.appliedIndex = dst } }

// Stale stores in dst whether the node answered from its last state (X-Stale), and so may lack
// writes that others have acknowledged.
func Stale(dst *bool) Option { return func(c *call) { c.stale = dst } }

// do makes the call and decodes the answer into out, when that is not nil; a
// *[]byte takes it as it is.
func (c *conn) do(ctx context.Context, r call, opts []Option, out any) error {
	for _, opt := range opts {
		opt(&r)
	}
	var body []byte
	if raw, ok := r.body.([]byte); ok {
		body = raw
	} else if r.body != nil {
		var err error
		if body, err = json.Marshal(r.body); err != nil {
			return fmt.Errorf("client: %s %s: %w", r.method, r.path, err)
		}
	}
	r.keyed = r.keyed || !r.once && isKeyedOutcome(r.path, body)
	if !r.safe && !r.keyed && !r.once && r.idempotencyKey == "" && c.cfg.MaxRetries > 0 {
		r.idempotencyKey = rand.Text()
	}
	if seen := c.seen(&r); r.safe && r.minIndex < seen {
		r.minIndex = seen
	}
	repeatable := r.safe || r.keyed || r.idempotencyKey != ""
	for attempt := 1; ; attempt++ {
		at := c.at.Load()
		answer, failure, err := c.once(ctx, at, &r, body)
		if err == nil && failure == nil {
			return decode(&r, answer, out)
		}
		// Another node may answer at once. Later calls go there too, also when this one has no
		// try or no time left. Who cancels a call says nothing of its node.
		if (failure == nil || failure.temporary()) && !errors.Is(ctx.Err(), context.Canceled) {
			c.leave(at)
		}
		if err != nil {
			err = fmt.Errorf("client: %s %s: %w", r.method, r.path, err)
		} else {
			err = failure
		}
		if !repeatable || attempt > c.cfg.MaxRetries || ctx.Err() != nil || failure != nil && !failure.temporary() {
			return err
		}
		// A pause follows when all were asked.
		if attempt%len(c.bases) == 0 && c.pause(ctx, c.wait(failure, attempt/len(c.bases))) != nil {
			return err
		}
	}
}

// result makes a call and returns what it answers.
func result[T any](ctx context.Context, c interface {
	do(context.Context, call, []Option, any) error
}, r call, opts []Option) (out T, err error) {
	err = c.do(ctx, r, opts, &out)
	return out, err
}

// seen is the log index that a read must see to see what this client wrote.
func (c *conn) seen(r *call) uint64 {
	if r.method == http.MethodGet {
		return c.written.Load()
	}
	return c.changed.Load()
}

// answered notes what the headers of a success say: where a write is in the log.
func (c *conn) answered(r *call, resp *http.Response) {
	index, _ := strconv.ParseUint(resp.Header.Get("X-Applied-Index"), 10, 64) // absent is 0
	if r.appliedIndex != nil {
		*r.appliedIndex = index
	}
	stale := resp.Header.Get("X-Stale") == "true"
	if r.stale != nil {
		*r.stale = stale
	}
	if stale { // a read: the index is that node's, and others may not have it
		if c.cfg.OnStale != nil {
			c.cfg.OnStale()
		}
		return
	}
	raise(&c.written, index)
	if !r.keyed && !r.once {
		raise(&c.changed, index)
	}
}

func raise(to *atomic.Uint64, index uint64) {
	for {
		old := to.Load()
		if old >= index || to.CompareAndSwap(old, index) {
			return
		}
	}
}

// pathTo returns the path of something in a collection, or of what is below it.
func pathTo(all, id, what string) string {
	path := all + "/" + url.PathEscape(id)
	if what != "" {
		path += "/" + what
	}
	return path
}

// leave turns to the next node, unless another call did.
func (c *conn) leave(at uint32) {
	c.at.CompareAndSwap(at, (at+1)%uint32(len(c.bases)))
}

func decode(r *call, answer []byte, out any) error {
	if out == nil || len(answer) == 0 {
		return nil
	}
	if raw, ok := out.(*[]byte); ok {
		*raw = answer
		return nil
	}
	if err := json.Unmarshal(answer, out); err != nil {
		return fmt.Errorf("client: %s %s: answer: %w", r.method, r.path, err)
	}
	return nil
}

// download makes the call at the first node that answers, and copies the answer to w as it comes.
func (c *conn) download(ctx context.Context, r call, opts []Option, w io.Writer) error {
	for _, opt := range opts {
		opt(&r)
	}
	resp, err := c.firstAnswer(ctx, &r)
	if err != nil {
		return fmt.Errorf("client: %s %s: %w", r.method, r.path, err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		answer, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
		if err != nil {
			return fmt.Errorf("client: %s %s: %w", r.method, r.path, err)
		}
		return readError(&r, resp, answer)
	}
	c.answered(&r, resp)
	if _, err := io.Copy(w, resp.Body); err != nil {
		return fmt.Errorf("client: %s %s: %w", r.method, r.path, err)
	}
	return nil
}

// firstAnswer sends a request without a body to one node after the other, until one answers.
func (c *conn) firstAnswer(ctx context.Context, r *call) (*http.Response, error) {
	for attempt := 1; ; attempt++ {
		at := c.at.Load()
		req, err := c.request(ctx, at, r, nil)
		if err != nil {
			return nil, err
		}
		resp, err := c.http.Do(req)
		if err == nil || ctx.Err() != nil || attempt == len(c.bases) {
			return resp, err
		}
		c.leave(at)
	}
}

// once sends the request. Exactly one of answer, failure and err is set; a
// success without a body has an empty answer.
func (c *conn) once(ctx context.Context, at uint32, r *call, body []byte) (answer []byte, failure *Error, err error) {
	req, err := c.request(ctx, at, r, body)
	if err != nil {
		return nil, nil, err
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, nil, err
	}
	defer resp.Body.Close()
	// Reading to the end is what lets the connection be used again.
	answer, err = io.ReadAll(io.LimitReader(resp.Body, maxAnswer+1))
	if err != nil {
		return nil, nil, err
	}
	if len(answer) > maxAnswer {
		return nil, nil, fmt.Errorf("answer of more than %d bytes", maxAnswer)
	}
	if resp.StatusCode < 200 || resp.StatusCode > 299 {
		return nil, readError(r, resp, answer), nil
	}
	c.answered(r, resp)
	return answer, nil, nil
}

// maxAnswer bounds an answer in memory: an import's size limit of the server.
const maxAnswer = 64 << 20

// request is the call as a request to the node at.
func (c *conn) request(ctx context.Context, at uint32, r *call, body []byte) (*http.Request, error) {
	target := c.bases[at] + r.path
	if len(r.query) > 0 {
		target += "?" + r.query.Encode()
	}
	var reader io.Reader
	if body != nil {
		reader = bytes.NewReader(body)
	}
	req, err := http.NewRequestWithContext(ctx, r.method, target, reader)
	if err != nil {
		return nil, err
	}
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
		if _, raw := r.body.([]byte); raw {
			req.Header.Set("Content-Type", "application/octet-stream")
		}
	}
	if c.cfg.Key != "" {
		req.Header.Set("Authorization", "Bearer "+c.cfg.Key)
	}
	if c.cfg.Tenant != "" {
		req.Header.Set("X-Tenant-Id", c.cfg.Tenant)
	}
	if r.idempotencyKey != "" {
		req.Header.Set("Idempotency-Key", r.idempotencyKey)
	}
	if r.minIndex > 0 {
		req.Header.Set("X-Min-Index", strconv.FormatUint(r.minIndex, 10))
	}
	return req, nil
}

// firstBackoff is the longest wait after the first round over the nodes, when the server
// does not say how long; it doubles with each round.
const firstBackoff = 100 * time.Millisecond

// wait is how long to wait after a round; failure is nil when there was no answer.
func (c *conn) wait(failure *Error, round int) time.Duration {
	if failure != nil && failure.RetryAfter > 0 {
		return min(failure.RetryAfter, c.cfg.MaxRetryWait)
	}
	d := firstBackoff << min(round-1, 16)
	return min(d/2+mathrand.N(d/2), c.cfg.MaxRetryWait)
}

func pause(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-timer.C:
		return nil
	}
}

// Ready is nil when the node is ready for everything: restored, caught up, and
// aware of a leader.
func (c *Client) Ready(ctx context.Context) error {
	return c.do(ctx, call{method: http.MethodGet, path: "/readyz", query: url.Values{"for": {"writes"}}, safe: true}, nil, nil)
}

// Do calls a route that has no method here: body is sent as JSON unless it is nil, the
// answer is decoded into out unless that is nil.
func (c *Client) Do(ctx context.Context, method, path string, query url.Values, body, out any, opts ...Option) error {
	return c.do(ctx, call{method: method, path: path, query: query, body: body, safe: method == http.MethodGet}, opts, out)
}
