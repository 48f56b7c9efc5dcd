package licenseclient

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const (
	annsKind     = "2f3a576969fdf5d5-1" // of annsCAD
	endsFirst    = `batch {"operations":[{"op":"return","lease_id":"lease-1","crashed":true}]}`
	annChecksOut = `checkout {"product_id":"cad","user":"ann"}`
)

var crashReceipt = results(`{"status":200,"lease_id":"lease-1","returned_at":"2000-01-01T00:00:00Z"}`)

// lapse checks lease-1 out, and lets it lapse in an outage.
func (s *stage) lapse(request CheckoutRequest) *Lease {
	lease := s.lease(request)
	s.script(away)
	lease.KeepAlive(s.t.Context())
	<-lease.Lost()
	s.requests()
	return lease
}

// nextStart returns another client of the same machine.
func (s *stage) nextStart() *Client { return clientOf(s.t, s.options) }

// lostFiles lists the names of those files, without prefix and suffix.
func (s *stage) lostFiles() (names []string) {
	for _, f := range filesIn(s.notes.dir) {
		if name, lost := strings.CutSuffix(f.Name(), lostSuffix); lost {
			names = append(names, strings.TrimPrefix(name, s.notes.prefix))
		}
	}
	return names
}

// continues checks out, and returns the lease that the request names; empty if there is none.
func (s *stage) continues(c *Client, request CheckoutRequest) string {
	s.t.Helper()
	s.script(granted("lease-2", ""))
	mustCheckout(s.t, c, request)
	requests := s.requests()
	return namedBy(requests[len(requests)-1])
}

func namedBy(r staged) string {
	named, _, restarts := strings.Cut(strings.TrimPrefix(r.header.Get("Idempotency-Key"), "replaces:"), ":0:")
	if !restarts {
		return ""
	}
	return named
}

// leave writes a file of this server, key and machine that has some age.
func (s *stage) leave(name, text string, age time.Duration) {
	path, at := filepath.Join(s.notes.dir, s.notes.prefix+name), time.Now().Add(-age)
	wantError(s.t, os.WriteFile(path, []byte(text), 0o600), nil)
	wantError(s.t, os.Chtimes(path, at, at), nil)
}

func TestALapsedLeaseIsContinuedOnce(t *testing.T) {
	for name, starter := range map[string]func(*stage) *Client{"the next start": (*stage).nextStart, "its client": func(s *stage) *Client { return s.Client }} {
		onStage(t, name, func(t *testing.T, s *stage) {
			s.lapse(annsCAD)
			wantEqual(t, []any{s.lostFiles(), s.noted()}, []any{[]string{annsKind + "-lease-1"}, ""})
			c := starter(s)
			wantError(t, errorOf(c.Checkout(t.Context(), annsCAD)), context.DeadlineExceeded) // in the outage
			s.requests()
			s.script(crashReceipt, granted("lease-2", ""))
			mustCheckout(t, c, annsCAD)
			wantEqual(t, namedBy(s.heard(endsFirst, annChecksOut)[1]), "lease-1")
			wantEqual(t, s.lostFiles(), nil)
			wantEqual(t, s.continues(c, annsCAD), "")
		})
	}
}

func TestWhichLostLeaseIsContinued(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		two := strings.TrimSuffix(annsKind, "1") + "2"
		s.leave(annsKind+"-a-old.lost", "", lostMemory)
		s.leave(annsKind+"-too-old.lost", "", lostMemory+time.Second)
		s.leave(annsKind+"-b-new.lost", "", time.Hour)
		s.leave(two+"-of-two.lost", "", time.Minute)
		s.leave(annsKind+"-gone.lost", "", time.Second)
		s.leave(annsKind+"-locked.lost", "", time.Second)
		for _, other := range []CheckoutRequest{
			{ProductID: "cad", User: "bob"},
			{ProductID: "cam", User: "ann"},
			{ProductID: "cad", User: "ann", Regain: true},
			{ProductID: "cad", User: "ann", IdempotencyKey: "job-1"},
		} {
			wantEqual(t, s.continues(s.Client, other), "")
		}
		path := filepath.Join(s.notes.dir, s.notes.prefix+annsKind)
		wantError(t, os.Remove(path+"-gone.lost"), nil)
		locked, err := lockExisting(path + "-locked.lost")
		wantError(t, err, nil)
		for _, want := range []string{"b-new", "a-old", "of-two", ""} {
			wantEqual(t, s.continues(s.Client, annsCAD), want)
		}
		wantError(t, locked.Close(), nil)
		wantEqual(t, s.continues(s.Client, annsCAD), "locked")
		wantEqual(t, []any{s.lostFiles(), s.lost.any.Load()}, []any{[]string(nil), false})
	})
}

