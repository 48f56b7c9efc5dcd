package demo

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
)

type object = map[string]any

// errRefused is a reply with a status of 4xx.
var errRefused = errors.New("refused")

func (d *Demo) unlessRefused(err error) error {
	if errors.Is(err, errRefused) {
		d.Log.Debug("a request of the demo is refused", "error", err)
		return nil
	}
	return err
}

// session sends somebody's requests. It keeps the first error, and sends nothing after it.
type session struct {
	ctx        context.Context
	client     *http.Client
	base, host string
	header     http.Header
	cookies    []*http.Cookie // of the last reply
	err        error
}

// at returns a session with a tenant's host, or with "vendors".
func (d *Demo) at(ctx context.Context, subdomain, token string) *session {
	cfg := d.Node.Config()
	s := &session{ctx: ctx, client: &d.client, base: cfg.EdgeURL + "/api/v1", host: subdomain + "." + cfg.Domain, header: http.Header{}}
	s.header.Set("Content-Type", "application/json")
	s.header.Set("User-Agent", "cloudlicenses-demo")
	if token != "" {
		s.header.Set("Authorization", "Bearer "+token)
	}
	return s
}

func (d *Demo) asVendor(ctx context.Context, id string) *session {
	return d.at(ctx, "vendors", d.VendorKeys[id])
}

func (d *Demo) asOperator(ctx context.Context) *session {
	s := d.at(ctx, "", d.Node.Shard.Secrets().AdminToken)
	s.base, s.host = d.Node.Config().AdminURL+"/v1", ""
	return s
}

// asCustomer logs in as a customer's owner.
func (d *Demo) asCustomer(ctx context.Context, id string) *session {
	email := d.Customer.Email
	if id != firstCustomer {
		email = address("owner", id)
	}
	return d.at(ctx, id, "").logIn(object{"email": email, "password": d.Customer.Password})
}

// asVendorOwner logs in as the first vendor's owner.
func (d *Demo) asVendorOwner(ctx context.Context) *session {
	return d.at(ctx, "vendors", "").logIn(object{"vendor_id": firstVendor, "email": d.Vendor.Email, "password": d.Vendor.Password})
}

func (s *session) logIn(credentials object) *session {
	var opened struct{ Token string }
	s.do("POST /login", credentials, &opened)
	s.header.Set("Authorization", "Bearer "+opened.Token)
	return s
}

// do sends a request such as "GET /costs", and repeats it through elections. Body and reply may be nil.
func (s *session) do(request string, body, reply any) {
	var sent []byte
	if s.err == nil && body != nil {
		sent, s.err = json.Marshal(body)
	}
	if s.err != nil {
		return
	}
	s.header.Set("Idempotency-Key", rand.Text())
	if err := node.Patiently(s.ctx, node.BootPatience, func() error { return s.try(request, sent, reply) }); err != nil {
		s.err = fmt.Errorf("%s at %s: %w", request, s.host, err)
	}
}

func (s *session) try(request string, body []byte, reply any) error {
	method, path, _ := strings.Cut(request, " ")
	r, err := http.NewRequestWithContext(s.ctx, method, s.base+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	r.Host, r.Header = s.host, s.header.Clone()
	response, err := s.client.Do(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	s.cookies = response.Cookies()
	if applied := response.Header.Get("X-Applied-Index"); applied != "" {
		s.header.Set("X-Min-Index", applied)
	}
	switch status := response.StatusCode; {
	case err != nil:
		return err
	case status == http.StatusServiceUnavailable:
		return fmt.Errorf("%w: %s", cluster.ErrOutcomeUnknown, text)
	case status >= http.StatusInternalServerError:
		return fmt.Errorf("status %d: %s", status, text)
	case status >= http.StatusBadRequest:
		return fmt.Errorf("%w: %s", errRefused, text)
	case reply != nil:
		return json.Unmarshal(text, reply)
	}
	return nil
}
