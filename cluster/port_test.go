package cluster

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"io"
	"math/big"
	"net"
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
	n := &Node{ctx: context.Background(), clock: newClock(time.Now, time.Second, time.Minute)}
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
			_, err := p.call(context.Background(), methodClock, 0)
			require.Equal(t, c.welcome, err == nil, "%s: %v", c.who, err)
			if conn, ok := p.conn, c.welcome; ok && conn.conn.(*trackedConn).Conn.(*tls.Conn).ConnectionState().DidResume {
				resumed++
			}
			p.close()
		}
	}
	require.Equal(t, 1, resumed, "the second connection costs no more signatures")
	require.Nil(t, client.ClientSessionCache, "the caller's own settings are left alone")
}

// TestFirstReleaseIsReached checks that a group's nodes still reach one of the first release, which
// knows no names, but only as long as the cluster may have such a node.
func TestFirstReleaseIsReached(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			greeting := make([]byte, len(portMagic)+1+4+1+32)
			_, _ = io.ReadFull(conn, greeting)
			verdict := verdictOK
			if greeting[len(portMagic)] != connRaft {
				verdict = verdictKind
			}
			_, _ = conn.Write([]byte{verdict})
			_ = conn.Close()
		}
	}()
	for format, want := range map[uint8]error{1: nil, 2: errKind} {
		near := testPort(t, "", "", nil, func(p *port) { p.format = func() uint8 { return format } })
		conn, err := near.stream(1, nil).Dial(nodeAddress("n2", listener.Addr().String()), time.Second)
		require.ErrorIs(t, err, want)
		if err == nil {
			require.NoError(t, conn.Close())
		}
	}
}

func TestConnectionsOfARevokedCertificateAreClosed(t *testing.T) {
	server, client := certified(t)
	far := testPort(t, "", "", hush(nil), func(p *port) { p.tlsServer = server })
	n := &Node{port: testPort(t, "", "", nil, func(p *port) { p.tlsClient = client })}
	conn, err := n.port.dial(far.listener.Addr().String(), connForward, 0, "", time.Minute)
	require.NoError(t, err)
	handshaking, _ := net.Pipe()
	n.port.track(handshaking)
	require.Zero(t, n.CloseConnections(func(tls.ConnectionState) bool { return false }))
	require.NoError(t, conn.SetDeadline(time.Time{}))
	require.Equal(t, 1, n.CloseConnections(func(s tls.ConnectionState) bool { return len(s.PeerCertificates) == 1 }))
	require.ErrorIs(t, conn.SetDeadline(time.Time{}), net.ErrClosed)

	n.port.tlsClient = client.Clone()
	n.port.tlsClient.ServerName = "nodes.example"
	_, err = n.port.dial(far.listener.Addr().String(), connForward, 0, "", time.Minute)
	require.ErrorContains(t, err, "nodes.example", "a name that is set counts, not the address")
}
