package manage

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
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
	url   string
	token string
	// credentials names the variables to check when the server does not know the caller.
	credentials string
	http        *http.Client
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
	return &publicAPI{url: u.String(), http: &http.Client{Transport: transport, CheckRedirect: stay}}, nil
}

// call sends a JSON body (nil: none) and decodes the reply into out (nil: ignored). It waits for a
// busy cluster, which is safe since an import's requests can all be repeated.
func (a *publicAPI) call(ctx context.Context, method, path string, body, out any) error {
	ctx, cancel := context.WithTimeout(ctx, importTimeout)
	defer cancel()
	var payload []byte
	if body != nil {
		var err error
		if payload, err = json.Marshal(body); err != nil {
			return err
		}
	}
	for {
		status, retryAfter, data, err := a.send(ctx, method, path, payload)
		switch {
		case err != nil:
			return cmdutil.CodedError{Err: err, Code: cmdutil.ExitNoServer}
		case status >= http.StatusMultipleChoices:
		case out == nil:
			return nil
		case json.Unmarshal(data, out) != nil:
			return fmt.Errorf("%s does not answer as cloudlicenses does", a.url)
		default:
			return nil
		}
		r := newRefusal(status, data)
		if r.Status != http.StatusServiceUnavailable && r.Code != core.RateLimited {
			return a.explain(r)
		}
		select {
		case <-ctx.Done():
			return a.explain(r)
		case <-time.After(max(retryAfter, retryPause)):
		}
	}
}

func (a *publicAPI) send(ctx context.Context, method, path string, payload []byte) (status int, retryAfter time.Duration, data []byte, err error) {
	req, err := http.NewRequestWithContext(ctx, method, a.url+path, bytes.NewReader(payload))
	if err != nil {
		return 0, 0, nil, err
	}
	if a.token != "" {
		req.Header.Set("Authorization", "Bearer "+a.token)
	}
	if payload != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	resp, err := a.http.Do(req)
	if err != nil {
		return 0, 0, nil, err
	}
	defer resp.Body.Close()
	seconds, _ := strconv.Atoi(resp.Header.Get("Retry-After")) // none is 0
	data, err = io.ReadAll(io.LimitReader(resp.Body, maxAdminReply))
	return resp.StatusCode, time.Duration(seconds) * time.Second, data, err
}

// explain replaces a refusal's advice, which is for operators.
func (a *publicAPI) explain(r *refusal) error {
	switch {
	case r.Code == core.Unauthenticated && len(r.Errors) > 0 && r.Errors[0].Pointer == "/totp":
		return cmdutil.CodedError{Err: fmt.Errorf("%s: the user has a second factor: log in by POST /api/v1/login, and set %s to the token", a.url, sessionEnv), Code: cmdutil.ExitForbidden}
	case r.Code == core.Unauthenticated:
		return cmdutil.CodedError{Err: fmt.Errorf("%s: %s; check %s", a.url, cmp.Or(r.Detail, r.Title), a.credentials), Code: cmdutil.ExitForbidden}
	case r.Status == http.StatusForbidden:
		return cmdutil.CodedError{Err: fmt.Errorf("%s: %w", a.url, r), Code: cmdutil.ExitForbidden}
	}
	return fmt.Errorf("%s: %w", a.url, r)
}

// listPublic fetches all pages of a list from the leader.
func listPublic[T any](ctx context.Context, a *publicAPI, path string, query url.Values) (all []T, err error) {
	query.Set("limit", strconv.Itoa(core.MaxListLimit))
	query.Set("consistency", "linearizable")
	for {
		var p page[T]
		if err := a.call(ctx, http.MethodGet, path+"?"+query.Encode(), nil, &p); err != nil {
			return nil, err
		}
		if all = append(all, p.Items...); p.NextCursor == nil || *p.NextCursor == "" {
			return all, nil
		}
		query.Set("cursor", *p.NextCursor)
	}
}

// connectVendor returns a client with the vendor's key, or nil if there is none.
func connectVendor(caFile string) (*publicAPI, error) {
	key := strings.TrimSpace(os.Getenv(vendorKeyEnv))
	if key == "" {
		return nil, nil
	}
	a, err := newPublicAPI(vendorURLEnv, caFile)
	if err == nil {
		a.token, a.credentials = key, vendorKeyEnv
	}
	return a, err
}

// connectTenant returns a client in a session of a tenant's user, or nil if there are no credentials.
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
	if a.token, a.credentials = token, sessionEnv; token != "" {
		return a, logOut, nil
	}
	a.credentials = emailEnv + " and " + passwordEnv
	var session struct {
		Token string `json:"token"`
	}
	if err := a.call(ctx, http.MethodPost, "/api/v1/login", map[string]string{"email": email, "password": password}, &session); err != nil {
		return nil, logOut, err
	}
	a.token = session.Token
	return a, func() { _ = a.call(ctx, http.MethodPost, "/api/v1/logout", nil, nil) }, nil // or it expires
}
