package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/node/engine"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestNodeBoundsItsConnections: one that is idle is closed after --idle-timeout, or for one more than --max-anonymous.
func TestNodeBoundsItsConnections(t *testing.T) {
	for _, cfg := range []Config{{IdleTimeout: 50 * time.Millisecond}, {MaxAnonymous: 1}} {
		cfg.Domain, cfg.Logger, cfg.Certificates = "localhost", slog.New(slog.DiscardHandler), noCertificates{}
		edge := (&Node{cfg: cfg, Engine: &engine.Engine{Shard: shard.New(shard.Config{Domain: "localhost"})}}).newEdge(prometheus.NewRegistry())
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		served := make(chan error, 1)
		go func() { served <- edge.Serve(ln) }()
		first, err := net.Dial("tcp", ln.Addr().String())
		require.NoError(t, err)
		_, err = io.WriteString(first, "GET /api/v1/none HTTP/1.1\r\nHost: localhost\r\n\r\n")
		require.NoError(t, err)
		require.Eventually(t, func() bool {
			if other, err := net.Dial("tcp", ln.Addr().String()); err == nil {
				defer other.Close()
			}
			_ = first.SetReadDeadline(time.Now().Add(20 * time.Millisecond))
			_, err := io.ReadAll(first)
			return !errors.Is(err, os.ErrDeadlineExceeded)
		}, time.Minute, time.Millisecond)
		require.NoError(t, errors.Join(first.Close(), edge.Shutdown(t.Context()), <-served))
	}
}

// TestAServerThatEndsFailsItsNode: unless that is being drained.
func TestAServerThatEndsFailsItsNode(t *testing.T) {
	var failures []string
	var log strings.Builder
	n := &Node{cfg: Config{Logger: cmdutil.NewLogger(&log, slog.LevelError), Fatal: func(err error) { failures = append(failures, err.Error()) }}}
	n.serve("public API", func(net.Listener) error { return nil }, clitest.Everywhere{})
	n.serve("public API", func(net.Listener) error { return io.EOF }, clitest.Everywhere{})
	n.draining.Store(true)
	n.serve("admin address", func(net.Listener) error { return io.EOF }, clitest.Everywhere{})
	n.Fail(cluster.ErrRemoved) // before it has started, there is nothing to drain
	require.Equal(t, []string{"public API on [::]:8080: EOF", cluster.ErrRemoved.Error()}, failures)
	require.Contains(t, log.String(), `"msg":"the node can't continue","error":"public API on [::]:8080: EOF"`)
}

// TestPatience: what an election causes is tried again until patience or the context ends.
func TestPatience(t *testing.T) {
	for cause, want := range map[error]int{
		cluster.ErrNoLeader: 7, cluster.ErrOutcomeUnknown: 7, cluster.ErrOverloaded: 7, cluster.ErrNotCaughtUp: 7, context.DeadlineExceeded: 7, io.EOF: 1,
	} {
		synctest.Test(t, func(t *testing.T) {
			tries := 0
			try := func() error {
				tries++
				return fmt.Errorf("boot: %w", cause)
			}
			require.ErrorIs(t, Patiently(t.Context(), time.Second, try), cause)
			require.Equal(t, want, tries, cause)
			ended, cancel := context.WithCancel(t.Context())
			cancel()
			require.ErrorIs(t, Patiently(ended, time.Second, try), cause)
			require.Equal(t, want+1, tries, cause)
		})
	}
}

func TestNodesAreDrainedIfTheyCantSayThatTheyAreReady(t *testing.T) {
	var steps []string
	err := Run(t.Context(), nil, Lifecycle{
		Ready:    func() error { return os.ErrPermission },
		Draining: func() { steps = append(steps, "draining") },
		Drain:    func() error { steps = append(steps, "drain"); return io.EOF },
	})
	require.ErrorIs(t, err, os.ErrPermission)
	require.ErrorIs(t, err, io.EOF)
	require.Equal(t, []string{"draining", "drain"}, steps)
}

func TestPatienceBeginsWithTheFirstFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		loaded := false
		require.NoError(t, Patiently(t.Context(), BootPatience, func() error {
			if loaded {
				return nil
			}
			time.Sleep(2 * BootPatience)
			loaded = true
			return cluster.ErrNoLeader
		}))
	})
}
