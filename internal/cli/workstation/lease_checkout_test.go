package workstation

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// granted is the reply with a lease of cam, which wants a heartbeat every 100 seconds.
func granted(lease int) string {
	return fmt.Sprintf(`{"lease_id":"lease-%d","product_id":"cam","issued_at":"2026-01-02T03:04:05Z","expires_at":"2026-01-02T03:09:05Z","heartbeat_seconds":100}`, lease)
}

func clientOf(t *testing.T, server http.Handler) *licenseclient.Client {
	return clientIn(t, server, os.DevNull)
}

// clientIn returns a client that notes its leases in a folder.
func clientIn(t *testing.T, server http.Handler, dir string) *licenseclient.Client {
	client, err := licenseclient.New(licenseclient.Options{
		ServerURL: "https://acme.localhost", APIKey: "clsk_acme_x", HTTPClient: &http.Client{Transport: clitest.InMemory{Handler: server}}, LeaseDir: dir,
	})
	require.NoError(t, err)
	t.Cleanup(client.Close)
	return client
}

// TestHowACheckoutWaits: in the queue, and while that is full by asking less and less often.
func TestHowACheckoutWaits(t *testing.T) {
	const place = `202 {"ticket_id":"t","place":1}`
	for name, c := range map[string]struct {
		wait    time.Duration // --timeout is three seconds
		replies []string
		queued  string // q for each request that would wait in the queue, - for the others
		at      string
		code    int
	}{
		"not at all":               {0, []string{clitest.NoSeat}, "-", "0s", cmdutil.ExitNoSeat},
		"until the end":            {40 * time.Second, []string{clitest.NoSeat}, "qqqqqqqq", "0s 1s 3s 7s 15s 25s 35s 40s", cmdutil.ExitNoSeat},
		"less than the timeout":    {2 * time.Second, []string{place, granted(1)}, "qq", "0s 1s", cmdutil.ExitOK},
		"as long as the timeout":   {3 * time.Second, []string{granted(1)}, "q", "0s", cmdutil.ExitOK},
		"with a place, for longer": {time.Minute, []string{place, place, place, place, granted(1)}, "qqqqq", "0s 1s 2s 3s 4s", cmdutil.ExitOK},
		"while the queue is full":  {time.Minute, []string{clitest.NoSeat, clitest.NoSeat, granted(1)}, "qqq", "0s 1s 3s", cmdutil.ExitOK},
		"not if it can't help":     {time.Minute, []string{clitest.KeyRevoked}, "q", "0s", cmdutil.ExitForbidden},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := clitest.NewScripted(clitest.Script{clitest.Checkouts: c.replies})
			flags := checkoutFlags{request: licenseclient.CheckoutRequest{ProductID: "cad"}, wait: c.wait, timeout: 3 * time.Second}
			var told strings.Builder
			_, err := flags.checkout(t.Context(), clientOf(t, s), &told)
			if c.code == cmdutil.ExitOK {
				require.NoError(t, err, name)
			} else {
				require.Equal(t, c.code, exitCodeOf(err), name)
			}
			queued := ""
			for _, request := range s.Changed() {
				queued += map[bool]string{true: "q", false: "-"}[strings.Contains(request, "wait_seconds")]
			}
			require.Equal(t, []string{c.queued, c.at}, []string{queued, s.AskedAt()}, name)
			require.Equal(t, min(1, len(queued)-1), strings.Count(told.String(), "no seat of cad is free"), name)
		})
	}
}

// TestARateLimitIsWaitedFor: it is an answer, so --timeout doesn't end the wait, and the user learns the limit's name.
func TestARateLimitIsWaitedFor(t *testing.T) {
	const limited = `429 {"code":"rate_limited","retryable":true,"detail":"checkouts_per_minute"}`
	for wait, want := range map[time.Duration]error{time.Hour: nil, 2 * time.Second: licenseclient.ErrRateLimited, 10 * time.Second: licenseclient.ErrRateLimited} {
		synctest.Test(t, func(t *testing.T) {
			s := clitest.NewScripted(clitest.Script{clitest.Checkouts: append(slices.Repeat([]string{limited}, 60), granted(1))})
			var told strings.Builder
			_, err := (&checkoutFlags{wait: wait, timeout: 3 * time.Second}).checkout(t.Context(), clientOf(t, s), &told)
			require.ErrorIs(t, err, want)
			require.Equal(t, fmt.Sprintf("cloudlicenses: checkouts_per_minute; waiting for up to %s\n", wait), told.String())
		})
	}
}

