package workstation

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// EnvironmentHelp ends the help of the commands that connect to a license server.
const EnvironmentHelp = `
Set LICENSE_SERVER_URL to the tenant's URL and LICENSE_API_KEY to an API key, or
LICENSE_CONFIG_FILE to the JSON file that has both. That file is read again when its key
has been rotated. Its default is cloudlicenses/license.json in your configuration folder,
in /etc or in %ProgramData%.

If the server's certificate was issued by the cluster's own CA, also set --ca-file. If the
API key requires a client certificate, set LICENSE_CLIENT_CERT and LICENSE_CLIENT_KEY to
its files (PEM).`

// workstation connects to a tenant's license server. It holds the flags that the commands share.
type workstation struct {
	caFile    string
	timeout   time.Duration
	endpoints []string
	hostname  string // empty: the machine's
	// holder means that this process lives as long as its leases, so that an agent may return them at its end.
	holder bool
}

func (w *workstation) addTo(cmd *cobra.Command) {
	cmd.Flags().StringVar(&w.caFile, "ca-file", "", "CA certificate of a cluster with its own CA: ca.crt from 'cert create-ca'")
	cmd.Flags().DurationVar(&w.timeout, "timeout", licenseclient.DefaultTimeout, "time limit for requests, including retries")
	cmd.Flags().StringSliceVar(&w.endpoints, "endpoint", nil, "URL of another node, tried when LICENSE_SERVER_URL doesn't answer; can be repeated")
}

// Settings returns the server's URL and the API key, from the environment or a file.
func Settings() (licenseclient.Options, error) {
	options, err := licenseclient.OptionsFromEnv()
	if err != nil {
		return options, cmdutil.Usagef("%s", misconfigured(err))
	}
	return options, nil
}

func misconfigured(err error) string {
	return strings.TrimPrefix(err.Error(), licenseclient.ErrConfig.Error()+": ")
}

// connect creates the client, and warns if its certificate expires soon. It sends nothing.
func (w *workstation) connect(stderr io.Writer) (*licenseclient.Client, error) {
	return w.connectAs(stderr, "")
}

// connectAs is connect with an application's fingerprint.
func (w *workstation) connectAs(stderr io.Writer, fingerprint string) (*licenseclient.Client, error) {
	settings, err := Settings()
	if err != nil {
		return nil, err
	}
	transport, err := cmdutil.NewHTTPTransport(w.caFile)
	if err != nil {
		return nil, err
	}
	if err := cmdutil.PresentCertificate(transport, settings.ClientCert, settings.ClientKey); err != nil {
		return nil, err
	}
	if warning := cmdutil.ClientCertWarning(); warning != "" {
		_, _ = fmt.Fprintln(stderr, "cloudlicenses:", warning)
	}
	name := "cloudlicenses/" // which agents don't watch
	if w.holder {
		name = "cloudlicenses-run/"
	}
	client, err := licenseclient.New(licenseclient.Options{
		ServerURL:   settings.ServerURL,
		APIKey:      settings.APIKey,
		ConfigFile:  settings.ConfigFile,
		HTTPClient:  &http.Client{Transport: transport},
		UserAgent:   name + cmdutil.Version,
		Timeout:     w.timeout,
		Endpoints:   w.endpoints,
		Hostname:    w.hostname,
		Fingerprint: fingerprint,
		ShortLived:  w.holder,
	})
	if err != nil {
		key := licenseclient.EnvAPIKey
		if settings.ConfigFile != "" {
			key = "the api_key in " + settings.ConfigFile
		}
		named := strings.NewReplacer("ServerURL", urlSetting(), "APIKey", key, "Endpoints", "--endpoint", "Hostname", "--hostname")
		return nil, cmdutil.Usagef("%s", named.Replace(misconfigured(err)))
	}
	return client, nil
}

// awaitsNewKey reports whether err refuses a key from a file, where somebody may be about to replace it.
func awaitsNewKey(err error) bool {
	if !errors.Is(err, licenseclient.ErrKeyExpired) && !errors.Is(err, licenseclient.ErrKeyRevoked) && !errors.Is(err, licenseclient.ErrUnauthenticated) {
		return false
	}
	settings, _ := Settings() // it names the file even while that is being written
	return settings.ConfigFile != ""
}

// urlSetting names where the server's URL comes from.
func urlSetting() string {
	if settings, err := Settings(); err == nil && os.Getenv(licenseclient.EnvServerURL) == "" {
		return "the url in " + cmp.Or(settings.ConfigFile, "the configuration file")
	}
	return licenseclient.EnvServerURL
}

// refusedOnWindows is WSAECONNREFUSED; Go's ECONNREFUSED is a number of its own there.
const refusedOnWindows = syscall.Errno(10061)

func connectionRefused(err error) bool {
	return errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, refusedOnWindows)
}

// explainServer explains errors that are caused by a wrong server URL, or by the network in between.
func explainServer(client *licenseclient.Client, err error) error {
	u, parseErr := url.Parse(client.ServerURL())
	var unknownCA x509.UnknownAuthorityError
	var proxy *licenseclient.ProxyError
	switch {
	case parseErr != nil:
		return err
	case errors.As(err, &proxy):
		return proxy
	case errors.As(err, &unknownCA):
		return fmt.Errorf("%s is %s, whose certificate was issued by an unknown CA%s: set --ca-file to the certificate of that CA, "+
			"which is the cluster's (ca.crt from 'cert create-ca') or that of a proxy that inspects TLS", urlSetting(), client.ServerURL(), issuerSeen(err))
	case connectionRefused(err):
		return fmt.Errorf("connection refused: nothing listens at %s, which is %s; is the server running there?", u.Host, urlSetting())
	case errors.Is(err, http.ErrSchemeMismatch):
		return fmt.Errorf("%s is %s, which speaks plain HTTP: use http://%s", urlSetting(), client.ServerURL(), u.Host)
	case !errors.Is(err, licenseclient.ErrNotFound):
		return err
	}
	return fmt.Errorf("%w; %s is %s: use %s://<tenant>.%s", err, urlSetting(), client.ServerURL(), u.Scheme, u.Host)
}

// issuerSeen names the last issuer in a chain that was not trusted, in brackets.
func issuerSeen(err error) string {
	refused, ok := errors.AsType[*tls.CertificateVerificationError](err)
	if !ok || len(refused.UnverifiedCertificates) == 0 {
		return ""
	}
	chain := refused.UnverifiedCertificates
	return fmt.Sprintf(" (%q)", chain[len(chain)-1].Issuer)
}
