package agent

import (
	"context"
	"crypto/ed25519"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"net/url"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// These tests let hours pass on the clock of synctest. Those with real processes are in test/client.

var (
	serverKey  = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	serverKeys = encode(map[string]any{"keys": []jwk{jwkOf(serverKey)}})
	tenantURL  = &url.URL{Scheme: "https", Host: "acme.localhost"}
	quiet      = slog.New(slog.DiscardHandler)
)

const oneSeat = `{"product_id":"cad","user":"anna"}`

// door calls a backend's handler.
type door struct {
	t       *testing.T
	handler http.Handler
	backend Backend
	down    atomic.Bool
	stop    func()
}

func serve(t *testing.T, backend Backend) *door {
	ctx, cancel := context.WithCancel(t.Context())
	go func() { _ = backend.Run(ctx) }()
	return &door{t: t, backend: backend, handler: NewServer(backend, false, quiet).Handler, stop: func() { cancel(); synctest.Wait() }}
}

// RoundTrip makes a door the server of a relay. It names a leader, as a follower does.
func (d *door) RoundTrip(req *http.Request) (*http.Response, error) {
	if d.down.Load() {
		return nil, errors.New("down")
	}
	httptrace.ContextClientTrace(req.Context()).WroteHeaders()
	w := httptest.NewRecorder()
	w.Header().Set("X-Leader", "https://n1.localhost")
	d.handler.ServeHTTP(w, req)
	if err := req.Context().Err(); err != nil {
		return nil, err
	}
	return w.Result(), nil
}

// from makes a call whose process ends with a context.
func (d *door) from(process context.Context, kind, body string) reply {
	c := &call{who: caller{key: "key"}, process: func() context.Context { return process }}
	return d.backend.start(d.t.Context(), c, &operation{kind: kind, fields: parsed([]byte(body))})()
}

func parsed(text []byte) object { return member[object](object{"": text}, "") }

// after lets time pass, and with it all that falls due at its end.
func after(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// journal is a log without times.
type journal struct {
	mu    sync.Mutex
	lines []string
}

func (j *journal) Write(line []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	_, rest, _ := strings.Cut(strings.TrimSpace(string(line)), " level=")
	j.lines = append(j.lines, rest)
	return len(line), nil
}

func (j *journal) logger() *slog.Logger { return slog.New(slog.NewTextHandler(j, nil)) }

// news returns the lines since its last call.
func (j *journal) news() (lines []string) {
	synctest.Wait()
	j.mu.Lock()
	defer j.mu.Unlock()
	lines, j.lines = j.lines, nil
	return lines
}

func (d *door) do(status int, kind, body string) object {
	d.t.Helper()
	req, w := httptest.NewRequest(http.MethodPost, pathLicenses+"/"+kind, strings.NewReader(body)), httptest.NewRecorder()
	req.Header.Set("Authorization", "Bearer key")
	d.handler.ServeHTTP(w, req)
	require.Equal(d.t, status, w.Code, w.Body.String())
	require.Empty(d.t, w.Header().Get("X-Leader"))
	return parsed(w.Body.Bytes())
}

// about returns the body of a heartbeat or a return, with flags that are set.
func about(lease object, flags ...string) string {
	body := object{"lease_id": lease["lease_id"]}
	for _, flag := range flags {
		body[flag] = encode(true)
	}
	return body.String()
}

func (o object) String() string { return string(encode(o)) }

// testSite is a site whose machine's clock can be set.
type testSite struct {
	*Site
	*door
	dir     string
	apiKeys []string
	offset  atomic.Int64
	journal journal
}

func inBubble(t *testing.T, test func(*testing.T, *testSite)) {
	dir := filepath.Join(t.TempDir(), "site")
	synctest.Test(t, func(t *testing.T) {
		s := &testSite{dir: dir}
		s.open(t)
		defer s.close()
		test(t, s)
	})
}

func (s *testSite) open(t *testing.T) {
	trust, err := NewTrust(tenantURL, serverKeys)
	require.NoError(t, err)
	s.Site, err = OpenSite(SiteOptions{
		Dir: s.dir, Trust: trust, APIKeys: s.apiKeys, Log: s.journal.logger(),
		Now: func() time.Time { return time.Now().Add(time.Duration(s.offset.Load())) },
	})
	require.NoError(t, err)
	s.ledger.db.NoSync = true // hours of noting the time would take seconds
	s.door = serve(t, s.Site)
}

func (s *testSite) close() {
	s.stop()
	require.NoError(s.t, s.Close())
}

// crash starts the site again with what is on its disk.
func (s *testSite) crash() {
	s.stop()
	require.NoError(s.t, s.ledger.db.Close())
	s.open(s.t)
}

func (s *testSite) claims(id string, seats int64, life time.Duration) *claims {
	return &claims{
		ID: id, Issuer: tenantURL.String(), IssuedAt: time.Now().Unix(), ExpiresAt: time.Now().Add(life).Unix(),
		LicenseID: "lic", ProductID: "cad", Count: seats, Fingerprint: s.Fingerprint(), Borrowed: true,
	}
}

func (s *testSite) loadToken(token string) error {
	_, err := s.load(encode(allotmentFile{Tokens: []string{token}}))
	return err
}

func (s *testSite) allot(id string, seats int64, life time.Duration) {
	require.NoError(s.t, s.loadToken(signToken(serverKey, s.claims(id, seats, life))))
}

func TestOnlyItsOwnAllotments(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		for says, change := range map[string]func(*claims){
			"not of https://acme":  func(c *claims) { c.Issuer = "https://other.localhost" },
			"not a borrowed lease": func(c *claims) { c.Borrowed = false },
			"for another agent":    func(c *claims) { c.Fingerprint = "" },
			"has ended":            func(c *claims) { c.ExpiresAt = c.IssuedAt },
		} {
			c := s.claims("lease-1", 1, time.Hour)
			change(c)
			require.ErrorContains(t, s.loadToken(signToken(serverKey, c)), says)
		}
		require.ErrorContains(t, s.loadToken(signToken(s.key, s.claims("lease-1", 1, time.Hour))), "not among the server's")
		one, many := signToken(serverKey, s.claims("lease-1", 1, time.Hour)), signToken(serverKey, s.claims("lease-1", 9, time.Hour))
		require.ErrorContains(t, s.loadToken(many[:strings.LastIndex(many, ".")]+one[strings.LastIndex(one, "."):]), "does not hold")
		require.Equal(t, "404 product_not_found", s.post(opCheckout, oneSeat).outcome())

		c := s.claims("lease-1", 1, time.Hour)
		c.Issuer = "https://ACME.localhost:8443"
		require.NoError(t, s.loadToken(signToken(serverKey, c)))
	})
}

