package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/monitor"
)

const (
	// readyTimeout bounds how long /readyz queries other nodes.
	readyTimeout = 2 * time.Second
	// electionPatience is how long the public /healthz waits for a leader, so that an election
	// does not take every node out of a load balancer at once.
	electionPatience = 500 * time.Millisecond
	electionPoll     = 20 * time.Millisecond
)

// health handles GET /healthz on the admin address, which only shows that the process is
// running.
func (c *adminCall) health() error {
	return c.reply(http.StatusOK, readiness{Status: "ok", Node: c.server.cfg.NodeID})
}

// readiness is the reply to /readyz, and to /healthz on both addresses.
type readiness struct {
	Status  string   `json:"status"` // "ready" or "not_ready"
	Node    string   `json:"node"`
	Reasons []string `json:"reasons,omitempty"`
	// Warnings do not make the node unready.
	Warnings []string `json:"warnings,omitempty"`
}

// readiness returns the status and reply: a node is ready if there are no reasons against it.
func (s *Server) readiness(reasons []string) (int, readiness) {
	if len(reasons) > 0 {
		return http.StatusServiceUnavailable, readiness{Status: "not_ready", Node: s.cfg.NodeID, Reasons: reasons}
	}
	return http.StatusOK, readiness{Status: "ready", Node: s.cfg.NodeID}
}

// serveHealth handles GET /healthz on the public address: 200 if this node can serve
// checkouts, itself or by forwarding them.
func (c *call) serveHealth() { c.sendHealth(c.server.unfit()) }

// unfit returns why this node can't serve checkouts, once waiting for an election is of no more
// use.
func (s *Server) unfit() (reasons []string) {
	for patience := time.Now().Add(electionPatience); ; time.Sleep(electionPoll) {
		if why := s.notRunning(); why != "" {
			return []string{why}
		}
		err := s.cfg.Node.CheckRoutes()
		if err == nil {
			return nil
		}
		if time.Now().After(patience) {
			return []string{err.Error()}
		}
	}
}

func (c *call) sendHealth(reasons []string) {
	status, r := c.server.readiness(reasons)
	if status != http.StatusOK {
		c.code = core.NoLeader // the code with which a checkout would be refused
	}
	c.out, _ = json.Marshal(r) // only strings: can't fail
	c.ctx.Response.Header.Set("Cache-Control", "no-store")
	c.reply(status)
}

// ready handles GET /readyz: 200 if this node can serve checkouts and has caught up, else 503 with
// the reasons. Other problems in the cluster are reported as warnings.
func (c *adminCall) ready() error {
	ctx, cancel := context.WithTimeout(c.r.Context(), readyTimeout)
	defer cancel()
	troubles := c.server.Troubles(ctx)
	var reasons []string
	if why := c.server.unready(); why != "" {
		reasons, troubles = append([]string{why}, troubles...), nil
	}
	status, r := c.server.readiness(reasons)
	r.Warnings = append(c.server.warnings(), troubles...)
	return c.reply(status, r)
}

// unready returns why a rolling restart must wait for this node, or "". A full disk is only a
// warning here: heartbeats and returns go on.
func (s *Server) unready() string {
	if why := s.notRunning(); why != "" {
		return why
	}
	if err := s.cfg.Node.CheckRoutes(); err != nil && !errors.Is(err, cluster.ErrStorageFull) {
		return err.Error()
	}
	if err := s.cfg.Node.CheckReplicas(); err != nil {
		return err.Error()
	}
	return ""
}

// notRunning returns why this node is still starting or already stopping, or "".
func (s *Server) notRunning() string {
	select {
	case <-s.cfg.Node.Ready():
	default:
		return "the node has not joined its cluster yet"
	}
	if s.shard.Secrets() == nil {
		return "the cluster's secrets are not open yet"
	}
	if s.events.ended() {
		return "the node is stopping"
	}
	// fasthttp counts a pending Accept as a connection and subtracts one here, so the result
	// is negative until it is listening.
	if s.http.GetOpenConnectionsCount() < 0 {
		return "the public port is not open yet"
	}
	return ""
}

// ended reports whether the node is shutting down.
func (h *hub) ended() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.closed
}

// warnings returns the current limitations of a node, without those of its clock, which are among
// the Troubles.
func (s *Server) warnings() (all []string) {
	for _, trouble := range s.ownTroubles() {
		if trouble.What != monitor.Clock {
			all = append(all, trouble.Text)
		}
	}
	return all
}

// diskWarning says that there is no room for writes. The node still answers reads, and forwards
// writes to other leaders.
func (s *Server) diskWarning() []string {
	free, reserve, low := s.cfg.Node.Space()
	if !low {
		return nil
	}
	return []string{fmt.Sprintf("storage_full: the data folder has %d bytes free, and --min-free-disk is %d: new writes to the groups that this node leads are refused", free, reserve)}
}

// Troubles returns which groups can't be written to from this node, and why, as far as it can
// tell.
func (s *Server) Troubles(ctx context.Context) (troubles []string) {
	states := make(map[string]string)
	for _, m := range s.cfg.Node.Members() {
		states[m.ID] = m.State
	}
	silent := s.cfg.Node.Placement() // groups that no node reported
	for _, g := range s.cfg.Node.Groups(ctx) {
		delete(silent, g.ID)
		name := groupKind(g.ID) + " group " + strconv.FormatUint(uint64(g.ID), 10)
		for _, r := range g.Replicas {
			if r.Halt != nil {
				troubles = append(troubles, name+" has halted on "+r.Node+": "+r.Halt.Reason)
			}
		}
		switch {
		case g.Leader == "":
			troubles = append(troubles, name+" has no leader: "+whyLeaderless(g.Replicas, states))
		case s.cfg.Node.LeaderOf(g.ID) == "":
			troubles = append(troubles, name+" is led by "+g.Leader+", which this node does not reach as its leader")
		}
	}
	for id, nodes := range silent {
		replicas := make([]cluster.ReplicaStatus, len(nodes))
		for i, node := range nodes {
			replicas[i] = cluster.ReplicaStatus{Node: node, Role: roleUnknown}
		}
		troubles = append(troubles, fmt.Sprintf("license group %d has no leader: %s", id, whyLeaderless(replicas, states)))
	}
	slices.Sort(troubles)
	return append(troubles, s.clockWarning()...)
}

// roleUnknown is the role of a replica that does not answer.
const roleUnknown = "unknown"

// whyLeaderless describes how many replicas of a group answer, and what is known about the
// nodes of the others.
func whyLeaderless(replicas []cluster.ReplicaStatus, states map[string]string) string {
	var absent []string
	for _, r := range replicas {
		if r.Role != roleUnknown {
			continue
		}
		if r.Halt != nil {
			absent = append(absent, r.Node+" has halted")
			continue
		}
		switch states[r.Node] {
		case "alive":
			absent = append(absent, r.Node+" runs, but its replica does not answer (it is still starting, or: an empty data folder, a certificate, the network; see its log)")
		case "left":
			absent = append(absent, r.Node+" was stopped")
		case "":
			absent = append(absent, r.Node+" has not been seen since this node started")
		default:
			absent = append(absent, r.Node+" is "+states[r.Node])
		}
	}
	needed, there := len(replicas)/2+1, len(replicas)-len(absent)
	if there >= needed {
		return fmt.Sprintf("%d of %d replicas answer, and none leads yet (where that lasts, compare their clocks)", there, len(replicas))
	}
	return fmt.Sprintf("it has %d of %d replicas and needs %d; %s", there, len(replicas), needed, strings.Join(absent, "; "))
}
