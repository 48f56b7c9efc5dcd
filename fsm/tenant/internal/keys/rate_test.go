package keys

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// TestLimitedKey checks how long a key counts as held back by a limit, and when its count begins
// again.
func TestLimitedKey(t *testing.T) {
	const minute, start = slotOfHour, 1000 * slotOfHour
	k := &Key{Restrictions: license.Restrictions{CheckoutsPerMinute: 3, RequestsPerHour: 1}}
	require.False(t, k.IsLimited(start))

	perMinute := license.Rate{Policy: license.RateKeyMinute, Limit: 3}
	k.CountLimited(perMinute, start)
	k.CountLimited(perMinute, start+10*minute)
	require.Equal(t, limitRefusals{count: 2, first: start, last: start + 10*minute, rate: perMinute, runCount: 2, runFirst: start}, k.refused)
	require.True(t, k.IsLimited(start+24*minute))
	require.False(t, k.IsLimited(start+25*minute))

	later := start + 100*minute
	k.hour = &Window{}
	k.hour.add(later / slotOfHour)
	k.CountLimited(license.Rate{Policy: license.RateKeyHour, Limit: 1}, later)
	require.EqualValues(t, 1, k.refused.count)
	require.True(t, k.IsLimited(later+59*minute), "nothing is granted until the hour is over")
	require.False(t, k.IsLimited(later+61*minute))
	require.True(t, k.WasLimited(later+24*60*minute-1))
	require.False(t, k.WasLimited(later+24*60*minute))
	require.Equal(t, []int64{3, start}, []int64{k.LimitedRun().Count, k.LimitedRun().FirstMillis}, "the run has both bursts")
	k.RevokedMillis = later
	require.False(t, k.WasLimited(later))
	require.False(t, k.IsLimited(later))
}
