package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime/pprof"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestNodeUsesItsSettings follows the settings that no other test needs to where they show, and then removes the node.
func TestNodeUsesItsSettings(t *testing.T) {
	certs, dir := newCerts(t), t.TempDir()
	ca, err := loadCA(certs)
	require.NoError(t, err)
	cert := filepath.Join(certs, "n1", nodeCertFile)
	require.NoError(t, ca.issue(leafNode, newSerial(), "n1", []string{"127.0.0.1"}, 100*day, time.Now().Add(-99*day), cert, filepath.Join(certs, "n1", nodeKeyFile)))
	cfg, err := parseServer(t, "", nil, strings.Fields(`--node-id n1 --bootstrap-expect 1 --groups 1 --http 127.0.0.1:0 --admin 127.0.0.1:0 --raft 127.0.0.1:0 --gossip 127.0.0.1:0
		--region eu-west --zone b --domain example.test --advertise-http https://n1.example.test:8443 --deletion-grace 48h --min-free-disk 4096 --dns-resolver 127.0.0.1:1
		--trusted-proxies 127.0.0.1 --operators-mail ops@example.test --mail-from ops@example.test --openid-issuer https://127.0.0.1:1 --openid-client-id id --openid-secret-file `+fileWith(t, "s"))...)
	require.NoError(t, err)
	cfg.DataDir, cfg.AdminTokenFile, cfg.MailDir, cfg.CertDir = filepath.Join(dir, "n1"), filepath.Join(dir, "token"), filepath.Join(dir, "mail"), filepath.Dir(cert)
	w, err := cfg.wire(time.Now())
	require.NoError(t, err)
	ended := make(chan error, 1)
	w.keks, w.logger, w.fatal = [][]byte{newSecret()}, slog.New(slog.DiscardHandler), func(err error) { ended <- err }
	n, err := startNode(w)
	require.NoError(t, err)
	remove := sync.OnceFunc(func() { n.fail(cluster.ErrRemoved) })
	defer remove()
	require.NoError(t, n.open(t.Context()))

	op := operator{url: w.adminURL, tokenFile: cfg.AdminTokenFile, caFile: filepath.Join(certs, caCertFile)}
	require.NoError(t, op.connect())
	v, _ := buildVersion()
	for path, parts := range map[string][]string{
		"/v1/cluster": {`"http":"https://n1.example.test:8443"`, `"admin":"` + w.adminURL, `"region":"eu-west"`, `"zone":"b"`, `"version":"` + v},
		"/v1/node":    {`"reserve_bytes":4096`, `"version":"` + v, "certificate " + cert + " expires on"},
		"/v1/login":   {`"name":"127.0.0.1"`},
		"/metrics":    {`cloudlicenses_certificate_expires_seconds{certificate="node"}`, "\ngo_goroutines ", "\nprocess_start_time_seconds "},
	} {
		text, err := op.fetch(t.Context(), path)
		require.NoError(t, err)
		for _, part := range parts {
			require.Contains(t, string(text), part, path)
		}
	}
	var tenant changedTenant
	require.NoError(t, op.call(t.Context(), http.MethodPost, "/v1/tenants", createTenant{ID: "acme", Owner: "ann@acme.example"}, nil))
	head, _ := letterTo(t, cfg.MailDir, "ann@acme.example", "")
	require.Contains(t, head.Get("From"), "ops@example.test")

	forwarded, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+w.edge.Addr().String()+"/api/v1/leases", nil)
	require.NoError(t, err)
	forwarded.Host, forwarded.Close = "acme.example.test", true
	forwarded.Header.Set("X-Forwarded-For", "192.0.2.7")
	refused, err := op.http.Do(forwarded)
	require.NoError(t, err)
	require.NoError(t, refused.Body.Close())
	require.Eventually(t, func() bool {
		text, _ := op.fetch(t.Context(), "/v1/refusals")
		return strings.Contains(string(text), "192.0.2.7")
	}, time.Minute, 20*time.Millisecond)

	require.NoError(t, op.call(t.Context(), http.MethodPost, "/v1/tenants/acme/deletion", struct{}{}, &tenant))
	require.Equal(t, "eu-west https://acme.example.test:8443", tenant.Region+" "+tenant.URL)
	deletes, err := time.Parse(time.RFC3339, tenant.DeletesAt)
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(48*time.Hour), deletes, time.Hour)

	requireBackgroundWork(t, true)
	remove()
	require.ErrorIs(t, <-ended, cluster.ErrRemoved)
	requireBackgroundWork(t, false)
	_, err = op.fetch(t.Context(), "/v1/node")
	require.Error(t, err, "a node that is removed is drained")
}

