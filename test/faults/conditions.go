package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// conditions are what is wrong with the machines for a whole run, under all of its faults.
type conditions struct {
	sync       time.Duration // added to every sync
	roundTrip  time.Duration // added between nodes
	slowNode   bool          // the first node's syncs take much longer than the others'
	wrongClock bool          // the second node's clock is ahead
}

const (
	slowNodeAt, wrongClockAt = 0, 1 // positions among the nodes
	wrongClockBy             = time.Second

	// An outage may last outageBase, and as long as outageSyncs syncs of the slowest disk take. The base is
	// many failovers long, since the nodes share their processors and a real disk with the clients.
	outageBase  = 10 * time.Second
	outageSyncs = 50
)

// syncOf returns what each sync of a node is delayed by.
func (c conditions) syncOf(node int) time.Duration {
	if c.slowNode && node == slowNodeAt {
		return max(100*time.Millisecond, 6*c.sync)
	}
	return c.sync
}

// snapshotEntries returns after how many entries replicas take a snapshot: so few that they also install some within a short
// run. An installation takes dozens of syncs, and a replica would never catch up if the log had moved on by then.
func (c conditions) snapshotEntries() int {
	return 200 + 20*int(c.syncOf(slowNodeAt).Milliseconds())
}

// patience returns how long nodes may take to start and to catch up. A node with an empty folder syncs hundreds of times for that.
func (c conditions) patience() time.Duration { return readyWithin + 300*c.syncOf(slowNodeAt) }

// longestOutage returns for how long a group that has a majority may acknowledge no write.
func (c conditions) longestOutage() time.Duration {
	return outageBase + outageSyncs*c.syncOf(slowNodeAt)
}

func (c conditions) String() string {
	text := fmt.Sprintf("syncs +%s, round trip +%s", c.sync, c.roundTrip)
	if c.slowNode {
		text += fmt.Sprintf(", one node's syncs +%s", c.syncOf(slowNodeAt))
	}
	if c.wrongClock {
		text += fmt.Sprintf(", one clock +%s", wrongClockBy)
	}
	return text
}

// While these faults last, a group may have no majority. After those that restart a majority, it has none until they have loaded their groups.
var (
	stopsMajority    = []string{"pause-quorum", "starve-all", "split", "pause-disks"}
	restartsMajority = []string{"restart-all", "power-loss", "power-loss-in-pause", "halt-group", "swap-addresses", "take-address-of-dead"}
)

// excuse stops judging outages, or starts again, if a fault is of one of these kinds.
func (n *nemesis) excuse(on bool, kind string, kinds []string) {
	if slices.Contains(kinds, kind) {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.excused, n.majoritySince = on, time.Now()
	}
}

// outage notes for how long a group acknowledged nothing, and judges the part of it in which the group had a majority.
func (n *nemesis) outage(group string, d time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.longest == nil {
		n.longest = map[string]float64{}
	}
	n.longest[n.latest] = max(n.longest[n.latest], float64(d.Milliseconds()))
	if n.excused {
		return
	}
	if allowed := n.rig.cfg.longestOutage(); min(d, time.Since(n.majoritySince)) > allowed {
		n.found.add(flawOutage, "group %s acknowledged no write for %s, until %s, after %s; allowed: %s",
			group, d.Round(time.Millisecond), time.Now().UTC().Format(time.TimeOnly), n.latest, allowed)
	}
}

// checkConditions sees from outside that the run's conditions are in force, and that the cluster has adapted to them.
func (n *nemesis) checkConditions(ctx context.Context) {
	c := n.rig.cfg.conditions
	for i, p := range n.rig.nodes {
		if c.syncOf(i) > 0 && p.disk.Delayed() == 0 {
			n.found.add(flawNoFault, "no sync of %s was delayed", p.id)
		}
	}
	if c.roundTrip > 0 {
		if took, err := n.rig.cfg.network.connect(0, n.rig.address(1).raft); err != nil || took < c.roundTrip {
			n.found.add(flawNoFault, "a connection between two nodes took %s (%v), less than a round trip", took, err)
		}
	}
	if c.slowNode {
		n.expectSidelined(ctx, n.rig.nodes[slowNodeAt], flawSlow, "disk is slow")
	}
	if c.wrongClock {
		n.expectSidelined(ctx, n.rig.nodes[wrongClockAt], flawClock, "clock is")
	}
}

// sidelinedWithin is how long a node that is unfit to lead may go on leading.
const sidelinedWithin = 20 * time.Second

// expectSidelined waits until a node leads nothing, and 'cluster status' says why in these words.
func (n *nemesis) expectSidelined(ctx context.Context, p *process, otherwise flaw, why string) {
	err := await(ctx, p.id+" sidelined", sidelinedWithin, func() error {
		leaders, err := n.rig.leaders(ctx)
		if err != nil {
			return err
		}
		for group, leader := range leaders {
			if leader == p {
				return fmt.Errorf("it leads group %s", group)
			}
		}
		status, err := n.rig.operate(p, "cluster", "status")
		if err == nil && !strings.Contains(string(status), p.id+": this node's "+why) {
			return fmt.Errorf("the status says: %.300s", status)
		}
		return err
	})
	if err != nil {
		n.found.add(otherwise, "%v", err)
	}
}
