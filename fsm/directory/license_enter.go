package directory

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(OpLicensesEnter, (*state).enterLicenses)
}

// Account returns the CRM account that the license belongs to. A license that was made with its
// tenant belongs to none in particular, and the tenant's id serves; bills name the tenant instead.
func (l *License) Account() string { return cmp.Or(l.CRMAccount, string(l.TenantID)) }

// enterLicenses enters licenses that a tenant's group has.
func (s *state) enterLicenses(c *EnterLicenses) *Ack {
	if c.All && s.cluster != nil && !s.cluster.AllLicenses {
		s.cluster.AllLicenses = true
		s.put([]byte{kindCluster}, s.cluster)
	}
	tenant := s.tenants[c.TenantID]
	if (tenant == nil) != (c.RemovedMillis != 0) {
		return &Ack{}
	}
	slices.SortFunc(c.Licenses, func(a, b license.License) int {
		return cmp.Or(cmp.Compare(a.VendorID, b.VendorID), cmp.Compare(a.ID, b.ID))
	})
	fresh := make([]*License, 0, len(c.Licenses))
	for i := range c.Licenses {
		g := &c.Licenses[i]
		if s.licenses.byID[g.ID] != nil || len(fresh) > 0 && fresh[len(fresh)-1].ID == g.ID {
			continue
		}
		if len(fresh) > 0 && fresh[0].VendorID != g.VendorID {
			s.licenses.add(fresh...)
			fresh = fresh[:0]
		}
		l := c.Entered(g)
		if tenant != nil {
			l.CreatedMillis, l.ProvisionedMillis = tenant.CreatedMillis, tenant.CreatedMillis
		}
		l.SetLengthFrom(g.StartMillis, s.out.Format())
		fresh = append(fresh, l)
		s.touch(l)
		s.put(keyLicense(l.ID), l)
	}
	s.licenses.add(fresh...)
	return &Ack{}
}

// Entered returns the directory's record of one of the licenses.
func (c *EnterLicenses) Entered(g *license.License) *License {
	l := &License{
		ID: g.ID, VendorID: g.VendorID, TenantID: c.TenantID, OpportunityID: string(g.ID), ProductID: g.ProductID, ProductName: g.ProductName,
		Company: c.Company, Terms: license.Contract{Terms: g.Terms, Cycle: core.BillingMonthly},
		Prices: []Price{{FromMillis: g.StartMillis, CommitFeeMinor: g.CommitFeeMinor, OverageFeeMinor: g.OverageFeeMinor, CommitQty: g.CommitQty}},
		Status: core.LicenseProvisioned, Revision: 1, Synced: 1,
	}
	if c.RemovedMillis != 0 {
		l.Status, l.RevokedMillis = core.LicenseRevoked, c.RemovedMillis
	}
	return l
}
