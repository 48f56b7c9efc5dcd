package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
)

// TestReplicasAgree checks that machines with entirely different storage behavior (write and
// flush intervals, memtable size, restarts, snapshots) have the same hash after each entry,
// and so does one restored from another.
func TestReplicasAgree(t *testing.T) {
	for _, seed := range []uint64{weighedSeed, 0, 1, 3}[:atRace(3)+1] { // 3 uses the seat features in format 2
		log, hashes := stream(t, seed, atRace(500)/2+50)
		for name, o := range map[string]fsm.Options{
			"eager": fastStore(), "tiny memtable": {WriteEvery: 1, FlushBytes: 1 << 10, MemTableBytes: 32 << 10, DirtyBytes: 1}, "default": {},
		} {
			r := newRig(t, o)
			for i, e := range log {
				applyEntry(t, r.m, e)
				r.index = e.index
				require.Equal(t, hashes[e.index], hashOf(t, r.m), "seed %d, %s, index %d", seed, name, e.index)
				switch {
				case i%37 == 36:
					r.reopen()
				case i%61 == 60:
					r.move(fmt.Sprint("moved-", i))
				}
			}
		}
	}
}

// TestSnapshotAtAnyIndex checks that a machine restored from a snapshot, taken at any index,
// continues like the original. Entries applied while the snapshot is written are not part of
// it.
func TestSnapshotAtAnyIndex(t *testing.T) {
	log, hashes := stream(t, weighedSeed, 200)
	giver := newRig(t, fastStore())
	taker := openMachine(t, giver.fs, "taker", fastStore())
	defer func() { require.NoError(t, taker.Close()) }()
	for i := 0; i < len(log); i++ {
		applyEntry(t, giver.m, log[i])
		if i%5 != 4 {
			continue
		}
		at := log[i].index
		snapshot, err := giver.m.Snapshot()
		require.NoError(t, err)
		for range 3 {
			if i+1 < len(log) {
				i++
				applyEntry(t, giver.m, log[i])
			}
		}
		dir := fmt.Sprint("snapshot-", at)
		require.NoError(t, giver.fs.MkdirAll(dir, 0o755))
		require.NoError(t, snapshot.Persist(dir))
		snapshot.Release()
		require.Equal(t, hashes[log[i].index], hashOf(t, giver.m))

		require.NoError(t, taker.Restore(dir))
		require.Equal(t, at, taker.AppliedIndex())
		require.Equal(t, hashes[at], hashOf(t, taker), "restored at %d", at)
		for _, e := range log[at:min(len(log), int(at)+20)] {
			applyEntry(t, taker, e)
			require.Equal(t, hashes[e.index], hashOf(t, taker), "restored at %d, replayed to %d", at, e.index)
		}
	}
}
