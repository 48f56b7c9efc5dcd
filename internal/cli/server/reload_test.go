package server

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/files"
	"github.com/cloudlicenses/cloudlicenses/internal/security/pki"
)

// TestRollingChangeOfTheCA: while all nodes trust both CAs, each can use a certificate from
// either. No node is restarted.
func TestRollingChangeOfTheCA(t *testing.T) {
	oldCA, newCA := clitest.NewCerts(t), clitest.NewCerts(t)
	node := func(id string) *certificates {
		c, err := loadCertificates(&serverConfig{NodeID: id, CertDir: filepath.Join(oldCA, id)}, time.Now())
		require.NoError(t, err)
		return c
	}
	n1, n2 := node("n1"), node("n2")
	first, second := n1.security(), n2.security()
	meet := func() error {
		if err := handshake(t, first.RaftServer, second.RaftClient); err != nil {
			return err
		}
		return handshake(t, second.RaftServer, first.RaftClient)
	}
	read := func(dir, name string) []byte {
		b, err := os.ReadFile(filepath.Join(dir, name))
		require.NoError(t, err)
		return b
	}
	bundle := append(read(oldCA, pki.CACertFile), read(newCA, pki.CACertFile)...)
	write := func(id, name string, data []byte) {
		require.NoError(t, os.WriteFile(filepath.Join(oldCA, id, name), data, files.ModeSecret))
	}
	reload := func(c *certificates) {
		require.NoError(t, c.reload(time.Now()))
	}
	require.NoError(t, meet())
	for _, id := range []string{"n1", "n2"} {
		write(id, pki.CACertFile, bundle)
	}
	reload(n1)
	reload(n2)
	require.NoError(t, meet())

	write("n1", pki.NodeCertFile, read(newCA, "n1/"+pki.NodeCertFile))
	require.Error(t, n1.reload(time.Now()), "the key is still the old one's")
	require.NoError(t, meet(), "what was valid stays in force")
	write("n1", pki.NodeKeyFile, read(newCA, "n1/"+pki.NodeKeyFile))
	reload(n1)
	require.NoError(t, meet(), "certificates of both CAs")

	write("n1", pki.CACertFile, read(newCA, pki.CACertFile))
	reload(n1)
	require.Error(t, handshake(t, first.RaftServer, second.RaftClient), "the old CA is gone")
	require.Error(t, handshake(t, second.RaftServer, first.RaftClient), "the old CA is gone")

	write("n1", pki.CACertFile, read(oldCA, pki.CACertFile))
	require.ErrorContains(t, n1.reload(time.Now()), "is not signed by a CA beside it", "its own certificate")
	require.NoError(t, handshake(t, first.RaftServer, n1.now.Load().RaftClient), "what was valid stays in force")

	// The CA's own folder may have the bundle as well.
	require.NoError(t, os.WriteFile(filepath.Join(newCA, pki.CACertFile), bundle, files.ModePublic))
	clitest.MustRun(t, "cert", "create-node", "--cert-dir", newCA, "--node-id", "n1")
	_, err := securityOf(newCA, "n1")
	require.NoError(t, err)
}

// TestCertificateOfAnotherDomain: there is a warning every time such certificates are loaded.
func TestCertificateOfAnotherDomain(t *testing.T) {
	dir := clitest.NewCerts(t) // names *.localhost and n1.example.com
	for domain, warned := range map[string]bool{"localhost": false, "example.com": true, "n1.example.com": true} {
		certs, err := loadCertificates(&serverConfig{NodeID: "n1", CertDir: filepath.Join(dir, "n1"), Domain: domain}, time.Now())
		require.NoError(t, err)
		hangups, log := make(chan os.Signal, 1), &clitest.LockedBuffer{}
		hangups <- syscall.SIGHUP
		close(hangups)
		certs.follow(hangups, nil, cmdutil.NewLogger(log, slog.LevelInfo))
		require.Contains(t, log.String(), "were reloaded")
		require.Equal(t, warned, strings.Contains(log.String(), "does not name *."+domain), log.String())
	}
}

