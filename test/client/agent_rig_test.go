package client

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
)

const agentPatience = 20 * time.Second

// startAgent runs an agent on a free port, and returns it with its URL.
func startAgent(t *testing.T, flags ...string) (*process, string) {
	t.Helper()
	return startAgentBy(t, []string{binary}, flags...)
}

// startAgentBy is startAgent with a command that ends in the server's program.
func startAgentBy(t *testing.T, command []string, flags ...string) (*process, string) {
	t.Helper()
	p := startAs(t, command[0], slices.Concat(command[1:], []string{"agent", "--listen", "127.0.0.1:0"}, flags)...)
	p.await()
	text, err := os.ReadFile(p.ready)
	require.NoError(t, err)
	var ready struct{ URLs []string }
	require.NoError(t, json.Unmarshal(text, &ready))
	return p, ready.URLs[0]
}

// agentDoor calls the API of an agent or a server as a script does.
type agentDoor struct {
	t         *testing.T
	url, key  string
	transport http.RoundTripper
}

func agentAt(t *testing.T, url, key string) agentDoor {
	transport := &http.Transport{DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		_, port, _ := net.SplitHostPort(address)
		return new(net.Dialer).DialContext(ctx, network, "127.0.0.1:"+port)
	}}
	t.Cleanup(transport.CloseIdleConnections)
	return agentDoor{t, url, key, transport}
}

// agentReply has the status 0 if there was none.
type agentReply struct {
	status int
	header http.Header
	body   map[string]any
}

func (r agentReply) text(name string) string {
	text, _ := r.body[name].(string)
	return text
}

// ask may be called from any goroutine. headers are names and values in turn.
func (d agentDoor) ask(method, path, body string, headers ...string) agentReply {
	ctx, cancel := context.WithTimeout(d.t.Context(), 2*agentPatience)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, d.url+path, strings.NewReader(body))
	if err != nil {
		return agentReply{body: map[string]any{"error": err}}
	}
	req.Header.Set("Authorization", "Bearer "+d.key)
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	res, err := d.transport.RoundTrip(req)
	if err != nil {
		return agentReply{body: map[string]any{"error": err}}
	}
	defer res.Body.Close()
	got := agentReply{status: res.StatusCode, header: res.Header}
	_ = json.NewDecoder(res.Body).Decode(&got.body) // 204 has none
	return got
}

// do posts an operation, and requires a status.
func (d agentDoor) do(status int, op, body string, headers ...string) agentReply {
	d.t.Helper()
	got := d.ask(http.MethodPost, "/api/v1/licenses/"+op, body, headers...)
	require.Equal(d.t, status, got.status, "%s %s: %v", op, body, got.body)
	return got
}

func (d agentDoor) items(list string) []any {
	d.t.Helper()
	got := d.ask(http.MethodGet, "/api/v1/"+list+"?limit=100&consistency=linearizable", "")
	require.Equal(d.t, http.StatusOK, got.status, got.body)
	return got.body["items"].([]any)
}

func (d agentDoor) awaitItems(list string, n int) {
	d.t.Helper()
	waitFor(d.t, agentPatience, fmt.Sprintf("%d in %s", n, list), func() bool { return len(d.items(list)) == n })
}

// leaseOf returns the body of a call about the lease of a reply, with more members.
func (r agentReply) leaseOf(more ...string) string {
	return "{" + strings.Join(append(more, `"lease_id":"`+r.text("lease_id")+`"`), ",") + "}"
}

// agentLink is the network between an agent and its server.
type agentLink struct {
	address     string
	connections atomic.Int64
	flow        sync.RWMutex // held by a test: nothing gets through

	mu   sync.Mutex
	down bool
	open []net.Conn
}

func startAgentLink(t *testing.T, server string) *agentLink {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	l := &agentLink{address: listener.Addr().String()}
	t.Cleanup(func() { listener.Close(); l.cut(true) })
	go func() {
		for near, err := listener.Accept(); err == nil; near, err = listener.Accept() {
			far, err := net.Dial("tcp", server)
			l.mu.Lock()
			if err == nil && !l.down {
				l.connections.Add(1)
				l.open = append(l.open, near, far)
				go l.pump(near, far)
				go l.pump(far, near)
			} else if near.Close(); err == nil {
				far.Close()
			}
			l.mu.Unlock()
		}
	}()
	return l
}

func (l *agentLink) pump(from, to net.Conn) {
	defer to.Close()
	buffer := make([]byte, 32<<10)
	for n, err := from.Read(buffer); err == nil; n, err = from.Read(buffer) {
		l.flow.RLock()
		_, _ = to.Write(buffer[:n]) // the other direction notices
		l.flow.RUnlock()
	}
}

func (l *agentLink) cut(down bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.down = down; down {
		for _, conn := range l.open {
			conn.Close()
		}
	}
}

const agentProductEnv = "AGENT_TEST_PRODUCT"

// init makes this binary the program that startAgentApplication runs, before TestMain would build a server. It
// takes a seat by the Go client, and holds it until it is killed or its input ends.
func init() {
	product := os.Getenv(agentProductEnv)
	if product == "" {
		return
	}
	c, err := licenseclient.New(licenseclient.Options{
		ServerURL: os.Getenv(licenseclient.EnvServerURL), APIKey: os.Getenv(licenseclient.EnvAPIKey), LeaseDir: os.DevNull,
	})
	var lease *licenseclient.Lease
	if err == nil {
		lease, err = c.Checkout(context.Background(), seat(product))
	}
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	fmt.Println(lease.ID)
	_, _ = io.Copy(io.Discard, os.Stdin)
	os.Exit(0)
}

// startIdler runs a program that waits for its input, and returns its output and what kills it.
func startIdler(t *testing.T, cmd *exec.Cmd) (out *bufio.Reader, kill func()) {
	t.Helper()
	_, err := cmd.StdinPipe()
	require.NoError(t, err)
	stdout, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	kill = sync.OnceFunc(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	t.Cleanup(kill)
	return bufio.NewReader(stdout), kill
}

func (d agentDoor) environment() []string {
	return []string{licenseclient.EnvServerURL + "=" + d.url, licenseclient.EnvAPIKey + "=" + d.key}
}

func startAgentApplication(d agentDoor, product string) (lease agentReply, kill func()) {
	d.t.Helper()
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(append(os.Environ(), d.environment()...), agentProductEnv+"="+product)
	out, kill := startIdler(d.t, cmd)
	line, _ := out.ReadString('\n')
	require.True(d.t, strings.HasPrefix(line, "lease-"), line)
	return agentReply{body: map[string]any{"lease_id": strings.TrimSpace(line)}}, kill
}

// agentRefuses runs a command that must fail with a code and say something.
func agentRefuses(t *testing.T, environment []string, code int, says string, args ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), startWithin)
	defer cancel()
	cmd := exec.CommandContext(ctx, binary, append([]string{"agent"}, args...)...)
	var stderr bytes.Buffer
	cmd.Env, cmd.Stderr = append(os.Environ(), environment...), &stderr
	require.Error(t, cmd.Run(), args)
	require.Contains(t, stderr.String(), says)
	require.Equal(t, code, cmd.ProcessState.ExitCode(), stderr.String())
}
