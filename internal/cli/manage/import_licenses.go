package manage

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/importer"
)

// issuedLicense is a license that its vendor has issued.
type issuedLicense struct {
	importer.License
	ID     string
	Status core.LicenseStatus
}

func issuedOf(l *mgmt.AnyLicense) issuedLicense {
	e, t := &l.Entitlement, &l.Entitlement.SeatTerms
	return issuedLicense{ID: l.LicenseID, Status: core.LicenseStatus(l.Status), License: importer.License{
		Start: mgmt.Value(l.Contract.StartDate), End: cmp.Or(mgmt.Value(l.Contract.EndDate), importer.Forever),
		Seats: e.CommitQty, Overage: e.MaxOverage, Version: mgmt.Value(l.Product.Version),
		Terms: importer.Terms{
			Share: t.Share, LingerSeconds: t.LingerSeconds, BorrowDays: t.MaxBorrowDays, NamedUsers: t.NamedUsers, NamedChangeDays: t.NamedUserChangeDays,
		},
	}}
}

// compareVendor finds the changes of products and licenses.
func (j *importJob) compareVendor(ctx context.Context, a *publicAPI) error {
	if !slices.ContainsFunc(j.plan.Products, func(p importer.Product) bool { return len(p.Licenses) > 0 }) {
		return nil
	}
	if j.tenant == "" {
		return cmdutil.Usagef("--tenant is missing: set the tenant that gets the licenses")
	}
	products, err := mgmt.All(a.Products(ctx))
	if err != nil {
		return err
	}
	licenses, err := mgmt.All(a.ListLicenses(ctx, mgmt.ListLicensesParams{TenantID: j.tenant}))
	if err != nil {
		return err
	}
	if err := j.findCustomer(ctx, a, licenses); err != nil {
		return err
	}
	listed, issued := map[string]bool{}, map[string][]issuedLicense{}
	for _, l := range licenses {
		issued[l.Product.ID] = append(issued[l.Product.ID], issuedOf(&l))
		j.know(l.Product.ID)
	}
	for _, p := range products {
		listed[p.ProductID] = true
		j.know(p.ProductID)
	}
	for _, p := range j.plan.Products {
		if len(p.Licenses) == 0 {
			continue
		}
		p.ID, _ = j.productID(&p)
		j.add(&importChange{Kind: "product", Name: p.ID, make: func(ctx context.Context) error {
			_, err := a.CreateProduct(ctx, mgmt.NewProduct{ProductID: p.ID, Name: p.Name})
			return err
		}}, listed[p.ID])
		j.compareLicenses(a, &p, issued[p.ID])
	}
	return nil
}

// findCustomer looks up the tenant's account. A new one must be named, so that a mistyped tenant gets nothing.
func (j *importJob) findCustomer(ctx context.Context, a *publicAPI, licenses []mgmt.AnyLicense) error {
	// The search does not find a customer that has not signed up yet.
	for _, l := range licenses {
		if l.Status != string(core.LicenseRevoked) {
			j.crmAccount, j.customerName = cmp.Or(j.crmAccount, l.Customer.CRMAccountID), cmp.Or(j.customerName, l.Customer.Name)
		}
	}
	found, err := a.SearchCustomers(ctx, mgmt.SearchCustomersParams{TenantID: j.tenant})
	if err != nil {
		return err
	}
	j.crmAccount = cmp.Or(j.crmAccount, found.Customer.CRMAccountID)
	j.customerName = cmp.Or(j.customerName, cmp.Or(found.Customer.CompanyName, j.tenant))
	if j.crmAccount == "" {
		return cmdutil.Usagef("the tenant %s is not a customer of this vendor yet: add --crm-account with its account in the CRM, or any id of your own", j.tenant)
	}
	return nil
}

