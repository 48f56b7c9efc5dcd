package cluster_test

import (
	"context"
	"encoding/binary"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/freeport"
)

// rig is a cluster of real nodes in this process, with real sockets and disks.
type rig struct {
	t      *testing.T
	dir    string
	names  []string
	raft   map[string]string
	gossip map[string]string
	tuning cluster.Tuning
	change func(*cluster.Config)
	// candidate is the only node that stands for election, so that no stall gives a group another leader; empty: all do.
	candidate string

	mu    sync.Mutex
	nodes map[string]*cluster.Node
	toys  map[string]map[cluster.GroupID]*toy
	fatal map[string]error
}

// steadyTimeout is an election timeout for tests that need a leader to stay: it outlasts a stall of a busy machine.
const steadyTimeout = 1500 * time.Millisecond

func newRig(t *testing.T, size int) *rig {
	r := &rig{
		t: t, dir: t.TempDir(), raft: map[string]string{}, gossip: map[string]string{},
		nodes: map[string]*cluster.Node{}, toys: map[string]map[cluster.GroupID]*toy{}, fatal: map[string]error{},
		tuning: cluster.Tuning{SnapshotEntries: 50, SegmentBytes: 64 << 10},
	}
	for i := range size {
		name := fmt.Sprintf("n%d", i+1)
		r.names = append(r.names, name)
		r.raft[name], r.gossip[name] = freeAddr(t), freeAddr(t)
	}
	t.Cleanup(func() {
		for _, name := range r.names {
			r.stop(name)
		}
	})
	return r
}

func freeAddr(t *testing.T) string {
	addr, err := freeport.Addr()
	require.NoError(t, err)
	return addr
}

func (r *rig) config(name string) cluster.Config {
	var join []string
	for _, other := range r.names {
		join = append(join, r.gossip[other])
	}
	level := slog.LevelWarn
	if testing.Verbose() {
		level = slog.LevelInfo
	}
	cfg := cluster.Config{
		NodeID: name, DataDir: filepath.Join(r.dir, name), RaftAddr: r.raft[name], GossipAddr: r.gossip[name],
		Join: join, BootstrapExpect: len(r.names), Groups: 2, Replicas: 3, Region: "eu-central", HTTPURL: "http://" + name,
		NewMachine: func(id cluster.GroupID, dir string) (cluster.Machine, error) {
			m, err := openToy(dir)
			r.mu.Lock()
			defer r.mu.Unlock()
			if r.toys[name] == nil {
				r.toys[name] = map[cluster.GroupID]*toy{}
			}
			r.toys[name][id] = m
			return m, err
		},
		Fatal: func(err error) {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.fatal[name] = err
		},
		Logger: slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: level})),
		Tuning: r.tuning,
	}
	if name == r.candidate {
		cfg.Tuning.ElectionTimeout, cfg.Tuning.LeaderRest = steadyTimeout, time.Hour
	} else if r.candidate != "" {
		cfg.Tuning.ElectionTimeout = time.Minute
	}
	if r.change != nil {
		r.change(&cfg)
	}
	return cfg
}

func (r *rig) start(names ...string) {
	for _, name := range names {
		n, err := cluster.Start(r.config(name))
		require.NoError(r.t, err)
		r.mu.Lock()
		r.nodes[name] = n
		r.mu.Unlock()
	}
}

func (r *rig) stop(name string) {
	r.mu.Lock()
	n := r.nodes[name]
	delete(r.nodes, name)
	r.mu.Unlock()
	if n == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	require.NoError(r.t, n.Shutdown(ctx))
}

func (r *rig) ready(names ...string) {
	for _, name := range names {
		select {
		case <-r.nodes[name].Ready():
		case <-time.After(30 * time.Second):
			r.t.Fatalf("node %s is not ready", name)
		}
	}
}

// leader waits for a group's leader.
func (r *rig) leader(id cluster.GroupID) string {
	var leader string
	require.Eventually(r.t, func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		for name, n := range r.nodes {
			if n.Leads(id) {
				leader = name
				return true
			}
		}
		return false
	}, 20*time.Second, 5*time.Millisecond)
	return leader
}

