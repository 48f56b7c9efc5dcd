package invoicing

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// scriptCauses lets April's overage be that of anna with two keys, and of a group.
func (m *market) scriptCauses(first int64) {
	shardtest.Query(m.Script, license.QueryCausedSums, func(_ core.TenantID, q *license.SumCaused) license.CausedSums {
		require.EqualValues(m.t, april, q.Month)
		return []license.CausedSums{
			{Items: []license.CausedSum{{Cause: 1, KeyID: "key-1", Currency: "EUR", Minor: first}, {Cause: 2, KeyID: "key-2", Currency: "EUR", Minor: 7_00}}, Next: 1},
			{Items: []license.CausedSum{{Cause: 1, KeyID: "key-1", Currency: "EUR", Minor: 30_00}, {Cause: 1, KeyID: "key-2", Currency: "EUR"}}},
		}[q.After]
	})
	shardtest.Query(m.Script, license.QueryCauses, func(_ core.TenantID, q *license.GetCauses) (found license.Causes) {
		for _, n := range q.Causes {
			found.Causes = append(found.Causes, []license.Cause{1: {User: "anna", Project: "apollo"}, 2: {Shared: true}}[n])
		}
		for _, id := range q.Keys {
			found.Keys = append(found.Keys, map[core.KeyID]license.KeyName{"key-1": {AppName: "CI", Metadata: []byte(`{"department":"R&D"}`)}}[id])
		}
		return found
	})
}

func TestOverageNamesItsCauses(t *testing.T) {
	m := newMarket(t)
	m.scriptCauses(50_00)
	require.ElementsMatch(t, []billing.Caused{
		{Person: "anna", Project: "apollo", Key: "key-1", KeyName: "CI", Department: "R&D", Currency: "EUR", Minor: 80_00},
		{Person: "anna", Project: "apollo", Key: "key-2", Currency: "EUR"}, {Shared: true, Key: "key-2", Currency: "EUR", Minor: 7_00},
	}, report(m, func(ctx context.Context, s *shard.Shard) ([]billing.Caused, shard.Freshness, error) {
		return ReadCaused(ctx, s, "mercedes", april, anyReplica)
	}))
	m.scriptCauses(math.MaxInt64)
	_, _, err := ReadCaused(t.Context(), m.Shard, "mercedes", april, anyReplica)
	require.ErrorIs(t, err, billing.ErrOverflow)

	for metadata, want := range map[string]string{`{"department":4711}`: "4711", `{"department":["a"]}`: "", `{"team":"a"}`: "", `[]`: ""} {
		require.Equal(t, want, departmentOf([]byte(metadata)), metadata)
	}
}

func TestManyCausesAreNamedInParts(t *testing.T) {
	m := newMarket(t)
	var sums license.CausedSums
	var want []billing.Caused
	for n := range license.MaxCausesAsked + 2 {
		key := fmt.Sprint("key-", min(n, license.MaxCausesAsked))
		sums.Items = append(sums.Items, license.CausedSum{Cause: uint64(n), KeyID: core.KeyID(key), Minor: -1})
		want = append(want, billing.Caused{Person: fmt.Sprint(n), Key: core.KeyID(key), KeyName: key, Minor: -1})
	}
	shardtest.Query(m.Script, license.QueryCausedSums, func(core.TenantID, *license.SumCaused) license.CausedSums { return sums })
	var asked [][2]int
	shardtest.Query(m.Script, license.QueryCauses, func(_ core.TenantID, q *license.GetCauses) (found license.Causes) {
		asked = append(asked, [2]int{len(q.Causes), len(q.Keys)})
		for _, n := range q.Causes {
			found.Causes = append(found.Causes, license.Cause{User: fmt.Sprint(n)})
		}
		for _, id := range q.Keys {
			found.Keys = append(found.Keys, license.KeyName{AppName: string(id)})
		}
		return found
	})
	got, _, err := ReadCaused(t.Context(), m.Shard, "mercedes", april, anyReplica)
	require.NoError(t, err)
	require.ElementsMatch(t, want, got)
	require.Equal(t, [][2]int{{license.MaxCausesAsked, license.MaxCausesAsked}, {2, 1}}, asked)
}

