package tenant

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// weighedBy returns the license whose weights apply to l: an add-on need not repeat them.
func weighedBy(l *supply.License) *supply.License {
	if l.AddOn && l.Weights() == nil {
		return l.Line().Lead()
	}
	return l
}

// everyProduct reports whether ok holds for all that a license is bought for: the products that have a weight in it, or else its own.
func everyProduct(l *supply.License, ok func(core.ProductID) bool) bool {
	if weights := weighedBy(l).Weights(); weights != nil {
		return !slices.ContainsFunc(weights, func(w supply.Weight) bool { return !ok(w.ProductID) })
	}
	return ok(l.ProductID)
}

// suppliers returns the licenses of l's vendor that name a product, in any pool, unless they are revoked or suspended.
func suppliers(l *supply.License, product core.ProductID) []*supply.License {
	return slices.DeleteFunc(slices.Concat(seats.TenantOf(l).Products[product], seats.TenantOf(l).Weighing[product]), func(other *supply.License) bool {
		return other.VendorID != l.VendorID || other.Status == core.LicenseRevoked || other.Status == core.LicenseSuspended
	})
}

// supplyCost estimates how many records of a stretch it takes to look at the suppliers of a license's weights.
func supplyCost(l *supply.License) int {
	weights := weighedBy(l).Weights()
	if weights == nil {
		return 0
	}
	return len(weights) * (1 + len(seats.TenantOf(l).Weighing[weights[0].ProductID])/seats.ScanShare)
}

// licensedUntil is core.LicensedUntil for the pool of l.
func licensedUntil(l *supply.License, licenses []*supply.License, now int64) int64 {
	terms := make([]core.Term, len(licenses))
	for i, other := range licenses {
		terms[i] = core.Term{StartMillis: other.StartMillis, EndMillis: other.EndMillis, OtherPool: other.ProductID != l.ProductID}
		if other.EndMillis == 0 || other.AutoRenew {
			terms[i].EndMillis = core.NoEnd
		}
	}
	return core.LicensedUntil(terms, now)
}

// poolEnd returns when the first product of l's pool ends, or 0 if the pool has no license in force.
func poolEnd(l *supply.License, now int64) int64 {
	end, seen := core.NoEnd, map[core.ProductID]bool{}
	for _, own := range seats.TenantOf(l).Products[l.ProductID] {
		if own.VendorID != l.VendorID || !own.InForce(now) {
			continue
		}
		everyProduct(own, func(product core.ProductID) bool {
			if !seen[product] {
				end, seen[product] = min(end, licensedUntil(l, suppliers(l, product), now)), true
			}
			return true
		})
	}
	if len(seen) == 0 {
		return 0
	}
	return end
}

// nextLicense returns the license that follows one without a gap, or nil.
func nextLicense(l *supply.License) *supply.License {
	if l.AddOn {
		return l.Successor()
	}
	for _, next := range seats.TenantOf(l).Products[l.ProductID] {
		if next.VendorID == l.VendorID && !next.AddOn && next.StartMillis == l.EndMillis && next.Status != core.LicenseRevoked {
			return next
		}
	}
	return nil
}

// followed reports whether a license has a successor in its own pool, or successors in others for each of its products.
func followed(l *supply.License) bool {
	return nextLicense(l) != nil || !l.AutoRenew && everyProduct(l, func(product core.ProductID) bool {
		others := slices.DeleteFunc(suppliers(l, product), func(other *supply.License) bool { return other.ProductID == l.ProductID })
		return licensedUntil(l, append(others, l), l.StartMillis) > l.EndMillis
	})
}

// takesOver returns the license of another pool whose product passes to the first license of l's pool, and when. It is nil unless
// that is soon, or was in the last days.
func takesOver(l *supply.License, now int64) (from *supply.License, at int64) {
	const ahead, back = core.ContractEndsDays * calendar.Day, core.ExpiredDays * calendar.Day
	if l.AddOn || l.Predecessor() != nil || l.StartMillis > now+ahead {
		return nil, 0
	}
	t := seats.TenantOf(l)
	everyProduct(l, func(product core.ProductID) bool {
		for _, old := range slices.Concat(t.Products[product], t.Weighing[product]) {
			end := old.EndMillis
			if old.Status == core.LicenseRevoked {
				end = old.EndedAt()
			} else if old.AutoRenew || nextLicense(old) != nil {
				continue
			}
			other := old.VendorID == l.VendorID && old.ProductID != l.ProductID && !old.AddOn && old.Number() < l.Number()
			at = max(end, l.StartMillis)
			if other && end > max(old.StartMillis, l.StartMillis-ahead) && now-back < at && at <= now+ahead && (l.AutoRenew || !l.Ended(at)) {
				from = old
				return false
			}
		}
		return true
	})
	return from, at
}

// shrinks reports whether what follows a license has fewer seats, or lacks one of its products.
func shrinks(l *supply.License) bool {
	next := nextLicense(l)
	if next != nil && (next.CommitQty < l.CommitQty || next.Total < l.Total) {
		return true
	}
	return !everyProduct(l, func(product core.ProductID) bool {
		if next != nil && (l.Weights() == nil || next.WeightOf(product) != nil) {
			return true
		}
		var commit, total int64 // the product's seats that begin, less those that end
		for _, other := range suppliers(l, product) {
			units := int64(1)
			if w := other.WeightOf(product); w != nil {
				units = w.Units
			}
			if other.StartMillis == l.EndMillis {
				commit, total = commit+other.CommitQty/units, total+other.Total/units
			} else if other.EndMillis == l.EndMillis && !other.AutoRenew {
				commit, total = commit-other.CommitQty/units, total-other.Total/units
			}
		}
		return commit >= 0 && total >= 0
	})
}

// revokedLately reports whether a license was revoked within its term in the last days, and no later one has taken its place.
func revokedLately(l *supply.License, now int64) bool {
	replaces := func(other *supply.License) bool {
		return other.Serving() && other.Number() > l.Number() && (other.AddOn == l.AddOn || other.ProductID != l.ProductID)
	}
	return l.Status == core.LicenseRevoked && now-l.EndedMillis < core.ExpiredDays*calendar.Day && l.EndedMillis >= l.StartMillis && !l.Ended(l.EndedMillis) &&
		!slices.ContainsFunc(l.Line().InForce(), replaces) &&
		!everyProduct(l, func(product core.ProductID) bool { return slices.ContainsFunc(suppliers(l, product), replaces) })
}

// lapsed reports whether a license has ended in the last days, and no other has run since for its product, or for each that it has a weight for.
func lapsed(l *supply.License, now int64) bool {
	serves := func(other *supply.License) bool {
		return other.VendorID == l.VendorID && other.StartMillis <= now && (!other.Over(now) || other.EndedAt() > l.EndedAt())
	}
	missing := func(product core.ProductID) bool {
		return !slices.ContainsFunc(seats.TenantOf(l).Products[product], serves) && !slices.ContainsFunc(seats.TenantOf(l).Weighing[product], serves)
	}
	return l.Line().Merged() && l.Over(now) && l.EndedAt() >= l.StartMillis && now-l.EndedAt() < core.ExpiredDays*calendar.Day &&
		missing(l.ProductID) && (l.Weights() == nil || slices.ContainsFunc(l.Weights(), func(w supply.Weight) bool { return missing(w.ProductID) }))
}
