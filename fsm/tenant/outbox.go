package tenant

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handleGroup(license.OpOutboxTried, (*Machine).applyOutboxTried).small = true
	handle(license.OpReplay, (*Machine).applyReplay)
}

// laneDead is the schedule's lane of mails that failed permanently, by the time when they did.
const laneDead uint8 = 4

func scheduleKey(lane uint8, millis int64, sequence uint64) []byte {
	b := binary.BigEndian.AppendUint64([]byte{prefixSchedule, lane}, uint64(max(0, millis)))
	return binary.BigEndian.AppendUint64(b, sequence)
}

func deliveryKey(t *tenant, sequence uint64) []byte {
	return key48(nil, prefixDelivery, t.number, ^sequence)
}

// laneOf returns the lane for a delivery that becomes pending. e is nil for a mail.
func laneOf(e *endpoint) uint8 {
	switch {
	case e == nil:
		return license.LaneMail
	case e.Endpoint.Failures > 0:
		return license.LaneFailing
	}
	return license.LaneWebhook
}

// pending adds 1 to or subtracts 1 from the count of pending deliveries.
func (s *state) pending(o *license.Outgoing, by int64) {
	if o.EndpointID == "" {
		s.outbox.Mails += by
	} else {
		s.outbox.Webhooks += by
	}
}

// send adds a mail to the outbox.
func (m *Machine) send(t *tenant, kind string, payload []byte) {
	m.enqueue(t, nil, &license.Outgoing{TenantID: t.name, Kind: kind, AtMillis: m.state.clock, Payload: payload})
}

// emit adds an event to the outbox, as one delivery for each endpoint that subscribes to its
// kind.
func (m *Machine) emit(t *tenant, kind core.EventKind, data any) {
	m.emitLater(t, kind, data, 0)
}

// emitLater is like emit, but endpoints that tell people wait until a time in Unix ms.
func (m *Machine) emitLater(t *tenant, kind core.EventKind, data any, peopleMillis int64) {
	var payload []byte
	for _, e := range t.hooks {
		if !e.wants(kind) {
			continue
		}
		if e.Pending >= core.MaxPendingDeliveries {
			e.Endpoint.Disabled = core.DisabledOverflow
			m.storeEndpoint(t, e)
			continue
		}
		if payload == nil {
			payload = mustJSON(data)
		}
		e.Deliveries++
		o := &license.Outgoing{
			TenantID: t.name, Kind: string(kind), AtMillis: m.state.clock, Payload: payload,
			EndpointID: e.Endpoint.ID, Number: e.Deliveries,
		}
		if e.Endpoint.Format != core.FormatStandard {
			o.NextMillis = peopleMillis
		}
		m.enqueue(t, e, o)
	}
}

// mustJSON encodes values that always encode: strings, numbers and lists of them.
func mustJSON(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic("encode a record of the outbox: " + err.Error())
	}
	return b
}

// enqueue makes a delivery pending, with a new sequence number. It is due immediately, unless
// NextMillis is later.
func (m *Machine) enqueue(t *tenant, e *endpoint, o *license.Outgoing) {
	s := m.state
	s.outboxSequence++
	o.Sequence, o.QueuedMillis, o.NextMillis, o.State = s.outboxSequence, s.clock, max(o.NextMillis, s.clock), core.DeliveryPending
	s.pending(o, 1)
	if e != nil {
		e.Pending++
		m.storeEndpoint(t, e)
	}
	m.schedule(t, e, o)
}

// schedule writes a pending delivery and its place in the schedule.
func (m *Machine) schedule(t *tenant, e *endpoint, o *license.Outgoing) {
	o.Lane = laneOf(e)
	m.put(key8(prefixOutbox, o.Sequence), o)
	var receiver uint64
	if e != nil {
		receiver = uint64(t.number)<<32 | uint64(e.number)
		m.put(deliveryKey(t, o.Sequence), o)
	}
	m.store.Set(scheduleKey(o.Lane, o.NextMillis, o.Sequence), binary.BigEndian.AppendUint64(nil, receiver))
	m.outboxHead.Add(1)
}

