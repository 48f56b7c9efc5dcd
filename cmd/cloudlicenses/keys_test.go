package main

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
)

// securedCluster is a cluster of three nodes with certificates, in the test's process, and a client that checks
// out licenses all the time.
type securedCluster struct {
	t     *testing.T
	certs string // with a folder for each node
	nodes []*testNode
	stop  context.CancelFunc
	key   string   // of the client
	done  chan int // how many were checked out and returned
}

const joinTokenFile = "join.token"

func startSecured(t *testing.T) *securedCluster {
	t.Helper()
	s := &securedCluster{t: t, certs: newCerts(t), done: make(chan int, 1)}
	mustRun(t, "cert", "create-node", "--cert-dir", s.certs, "--node-id", "n3")
	s.nodes = newNodes(t, 3, "--bootstrap-expect", "3", "--groups", "2", "--election-timeout", "1s")
	for _, n := range s.nodes {
		own := filepath.Join(s.certs, n.args[2])
		s.write(n, joinTokenFile, "first")
		s.write(n, kekFile, readText(t, filepath.Join(s.certs, kekFile)))
		n.args[5] = "--cert-dir=" + own                                                                        // instead of --insecure
		n.args[7] = strings.Join([]string{s.nodes[0].args[15], s.nodes[1].args[15], s.nodes[2].args[15]}, ",") // --join
		n.args = append(n.args, "--kek-file", filepath.Join(own, kekFile), "--join-token-file", filepath.Join(own, joinTokenFile))
		n.run(t)
	}
	t.Cleanup(func() { // a node whose folder goes before it has ended ends the process
		for _, n := range s.nodes {
			if n.stop(); t.Failed() {
				select {
				case <-n.done:
				case <-time.After(10 * time.Second): // the test has drained it
				}
			}
		}
	})
	for _, n := range s.nodes {
		n.awaitLog(t, "node is ready", 1)
	}
	t.Setenv(adminTokenEnv, strings.TrimSpace(readText(t, filepath.Join(s.nodes[0].args[4], "admin.token"))))
	made := createdTenant{}
	require.NoError(t, json.Unmarshal([]byte(s.operate("tenant", "create", "--id", "acme", "--license", "cad", "--commit", "2", "--max-overage", "0", "-o", "json")), &made))
	s.key = made.APIKey
	s.checkOut()
	return s
}

// checkOut starts the client, which trusts the CAs that the first node does.
func (s *securedCluster) checkOut() {
	transport, err := newHTTPTransport(filepath.Join(s.certs, "n1", caCertFile))
	require.NoError(s.t, err)
	client, err := licenseclient.New(licenseclient.Options{
		ServerURL: "https://acme.localhost" + s.nodes[0].http[strings.LastIndex(s.nodes[0].http, ":"):], APIKey: s.key,
		HTTPClient: &http.Client{Transport: transport}, Timeout: time.Minute,
	})
	require.NoError(s.t, err)
	var ctx context.Context
	ctx, s.stop = context.WithCancel(context.Background())
	s.t.Cleanup(s.stop)
	go func() {
		count := 0
		for pace := time.Tick(20 * time.Millisecond); ctx.Err() == nil; count++ {
			<-pace
			lease, err := client.Checkout(context.Background(), licenseclient.CheckoutRequest{ProductID: "cad", User: "ann"})
			if err == nil {
				err = lease.Return(context.Background())
			}
			if err != nil {
				s.t.Errorf("after %d checkouts: %v", count, err)
				break
			}
		}
		s.done <- count
	}()
}

// operate runs an operators' command at the first node.
func (s *securedCluster) operate(args ...string) string {
	s.t.Helper()
	return mustRun(s.t, append(args, "--admin", "https://"+s.nodes[0].admin, "--ca-file", filepath.Join(s.certs, "n1", caCertFile))...)
}

func (s *securedCluster) write(n *testNode, name string, lines ...string) {
	s.t.Helper()
	require.NoError(s.t, os.WriteFile(filepath.Join(s.certs, n.args[2], name), []byte(strings.Join(lines, "\n")+"\n"), modeSecret))
}

// hangUp sends SIGHUP to this process, and so to all of its nodes.
func hangUp(t *testing.T) {
	t.Helper()
	self, err := os.FindProcess(os.Getpid())
	require.NoError(t, err)
	require.NoError(t, self.Signal(syscall.SIGHUP))
}

// replace writes a file of a node, and returns once the node has read it.
func (s *securedCluster) replace(n *testNode, name string, lines ...string) {
	s.t.Helper()
	reloaded := strings.Count(n.stderr.String(), "were reloaded")
	s.write(n, name, lines...)
	hangUp(s.t) // the others read theirs again, too
	n.awaitLog(s.t, "were reloaded", reloaded+1)
}

// stopClient stops the client, which was served all the time.
func (s *securedCluster) stopClient() {
	s.t.Helper()
	s.stop()
	require.Positive(s.t, <-s.done)
}

func (s *securedCluster) drain() {
	s.t.Helper()
	s.stopClient()
	for _, n := range s.nodes {
		n.drain(s.t)
	}
}

// awaitLog waits until a node has logged a text so many times.
func (n *testNode) awaitLog(t *testing.T, text string, times int) {
	t.Helper()
	require.Eventually(t, func() bool { return strings.Count(n.stderr.String(), text) >= times }, time.Minute, 10*time.Millisecond, "%s: %s", text, n.stderr)
}

