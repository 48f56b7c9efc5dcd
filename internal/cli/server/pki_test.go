package server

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

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
	"github.com/cloudlicenses/cloudlicenses/internal/node"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
)

func securityOf(dir, node string) (nodeSecurity, error) {
	return loadSecurity(&serverConfig{NodeID: node, CertDir: filepath.Join(dir, node)}, time.Now())
}

func TestCertFiles(t *testing.T) {
	dir := clitest.NewCerts(t)
	t.Chdir(dir)
	clitest.RequireMode(t, 0o600, "ca.key", "gossip.key", "kek.key", "n1/node.key", "n1/gossip.key", "ws-042.example.com.key")
	clitest.RequireMode(t, 0o644, "ca.crt", "n1/ca.crt", "n1/node.crt")
	clitest.RequireMode(t, 0o700, ".", "n1")
	require.NotEqual(t, clitest.ReadText(t, pki.KEKFile), clitest.ReadText(t, pki.GossipKeyFile))
	require.NoFileExists(t, pki.IssuedFile, "the cluster's CA does not list clients")
	require.NoFileExists(t, filepath.Join(dir, "n1", pki.CAKeyFile))

	code, _, errs := clitest.RunCommand(t, "cert", "create-ca", "--cert-dir", dir)
	require.Equal(t, cmdutil.ExitFailed, code)
	require.Contains(t, errs, "exists already")
	code, _, errs = clitest.RunCommand(t, "cert", "create-node", "--cert-dir", t.TempDir(), "--node-id", "n1")
	require.Equal(t, cmdutil.ExitFailed, code)
	require.Contains(t, errs, "cert create-ca")

	certs, err := pki.ReadCerts(filepath.Join(dir, "n1", pki.NodeCertFile))
	require.NoError(t, err)
	leaf := certs[0]
	require.Equal(t, "[node.cluster.cloudlicenses.internal *.localhost localhost n1.example.com] [10.0.0.1 127.0.0.1 ::1]", fmt.Sprint(leaf.DNSNames, leaf.IPAddresses))
}

