// Package manage has the commands that administer a cluster, through its API or in the folder of a stopped node.
package manage

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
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
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
)

const (
	defaultAdminURL = "http://127.0.0.1:8081"
	adminDefault    = "(default: " + cmdutil.AdminURLEnv + " or " + defaultAdminURL + ")"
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
)

// operator is a client for the admin address, with the flags shared by all operators'
// commands.
type operator struct {
	mgmt.Client
	tokenFile string
	caFile    string
	output    cmdutil.OutputFormat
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
	cmd.Flags().StringVar(&o.URL, "admin", "", "URL of a node's admin address "+adminDefault)
	o.addCredentials(cmd)
}

// addCredentials adds the flags for the token and the CA.
func (o *operator) addCredentials(cmd *cobra.Command) {
	cmd.Flags().StringVar(&o.tokenFile, "admin-token-file", "", "file with the admin token (default: "+cmdutil.AdminTokenEnv+")")
	cmd.Flags().StringVar(&o.caFile, "ca-file", "", "CA certificate of a secured cluster: ca.crt from 'cert create-ca' (default: "+cmdutil.AdminCAEnv+")")
}

// connect reads the token and creates the client. It sends nothing.
func (o *operator) connect() error {
	from := "--admin"
	if o.URL == "" && os.Getenv(cmdutil.AdminURLEnv) != "" {
		o.URL, from = os.Getenv(cmdutil.AdminURLEnv), cmdutil.AdminURLEnv
	}
	o.URL = strings.TrimSuffix(cmp.Or(o.URL, defaultAdminURL), "/")
	u, err := url.Parse(o.URL)
	switch {
	case !strings.Contains(o.URL, "://"):
		return cmdutil.Usagef("%s %q: want a URL: https://%s, or http://%s if the cluster runs with --insecure", from, o.URL, o.URL, o.URL)
	case err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https"):
		return cmdutil.Usagef("%s %q: want a URL such as %s", from, o.URL, defaultAdminURL)
	}
	o.Token = os.Getenv(cmdutil.AdminTokenEnv)
	if o.tokenFile != "" {
		data, err := textfile.Read(o.tokenFile)
		if err != nil {
			return cmdutil.MissingFile("--admin-token-file", err)
		}
		o.Token = string(data)
	}
	o.Token = strings.TrimSpace(o.Token)
	if strings.ContainsFunc(o.Token, unicode.IsControl) {
		return cmdutil.Usagef("the admin token in %s has several lines or a control character: want the token alone", cmp.Or(o.tokenFile, cmdutil.AdminTokenEnv))
	}
	if o.Token == "" {
		return cmdutil.Usagef("no admin token: set %s or --admin-token-file (each node stores it in admin.token in its data folder)", cmdutil.AdminTokenEnv)
	}
	transport, err := cmdutil.NewHTTPTransport(cmp.Or(o.caFile, os.Getenv(cmdutil.AdminCAEnv)))
	if err != nil && o.caFile == "" {
		err = fmt.Errorf("%w (set by %s)", err, cmdutil.AdminCAEnv)
	}
	if err != nil {
		return err
	}
	o.Client = adminClient(o.URL, o.Token, transport)
	return nil
}

// adminClient returns a client that reads from the leader, so that operators see the effects of their previous
// commands. Its refusals are of type *refusal.
func adminClient(url, token string, transport http.RoundTripper) mgmt.Client {
	return mgmt.Client{URL: url, Token: token, HTTP: &http.Client{Transport: transport}, Consistency: mgmt.Linearizable, Intercept: awaitLeader}
}

// local returns a client that reads from the node's own replicas.
func (o *operator) local() mgmt.Client {
	c := o.Client
	c.Consistency = ""
	return c
}

// once returns a client that does not wait for a leader.
func (o *operator) once() mgmt.Client {
	c := o.Client
	c.Intercept = attempt
	return c
}

// awaitLeader retries a request for a while if there is no leader. This is safe, since a repeated request changes
// nothing.
func awaitLeader(ctx context.Context, c mgmt.Client, request mgmt.Request) error {
	ctx, cancel := context.WithTimeout(ctx, operatorTimeout)
	defer cancel()
	giveUp := time.Now().Add(operatorPatience)
	pause := time.NewTicker(retryPause)
	defer pause.Stop()
	for {
		err := attempt(ctx, c, request)
		var r *refusal
		if !errors.As(err, &r) || r.Status != http.StatusServiceUnavailable {
			return err
		}
		if time.Now().After(giveUp) {
			return readinessOf(ctx, c).explain(err)
		}
		select {
		case <-ctx.Done():
			return err
		case <-pause.C:
		}
	}
}

