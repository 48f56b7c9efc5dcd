package workstation

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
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

func (pretended) Start() error { return nil }

func (p pretended) Signal(s os.Signal) error {
	p.signals <- s
	return nil
}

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
		client: clientOf(t, server), program: &exec.Cmd{Stderr: told}, product: "cam",
		flags: &checkoutFlags{request: licenseclient.CheckoutRequest{ProductID: "cad", User: "ann", Fallbacks: []string{"cam"}}},
	}
	lease, err := r.client.Checkout(t.Context(), r.flags.request)
	require.NoError(t, err)
	return r, lease
}

// TestRunOutlivesItsLeases: each heartbeat finds its lease expired, the third after the program's end.
func TestRunOutlivesItsLeases(t *testing.T) {
	const lost = `cloudlicenses: lease-%d is lost: .*lease_expired.*\n`
	const goesOn = lost + `cloudlicenses: the program goes on with lease-%d\n`
	const without = lost + `cloudlicenses: the program runs without a license: .*\n`
	for _, c := range []struct {
		onLost         string
		again          []string
		ended          error
		told, returned string
	}{
		{lostWarn, []string{granted(2), granted(3)}, nil, fmt.Sprintf(goesOn+goesOn, 1, 2, 2, 3), clitest.Returns + ` {"lease_id":"lease-3"}`},
		{lostWarn, []string{clitest.NoSeat}, nil, fmt.Sprintf(without, 1), ""},
		{lostWarn, []string{clitest.KeyRevoked}, nil, fmt.Sprintf(without, 1), ""},
		{lostStop, []string{granted(2)}, cmdutil.StoppedError{Signal: syscall.SIGTERM}, fmt.Sprintf(lost, 1), ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := clitest.NewScripted(clitest.Script{clitest.Checkouts: append([]string{granted(1)}, c.again...), clitest.Heartbeats: {`410 {"code":"lease_expired"}`}, clitest.Returns: {clitest.Receipt}})
			told := &clitest.LockedBuffer{}
			r, lease := runOfCAM(t, s, told)
			r.onLost, r.started = c.onLost, pretended{205 * time.Second, make(chan os.Signal, 1)}
			keep, stop := context.WithCancel(t.Context())
			defer stop()
			lease.KeepAlive(keep)
			require.Equal(t, c.ended, r.see(keep, stop, lease, nil))
			require.Regexp(t, "^"+c.told+"$", told.String())
			returned := slices.DeleteFunc(s.Changed(), func(request string) bool { return !strings.HasPrefix(request, clitest.Returns) })
			require.Equal(t, c.returned, strings.Join(returned, "\n"))
		})
	}
}

// TestRegainingCostsNothing: the server limits the overage.
func TestRegainingCostsNothing(t *testing.T) {
	const asks = clitest.Checkouts + ` {"product_id":"cam","user":"ann",`
	for declines, want := range map[bool]string{false: `"regain":true}`, true: `"allow_overage":false,"regain":true}`} {
		synctest.Test(t, func(t *testing.T) {
			s := clitest.NewScripted(clitest.Script{clitest.Checkouts: {granted(1), granted(2)}})
			r, lost := runOfCAM(t, s, io.Discard)
			r.flags.request.NoOverage = declines
			require.Equal(t, "lease-2", (<-r.regain(t.Context(), lost)).ID)
			require.Equal(t, []string{asks + want}, s.Changed()[1:])
		})
	}
}

// TestRunResumesItsLeaseAfterAnOutage that was longer than the TTL. A new checkout would be refused because of that lease.
func TestRunResumesItsLeaseAfterAnOutage(t *testing.T) {
	for reply, want := range map[string]string{`{"lease_id":"lease-1","expires_at":"2026-01-02T04:00:00Z"}`: "lease-1", `410 {"code":"lease_expired"}`: "lease-2"} {
		synctest.Test(t, func(t *testing.T) {
			s := clitest.NewScripted(clitest.Script{clitest.Checkouts: {granted(1), granted(2)}, clitest.Heartbeats: {reply}, clitest.Returns: {clitest.Receipt}})
			told := &clitest.LockedBuffer{}
			r, lease := runOfCAM(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if since := time.Since(s.Began); since > 0 && since < time.Hour {
					time.Sleep(100 * time.Millisecond) // or the clock of synctest would never reach a deadline
					w.WriteHeader(http.StatusBadGateway)
					return
				}
				s.ServeHTTP(w, r)
			}), told)
			r.onLost, r.started = lostWarn, pretended{time.Hour + 5*time.Second, nil}
			keep, stop := context.WithCancel(t.Context())
			defer stop()
			lease.KeepAlive(keep)
			require.NoError(t, r.see(keep, stop, lease, nil))
			require.Regexp(t, "^.*is lost.*\n.*without a license.*\n.*goes on with "+want+"\n$", told.String())
			require.Contains(t, s.Changed(), clitest.Returns+` {"lease_id":"`+want+`"}`)
		})
	}
}

// TestRegainingEndsAtARefusal, after waiting in the queue. The user hears of the first failure and the last.
func TestRegainingEndsAtARefusal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := clitest.NewScripted(clitest.Script{clitest.Checkouts: {granted(1), clitest.NoSeat, `202 {"ticket_id":"t","place":1}`, clitest.KeyRevoked}})
		var told strings.Builder
		r, lost := runOfCAM(t, s, &told)
		require.Nil(t, <-r.regain(t.Context(), lost))
		require.Contains(t, s.Changed()[2], `"allow_overage":false,"wait_seconds"`)
		require.Regexp(t, "^.*without a license: .*no seat.*\n.*without a license: .*revoked.*\n$", told.String())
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
