package tenant

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(license.OpPreview, (*Machine).applyPreview).byKey = true
}

// applyPreview says what a checkout would get, by the checks of applyCheckout in their order. It is a command because a
// pool has to catch up with the clock first. It takes no seat, ends no overdue lease, and is neither counted nor recorded.
func (m *Machine) applyPreview(t *tenant, c *license.Checkout) (*license.LeaseResult, error) {
	s := m.state
	k, layer, code := t.admitted(&c.Caller, core.ScopeCheckout, s.clock, m.store.Format())
	switch {
	case k == nil:
		return &license.LeaseResult{Code: code, Layer: layer}, nil
	case code != core.OK:
		return &license.LeaseResult{Code: code, Layer: layer, Detail: k.refusal(code, &c.Caller, s.clock)}, nil
	case t.guardsFingerprints() && s.refusesFingerprint(t, k, c):
		return &license.LeaseResult{Code: core.FingerprintBlocked, Layer: core.LayerFingerprint}, nil
	}
	if detail := checkNumbers(c); detail != "" {
		return &license.LeaseResult{Code: core.InvalidField, Detail: detail}, nil
	}
	limits := m.rateLimits(t, k)
	if rate, used := s.usedUp(limits[:]); used {
		return &license.LeaseResult{Code: core.RateLimited, Layer: core.LayerRate, Rate: rate}, nil
	}
	switch lic, code, detail := m.licenseFor(t, c, c.ProductID); {
	case isJob(c):
		return m.previewJob(k, c), nil
	case c.Options != nil, code == core.OK && lic.pool.seating != nil, !s.isPlain(t, c.ProductID, code):
		return m.previewSeats(m.newAttempt(t, k, c, nil)), nil
	case code != core.OK:
		return &license.LeaseResult{Code: code, Detail: detail}, nil
	default:
		s.accrue(m.store, lic)
		_, overage, _, code := m.seats(t, k, lic, c)
		if code != core.OK {
			return &license.LeaseResult{Code: code}, nil
		}
		return wouldGrant(lic.ProductID, overage), nil
	}
}

// previewSeats previews a checkout on the long way.
func (m *Machine) previewSeats(a *attempt) *license.LeaseResult {
	if a.preview = true; a.recounting() {
		return &license.LeaseResult{Code: core.Overloaded, Detail: core.WhyRecounting.Text()}
	}
	p, q := m.choose(a)
	if p == nil {
		return &license.LeaseResult{Code: a.quote.code, Detail: a.quote.detail}
	}
	return wouldGrant(q.product(p), q.overage)
}

func wouldGrant(product core.ProductID, overage int64) *license.LeaseResult {
	return &license.LeaseResult{Lease: license.Lease{ProductID: product, OverageCount: overage}}
}