// TestChangedCertificatesAreFollowed: without a signal, once all files of a change are there.
func TestChangedCertificatesAreFollowed(t *testing.T) {
	dir := clitest.NewCerts(t)
	own := filepath.Join(dir, "n1")
	certs, err := loadCertificates(&serverConfig{NodeID: "n1", CertDir: own, Domain: "localhost"}, time.Now())
	require.NoError(t, err)
	hangups, looks, log := make(chan os.Signal), make(chan time.Time), &clitest.LockedBuffer{}
	go certs.follow(hangups, looks, cmdutil.NewLogger(log, slog.LevelInfo))
	defer close(hangups)
	look := func() { // the second is taken once the first is done with
		looks <- time.Now()
		looks <- time.Now()
	}
	first := certs.now.Load()
	look()
	require.Same(t, first, certs.now.Load(), "nothing has changed")

	key, err := os.ReadFile(filepath.Join(own, pki.NodeKeyFile))
	require.NoError(t, err)
	clitest.MustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n1")
	renewed, err := os.ReadFile(filepath.Join(own, pki.NodeKeyFile))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(own, pki.NodeKeyFile), key, files.ModeSecret))
	look()
	look()
	require.Same(t, first, certs.now.Load(), "the key is still the old one")
	require.Equal(t, 1, strings.Count(log.String(), "not valid"), "said once")
	require.Len(t, certs.Warnings(time.Now().AddDate(0, 1, 0)), 1, "the next start would take these files")
	require.Contains(t, certs.Warnings(time.Now())[0], "fix the files before you restart this node")
	require.NoError(t, os.WriteFile(filepath.Join(own, pki.NodeKeyFile), append(renewed, '\n'), files.ModeSecret))
	look()
	look()
	require.NotEqual(t, first.Edge.Certificates[0].Leaf.SerialNumber, certs.now.Load().Edge.Certificates[0].Leaf.SerialNumber)
	require.Empty(t, certs.Warnings(time.Now()))
}

// TestEveryFileIsWatched: a change of its size or of its time is noticed.
func TestEveryFileIsWatched(t *testing.T) {
	t.Chdir(t.TempDir())
	c := &certificates{cfg: &serverConfig{CertDir: ".", HTTPCert: "http.crt", HTTPKey: "http.key", JoinTokenFile: "tokens", KEKFile: "keks"}}
	for name := range strings.FieldsSeq("ca.crt node.crt node.key http.crt http.key ca.crl gossip.key tokens keks") {
		for _, change := range []struct {
			text   string
			second int64
		}{{"a", 1}, {"b", 2}, {"bb", 2}} {
			before := c.stamp()
			clitest.WriteText(t, name, change.text)
			require.NoError(t, os.Chtimes(name, time.Time{}, time.Unix(change.second, 0)))
			require.NotEqual(t, before, c.stamp(), name)
		}
	}
}

// TestChangesAreLoadedOnceTheyRest: at the second look, and not again after a SIGHUP has loaded them.
func TestChangesAreLoadedOnceTheyRest(t *testing.T) {
	dir := clitest.NewCerts(t)
	certs, err := loadCertificates(&serverConfig{NodeID: "n1", CertDir: filepath.Join(dir, "n1"), AcceptTerms: true}, time.Now())
	require.NoError(t, err)
	following := certs.security()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(certs.now.Load().ca.NotBefore.Add(cmdutil.Day))) // until they are valid
		hangups, looks, log := make(chan os.Signal), make(chan time.Time), &clitest.LockedBuffer{}
		go certs.follow(hangups, looks, cmdutil.NewLogger(log, slog.LevelInfo))
		defer close(hangups)
		synctest.Wait()
		reloads := func() int {
			looks <- time.Now()
			synctest.Wait()
			return strings.Count(log.String(), "were reloaded")
		}
		change := func() {
			key := filepath.Join(dir, "n1", pki.GossipKeyFile)
			clitest.WriteText(t, key, clitest.ReadText(t, key)+"\n")
		}
		change()
		require.Equal(t, []int{0, 1, 1}, []int{reloads(), reloads(), reloads()})
		change()
		hangups <- syscall.SIGHUP
		require.Equal(t, []int{2, 2}, []int{reloads(), reloads()})
		require.NotContains(t, log.String(), "does not name", "tenants get certificates of their own")
	})
	now := certs.now.Load()
	for from, want := range map[*tls.Config]*tls.Config{following.Admin: now.Admin, following.Edge: now.Edge, following.RaftServer: now.RaftServer} {
		got, err := from.GetConfigForClient(nil)
		require.NoError(t, err)
		require.Same(t, want, got)
	}
}

