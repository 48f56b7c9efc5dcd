package edge

import (
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const (
	// electionPatience is how long the public /healthz waits for a leader, so that an election
	// does not take every node out of a load balancer at once.
	electionPatience = 500 * time.Millisecond
	electionPoll     = 20 * time.Millisecond
)

// Readiness is the reply to /readyz, and to /healthz on both addresses.
type Readiness struct {
	Status  string   `json:"status"` // "ready" or "not_ready"
	Node    string   `json:"node"`
	Reasons []string `json:"reasons,omitempty"`
	// Warnings do not make the node unready.
	Warnings []string `json:"warnings,omitempty"`
}

// Readiness returns the status and reply: a node is ready if there are no reasons against it.
func (s *Server) Readiness(reasons []string) (int, Readiness) {
	if len(reasons) > 0 {
		return http.StatusServiceUnavailable, Readiness{Status: "not_ready", Node: s.cfg.NodeID, Reasons: reasons}
	}
	return http.StatusOK, Readiness{Status: "ready", Node: s.cfg.NodeID}
}

// serveHealth handles GET /healthz on the public address: 200 if this node can serve
// checkouts, itself or by forwarding them.
func (c *Call) serveHealth() { c.sendHealth(c.server.Unfit()) }

// Unfit returns why this node can't serve checkouts, once waiting for an election is of no more
// use.
func (s *Server) Unfit() (reasons []string) {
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

func (c *Call) sendHealth(reasons []string) {
	status, r := c.server.Readiness(reasons)
	if status != http.StatusOK {
		c.code = core.NoLeader // the code with which a checkout would be refused
	}
	c.Out, _ = json.Marshal(r) // only strings: can't fail
	c.HTTP.Response.Header.Set("Cache-Control", "no-store")
	c.Reply(status)
}

// Unready returns why a rolling restart must wait for this node, or "". A full disk is only a
// warning here: heartbeats and returns go on. So is a pause of all disks: Kubernetes would route
// nothing to the nodes until its next probe after the pause.
func (s *Server) Unready() string {
	if awaited := s.cfg.Node.AwaitedSwitch(); awaited != nil {
		return awaited.String()
	}
	if why := s.notRunning(); why != "" {
		return s.withCause(why)
	}
	if err := s.cfg.Node.CheckRoutes(); err != nil && !errors.Is(err, cluster.ErrStorageFull) && !errors.Is(err, cluster.ErrDisksPaused) {
		return s.withCause(err.Error())
	}
	if err := s.cfg.Node.CheckReplicas(); err != nil {
		return err.Error()
	}
	return ""
}

// withCause adds the last error in reaching another node. That names internal addresses, so it isn't for the public port.
func (s *Server) withCause(why string) string {
	if err := s.cfg.Node.Unreached(); err != nil && !s.stopping.Load() {
		return why + "; " + err.Error()
	}
	return why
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
	if s.stopping.Load() {
		return "the node is stopping"
	}
	// fasthttp counts a pending Accept as a connection and subtracts one here, so the result
	// is negative until it is listening.
	if s.http.GetOpenConnectionsCount() < 0 {
		return "the public port is not open yet"
	}
	return ""
}
