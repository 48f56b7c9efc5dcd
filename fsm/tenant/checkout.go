package tenant

import (
	"time"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/plant"
)

// takeSeats grants the seats of a pool without a seating, or refuses the checkout.
func (m *Machine) takeSeats(r request, lic *supply) error {
	s := m.state
	t, k, c := r.tenant, r.key, r.Checkout
	s.accrue(m.store, lic)
	if plant.On(plant.LocalExpiry) {
		if _, err := m.collect(lic.pool, time.Now().UnixMilli()); err != nil { //nolint:forbidigo // the planted bug: a replica's own clock
			return err
		}
	}
	commit, overage, credited, code := m.seats(t, k, lic, c)
	if code != core.OK && !r.preview {
		ended, err := m.collect(lic.pool, s.Now)
		if err != nil {
			return err
		}
		if ended > 0 {
			commit, overage, credited, code = m.seats(t, k, lic, c)
		}
	}
	if code != core.OK {
		detail := ""
		if code.NoSeat() && lic.pool.tooSmallFor(c.Count) && !m.isRoughPreview(r.preview) {
			detail = core.WhyNeverEnough.Text()
		}
		m.refuseCheckout(r, lic, code, core.LayerNone, detail)
		return nil
	}
	if r.preview {
		m.result = wouldGrant(lic.ProductID, overage)
		return nil
	}
	l := m.grant(t, k, lic, c, commit, overage, nil)
	m.granted(l, credited)
	if charged := overage - credited; charged > 0 {
		m.charge(lic, l, l.cause(), charged)
	}
	if m.leads {
		m.result.Lease = s.public(l)
		// excludes the grace period after a time without a leader
		m.result.Lease.ExpiresMillis = firstExpiry(l.issued, int64(l.ttl))
	}
	return nil
}

// tooSmallFor reports whether a pool could not give so many seats if all were free. Formats 1 and 2 don't say.
func (p *pool) tooSmallFor(seats int64) bool {
	return p.pooled && seats-p.limit.CommitQty > p.limit.OverageCapacity()
}

// seats decides by the license's entitlement and the tenant's rules and caps, without changing
// anything. Of the overage seats, credited ones continue an earlier use and are not charged
// again.
func (m *Machine) seats(t *tenant, k *keys.Key, lic *supply, c *license.Checkout) (commit, overage, credited int64, code core.Code) {
	allow := c.AllowOverage && !t.settings.DenyOverage
	commit, overage, code = lic.pool.taken().Grant(lic.pool.limit, c.Count, allow)
	if code != core.OK || overage == 0 {
		return commit, overage, 0, code
	}
	credited = min(overage, m.credit(holder{lic.pool, k, c.User}, c.Caller.Hostname))
	if charged := overage - credited; charged > 0 && m.state.capPassed(k, lic.pool, []stake{{lic.number, commit, overage}}, charged) {
		return 0, 0, 0, core.OverageCapReached
	}
	return commit, overage, credited, core.OK
}

// firstExpiry is the expiry promised in a checkout's reply.
func firstExpiry(issued, ttl int64) int64 { return issued + ttl }

var seatsReserved = core.WhySeatsReserved.Text()

// byReservation reports whether a refusal for want of seats is a seat rule's doing, and no shortage: reservations keep more
// seats unused than are in use. A busy pool with a few reserved seats is still short. Formats 1 and 2 count all as shortages.
func (p *pool) byReservation(code core.Code, detail string) bool {
	return p.pooled && code.NoSeat() && detail == seatsReserved && p.seating != nil && p.seating.unusedInAll() > p.seats.InUse()
}

// refuseCheckout records the refusal of a known key and sets the reply. lic may be nil.
func (m *Machine) refuseCheckout(r request, lic *supply, code core.Code, layer core.Layer, detail string) {
	m.result = license.LeaseResult{Code: code, Layer: layer, Detail: detail}
	if r.preview {
		return
	}
	t, k, c := r.tenant, r.key, r.Checkout
	m.refuseEarlierAttempts(r)
	counted := code
	if lic != nil && lic.pool.byReservation(code, detail) {
		counted = core.SeatLimitReached
	}
	m.countRefusal(lic, counted)
	t.noteRefusal(k, c, lic, code, layer, detail, m.state.Now)
	if lic != nil && counted.NoSeat() && m.store.Format() >= 2 {
		lic.usage.CountTurnedAway(c.User)
	}
	m.describeCaller(audit.ActionCheckout, code, k, &c.Caller)
	m.entry.ProductID, m.entry.User, m.entry.Count, m.entry.Version = m.state.known(t, c.ProductID), c.User, c.Count, m.versionOf(c)
	if lic != nil {
		m.entry.LicenseID = lic.ID
	}
	m.recordAudit(t)
}

// findLicense finds the license in force for a checkout of the product. If there is none, it
// returns the latest license along with the refusal.
func (s *state) findLicense(t *tenant, vendor core.VendorID, product core.ProductID) (*supply, core.Code, string) {
	var latest, current *supply
	several := false
	for _, l := range t.productLicenses(product) {
		if vendor != "" && l.VendorID != vendor {
			continue
		}
		if latest == nil || l.StartMillis >= latest.StartMillis {
			latest = l
		}
		if !l.inForce(s.Now) {
			continue
		}
		if current != nil && current.VendorID != l.VendorID {
			several = true
			if current.VendorID == t.settings.VendorOf(product) {
				continue
			}
		}
		if current != nil && current.pool == l.pool && l.AddOn {
			continue
		}
		current = l
	}
	switch {
	case several && current.VendorID != t.settings.VendorOf(product):
		return nil, core.InvalidField, core.WhySeveralVendors.In("vendor_id")
	case current != nil:
		return current, core.OK, ""
	case latest != nil:
		return latest, core.LicenseNotActive, ""
	}
	return nil, core.ProductNotFound, ""
}

// inForce reports whether seats of l may be granted at a time.
func (l *supply) inForce(clock int64) bool {
	return l.Status == core.LicenseProvisioned && clock >= l.StartMillis && !l.ended(clock)
}

// acceptsVersion checks an application's version against the license's constraint, by the rules of
// a format.
func (l *supply) acceptsVersion(version string, f fsm.Format) (core.Code, string) {
	if l.constraint == nil || version == "" {
		return core.OK, ""
	}
	if l.lastVersion != version || l.lastFormat != f {
		l.lastVersion, l.lastFormat, l.lastVerdict = version, f, l.constraint.Check(version, f)
	}
	return versionRefusal(l.lastVerdict, l.Constraint)
}

// versionRefusal returns the refusal for what a range of versions has said of one.
func versionRefusal(verdict core.Code, versions string) (core.Code, string) {
	switch verdict {
	case core.InvalidField:
		return verdict, core.WhyNotAVersion.In("version")
	case core.VersionNotAllowed:
		return verdict, core.WhyVersionNotCovered.Text(versions)
	}
	return core.OK, ""
}
