package intents

import (
	"encoding/binary"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestRequestIDsAreRememberedForAMinute adds ids of several moments, as from servers whose clocks differ, and compares with a map.
func TestRequestIDsAreRememberedForAMinute(t *testing.T) {
	var ids requestIDs
	var added []forgetting
	r, now := rand.New(rand.NewPCG(1, 2)), int64(1_800_000_000_000)
	for i := range uint64(20_000) {
		now += r.Int64N(2) * r.Int64N(2) * r.Int64N(2) * r.Int64N(2) * r.Int64N(400)
		ids.forget(now)
		f := forgetting{at: now + ServerMemory, tenant: 1, lease: i + 1, slot: intentSlot{moment: uint16((now/128 + r.Int64N(2)*100) % intentMoments)}}
		binary.BigEndian.PutUint64(f.slot.key[:], i)
		_, known := ids.lease(f.slot, now)
		require.False(t, known)
		ids.add(f)
		added = append(added, f)
		earlier := added[r.IntN(len(added))]
		lease, known := ids.lease(earlier.slot, now)
		require.Equal(t, earlier.at > now, known)
		require.True(t, !known || lease == earlier.lease)
	}
	want, have := 0, 0
	for _, f := range added {
		if f.at > now {
			want++
		}
	}
	for range ids.all(now) {
		have++
	}
	require.Equal(t, want, have)

	ids.forget(now + ServerMemory + 1000)
	for _, tables := range &ids.tables {
		require.Empty(t, tables)
	}
}
