package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

// TestAppliedAnswersItsOwnEntry checks that callers get their results as soon as their entry is
// applied, and not those of another node's entry that reads the same.
func TestAppliedAnswersItsOwnEntry(t *testing.T) {
	b := newBatcher(1, time.Now, func() error { return nil }, nil)
	require.NoError(t, b.enqueue([][]byte{[]byte("a")}, make([]slot, 1), false))
	sent := b.take()
	data := []byte("entry")
	b.onWay[0].data = data
	b.applied(slices.Clone(data), [][]byte{[]byte("another's")}, 3, time.Now())
	b.applied(data, make([][]byte, 2), 3, time.Now())
	require.False(t, sent.finished)
	b.applied(data, [][]byte{[]byte("x")}, 4, time.Now())
	b.applied(data, [][]byte{[]byte("again")}, 5, time.Now())
	<-sent.done
	require.Equal(t, [][]byte{[]byte("x")}, sent.results)
	require.EqualValues(t, 4, sent.index)
}

// TestWaitingIsBounded checks the number and the size of the commands that may wait, and of those
// in one entry.
func TestWaitingIsBounded(t *testing.T) {
	b := newBatcher(1, time.Now, func() error { return nil }, nil)
	zeros := make([]byte, maxEntryBytes)
	put := func(count, size int) error {
		return b.enqueue(slices.Repeat([][]byte{zeros[:size]}, count), make([]slot, count), false)
	}
	require.NoError(t, put(64<<10, 0))
	require.ErrorIs(t, put(1, 0), ErrOverloaded)
	for _, batch := range b.queue[:len(b.queue)-1] {
		require.Len(t, batch.commands, 1024)
	}
	b = newBatcher(1, time.Now, func() error { return nil }, nil)
	for range 1025 { // the last one comes when 64 MiB wait
		require.NoError(t, put(1, maxEntryBytes/2-4))
	}
	require.ErrorIs(t, put(1, 0), ErrOverloaded)
	for _, batch := range b.queue[:len(b.queue)-1] {
		require.Len(t, batch.commands, 2)
		require.LessOrEqual(t, int(batch.bytes), maxEntryBytes)
	}
}

func TestEntryIsFilledToItsLimit(t *testing.T) {
	for size, entries := range map[int]int{128<<10 - 4: 1, 128<<10 - 3: 2} {
		b := newBatcher(1, time.Now, nil, nil)
		require.NoError(t, b.enqueue([][]byte{nil, make([]byte, size)}, make([]slot, 2), false))
		require.Len(t, b.queue, entries)
	}
}

// ErrNoLeader would tell the caller that none of its commands has had an effect.
func TestCommandsOfWhichSomeAreRefused(t *testing.T) {
	for _, fails := range [][]error{{nil, raft.ErrNotLeader}, {raft.ErrNotLeader, nil}, {raft.ErrLeadershipLost, raft.ErrNotLeader}} {
		l := &line{gate: make(chan struct{}), fails: fails}
		close(l.gate)
		b := startBatcher(t, l, func() error { return nil })
		require.ErrorIs(t, b.propose(t.Context(), make([][]byte, maxEntryCommands+1), make([]Reply, maxEntryCommands+1)), ErrOutcomeUnknown, fails)
	}
}

func TestWhatBecomesOfRaftsAnswer(t *testing.T) {
	one := [][]byte{[]byte("a")}
	for _, c := range []struct {
		response any
		want     error
	}{{one, nil}, {errMachineFailed, ErrOutcomeUnknown}, {[][]byte(nil), ErrOutcomeUnknown}} {
		b := newBatcher(1, time.Now, func() error { return nil }, func([]byte) raft.ApplyFuture { return earlyFuture{7, c.response} })
		b.start()
		replies := make([]Reply, 1)
		require.Equal(t, c.want, b.propose(t.Context(), one, replies))
		require.Equal(t, map[error]Reply{nil: {Value: one[0], Index: 7}}[c.want], replies[0])
		b.close()
	}
}

func TestWhenASecondEntryLeaves(t *testing.T) {
	for _, c := range []struct {
		commands, size int
		closed, leaves bool
	}{{127, 1, false, false}, {128, 1, false, true}, {2, 100 << 10, false, true}, {1, 1, true, true}} {
		b := newBatcher(1, time.Now, nil, nil)
		require.NoError(t, b.enqueue(slices.Repeat([][]byte{make([]byte, c.size)}, c.commands), make([]slot, c.commands), false))
		b.onWay, b.closed = []sentEntry{{taken: time.Now().Add(time.Hour)}}, c.closed // so entryGap doesn't pass
		require.Equal(t, c.leaves, b.take() != nil, c)
	}
}
