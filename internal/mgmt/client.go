// Package mgmt is the client of the management API that this repository's programs share: the commands, the benchmark,
// the fault harness, the Terraform provider and the Kubernetes operator. Its types and operations are generated from
// api/openapi.yaml; codegen/config.yaml lists the operations. It imports only the standard library.
//
// Applications check seats out with clients/go.
package mgmt

//go:generate sh -c "$(../../.ci/tool oapi-codegen) -config codegen/config.yaml ../../api/openapi.yaml"

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
)

// Linearizable is the Consistency of reads that see all earlier changes.
const Linearizable = "linearizable"

// maxReplyBytes bounds a reply that is read whole.
const maxReplyBytes = 64 << 20

// ErrReply means that a successful reply is not what the API sends.
var ErrReply = errors.New("the reply is not that of a cloudlicenses server")

// Client calls one address, public or admin. Copy it to change a setting for some calls.
type Client struct {
	URL   string // without a path
	Host  string // of requests; empty: that of URL
	Token string // an API key, a session's token or an operator's; empty: none
	// Header is added to each request.
	Header http.Header
	HTTP   *http.Client
	// Consistency is sent with the operations that take it; empty: the server's default.
	Consistency string
	// Intercept is called in place of Send, which it calls itself. That is where a program
	// retries, logs in or explains errors. It may be nil.
	Intercept func(ctx context.Context, c Client, r Request) error
}

// Request is a call of the API.
type Request struct {
	Method         string
	Path           string // escaped
	Query          url.Values
	IdempotencyKey string
	Body           any // sent as JSON; nil: none
	// Reply is decoded into, with numbers of no fixed type as json.Number. A *[]byte gets the body as it is.
	Reply any
}

// Do makes a call.
func (c Client) Do(ctx context.Context, r Request) error {
	if c.Intercept != nil {
		return c.Intercept(ctx, c, r)
	}
	return c.Send(ctx, r)
}

// Reply makes a call, and returns its reply.
func Reply[T any](ctx context.Context, c Client, r Request) (reply T, err error) {
	r.Reply = &reply
	err = c.Do(ctx, r)
	return reply, err
}

// Fetch returns the body of a GET, such as that of /metrics.
func (c Client) Fetch(ctx context.Context, path string) ([]byte, error) {
	return Reply[[]byte](ctx, c, Request{Method: http.MethodGet, Path: path})
}

// Send makes one attempt. It fails as Open does, or with ErrReply.
func (c Client) Send(ctx context.Context, r Request) error {
	response, err := c.Open(ctx, r)
	if err != nil {
		return err
	}
	body, err := c.read(r, response)
	if err != nil || r.Reply == nil {
		return err
	}
	if raw, ok := r.Reply.(*[]byte); ok {
		*raw = body
		return nil
	}
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber()
	if err := decoder.Decode(r.Reply); err != nil {
		return fmt.Errorf("%s %s: %w: %w", r.Method, r.Path, ErrReply, err)
	}
	return nil
}

// Open makes one attempt, and leaves reading and closing the body to the caller. It returns a *Refusal for a status
// from 300 on, and a *url.Error if there is no answer.
func (c Client) Open(ctx context.Context, r Request) (*http.Response, error) {
	request, err := c.newRequest(ctx, r)
	if err != nil {
		return nil, err
	}
	response, err := c.HTTP.Do(request)
	if err != nil || response.StatusCode < http.StatusMultipleChoices {
		return response, err
	}
	body, err := c.read(r, response)
	if err != nil {
		return nil, err
	}
	return nil, newRefusal(response, body)
}

func (c Client) read(r Request, response *http.Response) ([]byte, error) {
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxReplyBytes))
	if err != nil {
		return nil, &url.Error{Op: r.Method, URL: c.URL + r.Path, Err: err}
	}
	return body, nil
}

func (c Client) newRequest(ctx context.Context, r Request) (*http.Request, error) {
	var body []byte
	if r.Body != nil {
		var err error
		if body, err = json.Marshal(r.Body); err != nil {
			return nil, fmt.Errorf("encode the request: %w", err)
		}
	}
	request, err := http.NewRequestWithContext(ctx, r.Method, c.URL+r.Path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if len(r.Query) > 0 {
		request.URL.RawQuery = r.Query.Encode()
	}
	if c.Host != "" {
		request.Host = c.Host
	}
	if c.Header != nil {
		request.Header = c.Header.Clone()
	}
	if body != nil {
		request.Header.Set("Content-Type", "application/json")
	}
	if c.Token != "" {
		request.Header.Set("Authorization", "Bearer "+c.Token)
	}
	if r.IdempotencyKey != "" {
		request.Header.Set("Idempotency-Key", r.IdempotencyKey)
	}
	return request, nil
}

// path fills in the parameters of a path such as /v1/tenants/{tenant}, in their order.
func path(pattern string, values ...string) string {
	segments := strings.Split(pattern, "/")
	for i, segment := range segments {
		if strings.HasPrefix(segment, "{") {
			segments[i], values = url.PathEscape(values[0]), values[1:]
		}
	}
	return strings.Join(segments, "/")
}

// query takes pairs of name and value, and leaves out those without a value.
func query(pairs ...string) url.Values {
	values := url.Values{}
	for ; len(pairs) > 0; pairs = pairs[2:] {
		if pairs[1] != "" {
			values.Set(pairs[0], pairs[1])
		}
	}
	return values
}

// Value returns what a member that can be null holds, or the zero value.
func Value[T any](member *T) (value T) {
	if member != nil {
		value = *member
	}
	return value
}

// Optional returns a member that is left out if the value is zero.
func Optional[T comparable](value T) *T {
	var zero T
	if value == zero {
		return nil
	}
	return &value
}
