package tenant

import (
	"encoding/binary"
	"errors"
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	answer(license.QueryEndpoints, (*question).endpoints)
	answer(license.QueryDeliveries, (*question).deliveries)
	answer(license.QueryDue, (*question).due)
	answer(license.QueryDelivery, (*question).delivery)
	answer(license.QueryOutboxState, (*question).outboxState)
	answer(license.QueryDeadMails, (*question).deadMails)
}

// endpoints answers QueryEndpoints.
func (q *question) endpoints(ask *license.ListEndpoints) (*license.EndpointPage, error) {
	page := &license.EndpointPage{}
	code, err := q.read(func(v view) error {
		for _, e := range v.tenant.hooks {
			if ask.ID == "" || ask.ID == e.Endpoint.ID {
				page.Items = append(page.Items, e.Endpoint)
			}
		}
		return nil
	})
	if page.Code = code; code == core.OK && ask.ID != "" && len(page.Items) == 0 {
		page.Code = core.NotFound
	}
	return page, err
}

// deliveries answers QueryDeliveries.
func (q *question) deliveries(ask *license.ListDeliveries) (*license.DeliveryPage, error) {
	before, ok := parseCursor(ask.Cursor)
	if !ok {
		return &license.DeliveryPage{Code: core.InvalidField}, nil
	}
	var scan *fsm.Scan
	there := map[core.EndpointID]bool{}
	code, err := q.read(func(v view) (err error) {
		for _, e := range v.tenant.hooks {
			there[e.Endpoint.ID] = true
		}
		from, number := uint64(0), v.tenant.number
		if before > 0 {
			from = ^before + 1
		}
		scan, err = v.store.Scan(key48(nil, prefixDelivery, number, from), key4(prefixDelivery, number+1))
		return err
	})
	if err != nil || code != core.OK {
		return &license.DeliveryPage{Code: code}, err
	}
	return pageOf(scan, ask.Limit, func(o *license.Outgoing) bool {
		return there[o.EndpointID] && (ask.EndpointID == "" || o.EndpointID == ask.EndpointID) && (ask.Number == 0 || o.Number == ask.Number) &&
			(ask.State == "" || o.State == ask.State) && (ask.Kind == "" || o.Kind == string(ask.Kind))
	})
}

// pageOf reads a page of the records for which wants returns true, and closes the scan.
func pageOf(scan *fsm.Scan, limit int64, wants func(*license.Outgoing) bool) (page *license.DeliveryPage, err error) {
	page = &license.DeliveryPage{}
	for size := pageSize(limit); scan.Next(); {
		var o license.Outgoing
		if err = decode(&o, scan.Value()); err != nil {
			break
		}
		if !wants(&o) {
			continue
		}
		if len(page.Items) == size {
			page.Next = strconv.FormatUint(page.Items[size-1].Sequence, 10)
			break
		}
		page.Items = append(page.Items, o)
	}
	if closeErr := scan.Close(); err == nil {
		err = closeErr
	}
	return page, err
}

func anyRecord(*license.Outgoing) bool { return true }

// scanGroup opens a scan of records that belong to the group.
func (q *question) scanGroup(lo, hi []byte) (*fsm.Scan, error) {
	q.m.mu.RLock()
	defer q.m.mu.RUnlock()
	if q.m.closed {
		return nil, fsm.ErrClosed
	}
	return q.m.store.Scan(lo, hi)
}

// deadMails answers QueryDeadMails. The cursor is the sequence number of the last mail seen.
func (q *question) deadMails(ask *license.ListDeadMails) (*license.DeliveryPage, error) {
	after, ok := parseCursor(ask.Cursor)
	if !ok {
		return &license.DeliveryPage{Code: core.InvalidField}, nil
	}
	scan, err := q.scanGroup([]byte{prefixSchedule, laneDead}, []byte{prefixSchedule, laneDead + 1})
	if err != nil {
		return nil, err
	}
	found := after == 0
	return pageOf(scan, ask.Limit, func(o *license.Outgoing) bool { // at most a thousand
		skip := !found
		found = found || o.Sequence == after
		return !skip
	})
}

