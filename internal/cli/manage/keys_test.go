package manage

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
	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

// securedCluster is a cluster of three nodes with certificates, in the test's process, and a client that checks
// out licenses all the time.
type securedCluster struct {
	t     *testing.T
	certs string // with a folder for each node
	nodes []*clitest.TestNode
	stop  context.CancelFunc
	key   string   // of the client
	done  chan int // how many were checked out and returned
}

const joinTokenFile = "join.token"

func startSecured(t *testing.T) *securedCluster {
	t.Helper()
	s := &securedCluster{t: t, certs: clitest.NewCerts(t), done: make(chan int, 1)}
	clitest.MustRun(t, "cert", "create-node", "--cert-dir", s.certs, "--node-id", "n3")
	s.nodes = clitest.NewNodes(t, 3, "--bootstrap-expect", "3", "--groups", "2", "--election-timeout", "1s")
	for _, n := range s.nodes {
		own := filepath.Join(s.certs, n.Args[2])
		s.write(n, joinTokenFile, "first")
		s.write(n, pki.KEKFile, clitest.ReadText(t, filepath.Join(s.certs, pki.KEKFile)))
		n.Args[5] = "--cert-dir=" + own                                                                        // instead of --insecure
		n.Args[7] = strings.Join([]string{s.nodes[0].Args[15], s.nodes[1].Args[15], s.nodes[2].Args[15]}, ",") // --join
		n.Args = append(n.Args, "--kek-file", filepath.Join(own, pki.KEKFile), "--join-token-file", filepath.Join(own, joinTokenFile))
		n.Run(t)
	}
	t.Cleanup(func() { // a node whose folder goes before it has ended ends the process
		for _, n := range s.nodes {
			if n.Stop(); t.Failed() {
				select {
				case <-n.Done:
				case <-time.After(10 * time.Second): // the test has drained it
				}
			}
		}
	})
	for _, n := range s.nodes {
		n.AwaitLog(t, "node is ready", 1)
	}
	t.Setenv(cmdutil.AdminTokenEnv, strings.TrimSpace(clitest.ReadText(t, filepath.Join(s.nodes[0].Args[4], "admin.token"))))
	made := createdTenant{}
	require.NoError(t, json.Unmarshal([]byte(s.operate("tenant", "create", "--id", "acme", "--license", "cad", "--commit", "2", "--max-overage", "0", "-o", "json")), &made))
	s.key = made.APIKey
	s.checkOut()
	return s
}

