package tenant

import (
	"cmp"
	"errors"
	"iter"
	"time"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	beat := func(m *Machine) (*license.Heartbeat, *license.Caller) { return &m.heartbeat, &m.heartbeat.Caller }
	back := func(m *Machine) (*license.Return, *license.Caller) { return &m.giveBack, &m.giveBack.Caller }
	handleByKey(license.OpHeartbeat, beat, (*Machine).applyHeartbeat).small = true
	handleByKey(license.OpReturn, back, (*Machine).applyReturn).small = true
	handle(license.OpRelease, (*Machine).applyRelease).small = true
}

const (
	endedMemory  = int64(core.EndedLeaseMemory / time.Millisecond)
	endedBuckets = 25 // 24 hours can span 25 hourly buckets
)

// applyHeartbeat extends a lease by its TTL. A lease lives until it is ended explicitly, so a
// heartbeat still saves an overdue lease if it is applied before the Expire.
func (m *Machine) applyHeartbeat(t *tenant, h *license.Heartbeat) (*license.LeaseResult, error) {
	l, done, err := m.ownLease(t, audit.ActionHeartbeat, &h.Caller, h.LeaseID, core.ScopeCheckout, core.EndNone, nil)
	if done || err != nil {
		return &m.result, err
	}
	if m.catchUp(l.supply) && l.ended { // it was idle, and a ticket has its seats
		return m.applyHeartbeat(t, h)
	}
	if l.extra.job().Parts > 0 && h.BorrowMillis == 0 {
		return m.extendJob(l, h)
	}
	if !m.mayExtend(audit.ActionHeartbeat, l, &h.Caller) {
		return &m.result, nil
	}
	if h.BorrowMillis > 0 {
		m.extendBorrowing(l, h)
		return &m.result, nil
	}
	if !l.borrowed() {
		m.extend(l, h.Idle)
	}
	if m.leads {
		m.result = license.LeaseResult{Lease: m.state.public(l)}
	}
	return &m.result, nil
}

// extend gives a lease that is not borrowed its TTL from now.
func (m *Machine) extend(l *lease, idle bool) {
	m.extendTo(l, m.state.Now+int64(l.ttl))
	m.setIdle(l, idle)
	if l.tracked || l.overage > 0 && l.pool.seating != nil {
		m.meterLease(l, m.state.Now)
	}
}

// mayExtend brings a lease up to date with its pool's licenses. If its grace is over, it sets the refusal and returns false.
func (m *Machine) mayExtend(action string, l *lease, c *license.Caller) bool {
	m.rehome(l)
	m.findPayers(l)
	m.transfer(l)
	m.noteSurplus(l)
	return !m.refusePastGrace(action, l, c)
}

// refusePastGrace refuses a request that would extend a lease or sign its token after its grace, and reports whether it did.
func (m *Machine) refusePastGrace(action string, l *lease, c *license.Caller) bool {
	detail := l.pastGrace(m.state.Now)
	if refused := detail != ""; refused != (l.extra != nil && l.extra.LastMillis != 0) {
		last := int64(0)
		if refused {
			last = m.state.expiry(l)
		}
		m.changeLease(l, func(x *leaseExtra) { x.LastMillis = last })
	}
	if detail != "" {
		m.refuseLease(l.pool.tenant, action, l.key, c, core.LeaseID(l.id), l.supply, l.extra, core.LicenseNotActive, core.LayerNone)
		m.result.Detail = detail
	}
	return detail != ""
}

// applyReturn ends a lease at its holder's request. If the lease was already returned, it
// repeats the reply. The lease of a crashed program ends as if it had expired by now, so that its
// use can be continued.
func (m *Machine) applyReturn(t *tenant, r *license.Return) (*license.LeaseResult, error) {
	repeats := core.EndReturned
	if r.Crashed {
		repeats = core.EndExpired
	}
	l, done, err := m.ownLease(t, audit.ActionReturn, &r.Caller, r.LeaseID, core.ScopeReturn, repeats, r)
	if done || err != nil {
		return &m.result, err
	}
	if r.Crashed && l.borrowed() {
		m.refuseLease(t, audit.ActionReturn, l.key, &r.Caller, r.LeaseID, l.supply, l.extra, core.LeaseBorrowed, core.LayerNone)
		return &m.result, nil
	}
	others, _ := t.others(l.id, l.extra.job())
	for _, other := range others {
		if err := m.giveBackLease(other, r); err != nil {
			return nil, err
		}
	}
	if err := m.giveBackLease(l, r); err != nil {
		return nil, err
	}
	if m.leads || r.Crashed {
		m.result = license.LeaseResult{Lease: m.endedPublic(l, repeats)}
	}
	return &m.result, nil
}

