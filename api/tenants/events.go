package tenants

import (
	"bufio"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// eventRoutes returns the route for a tenant's live events.
func (s *Service) eventRoutes() []edge.Route {
	return []edge.Route{{Method: "GET", Path: "/api/v1/events", Name: "events", On: edge.ForUsers, Action: core.ActViewEvents, Handle: s.serveEvents}}
}

// eventRetry is how long a browser waits before it reconnects, in ms.
const eventRetry = 1000

const tooManyStreams = "too many streams of events are open: close some, or ask another node"

// stream is the state of an event stream. It must not refer to the request, which has already
// been released.
type stream struct {
	service *Service
	tenant  core.TenantID
	session [32]byte
	address string
	audits  bool // the user may read the audit log
	watcher *watcher
	joined  position // where the live feed starts
	resumed position // last event that the client has; zero: a new stream
}

// serveEvents handles GET /api/v1/events: Server-Sent Events (WHATWG HTML, 9.2).
func (s *Service) serveEvents(c *edge.Call) {
	resumed, ok := parsePosition(string(c.HTTP.Request.Header.Peek("Last-Event-ID")))
	if !ok {
		c.Refuse(&problem.Problem{Code: core.InvalidField, Detail: "Last-Event-ID is not the id of an event of this stream: leave it out"})
		return
	}
	if !c.MayWait() {
		c.Refuse(&problem.Problem{Code: core.Overloaded, Detail: tooManyStreams})
		return
	}
	w, at, code, err := s.events.join(c.Context(), c.Tenant)
	switch {
	case err != nil:
		c.Changed(shard.Written{}, err)
		return
	case code != core.OK:
		c.Refuse(&problem.Problem{Code: code, Detail: tooManyStreams})
		return
	}
	events := &stream{service: s, tenant: c.Tenant, session: c.Session, address: c.Address(), audits: c.May(core.ActViewAudit), watcher: w, joined: at, resumed: resumed}
	h := &c.HTTP.Response.Header
	h.SetContentType("text/event-stream")
	h.Set("Cache-Control", "no-store")
	h.Set("X-Accel-Buffering", "no") // proxies that buffer replies would delay events
	h.SetBytesV(wire.HeaderRequestID, c.ID.Text[:])
	c.HTTP.SetStatusCode(fasthttp.StatusOK)
	if c.HTTP.IsHead() {
		s.events.leave(events.tenant, w)
		return
	}
	c.StreamBody(events.run)
}

// parsePosition parses an event's id; an empty one yields the zero position.
func parsePosition(id string) (p position, ok bool) {
	if id == "" {
		return p, true
	}
	left, right, _ := strings.Cut(id, "-")
	p.millis, _ = strconv.ParseInt(left, 10, 64)
	p.sequence, _ = strconv.ParseUint(right, 10, 64)
	return p, p.sequence > 0 && p.String() == id // which no other text than two numbers is
}

// run writes the stream until the client, the session or the node is gone.
func (s *stream) run(w *bufio.Writer) {
	defer s.service.events.leave(s.tenant, s.watcher)
	heartbeat := time.NewTicker(core.EventHeartbeat)
	defer heartbeat.Stop()
	if s.begin(w) != nil {
		return
	}
	seen := max(s.joined.sequence, s.resumed.sequence)
	for {
		var err error
		select {
		case <-s.watcher.ended:
			return
		case c, more := <-s.watcher.chunks:
			if !more {
				return // too slow: the client reconnects and resumes
			}
			_, err = w.Write(c.shownTo(s.audits).after(seen))
			seen = max(seen, c.to)
		case <-heartbeat.C:
			if !s.allowed() {
				_, _ = w.WriteString("event: end\ndata: {\"reason\":\"session\"}\n\n")
				_ = w.Flush()
				return
			}
			_, err = w.WriteString(": here\n\n")
		}
		if err != nil || w.Flush() != nil {
			return
		}
	}
}

// begin sends the position at which the stream starts, and what a reconnecting client has
// missed.
func (s *stream) begin(w *bufio.Writer) error {
	if _, err := fmt.Fprintf(w, "retry: %d\n", eventRetry); err != nil {
		return err
	}
	at := s.joined
	if s.resumed.sequence > at.sequence {
		at = s.resumed // this replica is behind the previous one
	}
	if s.resumed.sequence > 0 && s.resumed.sequence < s.joined.sequence {
		ctx, cancel := context.WithTimeout(s.service.ctx, core.RequestTimeout)
		defer cancel()
		tail, err := s.service.tail(ctx, s.tenant, s.resumed, core.MaxEventsLooked)
		if err != nil {
			return fmt.Errorf("read what was missed: %w", err)
		}
		for i := range tail.Items { // the feed sends the rest
			if tail.Items[i].Sequence > s.joined.sequence {
				tail.Items = tail.Items[:i]
				break
			}
		}
		if tail.Skipped || len(tail.Items) > core.MaxEventsAtOnce {
			tail.Skipped, tail.Head, tail.HeadMillis = true, s.joined.sequence, s.joined.millis
		}
		if _, err := w.Write(encodeTail(tail, s.resumed, core.MaxEventsAtOnce).shownTo(s.audits).bytes); err != nil {
			return err
		}
	}
	if at.sequence > 0 {
		if _, err := fmt.Fprintf(w, "id: %s\n", at); err != nil {
			return err
		}
	}
	var now chunk
	now.event("ready", position{}, struct{}{})
	if s.watcher.interrupted {
		now.event(eventInterrupted, position{}, struct{}{})
	}
	if _, err := w.Write(now.bytes); err != nil {
		return err
	}
	return w.Flush()
}

// allowed asks whether the session still lives, and may still look. Where nobody
// can tell, it may. An open stream is no use of the session: nobody may be there.
func (s *stream) allowed() bool {
	ctx, cancel := context.WithTimeout(s.service.ctx, core.RequestTimeout)
	defer cancel()
	facts, err := accounts.LookSession(ctx, s.service.cfg.Shard, s.tenant, s.session)
	if err != nil {
		return !shard.IsRefusal(err)
	}
	s.audits = facts.May(core.ActViewAudit)
	return facts.May(core.ActViewEvents) && facts.Admits(s.address)
}
