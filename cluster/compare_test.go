package cluster_test

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
)

// copied is a stopped cluster of three, of whose data folders there are copies.
type copied struct {
	*rig
	copies string
}

func newCopied(t *testing.T) *copied {
	c := &copied{newRig(t, 3), t.TempDir()}
	c.live(c.names, "common", 1, 0)
	require.NoError(t, os.CopyFS(c.copies, os.DirFS(c.dir)))
	return c
}

// live starts nodes, has group 1 change its leader some times and commit commands, and stops them. It returns
// the sum that they have then.
func (c *copied) live(names []string, id string, commands, elections int) (sum int64) {
	c.start(names...)
	c.ready(names...)
	for range elections {
		require.Eventually(c.t, func() bool { return c.nodes[c.leader(1)].HandOver(1) == nil }, time.Minute, 5*time.Millisecond)
	}
	for i := range commands {
		sum = c.propose(names[0], 1, add(fmt.Sprint(id, i), 1))
	}
	c.allHave(names, sum)
	for _, name := range names {
		c.stop(name)
		for _, m := range c.toys[name] { // real machines write their state when they are closed
			state, err := m.Snapshot()
			require.NoError(c.t, err)
			require.NoError(c.t, state.Persist(c.t.TempDir()))
		}
	}
	return sum
}

func (c *copied) allHave(names []string, sum int64) {
	require.Eventually(c.t, func() bool {
		return !slices.ContainsFunc(names, func(name string) bool { return c.state(name, 1).Sum != sum })
	}, time.Minute, 5*time.Millisecond)
}

func (c *copied) putBack(names ...string) {
	for _, name := range names {
		require.NoError(c.t, os.RemoveAll(filepath.Join(c.dir, name)))
		require.NoError(c.t, os.CopyFS(filepath.Join(c.dir, name), os.DirFS(filepath.Join(c.copies, name))))
	}
}

func (c *copied) ended() (names []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range c.names {
		if c.fatal[name] != nil {
			names = append(names, name)
		}
	}
	return names
}

// shows waits until a node shows from which replicas of group 1 each one differs.
func (c *copied) shows(name, want string) {
	require.EventuallyWithT(c.t, func(t *assert.CollectT) {
		got := ""
		for _, g := range c.nodes[name].Groups(c.t.Context()) {
			for _, r := range g.Replicas {
				if g.ID == 1 {
					got += fmt.Sprint(r.Node, r.DiffersFrom)
				}
			}
		}
		require.Equal(t, want, got)
	}, time.Minute, 20*time.Millisecond)
}

// onlyN1Ends checks that n1 ends, that the others go on with what they had, and that it can join them again.
func (c *copied) onlyN1Ends(sum int64) {
	require.Eventually(c.t, func() bool { return len(c.ended()) > 0 }, time.Minute, 5*time.Millisecond)
	c.mu.Lock()
	reason := c.fatal["n1"]
	c.mu.Unlock()
	require.ErrorContains(c.t, reason, "is from another time than those of n2, n3")
	require.False(c.t, c.nodes["n1"].Leads(1))
	c.shows("n2", "n1[n2 n3]n2[n1]n3[n1]")
	c.stop("n1")
	require.Equal(c.t, sum+1, c.propose("n2", 1, add("afterwards", 1)))
	c.shows("n3", "n1[n2 n3]n2[n1]n3[n1]")

	require.NoError(c.t, os.RemoveAll(filepath.Join(c.dir, "n1")))
	c.start("n1")
	c.ready("n1")
	c.allHave(c.names, sum+1)
	c.shows("n2", "n1[]n2[]n3[]")
	require.Equal(c.t, []string{"n1"}, c.ended())
}