var errSchedule = errors.New("a record of the outbox's schedule makes no sense")

// due answers QueryDue. It reads only the schedule, not the deliveries.
func (q *question) due(ask *license.ListDue) (*license.DuePage, error) {
	lo := []byte{prefixSchedule, ask.Lane}
	if len(ask.Cursor) > 0 {
		lo = append(append([]byte(nil), ask.Cursor...), 0)
	}
	if ask.Lane < license.LaneMail || ask.Lane > license.LaneFailing || len(lo) < 2 || lo[0] != prefixSchedule || lo[1] != ask.Lane {
		return &license.DuePage{Code: core.InvalidField}, nil
	}
	scan, err := q.scanGroup(lo, []byte{prefixSchedule, ask.Lane + 1})
	if err != nil {
		return nil, err
	}
	page := &license.DuePage{}
	for size := pageSize(ask.Limit); scan.Next(); {
		key, value := scan.Key(), scan.Value()
		if len(key) != 18 || len(value) != 8 {
			err = fsm.Damaged(q.m.cfg.Dir, errSchedule)
			break
		}
		if at := int64(binary.BigEndian.Uint64(key[2:])); at > ask.NowMillis {
			page.NextMillis = at
			break
		}
		page.Items = append(page.Items, license.DueItem{Sequence: binary.BigEndian.Uint64(key[10:]), Receiver: binary.BigEndian.Uint64(value)})
		if len(page.Items) == size {
			page.Cursor = append([]byte(nil), key...)
			break
		}
	}
	if closeErr := scan.Close(); err == nil {
		err = closeErr
	}
	return page, err
}

// delivery answers QueryDelivery.
func (q *question) delivery(ask *license.GetDelivery) (*license.Delivery, error) {
	m := q.m
	m.mu.RLock()
	defer m.mu.RUnlock()
	if m.closed {
		return nil, fsm.ErrClosed
	}
	o, err := m.outgoing(ask.Sequence)
	if err != nil || o == nil {
		return &license.Delivery{Code: core.NotFound}, err
	}
	if m.state.away[o.TenantID] != nil {
		return &license.Delivery{Code: core.TenantMoving}, nil
	}
	d := &license.Delivery{Outgoing: *o}
	t := m.state.tenants[o.TenantID]
	if d.Gone = t == nil; d.Gone {
		return d, nil
	}
	if o.EndpointID == "" {
		d.Language = t.users.languageOf(o.Payload)
		return d, nil
	}
	e := t.endpoint(o.EndpointID)
	if e == nil {
		d.Gone = true
		return d, nil
	}
	d.URL, d.Disabled, d.Failures, d.Format = e.Endpoint.URL, e.Endpoint.Disabled, e.Endpoint.Failures, e.Endpoint.Format
	if e.ofInvoices() {
		d.URL, d.Bearer = t.vendor.invoice.URL, t.vendor.invoice.Token
		d.Gone = d.URL == "" || d.Bearer == ""
	}
	for _, s := range e.Secrets {
		if s.UntilMillis == 0 || s.UntilMillis > m.state.clock {
			d.Secrets = append(d.Secrets, s.Text)
		}
	}
	return d, nil
}

// outboxState answers QueryOutboxState.
func (q *question) outboxState(*fsm.Nothing) (*license.OutboxState, error) {
	q.m.mu.RLock()
	counts := q.m.state.outbox
	q.m.mu.RUnlock()
	scan, err := q.scanGroup([]byte{prefixOutbox}, []byte{prefixOutbox + 1})
	if err != nil {
		return nil, err
	}
	page, err := pageOf(scan, 1, anyRecord)
	state := &license.OutboxState{Mails: counts.Mails, Webhooks: counts.Webhooks, DeadMails: counts.DeadMails, DeadWebhooks: counts.DeadWebhooks}
	if len(page.Items) > 0 {
		state.OldestMillis = page.Items[0].QueuedMillis
	}
	return state, err
}
