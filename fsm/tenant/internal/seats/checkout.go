package seats

import (
	"cmp"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// checkOutPlain is the fast path: it grants or refuses a checkout for which isPlain holds.
func (e *Engine) checkOutPlain(r request, lic *supply.License) error {
	t, k, c := r.tenant, r.key, r.Checkout
	e.Ledger.accrue(lic)
	if plant.On(plant.LocalExpiry) {
		if _, err := e.Leases.expireOverdue(PoolOf(lic), time.Now().UnixMilli()); err != nil { //nolint:forbidigo // the planted bug: a replica's own clock
			return err
		}
	}
	commit, overage, credited, code := e.Decider.seats(t, k, lic, c)
	if code != core.OK && !r.preview {
		ended, err := e.Leases.expireOverdue(PoolOf(lic), e.Now)
		if err != nil {
			return err
		}
		if ended > 0 {
			commit, overage, credited, code = e.Decider.seats(t, k, lic, c)
		}
	}
	if code != core.OK {
		detail := ""
		if code.NoSeat() && PoolOf(lic).TooSmallFor(c.Count) && !e.Decider.isRoughPreview(r.preview) {
			detail = core.WhyNeverEnough.Text()
		}
		e.refuseCheckout(r, lic, code, core.LayerNone, detail)
		if p := PoolOf(lic); e.countsShortage(p) {
			e.result.Shortage = p.shortage(p.InForce(), c, c.Count)
		}
		return nil
	}
	if r.preview {
		e.result = wouldGrant(lic.ProductID, overage)
		return nil
	}
	l := e.Ledger.grant(t, k, lic, c, commit, overage, nil)
	e.refunds.granted(l, credited, nil)
	if charged := overage - credited; charged > 0 {
		e.Charges.charge(lic, l, l.cause(), charged)
	}
	if e.Leads {
		e.result.Lease = e.Decider.Public(l)
		// excludes the grace period after a time without a leader
		e.result.Lease.ExpiresMillis = firstExpiry(l.issued, int64(l.ttl))
	}
	return nil
}

// seats decides by the license's entitlement and the tenant's rules and caps, without changing
// anything. Of the overage seats, credited ones continue an earlier use and are not charged
// again.
func (d Decider) seats(t *Tenant, k *keys.Key, lic *supply.License, c *license.Checkout) (commit, overage, credited int64, code core.Code) {
	allow := c.AllowOverage && !t.Settings.DenyOverage
	p := PoolOf(lic)
	h, taken := holder{p, k, c.User}, p.taken()
	commit, overage, code = taken.Grant(p.Limit(), c.Count, allow)
	if code == core.OK && allow && len(t.credits) > 0 {
		commit, overage = overageFirst(taken, p.Limit(), commit, overage, d.paidOverage(h, lic.ProductID, 1, nil))
	}
	if code != core.OK || overage == 0 {
		return commit, overage, 0, code
	}
	credits, _ := d.creditsFor(h, c.Caller.Hostname, lic.ProductID, nil)
	credited = min(overage, seatsOf(credits))
	if charged := overage - credited; charged > 0 && d.capPassed(k, p, lic.ProductID, []stored.Allocation{{License: lic.Number(), Commit: commit, Overage: overage}}, charged) {
		return 0, 0, 0, core.OverageCapReached
	}
	return commit, overage, credited, core.OK
}

// firstExpiry is the expiry promised in a checkout's reply.
func firstExpiry(issued, ttl int64) int64 { return issued + ttl }

var seatsReserved = core.WhySeatsReserved.Text()

// ByReservation reports whether a refusal is due to reservations rather than a shortage: more reserved seats are unused than seats are in use.
// A busy pool with a few reserved seats still has a shortage. Formats 1 and 2 count every lack of seats as a shortage.
func (p *Pool) ByReservation(code core.Code, detail string) bool {
	if !code.NoSeat() || detail != seatsReserved {
		return false
	}
	return p.Merged() && p.index != nil && p.index.unusedInAll() > p.seats.InUse()
}

// refuseCheckout records the refusal of a known key and sets the reply. lic may be nil.
func (e *Engine) refuseCheckout(r request, lic *supply.License, code core.Code, layer core.Layer, detail string) {
	e.result = license.LeaseResult{Code: code, Layer: layer, Detail: detail}
	if r.preview {
		return
	}
	t, k, c := r.tenant, r.key, r.Checkout
	e.refuseEarlierTries(r)
	counted := code
	if lic != nil && PoolOf(lic).ByReservation(code, detail) {
		counted = core.SeatLimitReached
	}
	e.Ledger.countRefusal(lic, counted)
	e.Host.Refused(t, k, c, lic, &e.result)
	if lic != nil && counted.NoSeat() && e.Has(turnedAwayCounted) {
		lic.Usage.CountTurnedAway(cmp.Or(e.person, c.User))
	}
	e.describeCaller(audit.ActionCheckout, code, k, &c.Caller)
	e.entry.ProductID, e.entry.User, e.entry.Count, e.entry.Version = e.Decider.Known(&t.Table, c.ProductID), c.User, c.Count, e.Decider.versionOf(c)
	if lic != nil {
		e.entry.LicenseID = lic.ID
	}
	e.recordAudit(t)
}
