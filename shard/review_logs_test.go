package shard_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

// TestLogsAreReviewed checks that new records are looked for all the time, and contracts and heads once an hour.
func TestLogsAreReviewed(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	var reviews, ends, heads int
	shardtest.Query(s, license.QueryUnreviewed, func(_ core.TenantID, q *license.ListUnreviewed) (none license.Review) {
		if q.Ends {
			ends++
		} else if *q == (license.ListUnreviewed{Tenants: 256, Records: 2000, NowMillis: s.Now.UnixMilli()}) {
			reviews++
		}
		return none
	})
	shardtest.Query(s, license.QueryDueHeads, func(_ core.TenantID, q *license.ListDueHeads) (none license.AuditHeads) {
		if q.Day == s.Now.Unix()/86_400 {
			heads++
		}
		return none
	})
	review := func(ctx context.Context) { s.Shard.ReviewLogs(ctx, nil) }
	s.Run(time.Hour+core.ReviewEvery*3/2, review)
	const groups = 2
	require.Equal(t, []int{groups * int(time.Hour/core.ReviewEvery+1), groups * 2, groups * 2}, []int{reviews, ends, heads})
	require.Empty(t, s.Logged())

	// The first round takes three queries, and the pause after it is ten times as long, up to 15 s.
	for takes, second := range map[time.Duration]time.Duration{300 * time.Millisecond: 11_900 * time.Millisecond, time.Second: 20 * time.Second} {
		s.Before = func(cluster.GroupID, bool) error { time.Sleep(takes); return nil }
		for limit, rounds := range map[time.Duration]int{second - 1: 1, second + 1: 2} {
			reviews = 0
			s.Run(limit, review)
			require.Equal(t, groups*rounds, reviews, "within %s", limit)
		}
	}

	s.Before = func(group cluster.GroupID, _ bool) error {
		return map[cluster.GroupID]error{2: errors.New("lost")}[group]
	}
	s.Run(3*time.Second, review)
	const lost = `read from group 2: lost`
	require.Equal(t, []string{`WARN msg="the audit logs of a group can't be reviewed" group=2 error="` + lost + `\n` + lost + `\n` + lost + `"`}, s.Logged())
	s.Uses = 1
	s.Run(3*time.Second, review)
	require.Empty(t, s.Logged(), "not before the upgrade")
}
