package tenants

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/telemetry/panics"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// measure registers the metrics of event streams.
func (h *hub) measure(registry prometheus.Registerer) {
	registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "cloudlicenses_event_streams",
		Help: "Streams of events that are open.",
	}, h.streams), prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "cloudlicenses_event_streams_slow_total",
		Help: "Streams of events that were ended because their client did not keep up.",
	}, h.tooSlow))
}

// Event streams are fed from a tenant's audit log, which has the same order and numbers on
// every replica. A node polls its own replica for new records, once for all streams of a
// tenant, and only while there are any. Checkouts thus do no work for streams, and a client
// can resume on any node after the last record it has seen.

// position is a position in a tenant's audit log.
type position struct {
	millis   int64
	sequence uint64
}

func (p position) String() string {
	return strconv.FormatInt(p.millis, 10) + "-" + strconv.FormatUint(p.sequence, 10)
}

// chunk holds the events found by one poll, encoded once for all streams.
type chunk struct {
	to     uint64 // sequence number of the last record
	bytes  []byte
	starts []start // the events that have an id
	pools  int     // offset in bytes of the events without an id
	// withheld is the chunk for those who may not read the audit log; nil: it is the same.
	withheld *chunk
}

// shownTo returns the chunk for somebody who may read the audit log, or not.
func (c *chunk) shownTo(audits bool) *chunk {
	if audits || c.withheld == nil {
		return c
	}
	return c.withheld
}

type start struct {
	sequence uint64
	at       int // offset in bytes
}

// after returns the part of a chunk that follows a record. A chunk without records is sent whole.
func (c *chunk) after(sequence uint64) []byte {
	if c.to == 0 {
		return c.bytes
	}
	if sequence >= c.to {
		return nil
	}
	for _, s := range c.starts {
		if s.sequence > sequence {
			return c.bytes[s.at:]
		}
	}
	return c.bytes[c.pools:]
}

// watcher is one stream's subscription to a feed.
type watcher struct {
	chunks chan *chunk   // closed only by the feed, if the stream is too slow
	ended  chan struct{} // closed when the node shuts down
	// interrupted is whether no checkouts were possible when the stream joined.
	interrupted bool
}

// feed polls for a tenant's new events on behalf of all its streams.
type feed struct {
	tenant core.TenantID
	at     position // guarded by hub.mu
	all    map[*watcher]struct{}
	cancel context.CancelFunc
	// interrupted is whether the streams have been told that no checkouts are possible; guarded
	// by hub.mu.
	interrupted bool
}

// outage is the time for which a group is known to have had no leader.
type outage struct{ since, seen time.Time }

// hub holds the feeds of a node.
type hub struct {
	logger *slog.Logger
	tail   func(ctx context.Context, tenant core.TenantID, after position, limit int64) (*license.Tail, error)
	// group returns a tenant's group, and whether it has a leader.
	group func(tenant core.TenantID) (id cluster.GroupID, led bool)

	mu    sync.Mutex
	feeds map[core.TenantID]*feed
	// outages outlive their feeds, so that a page that is loaded again knows at once.
	outages map[cluster.GroupID]outage
	open    int
	slow    int64 // streams ended because they could not keep up
	closed  bool
}

func newHub(s *Service) *hub {
	group := func(tenant core.TenantID) (cluster.GroupID, bool) {
		id := s.cfg.Shard.Group(tenant)
		return id, s.cfg.Node.LeaderOf(id) != ""
	}
	return &hub{logger: s.cfg.Logger, feeds: make(map[core.TenantID]*feed), outages: make(map[cluster.GroupID]outage), tail: s.tail, group: group}
}

// tail reads the records after a position from a replica. With limit 0 it only returns the
// current end of the log.
func (s *Service) tail(ctx context.Context, tenant core.TenantID, after position, limit int64) (*license.Tail, error) {
	tail, _, err := shard.Read(ctx, s.cfg.Shard, tenant, license.QueryTail, &license.TailAudit{
		AfterMillis: after.millis, After: after.sequence, Limit: limit,
	}, shard.ReadOptions{})
	return tail, err
}

