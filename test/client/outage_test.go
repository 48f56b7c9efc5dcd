package client

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

// operator runs an operator's command at a node, and returns its exit code and all that it prints.
func (s *servers) operator(node int, token string, args ...string) (int, string) {
	s.t.Helper()
	scheme, _, _ := strings.Cut(s.ready[0].Nodes[0].Admin, ":")
	cmd := exec.CommandContext(s.t.Context(), binary, append(args, "--admin", scheme+"://"+s.address(node, 1))...)
	cmd.Env = append(os.Environ(), "CLOUDLICENSES_ADMIN_TOKEN="+token)
	out, err := cmd.CombinedOutput()
	require.NotNil(s.t, cmd.ProcessState, "%v", err)
	return cmd.ProcessState.ExitCode(), string(out)
}

// awaitStatus returns the output of `cluster status` at a node once it has a text.
func (s *servers) awaitStatus(node int, text string, flags ...string) (out string) {
	s.t.Helper()
	defer func() {
		if s.t.Failed() {
			s.t.Log(out)
		}
	}()
	waitFor(s.t, startWithin, text, func() bool {
		_, out = s.operator(node, s.ready[0].AdminToken, append([]string{"cluster", "status"}, flags...)...)
		return strings.Contains(out, text)
	})
	return out
}

// exit waits for a process to end by itself, and returns what it has written.
func (p *process) exit() string {
	p.t.Helper()
	waitFor(p.t, startWithin, "the end of the process", p.hasEnded)
	require.Equal(p.t, 1, p.cmd.ProcessState.ExitCode())
	return p.output.String()
}

func (p *process) hasEnded() bool {
	select {
	case <-p.ended:
		return true
	default:
		return false
	}
}

// answerOf returns the status of one request.
func answerOf(t *testing.T, method, url, token, body string) int {
	request, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	if !assert.NoError(t, err) {
		return 0
	}
	request.Header.Set("Authorization", "Bearer "+token)
	response, err := http.DefaultClient.Do(request)
	if !assert.NoError(t, err, url) {
		return 0
	}
	assert.NoError(t, response.Body.Close())
	return response.StatusCode
}

// readEverything calls each route that operators read. None may fail, or deny that the tenant acme exists.
func readEverything(t *testing.T, admin, token string) {
	fill := strings.NewReplacer("{tenant}", "acme", "{group}", "1")
	var reads sync.WaitGroup
	count := 0
	text, err := os.ReadFile("../../api/openapi.yaml")
	require.NoError(t, err)
	var api struct{ Paths map[string]map[string]any }
	require.NoError(t, yaml.Unmarshal(text, &api))
	for path, methods := range api.Paths {
		if _, reading := methods["get"]; !reading || !strings.HasPrefix(path, "/v1/") {
			continue
		}
		count++
		reads.Go(func() {
			path := fill.Replace(path)
			status := answerOf(t, "GET", admin+path, token, "")
			assert.NotEqual(t, 500, status, path)
			assert.False(t, status == 404 && !strings.Contains(path, "{"), "%s is not found", path)
		})
	}
	reads.Wait()
	require.Greater(t, count, 40)
}

