package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func toText(v any) string { return fmt.Sprint(v) }

// runCommand runs a command line inside the test's process.
func runCommand(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	out, errs := &lockedBuffer{}, &lockedBuffer{} // what a program left running may still write
	code = execute(t.Context(), args, nil, out, errs)
	return code, out.String(), errs.String()
}

func mustRun(t *testing.T, args ...string) string {
	t.Helper()
	code, out, errs := runCommand(t, args...)
	require.Zero(t, code, errs)
	return out
}

// newCerts makes a CA with two nodes and a client, and returns its folder.
func newCerts(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "certs")
	mustRun(t, "cert", "create-ca", "--cert-dir", dir)
	for _, id := range []string{"n1", "n2"} {
		mustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", id, "--host", id+".example.com,10.0.0.1")
	}
	mustRun(t, "cert", "create-client", "--cert-dir", dir, "--name", "ws-042.example.com")
	return dir
}

func securityOf(dir, node string) (nodeSecurity, error) {
	return loadSecurity(&serverConfig{NodeID: node, CertDir: filepath.Join(dir, node)}, time.Now())
}

func TestCertFiles(t *testing.T) {
	dir := newCerts(t)
	t.Chdir(dir)
	requireMode(t, 0o600, "ca.key", "gossip.key", "kek.key", "n1/node.key", "n1/gossip.key", "ws-042.example.com.key")
	requireMode(t, 0o644, "ca.crt", "n1/ca.crt", "n1/node.crt")
	requireMode(t, 0o700, ".", "n1")
	require.NotEqual(t, readText(t, kekFile), readText(t, gossipKeyFile))
	require.NoFileExists(t, issuedFile, "the cluster's CA does not list clients")
	require.NoFileExists(t, filepath.Join(dir, "n1", caKeyFile))

	code, _, errs := runCommand(t, "cert", "create-ca", "--cert-dir", dir)
	require.Equal(t, exitFailed, code)
	require.Contains(t, errs, "exists already")
	code, _, errs = runCommand(t, "cert", "create-node", "--cert-dir", t.TempDir(), "--node-id", "n1")
	require.Equal(t, exitFailed, code)
	require.Contains(t, errs, "cert create-ca")

	certs, err := readCerts(filepath.Join(dir, "n1", nodeCertFile))
	require.NoError(t, err)
	leaf := certs[0]
	require.Equal(t, "[node.cluster.cloudlicenses.internal *.localhost localhost n1.example.com] [10.0.0.1 127.0.0.1 ::1]", fmt.Sprint(leaf.DNSNames, leaf.IPAddresses))
}

// TestWhatCertificatesSay: for whom they are, for what, and for how long.
func TestWhatCertificatesSay(t *testing.T) {
	dir := t.TempDir()
	read := func(name string) *x509.Certificate {
		certs, err := readCerts(filepath.Join(dir, name))
		require.NoError(t, err)
		require.WithinDuration(t, time.Now().Add(-5*time.Minute), certs[0].NotBefore, time.Minute)
		return certs[0]
	}
	lasts := func(days int, c *x509.Certificate) {
		t.Helper()
		require.WithinDuration(t, time.Now().Add(time.Duration(days)*24*time.Hour), c.NotAfter, time.Minute)
	}
	mustRun(t, "cert", "create-ca", "--cert-dir", dir, "--name", "Our CA", "--days", "10")
	ca := read(caCertFile)
	lasts(10, ca)
	require.Equal(t, "Our CA", ca.Subject.CommonName)
	require.True(t, ca.IsCA && ca.MaxPathLenZero)
	require.Equal(t, x509.KeyUsageCertSign|x509.KeyUsageCRLSign, ca.KeyUsage)

	mustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n1", "--days", "5")
	node := read("n1/" + nodeCertFile)
	lasts(5, node)
	require.Equal(t, "n1", node.Subject.CommonName)
	require.False(t, node.IsCA)
	require.Equal(t, x509.KeyUsageDigitalSignature, node.KeyUsage)
	require.Equal(t, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth}, node.ExtKeyUsage)

	mustRun(t, "cert", "create-client", "--cert-dir", dir, "--name", "ws-1", "--out", filepath.Join(dir, "clients"), "--days", "20",
		"--san", "ws-1.example.com,ann@example.com,10.0.0.1,spiffe://example.com/ci")
	client := read("clients/ws-1.crt")
	lasts(10, client) // no longer than the CA
	require.Equal(t, "ws-1", client.Subject.CommonName)
	require.Equal(t, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, client.ExtKeyUsage)
	require.Equal(t, "[ws-1.example.com] [ann@example.com] [10.0.0.1] [spiffe://example.com/ci]", fmt.Sprint(client.DNSNames, client.EmailAddresses, client.IPAddresses, client.URIs))
	require.NotEqual(t, client.SerialNumber, node.SerialNumber)

	// Without --cert-dir a client's certificate is of the cluster's CA, or else of the tenant's.
	t.Chdir(t.TempDir())
	mustRun(t, "cert", "create-client-ca", "--name", "Clients", "--days", "3")
	dir = defaultClientCADir
	lasts(3, read(caCertFile))
	require.Contains(t, mustRun(t, "cert", "create-client", "--name", "ws-2", "--days", "2"), "Created client-ca/ws-2.crt and client-ca/ws-2.key.\n")
	lasts(2, read("ws-2.crt"))
	require.Regexp(t, "^1 .*no CA in certs", said(t, "cert create-client --name ws-2 --cert-dir certs"))
	require.Equal(t, "Clients", read("ws-2.crt").Issuer.CommonName)
	require.Regexp(t, "(?s)^Created in certs:\n.*\nNext: cloudlicenses cert create-node --cert-dir certs ", mustRun(t, "cert", "create-ca", "--days", "36500"))
	require.Contains(t, mustRun(t, "cert", "create-client", "--name", "ws-2"), "certs/ws-2.crt")
}

