package agent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/files/sitefile"
)

// Submitter takes a site's files to the server. A lease is its API key's, so all requests of a site need the
// same key. A settlement counts with any key of the tenant.
type Submitter struct {
	Server    *url.URL
	Transport http.RoundTripper
	APIKey    string
	Hostname  string // of this machine, for a key that is bound to some
}

// Submitted is what came of a file.
type Submitted struct {
	// Allotments were granted or extended for a request, or returned for a settlement.
	Allotments []*Allotment
	// File takes them to the site; nil for a settlement, or if nothing was granted.
	File []byte
	// Settlement is nil for a request.
	Settlement *Settlement
}

// Refusal is the server's, or says that it is away.
type Refusal struct {
	Status int
	Code   core.Code
	Detail string
}

func (e *Refusal) Error() string { return fmt.Sprintf("%s (%s)", e.Detail, e.Code) }

func refusalOf(got reply) error {
	detail := got.body.text("detail")
	for _, wrong := range member[[]object](got.body, "errors") {
		detail += "; " + wrong.text("pointer") + wrong.text("header") + " " + wrong.text("detail")
	}
	if detail == "" {
		detail = got.body.text("title")
	}
	return &Refusal{Status: got.status, Code: got.code(), Detail: detail}
}

// submission is one file on its way.
type submission struct {
	up    *upstream
	who   caller
	trust *Trust
	file  *sitefile.File
	Submitted
}

// Submit verifies a request and borrows its seats, or verifies a settlement and returns them. It retries
// until ctx ends, which must have a deadline, and can be repeated. With an error it also returns what
// has succeeded.
func (s Submitter) Submit(ctx context.Context, text []byte) (Submitted, error) {
	file, err := sitefile.Open(text)
	if err != nil {
		return Submitted{}, err
	}
	sub := &submission{
		up: newUpstream(s.Server, s.Transport, file.PublicKey), file: file,
		who: caller{key: s.APIKey, hostname: s.Hostname, fingerprint: sitefile.Fingerprint(file.PublicKey)},
	}
	keys := persist(ctx, func() reply { return sub.up.do(ctx, http.MethodGet, pathJWKS, http.Header{}, nil, serverPatience) })
	if !keys.ok() {
		return Submitted{}, refusalOf(keys)
	}
	if sub.trust, err = NewTrust(s.Server, encode(keys.body)); err != nil {
		return Submitted{}, err
	}
	if file.Kind == sitefile.KindSettlement {
		err = sub.settle(ctx)
		return sub.Submitted, err
	}
	err = sub.allot(ctx)
	answer := allotmentFile{Notices: map[string]Notice{}}
	for _, a := range sub.Allotments {
		answer.Tokens = append(answer.Tokens, a.Token)
		if a.Notice != (Notice{}) {
			answer.Notices[a.ID] = a.Notice
		}
	}
	if answer.Tokens != nil {
		sub.File = indented(answer)
	}
	return sub.Submitted, err
}

// persist repeats a request while the server is away, until ctx ends.
func persist(ctx context.Context, send func() reply) reply {
	got := send()
	for got.body.flag("retryable") {
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return got
		}
		got = send()
	}
	return got
}

func (s *submission) send(ctx context.Context, kind, key string, fields map[string]any) reply {
	op := &operation{kind: kind, key: key, fields: objectOf(fields)}
	return persist(ctx, func() reply { return s.up.alone(ctx, s.who, op) })
}

// verified returns the allotments of tokens. Only the agent that they are bound to has a say about them.
func (s *submission) verified(tokens []string) (all []*Allotment, err error) {
	for _, token := range tokens {
		a, err := s.trust.allotment(token, s.file.PublicKey)
		if err != nil {
			return nil, err
		}
		all = append(all, a)
	}
	return all, nil
}

// ranOut reports whether a refusal means that an allotment has reached its end. A lease that is not found
// before that is another key's.
func ranOut(a *Allotment, got reply) bool {
	return got.code() == core.LeaseExpired || (got.expired() && time.Now().After(a.EndsAt))
}

func (s *submission) settle(ctx context.Context) error {
	var settlement Settlement
	if err := json.Unmarshal(s.file.Content, &settlement); err != nil {
		return fmt.Errorf("the settlement: %w", err)
	}
	given, err := s.verified(settlement.Tokens)
	if err != nil {
		return err
	}
	if time.Now().Before(settlement.FreeAt) {
		return fmt.Errorf("applications at the site may use the seats until %s: submit the settlement then", settlement.FreeAt.Format(time.RFC3339))
	}
	s.Settlement = &settlement
	for _, a := range given {
		if got := s.giveBack(ctx, a); got.ok() || ranOut(a, got) {
			s.Allotments = append(s.Allotments, a)
		} else {
			err = errors.Join(err, fmt.Errorf("returning %s: %w", a.ID, refusalOf(got)))
		}
	}
	return err
}

// giveBack returns a settled allotment. The settlement, which can be large, goes along only if the lease is another key's.
func (s *submission) giveBack(ctx context.Context, a *Allotment) reply {
	got := s.send(ctx, opReturn, "", map[string]any{"lease_id": a.ID})
	if got.code() != core.LeaseNotFound {
		return got
	}
	// Also if it seems to have run out: this machine's clock may be ahead of the server's.
	signed := s.send(ctx, opReturn, "", map[string]any{"lease_id": a.ID, "settlement": s.file})
	if !signed.ok() && ranOut(a, got) {
		return got
	}
	return signed
}