// OutboxHead returns a number that changes whenever a delivery is scheduled. It has no other
// meaning.
func (m *Machine) OutboxHead() uint64 { return m.outboxHead.Load() }

// outgoing reads a pending delivery, or returns nil if there is none.
func (m *Machine) outgoing(sequence uint64) (*license.Outgoing, error) {
	value, err := m.store.Get(key8(prefixOutbox, sequence))
	if err != nil || value == nil {
		return nil, err
	}
	o := &license.Outgoing{}
	return o, decode(o, value)
}

// unscheduleDelivery removes a delivery from the pending ones.
func (m *Machine) unscheduleDelivery(o *license.Outgoing) {
	m.store.Delete(key8(prefixOutbox, o.Sequence))
	m.store.Delete(scheduleKey(o.Lane, o.NextMillis, o.Sequence))
}

// applyOutboxTried records a delivery attempt. Two leaders may have made the same attempt: the
// first report counts, except that a successful delivery always does.
func (m *Machine) applyOutboxTried(p *license.OutboxTried) (*license.Ack, error) {
	if p.Result < license.TriedDelivered || p.Result > license.TriedDisabled || p.Attempt < 0 || p.Attempt == 0 && p.Result != license.TriedFailed {
		return m.acked(core.InvalidField, core.WhyUnknown.In("result")), nil
	}
	o, err := m.outgoing(p.Sequence)
	if err != nil {
		return nil, fmt.Errorf("outbox: %w", err)
	}
	if o == nil || p.Attempt != 0 && p.Attempt != o.Attempts+1 && p.Result != license.TriedDelivered {
		return m.acked(core.OK, ""), nil
	}
	if m.state.away[o.TenantID] != nil { // it is fenced: the attempt is made again where it goes on
		return m.acked(core.OK, ""), nil
	}
	t := m.state.tenants[o.TenantID]
	var e *endpoint
	if t != nil && o.EndpointID != "" {
		e = t.endpoint(o.EndpointID)
	}
	m.unscheduleDelivery(o)
	if o.Status, o.Error = p.Status, p.Error; p.Attempt > 0 {
		o.Attempts, o.TriedMillis = p.Attempt, m.state.clock
	}
	switch {
	case t == nil, o.EndpointID != "" && e == nil: // no recipient is left
		m.state.pending(o, -1)
		if t != nil {
			m.store.Delete(deliveryKey(t, o.Sequence))
		}
	case p.Result == license.TriedRetry:
		o.NextMillis = max(p.NextMillis, m.state.clock)
		if e != nil {
			e.Endpoint.Failures++
			m.storeEndpoint(t, e)
		}
		m.schedule(t, e, o)
	case e == nil:
		err = m.settleMail(o, p.Result)
	default:
		err = m.settleWebhook(t, e, o, p.Result)
	}
	if err == nil && e != nil && e.ofInvoices() {
		err = m.invoiceTried(t, o)
	}
	return m.acked(core.OK, ""), err
}

// settleMail completes a mail. If it failed, it is remembered without its contents, which may
// have included a token.
func (m *Machine) settleMail(o *license.Outgoing, result uint8) error {
	s := m.state
	s.pending(o, -1)
	if result == license.TriedDelivered {
		return nil
	}
	var about struct {
		UserID core.UserID `json:"user_id,omitempty"`
		Email  string      `json:"email,omitempty"`
	}
	if err := json.Unmarshal(o.Payload, &about); err != nil {
		about.UserID = "" // not one of ours: nothing to remember
	}
	o.Payload, o.State, o.NextMillis = mustJSON(about), core.DeliveryFailed, 0
	m.put(scheduleKey(laneDead, s.clock, o.Sequence), o)
	if s.outbox.DeadMails++; s.outbox.DeadMails <= core.MaxDeadMails {
		return nil
	}
	scan, err := m.store.Scan([]byte{prefixSchedule, laneDead}, []byte{prefixSchedule, laneDead + 1})
	if err != nil {
		return err
	}
	if scan.Next() {
		m.store.Delete(slices.Clone(scan.Key()))
		s.outbox.DeadMails--
	}
	return scan.Close()
}