// TestNodeOfAnotherCA: creating a certificate from another CA's folder removes nothing from
// the node's folder that the cluster still needs.
func TestNodeOfAnotherCA(t *testing.T) {
	dir, other := newCerts(t), newCerts(t)
	node := filepath.Join(dir, "n1")
	key, err := os.ReadFile(filepath.Join(node, gossipKeyFile))
	require.NoError(t, err)
	old, err := readCerts(filepath.Join(node, caCertFile))
	require.NoError(t, err)
	added, err := readCerts(filepath.Join(other, caCertFile))
	require.NoError(t, err)

	for range 2 { // the second time changes nothing
		out := mustRun(t, "cert", "create-node", "--cert-dir", other, "--node-id", "n1", "--out", node)
		require.Contains(t, out, filepath.Join(node, gossipKeyFile)+" is kept")
		require.Contains(t, out, filepath.Join(node, caCertFile)+" now includes the CA of "+other+". Other CAs kept: 1.")
		require.NotContains(t, out, filepath.Join(other, kekFile))
		kept, err := os.ReadFile(filepath.Join(node, gossipKeyFile))
		require.NoError(t, err)
		require.Equal(t, key, kept)
		both, err := readCerts(filepath.Join(node, caCertFile))
		require.NoError(t, err)
		require.Equal(t, []*x509.Certificate{added[0], old[0]}, both)
		_, err = securityOf(dir, "n1")
		require.NoError(t, err)
	}

	mustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n1")
	own, err := readCerts(filepath.Join(node, caCertFile))
	require.NoError(t, err)
	require.Equal(t, old, own, "the folder below the CA's trusts what the CA's does")

	out := mustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n2")
	require.NotContains(t, out, "CAs kept")
	require.NotContains(t, out, "is kept")
	out = mustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n3")
	require.Equal(t, fmt.Sprintf("Created the certificate of n3 in %s/n3.\nStart the node with: cloudlicenses server --node-id n3 --cert-dir %[1]s/n3 --kek-file %[1]s/kek.key …\n", dir), out)
	for _, lost := range []string{nodeCertFile, gossipKeyFile} {
		require.NoError(t, os.Remove(filepath.Join(dir, "n3", lost)))
		require.Contains(t, mustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n3"), "send it SIGHUP", lost)
	}
	require.NotContains(t, mustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n1", "--out", node), "CAs kept")
	require.NoError(t, os.Remove(filepath.Join(dir, kekFile)))
	require.Contains(t, mustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n4"), "--kek-file KEK …")
	writeText(t, filepath.Join(node, caCertFile), "")
	require.Regexp(t, "^1 .*contains no PEM certificate; remove it", said(t, "cert create-node --node-id n1 --cert-dir "+dir+" --out "+node))
}

// TestRenewalKeepsNames: clients that reach a node by a name go on doing so.
func TestRenewalKeepsNames(t *testing.T) {
	dir := t.TempDir()
	mustRun(t, "cert", "create-ca", "--cert-dir", dir)
	mustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n1", "--host", "n1.example.com,10.0.0.1", "--domain", "example.com")
	mustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n1", "--host", "10.0.0.9")
	certs, err := readCerts(filepath.Join(dir, "n1", nodeCertFile))
	require.NoError(t, err)
	for _, host := range []string{nodeName, "n1.example.com", "10.0.0.1", "example.com", "acme.example.com", "10.0.0.9", "localhost", "acme.localhost"} {
		require.NoError(t, certs[0].VerifyHostname(host), host)
	}
	require.Len(t, certs[0].IPAddresses, 4)
	require.Len(t, slices.Compact(slices.Sorted(slices.Values(certs[0].DNSNames))), len(certs[0].DNSNames))
}

// TestNodesProveThemselves: nodes with certificates from the same CA can connect. Client
// certificates, those of another CA and missing ones are refused.
func TestNodesProveThemselves(t *testing.T) {
	dir, other := newCerts(t), newCerts(t)
	n1, err := securityOf(dir, "n1")
	require.NoError(t, err)
	n2, err := securityOf(dir, "n2")
	require.NoError(t, err)
	stranger, err := securityOf(other, "n2")
	require.NoError(t, err)

	client := n2.raftClient.Clone()
	client.Certificates, err = pairs(filepath.Join(dir, "ws-042.example.com.crt"), filepath.Join(dir, "ws-042.example.com.key"))
	require.NoError(t, err)
	anonymous := n2.raftClient.Clone()
	anonymous.Certificates = nil
	old := n2.raftClient.Clone()
	old.MinVersion, old.MaxVersion = tls.VersionTLS12, tls.VersionTLS12

	require.NoError(t, handshake(t, n1.raftServer, n2.raftClient))
	require.Error(t, handshake(t, n1.raftServer, stranger.raftClient), "another CA")
	require.Error(t, handshake(t, n1.raftServer, client), "a client's certificate")
	require.Error(t, handshake(t, n1.raftServer, anonymous), "no certificate")
	require.Error(t, handshake(t, n1.raftServer, old), "TLS 1.2")

	require.Error(t, handshake(t, n1.admin, &tls.Config{InsecureSkipVerify: true, MaxVersion: tls.VersionTLS12}), "TLS 1.2 at the admin address")
	require.EqualValues(t, []uint16{tls.VersionTLS13, tls.VersionTLS12}, []uint16{n1.raftClient.MinVersion, n1.edge.MinVersion})
	require.Equal(t, [][]string{{"http/1.1"}, {"h2", "http/1.1"}}, [][]string{n1.admin.NextProtos, n1.edge.NextProtos})
	roots := n1.raftClient.RootCAs
	require.ErrorContains(t, verifyServer(tls.ConnectionState{}, roots), "presented no certificate")
	require.ErrorContains(t, verifyServer(tls.ConnectionState{PeerCertificates: []*x509.Certificate{client.Certificates[0].Leaf}}, roots), nodeName)

	// The public API accepts every client: whether its certificate counts depends on its API key.
	byName := func(from *tls.Config) *tls.Config {
		from = from.Clone()
		from.ServerName, from.RootCAs = "acme.localhost", n2.raftClient.RootCAs
		return from
	}
	require.NoError(t, handshake(t, n1.edge, byName(client)))
	require.NoError(t, handshake(t, n1.edge, byName(anonymous)))
	require.NoError(t, handshake(t, n1.edge, byName(stranger.raftClient)), "a certificate of another CA")
	require.NotEqual(t, n1.shared.Gossip, stranger.shared.Gossip)
	require.Equal(t, n1.shared.Gossip, n2.shared.Gossip)
}

func pairs(cert, key string) ([]tls.Certificate, error) {
	pair, err := tls.LoadX509KeyPair(cert, key)
	return []tls.Certificate{pair}, err
}

// handshake connects two ends and returns the first error of either.
func handshake(t *testing.T, server, client *tls.Config) error {
	t.Helper()
	a, b := net.Pipe()
	defer func() { _ = a.Close(); _ = b.Close() }()
	deadline := time.Now().Add(10 * time.Second)
	require.NoError(t, a.SetDeadline(deadline))
	require.NoError(t, b.SetDeadline(deadline))
	accepted := make(chan error, 1)
	go func() {
		conn := tls.Server(a, server)
		err := conn.Handshake()
		_ = conn.Close()
		accepted <- err
	}()
	dialed := tls.Client(b, client).Handshake()
	_ = b.Close()
	if err := <-accepted; err != nil {
		return err
	}
	return dialed
}

func TestCertificateFaultsAreNamed(t *testing.T) {
	dir, other := newCerts(t), newCerts(t)
	node := filepath.Join(dir, "n1")
	ca, err := loadCA(dir)
	require.NoError(t, err)
	reissue := func(name string, kind leafKind, life time.Duration) {
		require.NoError(t, ca.issue(kind, newSerial(), name, nil, life, time.Now(), filepath.Join(node, nodeCertFile), filepath.Join(node, nodeKeyFile)))
	}
	load := func() error { _, err := securityOf(dir, "n1"); return err }
	require.NoError(t, load())

	reissue("n1", leafNode, -time.Second)
	require.ErrorContains(t, load(), "expired on")
	require.ErrorContains(t, load(), "cert create-node --node-id n1")
	reissue("n9", leafNode, time.Hour)
	require.ErrorContains(t, load(), `is that of node "n9"`)
	reissue("n1", leafClient, time.Hour)
	require.ErrorContains(t, load(), "is not a node's")
	reissue("n1", leafNode, time.Hour)
	require.NoError(t, load())

	_, err = loadSecurity(&serverConfig{NodeID: "n1", CertDir: node}, time.Now().AddDate(20, 0, 0))
	require.ErrorContains(t, err, "the CA")

	foreign, err := os.ReadFile(filepath.Join(other, caCertFile))
	require.NoError(t, err)
	own, err := os.ReadFile(filepath.Join(node, caCertFile))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(node, caCertFile), foreign, modePublic))
	require.ErrorContains(t, load(), "not signed by a CA")
	require.NoError(t, os.WriteFile(filepath.Join(node, caCertFile), own, modePublic))

	require.NoError(t, os.WriteFile(filepath.Join(node, gossipKeyFile), []byte("short"), modeSecret))
	require.ErrorContains(t, load(), "is not a valid key")
	require.NoError(t, os.Remove(filepath.Join(node, nodeKeyFile)))
	require.ErrorContains(t, load(), "certificate missing")
}

func TestCertificateWithoutCA(t *testing.T) {
	_, err := loadSecurity(&serverConfig{NodeID: "n1", CertDir: t.TempDir()}, time.Now())
	require.ErrorContains(t, err, "certificate missing")
	require.ErrorContains(t, err, "cert create-ca")
}

func TestDevelopmentKEK(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "n1")
	cfg := &serverConfig{DataDir: dir, JoinToken: "t"}
	made, remark, err := loadDevelopmentKEK(cfg)
	require.NoError(t, err)
	require.Contains(t, remark, "protects nothing")
	require.Len(t, made, secretBytes)
	require.Equal(t, developmentKEK("t"), made, "nodes that share the token share the key")
	require.NotEqual(t, developmentKEK(""), made)
	require.Equal(t, "06b6fabe6a456f87bd9c78be2040bc130a7b01da187cc5d4983aa35780c46cc8\n", readText(t, filepath.Join(dir, kekFile)), "nodes of two releases share it, too")

	cfg.JoinToken = "other"
	again, _, err := loadDevelopmentKEK(cfg)
	require.NoError(t, err)
	require.Equal(t, made, again, "the folder's key is kept")

	// A damaged file is restored from the join token if that belongs to the folder.
	path := filepath.Join(dir, kekFile)
	_, _, err = openKeys([][]byte{made}, dir) // as a start does
	require.NoError(t, err)
	for _, damaged := range []string{"", strings.Repeat("\x00", 65)} {
		require.NoError(t, os.WriteFile(path, []byte(damaged), modeSecret))
		_, _, err = loadDevelopmentKEK(cfg)
		require.ErrorContains(t, err, path+" is not a valid key")
		require.ErrorContains(t, err, "start with the join token that the folder was created with")
		right := &serverConfig{DataDir: dir, JoinToken: "t"}
		again, remark, err = loadDevelopmentKEK(right)
		require.NoError(t, err)
		require.Equal(t, made, again)
		require.Contains(t, remark, "was damaged and has been restored")
		again, err = readSecret(path, "")
		require.NoError(t, err)
		require.Equal(t, made, again)
	}
}

