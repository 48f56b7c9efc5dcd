package licenseclient

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"
)

func TestBatch(t *testing.T) {
	s := newTestServer(t, 1)
	s.setFault(nth(2, true, cutReply))
	c := s.client()
	old := mustCheckout(t, c, ask("alice"))
	withToken := ask("bob")
	withToken.Token = true
	results, err := c.Batch(t.Context(), []Operation{
		CheckoutOp(withToken), HeartbeatOp(old.ID, true), ReturnOp(old.ID), ReturnOp("lease-99"),
		CheckoutOp(CheckoutRequest{ProductID: testProduct, User: "carol", Count: 9}),
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(results) != 5 {
		t.Fatalf("%d results", len(results))
	}
	if r := results[0]; r.Err != nil || r.Status != 201 || r.Lease.User != "bob" || !r.Lease.Replayed || r.Lease.Token() == "" {
		t.Errorf("checkout %+v", r)
	}
	// The batch was carried out twice, and the first time had returned the lease.
	if r := results[1]; !errors.Is(r.Err, ErrLeaseReleased) {
		t.Errorf("heartbeat %+v", r)
	}
	if r := results[2]; r.Err != nil || r.Receipt.LeaseID != old.ID {
		t.Errorf("return %+v", r)
	}
	if !errors.Is(results[3].Err, ErrLeaseNotFound) || !errors.Is(results[4].Err, ErrOverageMaxExceeded) {
		t.Errorf("refusals %v, %v", results[3].Err, results[4].Err)
	}
	if seats, _ := s.live(); seats != 1 {
		t.Errorf("%d seats", seats)
	}
	if _, err := c.Batch(t.Context(), []Operation{{}}); !errors.Is(err, ErrConfig) {
		t.Errorf("an empty operation: %v", err)
	}
	beats, err := c.Batch(t.Context(), []Operation{HeartbeatOp(results[0].Lease.ID, true)})
	if err != nil || beats[0].Err != nil || beats[0].Beat.Token == "" {
		t.Errorf("%+v, %v", beats, err)
	}
	if err := results[0].Lease.Return(t.Context()); err != nil {
		t.Error(err)
	}
	if r := c.result(&operation{path: pathCheckout}, &batchReply{Results: []batchResult{{details: `{"status":201}`}}}, 0, time.Now(), nil); !errors.Is(r.Err, ErrReply) || r.Lease != nil {
		t.Errorf("a lease without an id: %+v", r)
	}
}

// Of a batch, only what the cluster could not decide is sent again.
func TestBatchRepeatsTheUndecided(t *testing.T) {
	var asked []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		asked = append(asked, string(body))
		if len(asked) == 1 {
			fmt.Fprint(w, `{"results":[{"status":200,"lease_id":"lease-1","returned_at":"2026-01-02T03:04:05Z"},{"status":503,"code":"no_leader","retryable":true},{"status":404,"code":"lease_not_found"}]}`)
			return
		}
		fmt.Fprint(w, `{"results":[{"status":200,"lease_id":"lease-2","returned_at":"2026-01-02T03:04:05Z"}]}`)
	}))
	t.Cleanup(server.Close)
	c, err := New(Options{ServerURL: server.URL, APIKey: testKey})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	results, err := c.Batch(t.Context(), []Operation{ReturnOp("lease-1"), ReturnOp("lease-2"), ReturnOp("lease-3")})
	if err != nil || results[0].Err != nil || results[1].Err != nil || results[1].Receipt.LeaseID != "lease-2" || !errors.Is(results[2].Err, ErrLeaseNotFound) {
		t.Errorf("%+v, %v", results, err)
	}
	if want := `{"operations":[{"op":"return","lease_id":"lease-2"}]}`; len(asked) != 2 || asked[1] != want {
		t.Errorf("sent %q, want %s at last", asked, want)
	}
}

