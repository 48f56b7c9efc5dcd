package shardtest

import (
	"context"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// unentered is the engine of Trio.Unentered.
type unentered struct{ shard.Engine }

// Propose founds a cluster whose directory doesn't know all licenses, and enters none.
func (u unentered) Propose(ctx context.Context, group cluster.GroupID, command []byte) (reply cluster.Reply, err error) {
	header, _, payload, err := fsm.SplitHeader(command)
	switch {
	case err != nil || group != shard.DirectoryGroup:
	case header.Op == directory.OpLicensesEnter.Op:
		reply.Value, err = new(directory.Ack).MarshalMsg(nil)
		return reply, err
	case header.Op == directory.OpInit.Op:
		var birth directory.Init
		if _, err = birth.UnmarshalMsg(payload); err == nil {
			birth.AllLicenses = false
			command, err = birth.MarshalMsg(header.Append(nil))
		}
	}
	if err != nil {
		return reply, err
	}
	return u.Engine.Propose(ctx, group, command)
}

// Upgrade restarts all nodes without Unentered.
func (c *Trio) Upgrade() {
	for i := range c.Nodes {
		c.Stop(i)
	}
	c.Unentered = false
	c.Start(0, 1, 2)
}