func (m *Machine) giveBackLease(l *lease, r *license.Return) error {
	if r.Crashed {
		return m.expire(l, &r.Caller)
	}
	m.endLease(l, core.EndReturned)
	if l.lingers() {
		m.linger(l, core.Pool{Commit: int64(l.commit), Overage: int64(l.overage) - l.orPlain().Uncounted})
	}
	m.describeLease(audit.ActionReturn, audit.Success, l)
	m.entry.Address, m.entry.LibVersion = r.Caller.Address, r.Caller.LibVersion
	m.recordAudit(l.pool.tenant)
	return nil
}

// ownLease finds a live lease held by the caller's key, or a borrowed one that back may return with any key. If there is none, done is
// true and the reply is in m.result: for a lease that has ended in the way that the request repeats, the first one.
func (m *Machine) ownLease(t *tenant, action string, c *license.Caller, id core.LeaseID, scope core.Scope, repeats core.EndReason, back *license.Return) (l *lease, done bool, err error) {
	k, layer, code := t.keys.Admit(c, scope, m.state.Now, m.store.Format())
	if k == nil {
		m.result = license.LeaseResult{Code: code, Layer: layer}
		return nil, true, nil
	}
	expired := code == core.KeyExpired && scope == core.ScopeReturn && m.state.pooling
	if code != core.OK && !expired {
		m.refuseLease(t, action, k, c, id, nil, nil, code, layer)
		return nil, true, nil
	}
	if !expired {
		m.use(k)
		code = core.LeaseNotFound
	}
	r, found := &m.record, false
	if l = t.leases.get(uint64(id)); l != nil && l.key == k && !expired {
		return l, false, nil
	} else if l != nil {
		l.record(r)
	} else if found, err = m.findEnded(t, uint64(id)); err != nil {
		return nil, true, err
	}
	own := (l != nil || found) && (r.Key == k.Number || back != nil && !expired && r.returnsWithAnyKey(back))
	if own && expired { // a secret can return what it could have taken
		_, _, then := t.keys.Admit(c, scope, r.IssuedMillis, m.store.Format())
		own = then == core.OK
	}
	switch {
	case !own:
		m.refuseLease(t, action, k, c, id, nil, nil, code, layer)
		return nil, true, nil
	case l != nil:
		return l, false, nil
	case r.End == repeats:
		m.result = license.LeaseResult{Lease: t.publicRecord(r)}
	default:
		m.refuseLease(t, action, k, c, id, t.supply(r.License), r.Extra, endCode(r.End), core.LayerNone)
		if r.Extra != nil && r.Extra.Reclaimed {
			m.result.Detail = core.WhyReclaimed.Text()
		}
	}
	return nil, true, m.endIfBroken(t, uint64(id), r.Extra.job())
}

// refuseLease records the refusal of a known key and sets the reply.
func (m *Machine) refuseLease(t *tenant, action string, k *keys.Key, c *license.Caller, id core.LeaseID, lic *supply, x *leaseExtra, code core.Code, layer core.Layer) {
	m.countRefusal(lic, code)
	m.describeCaller(action, code, k, c)
	m.entry.LeaseID = id
	if lic != nil {
		m.entry.LicenseID, m.entry.ProductID = lic.ID, lic.ProductID
	}
	if x != nil && x.Weighed != nil {
		m.entry.ProductID = core.ProductID(x.Weighed.Product)
	}
	m.recordAudit(t)
	m.result = license.LeaseResult{Code: code, Layer: layer, Detail: k.Refusal(code, c, m.state.Now)}
}

// endCode returns the code for a request that names an ended lease.
func endCode(end core.EndReason) core.Code {
	if end == core.EndExpired {
		return core.LeaseExpired
	}
	return core.LeaseReleased
}

