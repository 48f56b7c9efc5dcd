package node

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

// TestStrangers: nodes that other keys or certificates keep apart will never meet; unreachable ones may.
func TestStrangers(t *testing.T) {
	for reply, want := range map[string]struct {
		says     string
		stranger bool
	}{
		"no installed keys could decrypt the message":                {"the gossip key is not that of the node at n2:7001: give every node the same gossip.key (here certs/gossip.key)", true},
		"remote state is encrypted and encryption is not configured": {"either this node or the one at n2:7001 runs with --insecure, but not both", true},
		"encryption is configured but remote state is not encrypted": {"either this node or the one at n2:7001 runs with --insecure, but not both", true},
		"connection refused": {"gossip with n2:7001: connection refused", false},
	} {
		err := explainGossip("n2:7001", errors.New(reply), "certs")
		require.ErrorContains(t, err, want.says)
		var stranger *strangerError
		require.Equal(t, want.stranger, errors.As(err, &stranger), reply)
	}

	own, others := clitest.NewCerts(t), clitest.NewCerts(t)
	n := &Node{cfg: Config{ID: "n1"}}
	n.cfg.Security.RaftClient = &tls.Config{RootCAs: caPool(t, own), ServerName: pki.NodeName}
	probe := func(dir string) error {
		ln, err := tls.Listen("tcp", "127.0.0.1:0", clitest.ServingAs(t, dir, "n2"))
		require.NoError(t, err)
		defer func() { _ = ln.Close() }()
		go func() {
			if conn, err := ln.Accept(); err == nil {
				_ = conn.(*tls.Conn).Handshake()
				_ = conn.Close()
			}
		}()
		return n.probeCertificate(t.Context(), "n2", ln.Addr().String())
	}
	require.NoError(t, probe(own))
	var stranger *strangerError
	require.ErrorAs(t, probe(others), &stranger)
	require.ErrorContains(t, stranger, "has a certificate of another CA")
	require.ErrorContains(t, stranger, "create-node --node-id n1'")
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, closed.Close())
	err = n.probeCertificate(t.Context(), "n2", closed.Addr().String())
	require.ErrorContains(t, err, "node n2 at "+closed.Addr().String())
	require.False(t, errors.As(err, &stranger))
}

// TestStrangersGiveUp: a new node that the cluster's keys or certificates keep out ends, and says why.
func TestStrangersGiveUp(t *testing.T) {
	t.Parallel()
	ours, others, seed := clitest.NewCerts(t), clitest.NewCerts(t), clitest.FreeAddress(t)
	server := func(id, certs, gossip string, more ...string) []string {
		return append([]string{
			"server", "--node-id", id, "--data-dir", filepath.Join(t.TempDir(), id), "--http", "127.0.0.1:0", "--admin", "127.0.0.1:0",
			"--raft", clitest.FreeAddress(t), "--gossip", gossip, "--cert-dir", filepath.Join(certs, id), "--kek-file", filepath.Join(certs, pki.KEKFile),
		}, more...)
	}
	first, _ := clitest.StartCommand(t, filepath.Join(t.TempDir(), "ready.json"), server("n1", ours, seed, "--bootstrap-expect", "1", "--groups", "1")...)
	code, _, errs := clitest.RunCommand(t, server("n2", others, clitest.FreeAddress(t), "--join", seed)...)
	require.Equal(t, cmdutil.ExitFailed, code)
	require.Contains(t, errs, "the gossip key is not that of the node at "+seed)
	key, err := os.ReadFile(filepath.Join(ours, pki.GossipKeyFile))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(others, "n2", pki.GossipKeyFile), key, files.ModeSecret))
	code, _, errs = clitest.RunCommand(t, server("n2", others, clitest.FreeAddress(t), "--join", seed)...)
	require.Equal(t, cmdutil.ExitFailed, code)
	require.Contains(t, errs, "has a certificate of another CA")
	first.Drain(t)
}

// TestWhoIsMissing: nodes that have all met are not started again.
func TestWhoIsMissing(t *testing.T) {
	for want, c := range map[string]struct {
		met, expected int
		found         error
	}{
		"no node in --join answers":                    {1, 0, nil},
		"the nodes have met":                           {3, 0, nil},
		"2 of 3 nodes have met: start the others":      {2, 3, nil},
		"the nodes have met, and are forming":          {3, 3, nil},
		"node n2 at 10.0.0.2:7000: connection refused": {3, 3, errors.New("node n2 at 10.0.0.2:7000: connection refused")},
	} {
		require.Contains(t, whoIsMissing(c.met, c.expected, c.found), want)
	}
}

// TestPublicURL: replies have the URL that all nodes share, if there is one.
func TestPublicURL(t *testing.T) {
	for want, c := range map[string]Config{
		"http 8080":  {EdgeURL: "http://127.0.0.1:8080"},
		"https 0":    {EdgeURL: "https://licenses.example.com"},
		"https 8443": {EdgeURL: "http://127.0.0.1:8080", PublicURL: "https://licenses.example.com:8443"},
	} {
		scheme, port := c.publicURL()
		require.Equal(t, want, scheme+" "+fmt.Sprint(port))
	}
}

// caPool returns the CA of clitest.NewCerts.
func caPool(t *testing.T, dir string) *x509.CertPool {
	pool := x509.NewCertPool()
	require.True(t, pool.AppendCertsFromPEM([]byte(clitest.ReadText(t, filepath.Join(dir, pki.CACertFile)))))
	return pool
}