// TestAnyChainNeedsTheNodeName: a certificate that the CA issued for another purpose is not
// accepted as a node's.
func TestAnyChainNeedsTheNodeName(t *testing.T) {
	dir := newCerts(t)
	certs, err := readCerts(filepath.Join(dir, "ws-042.example.com.crt"))
	require.NoError(t, err)
	cert := certs[0]
	require.Equal(t, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, cert.ExtKeyUsage)
	require.Error(t, cert.VerifyHostname(nodeName))
}

func TestPublicCertificate(t *testing.T) {
	dir, now := newCerts(t), time.Now()
	mustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "public", "--host", "public.example.com", "--days", "1")
	cfg := &serverConfig{
		NodeID: "n1", CertDir: filepath.Join(dir, "n1"), KEKFile: filepath.Join(dir, kekFile),
		HTTPCert: filepath.Join(dir, "public", nodeCertFile), HTTPKey: filepath.Join(dir, "public", nodeKeyFile),
	}
	sec, err := loadSecurity(cfg, now)
	require.NoError(t, err)
	require.Equal(t, "public", sec.edge.Certificates[0].Leaf.Subject.CommonName)
	require.Equal(t, "n1", sec.admin.Certificates[0].Leaf.Subject.CommonName)
	require.Len(t, sec.keks, 1)
	_, err = loadSecurity(cfg, now.Add(2*day))
	require.ErrorContains(t, err, cfg.HTTPCert+" expired on")
	_, err = loadSecurity(cfg, now.Add(-2*day))
	require.ErrorContains(t, err, "is this machine's clock right?")

	certs, err := loadCertificates(cfg, now)
	require.NoError(t, err)
	require.Equal(t, map[string]time.Time{
		filepath.Join(dir, "n1", caCertFile): certAt(t, dir, caCertFile).NotAfter, cfg.HTTPCert: certAt(t, cfg.HTTPCert).NotAfter,
		filepath.Join(dir, "n1", nodeCertFile): certAt(t, dir, "n1", nodeCertFile).NotAfter,
	}, certs.expiries())
	require.Len(t, certs.expiring(now.AddDate(10, 0, 0)), 3)
	w := nodeConfig{certificates: certs}
	cfg.AcceptTerms = true
	require.NoError(t, cfg.wireACME(&w))
	require.Equal(t, "public", w.acme.File().Subject.CommonName, "what the file names is not ordered")

	for _, path := range []*string{&cfg.KEKFile, &cfg.JoinTokenFile, &cfg.HTTPKey, &cfg.HTTPCert} { // the last is read first
		*path = filepath.Join(t.TempDir(), "none")
		_, err = loadSecurity(cfg, now)
		require.ErrorContains(t, err, "missing: "+*path)
		require.Equal(t, exitUsage, processExitCode(err))
	}
}