// TestNodeOfAnotherCA: creating a certificate from another CA's folder removes nothing from
// the node's folder that the cluster still needs.
func TestNodeOfAnotherCA(t *testing.T) {
	dir, other := clitest.NewCerts(t), clitest.NewCerts(t)
	node := filepath.Join(dir, "n1")
	key, err := os.ReadFile(filepath.Join(node, pki.GossipKeyFile))
	require.NoError(t, err)
	old, err := pki.ReadCerts(filepath.Join(node, pki.CACertFile))
	require.NoError(t, err)
	added, err := pki.ReadCerts(filepath.Join(other, pki.CACertFile))
	require.NoError(t, err)

	for range 2 { // the second time changes nothing
		out := clitest.MustRun(t, "cert", "create-node", "--cert-dir", other, "--node-id", "n1", "--out", node)
		require.Contains(t, out, filepath.Join(node, pki.GossipKeyFile)+" is kept")
		require.Contains(t, out, filepath.Join(node, pki.CACertFile)+" now includes the CA of "+other+". Other CAs kept: 1.")
		require.NotContains(t, out, filepath.Join(other, pki.KEKFile))
		kept, err := os.ReadFile(filepath.Join(node, pki.GossipKeyFile))
		require.NoError(t, err)
		require.Equal(t, key, kept)
		both, err := pki.ReadCerts(filepath.Join(node, pki.CACertFile))
		require.NoError(t, err)
		require.Equal(t, []*x509.Certificate{added[0], old[0]}, both)
		_, err = securityOf(dir, "n1")
		require.NoError(t, err)
	}

	clitest.MustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n1")
	own, err := pki.ReadCerts(filepath.Join(node, pki.CACertFile))
	require.NoError(t, err)
	require.Equal(t, old, own, "the folder below the CA's trusts what the CA's does")

	out := clitest.MustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n2")
	require.NotContains(t, out, "CAs kept")
	require.NotContains(t, out, "is kept")
	out = clitest.MustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n3")
	require.Equal(t, fmt.Sprintf("Created the certificate of n3 in %s/n3.\nStart the node with: cloudlicenses server --node-id n3 --cert-dir %[1]s/n3 --kek-file %[1]s/kek.key …\n", dir), out)
	for _, lost := range []string{pki.NodeCertFile, pki.GossipKeyFile} {
		require.NoError(t, os.Remove(filepath.Join(dir, "n3", lost)))
		require.Contains(t, clitest.MustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n3"), "send it SIGHUP", lost)
	}
	require.NotContains(t, clitest.MustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n1", "--out", node), "CAs kept")
	require.NoError(t, os.Remove(filepath.Join(dir, pki.KEKFile)))
	require.Contains(t, clitest.MustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n4"), "--kek-file KEK …")
	clitest.WriteText(t, filepath.Join(node, pki.CACertFile), "")
	require.Regexp(t, "^1 .*contains no PEM certificate; remove it", clitest.Said(t, "cert create-node --node-id n1 --cert-dir "+dir+" --out "+node))
}

// TestRenewalKeepsNames: clients that reach a node by a name go on doing so.
func TestRenewalKeepsNames(t *testing.T) {
	dir := t.TempDir()
	clitest.MustRun(t, "cert", "create-ca", "--cert-dir", dir)
	clitest.MustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n1", "--host", "n1.example.com,10.0.0.1", "--domain", "example.com")
	clitest.MustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n1", "--host", "10.0.0.9")
	certs, err := pki.ReadCerts(filepath.Join(dir, "n1", pki.NodeCertFile))
	require.NoError(t, err)
	for _, host := range []string{pki.NodeName, "n1.example.com", "10.0.0.1", "example.com", "acme.example.com", "10.0.0.9", "localhost", "acme.localhost"} {
		require.NoError(t, certs[0].VerifyHostname(host), host)
	}
	require.Len(t, certs[0].IPAddresses, 4)
	require.Len(t, slices.Compact(slices.Sorted(slices.Values(certs[0].DNSNames))), len(certs[0].DNSNames))
}

// TestNodesProveThemselves: nodes with certificates from the same CA can connect. Client
// certificates, those of another CA and missing ones are refused.
func TestNodesProveThemselves(t *testing.T) {
	dir, other := clitest.NewCerts(t), clitest.NewCerts(t)
	n1, err := securityOf(dir, "n1")
	require.NoError(t, err)
	n2, err := securityOf(dir, "n2")
	require.NoError(t, err)
	stranger, err := securityOf(other, "n2")
	require.NoError(t, err)

	client := n2.RaftClient.Clone()
	client.Certificates, err = pairs(filepath.Join(dir, "ws-042.example.com.crt"), filepath.Join(dir, "ws-042.example.com.key"))
	require.NoError(t, err)
	anonymous := n2.RaftClient.Clone()
	anonymous.Certificates = nil
	old := n2.RaftClient.Clone()
	old.MinVersion, old.MaxVersion = tls.VersionTLS12, tls.VersionTLS12

	require.NoError(t, handshake(t, n1.RaftServer, n2.RaftClient))
	require.Error(t, handshake(t, n1.RaftServer, stranger.RaftClient), "another CA")
	require.Error(t, handshake(t, n1.RaftServer, client), "a client's certificate")
	require.Error(t, handshake(t, n1.RaftServer, anonymous), "no certificate")
	require.Error(t, handshake(t, n1.RaftServer, old), "TLS 1.2")

	require.Error(t, handshake(t, n1.Admin, &tls.Config{InsecureSkipVerify: true, MaxVersion: tls.VersionTLS12}), "TLS 1.2 at the admin address")
	require.EqualValues(t, []uint16{tls.VersionTLS13, tls.VersionTLS12}, []uint16{n1.RaftClient.MinVersion, n1.Edge.MinVersion})
	require.Equal(t, [][]string{{"http/1.1"}, {"h2", "http/1.1"}}, [][]string{n1.Admin.NextProtos, n1.Edge.NextProtos})
	roots := n1.RaftClient.RootCAs
	require.ErrorContains(t, verifyServer(tls.ConnectionState{}, roots), "presented no certificate")
	require.ErrorContains(t, verifyServer(tls.ConnectionState{PeerCertificates: []*x509.Certificate{client.Certificates[0].Leaf}}, roots), pki.NodeName)

	// The public API accepts every client: whether its certificate counts depends on its API key.
	byName := func(from *tls.Config) *tls.Config {
		from = from.Clone()
		from.ServerName, from.RootCAs = "acme.localhost", n2.RaftClient.RootCAs
		return from
	}
	require.NoError(t, handshake(t, n1.Edge, byName(client)))
	require.NoError(t, handshake(t, n1.Edge, byName(anonymous)))
	require.NoError(t, handshake(t, n1.Edge, byName(stranger.RaftClient)), "a certificate of another CA")
	require.NotEqual(t, n1.Shared.Gossip, stranger.Shared.Gossip)
	require.Equal(t, n1.Shared.Gossip, n2.Shared.Gossip)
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
	dir, other := clitest.NewCerts(t), clitest.NewCerts(t)
	node := filepath.Join(dir, "n1")
	ca, err := pki.LoadCA(dir)
	require.NoError(t, err)
	reissue := func(name string, kind pki.LeafKind, life time.Duration) {
		require.NoError(t, ca.Issue(kind, pki.NewSerial(), name, nil, life, time.Now(), filepath.Join(node, pki.NodeCertFile), filepath.Join(node, pki.NodeKeyFile)))
	}
	load := func() error { _, err := securityOf(dir, "n1"); return err }
	require.NoError(t, load())

	reissue("n1", pki.LeafNode, -time.Second)
	require.ErrorContains(t, load(), "expired on")
	require.ErrorContains(t, load(), "cert create-node --node-id n1")
	reissue("n9", pki.LeafNode, time.Hour)
	require.ErrorContains(t, load(), `is that of node "n9"`)
	reissue("n1", pki.LeafClient, time.Hour)
	require.ErrorContains(t, load(), "is not a node's")
	reissue("n1", pki.LeafNode, time.Hour)
	require.NoError(t, load())

	_, err = loadSecurity(&serverConfig{NodeID: "n1", CertDir: node}, time.Now().AddDate(20, 0, 0))
	require.ErrorContains(t, err, "the CA")

	foreign, err := os.ReadFile(filepath.Join(other, pki.CACertFile))
	require.NoError(t, err)
	own, err := os.ReadFile(filepath.Join(node, pki.CACertFile))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(node, pki.CACertFile), foreign, files.ModePublic))
	require.ErrorContains(t, load(), "not signed by a CA")
	require.NoError(t, os.WriteFile(filepath.Join(node, pki.CACertFile), own, files.ModePublic))

	require.NoError(t, os.WriteFile(filepath.Join(node, pki.GossipKeyFile), []byte("short"), files.ModeSecret))
	require.ErrorContains(t, load(), "is not a valid key")
	require.NoError(t, os.Remove(filepath.Join(node, pki.NodeKeyFile)))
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
	require.Len(t, made, pki.SecretBytes)
	require.Equal(t, developmentKEK("t"), made, "nodes that share the token share the key")
	require.NotEqual(t, developmentKEK(""), made)
	require.Equal(t, "06b6fabe6a456f87bd9c78be2040bc130a7b01da187cc5d4983aa35780c46cc8\n", clitest.ReadText(t, filepath.Join(dir, pki.KEKFile)), "nodes of two releases share it, too")

	cfg.JoinToken = "other"
	again, _, err := loadDevelopmentKEK(cfg)
	require.NoError(t, err)
	require.Equal(t, made, again, "the folder's key is kept")

	// A damaged file is restored from the join token if that belongs to the folder.
	path := filepath.Join(dir, pki.KEKFile)
	_, _, err = secrets.OpenFolder([][]byte{made}, dir) // as a start does
	require.NoError(t, err)
	for _, damaged := range []string{"", strings.Repeat("\x00", 65), "06\x00\x00fa"} {
		require.NoError(t, os.WriteFile(path, []byte(damaged), files.ModeSecret))
		_, _, err = loadDevelopmentKEK(cfg)
		require.ErrorContains(t, err, path+" is not a valid key")
		require.ErrorContains(t, err, "start with the join token that the folder was created with")
		right := &serverConfig{DataDir: dir, JoinToken: "t"}
		again, remark, err = loadDevelopmentKEK(right)
		require.NoError(t, err)
		require.Equal(t, made, again)
		require.Contains(t, remark, "was damaged and has been restored")
		again, err = cmdutil.ReadSecret(path, "")
		require.NoError(t, err)
		require.Equal(t, made, again)
	}
}

// TestAnyChainNeedsTheNodeName: a certificate that the CA issued for another purpose is not
// accepted as a node's.
func TestAnyChainNeedsTheNodeName(t *testing.T) {
	dir := clitest.NewCerts(t)
	certs, err := pki.ReadCerts(filepath.Join(dir, "ws-042.example.com.crt"))
	require.NoError(t, err)
	cert := certs[0]
	require.Equal(t, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, cert.ExtKeyUsage)
	require.Error(t, cert.VerifyHostname(pki.NodeName))
}

func TestPublicCertificate(t *testing.T) {
	dir, now := clitest.NewCerts(t), time.Now()
	clitest.MustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "public", "--host", "public.example.com", "--days", "1")
	cfg := &serverConfig{
		NodeID: "n1", CertDir: filepath.Join(dir, "n1"), KEKFile: filepath.Join(dir, pki.KEKFile),
		HTTPCert: filepath.Join(dir, "public", pki.NodeCertFile), HTTPKey: filepath.Join(dir, "public", pki.NodeKeyFile),
	}
	sec, err := loadSecurity(cfg, now)
	require.NoError(t, err)
	require.Equal(t, "public", sec.Edge.Certificates[0].Leaf.Subject.CommonName)
	require.Equal(t, "n1", sec.Admin.Certificates[0].Leaf.Subject.CommonName)
	require.Len(t, sec.keks, 1)
	_, err = loadSecurity(cfg, now.Add(2*cmdutil.Day))
	require.ErrorContains(t, err, cfg.HTTPCert+" expired on")
	_, err = loadSecurity(cfg, now.Add(-2*cmdutil.Day))
	require.ErrorContains(t, err, "is this machine's clock right?")

	certs, err := loadCertificates(cfg, now)
	require.NoError(t, err)
	require.Equal(t, map[string]time.Time{
		filepath.Join(dir, "n1", pki.CACertFile): certAt(t, dir, pki.CACertFile).NotAfter, cfg.HTTPCert: certAt(t, cfg.HTTPCert).NotAfter,
		filepath.Join(dir, "n1", pki.NodeCertFile): certAt(t, dir, "n1", pki.NodeCertFile).NotAfter,
	}, certs.Expiries())
	require.Len(t, certs.Warnings(now.AddDate(10, 0, 0)), 3)
	var w node.Config
	cfg.AcceptTerms, cfg.certificates = true, certs
	require.NoError(t, cfg.wireACME(&w))
	require.Equal(t, "public", w.ACME.File().Subject.CommonName, "what the file names is not ordered")

	for _, path := range []*string{&cfg.KEKFile, &cfg.JoinTokenFile, &cfg.HTTPKey, &cfg.HTTPCert} { // the last is read first
		*path = filepath.Join(t.TempDir(), "none")
		_, err = loadSecurity(cfg, now)
		require.ErrorContains(t, err, "missing: "+*path)
		require.Equal(t, cmdutil.ExitUsage, clitest.ProcessExitCode(err))
	}
}

