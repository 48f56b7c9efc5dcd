package clitest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
)

// Requests and replies of a license server.
const (
	Checkouts  = "POST /api/v1/licenses/checkout"
	Heartbeats = "POST /api/v1/licenses/heartbeat"
	Returns    = "POST /api/v1/licenses/return"

	Receipt    = `{"lease_id":"lease-1","returned_at":"2026-01-02T03:05:05Z"}`
	NoSeat     = `409 {"code":"license_unavailable","detail":"no seat"}`
	NoLeader   = `503 {"code":"no_leader","retryable":true}`
	KeyRevoked = `401 {"code":"key_revoked","detail":"revoked"}`
)

// Script has the replies to "METHOD path", with or without the query. They are given in turn, and
// the last for ever. A reply may begin with its status, and $URL in it is the server's own.
type Script map[string][]string

// Scripted is a server that plays a script, and accepts what the script doesn't name unless it is a GET.
type Scripted struct {
	URL     string
	Replies Script
	Began   time.Time

	Mu      sync.Mutex
	turns   map[string]int
	moments []string               // of all requests, since the script began
	changes []string               // the requests other than GET, with their bodies
	headers map[string]http.Header // of the last request, by "METHOD path"
}

// NewScripted returns a handler that plays a script.
func NewScripted(replies Script) *Scripted {
	return &Scripted{Replies: replies, Began: time.Now(), turns: map[string]int{}, headers: map[string]http.Header{}}
}

func (s *Scripted) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	s.Mu.Lock()
	defer s.Mu.Unlock()
	key, reply := r.Method+" "+r.URL.Path, "404 not in the script"
	s.headers[key] = r.Header
	s.moments = append(s.moments, time.Since(s.Began).String())
	if r.Method != http.MethodGet {
		s.changes, reply = append(s.changes, strings.TrimSpace(key+" "+string(body))), "{}"
	}
	if whole := key + "?" + r.URL.RawQuery; s.Replies[whole] != nil {
		key = whole
	}
	if all := s.Replies[key]; all != nil {
		reply = all[min(s.turns[key], len(all)-1)]
		s.turns[key]++
	}
	w.Header().Set("Connection", "close") // one that is idle would stop the clock of synctest
	first, rest, _ := strings.Cut(reply, " ")
	if status, err := strconv.Atoi(first); err == nil {
		w.Header().Set("Location", "/elsewhere")
		w.WriteHeader(status)
		reply = rest
	}
	_, _ = io.WriteString(w, strings.ReplaceAll(reply, "$URL", "http://"+r.Host))
}

// Play starts a server that plays a script until the test ends.
func Play(t *testing.T, replies Script) *Scripted {
	s := NewScripted(replies)
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	s.URL = server.URL
	return s
}

// InMemory is a transport that calls a handler, for tests under synctest.
type InMemory struct{ http.Handler }

// RoundTrip implements http.RoundTripper.
func (m InMemory) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body == nil { // a server's request always has one
		r = r.Clone(r.Context())
		r.Body = http.NoBody
	}
	w := httptest.NewRecorder()
	m.ServeHTTP(w, r)
	return w.Result(), nil
}

// AskedAt returns when the requests came, such as "0s 1s 3s".
func (s *Scripted) AskedAt() string {
	s.Mu.Lock()
	defer s.Mu.Unlock()
	return strings.Join(s.moments, " ")
}

// PlayLicenses plays a script at the address that the commands of workstations use.
func PlayLicenses(t *testing.T, replies Script) *Scripted {
	s := Play(t, replies)
	t.Setenv(licenseclient.EnvServerURL, s.URL)
	t.Setenv(licenseclient.EnvAPIKey, "clsk_acme_x")
	return s
}

// Changed returns the requests other than GET, with their bodies.
func (s *Scripted) Changed() []string {
	s.Mu.Lock()
	defer s.Mu.Unlock()
	return s.changes
}

// Header returns a header of the last request to "METHOD path".
func (s *Scripted) Header(request, name string) string {
	s.Mu.Lock()
	defer s.Mu.Unlock()
	return s.headers[request].Get(name)
}