// TestNoFileOfACAIsReplaced: one that is left is enough to refuse.
func TestNoFileOfACAIsReplaced(t *testing.T) {
	for command, files := range map[string][]string{"create-ca": {"ca.crt", "ca.key", "gossip.key", "kek.key"}, "create-client-ca": {"ca.crt", "ca.key"}} {
		for _, name := range files {
			dir := t.TempDir()
			writeText(t, filepath.Join(dir, name), "")
			require.Regexp(t, "^1 .*"+name+" exists already", said(t, "cert "+command+" --cert-dir "+dir))
		}
	}
}

func TestFaultsOfACAAreNamed(t *testing.T) {
	dir, other := newCerts(t), newCerts(t)
	key, cert := filepath.Join(dir, caKeyFile), filepath.Join(dir, caCertFile)
	own := readText(t, cert)
	writeText(t, cert, readText(t, key)+own)
	_, err := loadCA(dir)
	require.NoError(t, err, "what is no certificate is passed over")
	for text, want := range map[string]string{
		"": "contains no PEM key", own: key + ": ", readText(t, filepath.Join(other, caKeyFile)): "do not belong together",
	} {
		writeText(t, key, text)
		require.Regexp(t, "^1 .*"+regexp.QuoteMeta(want), said(t, "cert create-client --name a --cert-dir "+dir))
	}
	require.NoError(t, os.Remove(key))
	require.Regexp(t, "^1 .*the CA's key: ", said(t, "cert revoke-client --name a --cert-dir "+dir))
	writeText(t, cert, own+"-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n")
	_, err = loadCA(dir)
	require.ErrorContains(t, err, "ca.crt: certificate 2: ")
}

// TestTheCAThatLastsCounts: a node goes on when the first of two CAs has expired.
func TestTheCAThatLastsCounts(t *testing.T) {
	dir, brief := newCerts(t), t.TempDir()
	mustRun(t, "cert", "create-ca", "--cert-dir", brief, "--days", "1")
	short, long := readText(t, filepath.Join(brief, caCertFile)), readText(t, filepath.Join(dir, caCertFile))
	for _, bundle := range []string{short + long, long + short} {
		writeText(t, filepath.Join(dir, "n1", caCertFile), bundle)
		_, err := loadSecurity(&serverConfig{NodeID: "n1", CertDir: filepath.Join(dir, "n1")}, time.Now().Add(2*day))
		require.NoError(t, err)
	}
}
