package secrets

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// queue is a queue of one place that somebody holds, with the waiters by their names.
type queue struct {
	*Turns
	t       *testing.T
	waiters map[string]*waiter
}

func newQueue(t *testing.T) *queue {
	q := &queue{NewTurns(1, core.MaxPasswordsWaiting, core.PasswordWait), t, make(map[string]*waiter)}
	require.True(t, q.Take(t.Context(), Asker{}))
	return q
}

func (q *queue) add(name string, account core.TenantID, address string) {
	q.waiters[name] = q.enter(Asker{Account: account, Client: ClientOf(address)})
}

// served frees the place until nobody waits, and returns whose turns it was.
func (q *queue) served() (names []string) {
	for len(q.waiting) > 0 {
		q.Leave()
		for name, w := range q.waiters {
			if !q.waits(name) {
				delete(q.waiters, name)
				if <-w.turn {
					names = append(names, name)
				}
			}
		}
	}
	require.Empty(q.t, q.accounts)
	require.Empty(q.t, q.askers)
	return names
}

func (q *queue) waits(name string) bool {
	return slices.Contains(q.waiting, q.waiters[name])
}

func TestTurns(t *testing.T) {
	q := newQueue(t)
	for n := range 3 {
		q.add(fmt.Sprint("a", n), "acme", "192.0.2.1")
	}
	q.add("a of another address", "acme", "192.0.2.2")
	q.add("b", "bmw", "192.0.2.1")
	q.add("v0", "@vector", "192.0.2.1")
	q.add("v1", "@made-up", "192.0.2.1")
	q.add("c", "cad", "192.0.2.3")
	require.Equal(t, []string{"a0", "b", "v0", "c", "a of another address", "v1", "a1", "a2"}, q.served())
}

// TestTurnsOfLateComers: whoever comes later waits for those who have waited since their last turn.
func TestTurnsOfLateComers(t *testing.T) {
	q := newQueue(t)
	q.add("a0", "acme", "192.0.2.1")
	q.add("a1", "acme", "192.0.2.1")
	q.Leave()
	require.True(t, <-q.waiters["a0"].turn)
	delete(q.waiters, "a0")
	q.add("b", "bmw", "192.0.2.1")
	q.add("a of another address", "acme", "192.0.2.2")
	require.Equal(t, []string{"a1", "b", "a of another address"}, q.served())
}

// TestFloodGivesWay: however many wait, a password of somebody else still gets in.
func TestFloodGivesWay(t *testing.T) {
	q := newQueue(t)
	for n := range 2 * core.MaxPasswordsWaiting {
		q.add(fmt.Sprint("flood", n), core.TenantID(fmt.Sprint("t", n%4)), fmt.Sprintf("192.0.2.%d", n/4%4))
	}
	require.Len(t, q.waiting, core.MaxPasswordsWaiting)
	q.add("another tenant", "other", "198.51.100.1")
	q.add("another tenant, same address", "third", "::ffff:192.0.2.1")
	q.add("same tenant, another address", "t1", "198.51.100.1")
	require.Len(t, q.waiting, core.MaxPasswordsWaiting)
	order := q.served()
	require.Len(t, order, core.MaxPasswordsWaiting)
	for name, turn := range map[string]int{"another tenant": 5, "another tenant, same address": 6, "same tenant, another address": 6 * 5} {
		require.Contains(t, order[:turn], name)
	}

	q = newQueue(t)
	for n := range core.MaxPasswordsWaiting { // sixteen addresses, each password at another tenant
		q.add(fmt.Sprint("flood", n), core.TenantID(fmt.Sprint("t", n)), fmt.Sprintf("192.0.2.%d", n%16))
	}
	q.add("ann", "acme", "198.51.100.1")
	require.Len(t, q.waiting, core.MaxPasswordsWaiting)
	order = q.served()
	require.Contains(t, order, "ann")
	require.Contains(t, order, "flood0")
	require.NotContains(t, order, fmt.Sprint("flood", core.MaxPasswordsWaiting-1), "the latest gives way")

	q = newQueue(t)
	for n := range core.MaxPasswordsWaiting { // many addresses, all at one tenant
		q.add(fmt.Sprint("flood", n), "flooded", fmt.Sprintf("192.0.2.%d", n))
	}
	for n := range 10 { // of one company's address
		q.add(fmt.Sprint("ann", n), "acme", "198.51.100.1")
	}
	order = q.served()
	for n := range 10 {
		require.Contains(t, order, fmt.Sprint("ann", n))
	}

	q = newQueue(t)
	for n := range core.MaxPasswordsWaiting { // one network, at as many tenants as it can find
		q.add(fmt.Sprint("flood", n), core.TenantID(fmt.Sprint("t", n)), fmt.Sprintf("2001:db8::%x", n))
	}
	require.Len(t, q.waiting, core.MaxAccountsOfOne)
}

