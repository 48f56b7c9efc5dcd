package shard

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// keysFor reads a tenant's keys for a report.
func keysFor(t *testing.T, r *Reader, tenant core.TenantID) error {
	_, err := FromAccount(t.Context(), r, tenant, license.QueryKeys, &license.ListKeys{Limit: 10})
	return err
}

// TestReportSaysWhatItIsBasedOn checks that a report names the earliest state of every group that it
// has read, and is as stale as its stalest part.
func TestReportSaysWhatItIsBasedOn(t *testing.T) {
	engine, s := newScript(t)
	engine.active("mercedes", 2, 1)
	suspended := engine.active("bmw", 1, 1)
	suspended.Status = core.TenantSuspended
	engine.tenants["bmw"], engine.lagging["bmw"] = suspended, suspended
	answers := []cluster.Reply{{Index: 9, StalenessMillis: 3}, {Index: 8, StalenessMillis: 40}, {Index: 12}, {Index: 5, StalenessMillis: -1}}
	engine.query = func(n int, opt cluster.ReadOptions) (cluster.Reply, error) {
		require.False(t, opt.Linearizable)
		r := reply(t, answers[n].Index, &license.KeyPage{})
		r.StalenessMillis = answers[n].StalenessMillis
		return r, nil
	}
	report := s.NewReader(ReadOptions{})
	for range 3 {
		require.NoError(t, keysFor(t, report, "mercedes"))
	}
	require.Equal(t, Freshness{Applied: "g2:8,d:7", StalenessMillis: 40}, report.Freshness())
	require.NoError(t, keysFor(t, report, "bmw"), "what a suspended tenant owes remains")
	require.Equal(t, Freshness{Applied: "g1:5,g2:8,d:7", StalenessMillis: -1}, report.Freshness())
	require.ElementsMatch(t, []cluster.GroupID{1, 2}, report.Groups())
	require.ErrorIs(t, keysFor(t, report, "audi"), ErrTenantNotFound)
	require.EqualValues(t, -1, report.Freshness().StalenessMillis, "a later answer says nothing about that one")

	refused := s.NewReader(ReadOptions{})
	engine.query = func(int, cluster.ReadOptions) (cluster.Reply, error) {
		return reply(t, 13, &license.KeyPage{Code: core.NotFound}), nil
	}
	require.True(t, RefusedWith(keysFor(t, refused, "bmw"), core.NotFound))
	require.Equal(t, "g1:13,d:7", refused.Freshness().Applied, "a refusal is an answer, too")
}

// TestReportOfAMovedTenant checks that a replica that does not hold the tenant is not believed.
func TestReportOfAMovedTenant(t *testing.T) {
	for name, c := range map[string]struct {
		codes []core.Code // the answers
		want  error
	}{
		"the replica was behind": {[]core.Code{core.StalePlacement, core.OK}, nil},
		"it has moved on":        {[]core.Code{core.StalePlacement, core.StalePlacement}, ErrTenantMoving},
		"it is moving":           {[]core.Code{core.TenantMoving}, ErrTenantMoving},
	} {
		engine, s := newScript(t)
		engine.active("mercedes", 1, 1)
		moved := engine.tenants["mercedes"]
		moved.Group, moved.Epoch = 2, 2
		engine.tenants["mercedes"] = moved
		engine.queries = func(group cluster.GroupID, h fsm.Header, _ string, _ []byte) { require.EqualValues(t, group, h.Epoch) }
		engine.query = func(n int, opt cluster.ReadOptions) (cluster.Reply, error) {
			require.Equal(t, n > 0, opt.Linearizable)
			return reply(t, 3, &license.KeyPage{Code: c.codes[n]}), nil
		}
		report := s.NewReader(ReadOptions{})
		if err := keysFor(t, report, "mercedes"); c.want == nil {
			require.NoError(t, err, name)
			require.Equal(t, []cluster.GroupID{2}, report.Groups(), name)
		} else {
			require.ErrorIs(t, err, c.want, name)
		}
		require.Equal(t, len(c.codes), engine.queried, name)
	}
}

// slow takes some time for every read.
type slow struct {
	*script
	takes time.Duration
}

func (e *slow) Query(ctx context.Context, group cluster.GroupID, query []byte, opt cluster.ReadOptions) (cluster.Reply, error) {
	time.Sleep(e.takes)
	return e.script.Query(ctx, group, query, opt)
}

// TestReportsRest checks that reports leave most of the time to others, but don't wait long for a
// slow group.
func TestReportsRest(t *testing.T) {
	for takes, want := range map[time.Duration]time.Duration{
		50 * time.Microsecond:  2500 * time.Microsecond, // 20 reads are two stretches
		500 * time.Microsecond: 19 * 2500 * time.Microsecond,
		time.Millisecond:       19 * 5 * time.Millisecond,
		time.Second:            19 * 25 * time.Millisecond,
	} {
		synctest.Test(t, func(t *testing.T) {
			engine, s := newScript(t)
			engine.active("mercedes", 1, 1)
			engine.query = func(int, cluster.ReadOptions) (cluster.Reply, error) { return reply(t, 3, &license.KeyPage{}), nil }
			s.engine = &slow{engine, takes}
			report, begun := s.NewReader(ReadOptions{}), time.Now()
			for range 10 { // each reads the directory, too
				require.NoError(t, keysFor(t, report, "mercedes"))
			}
			require.Equal(t, want, time.Since(begun)-20*takes, takes)
		})
	}
}
