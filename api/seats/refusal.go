package seats

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// refusalOf words the refusal of an operation. where is as for problem.OfLease.
func (c *call) refusalOf(r *license.LeaseResult, o *body.Operation, where string) *problem.Problem {
	several := func(why core.Why) bool { return len(o.User) > 0 && c.othersCouldServe(r, o, why) } // only checkouts have a user
	return problem.OfLease(r, where, several).SentBy(o.User, c.Caller.Hostname)
}

// othersCouldServe reports whether the numbers of a checkout's refusal, which the machine takes from one pool or license, may
// not hold for all that it could have had.
func (c *call) othersCouldServe(r *license.LeaseResult, o *body.Operation, why core.Why) bool {
	var asked license.Checkout
	c.fillCheckout(&asked, o)
	if asked.Options != nil && len(asked.Options.Fallbacks) > 0 {
		return true
	}
	all, err := c.licensesInForce(cmp.Or(r.Lease.ProductID, asked.ProductID))
	if err != nil { // the refusal stands, without numbers
		return true
	}
	all = slices.DeleteFunc(slices.Clone(all), func(l *license.License) bool {
		return asked.VendorID != "" && l.VendorID != asked.VendorID ||
			why == core.WhyNotNamed && l.Seats.NamedUsers == 0 || why == core.WhyBorrowTooLong && l.Seats.BorrowDays == 0
	})
	return slices.ContainsFunc(all, func(l *license.License) bool {
		if why == core.WhyBorrowTooLong {
			return l.Seats.BorrowDays != all[0].Seats.BorrowDays
		}
		return l.ProductID != all[0].ProductID || why == core.WhyVersionNotCovered && l.Constraint != all[0].Constraint
	})
}

// licensesInForce returns those that have a product, or a weight for it. A batch reads each product's once.
func (c *call) licensesInForce(product core.ProductID) (all []*license.License, err error) {
	if c.batch != nil && c.batch.inForce[product] != nil {
		return c.batch.inForce[product], nil
	}
	now, ask := c.Shard.Now().UnixMilli(), license.ListLicenses{ProductID: product, Limit: core.MaxListLimit}
	for more := true; more; more = ask.Cursor != "" {
		page, _, err := shard.Read(c.Context(), c.Shard, c.Tenant, license.QueryLicenses, &ask, shard.ReadOptions{})
		if err != nil {
			return nil, err
		}
		for i := range page.Items {
			if l := &page.Items[i].License; l.Status == core.LicenseProvisioned && l.StartMillis <= now && (l.EndMillis == 0 || l.AutoRenew || now < l.EndMillis) {
				all = append(all, l)
			}
		}
		ask.Cursor = page.Next
	}
	if b := c.batch; b != nil {
		if b.inForce == nil {
			b.inForce = make(map[core.ProductID][]*license.License)
		}
		b.inForce[product] = all
	}
	return all, nil
}
