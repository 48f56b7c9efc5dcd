package notify

import (
	"cmp"
	"fmt"
	"net/url"
	"strings"
	"text/template"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// weekly tells the owners and administrators of a tenant or a vendor what needs them.
type weekly struct {
	mails.Weekly[core.Today]
	VendorID core.VendorID `json:"-"` // empty: it goes to a tenant's user
	atOnce   bool          // it is not Monday's
}

// Letter returns the mail's content, or an error if the URL is invalid. Items of a kind that a later
// release has added are only counted.
func (w weekly) Letter(lang core.Language) (Letter, error) {
	var failed error
	say := func(t both, f fields) string {
		clean(lang, f)
		said, err := fill([]*template.Template{core.In(lang, t.english, t.german)}, f)
		failed = cmp.Or(failed, err)
		return strings.Join(said, "")
	}
	known := tenantLines
	if w.VendorID != "" {
		known = vendorLines
	}
	d, more := Digest{BaseURL: w.TenantURL}, w.Today.Omitted
	for i := range w.Today.Items {
		it := &w.Today.Items[i]
		line, ok := known[it.Kind]
		if !ok {
			more++
			continue
		}
		f := fieldsOf(it)
		f["NoSignUps"] = w.NoSignUps
		d.Lines = append(d.Lines, DigestLine{it.Severity, say(line.text, f), Link{say(line.action, f), line.path(it)}})
	}
	f := fields{"Count": int64(len(d.Lines)) + more, "More": more, "VendorID": string(w.VendorID)}
	d.Subject, d.Intro, d.More, d.Note = say(weeklySubject, f), say(weeklyIntro, f), say(weeklyMore, f), say(weeklyNote, f)
	d.Home, d.Stop = Link{say(weeklyHome, f), "/home"}, Link{say(weeklyStop, f), "/account"}
	if w.atOnce && len(d.Lines) > 0 {
		d.Subject, d.Intro, d.Note, d.Stop = d.Lines[0].Text, say(attentionIntro, f), "", Link{}
	}
	if failed != nil {
		return Letter{}, failed
	}
	return d.Letter(lang)
}

func fieldsOf(it *core.TodayItem) fields {
	return fields{
		"Product": it.Product, "Vendor": it.Vendor, "Domain": it.Domain, "Customer": it.Customer, "App": it.AppName, "Budget": it.Budget, "AsOf": it.AsOf,
		"Size": it.Size, "Group": it.Group, "Code": string(cmp.Or(it.Subcode, it.Code)), "Cause": it.Cause, "What": it.What, "Name": it.Name, "Units": it.Units,
		"Exceeds": exceeds(it), "Vendors": it.Vendors,
		"Service": it.Service, "Reason": it.Reason,
		"Count": it.Count, "Seats": it.Seats, "Wanted": it.Wanted, "People": it.People, "Waiting": it.Waiting, "Days": it.Days, "Date": day(it.Date),
		"Percent": it.Percent, "Used": priced(it.Currency, it.Used), "Limit": priced(it.Currency, it.Limit), "Amount": priced(it.Currency, it.Amount),
	}
}

// both is a text in English and German.
type both struct{ english, german *template.Template }

// inBoth parses texts, in which {{some .Count "seat" "seats"}} is "1 seat" or "4 seats".
func inBoth(english, german string) both {
	some := func(n fmt.Stringer, one, many string) string {
		if n.String() == "1" {
			return "1 " + one
		}
		return n.String() + " " + many
	}
	one := func(s string) *template.Template {
		return template.Must(template.New("").Option("missingkey=error").Funcs(template.FuncMap{"some": some}).Parse(s))
	}
	return both{one(english), one(german)}
}

// weeklyLine is what the mail says of a kind of item, and where it leads.
type weeklyLine struct {
	text, action both
	path         func(*core.TodayItem) string
}

func to(path string) func(*core.TodayItem) string {
	return func(*core.TodayItem) string { return path }
}

func toLicense(it *core.TodayItem) string {
	return "/licenses/" + url.PathEscape(string(it.LicenseID))
}

// toLicenses leads a vendor to an item's license or, if there are several, to those of its customer.
func toLicenses(it *core.TodayItem) string {
	if it.Count <= 1 {
		return toLicense(it)
	}
	return "/licenses?crm_account_id=" + url.QueryEscape(it.CRMAccount)
}

func toProduct(it *core.TodayItem) string { return productPath(it.LicenseID) }

// toProducts leads a customer to an item's product or, if there are several, to those of its vendor.
func toProducts(it *core.TodayItem) string {
	if it.Count <= 1 {
		return toProduct(it)
	}
	return "/products?vendor=" + url.QueryEscape(string(it.VendorID))
}

// exceeds reports whether an item's seats alone are more than its limit.
func exceeds(it *core.TodayItem) bool {
	limit, err := it.Limit.Int64()
	return err == nil && it.Seats > limit
}

// toCure leads a customer to where a license can be made usable, or to the products.
func toCure(it *core.TodayItem) string {
	if it.Cause == core.CausePlan || it.Cause == core.CausePlanGrowth {
		return "/settings"
	}
	return "/products"
}

func toExpiring(it *core.TodayItem) string {
	switch it.What {
	case core.ExpiryServiceAccount:
		return "/users?tab=services"
	case core.ExpiryAllotment:
		return "/products?user=" + url.QueryEscape(it.Name)
	}
	return "/keys"
}
