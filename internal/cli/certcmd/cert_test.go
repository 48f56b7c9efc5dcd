package certcmd

import (
	"crypto/x509"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

// TestWhatCertificatesSay: for whom they are, for what, and for how long.
func TestWhatCertificatesSay(t *testing.T) {
	dir := t.TempDir()
	read := func(name string) *x509.Certificate {
		certs, err := pki.ReadCerts(filepath.Join(dir, name))
		require.NoError(t, err)
		require.WithinDuration(t, time.Now().Add(-5*time.Minute), certs[0].NotBefore, time.Minute)
		return certs[0]
	}
	lasts := func(days int, c *x509.Certificate) {
		t.Helper()
		require.WithinDuration(t, time.Now().Add(time.Duration(days)*24*time.Hour), c.NotAfter, time.Minute)
	}
	clitest.MustRun(t, "cert", "create-ca", "--cert-dir", dir, "--name", "Our CA", "--days", "10")
	ca := read(pki.CACertFile)
	lasts(10, ca)
	require.Equal(t, "Our CA", ca.Subject.CommonName)
	require.True(t, ca.IsCA && ca.MaxPathLenZero)
	require.Equal(t, x509.KeyUsageCertSign|x509.KeyUsageCRLSign, ca.KeyUsage)

	clitest.MustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n1", "--days", "5")
	node := read("n1/" + pki.NodeCertFile)
	lasts(5, node)
	require.Equal(t, "n1", node.Subject.CommonName)
	require.False(t, node.IsCA)
	require.Equal(t, x509.KeyUsageDigitalSignature, node.KeyUsage)
	require.Equal(t, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth}, node.ExtKeyUsage)

	clitest.MustRun(t, "cert", "create-client", "--cert-dir", dir, "--name", "ws-1", "--out", filepath.Join(dir, "clients"), "--days", "20",
		"--san", "ws-1.example.com,ann@example.com,10.0.0.1,spiffe://example.com/ci")
	client := read("clients/ws-1.crt")
	lasts(10, client) // no longer than the CA
	require.Equal(t, "ws-1", client.Subject.CommonName)
	require.Equal(t, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, client.ExtKeyUsage)
	require.Equal(t, "[ws-1.example.com] [ann@example.com] [10.0.0.1] [spiffe://example.com/ci]", fmt.Sprint(client.DNSNames, client.EmailAddresses, client.IPAddresses, client.URIs))
	require.NotEqual(t, client.SerialNumber, node.SerialNumber)

	// Without --cert-dir a client's certificate is of the cluster's CA, or else of the tenant's.
	t.Chdir(t.TempDir())
	clitest.MustRun(t, "cert", "create-client-ca", "--name", "Clients", "--days", "3")
	dir = defaultClientCADir
	lasts(3, read(pki.CACertFile))
	require.Contains(t, clitest.MustRun(t, "cert", "create-client", "--name", "ws-2", "--days", "2"), "Created client-ca/ws-2.crt and client-ca/ws-2.key.\n")
	lasts(2, read("ws-2.crt"))
	require.Regexp(t, "^1 .*no CA in certs", clitest.Said(t, "cert create-client --name ws-2 --cert-dir certs"))
	require.Equal(t, "Clients", read("ws-2.crt").Issuer.CommonName)
	require.Regexp(t, "(?s)^Created in certs:\n.*\nNext: cloudlicenses cert create-node --cert-dir certs ", clitest.MustRun(t, "cert", "create-ca", "--days", "36500"))
	require.Contains(t, clitest.MustRun(t, "cert", "create-client", "--name", "ws-2"), "certs/ws-2.crt")
}
