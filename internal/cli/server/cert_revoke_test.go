package server

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

func certAt(t *testing.T, path ...string) *x509.Certificate {
	t.Helper()
	certs, err := pki.ReadCerts(filepath.Join(path...))
	require.NoError(t, err)
	return certs[0]
}

// TestEveryCertificateOfANodeIsRevoked: also those before a renewal, and those that an earlier release has not listed.
func TestEveryCertificateOfANodeIsRevoked(t *testing.T) {
	dir, elsewhere := clitest.NewCerts(t), t.TempDir()
	list := filepath.Join(dir, pki.CRLFile)
	require.NoError(t, os.Remove(filepath.Join(dir, pki.NodesFile)))
	issued := []*x509.Certificate{certAt(t, dir, "n1", pki.NodeCertFile)}
	for _, out := range []string{filepath.Join(dir, "n1"), elsewhere} {
		clitest.MustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n1", "--out", out)
		issued = append(issued, certAt(t, out, pki.NodeCertFile))
	}
	issued = append(issued, certAt(t, dir, "n2", pki.NodeCertFile))
	revoke := func(node, want string) (serials []*big.Int) {
		require.Contains(t, clitest.MustRun(t, "cert", "revoke-node", "--cert-dir", dir, "--node-id", node), list+" revokes the certificates of "+node+" "+want+" in all.\n")
		block, _ := pem.Decode([]byte(clitest.ReadText(t, list)))
		require.Equal(t, "X509 CRL", block.Type)
		crl, err := x509.ParseRevocationList(block.Bytes)
		require.NoError(t, err)
		require.WithinDuration(t, time.Now().Add(-5*time.Minute), crl.ThisUpdate, time.Minute)
		require.Equal(t, certAt(t, dir, pki.CACertFile).NotAfter, crl.NextUpdate)
		for _, entry := range crl.RevokedCertificateEntries {
			serials = append(serials, entry.SerialNumber)
		}
		return serials
	}
	want := []*big.Int{issued[0].SerialNumber, issued[1].SerialNumber, issued[2].SerialNumber}
	require.Equal(t, want, revoke("n1", "(3), 3"))
	require.Equal(t, want, revoke("n1", "(3), 3"))
	require.Equal(t, append(want, issued[3].SerialNumber), revoke("n2", "(1), 4"))

	revoked, err := pki.ReadCRLs(list, []*x509.Certificate{certAt(t, dir, pki.CACertFile)})
	require.NoError(t, err)
	for i, cert := range issued {
		require.True(t, revoked.Has(cert), i)
	}
	require.False(t, revoked.Has(certAt(t, dir, "ws-042.example.com.crt")))
	require.False(t, revoked.Has(&x509.Certificate{SerialNumber: want[0]}), "the same number of another CA")
}

// TestListsOfSeveralCAs: while the CA is replaced, a file has a list of each.
func TestListsOfSeveralCAs(t *testing.T) {
	var lists string
	var cas, nodes []*x509.Certificate
	for _, name := range []string{"old", "old", "new"} { // the first has been replaced
		dir := t.TempDir()
		clitest.MustRun(t, "cert", "create-ca", "--cert-dir", dir, "--name", name)
		clitest.MustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n1")
		clitest.MustRun(t, "cert", "revoke-node", "--cert-dir", dir, "--node-id", "n1")
		lists += clitest.ReadText(t, filepath.Join(dir, pki.CRLFile))
		cas, nodes = append(cas, certAt(t, dir, pki.CACertFile)), append(nodes, certAt(t, dir, "n1", pki.NodeCertFile))
	}
	revoked, err := pki.ReadCRLs(clitest.FileWith(t, lists), cas[1:])
	require.NoError(t, err)
	require.Equal(t, []bool{false, true, true}, []bool{revoked.Has(nodes[0]), revoked.Has(nodes[1]), revoked.Has(nodes[2])})
	require.NoError(t, revoked.Check(tls.ConnectionState{}))
}

