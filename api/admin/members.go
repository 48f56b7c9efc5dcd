package admin

import (
	"net/http"
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// movesView is the reply to requests that move groups between nodes.
type movesView struct {
	Moves []shard.Move `json:"moves"`
}

// rebalance handles POST /v1/cluster/rebalance: it spreads the groups over the nodes.
func (c *Call) rebalance() error {
	var body struct {
		DryRun bool `json:"dry_run"`
	}
	if err := c.decode(&body); err != nil {
		return err
	}
	var view movesView
	change := func() (err error) {
		view.Moves, err = c.server.shard.Rebalance(c.R.Context(), body.DryRun)
		return err
	}
	var err error
	if body.DryRun {
		err = change()
	} else {
		err = c.Logged("cluster.rebalance", "", change)
	}
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, view)
}

// removeNode handles POST /v1/cluster/remove: a node's replicas move to others, and then it is no member any
// more.
func (c *Call) removeNode() error {
	var body struct {
		Node   string `json:"node"`
		Cancel bool   `json:"cancel"`
	}
	if err := c.decode(&body); err != nil {
		return err
	}
	if c.server.cfg.OneProcess { // a removed node ends it
		return problem.InvalidMember("/node", "can't be removed here: all nodes of 'cloudlicenses dev' are one process")
	}
	var view movesView
	err := c.Logged("cluster.remove", changed(body.Node, "cancel", strconv.FormatBool(body.Cancel)), func() (err error) {
		view.Moves, err = c.server.shard.RemoveNode(c.R.Context(), body.Node, body.Cancel)
		return err
	})
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, view)
}
