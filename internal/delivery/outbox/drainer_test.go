package outbox

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// shelf is an outbox whose records are all mails, and the mail server that takes them.
type shelf struct {
	node
	sends func(ctx context.Context) error
	// unread and unrecorded are the errors of Delivery and Tried.
	unread, unrecorded error
	change             func(*license.Outgoing) // of each record; may be nil
	listing            time.Duration           // until a list that was read arrives

	mu    sync.Mutex
	due   map[uint8][]license.DueItem
	next  map[uint8]int64
	lists int
	asOf  int64 // of the latest list
	read  []uint64
	tried []license.OutboxTried
}

// onShelf runs a test with a drainer on a clock of its own.
func onShelf(t *testing.T, test func(t *testing.T, s *shelf, d *Drainer)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &shelf{due: map[uint8][]license.DueItem{}, sends: func(context.Context) error { return nil }}
		s.leads.Store(true)
		d := New(Config{Sender: &notify.Sender{Mail: s, Random: func() float64 { return 0 }}, Logger: slog.New(slog.DiscardHandler)})
		d.Start(s)
		defer d.Close(canceledContext())
		test(t, s, d)
	})
}

func canceledContext() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return ctx
}

func (s *shelf) Send(ctx context.Context, _ *notify.Message) error { return s.sends(ctx) }

func (s *shelf) Due(_ context.Context, _ cluster.GroupID, query *license.ListDue) (*license.DuePage, error) {
	defer time.Sleep(s.listing)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lists, s.asOf = s.lists+1, query.NowMillis
	from, _ := strconv.Atoi(string(query.Cursor))
	items := slices.Clone(s.due[query.Lane][from:])
	if limit := int(query.Limit); len(items) > limit {
		return &license.DuePage{Items: items[:limit], Cursor: []byte(strconv.Itoa(from + limit))}, nil
	}
	return &license.DuePage{Items: items, NextMillis: s.next[query.Lane]}, nil
}

func (s *shelf) Delivery(_ context.Context, _ cluster.GroupID, sequence uint64) (*license.Delivery, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.read = append(s.read, sequence)
	it := &license.Delivery{Outgoing: license.Outgoing{Attempts: 1, Kind: "mail.vendor_asks", Payload: []byte(`{"tenant_url":"https://acme.example"}`)}}
	if s.change != nil {
		s.change(&it.Outgoing)
	}
	return it, s.unread
}

func (s *shelf) Tried(_ context.Context, _ cluster.GroupID, attempt *license.OutboxTried) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tried = append(s.tried, *attempt)
	for lane, items := range s.due {
		s.due[lane] = slices.DeleteFunc(items, func(it license.DueItem) bool { return it.Sequence == attempt.Sequence })
	}
	return s.unrecorded
}

func TestOutcomeOfAnAttempt(t *testing.T) {
	waits := func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }
	for name, c := range map[string]struct {
		sends              func(context.Context) error
		unread, unrecorded error
		change             func(*license.Outgoing)
		want               []license.OutboxTried // with NextMillis counted from the beginning
		goesOn             bool
		takes              time.Duration
	}{
		"delivered": {want: []license.OutboxTried{{Sequence: 5, Attempt: 2, Result: license.TriedDelivered}}, goesOn: true},
		"recorded by another leader": {
			unrecorded: &shard.Refusal{Code: core.NotFound}, want: []license.OutboxTried{{Sequence: 5, Attempt: 2, Result: license.TriedDelivered}}, goesOn: true,
		},
		"refused": {
			sends: func(context.Context) error {
				return &notify.MailError{Permanent: true, Code: 550, Err: errors.New("no\r\n one")}
			},
			want: []license.OutboxTried{{Sequence: 5, Attempt: 2, Result: license.TriedFailed, Status: 550, Error: "mail: no one"}},
		},
		"panicked": {
			sends: func(context.Context) error { panic("planted") },
			want:  []license.OutboxTried{{Sequence: 5, Attempt: 2, Result: license.TriedRetry, NextMillis: 60_000, Error: "internal error"}},
		},
		"not answered": {
			sends: waits, takes: 2 * time.Minute,
			want: []license.OutboxTried{{Sequence: 5, Attempt: 2, Result: license.TriedRetry, NextMillis: 180_000, Error: "context deadline exceeded"}},
		},
		"of a later release": {
			change: func(o *license.Outgoing) { o.Kind = "mail.later" },
			want:   []license.OutboxTried{{Sequence: 5, Attempt: 2, Result: license.TriedRetry, NextMillis: 60_000, Error: `this version knows no such mail: "mail.later"`}},
		},
		"of one that never came": {
			change: func(o *license.Outgoing) { o.Kind, o.Attempts = "mail.later", 10 },
			want:   []license.OutboxTried{{Sequence: 5, Attempt: 11, Result: license.TriedFailed, Error: `this version knows no such mail: "mail.later"`}},
		},
		"never recorded": {
			unrecorded: errBroken, takes: 12 * cluster.TickInterval,
			want: slices.Repeat([]license.OutboxTried{{Sequence: 5, Attempt: 2, Result: license.TriedDelivered}}, 12),
		},
		"its tenant moves": {unread: &shard.Refusal{Code: core.TenantMoving}, takes: cluster.TickInterval},
	} {
		onShelf(t, func(t *testing.T, s *shelf, d *Drainer) {
			if s.unread, s.unrecorded, s.change = c.unread, c.unrecorded, c.change; c.sends != nil {
				s.sends = c.sends
			}
			began := time.Now()
			require.Equal(t, c.goesOn, newDrain(d, s, testGroup).deliver(5), name)
			for i := range s.tried {
				s.tried[i].NextMillis = max(0, s.tried[i].NextMillis-began.UnixMilli())
			}
			require.Equal(t, c.want, s.tried, name)
			require.Equal(t, c.takes, time.Since(began), name)
		})
	}
}

