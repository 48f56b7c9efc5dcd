package licenseclient

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

type object = map[string]any

// scripted starts a server that answers as a test says, and returns options for it.
func scripted(t *testing.T, answer func(r *http.Request, body object) (status int, reply any)) Options {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var body object
		_ = json.NewDecoder(r.Body).Decode(&body) // not every request has one
		status, reply := answer(r, body)
		if status == 0 {
			panic(http.ErrAbortHandler)
		}
		w.Header().Set("X-Leader", "http://"+r.Context().Value(http.LocalAddrContextKey).(interface{ String() string }).String())
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(reply)
	}))
	t.Cleanup(server.Close)
	return Options{ServerURL: server.URL, APIKey: testKey, LeaseDir: t.TempDir(), Fingerprint: "sha256:abc"}
}

func clientOf(t *testing.T, o Options) *Client {
	t.Helper()
	c, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func someGrant() *grant {
	now := time.Now()
	return &grant{LeaseID: "lease-1", ProductID: "cad", IssuedAt: now, ExpiresAt: now.Add(time.Hour), HeartbeatSeconds: 1200}
}

var someTicket = object{"ticket_id": "ticket-1", "status": "waiting", "place": 3, "estimated_wait_seconds": 840}

// Whenever a wait is canceled, the server is left with neither a ticket nor a seat that nobody knows of.
func TestCanceledWait(t *testing.T) {
	for name, c := range map[string]struct{ first, granted bool }{
		"before the ticket is known": {first: true}, "with a ticket": {}, "as the seat is granted": {granted: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			left := make(chan struct{})
			client := clientOf(t, scripted(t, func(r *http.Request, body object) (int, any) {
				switch {
				case r.Method == http.MethodDelete && r.URL.Path == "/api/v1/queue/ticket-1":
					close(left)
					return http.StatusNoContent, nil
				case body["ticket_id"] == nil:
					if c.first {
						cancel()
					}
					return http.StatusAccepted, someTicket
				}
				cancel()
				select {
				case <-left:
				case <-r.Context().Done():
				}
				if c.granted {
					return http.StatusCreated, someGrant()
				}
				return http.StatusGone, object{"code": ErrTicketExpired}
			}))
			lease, err := client.Checkout(ctx, CheckoutRequest{ProductID: "cad", User: "ann", Wait: time.Hour})
			if (lease != nil) != c.granted || errors.Is(err, context.Canceled) == c.granted || errors.Is(err, ErrOutcomeUnknown) {
				t.Errorf("%v, %v", lease, err)
			}
			select {
			case <-left:
			default:
				t.Error("the ticket is still there")
			}
		})
	}
}

// A leader that holds a request is not taken for one that hangs.
func TestWaitAtTheLeader(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	client := clientOf(t, scripted(t, func(_ *http.Request, body object) (int, any) {
		if requests.Add(1) == 1 {
			return http.StatusAccepted, someTicket
		}
		if body["wait_seconds"] != 5.0 || body["allow_overage"] != nil {
			t.Errorf("%v", body)
		}
		time.Sleep(hintedAttemptTimeout + 200*time.Millisecond)
		return http.StatusCreated, someGrant()
	}))
	var told time.Duration
	began := time.Now()
	lease, err := client.Checkout(t.Context(), CheckoutRequest{ProductID: "cad", User: "ann", Wait: time.Hour, OnWait: func(ticket Ticket) { told, _ = ticket.Estimate() }})
	if err != nil || requests.Load() != 2 || told != 14*time.Minute {
		t.Fatalf("%d requests, told %s: %v", requests.Load(), told, err)
	}
	if from := lease.lapses().Add(-time.Hour); from.Sub(began) < earlyPause/2 {
		t.Error("the lease counts from the start of the wait")
	}
}

// A seat that was granted and expired during an outage is no reason to start work.
func TestWaitPassesOverAnEndedLease(t *testing.T) {
	var first atomic.Value
	client := clientOf(t, scripted(t, func(r *http.Request, _ object) (int, any) {
		g, key := someGrant(), r.Header.Get("Idempotency-Key")
		if first.CompareAndSwap(nil, key) {
			return 0, nil
		}
		if first.Load() == key {
			g.EndedAt, g.Reason = time.Now(), "expired"
		}
		return http.StatusCreated, g
	}))
	lease, err := client.Checkout(t.Context(), CheckoutRequest{ProductID: "cad", User: "ann", Wait: time.Minute})
	if err != nil || lease.Err() != nil {
		t.Fatalf("%+v, %v", lease, err)
	}
}

func TestWaitThatCannotBegin(t *testing.T) {
	for code, status := range map[Code]int{ErrMalformedRequest: 400, ErrNotCaughtUp: 503, ErrSeatNotAllowed: 403} {
		client := clientOf(t, scripted(t, func(*http.Request, object) (int, any) {
			return status, object{"code": code, "retryable": status == 503}
		}))
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		if _, err := client.Checkout(ctx, CheckoutRequest{Wait: time.Hour}); !errors.Is(err, code) || ctx.Err() != nil {
			t.Errorf("%s: %v", code, err)
		}
		_, inBatch := client.Batch(ctx, []Operation{CheckoutOp(CheckoutRequest{Wait: time.Hour})})
		_, negative := client.Checkout(ctx, CheckoutRequest{Wait: -1})
		if !errors.Is(inBatch, ErrConfig) || !errors.Is(negative, ErrConfig) {
			t.Errorf("%v, %v", inBatch, negative)
		}
		cancel()
	}
}

// An old heartbeat that arrives late must not leave the seat of somebody who works marked as idle.
func TestIdleIsNotOvertaken(t *testing.T) {
	var mu sync.Mutex
	var applied []bool
	arrived, overtaken := make(chan struct{}), make(chan struct{})
	o := scripted(t, func(r *http.Request, body object) (int, any) {
		if body["idle"] == true {
			close(arrived)
			<-overtaken
		}
		mu.Lock()
		defer mu.Unlock()
		if r.URL.Path == pathHeartbeat {
			applied = append(applied, body["idle"] == true)
		}
		return http.StatusOK, someGrant()
	})
	o.Separate, o.HTTPClient = true, &http.Client{Transport: struct{ http.RoundTripper }{http.DefaultTransport}} // which follows no hints
	lease, err := clientOf(t, o).Checkout(t.Context(), CheckoutRequest{})
	if err != nil {
		t.Fatal(err)
	}
	late := make(chan error, 1)
	go func() { late <- lease.SetIdle(t.Context(), true) }()
	<-arrived
	err = lease.SetIdle(t.Context(), false)
	close(overtaken)
	err = errors.Join(err, <-late, lease.SetIdle(t.Context(), false)) // which is no news
	mu.Lock()
	defer mu.Unlock()
	if err != nil || !slices.Equal(applied, []bool{false, true, false}) {
		t.Errorf("%v, %v", applied, err)
	}
}

// Several vendors may use one product ID.
func TestTheReplacementOfAFallbackKeepsItsVendor(t *testing.T) {
	request := CheckoutRequest{ProductID: "cad", VendorID: "vector", User: "ann", Fallbacks: []string{"LIC-7"}}
	again := request.replacement(&grant{LicenseID: "LIC-7", ProductID: "cam"})
	if want := `{"product_id":"cam","user":"ann","vendor_id":"vector"}`; string(again.body) != want {
		t.Errorf("%s, want %s", again.body, want)
	}
}