// requireBackgroundWork requires that this process does all of a node's work in the background, or none of it. Much
// of that has an effect only after a crash, or once a week.
func requireBackgroundWork(t *testing.T, runs bool) {
	t.Helper()
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		var stacks strings.Builder
		require.NoError(t, pprof.Lookup("goroutine").WriteTo(&stacks, 1))
		for _, name := range strings.Fields(`ResumeSignUps WatchSignUps ResumeLicenses TellVendors RunInvoicesMonthly MailWeekly WatchBudgets ResumeLives
			MoveTenants Observe MailOperators RaiseFormats KeepPlaced ReviewLogs`) {
			require.Equal(t, runs, strings.Contains(stacks.String(), "."+name+"+"), name)
		}
	}, time.Minute, 20*time.Millisecond)
}

// TestNodeBoundsItsConnections: one that is idle is closed after --idle-timeout, or for one more than --max-anonymous.
func TestNodeBoundsItsConnections(t *testing.T) {
	for _, cfg := range []nodeConfig{{idleTimeout: 50 * time.Millisecond}, {maxAnonymous: 1}} {
		cfg.domain, cfg.logger = "localhost", slog.New(slog.DiscardHandler)
		edge := (&node{cfg: cfg, door: shard.New(shard.Config{Domain: "localhost"})}).newEdge(prometheus.NewRegistry(), "")
		ln, err := listen("--http", "127.0.0.1:0")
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
	n := &node{cfg: nodeConfig{logger: newLogger(&log, slog.LevelError), fatal: func(err error) { failures = append(failures, err.Error()) }}}
	n.serve("public API", func(net.Listener) error { return nil }, everywhere{})
	n.serve("public API", func(net.Listener) error { return io.EOF }, everywhere{})
	n.draining.Store(true)
	n.serve("admin address", func(net.Listener) error { return io.EOF }, everywhere{})
	n.fail(cluster.ErrRemoved) // before it has started, there is nothing to drain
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
			require.ErrorIs(t, patiently(t.Context(), time.Second, try), cause)
			require.Equal(t, want, tries, cause)
			ended, cancel := context.WithCancel(t.Context())
			cancel()
			require.ErrorIs(t, patiently(ended, time.Second, try), cause)
			require.Equal(t, want+1, tries, cause)
		})
	}
}

func TestNodesAreDrainedIfTheyCantSayThatTheyAreReady(t *testing.T) {
	var steps []string
	err := runNodes(t.Context(), nil, lifecycle{
		ready:    func() error { return os.ErrPermission },
		draining: func() { steps = append(steps, "draining") },
		drain:    func() error { steps = append(steps, "drain"); return io.EOF },
	})
	require.ErrorIs(t, err, os.ErrPermission)
	require.ErrorIs(t, err, io.EOF)
	require.Equal(t, []string{"draining", "drain"}, steps)
}

func TestAMachineThatCantBeOpenedIsNamed(t *testing.T) {
	keys, err := secrets.NewKeys(newSecret())
	require.NoError(t, err)
	open := machineOpener(fsm.Options{}, keys, nil, slog.New(slog.DiscardHandler))
	for _, group := range []cluster.GroupID{0, 2} {
		_, err := open(group, fileWith(t, "no folder"))
		require.ErrorContains(t, err, fmt.Sprintf("group %d: ", group))
	}
}
