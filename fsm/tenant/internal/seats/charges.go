package seats

import (
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/charges"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// charge charges uses of a license to a lease. The pool's included uses are booked at price 0.
func (cs *Charges) charge(l *supply.License, lease *Lease, cause license.Cause, uses int64) {
	cs.ledger.accrue(l)
	included := min(uses, PoolOf(l).IncludedLeft(cs.Month()))
	if included > 0 {
		l.Usage.TakenIn(cs.Month()).Included += included
		cs.book(l, lease, cause, included, 0)
	}
	if uses > included {
		cs.book(l, lease, cause, uses-included, l.OverageFee(cs.Now))
	}
}

// book writes an immutable overage record.
func (cs *Charges) book(l *supply.License, lease *Lease, cause license.Cause, uses, fee int64) {
	t, k, p := TenantOf(l), lease.key, PoolOf(l)
	minor := license.Price(fee, uses)
	cs.decider.SeriesOf(l).CountCharge(uses, minor)
	cs.ledger.touchLicense(l)
	k.Spend(cs.Month(), l.Currency, uses, minor)
	cs.Host.TouchKey(k)

	masked := cs.Has(maskedCharges)
	cs.overage = license.Overage{
		Sequence: writer{cs.ledger, t}.NextSequence(), LicenseID: l.ID, LeaseID: core.LeaseID(lease.id), KeyID: k.ID,
		Uses: uses, PriceMinor: fee, Currency: l.Currency, AtMillis: cs.Now, Cause: cs.Host.CauseNumber(t, cause),
		Masked: masked, ChargeMasked: masked,
	}
	if cs.Has(oneSupply) && p.index != nil {
		cs.attribute(l, lease, cause.Shared)
	}
	if x := lease.extra; x != nil && (x.Kept > 0 || x.Waited) {
		cs.noteAvoidable(l, lease)
	}
	if p.Merged() {
		cs.keyBytes = layout.Key448(cs.keyBytes, layout.PrefixCharge, t.Number, l.Number(), l.Usage.Charges)
		cs.put(cs.keyBytes, &stored.Charge{AtMillis: cs.Now, Sequence: t.OverageSequence})
		l.Usage.Charges++
	}
	cs.keyBytes = layout.Key448(cs.keyBytes, layout.PrefixOverage, t.Number, cs.Month(), t.OverageSequence)
	cs.put(cs.keyBytes, &cs.overage)
	cs.refunds.changed(lease, leaseChange{charged, uses})
	cs.Host.Charged(k, l, lease.Product(), uses, minor)
}

// noteAvoidable records in cs.overage how many uses were due to kept seats, and totals the cost that the tenant's rules could have avoided.
func (cs *Charges) noteAvoidable(l *supply.License, lease *Lease) {
	o, x, month := &cs.overage, lease.extra, l.Usage.TakenIn(cs.Month())
	o.Kept = min(o.Uses, x.Kept)
	cs.ledger.annotate(lease, func(x *stored.Extra) { x.Kept -= o.Kept })
	month.KeptMinor = txn.AddUp(month.KeptMinor, license.Price(o.PriceMinor, o.Kept))
	if x.Waited {
		month.WaitingMinor = txn.AddUp(month.WaitingMinor, o.Cost())
	}
}

// Of returns a tenant's overage records.
func (cs *Charges) Of(t *Tenant) *charges.Book {
	return &charges.Book{Moment: &cs.Moment, Writer: writer{cs.ledger, t}, Tenant: t.Number, Licenses: t.Licenses, Keys: &t.Keys, Store: cs.Store, Budget: &cs.Budget, FullBudget: cs.FullBudget}
}

// Adjust reverses uses of a charge. If they were within the commitment, a later peak of their period is charged from what stands.
func (e *Engine) Adjust(t *Tenant, a *license.Adjust) (*license.AdjustResult, error) {
	result, err := e.Charges.Of(t).Adjust(a)
	if err != nil || result.Code != core.OK || result.Replayed || a.CommittedMillis == 0 {
		return result, err
	}
	p := PoolOf(t.Licenses[a.LicenseID])
	if mt := p.meter(); mt != nil && !mt.byHours() && mt.UntilMillis == p.PeriodEnd(a.CommittedMillis) {
		mt.Paid = max(mt.Paid-a.Uses, min(mt.Paid, p.countedSeats(""))) // seats that still count would be charged again
		e.meters.storeMeter(mt)
	}
	return result, nil
}

// writer implements charges.Writer.
type writer struct {
	lg *Ledger
	t  *Tenant
}

func (w writer) Put(key []byte, r msgp.Marshaler) { w.lg.put(key, r) }
func (w writer) TouchLicense(l *supply.License)   { w.lg.touchLicense(l) }
func (w writer) TouchKey(k *keys.Key)             { w.lg.Host.TouchKey(k) }
func (w writer) Audit(r *license.Audit)           { w.lg.Host.Audit(w.t, r) }

func (w writer) NextSequence() uint64 {
	w.t.OverageSequence++
	w.lg.Host.TouchTenant(w.t)
	return w.t.OverageSequence
}

// chargeSearch goes through a pool's charges, together with a user's open ones.
type chargeSearch struct {
	*charges.Search
	cs   *Charges
	open []*openCharge // that next has not returned yet
}

func (cs *Charges) searchCharges(p *Pool, open []*openCharge) *chargeSearch {
	return &chargeSearch{cs.Of(p.tenant).Search(&p.Line), cs, open}
}

// next returns the next charge that is open or is not earlier than since. Both results are nil at the end.
func (s *chargeSearch) next(since int64) (open *openCharge, other *charges.Standing) {
	other, first := s.Peek(since)
	if s.Over() {
		return nil, nil
	}
	if len(s.open) > 0 && (other == nil || s.open[0].sequence <= other.Sequence) {
		open, s.open = s.open[0], s.open[1:]
		if other != nil && open.sequence == other.Sequence {
			first.Pass()
		}
		return open, nil
	}
	if other != nil {
		first.Pass()
	}
	return nil, other
}