// Operations that the cluster can't decide are sent again, but not for ever.
func TestBatchEndsInTime(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		s.script(results(`{"status":503,"code":"no_leader","retryable":true}`))
		got, _ := s.Batch(t.Context(), []Operation{ReturnOp("lease-1")})
		wantEqual(t, len(got), 1)
		wantError(t, got[0].Err, ErrNoLeader)
		wantBetween(t, s.elapsed(), time.Millisecond, time.Second)
		if len(s.requests()) < 2 {
			t.Error("they were sent once")
		}
	}, func(o *Options) { o.Timeout = time.Second })
}

func TestLists(t *testing.T) {
	s := newTestServer(t, 1)
	s.total = 10
	c := s.client()
	for range 5 {
		mustCheckout(t, c, ask("alice"))
	}
	mustCheckout(t, c, ask("bob"))
	count := func(filter LeaseFilter) (n int) {
		for lease, err := range c.Leases(t.Context(), filter) {
			if err != nil {
				t.Fatal(err)
			}
			if lease.LeaseID == "" {
				t.Error("a lease without an id")
			}
			n++
		}
		return n
	}
	if all, alices := count(LeaseFilter{}), count(LeaseFilter{User: "alice"}); all != 6 || alices != 5 {
		t.Errorf("%d leases, %d of alice", all, alices)
	}
	for license, err := range c.Licenses(t.Context()) {
		if err != nil || license.TotalLicenses != 10 {
			t.Errorf("%+v, %v", license, err)
		}
	}
	if license, err := c.License(t.Context(), testLicense); err != nil || license.CommitQty != 2 {
		t.Errorf("%+v, %v", license, err)
	}
	if _, err := c.License(t.Context(), "a/b"); err == nil {
		t.Error("no error for a license that is not there")
	}
	for _, err := range c.Leases(t.Context(), LeaseFilter{}) {
		if err != nil {
			t.Error(err)
		}
		break // a caller may stop early
	}
}

// A client never reads anything older than what it has seen or written, or than a refusal it
// was given. It does not keep asking a replica that fails to catch up, but turns to the
// leader.
func TestReadsDoNotGoBack(t *testing.T) {
	s := newTestServer(t, 1)
	var mu sync.Mutex
	var asked []string
	lagging, leaderless := false, false
	s.nodes[0].Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		how := r.URL.Query().Get("consistency") + r.Header.Get("X-Min-Index")
		asked = append(asked, how)
		code := ErrNotCaughtUp
		if how == "linearizable" {
			code = ErrNoLeader
		}
		if (lagging && r.Header.Get("X-Min-Index") != "") || (leaderless && how == "linearizable") {
			w.WriteHeader(http.StatusServiceUnavailable)
			fmt.Fprintf(w, `{"code":%q,"status":503,"retryable":true}`, code)
			return
		}
		s.serve(0, w, r)
	})
	read := func(c *Client, want ...string) {
		t.Helper()
		mu.Lock()
		asked = nil
		mu.Unlock()
		for _, err := range c.Licenses(t.Context()) {
			if err != nil {
				t.Error(err)
			}
		}
		if !slices.Equal(asked, want) {
			t.Errorf("asked %q, want %q", asked, want)
		}
	}
	c := s.client()
	read(c, "linearizable") // request 1 of the server: index g1:1
	read(c, "g1:1")
	mustCheckout(t, c, ask("alice"))
	read(c, "g1:3")
	if _, err := c.Checkout(t.Context(), CheckoutRequest{ProductID: "unknown", User: "alice"}); !errors.Is(err, ErrProductNotFound) {
		t.Error(err)
	}
	read(c, "g1:5") // the index of the refusal
	s.setFault(nth(7, false, gateway))
	read(c, "g1:6", "g1:6") // a replica may answer the next attempt
	lagging = true
	read(c, "g1:8", "linearizable")
	leaderless = true
	read(s.client(), "linearizable", "")
}