// applyRelease ends a lease at the request of the tenant's administrator.
func (m *Machine) applyRelease(t *tenant, r *license.Release) (*license.LeaseResult, error) {
	if l := t.leases.get(uint64(r.LeaseID)); l != nil {
		if l.borrowed() {
			m.result = license.LeaseResult{Code: core.LeaseBorrowed}
			return &m.result, nil
		}
		others, _ := t.others(l.id, l.extra.job())
		for _, one := range append(others, l) {
			if err := m.died(one, core.EndReleased); err != nil { // it may be what a dead program left
				return nil, err
			}
			m.auditRelease(one, r.Actor)
		}
		m.result = license.LeaseResult{Lease: m.endedPublic(l, core.EndReleased)}
		return &m.result, nil
	}
	found, err := m.findEnded(t, uint64(r.LeaseID))
	if err != nil {
		return nil, err
	}
	m.result = license.LeaseResult{Code: core.LeaseNotFound}
	if found {
		m.result = license.LeaseResult{Code: endCode(m.record.End), Lease: t.publicRecord(&m.record)}
		err = m.endIfBroken(t, uint64(r.LeaseID), m.record.Extra.job())
	}
	return &m.result, err
}

// release ends a live lease against its holder's will.
func (m *Machine) release(l *lease, actor string) {
	m.endLease(l, core.EndReleased)
	m.auditRelease(l, actor)
}

func (m *Machine) auditRelease(l *lease, actor string) {
	m.describeLease(audit.ActionRelease, audit.Success, l)
	m.entry.Actor = actor
	m.recordAudit(l.pool.tenant)
}

// giveSeatsUp frees a live lease's seats.
func (m *Machine) giveSeatsUp(l *lease) {
	m.stirSiblings(l)
	m.unseat(l)
	m.vacateSeats(l)
	if l.shares() {
		m.completeOffers(l)
	}
}

// endLease frees a live lease's seats and moves its record to the ended leases.
func (m *Machine) endLease(l *lease, reason core.EndReason) {
	m.giveSeatsUp(l)
	m.ended(l)
	m.closeLease(l, reason)
}

// endedTogether is how many consecutive lease ids share a list of ended leases: leases granted
// in a row tend to end at about the same time.
const endedTogether = 64

// endedKey is the key of the list for a lease that ended in the given hour. With id 0, it is
// the tenant's first key in that hour.
func endedKey(b []byte, hour int64, tenant uint32, id uint64) []byte {
	return layout.Key448(b, layout.PrefixEnded, uint32(hour), tenant, id/endedTogether)
}

// findEnded looks up an ended lease and reads it into m.record. Ended leases are bucketed by
// the hour in which they ended, so that whole hours can be dropped at once; Bloom filters keep
// lookups in the other buckets cheap.
func (m *Machine) findEnded(t *tenant, id uint64) (bool, error) {
	s := m.state
	if id == 0 || id > t.leaseSequence {
		return false, nil
	}
	lists, err := m.store.Lists()
	if err != nil {
		return false, err
	}
	found := false
	hour := s.Now / calendar.Hour
	for back := int64(0); back < endedBuckets && !found && err == nil; back++ {
		m.keyBytes = endedKey(m.keyBytes, hour-back, t.number, id)
		found, err = m.endedAmong(lists, m.keyBytes, id)
	}
	if err = errors.Join(err, lists.Close()); err != nil {
		return false, err
	}
	return found && s.Now-m.record.EndedMillis < endedMemory, nil
}

// endedAmong looks for a lease in the list under key and reads it into m.record.
func (m *Machine) endedAmong(lists *fsm.ListReader, key []byte, id uint64) (bool, error) {
	list, err := lists.Get(key)
	if err != nil {
		return false, err
	}
	for err := range endedLeases(list, &m.record) {
		if err != nil || m.record.ID == id {
			return err == nil, err
		}
	}
	return false, nil
}

// endedLeases decodes the leases of a list into r, one at a time. It stops at the first error.
func endedLeases(list []byte, r *leaseRecord) iter.Seq[error] {
	return func(yield func(error) bool) {
		for len(list) > 0 {
			*r = leaseRecord{} // fields of later formats may be missing
			rest, err := r.UnmarshalMsg(list)
			if !yield(err) || err != nil {
				return
			}
			list = rest
		}
	}
}