// TestAWaitOutlastsARotation without an overlap, if the key is from a file. A key that never worked is not waited for.
func TestAWaitOutlastsARotation(t *testing.T) {
	const place, expired = `202 {"ticket_id":"t","place":1}`, `401 {"code":"key_expired"}`
	t.Setenv(licenseclient.EnvConfigFile, clitest.FileWith(t, `{"license_server":{"url":"https://acme.localhost","api_key":"clsk_acme_x"}}`))
	for _, c := range []struct {
		variable, first string
		want            error
	}{{"", place, nil}, {"", expired, licenseclient.ErrKeyExpired}, {"clsk_acme_x", place, licenseclient.ErrKeyExpired}} {
		t.Setenv(licenseclient.EnvAPIKey, c.variable)
		synctest.Test(t, func(t *testing.T) {
			s := clitest.NewScripted(clitest.Script{clitest.Checkouts: {c.first, expired, expired, granted(1)}})
			_, err := (&checkoutFlags{wait: time.Hour, timeout: time.Minute}).checkout(t.Context(), clientOf(t, s), io.Discard)
			require.ErrorIs(t, err, c.want)
		})
	}
}

func TestAWaitOutsideTheQueueOutlastsAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := clitest.NewScripted(clitest.Script{clitest.Checkouts: slices.Concat([]string{clitest.NoSeat}, slices.Repeat([]string{clitest.NoLeader}, 50), []string{granted(1)})})
		_, err := (&checkoutFlags{wait: time.Hour, timeout: 3 * time.Second}).checkout(t.Context(), clientOf(t, s), io.Discard)
		require.NoError(t, err)
	})
}

// TestAHopelessWaitEndsAtOnce, unless borrowed seats are all that is missing.
func TestAHopelessWaitEndsAtOnce(t *testing.T) {
	const tooSmall, overMax = `409 {"code":"license_unavailable","cause":"never_enough"}`, `409 {"code":"license_unavailable","subcode":"seat_limit_reached"}`
	for _, c := range []struct {
		refusal         string
		seats, borrowed int
		takes           time.Duration
	}{{tooSmall, 2, 0, 0}, {tooSmall, 2, 1, 0}, {overMax, 9, 1, 0}, {tooSmall, 3, 1, 2 * time.Minute}} {
		synctest.Test(t, func(t *testing.T) {
			s := clitest.NewScripted(clitest.Script{
				clitest.Checkouts:      {c.refusal, c.refusal, granted(1)},
				"GET /api/v1/licenses": {fmt.Sprintf(`{"items":[{"license_id":"a","product_id":"cad","status":"expired","commit_qty":9},{"license_id":"b","product_id":"cad","status":"provisioned","commit_qty":%d,"total_licenses":9,"borrowed":%d}]}`, c.seats, c.borrowed)},
			})
			flags := checkoutFlags{request: licenseclient.CheckoutRequest{ProductID: "cad", Count: 3}, wait: time.Hour, timeout: time.Minute}
			_, err := flags.checkout(t.Context(), clientOf(t, s), io.Discard)
			require.Equal(t, []any{c.takes > 0, c.takes}, []any{err == nil, time.Since(s.Began)}, c)
		})
	}
}

