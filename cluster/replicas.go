package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// followPlacement opens the replicas that this node is to have, and drops those that it has no more.
func (n *Node) followPlacement(ctx context.Context) {
	if !n.changing.TryLock() {
		return
	}
	defer n.changing.Unlock()
	n.mu.Lock()
	placed := n.placed
	n.mu.Unlock()
	for _, p := range placed.Groups {
		here := n.group(p.ID)
		switch holds := p.isAt(n.cfg.NodeID); {
		case holds && here != nil && here.arriving.Load():
			here.arriving.Store(here.fresh.stalenessMillis(time.Now(), here.apply.applied.Load()) < 0)
		case placed.Revision == 0:
		case here == nil && n.damage.of(p.ID) != "":
			if !holds && n.released(ctx, p.ID) {
				n.failDrop(p.ID, n.remove(p.ID))
			}
		case here == nil && (holds || n.Stores(p.ID)):
			if err := n.host(p.ID, p.first(), true); err != nil {
				n.log.Error("open a replica that moves here", "group", p.ID, "err", err)
			}
		case !holds && here != nil && n.released(ctx, p.ID):
			n.failDrop(p.ID, n.drop(ctx, here))
		}
	}
}

func (n *Node) failDrop(id GroupID, err error) {
	if err != nil {
		n.fail(fmt.Errorf("drop the replica of group %d: %w", id, err))
	}
}

// host opens a replica and puts it into use, unless it is too damaged. One that is arriving answers nothing until it has caught up.
func (n *Node) host(id GroupID, form []raft.Server, arriving bool) error {
	n.loading.Store(id, nil)
	defer n.loading.Delete(id)
	n.damage.recall(id)
	g, err := n.openGroup(id, form)
	if err != nil {
		return n.goesOnWithout(id, err)
	}
	g.arriving.Store(arriving)
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.groups[id] = g; id == 0 {
		n.directory.Store(g)
	}
	return nil
}

// Loading returns a group whose replica the node is reading from its disk, if any.
func (n *Node) Loading() (GroupID, bool) {
	for key := range n.loading.Range {
		id, ok := key.(GroupID)
		return id, ok
	}
	return 0, false
}

// closeGroup is the reverse of host.
func (n *Node) closeGroup(g *group) error {
	n.mu.Lock()
	delete(n.groups, g.id)
	n.mu.Unlock()
	return g.close()
}

// released asks the other nodes whether a group has been taken from this one for good.
func (n *Node) released(ctx context.Context, id GroupID) bool {
	ctx, cancel := context.WithTimeout(ctx, commitsTimeout)
	defer cancel()
	for _, p := range n.alivePeers() {
		if _, err := p.call(ctx, methodReleased, id, []byte(n.cfg.NodeID)); err == nil {
			return true
		}
	}
	return false
}

// release returns nil if this node leads the group and the committed configuration lacks a node.
func (g *group) release(node string) error {
	for range 2 { // the barrier commits the first configuration, unless the node comes back meanwhile
		future := g.raft.GetConfiguration()
		if err := future.Error(); err != nil {
			return err
		}
		if _, has := find(future.Configuration(), node); has {
			return errors.New("the node still has a replica")
		}
		if !g.isLeader() || g.raft.Barrier(callTimeout).Error() != nil {
			return ErrNoLeader
		}
	}
	return nil
}

// drop closes a replica and removes what it has on disk, except for its term and vote. It asks once more when the
// replica is closed: until then the leader could have counted on it again.
func (n *Node) drop(ctx context.Context, g *group) error {
	if err := n.closeGroup(g); err != nil {
		return err
	}
	if !n.released(ctx, g.id) {
		return nil // it is opened again
	}
	n.log.Info("the group's replica has moved away", "group", g.id)
	return n.remove(g.id)
}

// remove deletes a closed replica. After a crash, the next start finishes that.
func (n *Node) remove(id GroupID) error {
	if err := n.dropping(id, true); err != nil {
		return err
	}
	return n.finishDrop(id)
}

// Stores reports whether this node has a replica of a group on disk.
func (n *Node) Stores(id GroupID) bool {
	_, err := os.Stat(n.cfg.groupPath("groups", id))
	return err == nil
}

func (n *Node) finishDrop(id GroupID) error {
	log := n.logs.Group(id)
	last, _ := log.LastIndex()
	log.Snapshot.Store(nil)
	err := log.DeleteRange(0, last)
	for _, kept := range []string{"snapshots", "groups"} {
		if err == nil {
			err = os.RemoveAll(n.cfg.groupPath(kept, id))
		}
	}
	if err = errors.Join(err, n.damage.forget(id)); err != nil {
		return err
	}
	n.logs.Purge()
	return n.dropping(id, false)
}

// dropping notes durably whether a group's replica is being removed.
func (n *Node) dropping(id GroupID, begins bool) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	next := *n.placed
	next.Dropping = slices.DeleteFunc(slices.Clone(next.Dropping), func(other GroupID) bool { return other == id })
	if begins {
		next.Dropping, next.Late = append(next.Dropping, id), true
		next.Groups = withoutFounders(next.Groups, func(other GroupID) bool { return other == id })
	}
	if err := n.storePlacement(&next); err != nil {
		return err
	}
	n.placed = &next
	return nil
}
