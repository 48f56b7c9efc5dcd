package seats

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Heartbeat extends a lease by its TTL. A lease lives until it is ended explicitly, so a heartbeat applied before the Expire saves an overdue lease.
func (e *Engine) Heartbeat(t *Tenant, h *license.Heartbeat) (*license.LeaseResult, error) {
	l, done, err := e.ownLease(t, audit.ActionHeartbeat, &h.Caller, h.LeaseID, core.ScopeCheckout, core.EndNone, nil)
	if done || err != nil {
		return &e.result, err
	}
	e.Pools.catchUp(l.license)
	if l.ended { // it was idle, and a ticket has its seats
		return e.Heartbeat(t, h)
	}
	if l.extra.InJob().Parts > 0 && h.BorrowMillis == 0 {
		return e.extendJob(l, h)
	}
	allowed := e.mayExtend(audit.ActionHeartbeat, l, &h.Caller)
	if !allowed {
		return &e.result, nil
	}
	if h.BorrowMillis > 0 {
		e.extendBorrowing(l, h)
		return &e.result, nil
	}
	if !l.Borrowed() {
		e.extend(l, h.Idle)
	}
	if e.Leads {
		e.result = license.LeaseResult{Lease: e.Decider.Public(l)}
	}
	return &e.result, nil
}

// extend renews a lease, which is now known to be alive, and so can transfer to better seats.
func (e *Engine) extend(l *Lease, idle bool) {
	e.Leases.extend(l, idle)
	e.Pools.goHome(l)
	e.Ledger.markHomesAround(l)
	if l.wouldAvoidOverage() {
		e.Pools.avoidOverage(l)
	}
}

// mayExtend brings a lease up to date with its pool's licenses. If its grace is over, it sets the refusal and returns false.
func (e *Engine) mayExtend(action string, l *Lease, c *license.Caller) bool {
	e.Pools.reassign(l)
	e.Pools.demoteOthers(l)
	e.Pools.transferIfLeftBehind(l)
	e.Ledger.noteSurplus(l)
	return !e.refusePastGrace(action, l, c)
}

// refusePastGrace refuses a request that would extend a lease or sign its token after its grace, and reports whether it did.
func (e *Engine) refusePastGrace(action string, l *Lease, c *license.Caller) bool {
	detail := l.pastGrace(e.Now)
	if refused := detail != ""; refused != (l.extra != nil && l.extra.LastMillis != 0) {
		last := int64(0)
		if refused {
			last = e.Decider.expiry(l)
		}
		e.Ledger.changeLease(l, func(x *stored.Extra) { x.LastMillis = last })
	}
	if detail != "" {
		e.refuseLease(l.pool.tenant, action, l.key, c, core.LeaseID(l.id), l.license, l.extra, core.LicenseNotActive, core.LayerNone)
		e.result.Detail = detail
	}
	return detail != ""
}

// Return ends a lease for its holder, or repeats the reply if it was returned. A crashed program's lease ends as expired, so that its use can be continued.
func (e *Engine) Return(t *Tenant, r *license.Return) (*license.LeaseResult, error) {
	repeats := core.EndReturned
	if r.Crashed {
		repeats = core.EndExpired
	}
	l, done, err := e.ownLease(t, audit.ActionReturn, &r.Caller, r.LeaseID, core.ScopeReturn, repeats, r)
	if done || err != nil {
		return &e.result, err
	}
	if r.Crashed && l.Borrowed() {
		e.refuseLease(t, audit.ActionReturn, l.key, &r.Caller, r.LeaseID, l.license, l.extra, core.LeaseBorrowed, core.LayerNone)
		return &e.result, nil
	}
	if err := e.Leases.giveBackJob(l, r); err != nil {
		return nil, err
	}
	if e.Leads || r.Crashed {
		e.result = license.LeaseResult{Lease: e.Decider.endedPublic(l, repeats)}
	}
	return &e.result, nil
}

// ownLease finds a live lease held by the caller's key, or a borrowed one that back may return with any key. If there is none, done is
// true and the reply is in e.result. If the lease has already ended for the reason in repeats, that is the original reply.
func (e *Engine) ownLease(t *Tenant, action string, c *license.Caller, id core.LeaseID, scope core.Scope, repeats core.EndReason, back *license.Return) (l *Lease, done bool, err error) {
	k, layer, code := t.Keys.Admit(c, scope, e.Now, e.Format)
	if k == nil {
		e.result = license.LeaseResult{Code: code, Layer: layer}
		return nil, true, nil
	}
	expired := code == core.KeyExpired && scope == core.ScopeReturn && e.Pooling
	if code != core.OK && !expired {
		e.refuseLease(t, action, k, c, id, nil, nil, code, layer)
		return nil, true, nil
	}
	if !expired {
		e.UseKey(k)
		code = core.LeaseNotFound
	}
	r, found := &e.Ledger.record, false
	l = t.leases.get(uint64(id))
	if l != nil && l.key == k && !expired {
		return l, false, nil
	} else if l != nil {
		l.record(r)
	} else if found, err = e.Ledger.findEnded(t, uint64(id)); err != nil {
		return nil, true, err
	}
	exists := l != nil || found
	withAnyKey := back != nil && !expired && r.ReturnsWithAnyKey(back)
	own := exists && (r.Key == k.Number || withAnyKey)
	if own && expired { // an expired secret may return a lease issued while it was valid
		_, _, then := t.Keys.Admit(c, scope, r.IssuedMillis, e.Format)
		own = then == core.OK
	}
	switch {
	case !own:
		e.refuseLease(t, action, k, c, id, nil, nil, code, layer)
		return nil, true, nil
	case l != nil:
		return l, false, nil
	case r.End == repeats:
		e.result = license.LeaseResult{Lease: t.publicRecord(r)}
	default:
		e.refuseLease(t, action, k, c, id, t.License(r.License), r.Extra, endCode(r.End), core.LayerNone)
		if r.Extra != nil && r.Extra.Reclaimed {
			e.result.Detail = core.WhyReclaimed.Text()
		}
	}
	return nil, true, e.Leases.endIfBroken(t, uint64(id), r.Extra.InJob())
}