// TestExpiringCertificates: operators are warned for the last 30 days of a certificate, or the last third
// of a short one, and can see before how long it lasts.
func TestExpiringCertificates(t *testing.T) {
	dir := clitest.NewCerts(t)
	own := filepath.Join(dir, "n1")
	var certs *certificates
	for _, days := range []int{360, 30} {
		warned := time.Duration(min(30, days/3)) * cmdutil.Day
		clitest.MustRun(t, "cert", "create-node", "--cert-dir", dir, "--node-id", "n1", "--days", strconv.Itoa(days))
		var err error
		certs, err = loadCertificates(&serverConfig{NodeID: "n1", CertDir: own, Domain: "localhost"}, time.Now())
		require.NoError(t, err)
		expires := certs.now.Load().Admin.Certificates[0].Leaf.NotAfter
		require.Empty(t, certs.Warnings(expires.Add(-warned-time.Hour)), days)
		require.Equal(t, []string{fmt.Sprintf("certificate %s expires on %s: renew it", filepath.Join(own, pki.NodeCertFile), expires.Format(time.DateOnly))},
			certs.Warnings(expires.Add(-warned+2*time.Hour)), days)
	}
	expires := certs.now.Load().Admin.Certificates[0].Leaf.NotAfter
	hangups, looks, log := make(chan os.Signal), make(chan time.Time), &clitest.LockedBuffer{}
	go certs.follow(hangups, looks, cmdutil.NewLogger(log, slog.LevelInfo))
	defer close(hangups)
	for _, at := range []time.Duration{-15 * cmdutil.Day, -cmdutil.Day, -cmdutil.Day + time.Hour, -cmdutil.Day + 2*time.Hour} {
		looks <- expires.Add(at)
	}
	require.Equal(t, 1, strings.Count(log.String(), "renew it"), "once a day: %s", log)

	registry := prometheus.NewRegistry()
	certs.Measure(registry)
	found, err := registry.Gather()
	require.NoError(t, err)
	require.Len(t, found, 1)
	left := map[string]float64{}
	for _, m := range found[0].Metric {
		left[m.Label[0].GetValue()] = m.Gauge.GetValue()
	}
	require.InDelta(t, time.Until(expires).Seconds(), left["node"], 60)
	require.Greater(t, left["ca"], left["node"])
}

// TestOnlyAuthenticatedEncryption: the public port takes no cipher of TLS 1.2 in CBC mode.
func TestOnlyAuthenticatedEncryption(t *testing.T) {
	sec, err := securityOf(clitest.NewCerts(t), "n1")
	require.NoError(t, err)
	with := func(ciphers ...uint16) *tls.Config {
		return &tls.Config{InsecureSkipVerify: true, MaxVersion: tls.VersionTLS12, CipherSuites: ciphers}
	}
	require.NoError(t, handshake(t, sec.Edge, with(tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384)))
	var offered []uint16
	for _, suite := range tls.CipherSuites() {
		if strings.HasPrefix(suite.Name, "TLS_ECDHE_") && !strings.Contains(suite.Name, "_CBC_") {
			offered = append(offered, suite.ID)
		}
	}
	require.ElementsMatch(t, offered, sec.Edge.CipherSuites)
	require.Error(t, handshake(t, sec.Edge, with(tls.TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA, tls.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA)))
}

