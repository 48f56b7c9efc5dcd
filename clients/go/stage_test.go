package licenseclient

import (
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// stage is a client whose requests are answered from a script, without a network. Its clock moves only
// while everybody waits, so times are exact and cost nothing.
type stage struct {
	*Client
	t     *testing.T
	began time.Time

	mu    sync.Mutex
	cues  []cue
	taken []staged
}

// cue is the answer to one request.
type cue struct {
	status int // 0: the connection breaks after the request was sent
	body   any // a string is sent as it is
	header http.Header
	takes  time.Duration
	held   bool  // it takes as long as the request's wait_seconds
	unsent error // why the request does not leave this machine
}

// staged is a request that a stage has seen.
type staged struct {
	at     time.Duration // since the test began
	node   string
	line   string // the last part of its path, its query and its body
	header http.Header
}

var (
	broken  = cue{}
	silent  = cue{takes: 1000 * time.Hour}
	away    = cue{unsent: errors.New("connection refused")}
	unnamed = cue{unsent: &net.DNSError{IsNotFound: true}}
	receipt = cue{status: 200, body: `{"lease_id":"lease-1","returned_at":"2000-01-01T00:00:00Z"}`}
	annsCAD = CheckoutRequest{ProductID: "cad", User: "ann"}
)

// refused is a refusal by a license server, which calls a 503 retryable.
func refused(status int, code Code) cue {
	return cue{status: status, body: object{"code": code, "retryable": status == 503}}
}

// granted is a lease that lives for a minute and wants a heartbeat every 20 seconds.
func granted(id, token string) cue {
	now := time.Now()
	return cue{status: 201, body: grant{LeaseID: id, ProductID: "cad", IssuedAt: now, ExpiresAt: now.Add(time.Minute), HeartbeatSeconds: 20, Token: token}}
}

func extended(until time.Time, token string) cue {
	return cue{status: 200, body: Beat{LeaseID: "lease-1", ExpiresAt: until, Token: token}}
}

func results(all ...string) cue {
	return cue{status: 200, body: `{"results":[` + strings.Join(all, ",") + `]}`}
}

func (c cue) with(name, value string) cue {
	if c.header = c.header.Clone(); c.header == nil {
		c.header = http.Header{}
	}
	c.header.Set(name, value)
	return c
}

func (c cue) after(d time.Duration) cue {
	c.takes = d
	return c
}

// ended makes a grant the replay of one whose lease is over.
func (c cue) ended(reason string) cue {
	g := c.body.(grant)
	g.EndedAt, g.Reason = time.Now(), reason
	c.body = g
	return c.with("Idempotency-Replayed", "true")
}

// onStage runs a subtest. Its client follows hints, as one with a direct connection does.
func onStage(t *testing.T, name string, test func(t *testing.T, s *stage), change ...func(*Options)) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := &stage{t: t, began: time.Now(), cues: []cue{away}}
			o := Options{ServerURL: "http://" + testHost, APIKey: testKey, LeaseDir: t.TempDir(), Fingerprint: "sha256:abc", HTTPClient: &http.Client{Transport: s}}
			for _, f := range change {
				f(&o)
			}
			s.Client = clientOf(t, o)
			s.routes.follow = true
			t.Cleanup(func() { time.Sleep(time.Minute) }) // a replacement outlasts its context
			test(t, s)
		})
	})
}

// script sets the answers to the next requests. The last one is repeated.
func (s *stage) script(cues ...cue) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cues = cues
}

func (s *stage) RoundTrip(r *http.Request) (*http.Response, error) {
	var body []byte
	if r.Body != nil {
		body, _ = io.ReadAll(r.Body) // from memory
	}
	line := strings.TrimPrefix(strings.TrimPrefix(r.URL.RequestURI(), "/api/v1/"), "licenses/")
	if r.Method == http.MethodDelete {
		line = "DELETE " + line
	}
	s.mu.Lock()
	c := s.cues[0]
	if len(s.cues) > 1 {
		s.cues = s.cues[1:]
	}
	s.taken = append(s.taken, staged{time.Since(s.began), r.URL.Host, strings.TrimSpace(line + " " + string(body)), r.Header})
	if len(s.taken) > 5000 {
		panic("the client does not stop asking")
	}
	s.mu.Unlock()
	if timeLeft(r.Context()) < time.Microsecond { // pauses shrink towards a deadline, and no request takes no time
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	if c.unsent != nil {
		return nil, c.unsent
	}
	httptrace.ContextClientTrace(r.Context()).WroteHeaders()
	var asked struct {
		Seconds int `json:"wait_seconds"`
	}
	if c.held && json.Unmarshal(body, &asked) == nil {
		c.takes = time.Duration(asked.Seconds) * time.Second
	}
	if c.takes > 0 && !sleep(r.Context(), c.takes) {
		return nil, r.Context().Err()
	}
	if c.status == 0 {
		return nil, io.ErrUnexpectedEOF
	}
	text, isText := c.body.(string)
	if !isText {
		raw, err := json.Marshal(c.body)
		if err != nil {
			return nil, err
		}
		text = string(raw)
	}
	return &http.Response{StatusCode: c.status, Header: c.header, Body: io.NopCloser(strings.NewReader(text))}, nil
}

// requests returns those since it was last called.
func (s *stage) requests() []staged {
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	taken := s.taken
	s.taken = nil
	return taken
}

// heard checks the lines of those requests, and returns them.
func (s *stage) heard(want ...string) []staged {
	s.t.Helper()
	requests := s.requests()
	var got []string
	for _, r := range requests {
		got = append(got, r.line)
	}
	if !slices.Equal(got, want) {
		s.t.Fatalf("requests:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	return requests
}

// lease checks lease-1 out, and forgets the request.
func (s *stage) lease(request CheckoutRequest) *Lease {
	s.t.Helper()
	s.script(granted("lease-1", "first"))
	lease := mustCheckout(s.t, s.Client, request)
	s.requests()
	return lease
}

// noted returns the leases that the next process would end if this one crashed.
func (s *stage) noted() string {
	synctest.Wait()
	s.notes.mu.Lock()
	defer s.notes.mu.Unlock()
	text, _ := os.ReadFile(s.notes.path) // there may be none
	return strings.Join(notedIDs(string(text)), " ")
}

func (s *stage) elapsed() time.Duration { return time.Since(s.began) }

func wantEqual[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got  %+v\nwant %+v", got, want)
	}
}

func wantError(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("error %v, want %v", got, want)
	}
}

func wantBetween(t *testing.T, got, least, most time.Duration) {
	t.Helper()
	if got < least || got > most {
		t.Fatalf("%s, want %s to %s", got, least, most)
	}
}

// errorOf drops a call's result.
func errorOf[T any](_ T, err error) error { return err }