// settleWebhook completes a webhook delivery and keeps it in the endpoint's log.
func (m *Machine) settleWebhook(t *tenant, e *endpoint, o *license.Outgoing, result uint8) error {
	s := m.state
	s.pending(o, -1)
	e.Pending--
	o.NextMillis, o.State = 0, core.DeliveryFailed
	if result == license.TriedDelivered {
		o.State, e.Endpoint.Failures = core.DeliveryDelivered, 0
	} else {
		e.Endpoint.Failures++
		s.outbox.DeadWebhooks++
	}
	if result == license.TriedDisabled {
		e.Endpoint.Disabled = core.DisabledGone
	}
	m.put(deliveryKey(t, o.Sequence), o)
	at, _ := slices.BinarySearch(e.Settled, o.Sequence)
	e.Settled = slices.Insert(e.Settled, at, o.Sequence)
	for len(e.Settled) > core.DeliveryLog {
		if err := m.forgetOldest(t, e); err != nil {
			return err
		}
	}
	m.storeEndpoint(t, e)
	return nil
}

// forgetOldest removes the oldest delivery from an endpoint's log. The caller stores the
// endpoint.
func (m *Machine) forgetOldest(t *tenant, e *endpoint) error {
	return m.forgetDelivery(t, e, e.Settled[0])
}

func (m *Machine) forgetDelivery(t *tenant, e *endpoint, sequence uint64) error {
	o, err := m.delivery(t, sequence)
	if err != nil {
		return err
	}
	if o != nil && o.State == core.DeliveryFailed {
		m.state.outbox.DeadWebhooks--
	}
	m.store.Delete(deliveryKey(t, sequence))
	if at, found := slices.BinarySearch(e.Settled, sequence); found {
		e.Settled = slices.Delete(e.Settled, at, at+1)
	}
	return nil
}

// delivery reads a webhook delivery, pending or settled, or returns nil if there is none.
func (m *Machine) delivery(t *tenant, sequence uint64) (*license.Outgoing, error) {
	value, err := m.store.Get(deliveryKey(t, sequence))
	if err != nil || value == nil {
		return nil, err
	}
	o := &license.Outgoing{}
	return o, decode(o, value)
}

// applyReplay makes a settled delivery pending again, with a fresh retry schedule, or makes a
// pending one due immediately.
func (m *Machine) applyReplay(t *tenant, p *license.Replay) (*license.EndpointResult, error) {
	e, actor, refusal := m.managed(t, &p.By, p.EndpointID)
	if refusal != nil {
		return refusal, nil
	}
	o, err := m.delivery(t, p.Sequence)
	switch {
	case err != nil:
		return nil, fmt.Errorf("outbox: %w", err)
	case o == nil || o.EndpointID != p.EndpointID:
		return refusedEndpoint(core.NotFound, core.WhyDeliveryMissing.Text()), nil
	case e.Endpoint.Disabled != "":
		return refusedEndpoint(core.InvalidField, core.WhyEndpointDisabled.Text()), nil
	}
	m.auditEndpoint(t, actionHookReplay, actor, &p.By, p.EndpointID)
	if o.State == core.DeliveryPending {
		m.unscheduleDelivery(o)
		o.NextMillis = m.state.clock
		m.schedule(t, e, o)
		return e.result(), nil
	}
	if err := m.forgetDelivery(t, e, o.Sequence); err != nil {
		return nil, fmt.Errorf("outbox: %w", err)
	}
	o.Attempts, o.TriedMillis, o.Status, o.Error = 0, 0, 0, ""
	m.enqueue(t, e, o)
	return e.result(), nil
}
