package licenseclient

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// appliedHeader carries the index of the state that an answer reflects, refusals included.
	appliedHeader = "X-Applied-Index"
	// maxReplyBytes bounds a response body. The largest, for a batch of 1,000 checkouts with
	// tokens, is about 1 MiB.
	maxReplyBytes = 16 << 20
	// hintedAttemptTimeout bounds an attempt at the leader's own address. A healthy leader
	// answers within milliseconds, and the server's URL can take over, so there is no point in
	// waiting longer for a node that hangs. This is the delay that a caller notices.
	hintedAttemptTimeout = time.Second
	// firstPause and longestPause bound the pause between attempts, which doubles and is
	// jittered. A new leader is usually elected within a second.
	firstPause   = 50 * time.Millisecond
	longestPause = 2 * time.Second
)

// call is one API request, sent as many times as needed.
type call struct {
	method string
	path   string // absolute, escaped
	query  url.Values
	body   []byte // nil if there is none
	packed bool   // it is MessagePack
	// key is the Idempotency-Key; empty if the request is idempotent anyway.
	key string
	// nonce is what the tokens of its checkouts and heartbeats must repeat; empty if replies are not verified.
	nonce string
	// write: the call goes to the leader, its outcome may be unknown, and it advances the
	// index that later reads wait for.
	write bool
	// from says how recent the state that a read returns must be.
	from moment
	// seen is the newest state that the client knew of when the call began.
	seen *sighting
	// once: one attempt has to do, and another where a leader's address was of no use.
	once bool
	// hold is how long the server may keep the request before it answers.
	hold time.Duration
	// before is what came of earlier attempts, as in a batch; nil: there was none.
	before *UnfinishedError
	// tried is called after each attempt; nil: nothing is.
	tried func(answered bool)
	// retries is told of a failure before the pause that follows it; nil: nothing is.
	retries func(error)
}

// moment says how recent the state that a read returns must be.
type moment uint8

const (
	seenBefore moment = iota // at least what this client has seen or written
	latest                   // linearizable: the leader answers
	anytime                  // any replica will do, however stale
)

// checked is a reply that can tell whether it has the fields that the API promises: any other
// JSON object decodes without an error, too.
type checked interface {
	complete() bool
}

// answer holds what a successful response says outside its body.
type answer struct {
	replayed  bool      // an earlier reply, repeated for its Idempotency-Key
	sentAt    time.Time // when the successful attempt was sent
	requestID string
	nonce     string // of the request

	// Of a result in a signed batch.
	batch *batchProof
	seats seats
}

// do sends a call until it gets a definite answer, and decodes a successful one into reply. A
// refusal is an *Error; without a definite answer the error is an *UnfinishedError.
func (c *Client) do(ctx context.Context, call call, reply checked) (answer, error) {
	ctx, cancel := c.limit(ctx)
	defer cancel()
	call.seen = c.seen.Load()
	first := !call.write && call.from == seenBefore && call.seen == nil
	if first || (call.from == seenBefore && call.seen != nil && call.seen.contested) {
		call.from = latest
	}
	unfinished := call.before
	if unfinished == nil {
		unfinished = &UnfinishedError{}
	}
	unfinished.IdempotencyKey = call.key
	for pause := firstPause; ; pause = min(2*pause, longestPause) {
		if ctx.Err() != nil {
			return answer{}, unfinished.endedBy(context.Cause(ctx))
		}
		to := c.routes.pickFor(&call)
		unfinished.Attempts++
		var sent atomic.Bool
		key := c.key.current()
		got, err := c.attempt(ctx, to, call, reply, &sent)
		var next verdict
		if err != nil {
			next = c.judge(ctx, to, err)
		}
		if call.tried != nil {
			call.tried(err == nil || next.refusal != nil && next.refusal.Code != "") // a gateway's has no code
		}
		if err == nil {
			return got, nil
		}
		unfinished.met(ctx, err)
		unfinished.Unknown = unfinished.Unknown || (call.write && next.unknown(sent.Load()))
		switch {
		case c.key.replaced(key, err):
			next.atOnce = true
		case call.packed && ctx.Err() == nil && (sent.Load() || next.refusal != nil || errors.Is(err, ErrReply)) && c.packing.endsAt(err):
			return answer{}, errRepeatInJSON
		case next.final:
			return answer{}, unfinished.orRefusal(next)
		case next.is(ErrNotCaughtUp) && call.from == seenBefore:
			call.from = latest
		case next.is(ErrNoLeader) && first:
			first, call.from, next.atOnce = false, anytime, true // stale data beats none
		}
		if next.atOnce {
			continue
		}
		if call.once {
			return answer{}, unfinished.orRefusal(next)
		}
		left := timeLeft(ctx)
		if next.after >= left && next.after > 0 {
			return answer{}, unfinished.orRefusal(next)
		}
		if call.retries != nil {
			call.retries(err)
		}
		if wait := next.after + min(jitter(pause), left/2); !sleep(ctx, wait) {
			return answer{}, unfinished.endedBy(context.Cause(ctx))
		}
	}
}

