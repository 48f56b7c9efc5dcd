package tenant

import (
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handleByKey(license.OpCheckout, func(m *Machine) (*license.Checkout, *license.Caller) { return &m.checkout, &m.checkout.Caller }, (*Machine).applyCheckout)
	handle(license.OpPreview, (*Machine).applyPreview).byKey = true
}

// request is a checkout, or the preview of one.
type request struct {
	*license.Checkout
	tenant  *tenant
	key     *keys.Key
	preview bool
}

// applyCheckout grants seats, queues the caller or refuses.
func (m *Machine) applyCheckout(t *tenant, c *license.Checkout) (*license.LeaseResult, error) {
	return &m.result, m.admit(request{Checkout: c, tenant: t})
}

// applyPreview says what a new checkout would get. Its pools catch up with the clock first. It takes no seat, ends no overdue
// lease, and is neither counted nor recorded.
func (m *Machine) applyPreview(t *tenant, c *license.Checkout) (*license.LeaseResult, error) {
	return &m.result, m.admit(request{Checkout: c, tenant: t, preview: true})
}

// admit checks, in this order: access, a repeated intent, the person, a ticket, the rate limits, the license, the versions and the
// seats. Seats are taken only after every check has passed.
func (m *Machine) admit(r request) error {
	t, c := r.tenant, r.Checkout
	k, layer, code := t.keys.Admit(&c.Caller, core.ScopeCheckout, m.state.Now, m.store.Format())
	r.key, m.result = k, license.LeaseResult{Code: code, Layer: layer}
	switch invalid := checkNumbers(c); {
	case k == nil:
	case code != core.OK:
		m.refuseCheckout(r, m.state.licenseOf(t, c), code, layer, k.Refusal(code, &c.Caller, m.state.Now))
	case t.guardsFingerprints() && m.state.refusesFingerprint(t, k, c):
		m.refuseCheckout(r, m.state.licenseOf(t, c), core.FingerprintBlocked, core.LayerFingerprint, "")
	case invalid != "":
		m.refuseCheckout(r, nil, core.InvalidField, core.LayerNone, invalid)
	default:
		return m.admitCaller(r)
	}
	return nil
}

// admitCaller is the rest of admit, for a caller who has access.
func (m *Machine) admitCaller(r request) error {
	t, k := r.tenant, r.key
	if !r.preview {
		done, err := m.replay(r)
		if done || err != nil {
			return err
		}
		if m.state.staleAttempts.IsStale(k, r.Checkout) {
			m.result = license.LeaseResult{Code: core.OutcomeUnknown, Detail: core.WhyLaterTryRefused.Text()}
			return nil
		}
		m.use(k)
	}
	if t.users.Bars() && t.users.Barred(core.LowerName(r.User)) && !m.isRoughPreview(r.preview) {
		m.refuseCheckout(r, m.state.licenseOf(t, r.Checkout), core.SeatNotAllowed, core.LayerNone, core.WhyPersonLeft.Text())
		return nil
	}
	if h := r.ticket(); !r.preview && (h != nil || r.Options != nil && r.Options.Continues) {
		m.continueTicket(r, h)
		return nil
	}
	limit := m.state.checkoutLimit(t)
	rate, used := k.UsedUp(limit, m.state.Now)
	if used {
		m.refuseRate(r, rate)
		return nil
	}
	if !r.preview {
		rate = k.TakeRate(limit, m.state.Now)
	}
	if rate.Policy != license.RateNone {
		m.state.touchKey(k)
		m.state.touchTenant(t)
	}
	err := m.findSeats(r)
	m.result.Rate = rate
	return err
}

// findSeats answers a request that has been admitted.
func (m *Machine) findSeats(r request) error {
	if r.Options != nil && !r.preview {
		done := m.borrowAgain(r)
		if done {
			return nil
		}
	}
	lic, code, detail := m.licenseFor(r.tenant, r.Checkout, r.ProductID)
	switch {
	case isJob(r.Checkout):
		return m.checkOutJob(r)
	case r.Options != nil, code == core.OK && lic.pool.seating != nil, !m.state.isPlain(r.tenant, r.ProductID, code):
		return m.seatCheckout(r)
	case code != core.OK:
		m.refuseCheckout(r, lic, code, core.LayerNone, detail)
		return nil
	}
	return m.takeSeats(r, lic)
}

// ticket returns the one that a request has from an earlier try, or nil.
func (r request) ticket() *hold {
	if len(r.tenant.seats.tickets) == 0 {
		return nil
	}
	return r.tenant.seats.tickets[ticketKey{r.key, r.Intent}]
}

// checkNumbers rejects values that no sender may send, so that they never end up in a lease.
func checkNumbers(c *license.Checkout) (detail string) {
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
	case c.Options.BorrowMillis > 0 && isJob(c):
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