func TestNoLeaseOutlastsItsSeat(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 1, 7*time.Minute)
		s.allot("lease-2", 1, time.Hour)
		first, second := s.do(201, opCheckout, oneSeat), s.do(201, opCheckout, oneSeat)
		time.Sleep(4 * time.Minute)
		s.do(200, opHeartbeat, about(first))
		require.Equal(t, "409 license_not_active", s.post(opHeartbeat, about(second)).outcome(), "only one seat lasts five minutes more")
		time.Sleep(time.Minute + 2*sweepEvery)
		require.Equal(t, "410 lease_expired", s.post(opHeartbeat, about(second)).outcome())
		short := s.do(201, opCheckout, oneSeat)
		require.Equal(t, 2*time.Minute-2*sweepEvery, short.moment("expires_at").Sub(short.moment("issued_at")))
		s.do(409, opCheckout, oneSeat)
		time.Sleep(time.Minute)
		s.do(409, opHeartbeat, about(short))
		s.allot("lease-1", 1, time.Hour)
		s.do(200, opHeartbeat, about(short))
	})
}

func TestSettingTheClock(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 1, 40*time.Minute)
		s.do(201, opCheckout, oneSeat)
		s.offset.Store(int64(10 * time.Minute)) // forward: that frees no seat
		time.Sleep(time.Minute)
		s.do(409, opCheckout, oneSeat)

		s.close()
		s.offset.Store(int64(-40 * time.Minute)) // back: that gains no time
		s.open(t)
		time.Sleep(20 * time.Minute)
		s.do(200, opReturn, about(s.do(201, opCheckout, oneSeat)))
		time.Sleep(9 * time.Minute)
		require.Contains(t, s.do(409, opCheckout, oneSeat).text("detail"), "has ended")
	})
}