// TestAWaitShorterThanTheTimeout ends in time with a place, while an outage is retried for the whole timeout.
func TestAWaitShorterThanTheTimeout(t *testing.T) {
	for reply, want := range map[string][]any{
		`202 {"ticket_id":"t","place":4}`: {cmdutil.ExitNoSeat, 2500 * time.Millisecond},
		clitest.NoLeader:                  {cmdutil.ExitNoServer, 30 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := clitest.NewScripted(clitest.Script{clitest.Checkouts: {reply}})
			_, err := (&checkoutFlags{wait: 2500 * time.Millisecond, timeout: 30 * time.Second}).checkout(t.Context(), clientOf(t, s), io.Discard)
			require.Equal(t, want, []any{exitCodeOf(err), time.Since(s.Began)}, "%v", err)
			require.Contains(t, s.Changed()[0], "wait_seconds")
		})
	}
}

// TestAWaitThatBeginsInAnOutage lasts for --wait. The user hears of the outage after --timeout.
func TestAWaitThatBeginsInAnOutage(t *testing.T) {
	for away, want := range map[time.Duration][]any{time.Second: {true, 0}, 20 * time.Minute: {true, 1}, time.Hour: {false, 1}} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			client := clientOf(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				if time.Since(began) < away {
					w.WriteHeader(http.StatusBadGateway)
				} else {
					_, _ = io.WriteString(w, granted(1))
				}
			}))
			var told strings.Builder
			_, err := (&checkoutFlags{wait: 30 * time.Minute, timeout: 5 * time.Second}).checkout(t.Context(), client, &told)
			require.Equal(t, want, []any{err == nil, strings.Count(told.String(), "no server answers, trying for up to 30m0s: ")}, "%v", err)
			require.InDelta(t, min(away, 30*time.Minute), time.Since(began), float64(2*time.Second))
			if err != nil {
				require.Equal(t, cmdutil.ExitNoServer, exitCodeOf(err))
			}
		})
	}
}

func TestAWrongURLIsNotWaitedFor(t *testing.T) {
	for _, cause := range []error{
		&net.DNSError{IsNotFound: true}, &tls.CertificateVerificationError{Err: x509.UnknownAuthorityError{}},
		&licenseclient.ProxyError{Status: http.StatusForbidden}, &licenseclient.ProxyError{Status: http.StatusProxyAuthRequired},
	} {
		synctest.Test(t, func(t *testing.T) {
			failing := transportFunc(func(*http.Request) (*http.Response, error) { return nil, cause })
			client, err := licenseclient.New(licenseclient.Options{ServerURL: "https://acme.localhost", APIKey: "clsk_acme_x", HTTPClient: &http.Client{Transport: failing}, LeaseDir: os.DevNull})
			require.NoError(t, err)
			began := time.Now()
			_, err = (&checkoutFlags{wait: time.Hour, timeout: time.Minute}).checkout(t.Context(), client, io.Discard)
			require.Equal(t, []any{cmdutil.ExitNoServer, time.Duration(0)}, []any{exitCodeOf(err), time.Since(began)}, "%v", err)
		})
	}
}

// TestRunOutlastsARateLimit: each refusal names the same number of seconds, and the last reply is a grant.
func TestRunOutlastsARateLimit(t *testing.T) {
	const told = "cloudlicenses: waiting for a rate limit, which ends in 1m1s: too many\n"
	for _, c := range []struct {
		seconds, refusals, asked, code int
		told                           string
	}{{7, 2, 3, 0, strings.Replace(told, "1m1s", "7s", 1)}, {61, 1, 2, 0, told}, {61, 3, 4, 0, told}, {61, 9, 5, cmdutil.ExitNoSeat, told}, {62, 1, 1, cmdutil.ExitNoSeat, ""}} {
		synctest.Test(t, func(t *testing.T) {
			replies := append(slices.Repeat([]string{`429 {"code":"rate_limited","retryable":true,"detail":"too many"}`}, c.refusals), granted(1))
			s := clitest.NewScripted(clitest.Script{clitest.Checkouts: replies})
			client := clientOf(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("Retry-After", fmt.Sprint(c.seconds))
				s.ServeHTTP(w, r)
			}))
			var stderr strings.Builder
			_, err := (&checkoutFlags{outlastsRateLimit: true}).checkout(t.Context(), client, &stderr)
			if c.code == 0 {
				require.NoError(t, err)
				require.Greater(t, time.Since(s.Began), time.Duration(c.refusals*c.seconds)*time.Second, "not at the moment that all are told")
			} else {
				require.Equal(t, c.code, exitCodeOf(err))
			}
			require.Equal(t, c.told, stderr.String())
			require.Len(t, s.Changed(), c.asked)
		})
	}
}

