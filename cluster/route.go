package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// Propose has the group's leader commit a command and returns its result. It forwards at most
// once; see errors.go for the errors.
func (n *Node) Propose(ctx context.Context, id GroupID, command []byte) (Reply, error) {
	if g := n.group(id); g != nil && g.takesRequests() {
		replies, err := g.propose(ctx, [][]byte{command})
		if err != nil {
			return Reply{}, err
		}
		return replies[0], nil
	}
	b, url, err := n.toLeader(ctx, id, methodPropose, command)
	if err != nil {
		return Reply{}, err
	}
	r, err := splitReply(b)
	r.LeaderURL = url
	return r, err
}

// ProposeAll is Propose for several commands that may share entries. They are applied in
// order. An error applies to all of them.
func (n *Node) ProposeAll(ctx context.Context, id GroupID, commands [][]byte) ([]Reply, error) {
	if g := n.group(id); g != nil && g.takesRequests() {
		return g.propose(ctx, commands)
	}
	var payload []byte
	for _, c := range commands {
		payload = appendFrame(payload, c)
	}
	b, url, err := n.toLeader(ctx, id, methodProposeAll, payload)
	if err != nil {
		return nil, err
	}
	frames, err := splitFrames(b)
	if err != nil || len(frames) != len(commands) {
		return nil, errors.Join(errShortFrame, err)
	}
	replies := make([]Reply, len(frames))
	for i, f := range frames {
		if replies[i], err = splitReply(f); err != nil {
			return nil, err
		}
		replies[i].LeaderURL = url
	}
	return replies, nil
}

// Query reads from the local replica if there is one and the options allow it, else from the
// group's leader.
func (n *Node) Query(ctx context.Context, id GroupID, query []byte, opt ReadOptions) (Reply, error) {
	if g := n.group(id); plant.On(plant.StaleRead) && g != nil && g.everLed.Load() {
		opt.Linearizable = false
	}
	if g := n.group(id); g != nil && g.halted() == nil && (!opt.Linearizable && g.servesReads() || g.takesRequests()) {
		return g.query(ctx, query, opt)
	}
	head := make([]byte, 9)
	if opt.Linearizable {
		head[0] = 1
	}
	binary.BigEndian.PutUint64(head[1:], opt.MinIndex)
	b, url, err := n.toLeader(ctx, id, methodQuery, head, query)
	if err != nil {
		return Reply{}, err
	}
	r, err := splitReply(b)
	r.LeaderURL = url
	return r, err
}

// servesReads reports whether a follower answers reads. One that is damaged or stuck does only while there is no leader to ask.
func (g *group) servesReads() bool {
	sound := g.node.damage.of(g.id) == "" && !g.node.fit.disk.stuck()
	return !g.arriving.Load() && (sound || g.node.LeaderOf(g.id) == "")
}

// toLeader sends a request to the node that leads a group. The error is ErrNoLeader if the
// request never left this node. It waits for as long as that node leads and answers probes.
func (n *Node) toLeader(ctx context.Context, id GroupID, m method, payload ...[]byte) ([]byte, string, error) {
	if n.ending.Load() {
		return nil, "", ErrClosed
	}
	leader := n.LeaderOf(id)
	if leader == "" || leader == n.cfg.NodeID {
		return nil, "", ErrNoLeader
	}
	n.mu.Lock()
	var p *peer
	var url string
	if known := n.members[leader]; known != nil {
		p, url = n.peerOf(known), known.meta.HTTP
	}
	if g := n.groups[id]; g != nil && n.leaders[id].node != leader { // it has not announced itself yet
		if term := g.raft.CurrentTerm(); term > n.leaders[id].term {
			n.noteLeader(id, leader, term, time.Time{})
		}
	}
	var succeeded chan struct{}
	if heard := n.leaders[id]; heard.node == leader {
		succeeded = heard.succeeded
	}
	n.mu.Unlock()
	if p == nil {
		return nil, "", ErrNoLeader
	}
	b, err := p.forward(ctx, succeeded, leader, m, id, payload...)
	if errors.Is(err, errUnsent) || errors.Is(err, ErrClosed) || errors.Is(err, ErrNoGroup) {
		return nil, "", ErrNoLeader
	}
	if err != nil && m == methodQuery && errors.Is(err, ErrOutcomeUnknown) {
		return nil, "", ErrNoLeader // a read has no side effects that could be unknown
	}
	return b, url, err
}
