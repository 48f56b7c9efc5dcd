package billing

import (
	"slices"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// MarkWeighted sets Weighted in the contracts that run beside one with weights, which hold for the whole pool.
func MarkWeighted(contracts []*ContractLine) {
	type pool struct {
		tenant  core.TenantID
		vendor  core.VendorID
		product core.ProductID
	}
	weighted := make(map[pool][]*ContractLine)
	for _, c := range contracts {
		if of := (pool{c.Tenant, c.Vendor, c.Product}); c.Weighted {
			weighted[of] = append(weighted[of], c)
		}
	}
	for _, c := range contracts {
		c.Weighted = c.Weighted || slices.ContainsFunc(weighted[pool{c.Tenant, c.Vendor, c.Product}], func(o *ContractLine) bool {
			return (c.AddOn || o.AddOn) && c.expected().intersect(o.expected()).Count() > 0
		})
	}
}

// overageDays returns the days of a month that are in the license's term, or else the month: a grace can be charged.
func (c *ContractLine) overageDays(m Month) Range {
	if days := c.expected().intersect(m.Days()); days.Count() > 0 {
		return days
	}
	return m.Days()
}
