package workstation

import (
	"context"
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

// pretended is a program that runs for some time, or until it gets a signal.
type pretended struct {
	lasts   time.Duration
	signals chan os.Signal
}

func (pretended) Interrupts() <-chan os.Signal { return nil }

func (pretended) Start([]string) error { return nil }

func (p pretended) Stop() { p.signals <- syscall.SIGTERM }

func (p pretended) Wait() error {
	select {
	case s := <-p.signals:
		return cmdutil.StoppedError{Signal: s}
	case <-time.After(p.lasts):
		return nil
	}
}

// runOfCAM is a run that has asked for cad and got its fallback, with the lease of its first checkout.
func runOfCAM(t *testing.T, server http.Handler, told io.Writer) (*licensedRun, *licenseclient.Lease) {
	r := &licensedRun{
		client: clientOf(t, server), stderr: told, product: "cam",
		flags: &checkoutFlags{request: licenseclient.CheckoutRequest{ProductID: "cad", User: "ann", Fallbacks: []string{"cam"}}},
	}
	lease, err := r.client.Checkout(t.Context(), r.flags.request)
	require.NoError(t, err)
	return r, lease
}

// TestRunOutlivesItsLeases: the first two heartbeats find their leases ended, and the program ends before the third.
func TestRunOutlivesItsLeases(t *testing.T) {
	const (
		expired, released, declined = `410 {"code":"lease_expired"}`, `410 {"code":"lease_released"}`, `409 {"code":"overage_declined"}`
		lost, without               = `cloudlicenses: lease-2 is lost: .*%s.*\n`, `cloudlicenses: the program runs without a license: .*%s.*\n`
		regains, queues             = `checkout {"product_id":"cam","user":"ann","regain":true}`, `checkout {"product_id":"cam","user":"ann","allow_overage":false,"wait_seconds":\d+.*}`
	)
	for name, c := range map[string]struct {
		onLost, secondBeat string
		then               []string // replies to checkouts after the first replacement
		ended              error
		told, asked        string
	}{
		"regained": {lostStop, expired, []string{granted(3)}, nil, "", regains + `return {"lease_id":"lease-3"}`},
		"released": {lostWarn, released, nil, nil, fmt.Sprintf(lost, "lease_released"), ""},
		"stopped":  {lostStop, expired, []string{declined}, cmdutil.StoppedError{Signal: syscall.SIGTERM}, fmt.Sprintf(lost, "overage_declined"), regains},
		"refused":  {lostWarn, expired, []string{clitest.KeyRevoked}, nil, fmt.Sprintf(lost+without, "revoked", "revoked"), regains},
		"queued": {
			lostWarn, expired, []string{declined, granted(3)}, nil,
			fmt.Sprintf(lost+without, "overage_declined", "costs nothing extra") + `cloudlicenses: the program goes on with lease-3\n`, regains + queues + `return {"lease_id":"lease-3"}`,
		},
		"refused in the queue": {
			lostWarn, expired, []string{clitest.NoSeat, `202 {"ticket_id":"t","place":1}`, clitest.KeyRevoked}, nil,
			fmt.Sprintf(lost+without+without, "no seat", "no seat", "revoked"), regains + queues + ".*",
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := clitest.NewScripted(clitest.Script{
				clitest.Checkouts: append([]string{granted(1), granted(2)}, c.then...), clitest.Heartbeats: {expired, c.secondBeat}, clitest.Returns: {clitest.Receipt},
			})
			told := &clitest.LockedBuffer{}
			r, lease := runOfCAM(t, s, told)
			r.onLost, r.program = c.onLost, pretended{230 * time.Second, make(chan os.Signal, 1)}
			keep, stop := context.WithCancel(t.Context())
			defer stop()
			lease.KeepAlive(keep)
			require.Equal(t, c.ended, r.see(keep, stop, lease), name)
			require.Regexp(t, "^"+c.told+"$", told.String(), name)
			asked := slices.DeleteFunc(s.Changed()[1:], func(request string) bool { return strings.HasPrefix(request, clitest.Heartbeats) })
			require.Regexp(t, "^"+regains+c.asked+"$", strings.ReplaceAll(strings.Join(asked, ""), "POST /api/v1/licenses/", ""), name)
		})
	}
}

// TestRunResumesItsLeaseAfterAnOutage that was longer than the TTL. A new checkout would be refused because of that lease,
// which has replaced the first one.
func TestRunResumesItsLeaseAfterAnOutage(t *testing.T) {
	const expired = `410 {"code":"lease_expired"}`
	for reply, want := range map[string]string{`{"lease_id":"lease-2","expires_at":"2026-01-02T04:00:00Z"}`: "lease-2", expired: "lease-3"} {
		synctest.Test(t, func(t *testing.T) {
			s := clitest.NewScripted(clitest.Script{clitest.Checkouts: {granted(1), granted(2), granted(3)}, clitest.Heartbeats: {expired, reply}, clitest.Returns: {clitest.Receipt}})
			told := &clitest.LockedBuffer{}
			r, lease := runOfCAM(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if since := time.Since(s.Began); since > 2*time.Minute && since < time.Hour {
					time.Sleep(100 * time.Millisecond) // or the clock of synctest would never reach a deadline
					w.WriteHeader(http.StatusBadGateway)
					return
				}
				s.ServeHTTP(w, r)
			}), told)
			r.onLost, r.program = lostWarn, pretended{time.Hour + 5*time.Second, nil}
			keep, stop := context.WithCancel(t.Context())
			defer stop()
			lease.KeepAlive(keep)
			require.NoError(t, r.see(keep, stop, lease))
			require.Regexp(t, "^.*lease-2 is lost.*\n.*without a license.*\n.*goes on with "+want+"\n$", told.String())
			require.Contains(t, s.Changed(), clitest.Returns+` {"lease_id":"`+want+`"}`)
			if reply == expired {
				require.Regexp(t, "^replaces:lease-2:300:", s.Header(clitest.Checkouts, "Idempotency-Key"))
				require.Contains(t, s.Changed()[len(s.Changed())-2], `"regain":true`)
			}
		})
	}
}

