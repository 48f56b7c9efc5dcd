//go:build system

package client

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/acmetest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/mailbox"
)

// recipe returns a block of the load balancer's page.
func recipe(t *testing.T, name string) string {
	t.Helper()
	page, err := os.ReadFile("../../docs/operators/set-up-a-load-balancer.md")
	require.NoError(t, err)
	found := regexp.MustCompile("(?s)<!-- recipe: " + name + " -->\n```\\w*\n(.*?)```").FindSubmatch(page)
	require.NotNil(t, found, "the page has no recipe %q", name)
	return string(found[1])
}

// balanced is a secured cluster with the page's settings, and the port of its balancer.
type balanced struct {
	*servers
	port   int
	folder string // what the recipes have in /etc
	box    *mailbox.Server
	roots  *x509.CertPool // of the certificates that clients see
}

// startBalanced starts the nodes. If TLS is passed through, they get their certificates from an ACME server that
// reaches them only through the balancer.
func startBalanced(t *testing.T, through bool) *balanced {
	b := &balanced{port: freePorts(t, 1), folder: t.TempDir()}
	var err error
	b.box, err = mailbox.Start()
	require.NoError(t, err)
	t.Cleanup(func() { b.box.Close() })
	run(t, nil, "cert", "create-ca", "--cert-dir", b.folder)
	for i := range nodes {
		run(t, nil, "cert", "create-node", "--cert-dir", b.folder, "--node-id", fmt.Sprintf("n%d", i+1), "--host", "127.0.0.1", "--domain", "example.test")
	}
	flags := []string{"--groups", "1", "--domain", "example.test", "--kek-file", b.folder + "/kek.key", "--smtp-addr", b.box.Addr(), "--smtp-tls", "optional"}
	settings := recipe(t, "nodes behind a proxy")
	if through {
		dns := acmetest.NewDNS(t, "example.test", "127.0.0.1")
		acme := acmetest.New(t, dns, b.port, 24*time.Hour)
		settings, b.roots = recipe(t, "nodes behind a relay"), acme.Roots
		flags = append(flags, "--dns-resolver", dns.Addr, "--acme-accept-terms", "--acme-email", "ops@example.test", "--acme-url", acme.URL, "--acme-ca-file", acme.CAFile)
	} else {
		var public tls.Certificate
		public, b.roots = apitest.SelfSigned(t, "*.example.test")
		key, err := x509.MarshalPKCS8PrivateKey(public.PrivateKey)
		require.NoError(t, err)
		b.write(t, "example.test.pem", apitest.PEMOf("CERTIFICATE", public.Certificate[0])+apitest.PEMOf("PRIVATE KEY", key))
		flags = append(flags, "--proxy-client-certs")
	}
	flags = append(flags, "--config", b.write(t, "server.yaml", strings.NewReplacer("example.com", "example.test", "10.0.0.9", "127.0.0.1").Replace(settings)))
	b.servers = startServers(t, func(i int) []string {
		return slices.Concat(flags, []string{"--cert-dir", fmt.Sprintf("%s/n%d", b.folder, i+1)})
	})
	return b
}

func (b *balanced) write(t *testing.T, name, text string) (path string) {
	path = filepath.Join(b.folder, name)
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (b *balanced) front() string { return "127.0.0.1:" + strconv.Itoa(b.port) }

// balance runs HAProxy or nginx with a recipe until the test ends. It changes only addresses, folders and the user.
func (b *balanced) balance(t *testing.T, name, recipe string) {
	tool := exec.Command("../../.ci/tool", name)
	tool.Stderr = os.Stderr
	found, err := tool.Output()
	require.NoError(t, err)
	program, stats := strings.TrimSpace(string(found)), filepath.Join(b.folder, "stats")
	temporary := ""
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "scgi", "uwsgi"} {
		temporary += kind + "_temp_path " + b.folder + "/temporary;"
	}
	listed := func(node int) string {
		if _, admin, _ := strings.Cut(b.address(node, 1), ":"); name == "haproxy" {
			return b.address(node, 0) + " port " + admin
		}
		return b.address(node, 0)
	}
	config := b.write(t, name+".conf", strings.NewReplacer(
		"10.0.0.1:443", listed(0), "10.0.0.2:443", listed(1), "10.0.0.3:443", listed(2),
		"bind :443", "bind "+b.front(), "listen 443", "listen "+b.front(), "example.com", "example.test",
		"/etc/"+name, b.folder, "/usr/lib/nginx", filepath.Dir(program)+"/root/usr/lib/nginx", "http {", "http {"+temporary,
		"user haproxy", "stats socket "+stats, "user www-data;", "daemon off; master_process off; pid "+b.folder+"/pid;",
	).Replace(recipe))
	cmd := exec.Command(program, map[string]string{"haproxy": "-f", "nginx": "-c"}[name], config)
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr = &output, &output
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_, _ = cmd.Process.Kill(), cmd.Wait()
		if t.Failed() {
			t.Logf("%s\n%s", name, output.Bytes())
		}
	})
	waitFor(t, 20*time.Second, name+" to listen, and its health checks to pass", func() bool {
		if name == "haproxy" {
			return healthyServers(stats) == nodes
		}
		conn, err := net.Dial("tcp", b.front())
		return err == nil && conn.Close() == nil
	})
}

// healthyServers asks HAProxy how many servers have passed their last check.
func healthyServers(socket string) int {
	conn, err := net.Dial("unix", socket)
	if err != nil {
		return 0
	}
	defer conn.Close()
	_, _ = io.WriteString(conn, "show stat\n")
	table, _ := io.ReadAll(conn) // if either fails, it counts none
	return bytes.Count(table, []byte("L7OK,200,"))
}
