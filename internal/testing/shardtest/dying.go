package shardtest

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// ErrDied is returned by an engine that has died.
var ErrDied = errors.New("the node has died")

// Dying is an engine that dies at a certain command: either before it is proposed, or
// after it is committed but before the caller gets the result.
type Dying struct {
	shard.Engine
	Left int  // commands until it dies
	Late bool // after that command is committed
}

// Propose commits a command, or fails with ErrDied.
func (d *Dying) Propose(ctx context.Context, group cluster.GroupID, command []byte) (cluster.Reply, error) {
	d.Left--
	if d.Left < 0 && (!d.Late || d.Left < -1) {
		return cluster.Reply{}, ErrDied
	}
	reply, err := d.Engine.Propose(ctx, group, command)
	if err == nil && d.Left < 0 {
		return cluster.Reply{}, ErrDied
	}
	return reply, err
}

// Query answers a query, or fails with ErrDied.
func (d *Dying) Query(ctx context.Context, group cluster.GroupID, query []byte, opt cluster.ReadOptions) (cluster.Reply, error) {
	if d.Left < 0 {
		return cluster.Reply{}, ErrDied
	}
	return d.Engine.Query(ctx, group, query, opt)
}

// Mortal returns a Shard whose node dies at command number left + 1.
func (c *Trio) Mortal(left int, late bool) *shard.Shard {
	return shard.New(shard.Config{Node: c.Nodes[0], Engine: &Dying{Engine: c.Nodes[0], Left: left, Late: late}, Domain: "example.test", Now: c.Now})
}

// EachDeath runs test with a death at every command of a saga, until the node survives, and
// returns the number of commands.
func EachDeath(t *testing.T, name string, test func(product string, left int, late bool) (died bool)) int {
	t.Helper()
	for left := 0; ; left++ {
		for _, late := range []bool{false, true} {
			if !test(fmt.Sprintf("%s-%d-%t", name, left, late), left, late) {
				return left
			}
		}
	}
}
