package cluster

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// lingering runs a batcher whose entries commit at once, and for which "beat" may wait. ask returns how long a command took.
func lingering(t *testing.T, test func(t *testing.T, ask func(command string) time.Duration, entries func() []int)) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		var sizes []int
		b := newBatcher(1, time.Now, func() error { return nil }, func(data []byte) raft.ApplyFuture {
			_, e, _ := splitEntry(data)
			mu.Lock()
			defer mu.Unlock()
			sizes = append(sizes, len(e.Commands))
			return earlyFuture{1, e.Commands}
		})
		b.mayWait = func(command []byte) bool { return string(command) == "beat" }
		b.start()
		defer b.close()
		test(t, func(command string) time.Duration {
			began := time.Now()
			assert.NoError(t, b.propose(t.Context(), [][]byte{[]byte(command)}, make([]Reply, 1)))
			return time.Since(began)
		}, func() []int { synctest.Wait(); return sizes })
	})
}

func TestHeartbeatsShareAnEntry(t *testing.T) {
	lingering(t, func(t *testing.T, ask func(string) time.Duration, entries func() []int) {
		go ask("beat")
		time.Sleep(4 * time.Millisecond)
		require.Equal(t, 6*time.Millisecond, ask("beat"))
		require.Equal(t, []int{2}, entries())
		go ask("beat")
		time.Sleep(time.Millisecond)
		require.Zero(t, ask("checkout"), "it takes the heartbeat along")
		require.Equal(t, []int{2, 2}, entries())
	})
}

func TestLoneHeartbeatsStopWaiting(t *testing.T) {
	lingering(t, func(t *testing.T, ask func(string) time.Duration, entries func() []int) {
		var waited time.Duration
		for range 100 {
			waited += ask("beat")
		}
		require.Equal(t, lingerMisses*lingerTime, waited)
		time.Sleep(lingerTrial)
		require.Equal(t, lingerTime, ask("beat"))
		require.Zero(t, ask("beat"))
		require.Len(t, entries(), 102)
	})
}
