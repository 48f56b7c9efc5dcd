package client

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// session is the login that all requests of a run share.
type session struct {
	sync.Mutex
	token string
	// refusal is kept because five wrong passwords lock the user out, and Terraform works on
	// ten resources at a time.
	refusal error
}

// sendAuthorized makes one attempt, and another after a new login if the session has ended or is
// too old for the request, as it is for changes of owners after ten minutes.
func (c *Client) sendAuthorized(ctx context.Context, r mgmt.Request) error {
	if !c.LogsIn() {
		return c.as(c.config.APIKey+c.config.Token).Do(ctx, r)
	}
	token, err := c.logIn(ctx, "")
	if err != nil {
		return err
	}
	if err = c.as(token).Do(ctx, r); Refused(err, "unauthenticated") == nil {
		return err
	}
	if token, err = c.logIn(ctx, token); err != nil {
		return err
	}
	return c.as(token).Do(ctx, r)
}

// logIn returns the token of a session other than stale.
func (c *Client) logIn(ctx context.Context, stale string) (string, error) {
	s := &c.session
	s.Lock()
	defer s.Unlock()
	if s.token != stale || s.refusal != nil {
		return s.token, s.refusal
	}
	reply, err := c.as("").Login(ctx, mgmt.Login{Email: c.config.Email, Password: c.config.Password, VendorID: c.config.VendorID})
	if err == nil {
		s.token = reply.Token
		return s.token, nil
	}
	if c.passing(err) {
		return "", fmt.Errorf("log in as %s: %w", c.config.Email, err)
	}
	// Not wrapped: a login's not_found must not pass for that of the object asked for.
	s.refusal = fmt.Errorf("log in as %s: %s", c.config.Email, err.Error())
	return "", s.refusal
}

// Close ends the session that the client has opened: a user has at most 20, and each further
// one ends the oldest.
func (c *Client) Close() {
	c.session.Lock()
	defer c.session.Unlock()
	if c.session.token == "" {
		return
	}
	// Terraform kills a plugin two seconds after asking it to end.
	ctx, cancel := context.WithTimeout(context.Background(), 1500*time.Millisecond)
	defer cancel()
	// If this fails, the session ends by being idle.
	_ = c.as(c.session.token).Logout(ctx)
	c.session.token = ""
}
