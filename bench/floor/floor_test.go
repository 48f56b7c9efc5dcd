//go:build linux

package floor

import (
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// One follower is silent, and the other is held up between its disk and the leader.
func TestReplyWaitsForOneFollowersDisk(t *testing.T) {
	dir := t.TempDir()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	toSilent, silent := net.Pipe()
	toRelay, relayIn := net.Pipe()
	relayOut, follower := net.Pipe()
	go func() { _, _ = io.Copy(io.Discard, silent) }()
	go func() { _, _ = io.Copy(relayOut, relayIn); _ = relayOut.Close() }()
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 2)
	go func() { ended <- Follow(follower, filepath.Join(dir, "follower")) }()
	go func() { ended <- Lead(ctx, ln, []net.Conn{toSilent, toRelay}, filepath.Join(dir, "leader")) }()

	const body = `{"user":"ann"}`
	status := make(chan int, 1)
	go func() {
		defer close(status)
		if reply, err := http.Post("http://"+ln.Addr().String()+"/checkout", "application/json", strings.NewReader(body)); err == nil {
			status <- reply.StatusCode
			_ = reply.Body.Close()
		}
	}()
	ack := make([]byte, 1)
	_, err = relayOut.Read(ack)
	require.NoError(t, err)
	require.Empty(t, status)
	_, err = relayIn.Write(ack)
	require.NoError(t, err)
	require.Equal(t, http.StatusCreated, <-status)
	for _, name := range []string{"leader", "follower"} {
		written, err := os.ReadFile(filepath.Join(dir, name))
		require.NoError(t, err)
		require.Equal(t, body, string(written[lengthBytes:][:len(body)]), name)
	}
	stop()
	require.NoError(t, <-ended)
	require.NoError(t, <-ended)
}
