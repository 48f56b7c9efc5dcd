package directory

import (
	"cmp"
	"math"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// refuseBeside refuses terms that would put licenses with different meters or currencies into one pool at the
// same time, or raise a weight that is agreed. own is the license that gets the terms; nil: a new one.
func (s *state) refuseBeside(others []*License, own *License, terms *license.Contract) *LicenseResult {
	for _, o := range others {
		if product := s.outweighs(terms, o); product != "" && o != own && (own == nil || s.outweighs(&own.Terms, o) == "") {
			return refuseLicense(core.InvalidField, core.WhyHeavier.In("entitlement/weights", product, o.ID))
		}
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

// priced reports whether a license costs anything. Otherwise no change to it is a raise.
func (l *License) priced() bool { return l.Terms.CommitFeeMinor > 0 || l.Terms.OverageFeeMinor > 0 }

// outweighs returns a product that terms give a higher weight than another license does, if they begin within the days
// that keep that one's price or add to it while it runs; else "". Revoking the other would then be a raise.
func (s *state) outweighs(terms *license.Contract, o *License) core.ProductID {
	until := o.Deal.HeldMillis
	if !o.over() && (terms.AddOn || o.Terms.AddOn) {
		until = cmp.Or(o.Terms.EndMillis, math.MaxInt64)
	}
	if terms.Seats.Weights == "" || !o.priced() || o.Deal.Annulled || until <= max(terms.StartMillis, s.meta.ClockMillis) || !s.lastsUntil(terms, o.Terms.StartMillis) {
		return ""
	}
	heavier, _ := terms.Seats.Weights.Above(o.Terms.Seats.Weights)
	return heavier
}
