package agent

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const (
	// serverPatience is how long a call waits for the server: longer than the server tries, and shorter
	// than an attempt of a client library lasts.
	serverPatience = core.RequestTimeout + time.Second
	// maxReplyBytes bounds a reply. The largest, 1,000 grants of jobs with attributes and tokens, has about 180 MiB.
	maxReplyBytes = 256 << 20
	// maxGathered bounds the operations of a caller that wait for their batch (503 overloaded).
	maxGathered = 20 * core.MaxBatchOperations
)

// passedHeaders are those of the server's replies that applications get. X-Leader would lead them past the
// agent.
var passedHeaders = []string{
	headerRequestID, headerApplied, headerReplayed, headerRetryAfter, headerAlone,
	"X-Staleness-Ms", "Ratelimit", "Ratelimit-Policy", "Cache-Control", "Date", "WWW-Authenticate",
}

// ParseServerURL checks a tenant's URL.
func ParseServerURL(text string) (*url.URL, error) {
	u, err := url.Parse(strings.TrimSuffix(text, "/"))
	if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Hostname() == "" || u.User != nil ||
		u.Path != "" || u.RawQuery != "" || u.Fragment != "" {
		return nil, errors.New("want the tenant's URL, such as https://acme.example.com")
	}
	return u, nil
}

// ForServer returns a transport for a tenant's server: one connection of HTTP/2, which is replaced soon
// after it has gone silent, even between calls.
func ForServer(t *http.Transport) http.RoundTripper {
	t.HTTP2 = &http.HTTP2Config{SendPingTimeout: 10 * time.Second, PingTimeout: 5 * time.Second}
	return licenseclient.Reconnecting(t)
}

// upstream is the way to the server. It repeats nothing, and follows no redirect.
type upstream struct {
	server    *url.URL
	transport http.RoundTripper
	via       string      // marks this agent's requests
	agentKey  string      // the public key that tokens are to certify
	met       func(reply) // is told every reply; may be nil
	log       *slog.Logger

	mu sync.Mutex
	// gathered has an entry while a caller's request is on its way: what goes with the next one.
	gathered map[caller][]*pending
}

// pending is an operation that waits for its reply.
type pending struct {
	op    *operation
	item  json.RawMessage
	since time.Time
	done  chan reply
}

func newUpstream(server *url.URL, transport http.RoundTripper, agent ed25519.PublicKey) *upstream {
	return &upstream{
		server: server, transport: transport, via: "1.1 agent-" + rand.Text(), agentKey: base64url.EncodeToString(agent),
		log: slog.Default(), gathered: map[caller][]*pending{},
	}
}

// do sends one request; body may be nil. What is not an answer of a license server becomes a 503.
func (u *upstream) do(ctx context.Context, method, target string, header http.Header, body []byte, patience time.Duration) reply {
	limited, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var sent atomic.Bool
	limited = httptrace.WithClientTrace(limited, &httptrace.ClientTrace{WroteHeaders: func() { sent.Store(true) }})
	sentAt := time.Now()
	got, err := u.roundTrip(limited, method, target, header, body)
	if err != nil {
		got = unanswered(sent.Load() && method != http.MethodGet, err.Error())
	}
	if got.sentAt = sentAt; u.met != nil && ctx.Err() == nil {
		u.met(got)
	}
	return got
}

func (u *upstream) roundTrip(ctx context.Context, method, target string, header http.Header, body []byte) (reply, error) {
	req, err := http.NewRequestWithContext(ctx, method, u.server.String()+target, bytes.NewReader(body))
	if err != nil {
		return reply{}, err
	}
	req.Header = header
	header.Set("Accept", "application/json")
	header.Set("User-Agent", "cloudlicenses-agent")
	header.Set("Via", u.via)
	header.Set(headerWatch, "none") // the server may be a site's agent
	if body != nil {
		header.Set("Content-Type", "application/json")
		header.Set(headerAgentKey, u.agentKey)
	}
	res, err := u.transport.RoundTrip(req)
	if err != nil {
		return reply{}, err
	}
	defer res.Body.Close()
	text, err := io.ReadAll(io.LimitReader(res.Body, maxReplyBytes))
	if err != nil {
		return reply{}, err
	}
	got := reply{status: res.StatusCode, header: http.Header{}}
	if got.status != http.StatusNoContent && (json.Unmarshal(text, &got.body) != nil || got.body == nil || (!got.ok() && got.code() == "")) {
		return reply{}, fmt.Errorf("status %d, from something that is no license server", got.status)
	}
	for _, name := range passedHeaders {
		for _, value := range res.Header.Values(name) {
			got.header.Add(name, value)
		}
	}
	return got, nil
}

