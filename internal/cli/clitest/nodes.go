package clitest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net"
	"net/http"
	"net/mail"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/freeport"
)

// Everywhere claims to listen on all addresses.
type Everywhere struct{ net.Listener }

// Addr implements net.Listener.
func (Everywhere) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv6unspecified, Port: 8080} }

// FreeAddress is an address of this machine that nobody listens on.
func FreeAddress(t *testing.T) string {
	t.Helper()
	address, err := freeport.Addr()
	require.NoError(t, err)
	return address
}

// TestNode is a node that runs in the test's process, with what it was started by.
type TestNode struct {
	*running
	Args        []string
	HTTP, Admin string
}

// StartNodes starts the nodes of one cluster, each with more.
func StartNodes(t *testing.T, count int, more ...string) []*TestNode {
	t.Helper()
	nodes := NewNodes(t, count, more...)
	for _, n := range nodes {
		n.Run(t)
	}
	return nodes
}

// NewNodes returns the nodes of one cluster, which don't run yet.
func NewNodes(t *testing.T, count int, more ...string) []*TestNode {
	t.Helper()
	dir, seed := t.TempDir(), FreeAddress(t)
	nodes := make([]*TestNode, count)
	for i := range nodes {
		gossip := seed
		if i > 0 {
			gossip = FreeAddress(t)
		}
		id := fmt.Sprintf("n%d", i+1)
		n := &TestNode{HTTP: FreeAddress(t), Admin: FreeAddress(t)}
		n.Args = append([]string{
			"server", "--node-id", id, "--data-dir", filepath.Join(dir, id), "--insecure", "--join", seed,
			"--http", n.HTTP, "--admin", n.Admin, "--raft", FreeAddress(t), "--gossip", gossip,
		}, more...)
		nodes[i] = n
	}
	return nodes
}

// Run starts the node, with more arguments.
func (n *TestNode) Run(t *testing.T, more ...string) {
	n.running = Start(t, slices.Concat(n.Args, more)...)
}

// health is what /readyz or /healthz replies.
type health struct {
	Code              int // 0: no answer
	Status            string
	Reasons, Warnings []string
}

// AskHealth asks a health address once.
func AskHealth(url string) (h health) {
	client := http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	resp, err := client.Get(url)
	if err != nil {
		return h
	}
	defer func() { _ = resp.Body.Close() }()
	if json.NewDecoder(resp.Body).Decode(&h) == nil {
		h.Code = resp.StatusCode
	}
	return h
}

// Becomes waits until a health address replies with a status code.
func Becomes(t *testing.T, url string, code int) (h health) {
	t.Helper()
	require.Eventually(t, func() bool { h = AskHealth(url); return h.Code == code }, time.Minute, 20*time.Millisecond, "%s: want %d", url, code)
	return h
}

// AwaitLog waits until a node has logged a text so many times.
func (n *TestNode) AwaitLog(t *testing.T, text string, times int) {
	t.Helper()
	require.Eventually(t, func() bool { return strings.Count(n.Stderr.String(), text) >= times }, time.Minute, 10*time.Millisecond, "%s: %s", text, n.Stderr)
}

// Ask sends a request to a node under a Host and decodes the reply.
func Ask(t *testing.T, base, host, method, path, token, body string) (int, map[string]any) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, base+path, strings.NewReader(body))
	require.NoError(t, err)
	if host != "" {
		req.Host = host
	}
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	resp, err := http.DefaultClient.Do(req)
	require.NoError(t, err)
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	var reply map[string]any
	if len(text) > 0 {
		require.NoError(t, json.Unmarshal(text, &reply), string(text))
	}
	return resp.StatusCode, reply
}

// LetterTo waits for a mail to an address in a folder of .eml files, and returns
// it with its plain text.
func LetterTo(t *testing.T, dir, address, subject string) (head mail.Header, text string) {
	t.Helper()
	find := func() bool {
		files, err := filepath.Glob(filepath.Join(dir, "*.eml"))
		require.NoError(t, err)
		for _, path := range files {
			raw, err := os.ReadFile(path)
			require.NoError(t, err)
			message, err := mail.ReadMessage(bytes.NewReader(raw))
			require.NoError(t, err, path)
			to, err := message.Header.AddressList("To")
			require.NoError(t, err)
			if to[0].Address != address || !strings.Contains(message.Header.Get("Subject"), subject) {
				continue
			}
			_, params, err := mime.ParseMediaType(message.Header.Get("Content-Type"))
			require.NoError(t, err)
			part, err := multipart.NewReader(message.Body, params["boundary"]).NextRawPart()
			require.NoError(t, err)
			require.Equal(t, "8bit", part.Header.Get("Content-Transfer-Encoding"))
			plain, err := io.ReadAll(part)
			require.NoError(t, err)
			head, text = message.Header, strings.ReplaceAll(string(plain), "\r\n", "\n")
			return true
		}
		return false
	}
	require.Eventually(t, find, 30*time.Second, 10*time.Millisecond, "no mail %q to %s in %s", subject, address, dir)
	return head, text
}
