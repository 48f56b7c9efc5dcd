package directory

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// refuseBeside refuses terms that would put licenses with different meters or currencies into one pool at the
// same time. own is the license that gets the terms; nil: a new one.
func (s *state) refuseBeside(others []*License, own *License, terms *license.Contract) *LicenseResult {
	for _, o := range others {
		switch {
		case o == own || o.over() || !terms.AddOn && !o.Terms.AddOn:
		case !s.lastsUntil(terms, o.Terms.StartMillis) || !s.lastsUntil(&o.Terms, terms.StartMillis):
		case terms.Currency != o.Terms.Currency:
			return refuseLicense(core.InvalidField, core.WhyNotThePools.In("entitlement/pricing/currency", o.ID))
		case terms.Seats.Metering != o.Terms.Seats.Metering:
			return refuseLicense(core.InvalidField, core.WhyNotThePools.In("entitlement/metering", o.ID))
		}
	}
	return nil
}

// lastsUntil reports whether a contract, with its renewals, has not ended by a time that is still to come.
func (s *state) lastsUntil(c *license.Contract, at int64) bool {
	return c.EndMillis == 0 || c.AutoRenew || c.EndMillis > max(at, s.meta.ClockMillis)
}