// join adds a stream to a tenant's feed, and returns the position from which it will receive
// events.
func (h *hub) join(ctx context.Context, tenant core.TenantID) (*watcher, position, core.Code, error) {
	head, err := h.tail(ctx, tenant, position{}, 0)
	if err != nil {
		return nil, position{}, "", err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	f := h.feeds[tenant]
	switch {
	case h.closed || h.open >= core.MaxEventStreams:
		return nil, position{}, core.Overloaded, nil
	case f != nil && len(f.all) >= core.MaxTenantStreams:
		return nil, position{}, core.RateLimited, nil
	case f == nil:
		looking, cancel := context.WithCancel(context.Background())
		f = &feed{tenant: tenant, at: position{head.HeadMillis, head.Head}, all: make(map[*watcher]struct{}), cancel: cancel}
		f.interrupted = h.interrupted(tenant, time.Now())
		h.feeds[tenant] = f
		go panics.Restart(looking, h.logger, "event feed", func(ctx context.Context) { h.look(ctx, f) })
	}
	w := &watcher{chunks: make(chan *chunk, 8), ended: make(chan struct{}), interrupted: f.interrupted}
	f.all[w] = struct{}{}
	h.open++
	return w, f.at, core.OK, nil
}

// leave removes a stream from its feed. The feed ends with its last stream.
func (h *hub) leave(tenant core.TenantID, w *watcher) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.drop(h.feeds[tenant], w)
}

// drop is like leave, but must be called with mu held.
func (h *hub) drop(f *feed, w *watcher) {
	if f == nil {
		return
	}
	if _, there := f.all[w]; !there {
		return
	}
	delete(f.all, w)
	h.open--
	if len(f.all) == 0 {
		f.cancel()
		delete(h.feeds, f.tenant)
	}
}

// close ends all streams, so that clients reconnect to other nodes.
func (h *hub) close() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.closed = true
	for _, f := range h.feeds {
		for w := range f.all {
			close(w.ended)
			h.drop(f, w)
		}
	}
}

// streams returns the number of open streams.
func (h *hub) streams() float64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return float64(h.open)
}

// tooSlow returns how many streams were ended because they could not keep up.
func (h *hub) tooSlow() float64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return float64(h.slow)
}

// look polls for new events and sends them to the feed's streams until ctx ends.
func (h *hub) look(ctx context.Context, f *feed) {
	next := time.NewTimer(core.EventLook)
	defer next.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-next.C:
		}
		h.mu.Lock()
		at, streams := f.at, len(f.all)
		h.mu.Unlock()
		every, most := pace(streams)
		next.Reset(every)
		if c := h.checkLeader(f, time.Now()); c != nil {
			h.tell(ctx, f, c, at, every/2)
		}
		tail, err := h.tail(ctx, f.tenant, at, core.MaxEventsLooked)
		if err != nil || tail.Head <= at.sequence {
			continue // no replica available, or the tenant is moving: retry
		}
		h.tell(ctx, f, encodeTail(tail, at, most), position{tail.HeadMillis, tail.Head}, every/2)
	}
}

// leaderPatience is how long a group may be without a leader before its tenants' streams say so:
// during an election checkouts wait, and then succeed.
const leaderPatience = time.Second

// outageMemory is how long an outage that no stream follows still counts as one.
const outageMemory = 30 * time.Second

// interrupted reports whether a tenant's group has been without a leader for too long. It must be called
// with mu held.
func (h *hub) interrupted(tenant core.TenantID, now time.Time) bool {
	id, led := h.group(tenant)
	if led {
		delete(h.outages, id)
		return false
	}
	o, known := h.outages[id]
	if !known || now.Sub(o.seen) > outageMemory {
		o.since = now
	}
	o.seen = now
	h.outages[id] = o
	return now.Sub(o.since) >= leaderPatience
}

