package platform

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestDemoLeavesNoEarlierMonths although its license begins with the year.
func TestDemoLeavesNoEarlierMonths(t *testing.T) {
	t.Parallel()
	august := time.Date(time.Now().Year()+1, time.August, 1, 0, 0, 0, 0, time.UTC)
	ahead := time.Until(august.AddDate(0, 0, 16))
	c := shardtest.New(t)
	c.Now = func() time.Time { return time.Now().Add(ahead) }
	c.Start(0, 1, 2)
	_, err := Demo(t.Context(), c.Shards[0], "", "")
	require.NoError(t, err)
	require.Equal(t, august.UnixMilli(), c.Licenses(DemoProduct)[0].Terms.BilledMillis)
	waiting, _, err := invoicing.WaitingDrafts(t.Context(), c.Shards[0], DemoVendor, "", shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)
	require.Empty(t, waiting.Items)
}
