package admin

import (
	"errors"
	"net/http"
	"strconv"
	"time"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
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

// A request for a rebuild makes an attempt every rebuildPause, for up to rebuildPatience.
const rebuildPause, rebuildPatience = 200 * time.Millisecond, 10 * time.Second

// rebuild handles POST /v1/cluster/rebuild: a node deletes its replica of a group, and copies the leader's.
func (c *Call) rebuild() error {
	var body struct {
		Node  string           `json:"node"`
		Group *cluster.GroupID `json:"group"`
	}
	if err := c.decode(&body); err != nil {
		return err
	}
	if body.Group == nil {
		return problem.InvalidMember("/group", "is required")
	}
	var r cluster.Rebuild
	group := strconv.FormatUint(uint64(*body.Group), 10)
	err := c.Logged("cluster.rebuild", changed(body.Node, "group", group), func() (err error) {
		for giveUp := time.Now().Add(rebuildPatience); ; time.Sleep(rebuildPause) {
			switch r, err = c.server.cfg.Node.Rebuild(c.R.Context(), body.Node, *body.Group); {
			case errors.Is(err, cluster.ErrNoGroup):
				return &problem.Problem{Code: core.NotFound, Detail: "%s has no replica of group %s", Args: []any{body.Node, group}}
			case r.Refused != "":
				return &problem.Problem{Code: core.AlreadyExists, Detail: "group %s can't be rebuilt on %s: %s", Args: []any{group, body.Node, r.Refused}}
			case err != nil || r.WaitsFor == "" || time.Now().After(giveUp) || c.R.Context().Err() != nil:
				return err
			}
		}
	})
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, r)
}