// checkLeader returns the event to send if checkouts have become impossible, or possible again.
func (h *hub) checkLeader(f *feed, now time.Time) *chunk {
	h.mu.Lock()
	defer h.mu.Unlock()
	interrupted := h.interrupted(f.tenant, now)
	if interrupted == f.interrupted {
		return nil
	}
	f.interrupted = interrupted
	c := &chunk{}
	if interrupted {
		c.event(eventInterrupted, position{}, struct{}{})
	} else {
		c.event(eventResumed, position{}, struct{}{})
	}
	return c
}

// pace returns how often a feed polls, and how many lease events it sends per poll. With many
// streams, sending costs far more than reading.
func pace(streams int) (every time.Duration, most int) {
	if streams <= core.ManyStreams {
		return core.EventLook, core.MaxEventsAtOnce
	}
	return core.EventLook * 3 / 2, max(5, core.MaxEventsAtOnce*core.ManyStreams/streams)
}

// tellEvery is the pause between groups of streams. If a thousand woke up at once, checkouts
// would have to wait for a processor.
const tellEvery = 2 * time.Millisecond

// tell sends a chunk to all streams of a feed, spread over the given time.
func (h *hub) tell(ctx context.Context, f *feed, c *chunk, to position, within time.Duration) {
	h.mu.Lock()
	f.at = to // streams that join from here on already have it
	all := slices.Collect(maps.Keys(f.all))
	h.mu.Unlock()
	few := len(all)/int(within/tellEvery) + 1
	pause := time.NewTicker(tellEvery)
	defer pause.Stop()
	for some := range slices.Chunk(all, few) {
		h.give(f, some, c)
		if len(all) <= few {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-pause.C:
		}
	}
}

// give sends a chunk to some streams of a feed. Streams whose buffer is full are ended; their
// clients reconnect and resume where they were.
func (h *hub) give(f *feed, some []*watcher, c *chunk) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, w := range some {
		if _, there := f.all[w]; !there {
			continue
		}
		select {
		case w.chunks <- c:
		default:
			h.slow++
			close(w.chunks)
			h.drop(f, w)
		}
	}
}

// These events report whether the tenant's group can grant seats at all.
const (
	eventInterrupted = "checkouts.interrupted"
	eventResumed     = "checkouts.resumed"
)

// leaseEvent is the data of events about leases and refused checkouts.
type leaseEvent struct {
	At           string         `json:"at"`
	LicenseID    core.LicenseID `json:"license_id"`
	ProductID    core.ProductID `json:"product_id"`
	LeaseID      *string        `json:"lease_id"`
	KeyID        core.KeyID     `json:"api_key_id"`
	User         string         `json:"user"`
	Hostname     string         `json:"hostname"`
	Type         string         `json:"type,omitempty"`
	Count        int64          `json:"count"`
	OverageCount int64          `json:"overage_count"`
	Version      string         `json:"version,omitempty"`
	Units        int64          `json:"units,omitempty"`
	Reason       string         `json:"reason,omitempty"` // or the refusal's code
}

// alertEvent is the data of alert.raised.
type alertEvent struct {
	At        string         `json:"at"`
	ID        string         `json:"alert_id"`
	Rule      core.AlertRule `json:"rule"`
	KeyID     core.KeyID     `json:"api_key_id"`
	LicenseID core.LicenseID `json:"license_id"`
	User      string         `json:"user"`
	Hostname  string         `json:"hostname"`
}

// alertRule returns the rule of an alert that an audit record is about, or "".
func alertRule(a *license.Audit) core.AlertRule {
	if rule, ok := strings.CutPrefix(a.Action, "alert."); ok && core.AlertRule(rule).Valid() {
		return core.AlertRule(rule)
	}
	return ""
}

// poolEvent is the data of pool.changed.
type poolEvent struct {
	LicenseID core.LicenseID `json:"license_id"`
	Total     int64          `json:"total_licenses"`
	wire.ShownPool
}

