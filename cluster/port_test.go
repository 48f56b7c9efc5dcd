package cluster

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"math/big"
	"net"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// certified returns the settings of a port whose node has a certificate for 127.0.0.1, which is also
// the one that it trusts.
func certified(t *testing.T) (server, client *tls.Config) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	own := &x509.Certificate{
		SerialNumber: big.NewInt(1), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, NotAfter: time.Now().Add(time.Hour),
		IsCA: true, BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, own, own, key.Public(), key)
	require.NoError(t, err)
	own, err = x509.ParseCertificate(der)
	require.NoError(t, err)
	trusted := x509.NewCertPool()
	trusted.AddCert(own)
	mine := []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}
	return &tls.Config{Certificates: mine, ClientCAs: trusted, ClientAuth: tls.RequireAndVerifyClientCert},
		&tls.Config{Certificates: mine, RootCAs: trusted}
}

// TestPortSpeaksTLS checks that nodes with certificates reach each other, and that others don't.
func TestPortSpeaksTLS(t *testing.T) {
	server, client := certified(t)
	_, stranger := certified(t)
	n := &Node{ctx: context.Background()}
	far := testPort(t, "", "", n.serveForward, func(p *port) { p.tlsServer = server })
	resumed := 0
	for _, c := range []struct {
		who     string
		tls     *tls.Config
		welcome bool
	}{{"a node", client, true}, {"another one's", stranger, false}, {"without TLS", nil, false}} {
		cfg := clientTLS(c.tls)
		for range 2 {
			near := testPort(t, "", "", nil, func(p *port) { p.tlsClient = cfg })
			p := &peer{addr: far.listener.Addr().String(), port: near}
			_, err := p.call(context.Background(), methodProbe, 0)
			require.Equal(t, c.welcome, err == nil, "%s: %v", c.who, err)
			if conn, ok := p.conn, c.welcome; ok && conn.conn.(*trackedConn).Conn.(*tls.Conn).ConnectionState().DidResume {
				resumed++
			}
			p.close()
		}
	}
	require.Equal(t, 1, resumed, "the second connection costs no more signatures")
	require.Nil(t, client.ClientSessionCache, "the caller's own settings are left alone")
	cached := clientTLS(client)
	require.Same(t, cached, clientTLS(cached))
}

func TestConnectionsOfARevokedCertificateAreClosed(t *testing.T) {
	server, client := certified(t)
	far := testPort(t, "", "", hush(nil), func(p *port) { p.tlsServer = server })
	n := &Node{port: testPort(t, "", "", nil, func(p *port) { p.tlsClient = client })}
	conn, err := n.port.dial(far.listener.Addr().String(), connForward, 0, "", time.Minute)
	require.NoError(t, err)
	require.NoError(t, failureOf(n.port.dial(far.listener.Addr().String(), connForward, 0, "", time.Minute)))
	handshaking, _ := net.Pipe()
	n.port.track(handshaking)
	require.Zero(t, n.CloseConnections(func(tls.ConnectionState) bool { return false }))
	require.NoError(t, conn.SetDeadline(time.Time{}))
	require.Equal(t, 2, n.CloseConnections(func(s tls.ConnectionState) bool { return len(s.PeerCertificates) == 1 }))
	require.ErrorIs(t, conn.SetDeadline(time.Time{}), net.ErrClosed)

	n.port.tlsClient = client.Clone()
	n.port.tlsClient.ServerName = "nodes.example"
	_, err = n.port.dial(far.listener.Addr().String(), connForward, 0, "", time.Minute)
	require.ErrorContains(t, err, "nodes.example", "a name that is set counts, not the address")
}

func TestHowAPeerIsGreeted(t *testing.T) {
	simulate(t, func(t *testing.T, s *sim) {
		s.change = func(c *Config) { c.Keys.JoinTokens = []string{"new", "old"} }
		n := s.open("n1")
		require.NoError(t, n.AdoptClusterID("one"))
		proof := sha256.Sum256([]byte("cloudlicenses join token\x00new"))
		own := &comparer{own: &chronicle{reigns: history{{1, 2, 1, 1}}}, metric: n.metrics.group(7).differing, differing: map[string]bool{}, warn: func(string) {}}
		stream := n.port.stream(7, own, onDisk)
		for _, c := range []struct {
			reply   string // to one greeting each
			failure string
			takes   time.Duration
		}{
			{reply: "\x00\x00\x00"},
			{reply: "\x09", failure: "greet there: peer refused the connection (9)"},
			{reply: string(appendHistory([]byte{0}, history{{1, 2, 1, 2}})), failure: "from another time"},
			{reply: "", failure: "timeout", takes: time.Second},
			{reply: "\x00", failure: "timeout", takes: time.Second},
		} {
			var open atomic.Int32
			n.port.connect = func(addr string, timeout time.Duration) (net.Conn, error) {
				require.Equal(t, []any{"there", time.Second}, []any{addr, timeout})
				near, far := net.Pipe()
				want := "CLN1H\x00\x00\x00\x07\x03one" + string(proof[:]) + "\x02n2"
				open.Add(1)
				go func() {
					defer open.Add(-1)
					greeting := make([]byte, 100)
					require.Equal(t, want, string(greeting[:failureless(far.Read(greeting))]))
					_, _ = io.Copy(far, strings.NewReader(c.reply))
					_, _ = io.Copy(io.Discard, far)
				}()
				return near, nil
			}
			began := time.Now()
			conn, err := stream.Dial("n2@there", time.Minute)
			require.Equal(t, c.takes, time.Since(began))
			if c.failure == "" {
				require.NoError(t, err)
				s.pass(time.Minute)
				require.NoError(t, errors.Join(failureOf(conn.Write([]byte{1})), conn.Close()), "no deadline is left")
			} else {
				require.ErrorContains(t, err, c.failure)
			}
			s.pass(0)
			require.Equal(t, []int{0, 0}, []int{len(n.port.conns), int(open.Load())})
		}
	})
}

// fussyListener fails once, as when the process has too many open files.
type fussyListener struct {
	net.Listener
	failed bool
}

func (l *fussyListener) Accept() (net.Conn, error) {
	if !l.failed {
		l.failed = true
		return nil, syscall.EMFILE
	}
	return l.Listener.Accept()
}

func TestPortOutlastsAFailureAndAGroup(t *testing.T) {
	far := testPort(t, "", "", nil, func(p *port) { p.listener = &fussyListener{Listener: p.listener} })
	near, stream := testPort(t, "", "", nil), far.stream(1, nil, onDisk)
	dial := func() error {
		return failureOf(near.dial(stream.Addr().String(), connNamed, 1, "", time.Minute))
	}
	require.NoError(t, dial())
	require.NoError(t, errors.Join(stream.Close(), stream.Close()))
	require.ErrorIs(t, dial(), errNoReplica)
	require.ErrorIs(t, failureOf(stream.Accept()), net.ErrClosed)
	near.close()
	require.ErrorIs(t, dial(), net.ErrClosed)
}