// TestBudgetsAreMailedOncePerMark checks which budgets the watch reports, and whom it looks at again.
func TestBudgetsAreMailedOncePerMark(t *testing.T) {
	m := newMarket(t)
	m.scriptCauses(50_00)
	budget := func(number uint64, axis core.CostAxis, name string, minor, mailed int64) license.NamedBudget {
		return license.NamedBudget{Budget: license.Budget{Number: number, Axis: axis, Name: name, Currency: "EUR", Minor: minor, MailedMonth: uint32(april), MailedPercent: mailed}}
	}
	budgets := []license.NamedBudget{
		budget(1, core.CostByPerson, "Anna", 100_00, 0), budget(2, core.CostByPerson, "ben", 1, 0),
		budget(3, core.CostByProject, "apollo", 100_00, 80), budget(4, core.CostByDepartment, "r&d", 80_00, 80),
	}
	shardtest.Query(m.Script, license.QueryBudgets, func(tenant core.TenantID, _ *license.ListBudgets) license.Budgets {
		return map[core.TenantID]license.Budgets{"mercedes": {Items: budgets}, "bmw": {Items: budgets[1:3]}, "refuses": {Code: core.NotFound}}[tenant]
	})
	shardtest.Command(m.Script, license.OpBudgetsSpent, nil)
	require.Equal(t, []BudgetUse{{budgets[1], 0}, {budgets[2], 80_00}}, report(m, func(ctx context.Context, s *shard.Shard) ([]BudgetUse, shard.Freshness, error) {
		return ReadBudgets(ctx, s, "bmw", april, anyReplica)
	}))
	m.Lagging()
	none, _, err := ReadBudgets(t.Context(), m.Shard, "audi", april, anyReplica)
	require.NoError(t, err)
	require.Empty(t, none)
	require.Equal(t, []string{"*license.ListBudgets"}, m.Lagging(), "no overage is read")
	mailed := []any{shardtest.To("mercedes", &license.BudgetsSpent{Month: uint32(april), Items: []license.BudgetSpent{{Number: 1, Minor: 80_00}, {Number: 4, Minor: 80_00}}})}
	require.Equal(t, mailed, m.EachFailure(func() error { return checkBudgets(t.Context(), m.Shard, "mercedes", uint32(april)) }))

	tenants := []license.BudgetedTenant{{TenantID: "fails"}, {TenantID: "mercedes", Revision: 1}, {TenantID: "bmw"}, {TenantID: "refuses"}}
	m.Tenants["fails"] = directory.Tenant{}
	shardtest.Query(m.Script, license.QueryBudgeted, func(core.TenantID, *license.ListBudgets) license.Budgeted {
		return license.Budgeted{Month: uint32(april), Items: tenants}
	})
	var seen map[license.BudgetedTenant]bool
	for _, want := range [][]any{mailed, nil} {
		done := map[license.BudgetedTenant]bool{}
		watchGroup(t.Context(), m.Shard, 1, seen, done)
		require.Equal(t, want, m.Commands())
		require.ElementsMatch(t, tenants[1:], slices.Collect(maps.Keys(done)))
		seen = done
	}
}

// TestHowOftenBudgetsAreWatched checks that a pause is twenty times a round, from two seconds to ten minutes.
func TestHowOftenBudgetsAreWatched(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	for takes, want := range map[time.Duration][]string{ // for each of two groups; when each is asked
		0: {"2s", "2s", "4s", "4s"}, time.Second: {"2s", "3s", "44s", "45s"}, time.Minute: {"2s", "1m2s", "12m2s", "13m2s"},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()
			var asked []string
			began, checks := time.Now(), 0
			shardtest.Query(s, license.QueryBudgeted, func(core.TenantID, *license.ListBudgets) license.Budgeted {
				if asked = append(asked, time.Since(began).String()); len(asked) == len(want) {
					cancel()
				}
				time.Sleep(takes)
				return license.Budgeted{Items: []license.BudgetedTenant{{TenantID: "mercedes"}}}
			})
			shardtest.Query(s, license.QueryBudgets, func(core.TenantID, *license.ListBudgets) (none license.Budgets) { checks++; return none })
			WatchBudgets(ctx, s.Shard)
			require.Equal(t, want, asked)
			require.Equal(t, 2, checks, "nothing changes after the first round")
		})
	}
}

func TestBudgetsAreNotWatchedBeforeTheNodeHasJoined(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := shardtest.NewScript(t)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		WatchBudgets(ctx, s.Shard)
		require.Empty(t, s.Lagging())
	})
}
