package directory

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// inherit gives a successor or an add-on the weights, the attributes and a suite's sharing that its request says nothing
// of: CRMs don't know them.
func (s *state) inherit(c *GenerateLicense) {
	others := s.licenses.ofProduct(c.TenantID, c.VendorID, c.ProductID)
	last := mainAt(others, c.Terms.StartMillis)
	if last == nil {
		return
	}
	own, its := &c.Terms.Seats, last.Terms.Seats
	if c.Without&license.AmendShare == 0 && its.Weights != "" && (c.Terms.AddOn || c.Without&license.AmendWeights == 0) {
		own.Share = cmp.Or(own.Share, its.Share)
	}
	// The terms of a main license in force hold for an add-on anyway. It gets copies only if it is sold for days that no
	// main license has, and if they don't get the request refused.
	if c.Terms.AddOn {
		end := last.Terms.EndMillis
		if s.lastsUntil(&last.Terms, end) || c.Terms.EndMillis != 0 && c.Terms.EndMillis <= end || s.superseded(last, &last.Terms) {
			return
		}
		with := c.Terms
		with.Seats.Weights = its.Weights
		if slices.ContainsFunc(others, func(o *License) bool { return s.outweighs(&with, o) != "" }) {
			its.Weights = ""
		}
	}
	if c.Without&license.AmendAttributes == 0 {
		own.Attributes = cmp.Or(own.Attributes, its.Attributes)
	}
	if c.Without&license.AmendWeights == 0 {
		own.Weights = cmp.Or(own.Weights, its.Weights)
	}
}

// mainAt returns the main license with the latest start up to a time, even if it has ended, or nil.
func mainAt(licenses []*License, atMillis int64) (last *License) {
	for _, o := range licenses {
		void := o.Deal.Annulled || o.refused() || o.Status == core.LicenseRevoked && o.RevokedMillis < o.Terms.StartMillis
		if void || o.Terms.AddOn || o.Terms.StartMillis > atMillis {
			continue
		}
		if last == nil || cmp.Or(cmp.Compare(o.Terms.StartMillis, last.Terms.StartMillis), cmp.Compare(o.CreatedMillis, last.CreatedMillis)) >= 0 {
			last = o
		}
	}
	return last
}
