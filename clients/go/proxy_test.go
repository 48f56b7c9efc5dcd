package licenseclient

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func behindProxy(t *testing.T, proxy, server string) *Client {
	through, err := url.Parse(proxy)
	wantError(t, err, nil)
	through.User = url.UserPassword("ann", "secret")
	c, err := New(Options{
		ServerURL: server, APIKey: testKey, LeaseDir: os.DevNull,
		HTTPClient: &http.Client{Transport: &http.Transport{Proxy: func(*http.Request) (*url.URL, error) {
			time.Sleep(time.Millisecond) // a virtual clock reaches no deadline if attempts take no time
			return through, nil
		}}},
	})
	wantError(t, err, nil)
	t.Cleanup(c.Close)
	return c
}

func TestAProxysRefusalEndsTheCall(t *testing.T) {
	for _, c := range []struct {
		server string
		status int
		wait   time.Duration
	}{
		{"https://acme.example.com", 407, 0}, {"https://acme.example.com", 403, 0}, {"https://acme.example.com", 407, time.Minute}, {"http://acme.example.com", 407, 0}, {"http://acme.example.com", 403, 0},
	} {
		var asked atomic.Int64
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { asked.Add(1); w.WriteHeader(c.status) }))
		_, err := behindProxy(t, proxy.URL, c.server).Checkout(t.Context(), CheckoutRequest{ProductID: "cad", User: "ann", Wait: c.wait})
		proxy.Close()
		wantEqual(t, asked.Load(), 1)
		if err == nil || !strings.Contains(err.Error(), "the proxy "+proxy.Listener.Addr().String()) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%v: %v", c, err)
		}
	}
}

func TestAProxyThatIsDownIsNamed(t *testing.T) {
	proxy := httptest.NewServer(nil)
	proxy.Close()
	synctest.Test(t, func(t *testing.T) { // the clock stands still while a connection is being refused
		_, err := behindProxy(t, proxy.URL, "https://acme.example.com").Heartbeat(t.Context(), "lease-1", false)
		if down, ok := errors.AsType[*ProxyError](err); !ok || down.Proxy != proxy.Listener.Addr().String() || down.Status != 0 {
			t.Error(err)
		}
	})
}