// propose retries until the outcome is known.
func (r *rig) propose(name string, id cluster.GroupID, command []byte) int64 {
	var sum int64
	require.Eventually(r.t, func() bool {
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
		defer cancel()
		reply, err := r.nodes[name].Propose(ctx, id, command)
		if err != nil {
			return false
		}
		sum = int64(binary.BigEndian.Uint64(reply.Value))
		return true
	}, 20*time.Second, 5*time.Millisecond)
	return sum
}

func TestThreeNodesFormAndCommit(t *testing.T) {
	t.Parallel()
	r := newRig(t, 3)
	r.candidate = "n1"
	r.change = func(c *cluster.Config) {
		c.AdminURL, c.Zone, c.Version = "http://admin."+c.NodeID, "zone-"+c.NodeID, "v1"
	}
	r.start(r.names...)
	r.ready(r.names...)

	var want int64
	for i := range 30 {
		want++
		name := r.names[i%3]
		require.Equal(t, want, r.propose(name, 1, add(fmt.Sprint("a", i), 1)))
	}
	// Repeating an id changes nothing.
	require.Equal(t, int64(5), r.propose("n2", 1, add("a4", 1)))

	ctx := context.Background()
	for _, name := range r.names { // several at once, some of which the machine refuses
		commands := [][]byte{[]byte("stranger"), add("b"+name, 1), []byte("stranger"), add("c"+name, 1), add("a4", 1)}
		var leader string
		var replies []cluster.Reply
		require.Eventually(t, func() bool {
			leader = r.leader(1)
			var err error
			replies, err = r.nodes[name].ProposeAll(ctx, 1, commands)
			return err == nil && r.nodes[leader].Leads(1)
		}, 20*time.Second, 5*time.Millisecond)
		want += 2
		var got []any
		for _, reply := range replies {
			require.NotZero(t, reply.Index)
			require.Equal(t, name == leader, reply.LeaderURL == "", "the leader's address is for those that it isn't")
			if string(reply.Value) == "refused" {
				got = append(got, "refused")
			} else {
				got = append(got, int64(binary.BigEndian.Uint64(reply.Value)))
			}
		}
		require.Equal(t, []any{"refused", want - 1, "refused", want, int64(5)}, got)
		require.Eventually(t, func() bool {
			replies, err := r.nodes[name].ProposeAll(ctx, 1, commands[:1])
			return err == nil && string(replies[0].Value) == "refused"
		}, 20*time.Second, 5*time.Millisecond)
	}
	for _, name := range r.names {
		reply, err := r.nodes[name].Query(ctx, 1, nil, cluster.ReadOptions{Linearizable: true})
		require.NoError(t, err)
		require.Equal(t, want, int64(binary.BigEndian.Uint64(reply.Value)), "linearizable read at %s", name)

		local, err := r.nodes[name].Query(ctx, 1, nil, cluster.ReadOptions{MinIndex: reply.Index})
		require.NoError(t, err)
		require.Equal(t, want, int64(binary.BigEndian.Uint64(local.Value)))
		require.GreaterOrEqual(t, local.StalenessMillis, int64(0))
	}
	require.Equal(t, map[cluster.GroupID][]string{1: r.names, 2: r.names}, r.nodes["n1"].Placement())
	var members []cluster.Member
	for _, name := range r.names {
		members = append(members, cluster.Member{
			ID: name, State: "alive", RaftAddr: r.raft[name], HTTPURL: "http://" + name, AdminURL: "http://admin." + name,
			Region: "eu-central", Zone: "zone-" + name, Version: "v1", Format: 1,
		})
	}
	seen := r.nodes["n3"].Members()
	for i := range seen {
		require.WithinDuration(t, time.Now(), seen[i].Since, time.Minute)
		seen[i].Since, seen[i].Ready = time.Time{}, false // others hear of it later
	}
	require.Equal(t, members, seen)
}
