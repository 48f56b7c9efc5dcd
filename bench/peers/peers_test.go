//go:build linux

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/bench/load"
	"github.com/cloudlicenses/cloudlicenses/bench/peers/etcd"
	"github.com/cloudlicenses/cloudlicenses/bench/peers/peer"
)

func TestMain(m *testing.M) {
	etcd.BecomeNode()
	os.Exit(m.Run())
}

// TestPeers runs every scheme of every peer for real. Peers missing on the machine are
// installed.
func TestPeers(t *testing.T) {
	for _, p := range peers {
		t.Run(p.Name(), func(t *testing.T) {
			require.NoError(t, p.Install(t.Context()))
			dir, err := workspace(os.TempDir(), p.Name())
			require.NoError(t, err, "set TMPDIR to a folder on a disk that every user can reach")
			t.Cleanup(func() { require.NoError(t, os.RemoveAll(dir)) })
			c, err := p.Start(t.Context(), dir)
			require.NoError(t, err)
			t.Cleanup(func() { require.NoError(t, c.Stop()) })
			require.NotEmpty(t, c.Settings()["version"])
			for _, s := range p.Schemes() {
				t.Run(s.Name, func(t *testing.T) { works(t, p, c, peer.Job{Scheme: s.Name}) })
				if s.Gathers {
					t.Run(s.Name+", gathered", func(t *testing.T) { works(t, p, c, peer.Job{Scheme: s.Name, Gather: true}) })
				}
			}
		})
	}
}

// works checks a scheme; job lacks only the pools.
func works(t *testing.T, p peer.Peer, c peer.Cluster, job peer.Job) {
	t.Run("one seat", func(t *testing.T) { oneSeat(t, c, job) })
	t.Run("last seats", func(t *testing.T) { lastSeats(t, c, job) })
	t.Run("load", func(t *testing.T) { underLoad(t, p, c, job) })
	t.Run("no quorum", func(t *testing.T) { noQuorum(t, c, job) })
}

func prepare(t *testing.T, c peer.Cluster, job peer.Job) load.Target {
	t.Helper()
	target, err := c.Prepare(t.Context(), job)
	require.NoError(t, err)
	return target
}

func callers(t *testing.T, target load.Target, n int) []load.Caller {
	t.Helper()
	all := make([]load.Caller, n)
	for i := range all {
		var err error
		all[i], err = target.Caller(t.Context(), i)
		require.NoError(t, err)
	}
	return all
}

func requireInUse(t *testing.T, target load.Target, n int64) {
	t.Helper()
	account, err := target.Verify(t.Context())
	require.NoError(t, err)
	require.Equal(t, load.Account{Counted: n, Leases: n}, account)
}

// oneSeat checks that a second checkout is refused until the first seat is returned, and
// that a caller that closes returns its seat.
func oneSeat(t *testing.T, c peer.Cluster, job peer.Job) {
	job.Pools, job.Seats = 2, 1
	target := prepare(t, c, job)
	both := callers(t, target, 2)
	require.NoError(t, both[0].Checkout(1))
	require.ErrorIs(t, both[1].Checkout(1), load.ErrRefused)
	requireInUse(t, target, 1)
	require.NoError(t, both[1].Checkout(0), "another pool has a seat of its own")
	requireInUse(t, target, 2)
	require.NoError(t, both[1].Return())
	require.NoError(t, both[0].Return())
	require.NoError(t, both[1].Checkout(1))
	requireInUse(t, target, 1)
	for _, caller := range both {
		require.NoError(t, caller.Close())
	}
	requireInUse(t, target, 0)
}

// lastSeats checks that of many concurrent callers exactly as many get a seat as there
// are.
func lastSeats(t *testing.T, c peer.Cluster, job peer.Job) {
	const seats = 5
	job.Pools, job.Seats = 1, seats
	target := prepare(t, c, job)
	all := callers(t, target, 4*seats)
	errs := make([]error, len(all))
	var wg sync.WaitGroup
	for i, caller := range all {
		wg.Go(func() { errs[i] = caller.Checkout(0) })
	}
	wg.Wait()
	granted := int64(0)
	for _, err := range errs {
		if err == nil {
			granted++
		} else {
			require.ErrorIs(t, err, load.ErrRefused)
		}
	}
	require.EqualValues(t, seats, granted)
	requireInUse(t, target, seats)
	for _, caller := range all {
		require.NoError(t, caller.Close())
	}
	requireInUse(t, target, 0)
}

// underLoad checks that a short run ends with consistent accounts and without failures.
func underLoad(t *testing.T, p peer.Peer, c peer.Cluster, job peer.Job) {
	const pools = 4
	job.Pools, job.Seats = pools, fewestSeats
	target := prepare(t, c, job)
	r, err := load.Run(t.Context(), target, load.Options{
		System: p.Name(), Scheme: job.Scheme, Scenario: scenarioSpread,
		Callers: 8, Pools: pools, Duration: time.Second, Servers: c.Processes(),
	})
	require.NoError(t, err)
	require.Positive(t, r.Operations)
	require.Positive(t, r.ServerCPU, "the servers' processes are those that work")
	require.Zero(t, r.Failed, "%q", r.Errors)
	require.Zero(t, r.Refused)
	require.Equal(t, load.Account{Counted: r.Account.Held, Leases: r.Account.Held, Held: r.Account.Held}, r.Account)
}

// noQuorum checks that nothing is acknowledged while two of three servers are stopped,
// and that the call succeeds afterwards.
func noQuorum(t *testing.T, c peer.Cluster, job peer.Job) {
	job.Pools, job.Seats = 1, 1
	target := prepare(t, c, job)
	caller := callers(t, target, 1)[0]
	followers := c.Processes()[1:]
	signalAll(t, followers, syscall.SIGSTOP)
	answered := make(chan error, 1)
	go func() { answered <- caller.Checkout(0) }()
	select {
	case err := <-answered:
		signalAll(t, followers, syscall.SIGCONT)
		t.Fatalf("answered without a quorum: %v", err)
	case <-time.After(300 * time.Millisecond):
	}
	signalAll(t, followers, syscall.SIGCONT)
	require.NoError(t, <-answered)
	requireInUse(t, target, 1)
	require.NoError(t, caller.Close())
	requireInUse(t, target, 0)
}

// signalAll sends a signal to processes and their descendants.
func signalAll(t *testing.T, ids []int, sig syscall.Signal) {
	t.Helper()
	for _, id := range ids {
		require.NoError(t, syscall.Kill(id, sig))
		if sig == syscall.SIGSTOP { // threads go on until one of them has been scheduled to take the signal
			require.Eventually(t, func() bool { return isStopped(id) }, time.Minute, time.Millisecond)
		}
		children, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/children", id, id))
		require.NoError(t, err)
		for field := range strings.FieldsSeq(string(children)) {
			child, err := strconv.Atoi(field)
			require.NoError(t, err)
			signalAll(t, []int{child}, sig)
		}
	}
}

// isStopped reports whether no thread of a process runs any more.
func isStopped(id int) bool {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", id)) // the pattern is valid
	for _, thread := range threads {
		status, err := os.ReadFile(thread)
		if err == nil && !strings.Contains(string(status), "State:\tT") && !strings.Contains(string(status), "State:\tZ") {
			return false
		}
	}
	return true
}
