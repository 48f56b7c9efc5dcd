package deal

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Generate decides a new license. It completes the command with what the license inherits, and returns its deal.
func (d *Draft) Generate(c *directory.GenerateLicense) directory.Deal {
	l := c.License(d.Now, d.Format)
	l.Deal = directory.Deal{}
	if from := d.source(l, l.Terms.StartMillis); from != nil {
		l.Deal.Inherited = c.Terms.Seats.Defaults() &^ c.Without
		d.inherit(l, l.Deal.Inherited, from)
		c.Terms = l.Terms
	}
	d.noteSale(l)
	return l.Deal
}

// End decides a vendor's revocation, annulment or waiver. Repeating it changes nothing.
func (d *Draft) End(c *directory.SetLicenseStatus) *Refusal {
	l := d.License(c.ID)
	next := d.copyOf(l)
	switch {
	case c.WaiveMillis != 0 && !over(l):
		return invalid(core.WhyNotEnded.Text())
	case c.WaiveMillis != 0, c.Annul && over(l):
		next.Deal.OwedMillis, next.Deal.Annulled = owed(l, min(l.Deal.OwedMillis, c.WaiveMillis)), l.Deal.Annulled || c.Annul
		if next.Deal.OwedMillis != l.Deal.OwedMillis || next.Deal.Annulled != l.Deal.Annulled {
			d.revoke(next)
			d.store(l, next, core.EventLicenseAmended)
		}
	case l.Status == core.LicenseExpired:
		return &Refusal{Code: core.LicenseNotActive, Detail: core.WhyLicenseIs.Text(l.Status)}
	case l.Status != core.LicenseRevoked:
		was := *l
		next.Deal.Annulled = c.Annul
		d.revoke(next)
		d.revise(l, next, core.EventLicenseRevoked)
		if !c.Annul {
			return d.endPredecessor(&was)
		}
		if !l.Terms.AddOn {
			d.freeAddOns()
		}
	}
	return nil
}

// revoke ends a license today. One that has expired counts as revoked at its end, so that another can cover its days.
func (d *Draft) revoke(l *directory.License) {
	switch {
	case l.Status == core.LicenseExpired:
		l.RevokedMillis = l.Terms.EndMillis
	case l.Status != core.LicenseRevoked:
		l.RevokedMillis = d.Now
	}
	l.Status, l.SuspendedMillis, l.Fresh = core.LicenseRevoked, 0, false
}

// owed returns the end of a revoked license's fees as Deal.OwedMillis has it: 0, unless that is after the revocation's day.
func owed(l *directory.License, until int64) int64 {
	if until <= midnight(l.RevokedMillis)+millisPerDay {
		return 0
	}
	return until
}