// refuseLease records the refusal of a known key and sets the reply.
func (e *Engine) refuseLease(t *Tenant, action string, k *keys.Key, c *license.Caller, id core.LeaseID, lic *supply.License, x *stored.Extra, code core.Code, layer core.Layer) {
	e.Ledger.countRefusal(lic, code)
	e.describeCaller(action, code, k, c)
	e.entry.LeaseID = id
	if lic != nil {
		e.entry.LicenseID, e.entry.ProductID = lic.ID, lic.ProductID
	}
	if x != nil && x.Weighed != nil {
		e.entry.ProductID = core.ProductID(x.Weighed.Product)
	}
	e.recordAudit(t)
	e.result = license.LeaseResult{Code: code, Layer: layer, Detail: k.Refusal(code, c, e.Now)}
}

// endCode returns the code for a request that names an ended lease.
func endCode(end core.EndReason) core.Code {
	if end == core.EndExpired {
		return core.LeaseExpired
	}
	return core.LeaseReleased
}

// Release ends a lease at the request of the tenant's administrator.
func (e *Engine) Release(t *Tenant, r *license.Release) (*license.LeaseResult, error) {
	if l := t.leases.get(uint64(r.LeaseID)); l != nil {
		if l.Borrowed() {
			e.result = license.LeaseResult{Code: core.LeaseBorrowed}
			return &e.result, nil
		}
		others, _ := t.others(l.id, l.extra.InJob())
		for _, one := range append(others, l) {
			if err := e.refunds.died(one, core.EndReleased); err != nil { // its program may have crashed
				return nil, err
			}
			e.Leases.auditRelease(one, r.Actor)
		}
		e.result = license.LeaseResult{Lease: e.Decider.endedPublic(l, core.EndReleased)}
		return &e.result, nil
	}
	found, err := e.Ledger.findEnded(t, uint64(r.LeaseID))
	if err != nil {
		return nil, err
	}
	e.result = license.LeaseResult{Code: core.LeaseNotFound}
	if found {
		e.result = license.LeaseResult{Code: endCode(e.Ledger.record.End), Lease: t.publicRecord(&e.Ledger.record)}
		err = e.Leases.endIfBroken(t, uint64(r.LeaseID), e.Ledger.record.Extra.InJob())
	}
	return &e.result, err
}

// A request for any lease of a job applies to all of them. If one has ended on its own, the next request ends the others.

// others returns the other live leases in the job of lease id, and the id of one that has ended, or 0 if none has.
func (t *Tenant) others(id uint64, in stored.Membership) (live []*Lease, ended uint64) {
	for i := range uint64(in.Parts) {
		if other := id - uint64(in.Part) + i; other == id {
			continue
		} else if l := t.leases.get(other); l != nil {
			live = append(live, l)
		} else {
			ended = other
		}
	}
	return live, ended
}

// endIfBroken ends a job's live leases if one of its leases has ended, and in the same way. Lease id may be live or ended.
func (ls *Leases) endIfBroken(t *Tenant, id uint64, in stored.Membership) error {
	live, ended := t.others(id, in)
	if l := t.leases.get(id); l == nil {
		ended = id
	} else {
		live = append(live, l)
	}
	if ended == 0 || len(live) == 0 {
		return nil
	}
	found, err := ls.ledger.findEnded(t, ended)
	expired, reclaimed := found && ls.ledger.record.End == core.EndExpired, found && ls.ledger.record.Extra != nil && ls.ledger.record.Extra.Reclaimed
	for _, l := range live {
		switch {
		case err != nil:
		case expired:
			err = ls.expire(l, nil)
		case reclaimed:
			ls.reclaimLease(l)
		default:
			ls.Release(l, audit.ActorPlatform)
		}
	}
	return err
}

// extendJob answers the heartbeat of a lease that is in a job.
func (e *Engine) extendJob(l *Lease, h *license.Heartbeat) (*license.LeaseResult, error) {
	t := l.pool.tenant
	others, _ := t.others(l.id, l.extra.Job)
	for _, other := range others {
		e.Pools.catchUp(other.license)
	}
	if err := e.Leases.endIfBroken(t, l.id, l.extra.Job); err != nil {
		return nil, err
	} else if l.ended {
		return e.Heartbeat(t, h)
	}
	job := append([]*Lease{l}, others...)
	for _, one := range job {
		allowed := e.mayExtend(audit.ActionHeartbeat, one, &h.Caller)
		if !allowed {
			return &e.result, nil
		}
	}
	shown := make([]license.Lease, len(job))
	for i, one := range job {
		e.extend(one, h.Idle)
		shown[i] = e.Decider.Public(one)
	}
	e.result = jobResult(shown)
	return &e.result, nil
}