// alone sends an operation by itself.
func (u *upstream) alone(ctx context.Context, who caller, op *operation) reply {
	header := who.header()
	if op.key != "" {
		header.Set(headerIdempotency, op.key)
	}
	return u.do(ctx, http.MethodPost, pathLicenses+"/"+op.kind, header, encode(op.fields), serverPatience+op.wait())
}

// send sends an operation at once, or with the caller's next request if one is on its way. A caller's
// operations reach the server in the order of these calls.
func (u *upstream) send(who caller, op *operation) <-chan reply {
	p := &pending{op: op, item: op.item(), since: time.Now(), done: make(chan reply, 1)}
	u.mu.Lock()
	defer u.mu.Unlock()
	waiting, busy := u.gathered[who]
	if len(waiting) >= maxGathered {
		p.done <- refuse(http.StatusServiceUnavailable, core.Overloaded, "too many calls wait at the agent; nothing was done")
		return p.done
	}
	u.gathered[who] = append(waiting, p)
	if !busy {
		go func() {
			for next := u.next(who); len(next) > 0; next = u.next(who) {
				u.deliver(who, next)
			}
		}()
	}
	return p.done
}

// next takes what fits into a caller's next request. If that is nothing, the caller is no longer busy.
func (u *upstream) next(who caller) (batch []*pending) {
	u.mu.Lock()
	defer u.mu.Unlock()
	waiting, size := u.gathered[who], len(`{"operations":[]}`)
	for ; len(waiting) > 0 && len(batch) < core.MaxBatchOperations; waiting = waiting[1:] {
		p := waiting[0]
		if time.Since(p.since) > serverPatience { // nobody waits for it any more
			p.done <- unanswered(false, "earlier calls are not answered yet")
			continue
		}
		if size += len(p.item) + 1; size > core.MaxBodyBytes && len(batch) > 0 {
			break
		}
		batch = append(batch, p)
	}
	if u.gathered[who] = waiting; len(batch) == 0 {
		delete(u.gathered, who)
	}
	return batch
}

// deliver sends operations, and gives each its reply.
func (u *upstream) deliver(who caller, batch []*pending) {
	defer onPanic(u.log, func() {
		for _, p := range batch {
			select {
			case p.done <- internalError():
			default: // it has its reply
			}
		}
	})
	// Only in a batch does a checkout that waits get its ticket at once.
	if len(batch) == 1 && batch[0].op.wait() == 0 {
		batch[0].done <- u.alone(context.Background(), who, batch[0].op)
		return
	}
	items := make([]json.RawMessage, len(batch))
	for i, p := range batch {
		items[i] = p.item
	}
	got := u.do(context.Background(), http.MethodPost, pathLicenses+"/batch", who.header(), encode(map[string]any{"operations": items}), serverPatience)
	// One malformed operation refuses a whole batch, and a key that may only return sends none.
	if len(batch) > 1 && (got.code() == core.MalformedRequest || got.code() == core.MissingScope) {
		u.deliver(who, batch[:len(batch)/2])
		u.deliver(who, batch[len(batch)/2:])
		return
	}
	results := member[[]object](got.body, "results")
	if got.ok() && len(results) != len(batch) {
		got = unanswered(true, "its batch lacks results")
	}
	for i, p := range batch {
		if got.ok() {
			p.done <- fromResult(results[i], i, got)
		} else {
			p.done <- got
		}
	}
}
