package shard

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestReviewGoesOnUntilNothingIsNew checks that each answer is stored as it is, with a salt of its own.
func TestReviewGoesOnUntilNothingIsNew(t *testing.T) {
	engine, s := newScript(t)
	now := time.UnixMilli(1_800_000_000_000)
	s.now = func() time.Time { return now }
	engine.active("mercedes", 2, 5)
	engine.queries = func(group cluster.GroupID, h fsm.Header, tenant string, payload []byte) {
		require.Equal(t, cluster.GroupID(2), group)
		require.Equal(t, license.QueryUnreviewed.Op, h.Op)
		require.Empty(t, tenant)
		var query license.ListUnreviewed
		require.NoError(t, decode(payload, &query))
		require.Equal(t, license.ListUnreviewed{Tenants: 1, Records: 10_000, Only: "mercedes", NowMillis: now.UnixMilli()}, query)
	}
	engine.query = func(n int, opt cluster.ReadOptions) (cluster.Reply, error) {
		require.True(t, opt.Linearizable)
		return reply(t, 1, &license.Review{Logs: []license.ReviewedLog{{TenantID: "mercedes", Through: uint64(n + 1)}}, More: n == 0}), nil
	}
	var stored []license.Review
	engine.commands = func(_ int, h fsm.Header, payload []byte) {
		require.Equal(t, license.OpReview.Op, h.Op)
		var review license.Review
		require.NoError(t, decode(payload, &review))
		stored = append(stored, review)
	}
	code := core.OK
	engine.propose = func(_ int, group cluster.GroupID, _ fsm.Header, _ string) (cluster.Reply, error) {
		require.EqualValues(t, 2, group)
		return ackReply(t, 2, code), nil
	}
	require.NoError(t, s.ReviewNow(t.Context(), "mercedes"))
	require.Len(t, stored, 2)
	require.Equal(t, uint64(2), stored[1].Logs[0].Through)
	require.NotEqual(t, stored[0].Salt, stored[1].Salt)
	require.NotZero(t, stored[0].Salt)

	engine.queried, code = 0, core.NotFound
	require.True(t, RefusedWith(s.ReviewNow(t.Context(), "mercedes"), code))
	require.Equal(t, 3, engine.proposed, "it ends there")
	engine.query = func(int, cluster.ReadOptions) (cluster.Reply, error) {
		return reply(t, 1, &license.Review{More: true}), nil
	}
	require.NoError(t, s.ReviewNow(t.Context(), "mercedes"))
	require.Equal(t, 3, engine.proposed, "nothing is new")
	require.ErrorIs(t, s.ReviewNow(t.Context(), "bmw"), ErrTenantNotFound)
	engine.query = func(int, cluster.ReadOptions) (cluster.Reply, error) { return cluster.Reply{}, cluster.ErrClosed }
	require.ErrorIs(t, s.ReviewNow(t.Context(), "mercedes"), cluster.ErrClosed)
}

// TestHeadsAreSentSigned checks that the heads that are due today are signed, page by page.
func TestHeadsAreSentSigned(t *testing.T) {
	engine, s := newScript(t)
	engine.queries = func(group cluster.GroupID, _ fsm.Header, _ string, payload []byte) {
		require.EqualValues(t, 1, group)
		var query license.ListDueHeads
		require.NoError(t, decode(payload, &query))
		require.Equal(t, license.ListDueHeads{Day: 2}, query)
	}
	engine.query = func(n int, _ cluster.ReadOptions) (cluster.Reply, error) {
		return reply(t, 1, &license.AuditHeads{Day: 2, Heads: []license.AuditHead{{TenantID: "mercedes", Records: int64(n), Head: [32]byte{0xab}}, {TenantID: "bmw"}}, More: n == 0}), nil
	}
	var sent []string
	engine.commands = func(_ int, h fsm.Header, payload []byte) {
		require.Equal(t, license.OpSendHeads.Op, h.Op)
		var heads license.AuditHeads
		require.NoError(t, decode(payload, &heads))
		sent = append(sent, heads.Heads[0].Signed+" "+heads.Heads[1].Signed)
	}
	code := core.OK
	engine.propose = func(_ int, group cluster.GroupID, _ fsm.Header, _ string) (cluster.Reply, error) {
		require.EqualValues(t, 1, group)
		return ackReply(t, 2, code), nil
	}
	sign := func(account core.TenantID, records int64, head string) (string, error) {
		return string(account) + string(rune('0'+records)) + head[:4], nil
	}
	day := time.Unix(3*24*60*60-1, 0)
	require.NoError(t, s.SendHeads(t.Context(), 1, day, sign))
	require.Equal(t, []string{"mercedes0ab00 bmw00000", "mercedes1ab00 bmw00000"}, sent)
	broken := errors.New("no key")
	require.ErrorIs(t, s.SendHeads(t.Context(), 1, day, func(core.TenantID, int64, string) (string, error) { return "", broken }), broken)
	require.Len(t, sent, 2)
	code = core.NotFound
	require.True(t, RefusedWith(s.SendHeads(t.Context(), 1, day, sign), code))
	engine.query = func(int, cluster.ReadOptions) (cluster.Reply, error) {
		return reply(t, 1, &license.AuditHeads{More: true}), nil
	}
	require.NoError(t, s.SendHeads(t.Context(), 1, day, sign))
	require.Len(t, sent, 3)
	engine.query = func(int, cluster.ReadOptions) (cluster.Reply, error) { return cluster.Reply{}, broken }
	require.ErrorIs(t, s.SendHeads(t.Context(), 1, day, sign), broken)
}
