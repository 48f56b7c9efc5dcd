package cluster_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
)

// TestOneNodeSucceedsItsCluster loses two of three disks. The node that is left becomes a new cluster with
// everything it has, the two others join it with empty folders, and the disk of one of them, found again,
// is refused.
func TestOneNodeSucceedsItsCluster(t *testing.T) {
	t.Parallel()
	r := newRig(t, 3)
	r.start(r.names...)
	r.ready(r.names...)
	require.NoError(t, r.nodes["n1"].AdoptClusterID("old"))
	r.propose("n1", 0, add("x", 7))
	for i := range 70 { // past a snapshot
		r.propose("n1", 1, add(fmt.Sprint("a", i), 1))
	}
	require.Eventually(t, func() bool { return r.state("n1", 1).Sum == 70 && r.state("n1", 0).Sum == 7 }, 20*time.Second, time.Millisecond)
	for _, name := range r.names {
		require.NoError(t, r.nodes[name].AdoptClusterID("old"))
	}
	r.nodes["n3"].Damage().Note(2, cluster.ErrDamaged)
	for _, name := range r.names {
		r.stop(name)
	}
	damaged, opened := cluster.OpenStopped(filepath.Join(r.dir, "n3"), nil, slog.Default())
	require.NoError(t, opened)
	require.Equal(t, []cluster.GroupID{2}, damaged.Damaged)
	require.NoError(t, damaged.Close())
	require.NoError(t, os.Rename(filepath.Join(r.dir, "n2"), filepath.Join(r.dir, "found")))
	require.NoError(t, os.RemoveAll(filepath.Join(r.dir, "n3")))

	for range 2 { // it may be repeated
		left, err := cluster.OpenStopped(filepath.Join(r.dir, "n1"), nil, slog.Default())
		require.NoError(t, err)
		require.Equal(t, "n1", left.NodeID)
		require.Empty(t, left.Missing)
		require.Len(t, left.Groups, 3)
		require.Greater(t, left.Groups[1].Index, uint64(70))
		require.NoError(t, left.Succeed("new"))
		require.NoError(t, left.Close())
	}

	r.start("n1")
	r.ready("n1")
	n1 := r.nodes["n1"]
	require.Equal(t, "old", n1.Succeeds())
	require.Equal(t, "new", n1.ClusterID())
	require.Equal(t, int64(71), r.propose("n1", 1, add("b", 1)))
	r.start("n3")
	select {
	case <-r.nodes["n3"].Ready():
		t.Fatal("it joined before the state belonged to the new cluster")
	case <-time.After(time.Second):
	}
	r.stop("n3")
	require.NoError(t, n1.Succeeded())

	// A disk of the earlier cluster turns up while n1 is alone.
	require.NoError(t, os.Rename(filepath.Join(r.dir, "found"), filepath.Join(r.dir, "n2")))
	r.start("n2")
	require.Eventually(t, func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.fatal["n2"] != nil
	}, 20*time.Second, 10*time.Millisecond)
	require.ErrorContains(t, r.fatal["n2"], "belongs to")
	require.NoError(t, r.fatal["n1"])
	r.stop("n2")
	require.NoError(t, os.RemoveAll(filepath.Join(r.dir, "n2")))

	r.start("n2", "n3")
	r.ready("n2", "n3")
	require.Eventually(t, func() bool {
		for _, g := range n1.Groups(context.Background()) {
			for _, replica := range g.Replicas {
				if (replica.Role != "leader" && replica.Role != "follower") || len(g.Replicas) != 3 {
					return false
				}
			}
		}
		return true
	}, 30*time.Second, 20*time.Millisecond)
	r.stop("n1")
	require.Equal(t, int64(72), r.propose("n3", 1, add("c", 1)))
	require.Equal(t, int64(8), r.propose("n3", 0, add("y", 1)))
}

// TestSnapshotBeyondTheLog recovers a node that was killed between the arrival of a snapshot and the removal
// of the log below it.
func TestSnapshotBeyondTheLog(t *testing.T) {
	t.Parallel()
	r := newRig(t, 3)
	r.start(r.names...)
	r.ready(r.names...)
	require.NoError(t, r.nodes["n1"].AdoptClusterID("old"))
	r.propose("n1", 1, add("a", 1))
	r.stop("n1")
	for i := range 120 {
		r.propose("n2", 1, add(fmt.Sprint("b", i), 1))
	}
	// A snapshot that the log's length brings about holds only what the follower had applied by then.
	require.Equal(t, int64(121), r.state("n2", 1).Sum)
	_, last := r.nodes["n2"].LogRange(1)
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	arrived, err := r.nodes["n2"].Capture(ctx, 1, last)
	require.NoError(t, err)
	from := filepath.Dir(arrived.Dir)
	require.NoError(t, os.CopyFS(filepath.Join(r.dir, "n1", "snapshots", "1", filepath.Base(from)), os.DirFS(from)))
	arrived.Release()
	r.stop("n2")
	r.stop("n3")

	left, err := cluster.OpenStopped(filepath.Join(r.dir, "n1"), nil, slog.Default())
	require.NoError(t, err)
	require.Equal(t, arrived.Index, left.Groups[1].Index)
	require.NoError(t, left.Succeed("new"))
	require.NoError(t, left.Close())
	r.start("n1")
	r.ready("n1")
	require.Equal(t, int64(122), r.propose("n1", 1, add("c", 1)))
}

func TestFolderWithoutAClusterIsNotOpened(t *testing.T) {
	_, err := cluster.OpenStopped(t.TempDir(), nil, slog.Default())
	require.ErrorContains(t, err, "has no state of a cluster")
}
