// Package manage has the commands that administer a cluster, through its API or in the folder of a stopped node.
package manage

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/files/textfile"
)

const (
	defaultAdminURL = "http://127.0.0.1:8081"
	// operatorTimeout bounds a call to the admin address. Creating a million licenses takes
	// longest.
	operatorTimeout = 15 * time.Minute
	// operatorPatience is how long a call is retried while there is no leader.
	operatorPatience = 15 * time.Second
	// retryPause is the pause between attempts.
	retryPause = 200 * time.Millisecond
	// A node that takes long over a call is probed every probeInterval, and hangs if a probe is not
	// answered within probeTimeout.
	probeInterval, probeTimeout = 3 * time.Second, 10 * time.Second
	// maxAdminReply bounds the size of a response.
	maxAdminReply = 64 << 20
)

// operator is a client for the admin address, with the flags shared by all operators'
// commands.
type operator struct {
	url       string
	tokenFile string
	caFile    string
	output    cmdutil.OutputFormat

	token string
	http  *http.Client
}

const operatorEnvironment = `
The admin token is read from --admin-token-file or CLOUDLICENSES_ADMIN_TOKEN. By
default, each node stores it in admin.token in its data folder.`

// addTo adds the shared flags to a command.
func (o *operator) addTo(cmd *cobra.Command) {
	o.addConnection(cmd)
	o.output.AddTo(cmd.Flags())
}

// addConnection adds the flags that say how to reach the cluster.
func (o *operator) addConnection(cmd *cobra.Command) {
	cmd.Flags().StringVar(&o.url, "admin", "", "URL of a node's admin address (default: "+cmdutil.AdminURLEnv+" or "+defaultAdminURL+")")
	cmd.Flags().StringVar(&o.tokenFile, "admin-token-file", "", "file with the admin token (default: "+cmdutil.AdminTokenEnv+")")
	cmd.Flags().StringVar(&o.caFile, "ca-file", "", "CA certificate of a secured cluster: ca.crt from 'cert create-ca'")
}

// connect reads the token and creates the client. It sends nothing.
func (o *operator) connect() error {
	from := "--admin"
	if o.url == "" && os.Getenv(cmdutil.AdminURLEnv) != "" {
		o.url, from = os.Getenv(cmdutil.AdminURLEnv), cmdutil.AdminURLEnv
	}
	o.url = strings.TrimSuffix(cmp.Or(o.url, defaultAdminURL), "/")
	u, err := url.Parse(o.url)
	switch {
	case !strings.Contains(o.url, "://"):
		return cmdutil.Usagef("%s %q: want a URL: https://%s, or http://%s if the cluster runs with --insecure", from, o.url, o.url, o.url)
	case err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https"):
		return cmdutil.Usagef("%s %q: want a URL such as %s", from, o.url, defaultAdminURL)
	}
	o.token = os.Getenv(cmdutil.AdminTokenEnv)
	if o.tokenFile != "" {
		data, err := textfile.Read(o.tokenFile)
		if err != nil {
			return cmdutil.MissingFile("--admin-token-file", err)
		}
		o.token = string(data)
	}
	o.token = strings.TrimSpace(o.token)
	if strings.ContainsFunc(o.token, unicode.IsControl) {
		return cmdutil.Usagef("the admin token in %s has several lines or a control character: want the token alone", cmp.Or(o.tokenFile, cmdutil.AdminTokenEnv))
	}
	if o.token == "" {
		return cmdutil.Usagef("no admin token: set %s or --admin-token-file (each node stores it in admin.token in its data folder)", cmdutil.AdminTokenEnv)
	}
	transport, err := cmdutil.NewHTTPTransport(o.caFile)
	if err != nil {
		return err
	}
	o.http = &http.Client{Transport: transport}
	return nil
}

// call sends a request with a JSON body (nil: none) and decodes the reply into out (nil:
// ignored). A refusal is returned as a *refusal. If there is no leader, call retries for a
// while; this is safe, since a repeated request changes nothing.
func (o *operator) call(ctx context.Context, method, path string, body, out any) error {
	ctx, cancel := context.WithTimeout(ctx, operatorTimeout)
	defer cancel()
	var payload []byte
	if body != nil {
		var err error
		if payload, err = json.Marshal(body); err != nil {
			return err
		}
	}
	giveUp := time.Now().Add(operatorPatience)
	pause := time.NewTicker(retryPause)
	defer pause.Stop()
	for {
		err := o.try(ctx, method, path, payload, out)
		var r *refusal
		if !errors.As(err, &r) || r.Status != http.StatusServiceUnavailable || time.Now().After(giveUp) {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-pause.C:
		}
	}
}

// try is one attempt of call.
func (o *operator) try(ctx context.Context, method, path string, payload []byte, out any) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go o.watch(ctx, cancel)
	resp, err := o.send(ctx, method, path, payload)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	data, err := io.ReadAll(io.LimitReader(resp.Body, maxAdminReply))
	if err != nil {
		return fmt.Errorf("reply of %s: %w", o.url, err)
	}
	if out == nil {
		return nil
	}
	if err := json.Unmarshal(data, out); err != nil {
		return fmt.Errorf("reply of %s: %w", o.url, err)
	}
	return nil
}

