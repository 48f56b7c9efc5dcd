package main

import (
	"crypto/tls"
	"errors"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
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

	own, others := newCerts(t), newCerts(t)
	n := &node{cfg: nodeConfig{id: "n1"}}
	var err error
	n.cfg.security, err = securityOf(own, "n1")
	require.NoError(t, err)
	probe := func(dir string) error {
		other, err := securityOf(dir, "n2")
		require.NoError(t, err)
		ln, err := tls.Listen("tcp", "127.0.0.1:0", other.raftServer)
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
	ours, others, seed := newCerts(t), newCerts(t), freeAddress(t)
	server := func(id, certs, gossip string, more ...string) []string {
		return append([]string{
			"server", "--node-id", id, "--data-dir", filepath.Join(t.TempDir(), id), "--http", "127.0.0.1:0", "--admin", "127.0.0.1:0",
			"--raft", freeAddress(t), "--gossip", gossip, "--cert-dir", filepath.Join(certs, id), "--kek-file", filepath.Join(certs, kekFile),
		}, more...)
	}
	first, _ := startCommand(t, filepath.Join(t.TempDir(), "ready.json"), server("n1", ours, seed, "--bootstrap-expect", "1", "--groups", "1")...)
	code, _, errs := runCommand(t, server("n2", others, freeAddress(t), "--join", seed)...)
	require.Equal(t, exitFailed, code)
	require.Contains(t, errs, "the gossip key is not that of the node at "+seed)
	key, err := os.ReadFile(filepath.Join(ours, gossipKeyFile))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(others, "n2", gossipKeyFile), key, modeSecret))
	code, _, errs = runCommand(t, server("n2", others, freeAddress(t), "--join", seed)...)
	require.Equal(t, exitFailed, code)
	require.Contains(t, errs, "has a certificate of another CA")
	first.drain(t)
}

// TestWhoIsMissing: nodes that have all met are not started again.
func TestWhoIsMissing(t *testing.T) {
	for want, c := range map[string]struct {
		met, expected int
		found         error
	}{
		"no node in --join answers":                    {1, 0, nil},
		"2 of 3 nodes have met: start the others":      {2, 3, nil},
		"the nodes have met, and are forming":          {3, 3, nil},
		"node n2 at 10.0.0.2:7000: connection refused": {3, 3, errors.New("node n2 at 10.0.0.2:7000: connection refused")},
	} {
		require.Contains(t, whoIsMissing(c.met, c.expected, c.found), want)
	}
}

// TestNodeClock: the two offsets of tests add up.
func TestNodeClock(t *testing.T) {
	require.Nil(t, (&nodeConfig{}).clock())
	file := t.TempDir() + "/offset"
	for _, c := range []nodeConfig{{clockOffset: time.Hour}, {clockOffset: time.Hour, clockOffsetFile: file}} {
		require.WithinDuration(t, time.Now().Add(time.Hour), c.clock()(), time.Minute)
	}
}

// TestPublicURL: replies have the URL that all nodes share, if there is one.
func TestPublicURL(t *testing.T) {
	for want, c := range map[string]nodeConfig{
		"http 8080":  {edgeURL: "http://127.0.0.1:8080"},
		"https 0":    {edgeURL: "https://licenses.example.com"},
		"https 8443": {edgeURL: "http://127.0.0.1:8080", replyURL: "https://licenses.example.com:8443"},
	} {
		scheme, port := c.publicURL()
		require.Equal(t, want, scheme+" "+toText(port))
	}
}
