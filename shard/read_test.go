package shard

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// overheard notes how fresh the answer to each query has to be.
type overheard struct {
	*script
	asked []string
}

func (e *overheard) Query(ctx context.Context, group cluster.GroupID, query []byte, opt cluster.ReadOptions) (cluster.Reply, error) {
	h, tenant, _, err := fsm.SplitHeader(query)
	require.NoError(e.t, err)
	text := FormatAppliedIndex(group, opt.MinIndex)
	if opt.Linearizable {
		text += " leader"
	}
	if len(tenant) > 0 {
		text += fmt.Sprintf(" %s@%d", tenant, h.Epoch)
	}
	e.asked = append(e.asked, text)
	return e.script.Query(ctx, group, query, opt)
}

// TestHowFreshReadsAre checks whom each way of reading asks, and for which index.
func TestHowFreshReadsAre(t *testing.T) {
	engine, s, keys := opened(t)
	s.places.now = func() time.Time { return time.Unix(1000, 0) }
	ears, ctx := &overheard{script: engine}, t.Context()
	s.engine = ears
	placed := engine.active("mercedes", 2, 5)
	engine.query = func(int, cluster.ReadOptions) (cluster.Reply, error) { return reply(t, 3, &license.KeyPage{}), nil }
	asked := func(...any) (all []string) {
		all, ears.asked = ears.asked, nil
		return all
	}
	after, list := ReadOptions{MinIndex: "g2:4,d:6"}, &license.ListKeys{}
	require.Equal(t, []string{"d:6"}, asked(ReadDirectory(ctx, s, directory.QueryTenant, &directory.GetTenant{ID: "mercedes"}, after)))
	require.Equal(t, []string{"d:6", "d:6 leader"}, asked(ReadDirectory(ctx, s, directory.QueryTenant, &directory.GetTenant{ID: "bmw"}, after)), "a refusal is confirmed")
	require.Equal(t, []string{"d:0 leader"}, asked(ReadDirectory(ctx, s, directory.QueryTenant, &directory.GetTenant{ID: "bmw"}, ReadOptions{Linearizable: true})))
	require.Equal(t, []string{"g2:4"}, asked(ReadGroup(ctx, s, 2, license.QueryKeys, list, after)))
	require.Equal(t, []string{"g2:0 leader mercedes@5"}, asked(ReadPlaced(ctx, s, &placed, license.QueryKeys, list)))
	require.Equal(t, []string{"d:0", "g2:4 mercedes@5"}, asked(Read(ctx, s, "mercedes", license.QueryKeys, list, after)))
	require.Equal(t, []string{"d:6", "g2:4 mercedes@5"}, asked(FromAccount(ctx, s.NewReader(after), "mercedes", license.QueryKeys, list)))
	require.Equal(t, []string{"d:0 leader", "g2:0 leader mercedes@5"}, asked(FromAccount(ctx, s.NewReader(ReadOptions{Linearizable: true}), "mercedes", license.QueryKeys, list)))
	require.Equal(t, []string{"g2:0 leader mercedes@5"}, asked(ReadNow(ctx, s, "mercedes", license.QueryKeys, list)))
	require.Equal(t, []string{"g2:4"}, asked(FromGroup(ctx, s.NewReader(after), 2, license.QueryKeys, list)))
	require.Equal(t, []string{"d:0"}, asked(s.Tenant(ctx, "mercedes")))
	require.Equal(t, []string{"d:0"}, asked(s.SigningKeys(ctx)))
	require.Equal(t, []string{"d:0 leader", "d:7"}, asked(s.CatchUp(ctx)))
	require.Equal(t, []string{"d:0 leader"}, asked(s.Fits(ctx, keys)))
	require.Equal(t, []string{"d:0 leader"}, asked(s.rewrapDirectory(ctx, newKeys(t, 1), newKeys(t, 2))))
}

// TestPlacementIsNotTakenFromAnEarlierState checks that a replica that has fallen behind a known placement neither
// refuses its tenant nor makes it wait for the leader, and that a tenant that is gone is forgotten.
func TestPlacementIsNotTakenFromAnEarlierState(t *testing.T) {
	engine, s := newScript(t)
	now := time.Now()
	s.places.now = func() time.Time { return now }
	engine.active("mercedes", 2, 5)
	_, err := s.places.find(t.Context(), "mercedes")
	require.NoError(t, err)

	clear(engine.lagging)
	clear(engine.tenants)
	engine.index, now = engine.index-1, now.Add(placementLife)
	at, err := s.places.find(t.Context(), "mercedes")
	require.NoError(t, err)
	require.Equal(t, []any{cluster.GroupID(2), 0}, []any{at.group, engine.barriers})

	engine.index++
	_, err = s.places.find(t.Context(), "mercedes")
	require.ErrorIs(t, err, ErrTenantNotFound)
	engine.away = true
	_, err = s.places.find(t.Context(), "mercedes")
	require.ErrorIs(t, err, cluster.ErrClosed)
}

// TestAnswerSaysWhereItIsFrom, also if the first try found no leader. A refusal says why.
func TestAnswerSaysWhereItIsFrom(t *testing.T) {
	engine, s := newScript(t)
	engine.active("mercedes", 2, 5)
	engine.query = func(n int, _ cluster.ReadOptions) (cluster.Reply, error) {
		if n == 0 {
			return cluster.Reply{}, cluster.ErrNoLeader
		}
		r := reply(t, 3, &license.SSOResult{Code: core.NotFound, Detail: "why"})
		r.StalenessMillis, r.LeaderURL = 40, "http://n2"
		return r, nil
	}
	want := []any{Freshness{Applied: "g2:3", StalenessMillis: 40, LeaderURL: "http://n2"}, &Refusal{Code: core.NotFound, Detail: "why"}}
	_, fresh, err := ReadGroup(t.Context(), s, 2, license.QuerySSO, &license.GetSSO{}, ReadOptions{})
	require.Equal(t, want, []any{fresh, err})
	_, fresh, err = Read(t.Context(), s, "mercedes", license.QuerySSO, &license.GetSSO{}, ReadOptions{})
	require.Equal(t, want, []any{fresh, err})
}

// TestPlacementIsKeptForASecond, and is then read from the replica alone.
func TestPlacementIsKeptForASecond(t *testing.T) {
	for _, id := range []core.TenantID{"mercedes", "@vector", core.OperatorsAccount} {
		engine, s := newScript(t)
		engine.active(id, 2, 5)
		for i, at := range []int64{0, 999, 1000, 1999} {
			s.places.now = func() time.Time { return time.UnixMilli(at) }
			_, err := s.places.find(t.Context(), id)
			require.NoError(t, err)
			require.Equal(t, 1+i/2, engine.asked, "%s at %d ms", id, at)
		}
	}
}