func TestAbortedAttemptIsNotRecorded(t *testing.T) {
	onShelf(t, func(t *testing.T, s *shelf, d *Drainer) {
		d.Close(t.Context())
		s.sends = func(ctx context.Context) error { return ctx.Err() }
		require.False(t, newDrain(d, s, testGroup).deliver(5))
		require.Empty(t, s.tried)

		s.sends, s.unrecorded = func(context.Context) error { return nil }, errBroken
		require.False(t, newDrain(d, s, testGroup).deliver(5))
		require.Len(t, s.tried, 1, "one that has arrived is proposed once")
	})
}

func TestDueByTheLaterClock(t *testing.T) {
	onShelf(t, func(t *testing.T, s *shelf, d *Drainer) {
		now := time.Now().UnixMilli()
		for head, pulse := range []int64{now - 1, now + 1} {
			d.Pulse(testGroup, uint64(head), pulse)
			synctest.Wait()
			require.Equal(t, max(now, pulse), s.asOf)
		}
	})
}

func TestNothingBeforeTheStart(t *testing.T) {
	d := New(Config{})
	defer d.Close(t.Context())
	d.Pulse(testGroup, 1, 1)
	require.Empty(t, d.all())
}

func TestWhichPulsesCauseAPass(t *testing.T) {
	onShelf(t, func(t *testing.T, s *shelf, d *Drainer) {
		s.next = map[uint8]int64{license.LaneMail: 900, license.LaneWebhook: 500}
		passes := func(head uint64, nowMillis int64) bool {
			before := s.lists
			d.Pulse(testGroup, head, nowMillis)
			synctest.Wait()
			return s.lists > before
		}
		require.Equal(t, []bool{true, false, true, true, false}, []bool{passes(1, 100), passes(1, 499), passes(1, 500), passes(2, 100), passes(2, 100)})
		s.leads.Store(false)
		require.False(t, passes(2, 500))
		s.leads.Store(true)
		s.next = nil
		require.Equal(t, []bool{true, false}, []bool{passes(2, 100), passes(2, math.MaxInt64-1)})

		d.Close(t.Context())
		d.Pulse(testGroup+1, 1, 1)
		require.Len(t, d.all(), 1)
	})
}

func TestHowManyReceiversAreServedAtOnce(t *testing.T) {
	for lane, want := range map[uint8]int{license.LaneMail: 4, license.LaneWebhook: 8, license.LaneFailing: 4} {
		onShelf(t, func(t *testing.T, s *shelf, d *Drainer) {
			s.sends = func(context.Context) error { time.Sleep(time.Second); return nil }
			// The records of one receiver fill the first page.
			for sequence := range uint64(280) {
				s.due[lane] = append(s.due[lane], license.DueItem{Sequence: sequence + 1, Receiver: max(sequence, 259)})
			}
			for range 2 {
				d.Pulse(testGroup, 1, math.MaxInt64)
				synctest.Wait()
			}
			first := []uint64{1, 261, 262, 263, 264, 265, 266, 267}
			s.mu.Lock()
			begun := slices.Clone(s.read)
			s.mu.Unlock()
			require.ElementsMatch(t, first[:want], begun)
			time.Sleep(time.Hour)
			synctest.Wait()
			require.Len(t, s.read, 280, "each once, without another pulse")
			require.True(t, slices.IsSorted(slices.DeleteFunc(s.read, func(sequence uint64) bool { return sequence > 260 })))
		})
	}
}

// TestOutdatedListStartsNothing checks that an attempt that ends while the schedule is being read is not repeated.
func TestOutdatedListStartsNothing(t *testing.T) {
	onShelf(t, func(t *testing.T, s *shelf, d *Drainer) {
		s.due[license.LaneMail], s.listing = []license.DueItem{{Sequence: 1}}, 2*time.Second
		s.sends = func(context.Context) error { time.Sleep(9 * time.Second); return nil }
		d.Pulse(testGroup, 1, time.Now().UnixMilli())
		time.Sleep(10 * time.Second) // the attempt lasts from 2 s to 11 s
		d.Pulse(testGroup, 2, time.Now().UnixMilli())
		time.Sleep(time.Hour)
		synctest.Wait()
		require.Equal(t, []uint64{1}, s.read)
	})
}

func TestRunIsBounded(t *testing.T) {
	items := make([]license.DueItem, 65)
	for i := range items {
		items[i].Receiver = 1
	}
	require.Len(t, choose(nil, items, nil, 1)[0].sequences, 64)
}

func TestRunEndsWithTheLeadership(t *testing.T) {
	onShelf(t, func(t *testing.T, s *shelf, d *Drainer) {
		s.due[license.LaneWebhook] = []license.DueItem{{Sequence: 1, Receiver: 1}, {Sequence: 2, Receiver: 1}}
		s.sends = func(context.Context) error { s.leads.Store(false); return nil }
		d.Pulse(testGroup, 1, 1)
		synctest.Wait()
		require.Equal(t, []uint64{1}, s.read)
	})
}