// compareLicenses pairs a product's planned licenses, in the order of their days, with the issued ones in their way.
func (j *importJob) compareLicenses(a *publicAPI, p *importer.Product, issued []issuedLicense) {
	var live []issuedLicense
	var have, want, revoked []string
	describe := func(l importer.License) string { return l.Period(j.today) + ": " + l.Describe() }
	slices.SortFunc(issued, func(a, b issuedLicense) int { return strings.Compare(a.Start, b.Start) })
	for _, l := range issued {
		switch {
		case !slices.ContainsFunc(p.Licenses, l.Overlaps):
		case l.Status == core.LicenseRevoked:
			revoked = append(revoked, "revoked "+l.ID)
		default:
			live, have = append(live, l), append(have, describe(l.License))
		}
	}
	for _, l := range p.Licenses {
		want = append(want, describe(l))
	}
	c := &importChange{Kind: "license", Name: p.ID, Remark: licenseStates(live)}
	// An import that was interrupted has made the first ones. But what was revoked must not come back unasked.
	begun := len(have) <= len(want) && slices.Equal(have, want[:len(have)])
	if !begun || len(revoked) > 0 && len(have) < len(want) {
		if begun {
			have = append(have, revoked...)
		}
		c.Difference = importer.Difference(have, want)
	}
	switch {
	case len(live) > len(want):
		c.Remark = "revoke " + live[len(live)-1].ID + " first"
	case len(live) > 0 && live[0].Start <= j.today && p.Licenses[0].Start > j.today:
		c.Remark = "let " + live[0].ID + " end before " + p.Licenses[0].Start + " first"
	default:
		c.make = func(ctx context.Context) error {
			err := j.amend(ctx, a, p.Licenses, live)
			for i := len(live); i < len(p.Licenses) && err == nil; i++ {
				var made mgmt.GeneratedLicense
				// The same id for the same attempt: two imports at once make one license.
				opportunity := fmt.Sprintf("import-%s-%d", j.tenant, len(issued)+1)
				if made, err = a.GenerateLicense(ctx, j.newLicense(p, p.Licenses[i], opportunity)); err == nil {
					l := issuedLicense{License: p.Licenses[i], ID: made.LicenseID, Status: core.LicenseStatus(made.Status)}
					issued, live = append(issued, l), append(live, l)
				}
			}
			c.Remark = licenseStates(live)
			return err
		}
	}
	j.add(c, len(live) == len(want))
}

// licenseStates lists licenses, with their status unless they are provisioned.
func licenseStates(licenses []issuedLicense) string {
	var states []string
	for _, l := range licenses {
		if l.Status != core.LicenseProvisioned {
			l.ID += " (" + string(l.Status) + ")"
		}
		states = append(states, l.ID)
	}
	return strings.Join(states, ", ")
}

// amend gives issued licenses the planned terms, and leaves their prices. No two may overlap on the way,
// so those that end later than before come last, the latest first.
func (j *importJob) amend(ctx context.Context, a *publicAPI, planned []importer.License, live []issuedLicense) error {
	var order, longer []int
	for i := range live {
		switch have, want := live[i].License, planned[i]; {
		case want.End > have.End:
			longer = slices.Insert(longer, 0, i)
		case have.Period(j.today) != want.Period(j.today) || have.Describe() != want.Describe():
			order = append(order, i)
		}
	}
	for _, i := range append(order, longer...) {
		want := planned[i]
		change := mgmt.LicenseChange{
			Product: mgmt.LicenseChangeProduct{Version: &want.Version},
			Entitlement: mgmt.LicenseChangeEntitlement{
				TotalLicenses: new(want.Seats + want.Overage), CommitQty: &want.Seats, MaxOverage: &want.Overage, SeatTerms: seatTerms(want.Terms),
			},
			Contract: mgmt.LicenseChangeContract{EndDate: &want.End},
		}
		if want.End == importer.Forever {
			change.Contract.AutoRenew = new(false)
		}
		if live[i].Start > j.today {
			change.Contract.StartDate = &want.Start
		}
		if _, err := a.AmendLicense(ctx, live[i].ID, change); err != nil {
			return err
		}
	}
	return nil
}

func seatTerms(t importer.Terms) mgmt.NewSeatTerms {
	return mgmt.NewSeatTerms{
		Share: t.Share, LingerSeconds: &t.LingerSeconds, MaxBorrowDays: &t.BorrowDays, NamedUsers: &t.NamedUsers, NamedUserChangeDays: &t.NamedChangeDays,
	}
}

// newLicense returns the request that generates a license.
func (j *importJob) newLicense(p *importer.Product, l importer.License, opportunity string) mgmt.NewLicense {
	return mgmt.NewLicense{
		CRMOpportunityID: opportunity,
		Customer:         mgmt.NewLicenseCustomer{CRMAccountID: j.crmAccount, Name: j.customerName, TenantID: &j.tenant},
		Product:          mgmt.NewLicenseProduct{ID: p.ID, Name: &p.Name, Version: &l.Version},
		Entitlement: mgmt.NewLicenseEntitlement{
			TotalLicenses: l.Seats + l.Overage, CommitQty: l.Seats, MaxOverage: l.Overage, SeatTerms: seatTerms(l.Terms),
			Pricing: mgmt.NewLicensePricing{CommitFeeMonthly: "0", OveragePerUse: "0", Currency: j.currency},
		},
		Contract: mgmt.NewLicenseContract{StartDate: l.Start, EndDate: &l.End},
	}
}
