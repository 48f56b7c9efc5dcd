package tenant

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/intents"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// replay answers a repeated intent with its original reply, or refuses an intent reused with a
// different body. It reports whether m.result holds the reply.
func (m *Machine) replay(req request) (bool, error) {
	t, k, c := req.tenant, req.key, req.Checkout
	id, ok := m.state.intents.Find(k, c.Intent, m.state.Now)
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

func (r *leaseRecord) storedIntent() intents.Stored {
	i := intents.Stored{Intent: r.Intent, Lease: r.ID, Until: calendar.Never, Key: r.Key, ByClient: r.IntentByClient}
	switch {
	case !r.IntentByClient:
		i.Until = r.IssuedMillis + intents.ServerMemory
	case r.End != core.EndNone:
		i.Until = r.EndedMillis + intents.ClientMemory
	}
	return i
}

// refuseEarlierAttempts keeps the earlier tries of a request that gets no seat from getting one later.
func (m *Machine) refuseEarlierAttempts(r request) {
	m.state.staleAttempts.RefuseEarlier(m.store, r.key, r.Checkout, m.state.Now)
}
