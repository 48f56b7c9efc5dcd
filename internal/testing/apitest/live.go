// Package apitest has what the tests of package api and of those below it share: a live node, clients that hold each
// exchange to openapi.yaml, and tenants and vendors to play with. It imports none of the packages that serve, so that
// their own tests can use it. Package apinode ties them together.
package apitest

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/valyala/fasthttp"
	"go.opentelemetry.io/otel/trace"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/node/engine"
	"github.com/cloudlicenses/cloudlicenses/internal/security/dnstxt"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/monitor"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/tracing"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/portal"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Config is api.Config.
type Config struct {
	Shard                               *shard.Shard
	Node                                *cluster.Node
	NodeID                              string
	Domain                              string
	Scheme                              string
	Port                                int
	TrustedProxies                      []netip.Prefix
	ProxyClientCerts                    bool
	ClientCAs                           func() *x509.CertPool
	IdleTimeout                         time.Duration
	MaxAnonymous, MaxAnonymousPerClient int
	Places                              int
	Logger                              *slog.Logger
	Tracer                              trace.Tracer
	Sampler                             *tracing.Sampler
	Metrics                             *prometheus.Registry
	Resolver                            string
	DeletionGrace                       time.Duration
	Webhooks                            notify.WebhookConfig
	Providers                           notify.WebhookConfig
	Operators                           accounts.OperatorsOpenID
	DevDNS                              *dnstxt.Server
	OneProcess                          bool
	NoMail                              bool
	Warnings                            func() []string
	About                               monitor.About
	DataDir                             string
	Portal                              *portal.App
	Legal                               portal.Legal
	NoSignUps                           bool
}

// Server is an api.Server.
type Server struct {
	Config              Config
	Serve, ServeAdmin   func(net.Listener) error
	Shutdown            func(context.Context) error
	TLS                 func(*tls.Config) *tls.Config
	TenantURL           func(core.TenantID) string
	BaseURL, VendorsURL func() string
	AnswerNode          cluster.Answerer
	// Handle and Admin answer a request of either address without a connection.
	Handle fasthttp.RequestHandler
	Admin  http.Handler
	// Routes match the method, a space and the path of what the public address serves.
	Routes []*regexp.Regexp
	// Parts are the api.Server and its servers and services, for Part.
	Parts []any
}

// New returns an API. Main sets it.
var New func(Config) *Server

// Part returns the first part of a server that has this type.
func Part[T any](s *Server) T {
	for _, part := range s.Parts {
		if found, ok := part.(T); ok {
			return found
		}
	}
	panic(fmt.Sprintf("the API has no %T", *new(T)))
}

// Live is the node that all tests of this package share: one real node with
// real Raft and real disks, whose edge and admin address are on loopback.
var Live struct {
	Shard       *shard.Shard
	Node        *cluster.Node
	Server      *Server
	Registry    *prometheus.Registry
	Edge, Admin string // host:port
	Log         *LockedBuffer
	DNS         *dnstxt.Server
}

// Main runs the tests of a package beside the Live node, whose API assemble makes.
func Main(m *testing.M, assemble func(Config) *Server) {
	New = assemble
	stop, err := startLive()
	if err != nil {
		fmt.Fprintln(os.Stderr, "start the node of the tests:", err)
		os.Exit(1)
	}
	code := m.Run()
	if err := stop(); err != nil {
		fmt.Fprintln(os.Stderr, "stop the node of the tests:", err)
		code = 1
	}
	os.Exit(code)
}

func startLive() (stop func() error, err error) {
	dir, err := os.MkdirTemp("", "edge")
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	Live.Log = &LockedBuffer{}
	logger := slog.New(slog.NewJSONHandler(Live.Log, nil))
	Live.Registry = prometheus.NewRegistry()
	cfg := NodeConfig("n1", dir)
	cfg.Metrics = Live.Registry
	node, err := engine.Start(cfg)
	if err != nil {
		return nil, err
	}
	Live.Node, Live.Shard = node.Node, node.Shard
	edge, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	admin, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	Live.Edge, Live.Admin = edge.Addr().String(), admin.Addr().String()
	if Live.DNS, err = dnstxt.Listen("127.0.0.1:0"); err != nil {
		return nil, err
	}
	Live.Server = New(Config{
		Shard: Live.Shard, Node: Live.Node, NodeID: "n1", Domain: "localhost", Scheme: "http",
		Port: edge.Addr().(*net.TCPAddr).Port, Logger: logger, Metrics: Live.Registry, DevDNS: Live.DNS,
		Resolver: Live.DNS.Addr(), Providers: TestProviders(), Webhooks: TestWebhooks(Live.DNS.Addr()),
	})
	Live.Node.AnswerWith(Live.Server.AnswerNode)
	go func() { _ = Live.Server.Serve(edge) }()
	go func() { _ = Live.Server.ServeAdmin(admin) }()
	if err := node.Boot(ctx); err != nil {
		return nil, err
	}
	return func() error {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		if err := Live.Server.Shutdown(ctx); err != nil {
			return err
		}
		if err := Live.DNS.Close(); err != nil {
			return err
		}
		if err := Live.Node.Shutdown(ctx); err != nil {
			return err
		}
		return os.RemoveAll(dir)
	}, nil
}

// TestKeys are of the key that the live node is booted with.
var TestKeys = func() *secrets.Keys {
	keys, err := secrets.NewKeys(make([]byte, secrets.KEKBytes))
	if err != nil {
		panic(err)
	}
	return keys
}()

// NodeConfig is that of a node that forms a cluster by itself.
func NodeConfig(id, dir string) engine.Config {
	return engine.Config{KEKs: TestKeys, Domain: "localhost",
		NodeID: id, DataDir: dir, RaftAddr: "127.0.0.1:0", GossipAddr: "127.0.0.1:0",
		BootstrapExpect: 1, Groups: 2, Replicas: 1, Region: "eu-central", Zone: "a", Version: "test",
		HTTPURL: "http://127.0.0.1:1", AdminURL: "http://127.0.0.1:2", Fatal: func(err error) { panic(err) },
		Logger: slog.New(slog.DiscardHandler), Metrics: prometheus.NewRegistry(), Tuning: cluster.Tuning{SegmentBytes: shardtest.SegmentBytes}}
}

// TestWebhooks asks a DNS server that knows of no address.
func TestWebhooks(dns string) notify.WebhookConfig {
	return notify.WebhookConfig{Resolver: &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, dns)
	}}}
}

// Source returns the path of something in this repository.
func Source(path string) string {
	root := ".."
	for range 4 {
		if _, err := os.Stat(filepath.Join(root, "go.work")); err == nil {
			break
		}
		root = filepath.Join(root, "..")
	}
	return filepath.Join(root, path)
}

// Spec returns openapi.yaml.
var Spec = sync.OnceValue(func() []byte {
	text, err := os.ReadFile(Source("api/openapi.yaml"))
	if err != nil {
		panic(err)
	}
	return text
})