// TestOddNodeFollows: n2 and n3 go on from copies, and have a leader when n1 comes back.
func TestOddNodeFollows(t *testing.T) {
	t.Parallel()
	c := newCopied(t)
	c.live(c.names, "late", 8, 0)
	c.putBack("n2", "n3")
	sum := c.live(c.names[1:], "other", 5, 3)
	c.start("n2", "n3")
	c.ready("n2", "n3")
	c.start("n1")
	c.onlyN1Ends(sum)
}

// TestOddNodeStandsFirst: n1 has the latest term and the longest log, so Raft would elect it. With many
// commands it has only a snapshot to send.
func TestOddNodeStandsFirst(t *testing.T) {
	t.Parallel()
	for _, commands := range []int{8, 300} {
		t.Run(fmt.Sprint(commands), func(t *testing.T) {
			c := newCopied(t)
			c.live(c.names, "late", commands, 8)
			c.putBack("n2", "n3")
			sum := c.live(c.names[1:], "other", 5, 0)
			c.change = func(cfg *cluster.Config) {
				if cfg.NodeID != "n1" {
					cfg.Tuning.ElectionTimeout = time.Second
				}
			}
			c.start("n1", "n2")
			c.shows("n2", "n1[n2]n2[n1]n3[]")
			odd := c.nodes["n1"] // the last call of the condition may outlast Never
			require.Never(t, func() bool { return len(c.ended()) > 0 || odd.Leads(1) }, 2*time.Second, 5*time.Millisecond, "one against one")
			c.start("n3")
			c.onlyN1Ends(sum)
		})
	}
}

// TestNoMajorityAgrees: each of three nodes is from another time. None ends, and none leads, until the
// operator chooses one.
func TestNoMajorityAgrees(t *testing.T) {
	t.Parallel()
	c := newCopied(t)
	sum := c.live(c.names, "late", 8, 0)
	c.putBack("n2", "n3")
	c.live(c.names[1:], "other", 5, 0)
	kept := t.TempDir()
	require.NoError(t, os.Rename(filepath.Join(c.dir, "n2"), filepath.Join(kept, "n2")))
	c.putBack("n2", "n3")
	c.live(c.names[1:], "third", 3, 0)
	c.copies = kept
	c.putBack("n2")
	c.start(c.names...)
	c.shows("n1", "n1[n2 n3]n2[n1 n3]n3[n1 n2]")
	first := c.nodes["n1"] // the last call of the condition may outlast Never
	require.Never(t, func() bool { return len(c.ended()) > 0 || first.LeaderOf(1) != "" }, 3*time.Second, 5*time.Millisecond)

	require.NoError(t, c.nodes["n1"].AdoptClusterID("old"))
	for _, name := range c.names {
		c.stop(name)
	}
	chosen, err := cluster.OpenStopped(filepath.Join(c.dir, "n1"), nil, slog.Default())
	require.NoError(t, err)
	require.NoError(t, errors.Join(chosen.Succeed("new"), chosen.Close()))
	c.start("n1")
	c.ready("n1")
	require.NoError(t, c.nodes["n1"].Succeeded())
	for _, name := range c.names[1:] {
		require.NoError(t, os.RemoveAll(filepath.Join(c.dir, name)))
		c.start(name)
		c.ready(name)
	}
	c.allHave(c.names, sum)
	c.shows("n1", "n1[]n2[]n3[]")
	require.Empty(t, c.ended())
}

// TestOneOldCopyCatchesUp: a folder that merely lags is not from another time, whether it gets entries or a
// snapshot.
func TestOneOldCopyCatchesUp(t *testing.T) {
	t.Parallel()
	c := newCopied(t)
	order := []string{"n3", "n1", "n2"} // no entry is committed that only n3 and one other have
	for _, commands := range []int{8, 300} {
		sum := c.live(order, fmt.Sprint("late", commands, "-"), commands, 2)
		c.putBack("n3")
		require.Equal(t, sum+1, c.live(order, fmt.Sprint("next", commands), 1, 1))
	}
	require.Empty(t, c.ended())
}
