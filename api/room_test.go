package api

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// smallNode has 16 places: room for 8 connections, 2 guests and 4 that wait.
type smallNode struct {
	*apitest.Pool
	t       *testing.T
	edge    *edge.Server
	metrics *prometheus.Registry
	address string
}

const smallProxy = "127.0.0.9"

func (n *smallNode) configure(cfg *apitest.Config) {
	cfg.Places, cfg.Metrics, cfg.TrustedProxies = 16, n.metrics, []netip.Prefix{netip.MustParsePrefix(smallProxy + "/32")}
}

func newSmallNode(t *testing.T) *smallNode {
	n := &smallNode{Pool: apitest.NewPool(t, 1, 0), t: t, metrics: prometheus.NewRegistry()}
	s, address := apitest.ServeLive(t, n.configure)
	n.edge, n.address = apitest.Part[*edge.Server](s), address
	return n
}

// known returns connections that have shown a key.
func (n *smallNode) known(count int) (all []*apitest.Visitor) {
	for range count {
		v := apitest.Visit(n.t, "127.0.0.1", n.address)
		require.Equal(n.t, 200, v.Ask(n.List(n.Key)))
		all = append(all, v)
	}
	return all
}

// send sends a request on a new connection.
func (n *smallNode) send(request string) *apitest.Visitor {
	v := apitest.Visit(n.t, "127.0.0.1", n.address)
	_, err := io.WriteString(v, request)
	require.NoError(n.t, err)
	return v
}

