package manage

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

// The credentials of an import. Those of a user have the names that the Terraform provider reads.
const (
	vendorURLEnv = "CLOUDLICENSES_VENDOR_URL"
	vendorKeyEnv = "CLOUDLICENSES_VENDOR_KEY"
	emailEnv     = "CLOUDLICENSES_EMAIL"
	passwordEnv  = "CLOUDLICENSES_PASSWORD"
	sessionEnv   = "CLOUDLICENSES_TOKEN"
)

// importTimeout bounds a request of an import with its retries.
const importTimeout = 90 * time.Second

// publicAPI is a client for a tenant's host or the vendors'.
type publicAPI struct {
	mgmt.Client
	// credentials names the variables to check when the server does not know the caller.
	credentials string
}

// newPublicAPI returns a client for the URL in a variable. It sends nothing.
func newPublicAPI(variable, caFile string) (*publicAPI, error) {
	u, err := url.Parse(strings.TrimSuffix(os.Getenv(variable), "/"))
	if err != nil || u.Host == "" || u.User != nil || u.Scheme != "http" && u.Scheme != "https" {
		return nil, cmdutil.Usagef("%s: want a URL such as https://<tenant>.<domain> for a tenant, or https://vendors.<domain> for a vendor", variable)
	}
	transport, err := cmdutil.NewHTTPTransport(caFile)
	if err != nil {
		return nil, err
	}
	// Not every resolver knows that names under localhost are this machine (RFC 6761).
	if strings.HasSuffix(u.Hostname(), ".localhost") {
		dial := transport.DialContext
		transport.Proxy = nil
		transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
			_, port, _ := net.SplitHostPort(address)
			return dial(ctx, network, net.JoinHostPort("localhost", port))
		}
	}
	// A redirect would carry a password elsewhere.
	stay := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	a := &publicAPI{}
	a.Client = mgmt.Client{URL: u.String(), HTTP: &http.Client{Transport: transport, CheckRedirect: stay}, Consistency: mgmt.Linearizable, Intercept: a.retry}
	return a, nil
}

// retry waits for a busy cluster, which is safe since an import's requests can all be repeated.
func (a *publicAPI) retry(ctx context.Context, c mgmt.Client, request mgmt.Request) error {
	ctx, cancel := context.WithTimeout(ctx, importTimeout)
	defer cancel()
	for {
		err := c.Send(ctx, request)
		r := refusalOf(err)
		switch {
		case err == nil:
			return nil
		case errors.Is(err, mgmt.ErrReply):
			return fmt.Errorf("%s does not answer as cloudlicenses does", a.URL)
		case r == nil:
			return cmdutil.CodedError{Err: err, Code: cmdutil.ExitNoServer}
		case r.Status != http.StatusServiceUnavailable && !r.is(core.RateLimited):
			return a.explain(r)
		}
		select {
		case <-ctx.Done():
			return a.explain(r)
		case <-time.After(max(r.RetryAfter, retryPause)):
		}
	}
}

// explain replaces a refusal's advice, which is for operators.
func (a *publicAPI) explain(r *refusal) error {
	switch {
	case r.is(core.Unauthenticated) && len(r.Errors) > 0 && r.Errors[0].Pointer == "/totp":
		return cmdutil.CodedError{Err: fmt.Errorf("%s: the user has a second factor: set %s to the token of a service account, or of a session from POST /api/v1/login", a.URL, sessionEnv), Code: cmdutil.ExitForbidden}
	case r.is(core.Unauthenticated), r.is(core.KeyExpired):
		return cmdutil.CodedError{Err: fmt.Errorf("%s: %s; check %s", a.URL, cmp.Or(r.Detail, r.Title), a.credentials), Code: cmdutil.ExitForbidden}
	case len(r.Errors) > 0 && r.Errors[0].Pointer == "/product/version":
		return fmt.Errorf("%s: takes no decimal ranges of versions until its upgrade is finished: %w", a.URL, r)
	case r.Status == http.StatusForbidden:
		return cmdutil.CodedError{Err: fmt.Errorf("%s: %w", a.URL, r), Code: cmdutil.ExitForbidden}
	}
	return fmt.Errorf("%s: %w", a.URL, r)
}

// recode converts between a type of a plan and the API's, which have the same members in JSON.
func recode[T any](from any) (to T, err error) {
	text, err := json.Marshal(from)
	if err == nil {
		err = json.Unmarshal(text, &to)
	}
	return to, err
}

// connectVendor returns a client with the vendor's key, or nil if there is none.
func connectVendor(caFile string) (*publicAPI, error) {
	key := strings.TrimSpace(os.Getenv(vendorKeyEnv))
	if key == "" {
		return nil, nil
	}
	a, err := newPublicAPI(vendorURLEnv, caFile)
	if err == nil {
		a.Token, a.credentials = key, vendorKeyEnv
	}
	return a, err
}

// connectTenant returns a client of a tenant's service account or user, or nil if there are no credentials.
// logOut ends the session, unless it is the caller's own.
func connectTenant(ctx context.Context, caFile string) (a *publicAPI, logOut func(), err error) {
	token, email, password := strings.TrimSpace(os.Getenv(sessionEnv)), os.Getenv(emailEnv), os.Getenv(passwordEnv)
	logOut = func() {}
	switch {
	case token == "" && email == "" && password == "":
		return nil, logOut, nil
	case token == "" && (email == "" || password == ""):
		return nil, logOut, cmdutil.Usagef("set both %s and %s", emailEnv, passwordEnv)
	}
	if a, err = newPublicAPI(licenseclient.EnvServerURL, caFile); err != nil {
		return nil, logOut, err
	}
	if a.Token, a.credentials = token, sessionEnv; token != "" {
		return a, logOut, nil
	}
	a.credentials = emailEnv + " and " + passwordEnv
	session, err := a.Login(ctx, mgmt.Login{Email: email, Password: password})
	if err != nil {
		return nil, logOut, err
	}
	a.Token = session.Token
	return a, func() { _ = a.Logout(ctx) }, nil // or it expires
}