// errNodeHangs ends a call to a node that accepts connections but answers nothing, as a frozen process does.
var errNodeHangs = errors.New("the node does not answer")

// watch cancels a call whose node hangs. A timeout couldn't tell that from a call that has much to do.
func (o *operator) watch(ctx context.Context, cancel context.CancelCauseFunc) {
	for hangs := false; !hangs; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(probeInterval):
		}
		probe, end := context.WithTimeout(ctx, probeTimeout)
		if resp, err := o.send(probe, http.MethodGet, "/healthz", nil); err == nil {
			_ = resp.Body.Close()
		}
		hangs = ctx.Err() == nil && probe.Err() != nil
		end()
	}
	cancel(errNodeHangs)
}

// send sends a request once, and returns the response unless it is a refusal.
func (o *operator) send(ctx context.Context, method, path string, payload []byte) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, o.url+path, bytes.NewReader(payload))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Authorization", "Bearer "+o.token)
	if len(payload) > 0 {
		req.Header.Set("Content-Type", "application/json")
	}
	resp, err := o.http.Do(req)
	var unknownCA x509.UnknownAuthorityError
	if errors.As(err, &unknownCA) {
		return nil, fmt.Errorf("admin address %s: its certificate was issued by an unknown CA: set the cluster's CA with --ca-file certs/ca.crt", o.url)
	}
	if errors.Is(err, http.ErrSchemeMismatch) {
		return nil, fmt.Errorf("admin address %s speaks plain HTTP: use http://%s", o.url, req.URL.Host)
	}
	if err != nil {
		return nil, fmt.Errorf("admin address %s: %w (is the node running, and is this its admin address?)", o.url, err)
	}
	if resp.StatusCode < http.StatusBadRequest {
		return resp, nil
	}
	defer func() { _ = resp.Body.Close() }()
	data, err := io.ReadAll(io.LimitReader(resp.Body, maxAdminReply))
	if err != nil {
		return nil, fmt.Errorf("reply of %s: %w", o.url, err)
	}
	return nil, o.explain(newRefusal(resp.StatusCode, data), req.URL.Host)
}

// explain adds advice if the URL does not seem to be an admin address.
func (o *operator) explain(r *refusal, host string) error {
	switch {
	case r.Code == "" && strings.Contains(r.Detail, "HTTP request to an HTTPS server"):
		return fmt.Errorf("admin address %s speaks TLS: use https://%s", o.url, host)
	case r.Status == http.StatusNotFound && (r.Code == "" || r.Layer == core.LayerHost):
		return fmt.Errorf("admin address %s: %w (is this its admin address, and not its public one?)", o.url, r)
	}
	return r
}

// refusal is a refused request (RFC 9457).
type refusal struct {
	Status int        `json:"status"`
	Code   core.Code  `json:"code"`
	Title  string     `json:"title"`
	Detail string     `json:"detail"`
	Layer  core.Layer `json:"layer"`
	// Errors lists the invalid fields.
	Errors []struct {
		Pointer string `json:"pointer"`
		Detail  string `json:"detail"`
	} `json:"errors"`
}

func newRefusal(status int, body []byte) *refusal {
	r := &refusal{}
	if err := json.Unmarshal(body, r); err != nil || r.Code == "" {
		r.Title = cmp.Or(http.StatusText(status), "refused")
		r.Detail = strings.TrimSpace(string(body[:min(len(body), 200)]))
	}
	r.Status = status
	return r
}

// Error says what was refused and, for an invalid token, what to do.
func (r *refusal) Error() string {
	msg := cmp.Or(r.Detail, r.Title)
	between := ": "
	for _, e := range r.Errors {
		name := strings.TrimPrefix(e.Pointer, "/")
		if r.Detail == name+": "+e.Detail {
			continue // already in the detail
		}
		msg += between + strings.TrimSpace(name+" "+e.Detail)
		between = ", "
	}
	if r.Code != "" {
		msg += fmt.Sprintf(" (%d %s)", r.Status, r.Code)
	} else {
		msg += fmt.Sprintf(" (%d)", r.Status)
	}
	switch {
	case r.Code != core.Unauthenticated:
	case len(r.Errors) > 0 && r.Errors[0].Pointer == "/totp":
		msg += "; see 'cluster token login --help'"
	default:
		msg += "; is " + cmdutil.AdminTokenEnv + " this cluster's admin token?"
	}
	return msg
}

// page is one page of a list.
type page[T any] struct {
	Items      []T     `json:"items"`
	NextCursor *string `json:"next_cursor"`
}

// listAll fetches all pages of a list. It reads from the leader, so that operators see the
// effects of their previous commands.
func listAll[T any](ctx context.Context, o *operator, path string) ([]T, error) {
	all := []T{}
	cursor := ""
	for {
		query := url.Values{"limit": {"100"}, "cursor": {cursor}, "consistency": {"linearizable"}}
		var p page[T]
		mark := "?"
		if strings.Contains(path, mark) {
			mark = "&"
		}
		if err := o.call(ctx, http.MethodGet, path+mark+query.Encode(), nil, &p); err != nil {
			return nil, err
		}
		all = append(all, p.Items...)
		if p.NextCursor == nil || *p.NextCursor == "" {
			return all, nil
		}
		cursor = *p.NextCursor
	}
}