// The recovery file outlasts a sweep in an outage, and the start that has swept it may get through later.
func TestASweepOffersALeaseOnce(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		s.leave("1.leases", fmt.Sprintf("+lease-1\n=%[1]s\n+of-1.1.0\n+returned\n=%[1]s\n-returned\n+../far\n=%[1]s\n", annsKind), 0)
		s.endLeft(t.Context())
		wantEqual(t, s.lostFiles(), []string{annsKind + "-lease-1"})
		wantEqual(t, s.continues(s.Client, annsCAD), "lease-1")
		s.script(refused(400, ErrMalformedRequest))
		s.nextStart().endLeft(t.Context())
		wantEqual(t, strings.Count(s.requests()[0].line, `"crashed":true`), 3)
		wantEqual(t, len(filesIn(s.notes.dir)), 0)
	})
}

func TestAnEarlierServerGetsAnOrdinaryCheckout(t *testing.T) {
	for code, status := range map[Code]int{ErrLeaseReleased: 410, ErrInvalidField: 422} {
		onStage(t, string(code), func(t *testing.T, s *stage) {
			s.lapse(annsCAD)
			s.script(crashReceipt, refused(status, code), granted("lease-2", ""))
			mustCheckout(t, s.Client, annsCAD)
			heard := s.heard(endsFirst, annChecksOut, annChecksOut)
			wantEqual(t, []any{namedBy(heard[1]), namedBy(heard[2]), s.lostFiles()}, []any{"lease-1", "", []string(nil)})
		})
	}
}

func TestWhichLossesLeaveAFile(t *testing.T) {
	expired := refused(410, ErrLeaseExpired)
	for name, c := range map[string]struct {
		replies []cue
		files   int
	}{
		"released":   {[]cue{refused(410, ErrLeaseReleased)}, 0},
		"given back": {[]cue{expired, refused(410, ErrLeaseReleased)}, 0},
		"no seat":    {[]cue{expired, refused(409, ErrLicenseUnavailable)}, 1},
	} {
		onStage(t, name, func(t *testing.T, s *stage) {
			lease := s.lease(annsCAD)
			s.script(c.replies...)
			lease.KeepAlive(t.Context())
			<-lease.Lost()
			wantEqual(t, len(s.lostFiles()), c.files)
		})
	}
}

func TestALapsedLeaseIsReturnedAsCrashed(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		lease := s.lapse(annsCAD)
		s.script(receipt)
		wantError(t, lease.Return(t.Context()), nil)
		wantError(t, errorOf(s.Return(t.Context(), "lease-1")), nil)
		s.script(crashReceipt)
		wantError(t, errorOf(s.Batch(t.Context(), []Operation{ReturnOp("lease-1")})), nil)
		const crashed = `return {"lease_id":"lease-1","crashed":true}`
		s.heard(crashed, crashed, endsFirst)
		wantEqual(t, s.continues(s.nextStart(), annsCAD), "lease-1")
	})
}

// Another start would return the lease as crashed, and take over the use of a program that still runs.
func TestNoOtherStartContinuesALeaseThatIsResumed(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		lease := s.lapse(annsCAD)
		wantError(t, errorOf(lease.Resume(t.Context())), context.DeadlineExceeded)
		wantEqual(t, s.continues(s.nextStart(), annsCAD), "")
		s.script(extended(time.Now().Add(time.Minute), ""))
		resumed, err := lease.Resume(t.Context())
		wantEqual(t, []any{err, s.lostFiles()}, []any{nil, []string(nil)})
		s.requests()
		s.script(receipt)
		wantError(t, resumed.Return(t.Context()), nil)
		s.heard(`return {"lease_id":"lease-1"}`)
	})
}

func TestAClosedClientLeavesItsLostLeaseToTheNext(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		wantError(t, errorOf(s.lapse(annsCAD).Resume(t.Context())), context.DeadlineExceeded)
		s.Close()
		wantEqual(t, s.continues(s.nextStart(), annsCAD), "lease-1")
	})
}

// The next start asks for what the first one did, whichever product that has got or regained.
func TestALostFallbackIsOfTheKindThatWasAskedFor(t *testing.T) {
	onStage(t, "", func(t *testing.T, s *stage) {
		request := CheckoutRequest{ProductID: "suite", User: "ann", Fallbacks: []string{"cad"}}
		s.lapse(request)
		s.script(granted("lease-7", ""))
		regained := mustCheckout(t, s.Client, CheckoutRequest{ProductID: "cad", User: "ann", Regain: true, IdempotencyKey: "replaces:lease-1:300:x"})
		wantEqual(t, s.lostFiles(), nil)
		s.script(away)
		regained.KeepAlive(t.Context())
		<-regained.Lost()
		wantEqual(t, s.continues(s.nextStart(), request), "lease-7")
	})
}