// TestHangupWithoutCertificates: SIGHUP does not stop a server without certificates. It does
// stop dev, whose terminal has been closed.
func TestHangupWithoutCertificates(t *testing.T) {
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP) // children would inherit that nohup ignores it
	defer signal.Stop(hangups)
	for name, args := range map[string][]string{
		"dev":    {"--nodes", "1", "--demo=false"},
		"server": {"--node-id", "n1", "--bootstrap-expect", "1", "--groups", "1", "--insecure", "--admin", "127.0.0.1:0", "--raft", "127.0.0.1:0", "--gossip", "127.0.0.1:0"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			ready := filepath.Join(dir, "ready.json")
			cmd := exec.Command(os.Args[0], append([]string{name, "--data-dir", dir, "--http", "127.0.0.1:0", "--ready-file", ready}, args...)...)
			cmd.Env = append(os.Environ(), clitest.AsBinary+"=1", "CLOUDLICENSES_FAVORITE_COLOR=blue")
			stdout, stderr := &clitest.LockedBuffer{}, &clitest.LockedBuffer{}
			cmd.Stdout, cmd.Stderr = stdout, stderr
			require.NoError(t, cmd.Start())
			t.Cleanup(func() { _ = cmd.Process.Kill() })
			require.Eventually(t, func() bool { return files.Exists(ready) }, time.Minute, 10*time.Millisecond, "%s", stderr)
			require.NoError(t, cmd.Process.Signal(syscall.SIGHUP))
			if name == "server" {
				require.Eventually(t, func() bool {
					return strings.Contains(stderr.String(), "no certificates to reload")
				}, 10*time.Second, 10*time.Millisecond)
				require.Regexp(t, `(?s)"WARN","msg":"ignoring the variable CLOUDLICENSES_FAVORITE_COLOR.*"WARN","msg":"[^"]*protects nothing"`, stderr.String())
				require.NoError(t, cmd.Process.Signal(syscall.SIGINT))
			}
			require.NoError(t, cmd.Wait())
			if name == "dev" {
				require.Contains(t, stdout.String(), "\n\n  vendors      http://vendors.localhost:")
				require.NotContains(t, stdout.String(), "mercedes", "there is no demo")
				require.Contains(t, stdout.String(), "draining on SIGHUP")
				require.Contains(t, clitest.ReadText(t, filepath.Join(dir, devLogFile)), `"signal":"SIGHUP"`)
			} else {
				require.Contains(t, stderr.String(), `"signal":"SIGINT"`)
			}
		})
	}
}

// TestHangup: SIGHUP replaces a node's certificate without interrupting it. The node runs in
// its own process, since signals are per process.
func TestHangup(t *testing.T) {
	certs, dir := clitest.NewCerts(t), t.TempDir()
	ready, http := filepath.Join(dir, "ready.json"), clitest.FreeAddress(t)
	cmd := exec.Command(os.Args[0], "server", "--node-id", "n1", "--data-dir", filepath.Join(dir, "n1"),
		"--bootstrap-expect", "1", "--groups", "1", "--domain", "example.com", "--cert-dir", filepath.Join(certs, "n1"), "--kek-file", filepath.Join(certs, pki.KEKFile),
		"--http", http, "--admin", "127.0.0.1:0", "--raft", "127.0.0.1:0", "--gossip", "127.0.0.1:0", "--ready-file", ready)
	cmd.Env = append(os.Environ(), clitest.AsBinary+"=1")
	stderr := &clitest.LockedBuffer{}
	cmd.Stderr = stderr
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Process.Kill() })
	require.Eventually(t, func() bool { return files.Exists(ready) }, time.Minute, 10*time.Millisecond, "%s", stderr)

	dial := func() *tls.Conn {
		conn, err := tls.DialWithDialer(&net.Dialer{Timeout: 5 * time.Second}, "tcp", http, &tls.Config{InsecureSkipVerify: true})
		require.NoError(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		return conn
	}
	shown := func(conn *tls.Conn) []byte { return conn.ConnectionState().PeerCertificates[0].Raw }
	require.Contains(t, stderr.String(), "does not name *.example.com")
	kept := dial()
	before := shown(kept)

	pair := filepath.Join(certs, "n1", pki.NodeCertFile)
	require.NoError(t, os.WriteFile(pair, []byte("no certificate"), files.ModePublic))
	require.NoError(t, cmd.Process.Signal(syscall.SIGHUP))
	require.Eventually(t, func() bool { return bytes.Contains([]byte(stderr.String()), []byte("the old ones stay in force")) }, time.Minute, 10*time.Millisecond)
	require.Equal(t, before, shown(dial()))

	clitest.MustRun(t, "cert", "create-node", "--cert-dir", certs, "--node-id", "n1")
	require.NoError(t, cmd.Process.Signal(syscall.SIGHUP))
	require.Eventually(t, func() bool { return !bytes.Equal(before, shown(dial())) }, time.Minute, 10*time.Millisecond)
	_, err := kept.Write([]byte("GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n"))
	require.NoError(t, err)
	answer := make([]byte, 12)
	_, err = kept.Read(answer)
	require.NoError(t, err)
	require.Equal(t, "HTTP/1.1 200", string(answer), "a connection that exists stays")

	require.NoError(t, cmd.Process.Signal(syscall.SIGTERM))
	require.NoError(t, cmd.Wait())
}
