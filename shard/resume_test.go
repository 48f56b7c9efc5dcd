package shard

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
)

// TestPassLeavesSilentGroups checks that a group that doesn't answer is asked once in a pass, and holds
// up no other.
func TestPassLeavesSilentGroups(t *testing.T) {
	silent := errors.New("no leader")
	type item struct{ groups []cluster.GroupID }
	needs := func(i *item) []cluster.GroupID { return i.groups }
	p := NewPass()
	asked := 0
	step := func(i *item) error {
		asked++
		if i.groups[0] == 1 {
			return &unreached{1, silent}
		}
		return nil
	}
	first := AtOnce(p, []item{{[]cluster.GroupID{1}}}, needs, step)
	require.ErrorIs(t, first[0], silent)
	require.ErrorIs(t, Failures(first), silent)
	again := AtOnce(p, []item{{[]cluster.GroupID{1}}, {[]cluster.GroupID{2, 1}}, {[]cluster.GroupID{2, 3}}}, needs, step)
	require.Equal(t, []error{errLeft, errLeft, nil}, again)
	require.NoError(t, Failures(again), "it is reported once")
	require.Equal(t, 2, asked)
}

// TestPassWorksAtOnce checks that each group gets several items at a time, but not all.
func TestPassWorksAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var running, most atomic.Int64
		begun := time.Now()
		AtOnce(NewPass(), make([]struct{}, 3*resumedAtOnce), func(*struct{}) []cluster.GroupID { return []cluster.GroupID{1} }, func(*struct{}) error {
			most.Store(max(most.Load(), running.Add(1)))
			time.Sleep(time.Second)
			running.Add(-1)
			return nil
		})
		require.Equal(t, 3*time.Second, time.Since(begun))
		require.EqualValues(t, resumedAtOnce, most.Load())
	})
}

// TestWorkWaitsForTheCluster checks that periodic work begins once the node has joined, and goes on after a failure.
func TestWorkWaitsForTheCluster(t *testing.T) {
	_, early := newScript(t)
	_, joined, _ := opened(t)
	for s, want := range map[*Shard]int{early: 0, joined: 3} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 3500*time.Millisecond)
			defer cancel()
			var log bytes.Buffer
			s.logger = slog.New(slog.NewTextHandler(&log, nil))
			s.Every(ctx, time.Second, "it fails", func(context.Context) error { return errLeft })
			require.Equal(t, want, strings.Count(log.String(), "it fails"))
		})
	}
}
