//go:build linux

package peer

import (
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestGather checks that calls which come while a request is on its way are the next one,
// and that each caller gets its own answer or the error of its request.
func TestGather(t *testing.T) {
	failure := errors.New("no quorum")
	requests := make(chan []int)
	outcomes := make(chan error)
	g := Gather(func(calls []int) ([]int, error) {
		requests <- calls
		answers := make([]int, len(calls))
		for i, call := range calls {
			answers[i] = -call
		}
		return answers, <-outcomes
	})
	var callers sync.WaitGroup
	call := func(n int, want error) {
		callers.Go(func() {
			answer, err := g.Do(n)
			if err == nil && answer != -n {
				err = errors.New("another caller's answer")
			}
			if !errors.Is(err, want) {
				t.Errorf("call %d: %v", n, err)
			}
		})
	}
	call(1, nil)
	require.Equal(t, []int{1}, <-requests)
	for n := 2; n <= mostGathered+2; n++ {
		call(n, failure)
	}
	require.Eventually(t, func() bool {
		g.mu.Lock()
		defer g.mu.Unlock()
		return len(g.waiting) == mostGathered+1
	}, time.Minute, time.Millisecond)
	outcomes <- nil
	require.Len(t, <-requests, mostGathered)
	outcomes <- failure
	require.Len(t, <-requests, 1)
	outcomes <- failure
	callers.Wait()
}
