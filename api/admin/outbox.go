package admin

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// outboxCounts is a number of deliveries by channel.
type outboxCounts struct {
	Mails    int64 `json:"mails"`
	Webhooks int64 `json:"webhooks"`
}

// groupOutbox summarizes the outbox of a group.
type groupOutbox struct {
	ID       cluster.GroupID `json:"id"`
	Pending  outboxCounts    `json:"pending"`
	Dead     outboxCounts    `json:"dead"`
	OldestAt *string         `json:"oldest_at"`
	NextMail *nextMail       `json:"next_mail,omitempty"`
}

// nextMail says until when a pending mail waits, and why: others are gathered into it, or it could
// not be delivered before.
type nextMail struct {
	At     *string `json:"at"`
	Reason string  `json:"reason"`
}

// maxDueMails bounds how much of a group's schedule is read. With more mails due, the group is
// busy sending, and when the next one has its turn tells nothing.
const maxDueMails = 1000

// nextMail returns the first mail of a group that is not due yet, or nil.
func (c *Call) nextMail(group cluster.GroupID) (*nextMail, error) {
	due, err := c.server.shard.Due(c.R.Context(), group, &license.ListDue{Lane: license.LaneMail, NowMillis: c.server.shard.Now().UnixMilli(), Limit: maxDueMails})
	if err != nil || due.NextMillis == 0 {
		return nil, err
	}
	next, err := c.server.shard.Due(c.R.Context(), group, &license.ListDue{Lane: license.LaneMail, NowMillis: due.NextMillis, Limit: maxDueMails})
	if err != nil || len(next.Items) == 0 { // it has left meanwhile
		return nil, err
	}
	mail, err := c.server.shard.Delivery(c.R.Context(), group, next.Items[len(next.Items)-1].Sequence)
	switch {
	case shard.IsRefusal(err):
		return nil, nil
	case err != nil:
		return nil, err
	case mail.Outgoing.Attempts > 0:
		return &nextMail{wire.TimeText(mail.Outgoing.NextMillis), "retrying"}, nil
	}
	return &nextMail{wire.TimeText(mail.Outgoing.NextMillis), "gathering"}, nil
}

// outbox handles GET /v1/outbox.
func (c *Call) outbox() error {
	view := struct {
		Groups []groupOutbox `json:"groups"`
	}{Groups: []groupOutbox{}}
	for _, id := range slices.Sorted(maps.Keys(c.server.cfg.Node.Placement())) {
		if id == 0 { // the directory has no outbox
			continue
		}
		state, _, err := shard.ReadGroup(c.R.Context(), c.server.shard, id, license.QueryOutboxState, nil, shard.ReadOptions{
			Linearizable: c.ReadOptions().Linearizable,
		})
		if err != nil {
			return err
		}
		shown := groupOutbox{
			ID: id, Pending: outboxCounts{state.Mails, state.Webhooks}, Dead: outboxCounts{state.DeadMails, state.DeadWebhooks},
			OldestAt: wire.TimeText(state.OldestMillis),
		}
		if state.Mails > 0 {
			if shown.NextMail, err = c.nextMail(id); err != nil {
				return err
			}
		}
		view.Groups = append(view.Groups, shown)
	}
	return c.Reply(http.StatusOK, view)
}

// unsendableMails returns how many mails wait in the groups that this node leads, if it has no way to send them.
func (s *Server) unsendableMails() (waiting int64) {
	if !s.cfg.NoMail {
		return 0
	}
	for id := range s.cfg.Node.Placement() {
		if !s.cfg.Node.Leads(id) {
			continue
		}
		if state, _, err := shard.ReadGroup(context.Background(), s.shard, id, license.QueryOutboxState, nil, shard.ReadOptions{}); err == nil {
			waiting += state.Mails
		}
	}
	return waiting
}

// deadMail is a mail that failed permanently.
type deadMail struct {
	TenantID   core.TenantID `json:"tenant_id"`
	Kind       string        `json:"kind"`
	UserID     string        `json:"user_id"`
	Email      string        `json:"email"`
	Attempts   int64         `json:"attempts"`
	StatusCode *int64        `json:"status_code"`
	Error      string        `json:"error"`
	OccurredAt *string       `json:"occurred_at"`
	FailedAt   *string       `json:"failed_at"`
}

func showDeadMail(o *license.Outgoing) deadMail {
	d := deadMail{
		TenantID: o.TenantID, Kind: o.Kind, Attempts: o.Attempts, Error: o.Error, OccurredAt: wire.TimeText(o.AtMillis), FailedAt: wire.TimeText(o.TriedMillis),
	}
	if o.Status != 0 {
		d.StatusCode = &o.Status
	}
	var about struct {
		UserID string `json:"user_id"`
		Email  string `json:"email"`
	}
	if json.Unmarshal(o.Payload, &about) == nil {
		d.UserID, d.Email = about.UserID, about.Email
	}
	return d
}

// deadMails handles GET /v1/groups/{group}/dead-mails.
func (c *Call) deadMails() error {
	id, err := strconv.ParseUint(c.R.PathValue("group"), 10, 32)
	if _, placed := c.server.cfg.Node.Placement()[cluster.GroupID(id)]; err != nil || id == 0 || !placed {
		return &problem.Problem{Code: core.NotFound, Detail: "no such license group"}
	}
	limit, cursor, err := c.Listed()
	if err != nil {
		return err
	}
	query := &license.ListDeadMails{Limit: limit, Cursor: cursor}
	list, fresh, err := shard.ReadGroup(c.R.Context(), c.server.shard, cluster.GroupID(id), license.QueryDeadMails, query, c.ReadOptions())
	if err != nil {
		return err
	}
	for i := range list.Items {
		c.noteRead(list.Items[i].TenantID, "mails")
	}
	c.Fresh(fresh)
	return c.Reply(http.StatusOK, wire.NewPage(list.Items, list.Next, showDeadMail))
}