// If two writes overlap, the answer that arrives last may be the older one. The next read then
// goes to the leader, which has applied both.
func TestReadsAfterWritesThatOverlap(t *testing.T) {
	s := newTestServer(t, 1)
	decided, release := make(chan struct{}), make(chan struct{})
	var once sync.Once
	var asked []string
	s.nodes[0].Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			asked = append(asked, r.URL.Query().Get("consistency")+r.Header.Get("X-Min-Index"))
		}
		slow := false
		once.Do(func() { slow = true })
		if !slow {
			s.serve(0, w, r)
			return
		}
		reply := httptest.NewRecorder()
		s.serve(0, reply, r)
		close(decided)
		<-release
		maps.Copy(w.Header(), reply.Header())
		w.WriteHeader(reply.Code)
		_, _ = w.Write(reply.Body.Bytes())
	})
	c := s.client(func(o *Options) { o.Separate = true })
	var wait sync.WaitGroup
	wait.Go(func() { mustCheckout(t, c, ask("alice")) })
	<-decided
	mustCheckout(t, c, ask("bob"))
	close(release)
	wait.Wait()
	for range 2 {
		for _, err := range c.Licenses(t.Context()) {
			if err != nil {
				t.Error(err)
			}
		}
	}
	if want := []string{"linearizable", "g1:3"}; !slices.Equal(asked, want) {
		t.Errorf("asked %q, want %q", asked, want)
	}
}

func TestIdempotencyKey(t *testing.T) {
	before := time.Now().UnixMilli()
	seen, form := map[string]bool{}, regexp.MustCompile(`^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$`)
	for range 1000 {
		key := NewIdempotencyKey()
		if !form.MatchString(key) || seen[key[15:]] {
			t.Fatalf("%q", key)
		}
		seen[key[15:]] = true
	}
	for _, i := range []int{0, 1, 2, 5, 6, 7, 9, 20} {
		digits := map[byte]bool{}
		for random := range seen {
			digits[random[i]] = true
		}
		wantEqual(t, len(digits), 16)
	}
	var millis int64
	key := NewIdempotencyKey()
	for _, c := range key[:8] + key[9:13] {
		digit := int64(c - '0')
		if c >= 'a' {
			digit = int64(c-'a') + 10
		}
		millis = millis<<4 | digit
	}
	if millis < before || millis > time.Now().UnixMilli() {
		t.Errorf("time %d, now %d", millis, before)
	}
}

// What the cluster could not decide keeps its refusal if nobody answers any more.
func TestBatchKeepsWhatIsDecided(t *testing.T) {
	asked := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if asked++; asked == 1 {
			fmt.Fprint(w, `{"results":[{"status":200,"lease_id":"lease-1","returned_at":"2026-01-02T03:04:05Z"},{"status":503,"code":"overloaded","retryable":true,"retry_after_seconds":3}]}`)
			return
		}
		w.WriteHeader(http.StatusUnauthorized)
		fmt.Fprint(w, `{"code":"key_revoked","status":401}`)
	}))
	t.Cleanup(server.Close)
	c, err := New(Options{ServerURL: server.URL, APIKey: testKey})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	operations := []Operation{ReturnOp("lease-1"), ReturnOp("lease-2")}
	results, err := c.Batch(t.Context(), operations)
	var refusal *Error
	if err != nil || asked != 2 || results[0].Receipt == nil || !errors.As(results[1].Err, &refusal) || refusal.Code != ErrOverloaded || refusal.RetryAfter != 3*time.Second {
		t.Errorf("%+v, %v", results, err)
	}
	if results, err = c.Batch(t.Context(), operations); !errors.Is(err, ErrKeyRevoked) || results != nil {
		t.Errorf("%+v, %v", results, err)
	}
	for _, err = range c.Leases(t.Context(), LeaseFilter{}) {
		if !errors.Is(err, ErrKeyRevoked) {
			t.Error(err)
		}
	}
	if err == nil {
		t.Error("a list that is refused is not empty")
	}
}
