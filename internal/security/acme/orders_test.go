package acme

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/caddyserver/certmagic"
	acmeprotocol "github.com/mholt/acmez/v3/acme"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

// unordered is a node on the test's own clock whose stored certificates are unreadable, so that it orders none.
type unordered struct {
	*Certificates
	script *shardtest.Script
	log    bytes.Buffer
}

func withoutOrders(t *testing.T, cfg Config, test func(*testing.T, *unordered)) {
	synctest.Test(t, func(t *testing.T) {
		c := &unordered{script: scripted(t)}
		shardtest.DirectoryQuery(c.script, directory.QueryCertFiles, func(q *directory.ListCertFiles) directory.CertFilePage {
			return directory.CertFilePage{Items: []directory.CertFile{{Name: q.Name}}}
		})
		cfg.Shard, cfg.Keys, cfg.Logger = c.script.Shard, kek(t, 1), slog.New(slog.NewTextHandler(&c.log, nil))
		cfg.Domain, cfg.Address, cfg.Directory = "example.test", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 8443}, "http://ca.invalid"
		cfg.Serves = func(_ context.Context, name string) bool { return strings.HasPrefix(name, "served") }
		c.Certificates = New(cfg)
		test(t, c)

		require.NoError(t, c.storage.Lock(t.Context(), "order"))
		require.NoError(t, c.Close(t.Context()))
		require.Empty(t, c.storage.locks)
	})
}

func TestSettingsReachCertmagic(t *testing.T) {
	server := &DNS{Server: "ns.invalid:53", Wait: 3 * time.Second}
	withoutOrders(t, Config{Email: "ops@example.test", KeyID: "id", MACKey: "mac", DNS: server}, func(t *testing.T, c *unordered) {
		for _, config := range []*certmagic.Config{c.hosts, c.domain} {
			require.True(t, config.DisableStorageCheck && config.OCSP.DisableStapling)
			require.Len(t, config.Issuers, 1)
			issuer := config.Issuers[0].(*certmagic.ACMEIssuer)
			require.True(t, issuer.Agreed && issuer.DisableHTTPChallenge)
			require.Equal(t, []any{"ops@example.test", "127.0.0.1", 8443, &acmeprotocol.EAB{KeyID: "id", MACKey: "mac"}},
				[]any{issuer.Email, issuer.ListenHost, issuer.AltTLSALPNPort, issuer.ExternalAccount})
			require.Equal(t, config == c.domain, issuer.DNS01Solver != nil)
		}
	})
	solver := server.solver()
	require.Equal(t, []any{time.Minute, 3 * time.Second, []string{"ns.invalid:53"}}, []any{solver.TTL, solver.PropagationDelay, solver.Resolvers})
	require.Equal(t, []any{"cloudlicenses", 30, time.Hour}, []any{certmagic.UserAgent, certmagic.RateLimitEvents, certmagic.RateLimitEventsWindow})
}

func TestStartLeavesOutWhatTheFileCovers(t *testing.T) {
	for filed, want := range map[string]string{"example.test": "*.example.test", "*.example.test": "example.test"} {
		_, file := certificateOf(t, time.Now(), filed)
		withoutOrders(t, Config{DNS: &DNS{}, File: func() *x509.Certificate { return file }}, func(t *testing.T, c *unordered) {
			c.Start()
			require.Equal(t, []string{want}, slices.Collect(maps.Keys(c.names)))
		})
	}
	withoutOrders(t, Config{DNS: &DNS{}, File: func() *x509.Certificate { return nil }}, func(t *testing.T, c *unordered) {
		_, err := c.certificate(&tls.ClientHelloInfo{ServerName: "example.test"})
		require.NoError(t, err)
		require.Len(t, c.names, 2)
	})
}

func TestVisitorsWaitForAnOrderOnlyAtFirst(t *testing.T) {
	withoutOrders(t, Config{}, func(t *testing.T, c *unordered) {
		visit := func(name string) (*tls.Certificate, time.Duration) {
			began := time.Now()
			cert, err := c.certificate(&tls.ClientHelloInfo{ServerName: name})
			require.NoError(t, err)
			return cert, time.Since(began)
		}
		c.names["served.test"] = &managed{began: time.Now().Add(-3 * time.Second), settled: make(chan struct{})}
		for _, want := range []time.Duration{5 * time.Second, 0} {
			cert, took := visit("served.test")
			require.Nil(t, cert)
			require.Equal(t, want, took)
		}

		c.names["served.test"].began = time.Now()
		issued, _ := certificateOf(t, time.Now().Add(time.Hour), "served.test")
		time.AfterFunc(time.Second, func() {
			_, _ = c.hosts.CacheUnmanagedTLSCertificate(t.Context(), issued, nil)
			_ = c.event(t.Context(), "cached_managed_cert", map[string]any{"sans": []string{"other.test", "served.test"}})
		})
		cert, took := visit("served.test")
		require.Equal(t, issued.Certificate, cert.Certificate)
		require.Equal(t, time.Second, took)
	})
}

func TestLookUpsAreRepeatedUntilNobodyIsServed(t *testing.T) {
	withoutOrders(t, Config{DNS: &DNS{}}, func(t *testing.T, c *unordered) {
		lookUps := func(d time.Duration) int {
			c.script.Lagging()
			time.Sleep(d)
			return len(c.script.Lagging())
		}
		first := c.manage("gone.test")
		<-first.settled
		require.Equal(t, 2, lookUps(11*time.Second))
		time.Sleep(time.Hour - 12*time.Second)
		require.Same(t, first, c.manage("gone.test"))
		time.Sleep(2 * time.Second)
		second := c.manage("gone.test")
		require.NotSame(t, first, second)
		<-second.settled
		require.Equal(t, 2, lookUps(11*time.Second), "the first order has ended")

		obtaining := func(name string) error {
			return c.event(t.Context(), "cert_obtaining", map[string]any{"identifier": name})
		}
		require.NoError(t, obtaining("served.test"))
		require.NoError(t, obtaining("*.example.test"))
		require.Equal(t, certmagic.ErrNoRetry{Err: errStranger}, obtaining("gone.test"))
		require.Empty(t, c.names)
		require.Zero(t, lookUps(11*time.Second))

		waited := &managed{stop: func() {}, settled: make(chan struct{})}
		c.names["gone.test"] = waited
		require.Error(t, obtaining("gone.test"))
		<-waited.settled
		_, err := c.answer(&tls.ClientHelloInfo{ServerName: "gone.test"})
		require.ErrorIs(t, err, errStranger)
	})
}

func TestOutcomesOfOrdersAreLogged(t *testing.T) {
	withoutOrders(t, Config{}, func(t *testing.T, c *unordered) {
		for _, renewal := range []bool{false, true} {
			data := map[string]any{"identifier": "a.test", "renewal": renewal, "remaining": 71 * time.Hour, "error": errors.New("no")}
			require.NoError(t, c.event(t.Context(), "cert_failed", data))
			require.NoError(t, c.event(t.Context(), "cert_obtained", data))
		}
		require.Regexp(t, `^\S+ level=ERROR msg="a certificate could not be obtained" host=a.test error=no
\S+ level=INFO msg="a new certificate was issued" host=a.test renewal=false
\S+ level=ERROR msg="a certificate could not be renewed" host=a.test days_left=2 error=no
\S+ level=INFO msg="a new certificate was issued" host=a.test renewal=true
$`, c.log.String())
	})
}