// TestRunKeepsItsKeyThroughARateLimit if an earlier attempt may have been granted.
func TestRunKeepsItsKeyThroughARateLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const unknown, limited = `503 {"code":"outcome_unknown","retryable":true}`, `429 {"code":"rate_limited","retryable":true}`
		s, keys := clitest.NewScripted(clitest.Script{clitest.Checkouts: {unknown, limited, limited, granted(1)}}), map[string]int{}
		client := clientOf(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if keys[r.Header.Get("Idempotency-Key")]++; len(s.Changed()) > 0 {
				w.Header().Set("Retry-After", "61")
			}
			s.ServeHTTP(w, r)
		}))
		_, err := (&checkoutFlags{outlastsRateLimit: true}).checkout(t.Context(), client, io.Discard)
		require.NoError(t, err)
		require.Equal(t, []int{4}, slices.Collect(maps.Values(keys)))
	})
}

func TestARefusedConnectionIsToldAtOnce(t *testing.T) {
	gone := clitest.FreeAddress(t)
	t.Setenv("LICENSE_SERVER_URL", "http://"+gone)
	t.Setenv("LICENSE_API_KEY", "clsk_acme_x")
	job := inBackground(t, "run", "--product", "cad", "--wait", "2h", "--timeout", "1h", "true")
	job.says(t, "trying for up to 2h0m0s: connection refused: nothing listens at "+gone)
	require.NoError(t, job.Process.Signal(syscall.SIGTERM))
	require.Error(t, job.Wait())
}

// TestASignalEndsACheckout: a seat that is granted at the same moment is returned.
func TestASignalEndsACheckout(t *testing.T) {
	for reply, returned := range map[string]bool{granted(1): true, clitest.NoSeat: false} {
		synctest.Test(t, func(t *testing.T) {
			s, signals := clitest.NewScripted(clitest.Script{clitest.Checkouts: {reply}, clitest.Returns: {clitest.Receipt}}), make(chan os.Signal)
			signalOnce := sync.OnceFunc(func() {
				signals <- syscall.SIGTERM
				synctest.Wait()
			})
			client := clientOf(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				signalOnce()
				s.ServeHTTP(w, r)
			}))
			lease, err := checkoutUnlessSignaled(t.Context(), client, &checkoutFlags{wait: time.Minute}, io.Discard, signals)
			require.Nil(t, lease)
			require.EqualError(t, err, "stopped by terminated")
			require.Equal(t, returned, slices.Contains(s.Changed(), clitest.Returns+` {"lease_id":"lease-1","crashed":true}`))
			require.Zero(t, time.Since(s.Began))
		})
	}
}

func TestSignalWhileAGrantIsOnItsWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		signals, returned := make(chan os.Signal, 1), false
		client := clientOf(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/api/v1/licenses/return" {
				returned = true
				_, _ = io.WriteString(w, `{"lease_id":"lease-1","returned_at":"2000-01-01T00:00:01Z"}`)
				return
			}
			signals <- syscall.SIGTERM
			time.Sleep(replyPatience / 2)
			if r.Context().Err() == nil {
				w.WriteHeader(http.StatusCreated)
				_, _ = io.WriteString(w, `{"lease_id":"lease-1","license_id":"l","product_id":"p","user":"u","type":"commit","count":1,
					"issued_at":"2000-01-01T00:00:00Z","expires_at":"2000-01-01T00:05:00Z","heartbeat_seconds":100}`)
			}
		}))
		_, err := checkoutUnlessSignaled(t.Context(), client, &checkoutFlags{timeout: time.Minute}, io.Discard, signals)
		require.EqualError(t, err, "stopped by terminated")
		require.True(t, returned)
	})
}