// TestCompanyBehindOneAddress: all of it gets a turn, later than a request's deadline, and a neighbor the next one.
func TestCompanyBehindOneAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const hashTime = 50 * time.Millisecond
		q := NewTurns(1, core.MaxPasswordsWaiting, core.PasswordWait)
		logIn := func(account core.TenantID, address string) {
			if assert.True(t, q.Take(t.Context(), Asker{account, ClientOf(address)})) {
				time.Sleep(hashTime)
				q.Leave()
			}
		}
		var company sync.WaitGroup
		for range core.MaxPasswordsWaiting {
			company.Go(func() { logIn("acme", "192.0.2.1") })
		}
		synctest.Wait()
		start := time.Now()
		logIn("bmw", "198.51.100.1")
		require.Equal(t, 3*hashTime, time.Since(start))
		company.Wait()

		require.True(t, q.Take(t.Context(), Asker{}))
		start = time.Now()
		require.False(t, q.Take(t.Context(), Asker{}))
		require.Equal(t, core.PasswordWait, time.Since(start))
	})
}

// TestRefusalIsHeldBack: whoever has to give way learns of it after a pause, unless they leave.
func TestRefusalIsHeldBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newQueue(t)
		for range core.MaxPasswordsWaiting {
			q.enter(Asker{Account: "flooded"})
		}
		start := time.Now()
		require.False(t, q.Take(t.Context(), Asker{Account: "flooded"}))
		require.Equal(t, time.Second, time.Since(start))
		ctx, cancel := context.WithTimeout(t.Context(), refusalPause/2)
		defer cancel()
		require.False(t, q.Take(ctx, Asker{Account: "flooded"}))
		require.Equal(t, refusalPause*3/2, time.Since(start))
	})
}

func TestClientOf(t *testing.T) {
	for address, want := range map[string]string{"192.0.2.7": "192.0.2.7", "::ffff:192.0.2.7": "192.0.2.7", "2001:db8:0:1:2::3": "2001:db8:0:1::", "fe80::1%eth0": "fe80::"} {
		require.Equal(t, netip.MustParseAddr(want), ClientOf(address))
	}
	require.False(t, ClientOf("nowhere").IsValid())
}

// TestWaitingEnds: whoever gives up leaves the queue, and a place that comes too late goes on.
func TestWaitingEnds(t *testing.T) {
	q := newQueue(t)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan bool)
	go func() { done <- q.Take(ctx, Asker{Account: "acme", Client: netip.IPv6Loopback()}) }()
	require.Eventually(t, func() bool { q.mu.Lock(); defer q.mu.Unlock(); return len(q.waiting) == 1 }, time.Minute, time.Millisecond)
	cancel()
	require.False(t, <-done)
	require.Empty(t, q.waiting)
	q.Leave()
	for range 100 { // the place is free and the context is over: either may win
		if q.Take(ctx, Asker{}) {
			q.Leave()
		}
		require.Equal(t, 1, q.free)
	}
}

// TestLeavingWhileGivingWay: whoever leaves while it has to give way frees no place that others hold.
func TestLeavingWhileGivingWay(t *testing.T) {
	q := newQueue(t)
	for range core.MaxPasswordsWaiting {
		q.enter(Asker{Account: "flooded"})
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for range 100 { // the refusal has come and the context is over: either may win
		require.False(t, q.Take(ctx, Asker{Account: "flooded"}))
	}
	require.Len(t, q.waiting, core.MaxPasswordsWaiting)
}
