package manage

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/mgmt"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/importer"
)

// issuedLicense is a license that its vendor has issued. It has a Key if an import has made it for one line.
type issuedLicense struct {
	importer.License
	ID     string
	Status core.LicenseStatus
	AddOn  bool

	amended   bool // since it was made for its line
	displaced bool // by a line of another product
	imported  bool
	renews    bool
	currency  string
	metering  mgmt.Metering
}

// lineOpportunity matches the opportunity of a line's license:
//
//	import-<tenant>-<l: of a license file, r: of a report><the line's key>-<digest of its first terms>-<attempt>[-<the line's date>]
var lineOpportunity = regexp.MustCompile(`^import-.+-([lr])([0-9a-f]{10})-([0-9a-f]{10})-\d+(?:-(\d{4}-\d\d-\d\d))?$`)

func termsDigest(l importer.License) string { return importer.Digest(l.End + " " + l.Describe()) }

func issuedOf(l *mgmt.AnyLicense) issuedLicense {
	e, t := &l.Entitlement, &l.Entitlement.SeatTerms
	issued := issuedLicense{
		ID: l.LicenseID, Status: core.LicenseStatus(l.Status), AddOn: l.AddOn, currency: e.Pricing.Currency, metering: e.Metering,
		imported: strings.HasPrefix(l.CRMOpportunityID, core.ImportedOpportunity), renews: l.Contract.AutoRenew,
		Start: mgmt.Value(l.Contract.StartDate), End: cmp.Or(mgmt.Value(l.Contract.EndDate), importer.Forever),
		Seats: e.CommitQty, Overage: e.MaxOverage, Version: mgmt.Value(l.Product.Version), Attributes: e.Attributes,
		Terms: importer.Terms{
			Share: cmp.Or(t.Share, "none"), LingerSeconds: t.LingerSeconds, BorrowDays: t.MaxBorrowDays, NamedUsers: t.NamedUsers, NamedChangeDays: t.NamedUserChangeDays,
		},
	}
	for _, w := range e.Weights {
		issued.Weights = append(issued.Weights, importer.Weight(w))
	}
	issued.Issued = issued.Start // any line from before may have been counted or superseded in it
	if m := lineOpportunity.FindStringSubmatch(l.CRMOpportunityID); m != nil {
		issued.Reported, issued.Key, issued.amended, issued.Issued = m[1] == "r", m[2], m[3] != termsDigest(issued.License), m[4]
	}
	return issued
}

