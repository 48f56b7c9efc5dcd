package licenseclient

import (
	"context"
	"crypto/tls"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
)

// timedOut is a context whose deadline passes when a test cancels it.
type timedOut struct{ context.Context }

func (c timedOut) Value(any) any { return nil } // or its children would find the cancellation

func (c timedOut) Err() error {
	if c.Context.Err() == nil {
		return nil
	}
	return context.DeadlineExceeded
}

func TestOneConnectionReplacesOneThatWasShared(t *testing.T) {
	const callers = 50
	var handshakes, held atomic.Int32
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/" && handshakes.Load() == 1 {
			held.Add(1)
			_ = http.NewResponseController(w).Flush() // the body never comes
			<-r.Context().Done()
		}
	}))
	server.EnableHTTP2 = true
	server.TLS = &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		handshakes.Add(1)
		return nil, nil
	}}
	server.StartTLS()
	defer server.Close()
	client := &http.Client{Transport: Reconnecting(server.Client().Transport.(*http.Transport))}
	get := func(ctx context.Context, path string) error {
		req, _ := http.NewRequestWithContext(ctx, http.MethodGet, server.URL+path, nil)
		res, err := client.Do(req)
		if err != nil {
			return err
		}
		defer res.Body.Close()
		return errorOf(io.ReadAll(res.Body))
	}
	wantError(t, get(t.Context(), "/"), nil)

	var others sync.WaitGroup
	for range callers {
		others.Go(func() {
			if get(t.Context(), "/held") == nil {
				t.Error("a request on the closed connection has succeeded")
			}
			if err := get(t.Context(), "/"); err != nil {
				t.Error(err)
			}
		})
	}
	waitFor(t, "the other requests", func() bool { return held.Load() == callers })

	gone, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- get(gone, "/held") }()
	waitFor(t, "one more", func() bool { return held.Load() == callers+1 })
	cancel()
	wantError(t, <-ended, context.Canceled)
	wantError(t, get(t.Context(), "/"), nil)
	wantEqual(t, handshakes.Load(), 1)

	hasty, expire := context.WithCancel(t.Context())
	go func() { ended <- get(timedOut{hasty}, "/held") }()
	waitFor(t, "another", func() bool { return held.Load() == callers+2 })
	expire()
	wantError(t, <-ended, context.DeadlineExceeded)
	others.Wait()
	wantEqual(t, handshakes.Load(), 2)
}
