package api

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/guard"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestManyConnectAtOnce: clients with valid keys that share an address all get in, however many
// connect at the same time.
func TestManyConnectAtOnce(t *testing.T) {
	address, roots, _ := serveH2(t, func(cfg *apitest.Config) { cfg.MaxAnonymousPerClient = 20 })
	p := apitest.NewPool(t, 5, 0)
	statuses := make(chan int)
	for range 60 {
		post := p.OverH2(address, roots)
		go func() {
			statuses <- post("/api/v1/licenses/batch", p.Key, strings.NewReader(`{"operations":[{"op":"checkout","product_id":"cad","user":"u"}]}`))
		}()
	}
	for range 60 {
		require.Equal(t, 200, <-statuses)
	}
}

// TestKeysNobodyCanCheck: while a node has no cluster yet, clients with keys don't push each other
// out; others still do.
func TestKeysNobodyCanCheck(t *testing.T) {
	_, address := apitest.NewEdge(t, func(cfg *apitest.Config) { cfg.MaxAnonymous = 3 })
	p := apitest.NewPool(t, 5, 0)
	late := "POST " + apitest.PathCheckout + " HTTP/1.1\r\nHost: " + string(p.Tenant) + ".localhost\r\nAuthorization: Bearer " + p.Key + "\r\nContent-Length: 2\r\n\r\n"
	var keyed []*apitest.Visitor
	for range 4 {
		v, other := apitest.Visit(t, "127.0.0.2", address), apitest.Visit(t, "127.0.0.2", address)
		require.Equal(t, 503, v.Ask(p.List(p.Key)))
		require.Equal(t, 503, other.Ask(late))
		_, err := io.WriteString(other, "{}")
		require.NoError(t, err)
		keyed = append(keyed, v, other)
	}
	first := apitest.Visit(t, "127.0.0.2", address)
	for range 3 {
		apitest.Visit(t, "127.0.0.2", address)
	}
	first.Closed()
	for _, v := range keyed {
		require.Equal(t, 503, v.Ask(p.List(p.Key)))
	}
}

// TestRefusedKeyCounts: a connection counts again once its key is refused.
func TestRefusedKeyCounts(t *testing.T) {
	_, address := apitest.ServeLive(t, func(cfg *apitest.Config) { cfg.MaxAnonymous = 1 })
	p := apitest.NewPool(t, 5, 0)
	v := apitest.Visit(t, "127.0.0.2", address)
	require.Equal(t, 200, v.Ask(p.List(p.Key)))
	apitest.Visit(t, "127.0.0.2", address)
	require.Equal(t, 401, v.Ask(p.List(p.MadeUpKey())))
	// The first newcomers may arrive while the server still counts the answer as being sent.
	require.Eventually(t, func() bool {
		newcomer, err := net.Dial("tcp", address)
		if err != nil {
			return false
		}
		defer newcomer.Close()
		_ = v.SetReadDeadline(time.Now().Add(10 * time.Millisecond))
		_, err = v.Answers.ReadByte()
		return err != nil && !errors.Is(err, os.ErrDeadlineExceeded)
	}, 30*time.Second, time.Millisecond)
}

// TestOpenBodies: where no key is needed, a body can only be small, however it is sent.
func TestOpenBodies(t *testing.T) {
	p := apitest.NewPool(t, 5, 0)
	p.NewUser("ann", core.RoleOwner)
	credentials := fmt.Sprintf(`{"email":"ann@acme.example","password":%q}`, apitest.TestPassword)
	for size, status := range map[int]int{core.MaxOpenBodyBytes: 200, 2 * core.MaxOpenBodyBytes: 413} {
		body := credentials + strings.Repeat(" ", size-len(credentials))
		unpacked, _ := apitest.SendPacked(t, apitest.Live.Edge, string(p.Tenant)+".localhost", "", "/api/v1/login", "gzip", apitest.Packed(t, body))
		require.Equal(t, status, unpacked, "once it is unpacked")
		for name, reader := range map[string]io.Reader{"declared": strings.NewReader(body), "chunked": io.MultiReader(strings.NewReader(body))} {
			t.Run(fmt.Sprint(name, size), func(t *testing.T) {
				request, err := http.NewRequestWithContext(t.Context(), "POST", "http://"+apitest.Live.Edge+"/api/v1/login", reader)
				require.NoError(t, err)
				request.Host = string(p.Tenant) + ".localhost"
				response, err := http.DefaultClient.Do(request)
				require.NoError(t, err)
				defer response.Body.Close()
				text, err := io.ReadAll(response.Body)
				require.NoError(t, err)
				require.Equal(t, status, response.StatusCode, string(text))
				if status == 413 {
					require.Contains(t, string(text), guard.OpenBodyTooLarge)
				}
			})
		}
	}
}

