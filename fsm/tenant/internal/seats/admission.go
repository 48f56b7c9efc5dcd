package seats

import (
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// request is a checkout, or the preview of one.
type request struct {
	*license.Checkout
	tenant   *Tenant
	key      *keys.Key
	preview  bool
	replaced []*former // one for each part of its job, as far as it replaces any
}

// Checkout grants seats, queues the caller or refuses.
func (e *Engine) Checkout(t *Tenant, c *license.Checkout) (*license.LeaseResult, error) {
	before := t.LeaseSequence
	err := e.admit(request{Checkout: c, tenant: t})
	if t.LeaseSequence > before {
		e.Host.Meet(t, c.User, e.person)
	}
	if len(t.Weighing) > 0 && e.Has(oneSupply) {
		for id := before + 1; id <= t.LeaseSequence; id++ {
			e.Pools.gather(t.leases.get(id), before)
		}
	}
	return &e.result, err
}

// Preview returns what a new checkout would get. Its pools catch up with the clock, but it takes no seat, ends no overdue lease and is not counted or recorded.
func (e *Engine) Preview(t *Tenant, c *license.Checkout) (*license.LeaseResult, error) {
	return &e.result, e.admit(request{Checkout: c, tenant: t, preview: true})
}

// admit takes a request through its checks to its seats, and leaves the reply in e.result. The first step that has a reply ends it.
// Seats are taken only after every check has passed. An error means that the store has failed.
func (e *Engine) admit(r request) error {
	e.person = ""

	// 1. Check the caller, so that a stranger learns nothing and uses nothing up.
	r.key = e.checkCaller(r)
	if r.key == nil {
		return nil
	}
	t, k := r.tenant, r.key

	// 2. Answer a retry as before. Its lease exists, even if a later step would refuse it by now.
	if !r.preview {
		answered, err := e.answerRetry(r)
		if answered || err != nil {
			return err
		}
		e.UseKey(k)
	}

	// 3. Refuse a person who has left the company, also one who has a ticket.
	if t.isDeactivated(r.User) && !e.Decider.isRoughPreview(r.preview) {
		e.refuseCheckout(r, e.Decider.LicenseOf(&t.Table, r.Checkout), core.SeatNotAllowed, core.LayerNone, core.WhyPersonLeft.Text())
		return nil
	}
	e.person = e.Host.Person(t, r.User)

	// 4. Answer a checkout that has been waiting. It asks again and again, so it must not count against the rate limits.
	// If its ticket is gone, it is refused.
	if k.WasRemoved(r.Checkout, e.Now) {
		e.result = license.LeaseResult{Code: core.SeatNotAllowed, Detail: core.WhyTicketRemoved.Text()}
		return nil
	}
	if r.hasBeenWaiting() {
		e.continueTicket(r, r.ticket())
		return nil
	}

	// 5. Count a new checkout against the rate limits, whether or not it finds a seat.
	rate, exceeded := e.countRate(r)
	if exceeded {
		e.refuseRate(r, rate)
		return nil
	}

	// 6. Grant it seats, give it a ticket, or refuse it.
	err := e.findSeats(r)
	e.result.Rate = rate
	return err
}

// checkCaller returns the key of a request that has access and is well-formed. Otherwise it sets the refusal and returns nil.
func (e *Engine) checkCaller(r request) *keys.Key {
	t, c := r.tenant, r.Checkout
	k, layer, code := t.Keys.Admit(&c.Caller, core.ScopeCheckout, e.Now, e.Format)
	r.key, e.result = k, license.LeaseResult{Code: code, Layer: layer}
	switch invalid := checkFields(c); {
	case k == nil: // an unknown key leaves no audit record
	case code != core.OK:
		e.refuseCheckout(r, e.Decider.LicenseOf(&t.Table, c), code, layer, k.Refusal(code, &c.Caller, e.Now))
	case e.Host.RefusesFingerprint(t, k, c):
		e.refuseCheckout(r, e.Decider.LicenseOf(&t.Table, c), core.FingerprintBlocked, core.LayerFingerprint, "")
	case invalid != "":
		e.refuseCheckout(r, nil, core.InvalidField, core.LayerNone, invalid)
	default:
		return k
	}
	return nil
}

// isDeactivated reports whether a name is that of a deactivated or removed user.
func (t *Tenant) isDeactivated(user string) bool {
	return t.Rules.People.Bars() && t.Rules.People.Barred(core.LowerName(user))
}

// hasBeenWaiting reports whether a checkout has a ticket, or says that it had one.
func (r request) hasBeenWaiting() bool {
	continues := r.Options != nil && r.Options.Continues
	return !r.preview && (continues || r.ticket() != nil)
}

// countRate counts a checkout against the rate limits of its key and tenant, unless it exceeds one or is a preview.
func (e *Engine) countRate(r request) (rate license.Rate, exceeded bool) {
	limit := e.Host.CheckoutLimit(r.tenant)
	rate, exceeded = r.key.UsedUp(limit, e.Now)
	if exceeded {
		return rate, true
	}
	if !r.preview {
		rate = r.key.TakeRate(limit, e.Now)
	}
	if rate.Policy != license.RateNone {
		e.Host.TouchKey(r.key)
		e.Host.TouchTenant(r.tenant)
	}
	return rate, false
}

// findSeats answers a request that has been admitted.
func (e *Engine) findSeats(r request) error {
	if r.Options != nil && !r.preview {
		if refused, err := e.findReplaced(&r); refused || err != nil {
			return err
		}
		answered := e.borrowAgain(r)
		if answered {
			return nil
		}
	}
	lic, code, detail := e.licenseFor(r.tenant, r.Checkout, r.ProductID)
	switch {
	case IsJob(r.Checkout):
		return e.checkOutJob(r)
	case !e.isPlain(r, lic, code):
		return e.checkOutInFull(r)
	case code != core.OK:
		e.refuseCheckout(r, lic, code, core.LayerNone, detail)
		return nil
	}
	return e.checkOutPlain(r, lic)
}

// isPlain reports whether a count of free seats is enough to decide a request: it has no options, its pool has no index, and
// no other pool has its product. lic and code are the results of licenseFor.
func (e *Engine) isPlain(r request, lic *supply.License, code core.Code) bool {
	t := r.tenant
	switch {
	case r.Options != nil:
		return false
	case code == core.OK && PoolOf(lic).index != nil:
		return false
	case t.running[r.ProductID] != nil && e.Has(oneSupply): // leases may still run on a weight that has been taken away
		return false
	}
	return e.Decider.IsPlain(&t.Table, r.ProductID, code)
}

// ticket returns the ticket from an earlier try of the request, or nil.
func (r request) ticket() *Hold {
	if len(r.tenant.seats.tickets) == 0 {
		return nil
	}
	return r.tenant.seats.tickets[ticketKey{r.key, r.Intent}]
}

// checkFields rejects values that no sender may send, so that they never end up in a lease.
func checkFields(c *license.Checkout) (detail string) {
	switch {
	case c.Count < 1 || c.Count > core.MaxSeatsPerCheckout:
		return core.WhyOutOfRange.In("count", 1, core.MaxSeatsPerCheckout)
	case c.TTLMillis < 1 || c.TTLMillis > int64(core.MaxTTL/time.Millisecond):
		return core.WhyOutOfRange.In("ttl_seconds", 1, int64(core.MaxTTL/time.Second))
	case c.Options == nil:
	case len(c.Options.Fallbacks) > core.MaxFallbacks:
		return core.WhyTooMany.In("fallbacks", core.MaxFallbacks)
	case c.Options.BorrowMillis > 0 && c.Options.Waits:
		return core.WhyContradictory.In("wait_seconds")
	case len(c.Options.With) > core.MaxWith:
		return core.WhyTooMany.In("with", core.MaxWith)
	case c.Options.BorrowMillis > 0 && IsJob(c):
		return core.WhyContradictory.In("with")
	case slices.ContainsFunc(c.Options.With, func(i license.Item) bool { return i.Count < 1 || i.Count > core.MaxSeatsPerCheckout }):
		return core.WhyOutOfRange.In("with", 1, core.MaxSeatsPerCheckout)
	}
	return ""
}

// wouldGrant is the reply to a preview that finds seats.
func wouldGrant(product core.ProductID, overage int64) license.LeaseResult {
	return license.LeaseResult{Lease: license.Lease{ProductID: product, OverageCount: overage}}
}

// refuseRate answers a checkout that exceeded a rate limit. It is not recorded in the audit
// log, which could otherwise be flooded with refused requests; the node that took the request
// counts it, and so does every replica.
func (e *Engine) refuseRate(r request, rate license.Rate) {
	e.result = license.LeaseResult{Code: core.RateLimited, Layer: core.LayerRate, Rate: rate}
	if !r.preview {
		e.refuseEarlierTries(r)
		r.key.CountLimited(rate, e.Now)
	}
}

// UseKey records the use of a key.
func (e *Engine) UseKey(k *keys.Key) {
	changed := k.Use(e.Now)
	if changed {
		e.Host.TouchKey(k)
	}
}
