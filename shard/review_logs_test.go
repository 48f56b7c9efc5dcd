package shard_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/shardtest"
)

// TestLogsAreReviewed checks that new records are looked for all the time, and contracts and heads once an hour.
func TestLogsAreReviewed(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join()
	var reviews, ends, heads int
	shardtest.Query(s, license.QueryUnreviewed, func(_ cloudlicenses.TenantID, q *license.ListUnreviewed) (none license.Review) {
		if q.Ends {
			ends++
		} else if q.Tenants > 0 && q.Records > 0 {
			reviews++
		}
		return none
	})
	shardtest.Query(s, license.QueryDueHeads, func(cloudlicenses.TenantID, *license.ListDueHeads) (none license.AuditHeads) { heads++; return none })
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour+cloudlicenses.ReviewEvery*3/2)
		defer cancel()
		s.Shard.ReviewLogs(ctx, nil)
	})
	const groups = 2
	require.Equal(t, []int{groups * int(time.Hour/cloudlicenses.ReviewEvery+1), groups * 2, groups * 2}, []int{reviews, ends, heads})
}
