package workstation

import (
	"fmt"
	"io"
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
	client, err := licenseclient.New(licenseclient.Options{
		ServerURL: "https://acme.localhost", APIKey: "clsk_acme_x", HTTPClient: &http.Client{Transport: clitest.InMemory{Handler: server}}, LeaseDir: os.DevNull,
	})
	require.NoError(t, err)
	t.Cleanup(client.Close)
	return client
}

// TestHowACheckoutWaits: in the queue where there is one, and else by asking less and less often.
func TestHowACheckoutWaits(t *testing.T) {
	const noQueue, upgrading, place = `400 {"code":"malformed_request"}`, `503 {"code":"not_caught_up","retryable":true}`, `202 {"ticket_id":"t","place":1}`
	for name, c := range map[string]struct {
		wait    time.Duration // --timeout is three seconds
		replies []string
		queued  string // q for each request that would wait in the queue, - for the others
		at      string
		code    int
	}{
		"not at all":               {0, []string{clitest.NoSeat}, "-", "0s", cmdutil.ExitNoSeat},
		"without a queue":          {40 * time.Second, []string{noQueue, clitest.NoSeat}, "q--------", "0s 0s 1s 3s 7s 15s 25s 35s 40s", cmdutil.ExitNoSeat},
		"less than the timeout":    {2 * time.Second, []string{place, granted(1)}, "qq", "0s 1s", cmdutil.ExitOK},
		"as long as the timeout":   {3 * time.Second, []string{granted(1)}, "q", "0s", cmdutil.ExitOK},
		"with a place, for longer": {time.Minute, []string{place, place, place, place, granted(1)}, "qqqqq", "0s 1s 2s 3s 4s", cmdutil.ExitOK},
		"during an upgrade":        {time.Minute, []string{upgrading, clitest.NoSeat, granted(1)}, "q-q", "0s 0s 1s", cmdutil.ExitOK},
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

// TestASilentQueueIsGivenUp: after --timeout, but not before the server would have answered.
func TestASilentQueueIsGivenUp(t *testing.T) {
	for timeout, want := range map[time.Duration]time.Duration{time.Second: 2 * time.Second, 5 * time.Second: 5 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			s := clitest.NewScripted(clitest.Script{clitest.Checkouts: {clitest.NoLeader}})
			_, err := (&checkoutFlags{wait: time.Minute, timeout: timeout}).checkout(t.Context(), clientOf(t, s), io.Discard)
			require.Equal(t, cmdutil.ExitNoServer, exitCodeOf(err))
			require.Equal(t, want, time.Since(s.Began))
		})
	}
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
			require.Equal(t, returned, slices.Contains(s.Changed(), clitest.Returns+` {"lease_id":"lease-1"}`))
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
