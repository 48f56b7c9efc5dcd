package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/bits"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"
)

// Replicas compare their histories in two places. One that opens a connection for Raft closes it again if the
// other differs, so neither votes, entries nor snapshots pass between them. And each asks the group's voters
// from time to time, and ends its node if most of them agree with each other and differ from it.

const (
	// compareInterval is how often a replica asks the voters. It does so every second in the first
	// compareOften after its node's start, and while one of them differs.
	compareInterval = 10 * time.Second
	compareOften    = 30 * time.Second
)

var errOtherTime = errors.New("the peer's replica is from another time")

// comparer compares a replica with the others of its group.
type comparer struct {
	own    *chronicle
	metric prometheus.Gauge
	warn   func(node string)

	mu        sync.Mutex
	differing map[string]bool // the nodes whose replicas differed when they were last compared
}

func (g *group) newComparer() *comparer {
	g.metrics.differing.Set(0)
	return &comparer{own: &g.apply.chronicle, metric: g.metrics.differing, differing: map[string]bool{}, warn: func(node string) {
		g.node.log.Error("two replicas differ: their data folders are from different times; see 'cluster status'", "group", g.id, "member", node)
	}}
}

// history returns the replica's own; a nil comparer has none.
func (c *comparer) history() history {
	if c == nil {
		return nil
	}
	return c.own.history()
}

// compare reports whether a node's history differs, and remembers that.
func (c *comparer) compare(node string, theirs history) bool {
	if c == nil {
		return false
	}
	differs := c.history().differs(theirs)
	c.mu.Lock()
	defer c.mu.Unlock()
	if !differs {
		delete(c.differing, node)
	} else if !c.differing[node] {
		c.differing[node] = true
		c.warn(node)
	}
	c.metric.Set(float64(len(c.differing)))
	return differs
}

// keepTo forgets the nodes that have no replica any more.
func (c *comparer) keepTo(servers raft.Configuration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.differing, func(node string, _ bool) bool { _, has := find(servers, node); return !has })
	c.metric.Set(float64(len(c.differing)))
}

// others returns the nodes whose replicas differ, sorted.
func (c *comparer) others() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Sorted(maps.Keys(c.differing))
}

// answerHistory handles a peer's history and id, and returns this replica's history. So the others know
// why a node has ended.
func (g *group) answerHistory(payload []byte) ([]byte, error) {
	r := bytes.NewBuffer(payload)
	theirs, err := readHistory(r)
	if err != nil {
		return nil, err
	}
	g.comparer.compare(r.String(), theirs)
	return appendHistory(nil, g.comparer.history()), nil
}

// watchHistories has each replica compare itself with the voters. It does not wait until the node is ready,
// which one from another time never is.
func (n *Node) watchHistories() {
	defer n.background.Done()
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for turn := 0; ; turn++ {
		select {
		case <-n.ctx.Done():
			return
		case <-ticker.C:
		}
		due := turn%int(compareInterval/time.Second) == 0 || time.Since(n.began) < compareOften
		for _, g := range n.localGroups() {
			if due || len(g.comparer.others()) > 0 {
				g.compareWithVoters(n.ctx)
			}
		}
	}
}

// compareWithVoters ends the node if most voters say now that this replica is the odd one.
func (g *group) compareWithVoters(ctx context.Context) {
	future := g.raft.GetConfiguration()
	if future.Error() != nil {
		return // Raft is ending
	}
	n := g.node
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	request := append(appendHistory(nil, g.comparer.history()), n.cfg.NodeID...)
	peers, voters, differing := n.alivePeers(), 0, map[string]history{}
	var mu sync.Mutex
	var asked sync.WaitGroup
	for _, server := range future.Configuration().Servers {
		if server.Suffrage != raft.Voter {
			continue
		}
		voters++
		node := string(server.ID)
		if peers[node] == nil {
			continue
		}
		asked.Go(func() {
			reply, err := peers[node].call(ctx, methodHistory, g.id, request)
			if err != nil {
				return // it is away, or of a release that keeps no history
			}
			if theirs, err := readHistory(bytes.NewReader(reply)); err == nil && g.comparer.compare(node, theirs) {
				mu.Lock()
				defer mu.Unlock()
				differing[node] = theirs
			}
		})
	}
	asked.Wait()
	g.comparer.keepTo(future.Configuration())
	if most := agreeing(differing, voters/2+1); most != nil {
		n.fail(fmt.Errorf("the data folder %s is from another time than those of %s, which agree with each other and are the majority of group %d: "+
			"folders were put back from copies; keep this one if you need what only it has, and start the node with an empty folder, "+
			"which is rebuilt from the others", n.cfg.DataDir, strings.Join(most, ", "), g.id))
	}
}

// agreeing returns as many nodes as are needed of which every two agree; nil: there are not so many. It tries
// every choice: a group has few voters, and in a healthy one none gets here.
func agreeing(histories map[string]history, needed int) []string {
	nodes := slices.Sorted(maps.Keys(histories))
	for choice := range uint(1) << len(nodes) {
		if bits.OnesCount(choice) != needed {
			continue
		}
		var chosen []string
		for i, node := range nodes {
			if choice>>i&1 == 1 && !slices.ContainsFunc(chosen, func(other string) bool { return !histories[node].agrees(histories[other]) }) {
				chosen = append(chosen, node)
			}
		}
		if len(chosen) == needed {
			return chosen
		}
	}
	return nil
}

// differsFrom returns the nodes whose replicas of a group differ from that of a node, whichever of two says so.
func differsFrom(answers map[string][]ownStatus, id GroupID, node string) (nodes []string) {
	for teller, replicas := range answers {
		for _, s := range replicas {
			switch {
			case s.Group != id:
			case teller == node:
				nodes = append(nodes, s.Differs...)
			case slices.Contains(s.Differs, node):
				nodes = append(nodes, teller)
			}
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}
