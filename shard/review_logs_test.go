package shard_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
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
		} else if *q == (license.ListUnreviewed{Tenants: 256, Records: 10_000, NowMillis: s.Now.UnixMilli()}) {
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

	s.Before = func(group cluster.GroupID, _ bool) error {
		return map[cluster.GroupID]error{2: errors.New("lost")}[group]
	}
	s.Run(3*time.Second, review)
	const lost = `read from group 2: lost`
	require.Equal(t, []string{`WARN msg="the audit logs of a group can't be reviewed" group=2 error="` + lost + `\n` + lost + `\n` + lost + `"`}, s.Logged())
}

// TestBusyTenantsAreReviewedLessOften has tenants that are back in line at once. A round ends when none is new.
func TestBusyTenantsAreReviewedLessOften(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	shardtest.Query(s, license.QueryDueHeads, nil)
	shardtest.Command(s, license.OpReview, nil)
	for tenants, pause := range map[int]time.Duration{10: core.ReviewEvery, 1000: 5 * time.Second, 4000: 15 * time.Second} {
		busy := license.Review{More: true}
		for i := range tenants {
			busy.Logs = append(busy.Logs, license.ReviewedLog{TenantID: core.TenantID(fmt.Sprint("t", i)), Through: 1})
		}
		var reviews atomic.Int64
		shardtest.Query(s, license.QueryUnreviewed, func(_ core.TenantID, q *license.ListUnreviewed) (none license.Review) {
			if q.Ends {
				return none
			}
			reviews.Add(1)
			return busy
		})
		const groups, queries = 2, 2
		for limit, rounds := range map[time.Duration]int{core.ReviewEvery + pause - 1: 1, core.ReviewEvery + pause + 1: 2} {
			s.Run(limit, func(ctx context.Context) { s.Shard.ReviewLogs(ctx, nil) })
			require.EqualValues(t, groups*queries*rounds, reviews.Swap(0), "%d tenants, within %s", tenants, limit)
		}
	}
}
