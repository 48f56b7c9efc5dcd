//go:build clients

package client

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestHosts installs each package of `make packages` into a program that has the oldest, and then the newest, of the
// dependencies that the package allows, and uses them itself. The program checks a seat out over TLS, and fails if that
// changes its global state. Each folder in testdata/hosts has the program, and a script that installs and runs it.
func TestHosts(t *testing.T) {
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	for _, language := range []string{"go", "python", "typescript", "java", "cpp", "rust"} {
		t.Run(language, func(t *testing.T) {
			t.Parallel()
			port, r := startDev(t)
			tenant := fmt.Sprintf("mercedes.localhost:%d", port)
			front, caFile := startTLSFront(t, tenant, port)
			ages := []string{"oldest", "newest"}
			switch language {
			case "go", "java":
				ages = []string{"installed"} // they depend only on the standard library
			case "rust":
				ages = []string{"newest"}
			}
			for _, age := range ages {
				t.Run(age, func(t *testing.T) {
					host := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "run.sh", age)
					host.Dir = t.TempDir()
					require.NoError(t, os.CopyFS(host.Dir, os.DirFS("testdata/hosts/"+language)))
					host.Env = append(os.Environ(), "ROOT="+root, "VERSION="+licenseclient.Version, "CA_FILE="+caFile,
						"LICENSE_SERVER_URL="+front, "LICENSE_API_KEY="+r.printed["API key"], "XDG_STATE_HOME="+host.Dir)
					printed, err := host.CombinedOutput()
					require.NoError(t, err, "%s", printed)
					require.Contains(t, string(printed), "Unchanged after lease-")
					t.Logf("%s", printed)

					observer := connect(t, licenseclient.Options{ServerURL: "http://" + tenant, APIKey: r.printed["API key"]})
					seats, _ := seatsInUse(t, observer)
					require.Zero(t, seats, "seats in use after the host has ended")
				})
			}
		})
	}
}

// startTLSFront serves a tenant of `dev` over TLS. It returns the URL, and a file with the certificate.
func startTLSFront(t *testing.T, tenant string, port int) (url, caFile string) {
	front := httptest.NewUnstartedServer(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme, r.Out.URL.Host, r.Out.Host = "http", fmt.Sprintf("127.0.0.1:%d", port), tenant
		},
		ModifyResponse: func(reply *http.Response) error {
			reply.Header.Del("X-Leader") // the nodes themselves have no TLS
			return nil
		},
	})
	ca := apitest.NewTestCA(t, "Hosts CA", nil, nil)
	front.TLS = &tls.Config{Certificates: []tls.Certificate{ca.Client("front", func(c *x509.Certificate) {
		c.IPAddresses, c.ExtKeyUsage = []net.IP{net.IPv4(127, 0, 0, 1)}, []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	})}}
	front.StartTLS()
	t.Cleanup(front.Close)
	caFile = filepath.Join(t.TempDir(), "ca.pem")
	save(t, caFile, ca.PEM())
	return front.URL, caFile
}
