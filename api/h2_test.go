package api

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
	"golang.org/x/sync/errgroup"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// serveH2 starts a TLS port that supports HTTP/2. It runs until stop is called or the test
// ends, neither of which waits for open or idle connections.
func serveH2(t *testing.T, changes ...func(*apitest.Config)) (addr string, roots *x509.CertPool, stop func()) {
	t.Helper()
	certificate, roots := apitest.SelfSigned(t, "*.localhost")
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	cfg := apitest.Config{Shard: apitest.Live.Shard, Node: apitest.Live.Node, NodeID: "n1", Domain: "localhost"}
	for _, change := range changes {
		change(&cfg)
	}
	s := apitest.New(cfg)
	served := make(chan error, 1)
	go func() {
		served <- s.Serve(tls.NewListener(ln, apitest.Part[*edge.Server](s).TLS(&tls.Config{
			Certificates: []tls.Certificate{certificate}, MinVersion: tls.VersionTLS13, NextProtos: []string{"h2", "http/1.1"},
		})))
	}()
	stop = sync.OnceFunc(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		require.NoError(t, s.Shutdown(ctx))
		require.NoError(t, <-served)
	})
	t.Cleanup(stop)
	return ln.Addr().String(), roots, stop
}

// TestStreamsSideBySide: concurrent requests on one connection are each authenticated with
// their own key.
func TestStreamsSideBySide(t *testing.T) {
	addr, roots, _ := serveH2(t)
	p := apitest.NewPool(t, 10, 0)
	host := string(p.Tenant) + ".localhost"
	transport := &http.Transport{ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{ServerName: host, RootCAs: roots}}
	defer transport.CloseIdleConnections()
	var group errgroup.Group
	for i := range 8 {
		key, _ := p.NewKey(core.ScopeCheckout|core.ScopeReturn, time.Time{})
		user := fmt.Sprintf(`"user-%d"`, i)
		apitest.Send(t, apitest.Live.Edge, host, "POST", apitest.PathCheckout, `{"product_id":"cad","user":`+user+`}`, apitest.Header{"Authorization", "Bearer " + key}).Wants(t, 201, "")
		group.Go(func() error {
			for range 500 {
				request, err := http.NewRequest("GET", "https://"+addr+"/api/v1/leases", nil)
				if err != nil {
					return err
				}
				request.Host = host
				request.Header.Set("Authorization", "Bearer "+key)
				response, err := transport.RoundTrip(request)
				if err != nil {
					return err
				}
				leases, err := io.ReadAll(response.Body)
				_ = response.Body.Close()
				if err != nil || response.StatusCode != 200 || !bytes.Contains(leases, []byte(user)) || bytes.Count(leases, []byte(`"lease_id"`)) != 1 {
					return fmt.Errorf("asked for the lease of %s: %d %s %w", user, response.StatusCode, leases, err)
				}
			}
			return nil
		})
	}
	require.NoError(t, group.Wait())
}

// TestH2HasOneHost: a Host field that differs from :authority can't select another tenant.
func TestH2HasOneHost(t *testing.T) {
	addr, _, _ := serveH2(t)
	one, other := apitest.NewPool(t, 5, 0), apitest.NewPool(t, 5, 0)
	for _, c := range []struct {
		host   string
		key    string
		status string
	}{
		{string(other.Tenant) + ".localhost", other.Key, "400"},
		{string(other.Tenant) + ".localhost", one.Key, "400"},
		{string(one.Tenant) + ".localhost", one.Key, "200"},
	} {
		require.Equal(t, c.status, askH2(t, addr, [][2]string{
			{":method", "GET"}, {":scheme", "https"}, {":authority", string(one.Tenant) + ".localhost"}, {":path", "/api/v1/leases"},
			{"host", c.host}, {"authorization", "Bearer " + c.key},
		}))
	}
}

// askH2 sends a head of its own over a connection that names no server, and returns
// the status.
func askH2(t *testing.T, addr string, head [][2]string) string {
	t.Helper()
	conn, err := tls.Dial("tcp", addr, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}})
	require.NoError(t, err)
	defer conn.Close()
	require.NoError(t, conn.SetDeadline(time.Now().Add(10*time.Second)))
	_, err = io.WriteString(conn, http2.ClientPreface)
	require.NoError(t, err)
	framer := http2.NewFramer(conn, conn)
	framer.ReadMetaHeaders = hpack.NewDecoder(4096, nil)
	require.NoError(t, framer.WriteSettings())
	var block bytes.Buffer
	encoder := hpack.NewEncoder(&block)
	for _, h := range head {
		require.NoError(t, encoder.WriteField(hpack.HeaderField{Name: h[0], Value: h[1]}))
	}
	require.NoError(t, framer.WriteHeaders(http2.HeadersFrameParam{StreamID: 1, BlockFragment: block.Bytes(), EndStream: true, EndHeaders: true}))
	for {
		frame, err := framer.ReadFrame()
		require.NoError(t, err)
		if answer, ok := frame.(*http2.MetaHeadersFrame); ok {
			return answer.PseudoValue("status")
		}
	}
}

// TestH2ReadsWhatIsTooLarge: a client that reads the answer only after it has sent everything gets
// it, since flow control lets it send.
func TestH2ReadsWhatIsTooLarge(t *testing.T) {
	addr, roots, _ := serveH2(t)
	p := apitest.NewPool(t, 5, 0)
	host := string(p.Tenant) + ".localhost"
	transport := &http.Transport{ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{ServerName: host, RootCAs: roots}}
	defer transport.CloseIdleConnections()
	body := &countingReader{Reader: bytes.NewReader(make([]byte, 3_000_000))}
	request, err := http.NewRequest("POST", "https://"+addr+apitest.PathCheckout, body)
	require.NoError(t, err)
	request.Host = host
	request.Header.Set("Authorization", "Bearer "+p.Key)
	response, err := transport.RoundTrip(request)
	require.NoError(t, err)
	defer response.Body.Close()
	require.Equal(t, 413, response.StatusCode)
	require.EqualValues(t, 3_000_000, body.read.Load())
}

type countingReader struct {
	io.Reader
	read atomic.Int64
}

func (r *countingReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	r.read.Add(int64(n))
	return n, err
}

func TestH2HasOneIntentAndOneKey(t *testing.T) {
	addr, _, _ := serveH2(t)
	p := apitest.NewPool(t, 1, 0)
	head := [][2]string{
		{":method", "GET"}, {":scheme", "https"}, {":authority", p.Host()}, {":path", "/api/v1/leases"}, {"authorization", "Bearer " + p.Key}, {"idempotency-key", "a"},
	}
	require.Equal(t, "200", askH2(t, addr, head))
	for _, again := range head[4:] {
		require.Equal(t, "400", askH2(t, addr, append(slices.Clone(head), again)), again[0])
	}
}
