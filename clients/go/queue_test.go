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
	for code, status := range map[Code]int{ErrMalformedRequest: 400, ErrSeatNotAllowed: 403} {
		client := clientOf(t, scripted(t, func(*http.Request, object) (int, any) {
			return status, object{"code": code}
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
	wantEqual(t, replacementBody(request, "cam"), `{"product_id":"cam","user":"ann","vendor_id":"vector","regain":true}`)
}

var (
	queued   = cue{status: 202, body: someTicket, held: true}
	dequeued = cue{status: 204}
)

const leavesQueue = "DELETE queue/ticket-1"

// annWaits is a request that the server is to hold for so many seconds.
func annWaits(seconds, ticket string) string {
	if ticket != "" {
		ticket = `,"ticket_id":"` + ticket + `"`
	}
	return `checkout {"product_id":"cad","user":"ann","wait_seconds":` + seconds + ticket + `}`
}

func (s *stage) wait(d time.Duration) (*Lease, error) {
	return s.Checkout(s.t.Context(), CheckoutRequest{ProductID: "cad", User: "ann", Wait: d})
}

func TestWaitInVain(t *testing.T) {
	for name, c := range map[string]struct {
		attempt, own time.Duration
		holds        []string
	}{
		"five seconds at a time":               {0, 0, []string{"5", "2"}},
		"a second less than an attempt":        {4500 * time.Millisecond, time.Minute, []string{"3", "3", "1"}},
		"a second less than the HTTP client's": {0, 5 * time.Second, []string{"4", "3"}},
		"a second at least":                    {time.Millisecond, 0, []string{"1", "1", "1", "1", "1", "1", "1"}},
	} {
		onStage(t, name, func(t *testing.T, s *stage) {
			s.script(queued)
			_, err := s.wait(8 * time.Second)
			wantEqual[error](t, err, &Error{Status: 409, Code: ErrLicenseUnavailable, Title: "License unavailable", Detail: "no seat came free in time, at place 3 in the queue"})
			wantEqual(t, s.elapsed(), 8*time.Second)
			want := []string{annWaits("1", "")}
			for _, hold := range c.holds {
				want = append(want, annWaits(hold, "ticket-1"))
			}
			s.heard(append(want, leavesQueue)...)
		}, func(o *Options) { o.AttemptTimeout, o.HTTPClient.Timeout = c.attempt, c.own })
	}
}

func TestWhatEndsAWait(t *testing.T) {
	first, next := annWaits("1", ""), annWaits("5", "ticket-1")
	page, lapsed := cue{status: 404, body: "no"}, refused(410, ErrTicketExpired)
	for name, c := range map[string]struct {
		cues  []cue
		ends  bool
		heard []string
	}{
		"a refusal":                            {[]cue{queued, refused(403, ErrSeatNotAllowed)}, true, []string{first, next, leavesQueue}},
		"not one for now":                      {[]cue{refused(503, ErrNoLeader)}, false, []string{first, first}},
		"a proxy's page":                       {[]cue{page}, true, []string{first}},
		"not with a ticket":                    {[]cue{queued, page}, false, []string{first, next, next}},
		"an unknown name":                      {[]cue{unnamed}, true, []string{first}},
		"not one that was known":               {[]cue{queued, unnamed}, false, []string{first, next, next}},
		"not a server that is away":            {[]cue{away}, false, []string{first, first}},
		"not a cluster that is not ready":      {[]cue{refused(503, ErrNotCaughtUp)}, false, []string{first, first}},
		"an expired ticket that it never had":  {[]cue{lapsed}, true, []string{first}},
		"not its own, which it gets once more": {[]cue{queued, lapsed}, false, []string{first, next, first}},
	} {
		onStage(t, name, func(t *testing.T, s *stage) {
			s.script(append(c.cues, granted("lease-1", ""))...)
			lease, err := s.wait(time.Hour)
			if (err != nil) != c.ends || (lease == nil) != c.ends {
				t.Errorf("%+v, %v", lease, err)
			}
			s.heard(c.heard...)
		})
	}
	onStage(t, "not an unknown name among several", func(t *testing.T, s *stage) {
		s.routes.homes = append(s.routes.homes, s.home.JoinPath())
		s.script(unnamed, granted("lease-1", ""))
		wantError(t, errorOf(s.wait(time.Hour)), nil)
	})
}

// If a seat may have been granted, the caller must not be told that there was none.
func TestWaitThatEndsInAnOutage(t *testing.T) {
	for name, c := range map[string]struct {
		cues []cue
		want error
	}{
		"never in the queue":        {[]cue{away}, away.unsent},
		"nothing sent since":        {[]cue{queued, away}, ErrLicenseUnavailable},
		"not answered":              {[]cue{queued, broken, away}, ErrOutcomeUnknown},
		"answered again after that": {[]cue{broken, queued, away}, ErrLicenseUnavailable},
	} {
		onStage(t, name, func(t *testing.T, s *stage) {
			s.script(c.cues...)
			wantError(t, errorOf(s.wait(time.Minute)), c.want)
			wantBetween(t, s.elapsed(), time.Minute, time.Minute+2*time.Second) // with the attempts to leave
		})
	}
	onStage(t, "offered a seat, but too late", func(t *testing.T, s *stage) {
		s.script(cue{status: 202, body: object{"ticket_id": "ticket-1", "status": "offered"}, held: true})
		_, err := s.wait(time.Second)
		wantEqual(t, err.Error(), "license server: no seat came free in time (license_unavailable, HTTP 409)")
	})
}

func TestPausesOfAWait(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		const ms = time.Millisecond
		early := cue{status: 202, body: someTicket}
		s.script(away, away, away, away, away, away, away, away, early, early, away,
			refused(503, ErrOverloaded).with("Retry-After", "7"), granted("lease-1", "").ended("expired"), granted("lease-2", "").with("Idempotency-Replayed", "true"))
		lease, err := s.wait(time.Hour)
		wantError(t, err, nil)
		asked := s.requests()
		for i, pause := range [][2]int{
			{25, 50}, {50, 100}, {100, 200}, {200, 400}, {400, 800}, {800, 1600}, {1000, 2000}, {1000, 2000},
			{1000, 1000}, {1000, 1000}, {25, 50}, {7050, 7100}, {1000, 1000},
		} {
			wantBetween(t, asked[i+1].at-asked[i].at, time.Duration(pause[0])*ms, time.Duration(pause[1])*ms)
		}
		if key := asked[0].header.Get("Idempotency-Key"); asked[12].header.Get("Idempotency-Key") != key || asked[13].header.Get("Idempotency-Key") == key {
			t.Error("the key must stay until its lease has ended, and no longer")
		}
		wantEqual(t, lease.ID, "lease-2")
		wantEqual(t, lease.Replayed, true)
		wantEqual(t, lease.lapses().Sub(s.began), asked[13].at+time.Minute)
	})
}

func TestWaitWithTheCallersKey(t *testing.T) {
	request := CheckoutRequest{ProductID: "cad", User: "ann", Wait: time.Hour, IdempotencyKey: "mine"}
	onStage(t, "learns that its lease has ended", func(t *testing.T, s *stage) {
		s.script(granted("lease-1", "").ended("expired"))
		wantError(t, mustCheckout(t, s.Client, request).Err(), ErrLeaseExpired)
	})
	onStage(t, "is given up while the server hangs", func(t *testing.T, s *stage) {
		s.script(queued, silent, dequeued)
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		_, err := s.Checkout(ctx, request)
		wantError(t, err, context.DeadlineExceeded)
		unfinished, _ := errors.AsType[*UnfinishedError](err)
		wantEqual(t, *unfinished, UnfinishedError{Attempts: 2, Unknown: true, IdempotencyKey: "mine", Err: unfinished.Err})
		wantEqual(t, s.elapsed(), 4*time.Second)
		wantEqual(t, s.heard(annWaits("1", ""), annWaits("5", "ticket-1"), leavesQueue)[2].at, 2*time.Second)
	})
	onStage(t, "leaves the queue of a server that hangs", func(t *testing.T, s *stage) {
		s.script(cue{status: 202, body: object{"ticket_id": "a/b", "place": 1}, held: true}, silent)
		_, err := s.wait(time.Second)
		wantEqual(t, err.Error(), "license server: no seat came free in time, at place 1 in the queue (license_unavailable, HTTP 409)")
		s.heard(annWaits("1", ""), "DELETE queue/a%2Fb")
		wantEqual(t, s.elapsed(), 3*time.Second)
	})
	onStage(t, "turns from a leader that hangs to the server's URL", func(t *testing.T, s *stage) {
		s.script(queued.with("X-Leader", "http://"+leaderNode), silent, granted("lease-1", "").after(6900*time.Millisecond))
		mustCheckout(t, s.Client, request)
		asked := s.heard(annWaits("1", ""), annWaits("5", "ticket-1"), annWaits("5", "ticket-1"))
		wantEqual(t, []any{asked[1].node, asked[2].node, asked[2].at}, []any{leaderNode, testHost, 7 * time.Second})
	})
	onStage(t, "is given up before it begins", func(t *testing.T, s *stage) {
		wantEqual[error](t, errorOf(s.Checkout(canceled(), request)), &UnfinishedError{IdempotencyKey: "mine", Err: context.Canceled})
		s.heard()
	})
}

func TestEstimate(t *testing.T) {
	for seconds, want := range map[float64]time.Duration{0: 0, 1.5: 1500 * time.Millisecond, 1e300: 100 * 365 * 24 * time.Hour} {
		if wait, known := (&Ticket{EstimatedWaitSeconds: &seconds}).Estimate(); wait != want || !known {
			t.Errorf("%g seconds: %s, %v", seconds, wait, known)
		}
	}
	if _, known := new(Ticket).Estimate(); known {
		t.Error("an estimate that the server has not given")
	}
}
