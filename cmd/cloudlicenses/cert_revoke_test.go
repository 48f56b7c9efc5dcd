package main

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
)

func certAt(t *testing.T, path ...string) *x509.Certificate {
	t.Helper()
	certs, err := readCerts(filepath.Join(path...))
	require.NoError(t, err)
	return certs[0]
}

// TestEveryCertificateOfANodeIsRevoked: also those before a renewal, and those that an earlier release has not listed.
func TestEveryCertificateOfANodeIsRevoked(t *testing.T) {
	dir, elsewhere := newCerts(t), t.TempDir()
	list := filepath.Join(dir, crlFile)
	require.NoError(t, os.Remove(filepath.Join(dir, nodesFile)))
	issued := []*x509.Certificate{certAt(t, dir, "n1", nodeCertFile)}
	for _, out := range []string{filepath.Join(dir, "n1"), elsewhere} {
		mustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n1", "--out", out)
		issued = append(issued, certAt(t, out, nodeCertFile))
	}
	issued = append(issued, certAt(t, dir, "n2", nodeCertFile))
	revoke := func(node, want string) (serials []*big.Int) {
		require.Contains(t, mustRun(t, "cert", "revoke-node", "--cert-dir", dir, "--node-id", node), list+" revokes the certificates of "+node+" "+want+" in all.\n")
		block, _ := pem.Decode([]byte(readText(t, list)))
		require.Equal(t, "X509 CRL", block.Type)
		crl, err := x509.ParseRevocationList(block.Bytes)
		require.NoError(t, err)
		require.WithinDuration(t, time.Now().Add(-5*time.Minute), crl.ThisUpdate, time.Minute)
		require.Equal(t, certAt(t, dir, caCertFile).NotAfter, crl.NextUpdate)
		for _, entry := range crl.RevokedCertificateEntries {
			serials = append(serials, entry.SerialNumber)
		}
		return serials
	}
	want := []*big.Int{issued[0].SerialNumber, issued[1].SerialNumber, issued[2].SerialNumber}
	require.Equal(t, want, revoke("n1", "(3), 3"))
	require.Equal(t, want, revoke("n1", "(3), 3"))
	require.Equal(t, append(want, issued[3].SerialNumber), revoke("n2", "(1), 4"))

	revoked, err := readCRLs(list, []*x509.Certificate{certAt(t, dir, caCertFile)})
	require.NoError(t, err)
	for i, cert := range issued {
		require.True(t, revoked.has(cert), i)
	}
	require.False(t, revoked.has(certAt(t, dir, "ws-042.example.com.crt")))
	require.False(t, revoked.has(&x509.Certificate{SerialNumber: want[0]}), "the same number of another CA")
}

// TestListsOfSeveralCAs: while the CA is replaced, a file has a list of each.
func TestListsOfSeveralCAs(t *testing.T) {
	var lists string
	var cas, nodes []*x509.Certificate
	for _, name := range []string{"replaced", "old", "new"} {
		dir := t.TempDir()
		mustRun(t, "cert", "create-ca", "--cert-dir", dir, "--name", name)
		mustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n1")
		mustRun(t, "cert", "revoke-node", "--cert-dir", dir, "--node-id", "n1")
		lists += readText(t, filepath.Join(dir, crlFile))
		cas, nodes = append(cas, certAt(t, dir, caCertFile)), append(nodes, certAt(t, dir, "n1", nodeCertFile))
	}
	revoked, err := readCRLs(fileWith(t, lists), cas[1:])
	require.NoError(t, err)
	require.Equal(t, []bool{false, true, true}, []bool{revoked.has(nodes[0]), revoked.has(nodes[1]), revoked.has(nodes[2])})
	require.NoError(t, revoked.check(tls.ConnectionState{}))
}

// TestARevokedNodeIsRefused: whichever of the two has dialed, and by itself at its start.
func TestARevokedNodeIsRefused(t *testing.T) {
	dir := newCerts(t)
	stolen, err := securityOf(dir, "n2")
	require.NoError(t, err)
	own, err := loadCertificates(&serverConfig{NodeID: "n1", CertDir: filepath.Join(dir, "n1")}, time.Now())
	require.NoError(t, err)
	following := own.security()
	mustRun(t, "cert", "revoke-node", "--cert-dir", dir, "--node-id", "n2")
	for _, node := range []string{"n1", "n2"} {
		writeText(t, filepath.Join(dir, node, crlFile), readText(t, filepath.Join(dir, crlFile)))
	}
	require.NoError(t, own.reload(time.Now()))
	for _, sec := range []nodeSecurity{following, *own.now.Load()} {
		require.ErrorContains(t, handshake(t, sec.raftServer, stolen.raftClient), "the certificate of node n2 was revoked")
		require.Error(t, handshake(t, stolen.raftServer, sec.raftClient))
	}
	_, err = securityOf(dir, "n2")
	require.ErrorContains(t, err, "was revoked")
}

// TestANodeGetsTheRevocationList: but a folder of its own keeps the one that it has.
func TestANodeGetsTheRevocationList(t *testing.T) {
	dir, own := newCerts(t), t.TempDir()
	copied := func(folder string, flags ...string) bool {
		mustRun(t, append([]string{"cert", "create-node", "--cert-dir", dir, "--node-id", "n3"}, flags...)...)
		return readText(t, filepath.Join(folder, crlFile)) == readText(t, filepath.Join(dir, crlFile))
	}
	for i, node := range []string{"n1", "n2"} {
		mustRun(t, "cert", "revoke-node", "--cert-dir", dir, "--node-id", node)
		require.True(t, copied(filepath.Join(dir, "n3")))
		require.Equal(t, i == 0, copied(own, "--out", own))
	}
}

func TestRevocationFaults(t *testing.T) {
	dir := newCerts(t)
	revoke := "cert revoke-node --cert-dir " + dir + " --node-id "
	misused(t, revoke+".n", "want the ID of the node")
	require.Regexp(t, `^1 .*has issued no certificate for node "n9"`, said(t, revoke+"n9"))
	require.Regexp(t, `^1 .*no CA in`, said(t, revoke+"n1 --cert-dir "+t.TempDir()))
	for text, want := range map[string]string{"": "contains no PEM revocation list", readText(t, filepath.Join(dir, caCertFile)): "ca.crl: x509: "} {
		writeText(t, filepath.Join(dir, crlFile), text)
		writeText(t, filepath.Join(dir, "n2", crlFile), text)
		require.Regexp(t, "^1 .*"+want, said(t, revoke+"n1"))
		_, err := securityOf(dir, "n2")
		require.ErrorContains(t, err, want)
	}
	writeText(t, filepath.Join(dir, nodesFile), "xyz n1\n")
	require.Regexp(t, `^1 .*"xyz" is not a serial number`, said(t, revoke+"n1"))
	require.Regexp(t, `^1 .*"xyz" is not a serial number`, said(t, "cert create-node --node-id n1 --cert-dir "+dir))
	_, err := issuedTo(dir, "n1")
	require.ErrorContains(t, err, "is a directory")
	_, err = readCRLs(dir, nil)
	require.ErrorContains(t, err, "is a directory")
}