// TestNoFileOfACAIsReplaced: one that is left is enough to refuse.
func TestNoFileOfACAIsReplaced(t *testing.T) {
	for command, files := range map[string][]string{"create-ca": {"ca.crt", "ca.key", "gossip.key", "kek.key"}, "create-client-ca": {"ca.crt", "ca.key"}} {
		for _, name := range files {
			dir := t.TempDir()
			clitest.WriteText(t, filepath.Join(dir, name), "")
			require.Regexp(t, "^1 .*"+name+" exists already", clitest.Said(t, "cert "+command+" --cert-dir "+dir))
		}
	}
}

func TestFaultsOfACAAreNamed(t *testing.T) {
	dir, other := clitest.NewCerts(t), clitest.NewCerts(t)
	key, cert := filepath.Join(dir, pki.CAKeyFile), filepath.Join(dir, pki.CACertFile)
	own := clitest.ReadText(t, cert)
	clitest.WriteText(t, cert, clitest.ReadText(t, key)+own)
	_, err := pki.LoadCA(dir)
	require.NoError(t, err, "what is no certificate is passed over")
	for text, want := range map[string]string{
		"": "contains no PEM key", own: key + ": ", clitest.ReadText(t, filepath.Join(other, pki.CAKeyFile)): "do not belong together",
	} {
		clitest.WriteText(t, key, text)
		require.Regexp(t, "^1 .*"+regexp.QuoteMeta(want), clitest.Said(t, "cert create-client --name a --cert-dir "+dir))
	}
	require.NoError(t, os.Remove(key))
	require.Regexp(t, "^1 .*the CA's key: ", clitest.Said(t, "cert revoke-client --name a --cert-dir "+dir))
	clitest.WriteText(t, cert, own+"-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n")
	_, err = pki.LoadCA(dir)
	require.ErrorContains(t, err, "ca.crt: certificate 2: ")
}

// TestTheCAThatLastsCounts: a node goes on when the first of two CAs has expired.
func TestTheCAThatLastsCounts(t *testing.T) {
	dir, brief := clitest.NewCerts(t), t.TempDir()
	clitest.MustRun(t, "cert", "create-ca", "--cert-dir", brief, "--days", "1")
	short, long := clitest.ReadText(t, filepath.Join(brief, pki.CACertFile)), clitest.ReadText(t, filepath.Join(dir, pki.CACertFile))
	for _, bundle := range []string{short + long, long + short} {
		clitest.WriteText(t, filepath.Join(dir, "n1", pki.CACertFile), bundle)
		_, err := loadSecurity(&serverConfig{NodeID: "n1", CertDir: filepath.Join(dir, "n1")}, time.Now().Add(2*cmdutil.Day))
		require.NoError(t, err)
	}
}