// limit bounds a context that has no deadline.
func (c *Client) limit(ctx context.Context) (context.Context, context.CancelFunc) {
	if _, limited := ctx.Deadline(); limited {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, c.options.Timeout)
}

// verdict is what a failed attempt means for the call.
type verdict struct {
	refusal *Error // nil if there was no complete HTTP response
	final   bool   // retrying is pointless
	atOnce  bool   // retry without a pause
	after   time.Duration
}

func (v verdict) is(code Code) bool { return v.refusal != nil && v.refusal.Code == code }

// unknown reports whether the attempt may have changed something: it was sent, and no license
// server said that it had no effect.
func (v verdict) unknown(sent bool) bool {
	if v.refusal != nil && v.refusal.Code != "" {
		return v.refusal.Code == ErrOutcomeUnknown
	}
	return sent
}

// judge decides whether and how to continue after an attempt at to failed with err, and
// updates the router.
func (c *Client) judge(ctx context.Context, to target, err error) verdict {
	var v verdict
	if errors.As(err, &v.refusal) && v.refusal.Code != "" && !v.refusal.misrouted(to) {
		if v.refusal.Retryable {
			c.routes.unsettled(to)
		}
		v.final = !v.refusal.Retryable
		v.after = v.refusal.RetryAfter
		return v
	}
	// No license server answered: there was no connection, it was cut, the node hangs, or
	// something in between answered on its behalf.
	if !errors.Is(ctx.Err(), context.Canceled) {
		c.routes.failed(to, time.Now())
	}
	if to.hinted {
		v.atOnce = true // the server's own URL was not at fault
		return v
	}
	if v.refusal != nil {
		v.final = !v.refusal.Retryable
		v.after = v.refusal.RetryAfter
		return v
	}
	v.final = len(c.routes.homes) == 1 && hopeless(err)
	return v
}

// misrouted reports whether a leader's address turned out to belong to someone else.
func (e *Error) misrouted(to target) bool {
	return to.hinted && (e.Code == ErrMisdirectedRequest || e.Code == ErrTenantNotFound)
}

// hopeless reports whether err is of a kind that does not go away by waiting: an unknown host
// name, an invalid certificate, a server without TLS, or a proxy's refusal.
func hopeless(err error) bool {
	if proxy, ok := errors.AsType[*ProxyError](err); ok && proxy.final() {
		return true
	}
	var name *net.DNSError
	var certificate *tls.CertificateVerificationError
	var record tls.RecordHeaderError
	return (errors.As(err, &name) && name.IsNotFound) ||
		errors.As(err, &certificate) || errors.As(err, &record) ||
		errors.Is(err, http.ErrSchemeMismatch)
}

// met records the error of an attempt. If the call's own time ran out, the error of the
// attempt before is kept too, as it says more.
func (e *UnfinishedError) met(ctx context.Context, err error) {
	if e.Err != nil && ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		err = fmt.Errorf("%w: %w", err, e.Err)
	}
	e.Err = err
}

// endedBy returns the error of a call whose context ended.
func (e *UnfinishedError) endedBy(cause error) error {
	switch {
	case e.Err == nil:
		e.Err = cause
	case !errors.Is(e.Err, cause):
		e.Err = fmt.Errorf("%w: %w", cause, e.Err)
	}
	return e
}

// orRefusal returns the error of a call that ends with next: the refusal itself if it is
// definite and no outcome is left unknown, else e.
func (e *UnfinishedError) orRefusal(next verdict) error {
	if next.refusal != nil && (!e.Unknown || (next.final && next.refusal.Code != "")) {
		return next.refusal
	}
	return e
}