// checkOut starts the client, which trusts the CAs that the first node does.
func (s *securedCluster) checkOut() {
	transport, err := cmdutil.NewHTTPTransport(filepath.Join(s.certs, "n1", pki.CACertFile))
	require.NoError(s.t, err)
	client, err := licenseclient.New(licenseclient.Options{
		ServerURL: "https://acme.localhost" + s.nodes[0].HTTP[strings.LastIndex(s.nodes[0].HTTP, ":"):], APIKey: s.key,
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
	return clitest.MustRun(s.t, append(args, "--admin", "https://"+s.nodes[0].Admin, "--ca-file", filepath.Join(s.certs, "n1", pki.CACertFile))...)
}

func (s *securedCluster) write(n *clitest.TestNode, name string, lines ...string) {
	s.t.Helper()
	require.NoError(s.t, os.WriteFile(filepath.Join(s.certs, n.Args[2], name), []byte(strings.Join(lines, "\n")+"\n"), files.ModeSecret))
}

// hangUp sends SIGHUP to this process, and so to all of its nodes.
func hangUp(t *testing.T) {
	t.Helper()
	self, err := os.FindProcess(os.Getpid())
	require.NoError(t, err)
	require.NoError(t, self.Signal(syscall.SIGHUP))
}

// replace writes a file of a node, and returns once the node uses it.
func (s *securedCluster) replace(n *clitest.TestNode, name string, lines ...string) {
	s.t.Helper()
	s.write(n, name, lines...)
	// All nodes read theirs again. Each is awaited, so that no late reload is taken for the next one.
	reloaded := make([]int, len(s.nodes))
	for i, n := range s.nodes {
		reloaded[i] = strings.Count(n.Stderr.String(), "were reloaded")
	}
	hangUp(s.t)
	for i, n := range s.nodes {
		n.AwaitLog(s.t, "were reloaded", reloaded[i]+1)
	}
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
		n.Drain(s.t)
	}
}

// TestSharedKeysAreReplaced: join token and gossip key, node by node, in the steps that operators follow.
func TestSharedKeysAreReplaced(t *testing.T) {
	s := startSecured(t)
	first, second := strings.TrimSpace(clitest.ReadText(t, filepath.Join(s.certs, pki.GossipKeyFile))), hex.EncodeToString(pki.NewSecret())
	n1 := s.nodes[0]
	s.replace(n1, pki.GossipKeyFile, second)
	n1.AwaitLog(t, "the gossip key in use is no longer among the node's", 1)

	for _, step := range [][]string{{"first", "second"}, {"second", "first"}, {"second"}} {
		keys := strings.Split(strings.NewReplacer("first", first, "second", second).Replace(strings.Join(step, " ")), " ")
		for _, n := range s.nodes {
			s.replace(n, joinTokenFile, step...)
			s.replace(n, pki.GossipKeyFile, keys...)
		}
	}
	require.NotContains(t, n1.Stderr.String(), "member left", "gossip was never interrupted")
	// A node that starts has only the new ones.
	s.nodes[2].Drain(t)
	s.nodes[2].Run(t)
	s.nodes[2].AwaitLog(t, "node is ready", 1)
	require.Equal(t, 3, strings.Count(s.operate("cluster", "status"), " alive "))
	s.drain()
}

// TestKEKIsReplaced: afterwards the nodes start with the new key alone, and nothing in their folders can be opened
// with the old one.
func TestKEKIsReplaced(t *testing.T) {
	s := startSecured(t)
	s.operate("cluster", "rotate-signing-key")
	first, second := strings.TrimSpace(clitest.ReadText(t, filepath.Join(s.certs, pki.KEKFile))), hex.EncodeToString(pki.NewSecret())
	backups, both := t.TempDir(), filepath.Join(s.certs, "n1", pki.KEKFile)
	s.operate("cluster", "backup", "--to", backups)
	for _, n := range s.nodes[:2] {
		s.replace(n, pki.KEKFile, second, first)
	}
	code, _, errs := clitest.RunCommand(t, "cluster", "rewrap", "--admin", "https://"+s.nodes[0].Admin, "--ca-file", filepath.Join(s.certs, "n1", pki.CACertFile))
	require.Equal(t, cmdutil.ExitFailed, code)
	require.Contains(t, errs, "node n3 lacks the key")
	s.replace(s.nodes[2], pki.KEKFile, second, first)
	old := strings.TrimSpace(clitest.ReadText(t, filepath.Join(s.nodes[0].Args[4], "kek.id")))
	require.Contains(t, s.operate("cluster", "rewrap"), "No node needs "+old+" any more")
	clitest.MustRun(t, "cluster", "backup", "verify", backups, "--kek-file", both)
	s.operate("cluster", "backup", "--to", backups)
	clitest.MustRun(t, "cluster", "backup", "verify", backups, "--kek-file", both)
	for _, n := range s.nodes {
		s.replace(n, pki.KEKFile, second)
		require.NotContains(t, n.Stderr.String(), "step by step")
	}
	for i, n := range s.nodes {
		n.Drain(t)
		if i == 2 { // it gets everything from the others
			require.NoError(t, os.RemoveAll(n.Args[4]))
		}
		n.Run(t)
		n.AwaitLog(t, "node is ready", 1)
	}
	s.drain()
	for _, n := range s.nodes {
		require.NotEqual(t, old, strings.TrimSpace(clitest.ReadText(t, filepath.Join(n.Args[4], "kek.id"))))
	}
}

// TestCAIsReplaced follows the steps of docs/operators/renew-certificates.md.
func TestCAIsReplaced(t *testing.T) {
	s := startSecured(t)
	next := filepath.Join(t.TempDir(), "certs2")
	clitest.MustRun(t, "cert", "create-ca", "--cert-dir", next)
	require.NoError(t, os.WriteFile(filepath.Join(next, pki.GossipKeyFile), []byte(clitest.ReadText(t, filepath.Join(s.certs, pki.GossipKeyFile))), files.ModeSecret))
	first, second := clitest.ReadText(t, filepath.Join(s.certs, pki.CACertFile)), clitest.ReadText(t, filepath.Join(next, pki.CACertFile))
	for _, n := range s.nodes {
		s.replace(n, pki.CACertFile, second, first)
	}
	s.stopClient()
	s.checkOut() // with both CAs

	for _, n := range s.nodes {
		id := n.Args[2]
		clitest.MustRun(t, "cert", "create-node", "--cert-dir", next, "--node-id", id)
		s.write(n, pki.NodeKeyFile, clitest.ReadText(t, filepath.Join(next, id, pki.NodeKeyFile)))
		s.replace(n, pki.NodeCertFile, clitest.ReadText(t, filepath.Join(next, id, pki.NodeCertFile)))
	}
	for _, n := range s.nodes {
		s.replace(n, pki.CACertFile, second)
	}
	for _, n := range s.nodes { // every connection is made anew
		n.Drain(t)
		n.Run(t)
		n.AwaitLog(t, "node is ready", 1)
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
	require.Contains(t, clitest.MustRun(t, "cert", "revoke-node", "--cert-dir", s.certs, "--node-id", "n3"), "of n3 (1), 1 in all")
	list := clitest.ReadText(t, filepath.Join(s.certs, pki.CRLFile))
	for _, n := range s.nodes[:2] {
		s.replace(n, pki.CRLFile, list)
		n.AwaitLog(t, "connections of a revoked certificate are closed", 1)
	}
	await("n3:unknown", 3)

	clitest.MustRun(t, "cert", "create-node", "--cert-dir", s.certs, "--node-id", "n3")
	reloaded := strings.Count(stolen.Stderr.String(), "were reloaded")
	hangUp(t)
	stolen.AwaitLog(t, "were reloaded", reloaded+1)
	await("n3:follower", 3)
	s.drain()
}
