package books

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestLeaverOwesAUsedExtension: the license would have renewed without its later end, but it doesn't for a leaver.
func TestLeaverOwesAUsedExtension(t *testing.T) {
	t.Parallel()
	for seats, owed := range map[int]float64{0: 0, 2: 1000} {
		w := newWorld(t)
		w.begin()
		w.sell(offer{months: 3, fromFirst: true, cycle: "monthly", renews: true, fee: 1000})
		d, april := &w.deals[0], firstDay.month().plus(3)
		w.pass(april - 10)
		w.moveEnd(d, 1)
		if w.pass(april + 10); seats > 0 {
			w.use(d, &w.customers[0], seats)
		}
		w.leave(0, false)
		w.closeBooks()
		w.close()
		require.Empty(t, w.breaches)
		require.InDelta(t, owed, w.billed(d, april), 0.001)
	}
}