func TestNobodyOvertakesATicket(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 2, time.Hour)
		s.do(201, opCheckout, oneSeat)
		s.do(202, opCheckout, `{"product_id":"cad","user":"ben","count":2,"wait_seconds":90}`)
		s.do(409, opCheckout, oneSeat)
		time.Sleep(time.Minute + 2*sweepEvery)
		s.do(201, opCheckout, `{"product_id":"cam","user":"anna","fallbacks":["lic"]}`)
	})
}

func TestNothingIsGrantedWithoutTheDisk(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 1, time.Hour)
		require.NoError(t, s.ledger.db.Close())
		s.do(503, opCheckout, oneSeat)
		require.Equal(t, "503 outcome_unknown", s.post(opCheckout, oneSeat).outcome())
		require.ErrorContains(t, s.Run(t.Context()), "writing the site's ledger")
		s.stop()
		s.open(t)
		s.do(201, opCheckout, oneSeat)
	})
}

func TestRelayOverTime(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 1, 24*time.Hour)
		relay := serve(t, NewRelay(tenantURL, s.door, 15*time.Minute, quiet))
		defer relay.stop()

		// A silent application keeps its seat no longer than without an agent.
		silent := relay.do(201, opCheckout, oneSeat)
		time.Sleep(5*time.Minute - sweepEvery)
		s.do(409, opCheckout, oneSeat)
		time.Sleep(3 * sweepEvery)
		require.Equal(t, "lease_expired", relay.do(410, opHeartbeat, about(silent)).text("code"))

		// Each promise of an outage ends before the server gives the seat away.
		lease := relay.do(201, opCheckout, oneSeat)
		s.down.Store(true)
		for minute := 1; minute <= 21; minute++ {
			time.Sleep(time.Minute)
			if minute < 15 {
				require.Equal(t, stamp(time.Now().Add(5*time.Minute)), relay.do(200, opHeartbeat, about(lease)).moment("expires_at"))
			} else {
				relay.do(503, opHeartbeat, about(lease))
			}
			if minute < 20 {
				s.do(409, opCheckout, oneSeat)
			}
		}
		s.do(200, opReturn, about(s.do(201, opCheckout, oneSeat)))
		s.down.Store(false)
		relay.do(200, opHeartbeat, about(lease))
		s.do(409, opCheckout, oneSeat)
		relay.do(200, opReturn, about(lease))
		s.do(201, opCheckout, oneSeat)
	})
}

func TestNoLeaseIsShorterThanAMinute(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 1, time.Minute)
		lease := s.do(201, opCheckout, oneSeat)
		require.Equal(t, "409 license_unavailable", s.post(opCheckout, oneSeat).outcome())
		s.do(200, opReturn, about(lease))
		after(time.Second)
		require.Equal(t, "409 license_not_active", s.post(opCheckout, oneSeat).outcome())
	})
}

// A key that is revoked may have lost its leases, and the server then says no more than 401.
func TestRelayVouchesForNothingAfterARefusal(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 1, 24*time.Hour)
		relay := serve(t, NewRelay(tenantURL, s.door, 15*time.Minute, quiet))
		defer relay.stop()
		lease := relay.do(201, opCheckout, oneSeat)
		for _, key := range []struct {
			owners     map[string]bool
			up, outage int
		}{{map[string]bool{}, 401, 503}, {nil, 200, 200}} {
			synctest.Wait()
			s.owners = key.owners
			s.down.Store(false)
			relay.do(key.up, opHeartbeat, about(lease))
			s.down.Store(true)
			relay.do(key.outage, opHeartbeat, about(lease))
		}
	})
}
