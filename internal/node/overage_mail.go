package node

import (
	"context"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// spentForMail returns what the overage of a license's product has cost this month, or nothing if a user may not see costs.
func (n *Node) spentForMail(ctx context.Context, tenant core.TenantID, user core.UserID, id core.LicenseID) (spent core.Money, err error) {
	r := n.Shard.NewReader(shard.ReadOptions{})
	users, err := shard.FromAccount(ctx, r, tenant, license.QueryUsers, &license.ListUsers{ID: user, Limit: 1})
	if err != nil || user == "" || !users.Items[0].Role.May(core.ActViewCosts) {
		return spent, err
	}
	one, err := shard.FromAccount(ctx, r, tenant, license.QueryLicenses, &license.ListLicenses{ID: id, Limit: 1})
	if err != nil || id == "" {
		return spent, err
	}
	l := one.Items[0].License
	spent.Currency = l.Currency
	list := license.ListLicenses{ProductID: l.ProductID, Limit: core.MaxListLimit}
	for more := true; more; more = list.Cursor != "" {
		page, err := shard.FromAccount(ctx, r, tenant, license.QueryLicenses, &list)
		if err != nil {
			return core.Money{}, err
		}
		for _, o := range page.Items {
			if its := &o.License; its.VendorID == l.VendorID && its.ProductID == l.ProductID && its.Currency == l.Currency {
				spent.Minor += o.OverageMinor
			}
		}
		list.Cursor = page.Next
	}
	return spent, nil
}
