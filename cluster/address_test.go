package cluster_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"

	"github.com/cloudlicenses/cloudlicenses/cluster"
)

// members returns a group's voters and learners as its leader sees them.
func (r *rig) members(group int) (voters, learners []string) {
	for _, replica := range r.nodes["n1"].Groups(context.Background())[group].Replicas {
		if replica.Role == "learner" {
			learners = append(learners, replica.Node)
		} else {
			voters = append(voters, replica.Node)
		}
	}
	return voters, learners
}

// n3 has moved, and n2 comes back with an empty folder at the address that n3 had.
func TestAddressThatIsTakenOverExpelsNobody(t *testing.T) {
	t.Parallel()
	r := newRig(t, 3)
	r.start(r.names...)
	r.ready(r.names...)
	for i := range 20 {
		r.propose("n1", 1, add(fmt.Sprint("a", i), 1))
	}
	former := r.raft["n3"]
	r.stop("n3")
	r.raft["n3"], r.gossip["n3"] = freeAddr(t), freeAddr(t)
	r.start("n3")
	r.ready("n3")
	r.stop("n2")
	require.NoError(t, os.RemoveAll(filepath.Join(r.dir, "n2")))
	r.raft["n2"], r.gossip["n2"] = former, freeAddr(t)
	r.start("n2")
	r.ready("n2")
	require.Eventually(t, func() bool {
		for group := range 3 {
			voters, learners := r.members(group)
			require.Contains(t, append(voters, learners...), "n3", "group %d", group)
			if !slices.Equal(voters, r.names) {
				return false
			}
		}
		return true
	}, 30*time.Second, 20*time.Millisecond, "n2 votes again")
	require.Equal(t, int64(21), r.propose("n2", 1, add("b", 1)))
	for _, name := range r.names {
		require.Equal(t, int64(21), r.state(name, 1).Sum)
	}
}

// Three of five nodes are down, and one of the other two is at the former address of a third:
// it must not answer for that one as well.
func TestOneNodeIsNoMajority(t *testing.T) {
	t.Parallel()
	r := newRig(t, 5)
	r.start(r.names...)
	r.ready(r.names...)
	r.propose("n1", 0, add("a", 1))
	leader := r.leader(0)
	rest := slices.DeleteFunc(slices.Clone(r.names), func(name string) bool { return name == leader })
	for _, name := range rest {
		r.stop(name)
	}
	r.raft[rest[0]], r.raft[rest[1]] = r.raft[rest[1]], r.raft[rest[0]]
	// As a candidate, the node that comes back would disturb the election in which it could count twice.
	r.tuning.ElectionTimeout = time.Minute
	r.start(rest[0])
	r.tuning.ElectionTimeout = 0
	require.Eventually(t, func() bool {
		address, _ := r.nodes[leader].ServerAddr(raft.ServerID(rest[0]))
		return strings.HasSuffix(string(address), r.raft[rest[0]])
	}, 30*time.Second, 10*time.Millisecond, "the leader learns the new address")
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	var err error
	for ctx.Err() == nil {
		if _, err = r.nodes[leader].Propose(ctx, 0, add("b", 1)); err == nil {
			break
		}
		time.Sleep(10 * time.Millisecond)
	}
	require.Error(t, err, "two nodes of five have committed")
	kept, err := r.nodes[leader].Query(t.Context(), 0, nil, cluster.ReadOptions{})
	require.NoError(t, err)
	require.Greater(t, kept.StalenessMillis, int64(3000), "nobody has confirmed the former leader since")
	r.stop(rest[0])
	r.start(rest...)
	r.ready(rest...)
	for _, name := range r.names {
		require.GreaterOrEqual(t, r.sum(name, 0), int64(1))
	}
}

func TestGossipListensWhereItsNameSays(t *testing.T) {
	r := newRig(t, 1)
	_, port, err := net.SplitHostPort(r.gossip["n1"])
	require.NoError(t, err)
	r.gossip["n1"] = net.JoinHostPort("localhost", port)
	r.start("n1")
	r.ready("n1")
	host, _, err := net.SplitHostPort(r.nodes["n1"].GossipAddr())
	require.NoError(t, err)
	require.True(t, net.ParseIP(host).IsLoopback(), host)
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has 127.0.0.2")
	}
	other, err := net.Listen("tcp", "127.0.0.2:"+port) // free, unless it listens everywhere
	require.NoError(t, err)
	require.NoError(t, other.Close())
}

// Two nodes may ask for a vote from the same address, one after the other: a voter must
// remember the node it voted for, not the address.
func TestVotesAreForNodesNotAddresses(t *testing.T) {
	t.Parallel()
	r := newRig(t, 3)
	r.start(r.names...)
	r.ready(r.names...)
	for _, name := range r.names {
		r.stop(name)
	}
	var votes []string
	for _, name := range r.names {
		db, err := bbolt.Open(filepath.Join(r.dir, name, "stable.db"), 0o600, nil)
		require.NoError(t, err)
		var ballots map[string]struct{ Candidate string }
		require.NoError(t, db.View(func(tx *bbolt.Tx) error {
			return json.Unmarshal(tx.Bucket([]byte("conf")).Get([]byte("ballots")), &ballots)
		}))
		for _, b := range ballots {
			votes = append(votes, b.Candidate)
		}
		require.NoError(t, db.Close())
	}
	votes = slices.DeleteFunc(votes, func(vote string) bool { return vote == "" })
	require.NotEmpty(t, votes)
	for _, vote := range votes {
		node, at, _ := strings.Cut(vote, "@")
		require.Equal(t, r.raft[node], at, "a vote for %q", vote)
	}
}
