package tenant

import (
	"encoding/binary"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// intentKey identifies a request.
type intentKey [16]byte

// intents maps requests to the leases they were granted, so that a repeated request gets its
// original reply. Intents have no records of their own on disk: they are part of the records
// of their leases, live or ended.
type intents struct {
	server requestIDs
	// leases has those that clients have supplied. client holds those to be forgotten, in
	// order of time. An intent is queued once its lease has ended.
	leases clientIntents
	client container.Queue[forgetting]
}

type forgetting struct {
	at     int64 // Unix ms, when the intent is forgotten
	slot   intentSlot
	tenant uint32
	lease  uint64
}

// intentSlot locates an intent.
type intentSlot struct {
	key    intentKey
	moment uint16
}

// intentMoments slots of 128 ms cover slightly more than the time for which server-generated
// intents are remembered.
const intentMoments = 512

// slotOf returns where an intent of this key is stored. A server-generated intent is a version 7
// UUID, which begins with 48 bits of Unix ms (RFC 9562).
func slotOf(k *keys.Key, intent intentKey) intentSlot {
	return intentSlot{scopedIntent(k, intent), binary.BigEndian.Uint16(intent[4:]) >> 7}
}

// lease returns the lease granted to the intent in a slot.
func (i *intents) lease(s intentSlot, now int64) (uint64, bool) {
	if id := i.leases.get(s.key); id != 0 {
		return id, true
	}
	return i.server.lease(s, now)
}

const (
	serverMemory = int64(core.RequestIDMemory / time.Millisecond)
	clientMemory = int64(core.IdempotencyAfterEnd / time.Millisecond)
)

// scopedIntent mixes the API key into the intent. The key's first hash is a secret HMAC that
// rotation doesn't change, so nobody can target another key's intents. A match is also checked
// against the lease.
func scopedIntent(k *keys.Key, intent intentKey) intentKey {
	for i := range intent {
		intent[i] ^= k.Origin[i]
	}
	binary.BigEndian.PutUint32(intent[0:], binary.BigEndian.Uint32(intent[0:])^k.TenantNumber())
	binary.BigEndian.PutUint32(intent[4:], binary.BigEndian.Uint32(intent[4:])^k.Number)
	return intent
}

// granted records the intent of a new lease.
func (i *intents) granted(l *lease) {
	if slot := slotOf(l.key, l.intent); l.byClient {
		i.leases.set(slot.key, l.id)
	} else {
		i.server.add(forgetting{l.issued + serverMemory, slot, l.key.TenantNumber(), l.id})
	}
}

// ended starts the remaining 15 minutes of a client-supplied intent.
func (i *intents) ended(l *lease, now int64) {
	if l.byClient {
		i.client.Push(forgetting{now + clientMemory, slotOf(l.key, l.intent), l.key.TenantNumber(), l.id})
	}
}

// forget drops intents that are too old at the machine's clock.
func (i *intents) forget(now int64) {
	i.server.forget(now)
	for f, ok := i.client.Front(); ok && f.at <= now; f, ok = i.client.Front() {
		i.leases.drop(f.slot.key, f.lease)
		i.client.Pop()
	}
}

// forgetTenant drops all intents of a tenant's keys.
func (i *intents) forgetTenant(t *tenant) {
	for id := range i.server.all(0) {
		if id.tenant == t.number {
			id.tenant = 0
		}
	}
	for f := range i.client.All() {
		if f.tenant == t.number {
			i.leases.drop(f.slot.key, f.lease)
		}
	}
	for _, slot := range t.leases.order {
		if l := slot.lease; l != nil {
			i.leases.drop(scopedIntent(l.key, l.intent), l.id)
		}
	}
}

// storedIntent is the intent in a lease's record.
type storedIntent struct {
	intent   intentKey
	lease    uint64
	until    int64 // Unix ms, when it is forgotten; never: not before its lease has ended
	key      uint32
	byClient bool
}

func (r *leaseRecord) storedIntent() storedIntent {
	i := storedIntent{intent: r.Intent, lease: r.ID, until: calendar.Never, key: r.Key, byClient: r.IntentByClient}
	switch {
	case !r.IntentByClient:
		i.until = r.IssuedMillis + serverMemory
	case r.End != core.EndNone:
		i.until = r.EndedMillis + clientMemory
	}
	return i
}

// replay answers a repeated intent with its original reply, or refuses an intent reused with a
// different body. It reports whether m.result holds the reply.
func (m *Machine) replay(req request) (bool, error) {
	t, k, c := req.tenant, req.key, req.Checkout
	id, ok := m.state.intents.lease(slotOf(k, c.Intent), m.state.clock)
	if !ok || plant.On(plant.NoDedup) {
		return false, nil
	}
	l, found, err := m.findLease(t, id)
	if err != nil || !found {
		return false, err
	}
	r := &m.record
	if r.Key != k.Number || r.Intent != c.Intent || r.Extra.job().Part > 0 {
		return false, nil
	}
	if r.IntentByClient && r.BodyHash != c.BodyHash {
		lic := t.licenseByNumber[r.License-1]
		m.refuseCheckout(req, lic, core.IdempotencyKeyReused, core.LayerNone, "")
		return true, nil
	}
	job := r.Extra.job()
	if job.Parts > 0 {
		if err = m.endIfBroken(t, id, job); err == nil {
			l, _, err = m.findLease(t, id)
		}
	}
	if err != nil || l != nil && m.refusePastGrace(audit.ActionCheckout, l, &c.Caller) {
		return true, err
	}
	if m.result = (license.LeaseResult{Replayed: true, Lease: m.asGranted(t, l)}); job.Parts > 0 {
		err = m.replayJob(t, &c.Caller, job.Parts)
	}
	return true, err
}

// findLease reads a lease into m.record, and returns it if it is live.
func (m *Machine) findLease(t *tenant, id uint64) (l *lease, found bool, err error) {
	if l = t.leases.get(id); l != nil {
		l.record(&m.record)
		return l, true, nil
	}
	found, err = m.findEnded(t, id)
	return nil, found, err
}

// asGranted returns the lease in m.record as its checkout's reply had it. l is nil if it has ended.
func (m *Machine) asGranted(t *tenant, l *lease) license.Lease {
	r := &m.record
	if m.store.Format() < 2 {
		r.EndedMillis, r.End = 0, core.EndNone
	}
	if r.Extra == nil || !r.Extra.Borrowed {
		r.ExpiresMillis = firstExpiry(r.IssuedMillis, r.TTLMillis)
	}
	r.CommitSeats, r.OverageSeats = r.CommitSeats-r.TakenOver, r.OverageSeats+r.TakenOver
	shown := t.publicRecord(r)
	if l != nil {
		m.state.warnOfEnd(l, &shown)
	}
	return shown
}
