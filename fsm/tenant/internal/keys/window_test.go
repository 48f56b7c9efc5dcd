package keys

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// TestWindow checks that no period of sixty slots ever contains more events than the limit,
// that capacity is freed when the window says so, at most one slot late, and that a stored
// window behaves the same.
func TestWindow(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		limit := int64(rapid.IntRange(1, 5).Draw(t, "limit"))
		slot := rapid.SampledFrom([]int64{slotOfMinute, slotOfHour}).Draw(t, "slot")
		span := 60 * slot
		now := int64(1_700_000_000_000)
		var w *Window
		var events []int64
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			now += int64(rapid.IntRange(0, 40).Draw(t, "pause")) * slot * int64(rapid.IntRange(0, 100).Draw(t, "part")) / 100
			r := w.rate(license.RateKeyMinute, limit, now, slot)
			within := int64(0)
			for _, e := range events {
				if e > now-span {
					within++
				}
			}
			require.LessOrEqual(t, within, limit)
			if r.Remaining == 0 {
				require.Positive(t, r.AfterMillis)
				require.Zero(t, w.rate(license.RateKeyMinute, limit, now+r.AfterMillis-1, slot).Remaining)
				require.Positive(t, w.rate(license.RateKeyMinute, limit, now+r.AfterMillis, slot).Remaining)
				require.LessOrEqual(t, now+r.AfterMillis, events[len(events)-int(limit)]+span+slot)
			} else {
				if w == nil {
					w = new(Window)
				}
				w.add(now / slot)
				events = append(events, now)
			}
			if w != nil {
				require.Equal(t, *w, *NewWindow(w.Record()))
			}
		}
	})
}

// TestRateCostsNoAllocation checks that counting checkouts allocates nothing but the windows
// themselves, once.
func TestRateCostsNoAllocation(t *testing.T) {
	k := &Key{Restrictions: license.Restrictions{CheckoutsPerMinute: 1 << 20, RequestsPerHour: 1 << 20}, table: &Table{}}
	now := int64(1_800_000_000_000)
	take := func() {
		now += 700
		if k.TakeRate(1<<20, now).Remaining == 0 {
			t.Fatal("refused below the limit")
		}
	}
	take()
	require.Zero(t, testing.AllocsPerRun(1000, take))
}
