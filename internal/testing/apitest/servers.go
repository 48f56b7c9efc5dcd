package apitest

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/shard"
)

// NewEdge starts an API server on loopback without a cluster. Requests that need one are
// refused with no_leader.
func NewEdge(t testing.TB, change func(*Config)) (*Server, string) {
	t.Helper()
	cfg := Config{
		NodeID: "n1", Domain: "localhost", Scheme: "http", Port: 8080,
		Shard:  shard.New(shard.Config{Domain: "localhost"}),
		Logger: slog.New(slog.NewTextHandler(io.Discard, nil)),
	}
	if change != nil {
		change(&cfg)
	}
	s := New(cfg)
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	done := make(chan error, 1)
	go func() { done <- s.Serve(ln) }()
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		require.NoError(t, s.Shutdown(ctx))
		require.NoError(t, <-done)
	})
	return s, ln.Addr().String()
}

const GoodGet = "GET /openapi.yaml HTTP/1.1\r\nHost: localhost\r\n\r\n"

// ServeAlso opens another edge of the live node and returns its address.
func ServeAlso(t *testing.T, cfg Config, secured *tls.Config) string {
	t.Helper()
	cfg.Shard, cfg.Node, cfg.NodeID, cfg.Domain = Live.Shard, Live.Node, "n1", "localhost"
	s := New(cfg)
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	address := ln.Addr().String()
	if secured != nil {
		ln = tls.NewListener(ln, s.TLS(secured))
	}
	served := make(chan error, 1)
	go func() { served <- s.Serve(ln) }()
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		require.NoError(t, s.Shutdown(ctx))
		require.NoError(t, <-served)
	})
	return address
}

// ServeLive serves the live node's data at another address.
func ServeLive(t *testing.T, change func(*Config)) (*Server, string) {
	return NewEdge(t, func(cfg *Config) {
		cfg.Shard, cfg.Node = Live.Shard, Live.Node
		change(cfg)
	})
}

// Visitor is a connection from a loopback address of its own choice.
type Visitor struct {
	t *testing.T
	net.Conn
	Answers *bufio.Reader
}

// DialerAt dials from a loopback address.
func DialerAt(t *testing.T, address string) *net.Dialer {
	if runtime.GOOS != "linux" && address != "127.0.0.1" {
		t.Skip("only Linux has ", address)
	}
	return &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(address)}}
}

func Visit(t *testing.T, from, to string) *Visitor {
	t.Helper()
	conn, err := DialerAt(t, from).Dial("tcp", to)
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	require.NoError(t, conn.SetDeadline(time.Now().Add(30*time.Second)))
	return &Visitor{t, conn, bufio.NewReader(conn)}
}

// Ask sends a request and returns the status of its answer.
func (v *Visitor) Ask(raw string) int {
	v.t.Helper()
	_, err := io.WriteString(v, raw)
	require.NoError(v.t, err)
	return v.Status()
}

// Status reads an answer.
func (v *Visitor) Status() int {
	v.t.Helper()
	response, err := http.ReadResponse(v.Answers, nil)
	require.NoError(v.t, err)
	_, err = io.Copy(io.Discard, response.Body)
	require.NoError(v.t, err)
	return response.StatusCode
}

// Closed waits for the end of the connection.
func (v *Visitor) Closed() {
	v.t.Helper()
	_, err := v.Answers.ReadByte()
	require.Error(v.t, err)
	var late net.Error
	require.False(v.t, errors.As(err, &late) && late.Timeout(), "still open")
}