// TestUnfinishedBodies: 1,500 connections that never finish their bodies take little memory, and
// people still log in.
func TestUnfinishedBodies(t *testing.T) {
	const connections, bound = 1500, 100 << 20 // bytes
	_, address := apitest.ServeLive(t, func(*apitest.Config) {})
	p := apitest.NewPool(t, 5, 0)
	p.NewUser("ann", core.RoleOwner)
	head := "POST %s HTTP/1.1\r\nHost: " + string(p.Tenant) + ".localhost\r\nAuthorization: Bearer %s\r\nContent-Length: %d\r\n\r\n"
	for name, flood := range map[string]struct {
		path, key string
		size      int
	}{
		"log-ins":     {"/api/v1/login", "", core.MaxOpenBodyBytes},
		"made-up key": {"/api/v1/licenses/batch", p.MadeUpKey(), 8 * core.MaxOpenBodyBytes},
	} {
		t.Run(name, func(t *testing.T) {
			before := memory()
			text := fmt.Sprintf(head, flood.path, flood.key, flood.size) + strings.Repeat(" ", flood.size-1)
			var all []*apitest.Visitor
			for range connections {
				v := apitest.Visit(t, "127.0.0.2", address)
				_, err := io.WriteString(v, text)
				require.NoError(t, err)
				all = append(all, v)
			}
			credentials := fmt.Sprintf(`{"email":"ann@acme.example","password":%q}`, apitest.TestPassword)
			require.Equal(t, 200, apitest.Visit(t, "127.0.0.2", address).Ask(fmt.Sprintf(head, "/api/v1/login", "", len(credentials))+credentials))
			grown := memory() - before
			t.Logf("%d connections take %d MiB", connections, grown>>20)
			require.Less(t, grown, int64(bound))
			for _, v := range all {
				_ = v.Close()
			}
		})
	}
}

// memory returns what the process holds after a garbage collection, in bytes.
func memory() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapInuse + m.StackInuse)
}

// TestAnonymousH2: a connection without a key can't make the server hold many bodies at once. They are
// read one after the other.
func TestAnonymousH2(t *testing.T) {
	address, roots, _ := serveH2(t)
	p := apitest.NewPool(t, 5, 0)
	post := p.OverH2(address, roots)
	roundTrips := func() {
		for range 20 {
			require.Equal(t, 401, post("/api/v1/licenses/batch", p.MadeUpKey(), strings.NewReader("{}")))
		}
	}
	roundTrips()
	statuses := make(chan int, 6)
	body, writer := io.Pipe()
	t.Cleanup(func() { _ = writer.Close() })
	go func() { statuses <- post("/api/v1/login", "", body) }()
	_, err := io.WriteString(writer, "{")
	require.NoError(t, err)
	for range 5 {
		go func() { statuses <- post("/api/v1/login", "", strings.NewReader("{")) }()
	}
	roundTrips()
	require.Empty(t, statuses)
	const operation = `{"op":"checkout","product_id":"cad","user":"u"}`
	large := `{"operations":[` + operation + strings.Repeat(" ", core.MaxBodyBytes/2) + `]}`
	require.Equal(t, 200, post("/api/v1/licenses/batch", p.Key, strings.NewReader(large)))
	require.NoError(t, writer.Close())
	for range 6 {
		require.Equal(t, 400, <-statuses)
	}
}
