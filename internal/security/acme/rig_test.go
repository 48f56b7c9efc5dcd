package acme

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"io"
	"log/slog"
	"math/big"
	"net"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/acmetest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/freeport"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

const within = 40 * time.Second

// served has the host names under which somebody is served.
type served struct {
	mu    sync.Mutex
	names map[string]bool
}

func (s *served) set(name string, yes bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.names == nil {
		s.names = map[string]bool{}
	}
	s.names[name] = yes
}

func (s *served) has(_ context.Context, name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.names[name]
}

// port is the public port of a node, of which only the TLS part is real.
type port struct {
	t     *testing.T
	addr  *net.TCPAddr
	file  *x509.Certificate
	certs *Certificates
}

// open opens a public port that has a certificate for "n1.example.test" in its files.
func open(t *testing.T, addr *net.TCPAddr, cfg Config) *port {
	p := &port{t: t, addr: addr}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{"n1.example.test"}, NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	require.NoError(t, err)
	p.file, err = x509.ParseCertificate(der)
	require.NoError(t, err)

	cfg.Address, cfg.Domain, cfg.File = addr, "example.test", func() *x509.Certificate { return p.file }
	cfg.Logger = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	p.certs = New(cfg)
	ln, err := tls.Listen("tcp", addr.String(), p.certs.TLS(&tls.Config{
		Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key, Leaf: p.file}}, NextProtos: []string{"h2", "http/1.1"},
	}))
	require.NoError(t, err)
	go func() {
		for {
			conn, err := ln.Accept()
			if err != nil {
				return
			}
			go func() {
				_, _ = io.Copy(io.Discard, conn) // handshakes, and waits for the client
				_ = conn.Close()
			}()
		}
	}()
	t.Cleanup(func() {
		_ = ln.Close()
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		_ = p.certs.Close(ctx)
	})
	return p
}

// shows returns the certificate for a server name.
func (p *port) shows(name string, protocols ...string) (*x509.Certificate, error) {
	conn, err := tls.Dial("tcp", p.addr.String(), &tls.Config{ServerName: name, InsecureSkipVerify: true, NextProtos: protocols})
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return conn.ConnectionState().PeerCertificates[0], nil
}

// awaits waits until a host has a certificate from the ACME server.
func (p *port) awaits(name string, of *acmetest.Server) (cert *x509.Certificate) {
	p.t.Helper()
	require.Eventually(p.t, func() bool {
		conn, err := tls.Dial("tcp", p.addr.String(), &tls.Config{ServerName: name, RootCAs: of.Roots})
		if err != nil {
			return false
		}
		defer conn.Close()
		cert = conn.ConnectionState().PeerCertificates[0]
		return true
	}, within, 50*time.Millisecond, "no certificate for %s", name)
	return cert
}

func freeAddr(t *testing.T) *net.TCPAddr {
	t.Helper()
	number, err := freeport.Ports(1)
	require.NoError(t, err)
	return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: number}
}

func startTrio(t *testing.T) *shardtest.Trio {
	t.Helper()
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	return c
}

func kek(t *testing.T, fill byte) *secrets.Keys {
	t.Helper()
	key := make([]byte, secrets.KEKBytes)
	key[0] = fill
	keys, err := secrets.NewKeys(key)
	require.NoError(t, err)
	return keys
}

func certs(t *testing.T, file string) *x509.CertPool {
	t.Helper()
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	pool := x509.NewCertPool()
	require.True(t, pool.AppendCertsFromPEM(text))
	return pool
}
