package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/monitor"
)

// observeEvery is how often a node looks at the cluster. Elections are often over sooner.
const observeEvery = time.Second

// failedBackupLife is how long a failed backup counts. The next one may have worked at another node.
const failedBackupLife = 24 * time.Hour

// failedBackup is a backup that did not get what it needed from this node.
type failedBackup struct {
	at  time.Time
	why string
}

// ownTrouble is something that is wrong with this node alone.
type ownTrouble struct {
	What  string  `json:"what"`
	Text  string  `json:"text"`
	Since *string `json:"since"`
}

func (s *Server) ownTroubles() []ownTrouble {
	troubles := []ownTrouble{}
	add := func(what string, texts ...string) {
		for _, text := range texts {
			troubles = append(troubles, ownTrouble{What: what, Text: text})
		}
	}
	if s.cfg.Warnings != nil {
		add(monitor.Certificates, s.cfg.Warnings()...)
	}
	add(monitor.Disk, s.diskWarning()...)
	add(monitor.Disk, s.speedWarning()...)
	add(troubleSpace, s.spaceWarnings()...)
	add(troubleDamage, s.damageWarnings()...)
	add(monitor.Clock, s.clockWarning()...)
	if failed := s.backupFailed.Load(); failed != nil && time.Since(failed.at) < failedBackupLife {
		add(monitor.Backups, "a backup failed here at "+failed.at.Format(time.RFC3339)+", and none has worked here since: "+failed.why)
	}
	for _, g := range s.shard.Guests() {
		add(troubleRegion, fmt.Sprintf("data outside its region: this node is in %s and has group %d of %s. Start the nodes of %[3]s; if they are there and this lasts, run 'cluster rebalance'. "+
			"If both names mean the same place and %[1]s has no group yet, run 'cluster rename-region %[3]s %[1]s'",
			s.shard.Region(), g.ID, g.Region))
	}
	return troubles
}

// These subjects of troubles have no history.
const troubleRegion, troubleSpace, troubleDamage = "region", "space", "damage"

// Observe remembers what becomes of the cluster, until ctx ends. It lets other nodes ask this one.
func (s *Server) Observe(ctx context.Context) {
	s.cfg.Node.AnswerWith(s.AnswerNode)
	tick := time.NewTicker(observeEvery)
	defer tick.Stop()
	for {
		s.observe()
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

func (s *Server) observe() {
	node, states := s.cfg.Node, map[cluster.Subject]string{}
	for _, m := range node.Members() {
		states[cluster.Subject{What: monitor.Node, Of: m.ID}] = m.State
	}
	groups := node.Placement()
	if len(groups) > 0 {
		states[cluster.Subject{What: monitor.Leader, Of: "0"}] = node.LeaderOf(0)
	}
	for group := range groups {
		states[cluster.Subject{What: monitor.Leader, Of: strconv.FormatUint(uint64(group), 10)}] = node.LeaderOf(group)
	}
	for _, what := range []string{monitor.Disk, monitor.Clock, monitor.Certificates, monitor.Backups} {
		states[cluster.Subject{What: what, Of: s.cfg.NodeID}] = monitor.Well
	}
	for _, trouble := range s.ownTroubles() {
		if subject := (cluster.Subject{What: trouble.What, Of: s.cfg.NodeID}); states[subject] != "" {
			states[subject] = monitor.Trouble
		}
	}
	node.Observe(states)
	if node.Unreached() == nil {
		s.unready.Store(nil)
	} else {
		s.unready.Store(new(s.edge.Unready()))
	}
	s.edge.Replies.Meter.Collect(time.Now())
}

// spanView is a span in the reply to GET /v1/history.
type spanView struct {
	cluster.Subject
	State string  `json:"state"`
	From  *string `json:"from"`
	To    *string `json:"to"` // nil: it lasts
}

// past returns nodes and leaders as the node has seen them that is up longest, and what each node knows of
// itself alone: by subject, and the oldest first.
func (s *Server) past(ctx context.Context) (seenBy string, since time.Time, all []cluster.Span) {
	past := s.cfg.Node.Past(ctx)
	for node, spans := range past {
		if len(spans) == 0 {
			continue
		}
		if began := spans[0].From; seenBy == "" || cmp.Or(began.Compare(since), cmp.Compare(node, seenBy)) < 0 {
			seenBy, since = node, began
		}
	}
	for node, spans := range past {
		for _, span := range spans {
			if shared := span.What == monitor.Node || span.What == monitor.Leader; !shared || node == seenBy {
				all = append(all, span)
			}
		}
	}
	slices.SortFunc(all, func(a, b cluster.Span) int {
		return cmp.Or(cmp.Compare(a.What, b.What), cmp.Compare(a.Of, b.Of), a.From.Compare(b.From))
	})
	return seenBy, since, all
}

// endText is wire.TimeText for a time that is zero while it has not come.
func endText(t time.Time) *string {
	if t.IsZero() {
		return nil
	}
	return wire.TimeText(t.UnixMilli())
}

// history handles GET /v1/history.
func (c *Call) history() error {
	seenBy, _, spans := c.server.past(c.R.Context())
	items := make([]spanView, len(spans))
	for i, span := range spans {
		items[i] = spanView{Subject: span.Subject, State: span.State, From: wire.TimeText(span.From.UnixMilli()), To: endText(span.To)}
	}
	return c.Reply(http.StatusOK, struct {
		SeenBy string     `json:"seen_by"`
		Items  []spanView `json:"items"`
	}{seenBy, items})
}

// backedUp remembers whether the last backup got what it needed from this node.
func (s *Server) backedUp(err error) {
	var refused *problem.Problem
	switch {
	case err == nil:
		s.backupFailed.Store(nil)
		s.backedUpMillis.Store(time.Now().UnixMilli())
	case !errors.As(err, &refused) && !errors.Is(err, cluster.ErrNoLeader): // the command waits out an election, or asks another node
		s.backupFailed.Store(&failedBackup{time.Now().UTC(), oneLine(err)})
	}
}