// attempt sends call once. It sets sent once the request may have left this machine.
func (c *Client) attempt(
	ctx context.Context, to target, call call, reply checked, sent *atomic.Bool,
) (answer, error) {
	limit := c.options.AttemptTimeout
	if to.hinted {
		limit = min(limit, hintedAttemptTimeout)
	}
	if call.hold > 0 {
		limit = max(limit, call.hold+hintedAttemptTimeout)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	req, err := c.request(ctx, to, call)
	if err != nil {
		return answer{}, err
	}
	if call.seen != nil && !call.write && call.from == seenBefore {
		req.Header.Set("X-Min-Index", call.seen.index)
	}
	sentAt := time.Now()
	// The headers may still be buffered, but from then on the server may have seen the request.
	res, err := c.lines.do(req, &httptrace.ClientTrace{WroteHeaders: func() { sent.Store(true) }})
	if err != nil {
		return answer{}, c.blameProxy(err)
	}
	defer res.Body.Close()
	body, err := readBody(res)
	if err != nil {
		return answer{}, fmt.Errorf("reading the reply: %w", err)
	}
	if len(body) > maxReplyBytes {
		return answer{}, fmt.Errorf("%w: longer than %d bytes", ErrReply, maxReplyBytes)
	}
	if res.StatusCode < 200 || res.StatusCode > 299 {
		refusal := parseError(res.StatusCode, res.Header, []byte(body))
		if refusal.Code != "" {
			c.routes.learn(res.Header, time.Now())
		}
		if refusal.Code == "" && c.home.Scheme == "http" { // which has no tunnel
			if proxy := (ProxyError{Proxy: c.proxy(), Status: res.StatusCode}); proxy.Proxy != "" {
				refusal.Detail = strings.TrimSuffix(proxy.Error()+": "+refusal.Detail, ": ")
			}
		}
		if !refusal.Retryable && !refusal.misrouted(to) {
			c.saw(call, res.Header.Get(appliedHeader)) // a refusal reflects state, too
		}
		return answer{}, refusal
	}
	if err := decodeReply(body, reply); err != nil {
		return answer{}, err
	}
	c.routes.learn(res.Header, time.Now())
	c.packing.learn(call.packed, res.Header)
	c.saw(call, res.Header.Get(appliedHeader))
	if !call.write {
		c.noteDate(res.Header.Get("Date"))
	}
	return answer{
		replayed:  res.Header.Get("Idempotency-Replayed") == "true",
		sentAt:    sentAt,
		nonce:     call.nonce,
		requestID: res.Header.Get("X-Request-Id"),
	}, nil
}

// readBuffers are what bodies are read through.
var readBuffers = sync.Pool{New: func() any { return new([32 << 10]byte) }}

// readBody reads up to one byte more than maxReplyBytes.
func readBody(res *http.Response) (string, error) {
	buffer, _ := readBuffers.Get().(*[32 << 10]byte) // the pool holds nothing else
	defer readBuffers.Put(buffer)
	var body strings.Builder
	body.Grow(int(min(max(res.ContentLength, 0), maxReplyBytes)))
	_, err := io.CopyBuffer(&body, io.LimitReader(res.Body, maxReplyBytes+1), buffer[:])
	return body.String(), err
}

// saw records the index of the state that call's answer reflects (empty: none).
func (c *Client) saw(call call, index string) {
	switch {
	case index == "":
	case call.write:
		now := c.seen.Load()
		for !c.seen.CompareAndSwap(now, &sighting{index: index, contested: now != call.seen}) {
			now = c.seen.Load()
		}
	case call.from != anytime:
		// If the index changed in the meantime, the other one may be later.
		c.seen.CompareAndSwap(call.seen, &sighting{index: index})
	}
}

// request builds one attempt's request. Whichever node it goes to, its Host is the tenant's
// own.
func (c *Client) request(ctx context.Context, to target, call call) (*http.Request, error) {
	u := *to.base
	u.RawQuery = call.query.Encode()
	if call.from == latest {
		if u.RawQuery != "" {
			u.RawQuery += "&"
		}
		u.RawQuery += "consistency=linearizable"
	}
	path, err := url.PathUnescape(call.path)
	if err != nil {
		return nil, fmt.Errorf("%w: path %q: %w", ErrConfig, call.path, err)
	}
	u.Path, u.RawPath = path, call.path
	var body io.Reader
	if call.body != nil {
		body = bytes.NewReader(call.body)
	}
	req, err := http.NewRequestWithContext(ctx, call.method, u.String(), body)
	if err != nil {
		return nil, err
	}
	req.Host = c.home.Host
	header := req.Header
	header.Set("Authorization", "Bearer "+*c.key.current())
	header.Set("Accept", "application/json")
	header.Set("User-Agent", c.options.UserAgent)
	header.Set("X-Lib-Version", c.options.LibVersion)
	header.Set("X-Machine-Id", c.machine)
	if c.options.Hostname != "" {
		header.Set("X-Hostname", c.options.Hostname)
	}
	if c.options.Fingerprint != "" {
		header.Set("X-App-Fingerprint", c.options.Fingerprint)
	}
	if c.options.BinaryHash != "" {
		header.Set("X-App-Binary", c.options.BinaryHash)
	}
	if call.packed {
		header.Set("Accept", typePacked+", application/json")
		header.Set("Content-Type", typePacked)
	} else if call.body != nil {
		header.Set("Content-Type", "application/json")
	}
	if call.key != "" {
		header.Set("Idempotency-Key", call.key)
	}
	return req, nil
}