// After a power cut, one node comes back. Then all do, at addresses that none of them knows.
func TestOperatorsCommandsWorkAfterAPowerCut(t *testing.T) {
	s := startServers(t, func(int) []string { return []string{"--insecure"} })
	first := s.ready[0].AdminToken
	token := func(name, scope string) string {
		var made struct{ Token string }
		_, out := s.operator(0, first, "cluster", "token", "create", name, "--scope", scope, "-o", "json")
		require.NoError(t, json.Unmarshal([]byte(out), &made), out)
		return made.Token
	}
	reader, monitor, revoked := token("ann", "read"), token("bob", "monitor"), token("carl", "all")
	s.operator(0, first, "cluster", "token", "revoke", "carl")
	s.tenant("acme", 5, 0)
	s.awaitStatus(1, "All is well")
	for i := range nodes {
		s.processes[i].kill()
	}

	earlier := strings.Join([]string{s.address(0, 3), s.address(1, 3), s.address(2, 3)}, ",")
	s.port = freePorts(t, nodes*portsOfNode)
	restart := func(i int) { s.startWith(i, "--insecure", "--bootstrap-expect", "3", "--join", earlier) }
	restart(1)
	out := s.awaitStatus(1, "Without a majority")
	require.Contains(t, out, "Missing: n1 (does not answer), n3 (does not answer). Start them")
	require.Contains(t, out, "n2 is not ready: the node has not joined its cluster yet.")
	require.Contains(t, out, "started: n1, n3. If a node runs at a new address, name that with 'cluster join'.")
	code, out := s.operator(1, first, "cluster", "doctor", "--to", filepath.Join(t.TempDir(), "cluster.tar.gz"))
	require.Zero(t, code, out)
	require.NotContains(t, out, "Not in the archive")

	admin := "http://" + s.address(1, 1)
	require.Equal(t, 503, answerOf(t, "GET", admin+"/readyz", "", ""))
	ask(t, admin, "", "GET", "/v1/tokens", reader, "", 200)
	ask(t, admin, "", "GET", "/v1/tokens", monitor, "", 403)
	_, out = s.operator(1, revoked, "cluster", "status")
	require.Contains(t, out, "401 key_revoked")
	ask(t, admin, "", "GET", "/v1/cluster", "made-up", "", 401)
	ask(t, admin, "", "POST", "/v1/cluster/join", reader, `{"addresses":["127.0.0.1:1"]}`, 403)
	for path, body := range map[string]string{"/v1/cluster/upgrade": `{"hold":true}`, "/v1/cluster/remove": `{"node":"n1"}`, "/v1/cluster/drain": `{}`, "/v1/tokens/ann/revoke": ""} {
		require.Equal(t, 503, answerOf(t, "POST", admin+path, first, body), path)
	}
	readEverything(t, admin, first)

	restart(0)
	restart(2)
	s.awaitStatus(0, "Without a majority")
	s.awaitStatus(2, "Without a majority")
	code, out = s.operator(1, first, "cluster", "join", s.address(0, 3), s.address(2, 3))
	require.Zero(t, code, out)
	s.awaitStatus(1, "All is well")
	ask(t, admin, "", "GET", "/v1/tenants/acme", first, "", 200)
}

// grow starts n1 alone, gives it a tenant, and adds two nodes.
func grow(t *testing.T) *servers {
	t.Helper()
	s := &servers{t: t, port: freePorts(t, nodes*portsOfNode), folder: t.TempDir()}
	s.startWith(0, "--insecure", "--bootstrap-expect", "1")
	s.ready[0] = s.processes[0].await()
	s.tenant("acme", 5, 0, "--owner-email", "owner@acme.example")
	out := s.awaitStatus(0, "Note: n1: it has no way to send email, and has 1 waiting. Set --smtp-addr")
	require.NotContains(t, out, "--bootstrap-expect", "alone, it needs that")
	for i := 1; i < nodes; i++ {
		s.startWith(i, "--insecure", "--join", s.address(0, 3))
	}
	require.Contains(t, s.awaitStatus(0, "All is well: nodes 3"), "\nNote: n1: with --bootstrap-expect 1, it could found a second cluster")
	return s
}