// TestARevokedNodeIsRefused: whichever of the two has dialed, and by itself at its start.
func TestARevokedNodeIsRefused(t *testing.T) {
	dir := clitest.NewCerts(t)
	stolen, err := securityOf(dir, "n2")
	require.NoError(t, err)
	own, err := loadCertificates(&serverConfig{NodeID: "n1", CertDir: filepath.Join(dir, "n1")}, time.Now())
	require.NoError(t, err)
	following := own.security()
	clitest.MustRun(t, "cert", "revoke-node", "--cert-dir", dir, "--node-id", "n2")
	for _, node := range []string{"n1", "n2"} {
		clitest.WriteText(t, filepath.Join(dir, node, pki.CRLFile), clitest.ReadText(t, filepath.Join(dir, pki.CRLFile)))
	}
	require.NoError(t, own.reload(time.Now()))
	for _, sec := range []nodeSecurity{following, *own.now.Load()} {
		require.ErrorContains(t, handshake(t, sec.RaftServer, stolen.RaftClient), "the certificate of node n2 was revoked")
		require.Error(t, handshake(t, stolen.RaftServer, sec.RaftClient))
	}
	_, err = securityOf(dir, "n2")
	require.ErrorContains(t, err, "was revoked")
}

// TestANodeGetsTheRevocationList: but a folder of its own keeps the one that it has.
func TestANodeGetsTheRevocationList(t *testing.T) {
	dir, own := clitest.NewCerts(t), t.TempDir()
	copied := func(folder string, flags ...string) bool {
		clitest.MustRun(t, append([]string{"cert", "create-node", "--cert-dir", dir, "--node-id", "n3"}, flags...)...)
		return clitest.ReadText(t, filepath.Join(folder, pki.CRLFile)) == clitest.ReadText(t, filepath.Join(dir, pki.CRLFile))
	}
	for i, node := range []string{"n1", "n2"} {
		clitest.MustRun(t, "cert", "revoke-node", "--cert-dir", dir, "--node-id", node)
		require.True(t, copied(filepath.Join(dir, "n3")))
		require.Equal(t, i == 0, copied(own, "--out", own))
	}
}

func TestRevocationFaults(t *testing.T) {
	dir := clitest.NewCerts(t)
	revoke := "cert revoke-node --cert-dir " + dir + " --node-id "
	clitest.Misused(t, revoke+".n", "want the ID of the node")
	require.Regexp(t, `^1 .*has issued no certificate for node "n9"`, clitest.Said(t, revoke+"n9"))
	require.Regexp(t, `^1 .*no CA in`, clitest.Said(t, revoke+"n1 --cert-dir "+t.TempDir()))
	for text, want := range map[string]string{"": "contains no PEM revocation list", clitest.ReadText(t, filepath.Join(dir, pki.CACertFile)): "ca.crl: x509: "} {
		clitest.WriteText(t, filepath.Join(dir, pki.CRLFile), text)
		clitest.WriteText(t, filepath.Join(dir, "n2", pki.CRLFile), text)
		require.Regexp(t, "^1 .*"+want, clitest.Said(t, revoke+"n1"))
		_, err := securityOf(dir, "n2")
		require.ErrorContains(t, err, want)
	}
	clitest.WriteText(t, filepath.Join(dir, pki.CRLFile), "-\x00-\x00")
	require.Regexp(t, `^1 .*ca.crl contains NUL bytes`, clitest.Said(t, "cert create-node --node-id n3 --cert-dir "+dir), "or the node would get no list")
	require.NoError(t, os.Remove(filepath.Join(dir, pki.CRLFile)))
	clitest.WriteText(t, filepath.Join(dir, pki.NodesFile), "xyz n1\n")
	require.Regexp(t, `^1 .*"xyz" is not a serial number`, clitest.Said(t, revoke+"n1"))
	require.Regexp(t, `^1 .*"xyz" is not a serial number`, clitest.Said(t, "cert create-node --node-id n1 --cert-dir "+dir))
	_, err := pki.IssuedTo(dir, "n1")
	require.ErrorContains(t, err, "is a directory")
	_, err = pki.ReadCRLs(dir, nil)
	require.ErrorContains(t, err, "is a directory")
}
