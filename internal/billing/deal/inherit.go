package deal

import (
	"cmp"
	"math"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// source returns the license that another inherits from at a time: the one with the latest start up to then, even if
// it has ended.
func (d *Draft) source(heir *directory.License, at int64) (last *directory.License) {
	for _, o := range d.all {
		if o == heir || !bequeaths(o) || o.Terms.StartMillis > at || IsTrial(o) && priced(&heir.Terms) {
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

// IsTrial reports whether a license never had a price. An imported one lacks it only because license files have none.
func IsTrial(l *directory.License) bool {
	return !pricedBefore(l, l.Terms, math.MaxInt64) && !strings.HasPrefix(l.OpportunityID, core.ImportedOpportunity)
}

// inherit gives a license some terms of another, each from the day on which the other has it. A license that has scheduled
// terms of its own keeps its day.
func (d *Draft) inherit(heir *directory.License, fields license.AmendFields, source *directory.License) {
	take := func(own, its license.Contract) license.Contract {
		its.Seats.NamedUsers = placesFor(&its, own.CommitQty)
		return own.Amended(fields, &its)
	}
	had, until := d.inForce(heir), heir.Terms.Former.UntilMillis
	if differences(&had, &heir.Terms)&^heir.Deal.Inherited == 0 {
		until = cmp.Or(source.Terms.Former.UntilMillis, until)
	}
	heir.Terms = take(heir.Terms, source.Terms)
	d.schedule(heir, new(take(had, source.InForce(d.today(heir)))), until)
}

// heirs returns the licenses that change because they inherit terms that one changes. They get no item: they follow again if
// that change is accepted or refused.
func (d *Draft) heirs(was, next *directory.License) (all []*directory.License) {
	had, kept := d.inForce(was), d.inForce(next)
	changed := differences(&was.Terms, &next.Terms) | differences(&had, &kept) | differences(&kept, &next.Terms)
	if changed&license.AmendCommitQty != 0 && next.Terms.Seats.NamedUsers == placesFor(&was.Terms, next.Terms.CommitQty) { // they only follow the seats
		changed &^= license.AmendNamedUsers
	}
	for _, o := range d.all {
		fields := changed & o.Deal.Inherited
		if fields == 0 || over(o) || d.source(o, max(o.Terms.StartMillis, d.Now)) != d.License(was.ID) {
			continue
		}
		heir := d.copyOf(o)
		d.inherit(heir, fields, next)
		if keepOffer(o, heir); !same(d.copyOf(o), heir) {
			all = append(all, heir)
		}
	}
	return all
}

// inheritPlaces gives an add-on that had no committed seats, and so no places of its own, those in proportion to its license.
func (d *Draft) inheritPlaces(was, next *directory.License) {
	first := was.Terms.CommitQty == 0 && next.Terms.CommitQty > 0 || d.inForce(was).CommitQty == 0 && d.inForce(next).CommitQty > 0
	if !next.Terms.AddOn || !first || next.Deal.Inherited&license.AmendNamedUsers == 0 {
		return
	}
	if from := d.source(next, max(next.Terms.StartMillis, d.Now)); from != nil {
		d.inherit(next, license.AmendNamedUsers, from)
	}
}

// withTerms returns a contract with some fields of another. Named places that are left out follow the committed seats.
func withTerms(c license.Contract, fields license.AmendFields, to *license.Contract) license.Contract {
	next := c.Amended(fields, to)
	if fields&license.AmendNamedUsers == 0 {
		next.Seats.NamedUsers = placesFor(&c, next.CommitQty)
	}
	return next
}

// placesFor returns a contract's named places in proportion to other committed seats, rounded up. Without committed
// seats there is no proportion, and the places stay: the tenant's group doesn't count those that such an add-on has inherited.
func placesFor(c *license.Contract, seats int64) int32 {
	places := int64(c.Seats.NamedUsers)
	if c.CommitQty == 0 || seats == 0 {
		return c.Seats.NamedUsers
	}
	return int32(min((places*seats+c.CommitQty-1)/c.CommitQty, core.MaxLicensedNames))
}
