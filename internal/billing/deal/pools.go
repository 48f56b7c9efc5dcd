package deal

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// OpensPool reports whether a generation is for the first main license of its product. Only that needs Draft.Others.
func (d *Draft) OpensPool(c *directory.GenerateLicense) bool {
	return !c.Terms.AddOn && d.source(nil, c.Terms.StartMillis) == nil
}

// fromOtherPools returns the terms that a license can inherit from those whose place it takes in other pools.
func (d *Draft) fromOtherPools(l *directory.License) (fields license.AmendFields, agreed license.Contract) {
	products := weighted(l)
	if len(products) == 0 {
		products = []core.ProductID{l.ProductID}
	}
	fields = license.AmendSeatTerms &^ (license.AmendWeights | license.AmendAttributes)
	missing, first := products, true
	for i := range d.Others {
		o := &d.Others[i]
		if !bequeaths(o) || !endsAt(o, l.Terms.StartMillis) {
			continue
		}
		lacks := notIn(o, products)
		if len(lacks) == len(products) {
			continue
		}
		if len(lacks) > 0 {
			fields &^= license.AmendShare // products that took a seat each would take one together
		}
		its := o.Terms
		its.Seats.Metering.IncludedUses = 0 // they are in another pool's units
		if first {
			agreed = its
		} else {
			fields &^= license.AmendNamedUsers // each has its own list of names
		}
		for field := license.AmendFields(1); field != 0; field <<= 1 {
			if agreed.Amended(field, &its) != agreed {
				fields &^= field
			}
		}
		missing, first = notIn(o, missing), false
	}
	if len(missing) > 0 {
		return 0, agreed
	}
	return fields, agreed
}

// endsAt reports whether a license ends at a midnight, or was revoked on the day that begins then.
func endsAt(l *directory.License, at int64) bool {
	if l.Status == core.LicenseRevoked {
		return midnight(l.RevokedMillis) == at
	}
	return l.Terms.EndMillis == at && (!l.Terms.AutoRenew || over(l))
}

func weighted(l *directory.License) (products []core.ProductID) {
	for _, w := range l.Terms.Seats.Weights.List() {
		products = append(products, w.ProductID)
	}
	return products
}

// notIn returns the products that can't draw on a license.
func notIn(l *directory.License, products []core.ProductID) []core.ProductID {
	has := append(weighted(l), l.ProductID)
	return slices.DeleteFunc(slices.Clone(products), func(p core.ProductID) bool { return slices.Contains(has, p) })
}
