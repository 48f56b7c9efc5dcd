package deal

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Generate decides a new license. It completes the command with what the license inherits, and returns its deal.
func (d *Draft) Generate(c *directory.GenerateLicense) directory.Deal {
	l := c.License(d.Now)
	l.Deal = directory.Deal{}
	if from := d.source(l, l.Terms.StartMillis); from != nil {
		l.Deal.Inherited = c.Terms.Seats.Defaults() &^ c.Without
		l.Terms = c.Terms.Amended(l.Deal.Inherited, &from.Terms)
		at := max(d.Now, l.Terms.StartMillis)
		if kept := c.Terms.Amended(l.Deal.Inherited, new(from.InForce(at))); c.Terms.AddOn && Waits(from, at) && narrower(&kept, &l.Terms) {
			keep(l, &kept, from.Terms.Former.UntilMillis, 0) // it inherits the wait too
		}
		c.Terms = l.Terms
		if from.Terms.AutoRenew && !over(from) && !c.Terms.AddOn {
			l.Deal.Succeeds = from.ID
		}
	} else if !c.Terms.AddOn {
		fields, agreed := d.fromOtherPools(l)
		l.Deal.Inherited = fields & c.Terms.Seats.Defaults() &^ c.Without
		l.Terms = c.Terms.Amended(l.Deal.Inherited, &agreed)
		c.Terms = l.Terms
	}
	d.sell(l)
	return l.Deal
}

// source returns the license that another inherits from at a time: the one with the latest start up to then, even if
// it has ended.
func (d *Draft) source(heir *directory.License, at int64) (last *directory.License) {
	for _, o := range d.all {
		if o == heir || !bequeaths(o) || o.Terms.StartMillis > at {
			continue
		}
		if last == nil || cmp.Or(cmp.Compare(o.Terms.StartMillis, last.Terms.StartMillis), cmp.Compare(o.CreatedMillis, last.CreatedMillis)) >= 0 {
			last = o
		}
	}
	return last
}

// bequeaths reports whether others can inherit from a license. Add-ons and licenses that came to nothing don't count.
func bequeaths(o *directory.License) bool {
	unfit := o.Refused > 0 && !delivered(o) && o.Status != core.LicenseWaitingForTenant
	void := unfit || o.Deal.Annulled || o.Deal.CutMillis != 0 || o.Status == core.LicenseRevoked && (o.RevokedMillis < o.Terms.StartMillis || o.Synced == 0)
	return !void && !o.Terms.AddOn
}

// bequeath passes an amendment on to the licenses that inherit those terms.
func (d *Draft) bequeath(l *directory.License, c *directory.AmendLicense) *Refusal {
	for _, heir := range d.all {
		fields := c.Fields & heir.Deal.Inherited
		if fields == 0 || over(heir) || d.source(heir, max(heir.Terms.StartMillis, d.Now)) != l {
			continue
		}
		its := &directory.AmendLicense{Fields: fields, Terms: l.Terms, Paid: directory.Paid{InAdvance: c.Paid.InAdvance}}
		if refusal := d.amend(heir, its, heir.Deal.Inherited); refusal != nil {
			return refusal
		}
	}
	return nil
}

// sell gives a license that has not reached its customer the deal with which it will.
func (d *Draft) sell(l *directory.License) {
	deal := &l.Deal
	deal.OwnPrice, deal.OfferTold, deal.Items = true, false, nil
	d.note(l, directory.Item{Kind: core.ItemLicense, FromMillis: l.Terms.StartMillis})
	held, offer := d.replaces(l)
	deal.HeldMillis, deal.OfferMillis, deal.AcceptedMillis = held, 0, 0
	if offer {
		deal.HeldMillis, deal.OfferMillis, deal.AcceptedMillis = 0, held, held
	}
}

// replaces returns the end of the paid days whose place a license takes, or 0, and whether it does so on worse terms. An
// add-on takes the place of add-ons, and of other licenses only if none of those is left. Where several licenses
// come into question, it is enough to match one.
func (d *Draft) replaces(l *directory.License) (held int64, worseThanAll bool) {
	t := &l.Terms
	alone := !slices.ContainsFunc(d.all, func(o *directory.License) bool { return !o.Terms.AddOn && !over(o) })
	matched := false
	for _, o := range d.all {
		gone := o.Status == core.LicenseRevoked || o.Terms.EndMillis != 0 && o.Terms.EndMillis <= t.StartMillis
		slip := o.Deal.Annulled && midnight(o.RevokedMillis) == midnight(o.CreatedMillis)
		switch {
		case !gone, slip, o.Synced == 0, o.Deal.CutMillis != 0:
		case o.Terms.AddOn != t.AddOn && !(t.AddOn && alone):
		case o.Deal.HeldMillis <= max(t.StartMillis, o.Terms.StartMillis, d.Now), t.EndMillis != 0 && t.EndMillis <= o.Terms.StartMillis:
		default:
			had := d.morning(o)
			held = max(held, o.Deal.HeldMillis)
			first := d.neverPriced(o, &had)
			backdates := o.Deal.Annulled && !first && max(t.StartMillis, o.Terms.StartMillis) < midnight(d.Now) && t.CommitFeeMinor > had.CommitFeeMinor
			matched = matched || o.Terms.Currency == t.Currency && !worse(&had, t, first) && !backdates
		}
	}
	return held, held != 0 && !matched
}

// keepEnded keeps a license from renewing again if the one that follows it comes to nothing.
func (d *Draft) keepEnded(l *directory.License) {
	for _, o := range d.all {
		if o.Deal.Succeeds == l.ID || slices.Contains(o.Ended, l.ID) {
			next := *o
			next.Deal.Succeeds = ""
			next.Ended = slices.DeleteFunc(slices.Clone(o.Ended), func(id core.LicenseID) bool { return id == l.ID })
			d.store(o, &next)
		}
	}
}

// End decides a vendor's revocation, annulment or waiver. Repeating it changes nothing.
func (d *Draft) End(c *directory.SetLicenseStatus) *Refusal {
	l := d.License(c.ID)
	next := d.copyOf(l)
	if delivered(l) && !over(l) {
		next.Deal.HeldMillis = d.paidUntil(next, c.Paid)
	}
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
		next.Deal.Annulled = c.Annul
		d.revoke(next)
		d.revise(l, next, core.EventLicenseRevoked)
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
