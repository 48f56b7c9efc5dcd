package manage

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/importer"
)

// issuedLicense is a license in replies to its vendor.
type issuedLicense struct {
	ID       string             `json:"license_id"`
	Status   core.LicenseStatus `json:"status"`
	Customer struct {
		Account string `json:"crm_account_id"`
		Name    string `json:"name"`
	} `json:"customer"`
	Product struct {
		ID      string `json:"id"`
		Version string `json:"version"`
	} `json:"product"`
	Entitlement struct {
		Seats   int64          `json:"commit_qty"`
		Overage int64          `json:"max_overage"`
		Terms   importer.Terms `json:"seat_terms"`
	} `json:"entitlement"`
	Contract struct {
		Start string `json:"start_date"`
		End   string `json:"end_date"`
	} `json:"contract"`
}

func (l *issuedLicense) license() importer.License {
	e := l.Entitlement
	return importer.License{
		Start: l.Contract.Start, End: cmp.Or(l.Contract.End, importer.Forever), Seats: e.Seats, Overage: e.Overage, Version: l.Product.Version, Terms: e.Terms,
	}
}

// compareVendor finds the changes of products and licenses.
func (j *importJob) compareVendor(ctx context.Context, a *publicAPI) error {
	if !slices.ContainsFunc(j.plan.Products, func(p importer.Product) bool { return len(p.Licenses) > 0 }) {
		return nil
	}
	if j.tenant == "" {
		return cmdutil.Usagef("--tenant is missing: set the tenant that gets the licenses")
	}
	products, err := listPublic[struct {
		ID string `json:"product_id"`
	}](ctx, a, "/api/v1/products", url.Values{})
	if err != nil {
		return err
	}
	licenses, err := listPublic[issuedLicense](ctx, a, "/api/v1/licenses", url.Values{"tenant_id": {j.tenant}})
	if err != nil {
		return err
	}
	if err := j.findCustomer(ctx, a, licenses); err != nil {
		return err
	}
	listed, issued := map[string]bool{}, map[string][]issuedLicense{}
	for _, l := range licenses {
		issued[l.Product.ID] = append(issued[l.Product.ID], l)
		j.know(l.Product.ID)
	}
	for _, p := range products {
		listed[p.ID] = true
		j.know(p.ID)
	}
	for _, p := range j.plan.Products {
		if len(p.Licenses) == 0 {
			continue
		}
		p.ID, _ = j.productID(&p)
		j.add(&importChange{Kind: "product", Name: p.ID, make: func(ctx context.Context) error {
			return a.call(ctx, http.MethodPost, "/api/v1/products", map[string]string{"product_id": p.ID, "name": p.Name}, nil)
		}}, listed[p.ID])
		j.compareLicenses(a, &p, issued[p.ID])
	}
	return nil
}

// findCustomer looks up the tenant's account. A new one must be named, so that a mistyped tenant gets nothing.
func (j *importJob) findCustomer(ctx context.Context, a *publicAPI, licenses []issuedLicense) error {
	// The search does not find a customer that has not signed up yet.
	for _, l := range licenses {
		if l.Status != core.LicenseRevoked {
			j.crmAccount, j.customerName = cmp.Or(j.crmAccount, l.Customer.Account), cmp.Or(j.customerName, l.Customer.Name)
		}
	}
	var found struct {
		Customer struct {
			Account string `json:"crm_account_id"`
			Name    string `json:"company_name"`
		} `json:"customer"`
	}
	query := url.Values{"tenant_id": {j.tenant}, "consistency": {"linearizable"}}
	if err := a.call(ctx, http.MethodGet, "/api/v1/customers/search?"+query.Encode(), nil, &found); err != nil {
		return err
	}
	j.crmAccount = cmp.Or(j.crmAccount, found.Customer.Account)
	j.customerName = cmp.Or(j.customerName, cmp.Or(found.Customer.Name, j.tenant))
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
	slices.SortFunc(issued, func(a, b issuedLicense) int { return strings.Compare(a.Contract.Start, b.Contract.Start) })
	for _, l := range issued {
		switch {
		case !slices.ContainsFunc(p.Licenses, l.license().Overlaps):
		case l.Status == core.LicenseRevoked:
			revoked = append(revoked, "revoked "+l.ID)
		default:
			live, have = append(live, l), append(have, describe(l.license()))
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
	case len(live) > 0 && live[0].Contract.Start <= j.today && p.Licenses[0].Start > j.today:
		c.Remark = "let " + live[0].ID + " end before " + p.Licenses[0].Start + " first"
	default:
		c.make = func(ctx context.Context) error {
			err := j.amend(ctx, a, p.Licenses, live)
			for i := len(live); i < len(p.Licenses) && err == nil; i++ {
				var made issuedLicense
				// The same id for the same attempt: two imports at once make one license.
				opportunity := fmt.Sprintf("import-%s-%d", j.tenant, len(issued)+1)
				if err = a.call(ctx, http.MethodPost, "/api/v1/licenses/generate", j.newLicense(p, p.Licenses[i], opportunity), &made); err == nil {
					issued, live = append(issued, made), append(live, made)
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
		switch have, want := live[i].license(), planned[i]; {
		case want.End > have.End:
			longer = slices.Insert(longer, 0, i)
		case have.Period(j.today) != want.Period(j.today) || have.Describe() != want.Describe():
			order = append(order, i)
		}
	}
	for _, i := range append(order, longer...) {
		want := planned[i]
		contract := map[string]any{"end_date": want.End}
		if want.End == importer.Forever {
			contract["auto_renew"] = false
		}
		if live[i].Contract.Start > j.today {
			contract["start_date"] = want.Start
		}
		body := map[string]any{"product": map[string]string{"version": want.Version}, "entitlement": entitlementOf(want), "contract": contract}
		if err := a.call(ctx, http.MethodPatch, "/api/v1/licenses/"+url.PathEscape(live[i].ID), body, nil); err != nil {
			return err
		}
	}
	return nil
}

func entitlementOf(l importer.License) map[string]any {
	return map[string]any{"total_licenses": l.Seats + l.Overage, "commit_qty": l.Seats, "max_overage": l.Overage, "seat_terms": l.Terms}
}

// newLicense returns the body that generates a license.
func (j *importJob) newLicense(p *importer.Product, l importer.License, opportunity string) map[string]any {
	entitlement := entitlementOf(l)
	entitlement["pricing"] = map[string]any{"commit_fee_monthly": 0, "overage_per_use": 0, "currency": j.currency}
	return map[string]any{
		"crm_opportunity_id": opportunity,
		"customer":           map[string]string{"crm_account_id": j.crmAccount, "name": j.customerName, "tenant_id": j.tenant},
		"product":            map[string]string{"id": p.ID, "name": p.Name, "version": l.Version},
		"entitlement":        entitlement,
		"contract":           map[string]string{"start_date": l.Start, "end_date": l.End},
	}
}
