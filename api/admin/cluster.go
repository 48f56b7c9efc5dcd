package admin

import (
	"context"
	"encoding/hex"
	"net/http"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

func groupKind(id cluster.GroupID) string {
	if id == 0 {
		return "directory"
	}
	return "license"
}

// groupView is a group in the reply to GET /v1/cluster.
type groupView struct {
	ID          cluster.GroupID         `json:"id"`
	Kind        string                  `json:"kind"`
	Leader      *string                 `json:"leader"`
	Term        uint64                  `json:"term"`
	CommitIndex uint64                  `json:"commit_index"`
	Replicas    []cluster.ReplicaStatus `json:"replicas"`
}

// service is what a node fails to do for clients, as it says itself.
type service struct {
	NotReady        string `json:"not_ready,omitempty"`
	UnsendableMails int64  `json:"unsendable_mails,omitempty"`
}

// memberView is a node in the reply to GET /v1/cluster.
type memberView struct {
	cluster.Member
	service
}

// members returns the nodes. Those that don't answer at once say nothing of their service.
func (s *Server) members(ctx context.Context) ([]memberView, error) {
	answers, err := s.askNodes(ctx, &nodeQuestion{Service: true})
	views := []memberView{}
	for _, m := range s.cfg.Node.Members() {
		views = append(views, memberView{m, answers[m.ID].Service})
	}
	return views, err
}

// cluster handles GET /v1/cluster.
func (c *Call) cluster() error {
	view := struct {
		Format uint8        `json:"format"`
		Nodes  []memberView `json:"nodes"`
		Groups []groupView  `json:"groups"`
	}{Format: c.server.cfg.Node.Format(), Groups: []groupView{}}
	var asked errgroup.Group // at the same time, since a node that hangs holds up each question
	asked.Go(func() (err error) {
		view.Nodes, err = c.server.members(c.R.Context())
		return err
	})
	for _, g := range c.server.cfg.Node.Groups(c.R.Context()) {
		shown := groupView{ID: g.ID, Kind: groupKind(g.ID), Term: g.Term, CommitIndex: g.CommitIndex, Replicas: g.Replicas}
		if g.Leader != "" {
			shown.Leader = &g.Leader
		}
		if shown.Replicas == nil {
			shown.Replicas = []cluster.ReplicaStatus{}
		}
		view.Groups = append(view.Groups, shown)
	}
	if err := asked.Wait(); err != nil {
		return err
	}
	return c.Reply(http.StatusOK, view)
}

// upgrade handles POST /v1/cluster/upgrade: it makes this node hold the cluster's format or no
// longer, or finishes the upgrade now, which also ends this node's hold.
func (c *Call) upgrade() error {
	var body struct {
		Hold   *bool `json:"hold"`
		Finish bool  `json:"finish"`
	}
	if err := c.decode(&body); err != nil {
		return err
	}
	if (body.Hold != nil) == body.Finish {
		return problem.InvalidMember("/hold", "send either hold or finish")
	}
	hold := body.Hold != nil && *body.Hold
	if awaited := c.server.cfg.Node.AwaitedSwitch(); hold && awaited != nil {
		return problem.InvalidMember("/hold", "would keep the cluster from serving: "+awaited.String())
	}
	what := "hold=" + strconv.FormatBool(hold)
	if body.Finish {
		what = "finish"
	}
	err := c.Logged("cluster.upgrade", what, func() error {
		if body.Finish {
			if err := c.server.shard.FinishUpgrade(c.R.Context()); err != nil {
				return err
			}
		}
		return c.server.cfg.Node.HoldFormat(hold)
	})
	if err != nil {
		return err
	}
	return c.cluster()
}

// drain handles POST /v1/cluster/drain: this node hands over the groups that it leads, or leads again.
func (c *Call) drain() error {
	var body struct {
		Cancel bool `json:"cancel"`
	}
	if err := c.decode(&body); err != nil {
		return err
	}
	err := c.Logged("cluster.drain", changed(c.server.cfg.NodeID, "cancel", strconv.FormatBool(body.Cancel)), func() error {
		c.server.cfg.Node.Fitness().Drain(!body.Cancel)
		return nil
	})
	if err != nil {
		return err
	}
	return c.cluster()
}

// maxJoinAddresses bounds one join.
const maxJoinAddresses = 100

// oneLine returns an error's text on one line: memberlist returns multi-line lists.
func oneLine(err error) string {
	var lines []string
	for line := range strings.Lines(err.Error()) {
		line = strings.Trim(line, " \t\r\n*")
		if line != "" && !strings.HasSuffix(line, "occurred:") { // skip the list's heading
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "; ")
}

// join handles POST /v1/cluster/join: it makes the node gossip with more addresses.
func (c *Call) join() error {
	var body struct {
		Addresses []string `json:"addresses"`
	}
	if err := c.decode(&body); err != nil {
		return err
	}
	if len(body.Addresses) < 1 || len(body.Addresses) > maxJoinAddresses {
		return problem.InvalidMember("/addresses", "must be 1 to "+strconv.Itoa(maxJoinAddresses)+" gossip addresses, host:port")
	}
	joined := 0
	err := c.Logged("cluster.join", strings.Join(body.Addresses, " "), func() (err error) {
		if joined, err = c.server.cfg.Node.JoinPeers(body.Addresses); err != nil && joined == 0 {
			if strangers := c.server.cfg.Node.Strangers(); len(strangers) > 0 {
				return &problem.Problem{Code: core.InvalidField, Detail: strings.Join(strangers, "; ") + ". If only one of the clusters is empty, its nodes now exit and say what to do"}
			}
			return &problem.Problem{Code: core.InvalidField, Detail: "none of the addresses answered: " + oneLine(err)}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, struct {
		Joined int `json:"joined"`
	}{joined})
}

// stateHash handles GET /v1/groups/{group}/hash: the state hash of this node's replica.
func (c *Call) stateHash() error {
	id, err := strconv.ParseUint(c.R.PathValue("group"), 10, 32)
	if _, placed := c.server.cfg.Node.Placement()[cluster.GroupID(id)]; err != nil || id != 0 && !placed {
		return &problem.Problem{Code: core.NotFound, Detail: "no such group"}
	}
	var hash *license.StateHash
	var fresh shard.Freshness
	if id == 0 {
		var ofDirectory *directory.StateHash
		ofDirectory, fresh, err = shard.ReadDirectory(c.R.Context(), c.server.shard, directory.QueryHash, nil, c.ReadOptions())
		hash = (*license.StateHash)(ofDirectory)
	} else {
		hash, fresh, err = shard.ReadGroup(c.R.Context(), c.server.shard, cluster.GroupID(id), license.QueryHash, nil, c.ReadOptions())
	}
	if err != nil {
		return err
	}
	c.Fresh(fresh)
	return c.Reply(http.StatusOK, struct {
		Group        uint64 `json:"group"`
		AppliedIndex uint64 `json:"applied_index"`
		Hash         string `json:"hash"`
	}{id, hash.AppliedIndex, hex.EncodeToString(hash.Hash[:])})
}

// ReadOptions returns the options for reads on the admin address. They use the local replica
// unless the request says otherwise.
func (c *Call) ReadOptions() shard.ReadOptions {
	return shard.ReadOptions{
		Linearizable: c.R.URL.Query().Get(edge.ParamConsistency) == edge.Linearizable,
		MinIndex:     c.R.Header.Get(wire.HeaderMinIndex),
	}
}

// Fresh sets the headers that say how fresh an answer is.
func (c *Call) Fresh(f shard.Freshness) {
	c.W.Header().Set(wire.HeaderApplied, f.Applied)
	c.W.Header().Set(wire.HeaderStaleness, strconv.FormatInt(f.StalenessMillis, 10))
}
