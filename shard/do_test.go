package shard

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestRefusals checks what callers learn of a refusal.
func TestRefusals(t *testing.T) {
	engine, s := newScript(t)
	engine.active("mercedes", 1, 1)
	result := &license.UserResult{Code: core.LoginLocked, LockedMillis: 1_800_000_000_123}
	engine.propose = func(int, cluster.GroupID, fsm.Header, string) (cluster.Reply, error) { return reply(t, 1, result), nil }
	_, _, err := Do(t.Context(), s, "mercedes", license.OpPutUser, &license.PutUser{})
	var refusal *Refusal
	require.ErrorAs(t, err, &refusal)
	require.Equal(t, result.LockedMillis, refusal.RetryAt.UnixMilli())
	require.EqualError(t, err, "login_locked")
	require.True(t, RefusedWith(err, core.LoginLocked))
	require.False(t, RefusedWith(err, core.NotFound))
	require.EqualError(t, WithDetail(err, "wait"), "login_locked: wait")
	require.EqualError(t, WithDetail(err, "come back"), "login_locked: wait", "the machine knows better")
	require.Equal(t, cluster.ErrClosed, WithDetail(cluster.ErrClosed, "wait"))
	require.NoError(t, WithDetail(nil, "wait"))

	result.LockedMillis = 0
	_, _, err = Do(t.Context(), s, "mercedes", license.OpPutUser, &license.PutUser{})
	require.ErrorAs(t, err, &refusal)
	require.Zero(t, refusal.RetryAt)
}
