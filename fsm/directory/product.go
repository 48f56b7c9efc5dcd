package directory

import (
	"crypto/sha256"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Product is a tenant's licenses of a vendor's product, ordered by id. They share one pool.
type Product []*License

// overlap reports whether two contracts exclude each other: neither is an add-on, and their intervals
// [start, end) overlap; end 0: open-ended.
func overlap(a, b *license.Contract) bool {
	return !a.AddOn && !b.AddOn && (a.EndMillis == 0 || b.StartMillis < a.EndMillis) && (b.EndMillis == 0 || a.StartMillis < b.EndMillis)
}

func endsBy(c *license.Contract, at int64) bool { return c.EndMillis != 0 && c.EndMillis <= at }

// lastsUntil reports whether a contract, with its renewals, has not ended by a time.
func lastsUntil(c *license.Contract, at int64) bool {
	return c.EndMillis == 0 || c.AutoRenew || c.EndMillis > at
}

// Holder returns a license other than l that covers part of the time of these terms, or nil. Those that their group
// has refused don't count, nor do the days on which a renewal bridges a successor.
func (p Product) Holder(l *License, terms *license.Contract, f fsm.Format) *License {
	for _, o := range p {
		if o == l || o.Status == core.LicenseRevoked || o.refused() || !overlap(terms, &o.Terms) {
			continue
		}
		bridged := o.bridges(l) || l.bridges(o) || endsBy(&o.Terms, l.Deal.TookOverMillis) || endsBy(terms, o.Deal.TookOverMillis)
		if !bridged || f < OutlookFormat {
			return o
		}
	}
	return nil
}

// Mismatch refuses terms that would put licenses with different meters or currencies into the pool at the same time.
// own is the license that gets the terms; nil: a new one.
func (p Product) Mismatch(own *License, terms *license.Contract, now int64) *LicenseResult {
	for _, o := range p {
		switch {
		case o == own || o.over() || !terms.AddOn && !o.Terms.AddOn:
		case !lastsUntil(terms, max(o.Terms.StartMillis, now)) || !lastsUntil(&o.Terms, max(terms.StartMillis, now)):
		case o.isReplacedBy(terms.StartMillis), own != nil && own.isReplacedBy(o.Terms.StartMillis):
		case terms.Currency != o.Terms.Currency:
			return refuseLicense(core.InvalidField, core.WhyNotThePools.In("entitlement/pricing/currency", o.ID))
		case terms.Seats.Metering != o.Terms.Seats.Metering:
			return refuseLicense(core.InvalidField, core.WhyNotThePools.In("entitlement/metering", o.ID))
		}
	}
	return nil
}

// isReplacedBy reports whether a license's successor has begun by a time.
func (l *License) isReplacedBy(at int64) bool {
	return !l.Terms.AddOn && l.Outlook.MaxMillis != 0 && l.Outlook.MaxMillis <= at
}

// revision returns a digest of the licenses, which any change to one of them changes.
func (p Product) revision(f fsm.Format) (sum [32]byte) {
	h := sha256.New()
	for _, l := range p {
		h.Write(encode(l, f))
	}
	return [32]byte(h.Sum(nil))
}