// TestRunKeepsItsLapsedLeaseFromOtherStarts while its program runs, and leaves it to the next start if that ends in the outage.
func TestRunKeepsItsLapsedLeaseFromOtherStarts(t *testing.T) {
	for onLost, want := range map[string]string{lostWarn: "^[0-9a-f-]+$", lostStop: "^replaces:lease-1:0:"} {
		synctest.Test(t, func(t *testing.T) {
			s := clitest.NewScripted(clitest.Script{clitest.Checkouts: {granted(1), granted(2)}, "POST /api/v1/licenses/batch": {`{"results":[{"status":410,"code":"lease_expired"}]}`}})
			dir := t.TempDir()
			flags := &checkoutFlags{request: licenseclient.CheckoutRequest{ProductID: "cad", User: "ann"}, outlastsRateLimit: true}
			r := &licensedRun{stderr: io.Discard, product: "cad", flags: flags, onLost: onLost, program: pretended{11 * time.Minute, make(chan os.Signal, 1)}}
			r.client = clientIn(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if time.Since(s.Began) > 0 {
					time.Sleep(100 * time.Millisecond) // or the clock of synctest would never reach a deadline
					w.WriteHeader(http.StatusBadGateway)
					return
				}
				s.ServeHTTP(w, r)
			}), dir)
			lease, err := flags.checkout(t.Context(), r.client, io.Discard)
			require.NoError(t, err)
			keep, stop := context.WithCancel(t.Context())
			defer stop()
			lease.KeepAlive(keep)
			var running sync.WaitGroup
			defer running.Wait()
			running.Go(func() { _ = r.see(keep, stop, lease) }) // how the program ends is up to onLost
			time.Sleep(10 * time.Minute)
			_, err = flags.checkout(t.Context(), clientIn(t, s, dir), io.Discard)
			require.NoError(t, err)
			require.Regexp(t, want, s.Header(clitest.Checkouts, "Idempotency-Key"))
		})
	}
}

// TestRunReplacesItsLeaseAfterARateLimit: a place in the queue would bring back a seat that somebody has returned.
func TestRunReplacesItsLeaseAfterARateLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := clitest.NewScripted(clitest.Script{
			clitest.Checkouts: {granted(1), `410 {"code":"lease_released"}`}, clitest.Heartbeats: {`410 {"code":"lease_expired"}`}, clitest.Returns: {clitest.Receipt},
		})
		r, lease := runOfCAM(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if time.Since(s.Began) < time.Hour && strings.HasPrefix(r.Header.Get("Idempotency-Key"), "replaces:") {
				w.Header().Set("Content-Type", "application/problem+json")
				w.Header().Set("Retry-After", "60")
				w.WriteHeader(http.StatusTooManyRequests)
				_, _ = io.WriteString(w, `{"code":"rate_limited","retryable":true}`)
				return
			}
			s.ServeHTTP(w, r)
		}), io.Discard)
		r.onLost, r.program = lostWarn, pretended{2 * time.Hour, nil}
		keep, stop := context.WithCancel(t.Context())
		defer stop()
		lease.KeepAlive(keep)
		require.NoError(t, r.see(keep, stop, lease))
		require.Regexp(t, "^replaces:lease-1:", s.Header(clitest.Checkouts, "Idempotency-Key"))
		require.NotContains(t, strings.Join(s.Changed(), ""), "wait_seconds")
	})
}

// TestRunTellsOfAReturnThatWaits: if the server is away when the program ends, the user is told.
func TestRunTellsOfAReturnThatWaits(t *testing.T) {
	const waits, fails = `cloudlicenses: lease-1 can't be returned yet, trying for 10s more: .*\n`, `cloudlicenses: lease-1 was not returned \(it will expire\): .*\n`
	for _, c := range []struct {
		away        time.Duration
		reply, want string
	}{
		{0, clitest.Receipt, ""}, {0, clitest.KeyRevoked, fails}, {2 * time.Second, clitest.Receipt, waits + "cloudlicenses: lease-1 is returned\n"}, {12 * time.Second, clitest.Receipt, waits + fails},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := clitest.NewScripted(clitest.Script{clitest.Checkouts: {granted(1)}, clitest.Returns: {c.reply}})
			var told strings.Builder
			_, lease := runOfCAM(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Method+" "+r.URL.Path == clitest.Returns {
					select {
					case <-time.After(c.away - time.Since(s.Began)):
					case <-r.Context().Done():
						w.WriteHeader(http.StatusGatewayTimeout)
						return
					}
				}
				s.ServeHTTP(w, r)
			}), &told)
			giveBack(t.Context(), lease, false, &told)
			require.Regexp(t, "^"+c.want+"$", told.String())
		})
	}
}
