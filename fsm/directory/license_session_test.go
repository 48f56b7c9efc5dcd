package directory

import (
	"fmt"
	"strings"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// licenseDirectives are a session's directives about licenses, customers and links. Days are
// YYYY-MM-DD; end is the contract's last day.
var licenseDirectives = map[string]func(*session, *datadriven.TestData) string{
	"generate":       (*session).generate,
	"provision":      (*session).provision,
	"synced":         (*session).synced,
	"failed":         (*session).failed,
	"amend":          (*session).amend,
	"license-status": (*session).licenseStatus,
	"end":            (*session).end,
	"customer":       (*session).customer,
	"block":          (*session).block,
	"told":           (*session).told,
	"license":        (*session).license,
	"licenses":       (*session).licenseList,
	"customers":      (*session).customerList,
	"links":          (*session).linkList,
	"unprovisioned":  (*session).unprovisionedList,
}

// dayMillis returns the first moment of a day in a directive.
func dayMillis(d *datadriven.TestData, key string, otherwise int64) int64 {
	text := arg(d, key, "")
	if text == "" {
		return otherwise
	}
	at, err := time.Parse(time.DateOnly, text)
	if err != nil {
		panic(err)
	}
	return at.UnixMilli()
}

// endMillis returns the first moment after a contract's last day.
func endMillis(d *datadriven.TestData, otherwise int64) int64 {
	if arg(d, "end", "") == "open" {
		return 0
	}
	if last := dayMillis(d, "end", -1); last >= 0 {
		return last + millisPerDay
	}
	return otherwise
}

func day(millis int64) string {
	if millis == 0 {
		return "-"
	}
	return time.UnixMilli(millis).UTC().Format(time.DateOnly)
}

func has(d *datadriven.TestData, key string) bool {
	for _, a := range d.CmdArgs {
		if a.Key == key {
			return true
		}
	}
	return false
}

func (s *session) termsOf(d *datadriven.TestData) license.Contract {
	return license.Contract{
		Constraint: arg(d, "version", ""), Total: number(d, "total", 20), CommitQty: number(d, "commit", 5), MaxOverage: number(d, "overage", 15),
		CommitFeeMinor: number(d, "fee", 500_000), OverageFeeMinor: number(d, "use", 50_000), Currency: core.Currency(arg(d, "currency", "EUR")),
		StartMillis: dayMillis(d, "start", dayMillisOf("2025-01-01")), EndMillis: endMillis(d, dayMillisOf("2026-01-01")),
		AutoRenew: has(d, "renew"), Cycle: core.BillingCycle(arg(d, "cycle", "monthly")),
	}
}

func dayMillisOf(text string) int64 {
	at, err := time.Parse(time.DateOnly, text)
	if err != nil {
		panic(err)
	}
	return at.UnixMilli()
}

func (s *session) generate(d *datadriven.TestData) string {
	product := arg(d, "product", "davinci")
	c := &GenerateLicense{
		VendorID: core.VendorID(arg(d, "vendor", "vector-de")), OpportunityID: arg(d, "opp", "SF-1"),
		ProductID: core.ProductID(product), ProductName: strings.ToUpper(product), CRMAccount: arg(d, "crm", "ACC-1"),
		Company: arg(d, "company", "Mercedes-Benz AG"), TenantID: tenantID(arg(d, "tenant", "mercedes")), Terms: s.termsOf(d),
		AutoProvision: !has(d, "manual"), RequestHash: [32]byte{byte(number(d, "body", 1))}, Notice: NoticePlace(number(d, "notice", 0)),
	}
	if arg(d, "tenant", "") == "none" {
		c.TenantID = ""
	}
	var r LicenseResult
	s.apply(OpLicenseGenerate.Op, c, &r)
	return showLicenseResult(&r)
}

func (s *session) provision(d *datadriven.TestData) string {
	var r LicenseResult
	s.apply(OpLicenseProvision.Op, &ProvisionLicense{
		VendorID: core.VendorID(arg(d, "vendor", "vector-de")), ID: core.LicenseID(arg(d, "id", "")),
		CRMAccount: arg(d, "crm", "ACC-1"), Notice: NoticePlace(number(d, "notice", 0)),
	}, &r)
	return showLicenseResult(&r)
}

func (s *session) synced(d *datadriven.TestData) string {
	var r LicenseResult
	s.apply(OpLicenseSynced.Op, &LicenseSynced{
		ID: core.LicenseID(arg(d, "id", "")), Revision: uint64(number(d, "revision", 1)), Notified: arg(d, "notified", "") != "",
	}, &r)
	return showLicenseResult(&r)
}

func (s *session) failed(d *datadriven.TestData) string {
	return s.ack(OpLicenseFailed.Op, &LicenseFailed{ID: core.LicenseID(arg(d, "id", "")), Revision: uint64(number(d, "revision", 1))})
}

func (s *session) amend(d *datadriven.TestData) string {
	c := &AmendLicense{
		VendorID: core.VendorID(arg(d, "vendor", "vector-de")), ID: core.LicenseID(arg(d, "id", "")), Terms: s.termsOf(d),
	}
	for key, field := range map[string]license.AmendFields{
		"version": license.AmendConstraint, "total": license.AmendTotal, "commit": license.AmendCommitQty, "overage": license.AmendMaxOverage, "fee": license.AmendCommitFee,
		"use": license.AmendOverageFee, "start": license.AmendStart, "end": license.AmendEnd, "cycle": license.AmendCycle, "renew": license.AmendAutoRenew, "no-renew": license.AmendAutoRenew, "accepted": license.AmendFormer,
	} {
		if has(d, key) {
			c.Fields |= field
		}
	}
	var r LicenseResult
	s.apply(OpLicenseAmend.Op, c, &r)
	return showLicenseResult(&r)
}

func (s *session) licenseStatus(d *datadriven.TestData) string {
	var r LicenseResult
	s.apply(OpLicenseStatus.Op, &SetLicenseStatus{
		VendorID: core.VendorID(arg(d, "vendor", "vector-de")), ID: core.LicenseID(arg(d, "id", "")),
		Status: core.LicenseStatus(arg(d, "to", "")),
	}, &r)
	return showLicenseResult(&r)
}

// end proposes what the leader would propose, until there is nothing left.
func (s *session) end(*datadriven.TestData) string {
	for n := 0; ; n++ {
		due := s.m.Due(s.stamp)
		if due == nil {
			return fmt.Sprintf("%d entries\n", n)
		}
		e := entry{stamp: s.stamp, commands: [][]byte{due}}
		s.log = append(s.log, e)
		_, err := s.m.Apply(uint64(len(s.log)), e.stamp, e.commands, false)
		require.NoError(s.t, err)
	}
}

func (s *session) customer(d *datadriven.TestData) string {
	var r CustomerResult
	s.apply(OpCustomer.Op, &SetCustomer{
		VendorID: core.VendorID(arg(d, "vendor", "vector-de")), CRMAccount: arg(d, "crm", "ACC-1"), AutoProvision: Switch(number(d, "auto", 0)),
	}, &r)
	if r.Code != core.OK {
		return refusal(r.Code, r.Detail)
	}
	return showCustomer(&r.Customer)
}

func (s *session) block(d *datadriven.TestData) string {
	var r LinkResult
	s.apply(OpVendorBlock.Op, &BlockVendor{
		TenantID: tenantID(arg(d, "tenant", "mercedes")), VendorID: core.VendorID(arg(d, "vendor", "vector-de")), Blocked: !has(d, "un"),
	}, &r)
	if r.Code != core.OK {
		return refusal(r.Code, r.Detail)
	}
	return showLink(&r.Link)
}

func (s *session) told(d *datadriven.TestData) string {
	return s.ack(OpLinkTold.Op, &LinkTold{TenantID: tenantID(arg(d, "tenant", "mercedes")), VendorID: core.VendorID(arg(d, "vendor", "vector-de"))})
}

func (s *session) license(d *datadriven.TestData) string {
	var r LicenseResult
	ask(s.t, s.m, QueryLicense.Op, &GetLicense{VendorID: core.VendorID(arg(d, "vendor", "")), ID: core.LicenseID(arg(d, "id", ""))}, &r)
	if r.Code != core.OK {
		return refusal(r.Code, r.Detail)
	}
	l := &r.License
	var b strings.Builder
	b.WriteString(showLicense(l))
	fmt.Fprintf(&b, "%d/%d/%d %s %s, created %s, provisioned %s, suspended %s, revoked %s, notice %d notified %t, term %d months %d days\n",
		l.Terms.Total, l.Terms.CommitQty, l.Terms.MaxOverage, l.Terms.Currency, l.Terms.Cycle, day(l.CreatedMillis), day(l.ProvisionedMillis),
		day(l.SuspendedMillis), day(l.RevokedMillis), l.Notice, l.Notified, l.TermMonths, l.TermDays)
	for _, p := range l.Prices {
		fmt.Fprintf(&b, "from %s: %d a month for %d seats, %d a use\n", day(p.FromMillis), p.CommitFeeMinor, p.CommitQty, p.OverageFeeMinor)
	}
	return b.String()
}

func (s *session) licenseList(d *datadriven.TestData) string {
	var page LicensePage
	ask(s.t, s.m, QueryLicenses.Op, &ListLicenses{
		VendorID: core.VendorID(arg(d, "vendor", "")), TenantID: tenantID(arg(d, "tenant", "")), Status: core.LicenseStatus(arg(d, "status", "")),
		ProductID: core.ProductID(arg(d, "product", "")), CRMAccount: arg(d, "crm", ""), Cursor: arg(d, "cursor", ""), Limit: number(d, "limit", 0),
	}, &page)
	var b strings.Builder
	for i := range page.Items {
		b.WriteString(showLicense(&page.Items[i]))
	}
	fmt.Fprintf(&b, "next: %q\n", page.Next)
	return b.String()
}

func (s *session) customerList(d *datadriven.TestData) string {
	var page CustomerPage
	ask(s.t, s.m, QueryCustomers.Op, &ListCustomers{
		VendorID: core.VendorID(arg(d, "vendor", "vector-de")), CRMAccount: arg(d, "crm", ""), TenantID: tenantID(arg(d, "tenant", "")),
		Name: arg(d, "name", ""), Cursor: arg(d, "cursor", ""), Limit: number(d, "limit", 0),
	}, &page)
	var b strings.Builder
	for i := range page.Items {
		b.WriteString(showCustomer(&page.Items[i]))
	}
	fmt.Fprintf(&b, "next: %q\n", page.Next)
	return b.String()
}

func (s *session) linkList(d *datadriven.TestData) string {
	var page LinkPage
	ask(s.t, s.m, QueryLinks.Op, &ListLinks{TenantID: tenantID(arg(d, "tenant", "mercedes")), Cursor: arg(d, "cursor", ""), Limit: number(d, "limit", 0)}, &page)
	var b strings.Builder
	for i := range page.Items {
		b.WriteString(showLink(&page.Items[i]))
	}
	fmt.Fprintf(&b, "next: %q\n", page.Next)
	return b.String()
}

func (s *session) unprovisionedList(*datadriven.TestData) string {
	var u Unprovisioned
	ask(s.t, s.m, QueryUnprovisioned.Op, &List{Limit: 100}, &u)
	var b strings.Builder
	for i := range u.Licenses {
		b.WriteString(showLicense(&u.Licenses[i].License))
	}
	for i := range u.Links {
		b.WriteString("tell " + showLink(&u.Links[i]))
	}
	return b.String()
}

func showLicenseResult(r *LicenseResult) string {
	if r.Code != core.OK {
		out := refusal(r.Code, r.Detail)
		if r.Other != "" {
			out += "in the way: " + string(r.Other) + "\n"
		}
		return out
	}
	if r.Replayed {
		return "again: " + showLicense(&r.License)
	}
	return showLicense(&r.License)
}

func showLicense(l *License) string {
	last := "open"
	if l.Terms.EndMillis != 0 {
		last = day(l.Terms.EndMillis - 1)
	}
	renew := ""
	if l.Terms.AutoRenew {
		renew = " renews"
	}
	return fmt.Sprintf("%s %s %s of %s for %s %s, %s to %s%s, revision %d of %d\n", l.ID, l.Status, l.ProductID, l.VendorID, l.CRMAccount, l.TenantID,
		day(l.Terms.StartMillis), last, renew, l.Synced, l.Revision)
}

func showCustomer(f *FoundCustomer) string {
	return fmt.Sprintf("%s %s %q tenant %s %q %s linked %s auto %d blocked %t\n", f.Customer.VendorID, f.Customer.CRMAccount, f.Customer.Company,
		f.Customer.TenantID, f.Tenant.Company, f.Tenant.CustomerID, day(f.Customer.LinkedMillis), f.Customer.AutoProvision, f.Blocked)
}

func showLink(l *LinkedVendor) string {
	return fmt.Sprintf("%s with %s %q since %s, blocked %s, told %t, %d licenses\n", l.Link.TenantID, l.Link.VendorID, l.Name, day(l.Link.LinkedMillis),
		day(l.Link.BlockedMillis), l.Link.Told, l.Licenses)
}
