package acme

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"math/big"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/zap"

	"github.com/cloudlicenses/cloudlicenses/shard"
)

// certificateOf makes a certificate that is valid for a hundred hours.
func certificateOf(t *testing.T, expires time.Time, names ...string) (tls.Certificate, *x509.Certificate) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: names, NotBefore: expires.Add(-100 * time.Hour), NotAfter: expires}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	require.NoError(t, err)
	leaf, err := x509.ParseCertificate(der)
	require.NoError(t, err)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, leaf
}

// TestWhichCertificate checks whose certificate a host shows, and which names this node keeps certificates for:
// those that the operator's own file doesn't cover, and no stranger's.
func TestWhichCertificate(t *testing.T) {
	now := time.Now()
	_, file := certificateOf(t, now.Add(time.Hour), "n1.example.test")
	c := New(Config{
		Shard: shard.New(shard.Config{Engine: gone{}}), Keys: kek(t, 1), Domain: "Example.Test.", Address: &net.TCPAddr{}, Logger: slog.New(slog.DiscardHandler),
		File: func() *x509.Certificate { return file }, DNS: &DNS{Server: "127.0.0.1:1"},
		Serves: func(_ context.Context, name string) bool { return !strings.HasPrefix(name, "stranger") },
	})
	defer c.stop()
	defer c.cache.Stop()
	shown := func(name string) *tls.Certificate {
		cert, err := c.certificate(&tls.ClientHelloInfo{ServerName: name})
		require.NoError(t, err)
		return cert
	}
	managed := func() []string {
		c.mu.Lock()
		defer c.mu.Unlock()
		return slices.Sorted(maps.Keys(c.names))
	}
	for _, name := range []string{"n1.example.test", "N1.EXAMPLE.test.", "stranger.test", "stranger.a.example.test"} {
		require.Nil(t, shown(name), name)
		require.Empty(t, managed(), name)
	}
	_, file = certificateOf(t, now.Add(-time.Second), "n1.example.test")
	wildcard := []string{"*.example.test", "example.test"}
	require.Nil(t, shown("N1.example.test."), "there is none yet")
	require.Equal(t, wildcard, managed(), "one certificate covers all tenants")
	require.Nil(t, shown("example.test"))
	require.Equal(t, wildcard, managed())
	require.Nil(t, shown("a.b.example.test"))
	require.Equal(t, append(wildcard[:1:1], "a.b.example.test", "example.test"), managed(), "a wildcard covers one label")

	for _, left := range []time.Duration{2 * time.Hour, 3 * time.Hour, time.Hour} {
		cert, _ := certificateOf(t, now.Add(left), "*.example.test")
		_, err := c.hosts.CacheUnmanagedTLSCertificate(t.Context(), cert, nil)
		require.NoError(t, err)
	}
	require.WithinDuration(t, now.Add(3*time.Hour), shown("mercedes.example.test").Leaf.NotAfter, time.Second, "the one that expires last")
	require.Nil(t, shown("a.b.example.test"))
}