// eventOf returns the name of the event for an audit record, or "" if there is none.
func eventOf(a *license.Audit) (name, reason string) {
	switch {
	case a.Action == "checkout" && a.Result == "success":
		return "lease.granted", ""
	case a.Action == "checkout":
		return "checkout.denied", a.Result
	case a.Result != "success":
		return "", ""
	case a.Action == "return":
		return "lease.returned", "returned"
	case a.Action == "release":
		return "lease.returned", "released"
	case a.Action == "reclaim":
		return "lease.returned", "idle"
	case a.Action == "queue.join":
		return "queue.joined", ""
	case a.Action == "queue.offer":
		return "queue.offered", ""
	case a.Action == "queue.leave":
		return "queue.left", "left"
	case a.Action == "queue.remove":
		return "queue.left", "removed"
	case a.Action == "queue.expire":
		return "queue.left", "expired"
	case a.Action == "expire":
		return "lease.expired", ""
	case alertRule(a) != "":
		return string(core.EventAlertRaised), ""
	}
	return "", ""
}

// encodeTail encodes the result of one poll: the newest lease events, at most most, and the
// changed pools.
func encodeTail(tail *license.Tail, after position, most int) *chunk {
	shown := *tail
	shown.Items, _ = recordsFor(true, tail.Privacy, tail.Items)
	c := encodeRecords(&shown, after, most)
	if items, differ := recordsFor(false, tail.Privacy, shown.Items); differ {
		shown.Items = items
		c.withheld = encodeRecords(&shown, after, most)
	}
	return c
}

func encodeRecords(tail *license.Tail, after position, most int) *chunk {
	c := &chunk{to: tail.Head}
	if tail.Skipped {
		before := position{tail.HeadMillis, tail.Head}
		if len(tail.Items) > 0 {
			before = position{tail.Items[0].AtMillis, tail.Items[0].Sequence - 1}
		}
		c.event("resync", before, struct {
			Skipped uint64 `json:"skipped"`
		}{tail.Head - after.sequence})
	}
	events := make([]*license.Audit, 0, len(tail.Items))
	for i := range tail.Items {
		if name, _ := eventOf(&tail.Items[i]); name != "" {
			events = append(events, &tail.Items[i])
		}
	}
	for _, a := range events[max(0, len(events)-most):] {
		name, reason := eventOf(a)
		if rule := alertRule(a); rule != "" {
			c.event(name, position{a.AtMillis, a.Sequence}, &alertEvent{*wire.TimeText(a.AtMillis), a.Actor, rule, a.KeyID, a.LicenseID, a.User, a.Hostname})
			continue
		}
		data := leaseEvent{
			At: *wire.TimeText(a.AtMillis), LicenseID: a.LicenseID, ProductID: a.ProductID, KeyID: a.KeyID, User: a.User, Hostname: a.Hostname,
			Count: a.Count, OverageCount: a.OverageCount, Version: a.Version, Units: a.Units, Reason: reason,
		}
		if a.LeaseID != 0 {
			id, kind := a.LeaseID.String(), "commit"
			if a.OverageCount > 0 {
				kind = "overage"
			}
			data.LeaseID, data.Type = &id, kind
		}
		c.event(name, position{a.AtMillis, a.Sequence}, &data)
	}
	c.pools = len(c.bytes)
	for i := range tail.Pools {
		s := &tail.Pools[i]
		c.event("pool.changed", position{}, &poolEvent{s.License.ID, s.License.Total, wire.ShowPool(s)})
	}
	return c
}

// event appends one event, without an id if at is zero.
func (c *chunk) event(name string, at position, data any) {
	if at.sequence > 0 {
		c.starts = append(c.starts, start{at.sequence, len(c.bytes)})
		c.bytes = append(append(append(c.bytes, "id: "...), at.String()...), '\n')
	}
	c.bytes = append(append(append(c.bytes, "event: "...), name...), "\ndata: "...)
	c.bytes, _ = wire.AppendJSON(c.bytes, data) // strings and numbers always encode
	c.bytes = append(c.bytes, "\n\n"...)
}