// unlessUnready is awaitLeader, but says at once why a node that isn't ready can't answer.
func unlessUnready(ctx context.Context, c mgmt.Client, request mgmt.Request) error {
	err := attempt(ctx, c, request)
	var r *refusal
	if !errors.As(err, &r) || r.Status != http.StatusServiceUnavailable {
		return err
	}
	if ready := readinessOf(ctx, c); ready != nil && len(ready.Reasons) > 0 {
		return ready.explain(err)
	}
	return awaitLeader(ctx, c, request)
}

// attempt sends a request once.
func attempt(ctx context.Context, c mgmt.Client, request mgmt.Request) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go watch(ctx, c, cancel)
	return explain(c.URL, c.Send(ctx, request))
}

// errNodeHangs ends a call to a node that accepts connections but answers nothing, as a frozen process does.
var errNodeHangs = errors.New("the node does not answer")

// watch cancels a call whose node hangs. A timeout couldn't tell that from a call that has much to do.
func watch(ctx context.Context, c mgmt.Client, cancel context.CancelCauseFunc) {
	for hangs := false; !hangs; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(probeInterval):
		}
		probe, end := context.WithTimeout(ctx, probeTimeout)
		_ = c.Send(probe, mgmt.Request{Method: http.MethodGet, Path: "/healthz"}) // any answer will do
		hangs = ctx.Err() == nil && probe.Err() != nil
		end()
	}
	cancel(errNodeHangs)
}

// explain adds advice to the error of a request to an admin address.
func explain(address string, err error) error {
	_, host, _ := strings.Cut(address, "://")
	r := refusalOf(err)
	switch {
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return fmt.Errorf("admin address %s: its certificate was issued by an unknown CA: set the cluster's CA with --ca-file certs/ca.crt", address)
	case errors.Is(err, http.ErrSchemeMismatch):
		return fmt.Errorf("admin address %s speaks plain HTTP: use http://%s", address, host)
	case errors.Is(err, mgmt.ErrReply):
		return fmt.Errorf("reply of %s: %w", address, err)
	case errors.As(err, new(*url.Error)):
		return fmt.Errorf("admin address %s: %w (is the node running, and is this its admin address?)", address, err)
	case r == nil:
		return err
	case strings.Contains(r.Foreign, "HTTP request to an HTTPS server"):
		return fmt.Errorf("admin address %s speaks TLS: use https://%s", address, host)
	case r.Status == http.StatusNotFound && (r.Code == "" || r.Layer == string(core.LayerHost)):
		return fmt.Errorf("admin address %s: %w (is this its admin address, and not its public one?)", address, r)
	}
	return r
}

// refusal is a refused request, in the words of the command line.
type refusal mgmt.Refusal

// refusalOf returns the refusal that a client's error is, or nil.
func refusalOf(err error) *refusal {
	r, _ := errors.AsType[*mgmt.Refusal](err)
	return (*refusal)(r)
}

func (r *refusal) is(code core.Code) bool { return r.Code == string(code) }

// Error says what was refused and, for an invalid token, what to do.
func (r *refusal) Error() string {
	var msg strings.Builder
	msg.WriteString(cmp.Or(r.Detail, r.Title, strings.TrimSpace(r.Foreign[:min(len(r.Foreign), 200)]), http.StatusText(int(r.Status)), "refused"))
	between := ": "
	for _, e := range r.Errors {
		name := strings.TrimPrefix(e.Pointer, "/")
		if r.Detail == name+": "+e.Detail {
			continue // already in the detail
		}
		msg.WriteString(between + strings.TrimSpace(name+" "+e.Detail))
		between = ", "
	}
	if r.Code != "" {
		fmt.Fprintf(&msg, " (%d %s)", r.Status, r.Code)
	} else {
		fmt.Fprintf(&msg, " (%d)", r.Status)
	}
	switch {
	case !r.is(core.Unauthenticated):
	case len(r.Errors) > 0 && r.Errors[0].Pointer == "/totp":
		msg.WriteString("; see 'cluster token login --help'")
	default:
		msg.WriteString("; is " + cmdutil.AdminTokenEnv + " this cluster's admin token?")
	}
	return msg.String()
}
