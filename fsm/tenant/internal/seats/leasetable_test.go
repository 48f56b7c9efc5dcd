package seats

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestLeaseTableLosesNothingButHoles ends leases until the table has been compacted twice.
func TestLeaseTableLosesNothingButHoles(t *testing.T) {
	var table leaseTable
	var live []uint64
	for id := uint64(2); id <= 600; id += 2 {
		table.add(&Lease{id: id})
		live = append(live, id)
	}
	for len(live) > 10 {
		at := len(live) * 2 / 3
		table.remove(table.get(live[at]))
		live = slices.Delete(live, at, at+1)
		for _, cursor := range []uint64{live[4], live[4] + 1} {
			var rest []uint64
			for _, slot := range table.order[table.after(cursor):] {
				if slot.lease != nil {
					rest = append(rest, slot.lease.id)
				}
			}
			require.True(t, slices.Equal(live[5:], rest), "after %d of %d", cursor, len(live))
		}
		require.Equal(t, len(live), table.len())
		require.LessOrEqual(t, len(table.order), len(live)+max(64, len(live)))
	}
}

func TestLeaseTableFindsEveryID(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 200 {
		var table leaseTable
		live, most := map[uint64]*Lease{}, 1+random.Uint64N(4)
		for id := random.Uint64N(5) + 1; id < 40; id += 1 + random.Uint64N(most) {
			live[id] = &Lease{id: id}
			table.add(live[id])
		}
		for id := range uint64(45) {
			require.True(t, live[id] == table.get(id), id)
		}
		require.Nil(t, table.get(math.MaxUint64))
	}
}