// put encodes a record in the scratch buffer and writes it to the store.
func (m *Machine) put(key []byte, r msgp.Marshaler) {
	m.bytes = txn.Append(m.bytes[:0], r, m.store.Format())
	m.store.Set(key, m.bytes)
}

// record fills r from a live lease.
func (l *lease) record(r *leaseRecord) {
	*r = leaseRecord{
		ID: l.id, License: l.supply.number, Key: l.key.Number,
		User: l.user, Hostname: l.hostname, Fingerprint: l.fingerprint, Metadata: l.metadata(),
		CommitSeats: int64(l.commit), OverageSeats: int64(l.overage),
		TTLMillis: int64(l.ttl), IssuedMillis: l.issued, ExpiresMillis: l.expires,
		Intent: l.intent, IntentByClient: l.byClient, BodyHash: l.bodyHash, TakenOver: int64(l.takenOver), Version: l.version(),
	}
	if l.extra != nil && !l.extra.empty() {
		r.Extra = l.extra
	}
}

// encode encodes a record into a buffer. Its last field, the version, is left out if it is empty, as in earlier formats.
func (r *leaseRecord) encode(b []byte, f fsm.Format) []byte {
	b = txn.Append(b[:0], r, f)
	if f < pooledFormat || r.Version != "" {
		return b
	}
	b[2]-- // the low byte of an array16's length
	return b[:len(b)-1]
}

// public returns the public view of a live lease, with its effective expiry.
func (s *state) public(l *lease) license.Lease {
	shown := license.Lease{
		ID: core.LeaseID(l.id), LicenseID: l.supply.ID, VendorID: l.supply.VendorID, ProductID: l.supply.ProductID,
		KeyID: l.key.ID, User: l.user, Hostname: l.hostname, Fingerprint: l.fingerprint,
		Count: l.ownSeats(), OverageCount: int64(l.overage), TTLMillis: int64(l.ttl),
		IssuedMillis: l.issued, ExpiresMillis: s.expiry(l), Version: l.version(),
	}
	if l.extra.show(l.supply, &shown); !l.ended {
		s.warnOfEnd(l, &shown)
	}
	return shown
}

func (m *Machine) endedPublic(l *lease, reason core.EndReason) license.Lease {
	p := m.state.public(l)
	p.ExpiresMillis = l.expires
	p.EndedMillis, p.End = m.state.Now, reason
	return p
}

// publicRecord returns the public view of a lease record.
func (t *tenant) publicRecord(r *leaseRecord) license.Lease {
	lic, k := t.licenseByNumber[r.License-1], t.keys.ByNumber[r.Key-1]
	shown := license.Lease{
		ID: core.LeaseID(r.ID), LicenseID: lic.ID, VendorID: lic.VendorID, ProductID: lic.ProductID,
		KeyID: k.ID, User: r.User, Hostname: r.Hostname, Fingerprint: r.Fingerprint,
		Count: r.CommitSeats + r.OverageSeats, OverageCount: r.OverageSeats, TTLMillis: r.TTLMillis,
		IssuedMillis: r.IssuedMillis, ExpiresMillis: r.ExpiresMillis, EndedMillis: r.EndedMillis, End: r.End, Version: r.Version,
	}
	r.Extra.show(lic, &shown)
	return shown
}

// plainExtra is what a plain lease has beyond a plain one. It is only read.
var plainExtra leaseExtra

// orPlain returns a lease's extras for reading, whether or not it has any.
func (l *lease) orPlain() *leaseExtra { return cmp.Or(l.extra, &plainExtra) }

// asker is small enough to be inlined, so that what is not kept needs no allocation.
func (l *lease) asker() *rules.Requester { return l.describe(new(rules.Requester)) }

func (l *lease) describe(a *rules.Requester) *rules.Requester {
	if *a = (rules.Requester{Key: l.key, Version: l.version(), Sent: l.user, SentHost: l.hostname}); l.extra != nil {
		if a.SentProject = l.extra.Project; l.extra.Weighed != nil {
			a.Products = []string{l.extra.Weighed.Product}
		}
	}
	a.Lower()
	return a
}
