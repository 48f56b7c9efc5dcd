package shard

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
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
	p := NewPass(slog.Default())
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

// TestPassWorksAtOnce checks that each group gets eight items at a time, whichever other groups they need.
func TestPassWorksAtOnce(t *testing.T) {
	for each, want := range map[int]time.Duration{8: time.Second, 9: 2 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			begun := time.Now()
			AtOnce(NewPass(slog.Default()), slices.Repeat([]cluster.GroupID{1, 2}, each), func(own *cluster.GroupID) []cluster.GroupID { return []cluster.GroupID{*own, 3} }, func(*cluster.GroupID) error {
				time.Sleep(time.Second)
				return nil
			})
			require.Equal(t, want, time.Since(begun))
		})
	}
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

func TestPanicFailsOnlyItsItem(t *testing.T) {
	needs := func(*int) []cluster.GroupID { return []cluster.GroupID{1} }
	errs := AtOnce(NewPass(slog.New(slog.DiscardHandler)), []int{0, 1}, needs, func(n *int) error {
		*n = 1 / *n
		return nil
	})
	require.ErrorContains(t, errs[0], "divide by zero")
	require.NoError(t, errs[1])
}
