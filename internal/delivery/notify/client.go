package notify

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"syscall"
	"time"
)

const (
	defaultWebhookTimeout = 20 * time.Second // the specification recommends 15–30 s
	connectTimeout        = 5 * time.Second
	// A response is read up to a limit, to let the receiver finish and for a service's reason.
	maxResponseHeader = 32 << 10
	maxResponseBody   = 16 << 10
)

// WebhookConfig sets which addresses webhooks may reach, and how.
type WebhookConfig struct {
	Timeout time.Duration // for a whole attempt; 0: 20 s
	// AllowNetworks are networks that may be reached although they are not public.
	AllowNetworks []netip.Prefix
	// AllowHTTP permits http://, which anyone on the path can read; for development.
	AllowHTTP bool
	RootCAs   *x509.CertPool // nil: the system's
	Resolver  *net.Resolver  // nil: the system's
	Proxy     *Proxy         // nil: none, whatever the environment says
}

// WebhookClient posts webhooks. It follows no redirects, keeps no
// connections or cookies, verifies TLS, and connects only to public addresses. Each
// address is checked as it is dialed, so it does not matter what a name resolved to
// before. Safe for concurrent use.
type WebhookClient struct {
	http      *http.Client
	allowHTTP bool
}

// NewWebhookClient returns a client without connecting to anything.
func NewWebhookClient(c WebhookConfig) *WebhookClient {
	return &WebhookClient{allowHTTP: c.AllowHTTP, http: c.client()}
}

// NewClient returns a client for servers named by a tenant, with the same restrictions as
// for webhooks: it follows no redirects, keeps no connections or cookies,
// and connects only to public addresses. A URL that [CheckURL] rejects is not requested,
// and reading more than maxReply bytes of a response body is an error.
func NewClient(c WebhookConfig, maxReply int64) *http.Client {
	client := c.client()
	client.Transport = &bounded{next: client.Transport, allowHTTP: c.AllowHTTP, maxReply: maxReply}
	return client
}

// bounded checks URLs and limits the size of responses.
type bounded struct {
	next      http.RoundTripper
	allowHTTP bool
	maxReply  int64
}

// RoundTrip implements [http.RoundTripper].
func (b *bounded) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := CheckURL(r.URL.String(), b.allowHTTP); err != nil {
		return nil, err
	}
	response, err := b.next.RoundTrip(r)
	if err == nil {
		response.Body = http.MaxBytesReader(nil, response.Body, b.maxReply)
	}
	return response, err
}

// client returns the HTTP client that all clients of this package are based on.
func (c WebhookConfig) client() *http.Client {
	if c.Timeout <= 0 {
		c.Timeout = defaultWebhookTimeout
	}
	allowed := slices.Clone(c.AllowNetworks)
	dialer := &net.Dialer{
		Timeout:  connectTimeout,
		Resolver: c.Resolver,
		Control: func(_, address string, _ syscall.RawConn) error {
			dialed, err := netip.ParseAddrPort(address)
			if err != nil {
				return fmt.Errorf("%w: %w", ErrAddress, err)
			}
			return checkAddress(dialed.Addr(), allowed)
		},
	}
	transport := &http.Transport{
		Proxy: nil, // the transport would have it dial a name, unchecked
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			if c.Proxy.serves(address) {
				return c.dialByProxy(ctx, address)
			}
			if host, port, err := net.SplitHostPort(address); err == nil && isLocalhost(host) {
				address = net.JoinHostPort("localhost", port)
			}
			return dialer.DialContext(ctx, network, address)
		},
		TLSClientConfig:        &tls.Config{RootCAs: c.RootCAs, MinVersion: tls.VersionTLS12},
		TLSHandshakeTimeout:    connectTimeout,
		DisableKeepAlives:      true,
		DisableCompression:     true,
		MaxResponseHeaderBytes: maxResponseHeader,
	}
	return &http.Client{
		Transport:     transport,
		Timeout:       c.Timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// Reply is the result of one attempt.
type Reply struct {
	Status     int           // the receiver's HTTP status; 0: no response
	RetryAfter time.Duration // as requested with a 429 or 503; else 0
	Err        error         // why there was no response or no request
	Reason     string        // that Slack or PagerDuty has given
}

// Post sends w, signed with the time at, which must be the current time. The error is an
// [ErrWebhook], [ErrURL] or [ErrAddress] if retrying can't help, otherwise the network's.
// Errors never contain the URL, which may carry a token.
func (c *WebhookClient) Post(ctx context.Context, w *Webhook, at time.Time) Reply {
	if err := CheckURL(w.URL, c.allowHTTP); err != nil {
		return Reply{Err: err}
	}
	request, err := w.request(ctx, at)
	if err != nil {
		return Reply{Err: err}
	}
	response, err := c.http.Do(request)
	if err != nil {
		if wrapped, ok := errors.AsType[*url.Error](err); ok {
			err = wrapped.Err
		}
		return Reply{Err: fmt.Errorf("webhook: %w", err)}
	}
	defer response.Body.Close()
	reply := Reply{Status: response.StatusCode}
	// after a 101 the time-out would not apply
	if response.StatusCode != http.StatusSwitchingProtocols {
		body, _ := io.ReadAll(io.LimitReader(response.Body, maxResponseBody))
		reply.Reason = reasonIn(body, w.Format)
	}
	if reply.Status == http.StatusTooManyRequests || reply.Status == http.StatusServiceUnavailable {
		reply.RetryAfter = retryAfter(response.Header.Get("Retry-After"), at)
	}
	return reply
}

// outcome classifies an attempt; the schedule decides when to retry. A receiver's 4xx
// responses are retried like 5xx ones, as the specification requires: its operator has
// three days to fix the problem.
func (r Reply) outcome() Outcome {
	o := Outcome{Result: Retry, Status: r.Status, Err: r.Err}
	switch {
	case errors.Is(r.Err, ErrWebhook), errors.Is(r.Err, ErrURL), errors.Is(r.Err, ErrAddress):
		o.Result = Failed
	case r.Err != nil:
	case r.Status >= 200 && r.Status < 300:
		o.Result = Delivered
	case r.Status == http.StatusGone:
		o.Result, o.Err = Disabled, errors.New("the receiver wants no more: 410 Gone")
	default:
		o.Err = fmt.Errorf("the receiver answered %d", r.Status)
	}
	return o
}

// retryAfter parses the header (RFC 9110, 10.2.3), which holds seconds or a date. It
// returns 0 if the header is malformed or in the past.
func retryAfter(header string, now time.Time) time.Duration {
	if seconds, err := strconv.ParseUint(header, 10, 32); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if date, err := http.ParseTime(header); err == nil {
		return max(0, date.Sub(now))
	}
	return 0
}