// TestTroubles checks when a certificate counts as not renewed, and that few hosts are named.
func TestTroubles(t *testing.T) {
	c := New(Config{Shard: shard.New(shard.Config{}), Keys: kek(t, 1), Address: &net.TCPAddr{}, Logger: slog.New(slog.DiscardHandler)})
	defer c.cache.Stop()
	require.True(t, math.IsInf(c.Expiry(), 1))
	now := time.Now()
	for name, of := range map[string]struct {
		left    int // of 100 hours
		failure error
	}{
		"a.test": {24, nil}, "b.test": {26, nil}, "e.test": {32, nil}, "c.test": {33, errors.New("no route")}, "d.test": {34, errors.New("no route")},
	} {
		cert, _ := certificateOf(t, now.Add(time.Duration(of.left)*time.Hour), name)
		_, err := c.hosts.CacheUnmanagedTLSCertificate(t.Context(), cert, nil)
		require.NoError(t, err)
		c.names[name] = &managed{failure: of.failure}
	}
	require.Equal(t, float64(now.Add(24*time.Hour).Unix()), c.Expiry())
	expires := func(name, left, why string) string {
		hours, err := time.ParseDuration(left)
		require.NoError(t, err)
		return fmt.Sprintf("the certificate of %s expires on %s and is not renewed: %s", name, now.Add(hours).UTC().Format(time.DateOnly), why)
	}
	require.Equal(t, []string{expires("a.test", "24h", "see the logs of all nodes"), expires("c.test", "33h", "no route")}, c.Troubles())

	ordered := &managed{began: now.Add(-visitRetry)}
	c.names["ordered.test"] = ordered
	require.Same(t, ordered, c.manage("ordered.test"), "an order that takes long is not made again")
	for i := range maxTroubles {
		c.names[fmt.Sprintf("%02d.test", i)] = &managed{failure: errors.New("no route")}
	}
	troubles := c.Troubles()
	require.Len(t, troubles, 20)
	require.True(t, slices.IsSorted(troubles))
	require.Equal(t, "00.test has no certificate: no route", troubles[0])
}

// TestLogLines checks that certmagic's log lines, whatever their level, are for those who look for them.
func TestLogLines(t *testing.T) {
	var b bytes.Buffer
	log := func(level slog.Level) string {
		b.Reset()
		newZap(slog.New(slog.NewTextHandler(&b, &slog.HandlerOptions{Level: level}))).With(zap.String("host", "a.test")).Error("no luck", zap.Int("tries", 3), zap.Skip(), zap.Bool("again", true))
		return b.String()
	}
	require.Empty(t, log(slog.LevelInfo))
	require.Contains(t, log(slog.LevelDebug), `level=DEBUG msg="acme: no luck" host=a.test tries=3 again=true`)
}

// The files may have been read anew, and their configuration is shared by all handshakes.
func TestHandshakesFollowTheFiles(t *testing.T) {
	var reloaded *tls.Config
	files := &tls.Config{MinVersion: tls.VersionTLS12, GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return reloaded, nil }}
	served := new(Certificates).TLS(files)
	for _, inForce := range []*tls.Config{files, {MinVersion: tls.VersionTLS13}} {
		if inForce != files {
			reloaded = inForce
		}
		got, err := served.GetConfigForClient(&tls.ClientHelloInfo{})
		require.NoError(t, err)
		require.Equal(t, inForce.MinVersion, got.MinVersion)
		require.NotNil(t, got.GetCertificate)
		require.Nil(t, inForce.GetCertificate)
	}

	got, err := served.GetConfigForClient(&tls.ClientHelloInfo{SupportedProtos: []string{"acme-tls/1", "h2"}})
	require.NoError(t, err)
	require.Empty(t, got.NextProtos, "a challenge offers nothing else")
	files.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) { return nil, errors.New("unreadable") }
	_, err = served.GetConfigForClient(&tls.ClientHelloInfo{})
	require.EqualError(t, err, "unreadable")
}

func TestARenewalEndsAFailure(t *testing.T) {
	const host = "a.example.test"
	c := New(Config{Shard: shard.New(shard.Config{Engine: gone{}}), Keys: kek(t, 1), Address: &net.TCPAddr{}, Logger: slog.New(slog.DiscardHandler)})
	defer c.stop()
	defer c.cache.Stop()
	require.False(t, c.filed(host), "the operator has no file")
	c.names[host] = &managed{settled: make(chan struct{})}
	require.NoError(t, c.event(t.Context(), "cert_failed", map[string]any{"identifier": host, "error": errors.New("no")}))
	require.Equal(t, []string{host + " has no certificate: no"}, c.Troubles())
	require.NoError(t, c.event(t.Context(), "cert_obtained", map[string]any{"identifier": host, "renewal": true}))
	require.Empty(t, c.Troubles())
}