// compareVendor finds the changes of products and licenses.
func (j *importJob) compareVendor(ctx context.Context, a *publicAPI) error {
	if !j.hasLicenses() {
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
	if err := j.mergePackages(func(pool *importer.Product, id string, _ []importer.License) bool {
		apart := slices.ContainsFunc(licenses, func(l mgmt.AnyLicense) bool {
			return l.Product.ID == pool.ID || len(l.Entitlement.Weights) == 1 && packageOf(l.Product.ID, id) != ""
		})
		return !apart && slices.ContainsFunc(issued[id], func(l issuedLicense) bool {
			return l.Key == "" && !l.AddOn && (l.imported || l.End >= j.today) || l.Key != "" && l.Reported
		})
	}); err != nil {
		return err
	}
	return j.compareProducts(a, listed, issued)
}

func (j *importJob) compareProducts(a *publicAPI, listed map[string]bool, issued map[string][]issuedLicense) error {
	// served are the products that have seats of a license file, and packages those that have become pools.
	keys, served, packages, besides := map[string]bool{}, map[string]bool{}, map[string]bool{}, map[string]bool{}
	for id, licenses := range issued {
		for _, l := range slices.DeleteFunc(slices.Clone(licenses), j.isOver) {
			keys[l.Key], served[id], besides[id] = l.Key != "", served[id] || l.Key != "" && !l.Reported, besides[id] || l.imported
			for _, w := range l.Weights {
				served[w.ProductID] = served[w.ProductID] || l.Key != ""
			}
			if len(l.Weights) == 1 {
				packages[packageOf(id, l.Weights[0].ProductID)] = true
			}
		}
	}
	for _, p := range j.plan.Products {
		j.edition = j.edition || slices.ContainsFunc(p.Licenses, func(l importer.License) bool { return keys[l.Key] })
		for _, l := range p.Licenses {
			for i, w := range l.Weights {
				l.Weights[i].ProductID, _ = j.productID(w.ProductID)
				j.know(l.Weights[i].ProductID)
			}
		}
	}
	for _, p := range j.plan.Products {
		if len(p.Licenses) == 0 {
			continue
		}
		p.ID, _ = j.productID(p.ID)
		switch besides[p.ID] = false; {
		case p.Licenses[0].Reported && served[p.ID] && !j.addOn:
			j.add(&importChange{Kind: "license", Name: p.ID, Remark: fmt.Sprintf("has the seats of a license file, whatever the report says (%d)", importer.SeatsOn(p.Licenses, j.today))}, true)
			continue
		case packages[p.ID] && len(issued[p.ID]) == 0 && len(p.Licenses[0].Weights) == 0:
			return cmdutil.Usagef("%s was imported as a package: add the file that has its PACKAGE line", p.Name)
		}
		j.add(&importChange{Kind: "product", Name: p.ID, make: func(ctx context.Context) error {
			_, err := a.CreateProduct(ctx, mgmt.NewProduct{ProductID: p.ID, Name: p.Name})
			return err
		}}, listed[p.ID])
		j.compareLicenses(a, &p, issued[p.ID])
	}
	maps.DeleteFunc(besides, func(_ string, is bool) bool { return !is })
	j.besides = slices.Sorted(maps.Keys(besides))
	for _, id := range j.besides {
		for i, l := range issued[id] {
			issued[id][i].displaced = l.imported && j.displaces(id, l)
		}
		if slices.ContainsFunc(issued[id], j.isReplaced) {
			j.compareLicenses(a, &importer.Product{ID: id}, issued[id])
		}
	}
	return nil
}

// displaces reports whether a line takes the place of another product's license: it supersedes that product, or it
// has the seats that a report showed for it.
func (j *importJob) displaces(id string, l issuedLicense) bool {
	name := strings.ToLower(id)
	if len(l.Weights) == 1 {
		name = cmp.Or(packageOf(name, l.Weights[0].ProductID), name)
	}
	return slices.ContainsFunc(j.plan.Products, func(p importer.Product) bool {
		return slices.ContainsFunc(p.Licenses, func(line importer.License) bool {
			listed := slices.Contains(line.Supersedes, [2]string{name, ""}) || slices.Contains(line.Supersedes, [2]string{name, l.Version})
			return line.Overlaps(l.License) && (listed && (l.Key == "" || l.Issued < line.Issued) ||
				l.Reported && !j.addOn && slices.ContainsFunc(line.Weights, func(w importer.Weight) bool { return w.ProductID == id }))
		})
	})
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

// compareLicenses finds the changes of a product's licenses. Lines that only add seats are a change of their own if
// others differ, so that --on-conflict keep makes them.
func (j *importJob) compareLicenses(a *publicAPI, p *importer.Product, issued []issuedLicense) {
	m := j.matchPool(p.Licenses, issued)
	for _, pair := range m.pairs {
		j.licenseIDs[lineKey{p.ID, pair.want.Key}] = pair.have.ID
	}
	for _, line := range slices.Concat(m.instead, m.added) {
		j.licenseIDs[lineKey{p.ID, line.Key}] = ""
	}
	change := func(m *poolMatch, difference []string, lines []importer.License) {
		c := &importChange{Kind: "license", Name: p.ID, Difference: difference, Remark: cmp.Or(m.blocked, m.remark(nil)), doubtful: m.doubtful}
		if m.blocked == "" {
			c.make = func(ctx context.Context) (err error) {
				if difference != nil {
					err = m.amend(ctx, a)
				}
				before := len(issued)
				for i := 0; i < len(lines) && err == nil; i++ {
					issued, err = j.generate(ctx, a, p, lines[i], issued)
				}
				m.doubtful = m.doubtful && err != nil
				c.Remark = m.remark(issued[before:])
				return err
			}
		} else if m.doubtful {
			c.Remark += ", or use --add-on if the files are a further order"
		}
		j.add(c, len(lines) == 0)
	}
	difference := m.difference()
	if difference == nil {
		change(m, nil, slices.Concat(m.instead, m.added))
		return
	}
	if change(m, difference, m.instead); len(m.added) > 0 {
		change(&poolMatch{importJob: j}, nil, m.added)
	}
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

// amend gives issued licenses the planned terms, and leaves their prices. Those that follow each other may not overlap
// on the way, so those that end later than before come last, the latest first.
func (m *poolMatch) amend(ctx context.Context, a *publicAPI) error {
	var order, longer []licensePair
	for _, p := range m.pairs {
		switch {
		case p.want.End > p.have.End:
			longer = slices.Insert(longer, 0, p)
		case !m.agree(p):
			order = append(order, p)
		}
	}
	for _, p := range append(order, longer...) {
		want := p.want
		change := mgmt.LicenseChange{
			Product: mgmt.LicenseChangeProduct{Version: &want.Version},
			Entitlement: mgmt.LicenseChangeEntitlement{
				TotalLicenses: new(want.Seats + want.Overage), CommitQty: &want.Seats, MaxOverage: &want.Overage, SeatTerms: seatTerms(want.Terms),
				Weights: newWeights(want.Weights), Attributes: m.attributes(p.have, want, m.issued),
			},
			Contract: mgmt.LicenseChangeContract{EndDate: &want.End},
		}
		if want.End != p.have.End { // an earlier end that doesn't state it turns it off
			change.Contract.AutoRenew = new(p.have.renews && want.End != importer.Forever)
		}
		if p.have.Start > m.today {
			change.Contract.StartDate = &want.Start
		}
		amended, err := a.AmendLicense(ctx, p.have.ID, change)
		if err != nil {
			return err
		}
		if until := amended.Entitlement.Pricing.Former.Until; until != "" {
			m.remarks = append(m.remarks, fmt.Sprintf("%s keeps its terms until %s, unless the tenant accepts the change", p.have.ID, until))
		}
	}
	return nil
}

func seatTerms(t importer.Terms) mgmt.NewSeatTerms {
	return mgmt.NewSeatTerms{
		Share: t.Share, LingerSeconds: &t.LingerSeconds, MaxBorrowDays: &t.BorrowDays, NamedUsers: &t.NamedUsers, NamedUserChangeDays: &t.NamedChangeDays,
	}
}

func newWeights(weights []importer.Weight) (list mgmt.NewWeights) {
	for _, w := range weights {
		list = append(list, mgmt.NewWeight{ProductID: w.ProductID, Units: &w.Units, Version: &w.Version})
	}
	return list
}

// attributes returns those that a license is to have: its line's, and those that the vendor has added. An add-on without any
// would have those of the main license, so it gets the imported ones empty.
func (j *importJob) attributes(have issuedLicense, want importer.License, pool []issuedLicense) mgmt.NewAttributes {
	all := map[string]string{}
	maps.Copy(all, have.Attributes)
	for _, name := range importer.AttributeNames {
		delete(all, name)
	}
	maps.Copy(all, want.Attributes)
	if main := slices.IndexFunc(pool, j.isMain); have.AddOn && len(all) == 0 && main >= 0 {
		for _, name := range importer.AttributeNames {
			if pool[main].Attributes[name] != "" {
				all[name] = ""
			}
		}
	}
	if len(all) == 0 && len(have.Attributes) == 0 {
		return nil
	}
	return all
}

func (j *importJob) isMain(l issuedLicense) bool { return !l.AddOn && !j.isOver(l) }

// addsOn reports whether a line's license is an add-on: unless it is the first, or succeeds a main license.
func (j *importJob) addsOn(line importer.License, issued []issuedLicense) bool {
	mains := slices.DeleteFunc(slices.Clone(issued), func(l issuedLicense) bool { return !j.isMain(l) })
	succeeds := slices.ContainsFunc(mains, func(l issuedLicense) bool { return line.Follows(l.License) }) &&
		!slices.ContainsFunc(mains, func(l issuedLicense) bool { return line.Overlaps(l.License) })
	return line.OnlyWeights() || line.Key != "" && len(mains) > 0 && !succeeds
}

// generate makes a license, and returns the product's with it.
func (j *importJob) generate(ctx context.Context, a *publicAPI, p *importer.Product, line importer.License, issued []issuedLicense) ([]issuedLicense, error) {
	l := issuedLicense{License: line, AddOn: j.addsOn(line, issued), currency: j.currency}
	if at := slices.IndexFunc(issued, func(l issuedLicense) bool { return !j.isOver(l) }); at >= 0 {
		l.currency, l.metering = cmp.Or(issued[at].currency, l.currency), issued[at].metering
	}
	// The same id for the same attempt: two imports at once make one license.
	opportunity := fmt.Sprintf("import-%s-%d", j.tenant, len(issued)+1)
	if line.Key != "" {
		earlier := slices.DeleteFunc(slices.Clone(issued), func(l issuedLicense) bool { return l.Key != line.Key })
		opportunity = fmt.Sprintf("import-%s-%s%s-%s-%d", j.tenant, map[bool]string{false: "l", true: "r"}[line.Reported], line.Key, termsDigest(line), len(earlier)+1)
		opportunity = strings.TrimSuffix(opportunity+"-"+line.Issued, "-")
	}
	request := mgmt.NewLicense{
		CRMOpportunityID: opportunity,
		Customer:         mgmt.NewLicenseCustomer{CRMAccountID: j.crmAccount, Name: j.customerName, TenantID: &j.tenant},
		Product:          mgmt.NewLicenseProduct{ID: p.ID, Name: &p.Name, Version: &l.Version},
		Entitlement: mgmt.NewLicenseEntitlement{
			TotalLicenses: l.Seats + l.Overage, CommitQty: l.Seats, MaxOverage: l.Overage, SeatTerms: seatTerms(l.Terms),
			Pricing: mgmt.NewLicensePricing{CommitFeeMonthly: "0", OveragePerUse: "0", Currency: l.currency},
			Weights: newWeights(l.Weights), Attributes: j.attributes(l, line, issued),
		},
		Contract: mgmt.NewLicenseContract{StartDate: l.Start, EndDate: &l.End},
	}
	if l.AddOn {
		request.AddOn = &l.AddOn
	}
	// A successor has what its line says, and inherits nothing.
	if len(issued) > 0 {
		request.Entitlement.SeatTerms.Share = cmp.Or(l.Terms.Share, "none")
	}
	if e := &request.Entitlement; slices.ContainsFunc(issued, func(l issuedLicense) bool { return len(l.Weights)+len(l.Attributes) > 0 }) {
		if e.Weights = append(mgmt.NewWeights{}, e.Weights...); e.Attributes == nil {
			e.Attributes = mgmt.NewAttributes{}
		}
	}
	if m := l.metering; m.By != "" {
		request.Entitlement.Metering = mgmt.NewMetering{By: m.By, Period: m.Period, FreeMinutes: &m.FreeMinutes, IncludedUses: &m.IncludedUses}
	}
	made, err := a.GenerateLicense(ctx, request)
	if err != nil {
		return issued, err
	}
	l.ID, l.Status = made.LicenseID, core.LicenseStatus(made.Status)
	j.licenseIDs[lineKey{p.ID, line.Key}] = l.ID
	if put := j.putAgain[p.ID]; put != nil {
		err = put(ctx)
	}
	return append(slices.Clip(issued), l), err
}
