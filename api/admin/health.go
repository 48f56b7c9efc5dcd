package admin

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/monitor"
)

// readyTimeout bounds how long /readyz queries other nodes.
const readyTimeout = 2 * time.Second

// health handles GET /healthz on the admin address, which only shows that the process is
// running.
func (c *Call) health() error {
	return c.Reply(http.StatusOK, edge.Readiness{Status: "ok", Node: c.server.cfg.NodeID})
}

// ready handles GET /readyz: 200 if this node can serve checkouts and has caught up, else 503 with
// the reasons. Other problems in the cluster are reported as warnings.
func (c *Call) ready() error {
	ctx, cancel := context.WithTimeout(c.R.Context(), readyTimeout)
	defer cancel()
	troubles := c.server.Troubles(ctx)
	var reasons []string
	if why := c.server.edge.Unready(); why != "" {
		reasons, troubles = append([]string{why}, troubles...), nil
	}
	status, r := c.server.edge.Readiness(reasons)
	r.Warnings = append(c.server.warnings(), troubles...)
	return c.Reply(status, r)
}

// notReady is the first reason of /readyz, or "", in time for another node's question. While a node is out of reach,
// finding it out can take a second, so observe does that beforehand.
func (s *Server) notReady() string {
	if why := s.unready.Load(); why != nil {
		return *why
	}
	return s.edge.Unready()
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

// speedWarning says that the disk is slow, or doesn't answer.
func (s *Server) speedWarning() []string {
	disk := s.cfg.Node.Fitness().Disk()
	took := disk.Write.Round(time.Millisecond)
	switch {
	case disk.Overdue:
		return []string{fmt.Sprintf("this node's disk is slow or stuck: a write has been waiting for %s, and so do checkouts in the groups that it leads", took)}
	case disk.Slow:
		return []string{fmt.Sprintf("this node's disk is slow (%s a write), so it leads only if no faster node can: check the volume's limits and health", took)}
	}
	return nil
}

// damageWarnings names a damaged file of each replica that has one.
func (s *Server) damageWarnings() (all []string) {
	damage := s.cfg.Node.Damage().All()
	for _, id := range slices.Sorted(maps.Keys(damage)) {
		all = append(all, fmt.Sprintf("group %d: %s", id, damage[id]))
	}
	return all
}

// spaceWarnings says what background work waits for disk space.
func (s *Server) spaceWarnings() (all []string) {
	for _, w := range s.cfg.Node.Disk().Waits() {
		text := w.String()
		if w.What == cluster.WorkInstall && s.cfg.Node.Applied(w.Group) > 0 {
			text += fmt.Sprintf("; 'cluster rebuild %s --group %d' deletes its old state first", w.Node, w.Group)
		}
		all = append(all, text)
	}
	return all
}

// Troubles returns which groups can't be written to from this node, and why, as far as it can
// tell.
func (s *Server) Troubles(ctx context.Context) (troubles []string) {
	states := make(map[string]string)
	for _, m := range s.cfg.Node.Members() {
		states[m.ID] = m.State
	}
	switches := s.cfg.Node.AwaitedSwitch() != nil
	for _, g := range s.cfg.Node.Groups(ctx) {
		name := groupKind(g.ID) + " group " + strconv.FormatUint(uint64(g.ID), 10)
		for _, r := range g.Replicas {
			if r.Halt != nil {
				troubles = append(troubles, name+" has halted on "+r.Node+": "+r.Halt.Reason)
			}
		}
		switch {
		case switches && g.ID != 0: // it gets its leader after the switch
		case g.Leader == "":
			troubles = append(troubles, name+" has no leader: "+whyLeaderless(g.Replicas, states))
		case s.cfg.Node.LeaderOf(g.ID) == "":
			troubles = append(troubles, name+" is led by "+g.Leader+", which this node does not reach as its leader")
		}
	}
	slices.Sort(troubles)
	return slices.Concat(troubles, s.clockWarning(), s.cfg.Node.Strangers())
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