// TestSharedKeysAreReplaced: join token and gossip key, node by node, in the steps that operators follow.
func TestSharedKeysAreReplaced(t *testing.T) {
	s := startSecured(t)
	first, second := strings.TrimSpace(readText(t, filepath.Join(s.certs, gossipKeyFile))), hex.EncodeToString(newSecret())
	n1 := s.nodes[0]
	s.replace(n1, gossipKeyFile, second)
	n1.awaitLog(t, "the gossip key in use is no longer among the node's", 1)

	for _, step := range [][]string{{"first", "second"}, {"second", "first"}, {"second"}} {
		keys := strings.Split(strings.NewReplacer("first", first, "second", second).Replace(strings.Join(step, " ")), " ")
		for _, n := range s.nodes {
			s.replace(n, joinTokenFile, step...)
			s.replace(n, gossipKeyFile, keys...)
		}
	}
	require.NotContains(t, n1.stderr.String(), "member left", "gossip was never interrupted")
	// A node that starts has only the new ones.
	s.nodes[2].drain(t)
	s.nodes[2].run(t)
	s.nodes[2].awaitLog(t, "node is ready", 1)
	require.Equal(t, 3, strings.Count(s.operate("cluster", "status"), " alive "))
	s.drain()
}

// TestKEKIsReplaced: afterwards the nodes start with the new key alone, and nothing in their folders can be opened
// with the old one.
func TestKEKIsReplaced(t *testing.T) {
	s := startSecured(t)
	s.operate("cluster", "rotate-signing-key")
	first, second := strings.TrimSpace(readText(t, filepath.Join(s.certs, kekFile))), hex.EncodeToString(newSecret())
	backups, both := t.TempDir(), filepath.Join(s.certs, "n1", kekFile)
	s.operate("cluster", "backup", "--to", backups)
	for _, n := range s.nodes[:2] {
		s.replace(n, kekFile, second, first)
	}
	code, _, errs := runCommand(t, "cluster", "rewrap", "--admin", "https://"+s.nodes[0].admin, "--ca-file", filepath.Join(s.certs, "n1", caCertFile))
	require.Equal(t, exitFailed, code)
	require.Contains(t, errs, "node n3 lacks the key")
	s.replace(s.nodes[2], kekFile, second, first)
	old := strings.TrimSpace(readText(t, filepath.Join(s.nodes[0].args[4], "kek.id")))
	require.Contains(t, s.operate("cluster", "rewrap"), "No node needs "+old+" any more")
	mustRun(t, "cluster", "backup", "verify", backups, "--kek-file", both)
	s.operate("cluster", "backup", "--to", backups)
	mustRun(t, "cluster", "backup", "verify", backups, "--kek-file", both)
	for _, n := range s.nodes {
		s.replace(n, kekFile, second)
		require.NotContains(t, n.stderr.String(), "step by step")
	}
	for i, n := range s.nodes {
		n.drain(t)
		if i == 2 { // it gets everything from the others
			require.NoError(t, os.RemoveAll(n.args[4]))
		}
		n.run(t)
		n.awaitLog(t, "node is ready", 1)
	}
	s.drain()
	for _, n := range s.nodes {
		require.NotEqual(t, old, strings.TrimSpace(readText(t, filepath.Join(n.args[4], "kek.id"))))
	}
}

// TestCAIsReplaced follows the steps of docs/operations.md.
func TestCAIsReplaced(t *testing.T) {
	s := startSecured(t)
	next := filepath.Join(t.TempDir(), "certs2")
	mustRun(t, "cert", "create-ca", "--cert-dir", next)
	require.NoError(t, os.WriteFile(filepath.Join(next, gossipKeyFile), []byte(readText(t, filepath.Join(s.certs, gossipKeyFile))), modeSecret))
	first, second := readText(t, filepath.Join(s.certs, caCertFile)), readText(t, filepath.Join(next, caCertFile))
	for _, n := range s.nodes {
		s.replace(n, caCertFile, second, first)
	}
	s.stopClient()
	s.checkOut() // with both CAs

	for _, n := range s.nodes {
		id := n.args[2]
		mustRun(t, "cert", "create-node", "--cert-dir", next, "--node-id", id)
		s.write(n, nodeKeyFile, readText(t, filepath.Join(next, id, nodeKeyFile)))
		s.replace(n, nodeCertFile, readText(t, filepath.Join(next, id, nodeCertFile)))
	}
	for _, n := range s.nodes {
		s.replace(n, caCertFile, second)
	}
	for _, n := range s.nodes { // every connection is made anew
		n.drain(t)
		n.run(t)
		n.awaitLog(t, "node is ready", 1)
	}
	require.Equal(t, 3, strings.Count(s.operate("cluster", "status"), " alive "))
	s.drain()
}

// TestNodeIsRevoked: the other nodes close the connections of a stolen node, and refuse it until it has a new
// certificate.
func TestNodeIsRevoked(t *testing.T) {
	s := startSecured(t)
	stolen := s.nodes[2]
	await := func(replicas string, times int) {
		t.Helper()
		require.Eventually(t, func() bool { return strings.Count(s.operate("cluster", "status"), replicas) == times }, time.Minute, 50*time.Millisecond, replicas)
	}
	s.operate("cluster", "drain", "n3", "--wait", "1m")
	await("n3:follower", 3)
	require.Contains(t, mustRun(t, "cert", "revoke-node", "--cert-dir", s.certs, "--node-id", "n3"), "of n3 (1), 1 in all")
	list := readText(t, filepath.Join(s.certs, crlFile))
	for _, n := range s.nodes[:2] {
		s.replace(n, crlFile, list)
		n.awaitLog(t, "connections of a revoked certificate are closed", 1)
	}
	await("n3:unknown", 3)

	mustRun(t, "cert", "create-node", "--cert-dir", s.certs, "--node-id", "n3")
	reloaded := strings.Count(stolen.stderr.String(), "were reloaded")
	hangUp(t)
	stolen.awaitLog(t, "were reloaded", reloaded+1)
	await("n3:follower", 3)
	s.drain()
}