// The first node of a grown cluster loses its disk, and is started with its first settings.
func TestEmptyClusterNeverDisplacesARealOne(t *testing.T) {
	s := grow(t)
	first := filepath.Join(s.folder, "0")
	loseDisk := func() {
		s.processes[0].kill()
		require.NoError(t, os.RemoveAll(first))
	}
	startFirst := func(flags ...string) { s.startWith(0, append(flags, "--insecure", "--bootstrap-expect", "1")...) }
	servesTheTenant := func() {
		t.Helper()
		require.Equal(t, s.ready[0].AdminToken, s.processes[0].await().AdminToken)
		s.awaitStatus(0, "All is well: nodes 3")
		ask(t, "http://"+s.address(0, 1), "", "GET", "/v1/tenants/acme", s.ready[0].AdminToken, "", 200)
	}

	loseDisk() // while the others run, they call it, and it waits for them
	s.awaitStatus(1, "an empty data folder, with --join and without --bootstrap-expect 1")
	startFirst()
	servesTheTenant()

	s.processes[1].kill()
	s.processes[2].kill()
	loseDisk() // it starts before the others
	startFirst()
	require.NotEqual(t, s.ready[0].AdminToken, s.processes[0].await().AdminToken)
	s.startWith(1, "--insecure", "--join", s.address(0, 3))
	const yielded = "which never had an account and has yielded to cluster"
	require.Contains(t, s.processes[0].exit(), yielded)
	startFirst() // as a service manager would
	require.Contains(t, s.processes[0].exit(), yielded)
	require.False(t, s.processes[1].hasEnded())

	require.NoError(t, os.Rename(first, first+".aside")) // it is replaced a second time, before the others have a leader
	s.startWith(0, "--insecure", "--join", s.address(1, 3))
	s.awaitStatus(1, "n1    alive")
	s.startWith(2, "--insecure", "--join", s.address(0, 3))
	servesTheTenant()
	for _, p := range s.processes[1:] {
		p.stop()
		require.NotContains(t, p.output.String(), "with an empty one")
		require.NotContains(t, p.output.String(), "start with an empty")
	}
}

// dropClientAuth replaces a node's certificate with one that other nodes refuse when it calls them.
func dropClientAuth(t *testing.T, certs, node string) {
	t.Helper()
	ca, err := tls.LoadX509KeyPair(filepath.Join(certs, "ca.crt"), filepath.Join(certs, "ca.key"))
	require.NoError(t, err)
	path := filepath.Join(certs, node, "node.crt")
	own, err := tls.LoadX509KeyPair(path, filepath.Join(certs, node, "node.key"))
	require.NoError(t, err)
	own.Leaf.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	der, err := x509.CreateCertificate(rand.Reader, own.Leaf, ca.Leaf, own.Leaf.PublicKey, ca.PrivateKey)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600))
}

// After a bad renewal, a restarted node follows its leaders and serves nobody.
func TestNodeThatServesNobodyIsNotWell(t *testing.T) {
	certs := t.TempDir()
	run(t, nil, "cert", "create-ca", "--cert-dir", certs)
	issue := func(i int) {
		run(t, nil, "cert", "create-node", "--cert-dir", certs, "--node-id", "n"+strconv.Itoa(i+1), "--host", "127.0.0.1", "--domain", "localhost")
	}
	for i := range nodes {
		issue(i)
	}
	s := startServers(t, func(i int) []string {
		return []string{"--cert-dir", filepath.Join(certs, "n"+strconv.Itoa(i+1)), "--kek-file", filepath.Join(certs, "kek.key")}
	})
	t.Setenv("CLOUDLICENSES_ADMIN_CA_FILE", filepath.Join(certs, "ca.crt"))
	token := s.ready[0].AdminToken
	s.awaitStatus(2, "All is well")

	dropClientAuth(t, certs, "n1")
	s.processes[0].signal(syscall.SIGHUP)
	require.Contains(t, s.awaitStatus(2, "n1: the last reload of certificates and keys failed"), "clientAuth")
	code, out := s.operator(2, token, "cluster", "drain", "n1", "--wait", "1m")
	require.Zero(t, code, out)
	require.Contains(t, out, "Warning: n1: the last reload of certificates and keys failed, so fix the files before you restart this node")

	s.processes[0].stop()
	s.start(0)
	require.Contains(t, s.awaitStatus(2, "tls: bad certificate"), "n1 is not ready: ")
	require.Contains(t, s.awaitStatus(2, "tls: bad certificate", "-o", "json"), `"not_ready"`, "the portal reads this")
	require.Regexp(t, "^The node at --admin doesn't reach nodes that run and are ready: n2, n3. Don't restart them", s.awaitStatus(0, "clientAuth"))
	code, out = s.operator(2, token, "cluster", "drain", "n2", "--wait", "1ms")
	require.Equal(t, 1, code, out)
	require.Contains(t, out, "don't stop n2 while n1 is not ready")
	s.operator(2, token, "cluster", "drain", "n2", "--cancel")

	issue(0)
	s.processes[0].signal(syscall.SIGHUP)
	s.awaitStatus(2, "All is well")
}