func (n *smallNode) reply(v *apitest.Visitor) (*http.Response, string) {
	response, err := http.ReadResponse(v.Answers, nil)
	require.NoError(n.t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	require.NoError(n.t, err)
	return response, string(body)
}

func (n *smallNode) post(path, body string) string {
	return fmt.Sprintf("POST %s HTTP/1.1\r\nHost: %s\r\nAuthorization: Bearer %s\r\nContent-Length: %d\r\n\r\n%s", path, n.Host(), n.Key, len(body), body)
}

// counts reports whether the metrics have so many kept connections, and so many that were not kept.
func (n *smallNode) counts(kept, notKept int) bool {
	values := map[string]float64{}
	families, err := n.metrics.Gather()
	require.NoError(n.t, err)
	for _, family := range families {
		values[family.GetName()] = family.GetMetric()[0].GetGauge().GetValue() + family.GetMetric()[0].GetCounter().GetValue()
	}
	const prefix = "cloudlicenses_http_connections_"
	return values[prefix+"room"] == 8 && values[prefix+"kept"] == float64(kept) && values[prefix+"not_kept_total"] == float64(notKept)
}

func TestPastItsRoomANodeServesWithoutKeeping(t *testing.T) {
	t.Parallel()
	n := newSmallNode(t)
	anonymous, proxy := apitest.Visit(t, "127.0.0.1", n.address), apitest.Visit(t, smallProxy, n.address)
	require.Equal(t, 200, anonymous.Ask(apitest.GoodGet))
	require.Equal(t, 200, proxy.Ask(n.List(n.Key)))
	kept := n.known(8)
	require.True(t, n.counts(8, 0), "neither of the first two counts")
	require.Empty(t, n.edge.RoomNotes())

	guests, lateProxy := n.known(2), apitest.Visit(t, smallProxy, n.address)
	require.Equal(t, 200, lateProxy.Ask(n.List(n.Key)))
	for range 50 { // three times its places
		v := n.send(n.List(n.Key))
		response, _ := n.reply(v)
		require.Equal(t, 200, response.StatusCode)
		v.Closed()
		require.Equal(t, 200, guests[0].Ask(n.List(n.Key)), "a busy guest stays")
		require.Equal(t, 200, guests[1].Ask(n.List(n.Key)))
	}
	require.True(t, n.counts(8, 52))
	require.Len(t, n.edge.RoomNotes(), 1)

	guests[0].Closed()
	guests[1].Closed()
	// All have been idle for longer. The anonymous one is a guest if the node first waited for it at a full room.
	for _, v := range append(kept, proxy, lateProxy) {
		require.Equal(t, 200, v.Ask(apitest.GoodGet))
	}
}

func TestAFreedPlaceGoesToTheNextRequest(t *testing.T) {
	t.Parallel()
	n := newSmallNode(t)
	kept := n.known(8)
	require.NoError(t, kept[0].Close())
	require.Equal(t, 401, kept[1].Ask(n.List(n.MadeUpKey())), "which makes it anonymous again")
	require.Eventually(t, func() bool { return n.counts(6, 0) }, 10*time.Second, time.Millisecond)
	n.known(2)
	guest := n.known(1)[0]
	require.NoError(t, kept[2].Close())
	require.Eventually(t, func() bool { return n.counts(7, 1) }, 10*time.Second, time.Millisecond)
	require.Equal(t, 200, guest.Ask(n.List(n.Key)))
	require.True(t, n.counts(8, 1))
}

func TestHeartbeatsLeaveGuestsPlacesToBusyClients(t *testing.T) {
	t.Parallel()
	n := newSmallNode(t)
	beat := n.post("/api/v1/licenses/heartbeat", `{"lease_id":"`+n.Checkout("ann").Wants(t, 201, "").Text("lease_id")+`"}`)
	n.known(8)
	for _, c := range []struct {
		request string
		closes  bool
	}{{beat, false}, {beat, true}, {n.List(n.Key), false}, {n.List(n.Key), true}} {
		response, _ := n.reply(n.send(c.request))
		require.Equal(t, 200, response.StatusCode)
		require.Equal(t, c.closes, response.Close)
	}
}

// TestSilentConnectionsMakeWay: the anonymous ones may have three quarters of the places and the kept ones half, but
// together they never keep a client out.
func TestSilentConnectionsMakeWay(t *testing.T) {
	t.Parallel()
	n := newSmallNode(t)
	var silent []*apitest.Visitor
	for range 11 {
		silent = append(silent, apitest.Visit(t, "127.0.0.1", n.address))
	}
	kept := n.known(8)
	silent[0].Closed()
	require.True(t, n.counts(8, 0))
	for range 16 {
		apitest.Visit(t, "127.0.0.1", n.address)
	}
	n.known(3)
	for _, v := range kept {
		require.Equal(t, 200, v.Ask(n.List(n.Key)))
	}
}

func TestWaitsAndStreamsLeavePlacesForHeartbeats(t *testing.T) {
	t.Parallel()
	n := newSmallNode(t)
	held, session := n.Checkout("holder").Wants(t, 201, ""), n.NewSession(n.NewUser("ann", core.RoleOwner))
	n.known(8)
	listen := "GET /api/v1/events HTTP/1.1\r\nHost: " + n.Host() + "\r\nAuthorization: Bearer " + session + "\r\n\r\n"
	wait := func(user, more string) string {
		return n.post(apitest.PathCheckout, `{"product_id":"cad","user":"`+user+`","wait_seconds":25`+more+`}`)
	}
	stream, err := http.ReadResponse(n.send(listen).Answers, nil)
	require.NoError(t, err)
	require.Equal(t, 200, stream.StatusCode)
	var waiting []*apitest.Visitor
	for i, user := range []string{"a", "b", "c"} {
		waiting = append(waiting, n.send(wait(user, "")))
		require.Eventually(t, func() bool { return n.counts(8, 2+i) }, 10*time.Second, time.Millisecond)
	}

	response, _ := n.reply(n.send(listen))
	require.Equal(t, 503, response.StatusCode)
	response, ticket := n.reply(n.send(wait("d", "")))
	require.Equal(t, 202, response.StatusCode, "it learns of its ticket")
	require.Contains(t, ticket, `"place":4`)
	response, refusal := n.reply(n.send(wait("d", `,"ticket_id":"`+strings.Split(ticket, `"`)[3]+`"`)))
	require.Equal(t, 429, response.StatusCode)
	require.Equal(t, "2", response.Header.Get("Retry-After"))
	require.Contains(t, refusal, `"retryable":true`)
	n.AwaitQueue("a:1", "b:2", "c:3", "d:4")

	beating := n.send(n.post("/api/v1/licenses/heartbeat", `{"lease_id":"`+held.Text("lease_id")+`"}`))
	require.Equal(t, 200, beating.Status())
	apitest.Visit(t, "127.0.0.1", n.address).Closed() // by then the others have been quiet for as long as a guest may be
	n.GiveBack(held)
	require.Equal(t, 201, waiting[0].Status())
	events := bufio.NewReader(stream.Body)
	for line := ""; !strings.HasPrefix(line, "event: lease.returned"); {
		line, err = events.ReadString('\n')
		require.NoError(t, err)
	}
}

func TestProtocolsPastTheRoom(t *testing.T) {
	t.Parallel()
	n := &smallNode{Pool: apitest.NewPool(t, 1, 0), t: t, metrics: prometheus.NewRegistry()}
	address, roots, _ := serveH2(t, n.configure)
	connect := func(from string, http1 bool) (*http.ClientConn, func() string) {
		transport := &http.Transport{
			Protocols: new(http.Protocols), TLSClientConfig: &tls.Config{ServerName: n.Host(), RootCAs: roots}, DialContext: apitest.DialerAt(t, from).DialContext,
		}
		transport.Protocols.SetHTTP2(true)
		transport.Protocols.SetHTTP1(http1)
		conn, err := transport.NewClientConn(t.Context(), "https", address)
		require.NoError(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		return conn, func() (protocol string) {
			request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+n.Host()+"/api/v1/leases", nil)
			require.NoError(t, err)
			request.Header.Set("Authorization", "Bearer "+n.Key)
			response, err := conn.RoundTrip(request)
			require.NoError(t, err)
			defer response.Body.Close()
			_, err = io.Copy(io.Discard, response.Body)
			require.NoError(t, err)
			require.Equal(t, 200, response.StatusCode)
			return response.Proto
		}
	}
	early, askEarly := connect("127.0.0.1", true) // and shows its key when the room is full
	var kept []func() string
	for range 8 {
		_, ask := connect("127.0.0.1", true)
		require.Equal(t, "HTTP/2.0", ask())
		kept = append(kept, ask)
	}
	require.Equal(t, "HTTP/2.0", askEarly())
	only, askOnly := connect("127.0.0.1", false)
	require.Equal(t, "HTTP/2.0", askOnly())
	_, askProxy := connect(smallProxy, true)
	require.Equal(t, "HTTP/2.0", askProxy())
	_, askLate := connect("127.0.0.1", true)
	require.Equal(t, "HTTP/1.1", askLate())

	require.Eventually(t, func() bool { return early.Err() != nil && only.Err() != nil }, 20*time.Second, 10*time.Millisecond, "quiet guests are closed")
	for _, ask := range append(kept, askProxy) {
		require.Equal(t, "HTTP/2.0", ask())
	}
}

// TestHTTP2HoldsNoPlaceUncounted fills a node with connections that a key has opened and then given a broken body, and
// with anonymous ones that don't read their replies.
func TestHTTP2HoldsNoPlaceUncounted(t *testing.T) {
	t.Parallel()
	n := &smallNode{Pool: apitest.NewPool(t, 1, 0), t: t, metrics: prometheus.NewRegistry()}
	address, roots, _ := serveH2(t, n.configure)
	ask := func(window uint32, body string, fields ...string) (status string) {
		conn, err := tls.Dial("tcp", address, &tls.Config{ServerName: n.Host(), RootCAs: roots, NextProtos: []string{"h2"}})
		require.NoError(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		require.NoError(t, conn.SetDeadline(time.Now().Add(30*time.Second)))
		var block bytes.Buffer
		encoder, framer := hpack.NewEncoder(&block), http2.NewFramer(conn, conn)
		for field := range slices.Chunk(append([]string{":scheme", "https", ":authority", n.Host()}, fields...), 2) {
			require.NoError(t, encoder.WriteField(hpack.HeaderField{Name: field[0], Value: field[1]}))
		}
		framer.ReadMetaHeaders = hpack.NewDecoder(4096, nil)
		_, err = io.WriteString(conn, http2.ClientPreface)
		require.NoError(t, err)
		require.NoError(t, framer.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize, Val: window}))
		require.NoError(t, framer.WriteHeaders(http2.HeadersFrameParam{StreamID: 1, BlockFragment: block.Bytes(), EndHeaders: true, EndStream: body == ""}))
		if body != "" {
			require.NoError(t, framer.WriteData(1, true, []byte(body)))
		}
		for {
			frame, err := framer.ReadFrame()
			require.NoError(t, err)
			if reply, ok := frame.(*http2.MetaHeadersFrame); ok {
				return reply.PseudoValue("status")
			}
		}
	}
	for range 8 {
		require.Equal(t, "400", ask(1<<16, "x", ":method", "POST", ":path", apitest.PathCheckout, "authorization", "Bearer "+n.Key, "content-length", "50"))
	}
	require.Eventually(t, func() bool { return n.counts(8, 0) }, 10*time.Second, time.Millisecond)
	for range 10 {
		require.Equal(t, "200", ask(0, "", ":method", "GET", ":path", "/openapi.yaml"))
	}
	require.Equal(t, "200", ask(1<<16, "", ":method", "GET", ":path", "/api/v1/leases", "authorization", "Bearer "+n.Key))
}
