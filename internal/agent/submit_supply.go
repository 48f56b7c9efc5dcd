package agent

import (
	"cmp"
	"slices"
	"time"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// supply is what the licenses in force can lend of a product.
type supply struct {
	named string // the id of one that is for named users; empty: none is
	// floating are the committed seats of the others in its pool, and free those of them that are not in use. The server
	// chooses the pool, so of several with named users the smallest counts.
	floating, free int64
	hasWeights     bool            // other products draw on the product's own pool
	products       map[string]bool // all that the tenant's licenses name
}

// idOf returns the product that the server takes a spelling for.
func (s *supply) idOf(product string) string {
	if s.products[product] {
		return product
	}
	return core.LowerName(product)
}

func weightsOf(license object) []object { return member[[]object](license, "weights") }

func supplyOf(licenses []object, wish Wish) supply {
	s, pools := supply{products: map[string]bool{}}, map[[2]string][]object{}
	today := time.Now().UTC().Format(time.DateOnly)
	for _, l := range licenses {
		for _, one := range append(weightsOf(l), l) {
			s.products[one.text("product_id")] = true
		}
		pool := [2]string{l.text("vendor_id"), l.text("product_id")}
		if cmp.Or(wish.VendorID, pool[0]) == pool[0] && l.text("status") == string(core.LicenseProvisioned) && l.text("start_date") <= today {
			pools[pool] = append(pools[pool], l)
		}
	}
	product := s.idOf(wish.ProductID)
	for pool, inForce := range pools {
		if pool[1] == product {
			s.add(inForce, 1)
			s.hasWeights = s.hasWeights || slices.ContainsFunc(inForce, func(l object) bool { return l.has("weights") })
		} else if units := unitsOf(product, inForce); units > 0 {
			s.add(inForce, units)
		}
	}
	return s
}

// unitsOf returns the lowest weight that the licenses of a pool give a product; 0: none.
func unitsOf(product string, pool []object) (units int64) {
	for _, l := range pool {
		for _, w := range weightsOf(l) {
			if its := w.number("units", 1); w.text("product_id") == product && (units == 0 || its < units) {
				units = its
			}
		}
	}
	return units
}

// add takes account of a pool in which a seat of the product takes so many units.
func (s *supply) add(pool []object, units int64) {
	var named string
	var floating, free int64
	for _, l := range pool {
		switch terms := member[object](l, "seat_terms"); {
		case terms.number("max_borrow_days", 0) == 0:
		case terms.number("named_users", 0) > 0:
			named = l.text("license_id")
		default:
			floating += l.number("commit_qty", 0)
			free += max(0, l.number("commit_qty", 0)-l.number("commit_in_use", 0))
		}
	}
	switch floating, free = floating/units, free/units; {
	case named == "":
	case s.named == "":
		s.named, s.floating, s.free = named, floating, free
	default:
		s.named, s.floating, s.free = min(s.named, named), min(s.floating, floating), min(s.free, free)
	}
}
