package billing

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The platform bills plan fees and revenue shares as the operator's own vendor. In its books each has an id
// in place of a license's, and counts like the overage of a month.

func platformInvoice(customer core.TenantID, name string, period Month, currency core.Currency) Invoice {
	return Invoice{
		Kind: KindInvoice, State: InvoiceIssued, Vendor: core.OperatorVendor, Tenant: customer, CustomerName: name,
		Period: period, Currency: currency,
	}
}

// Invoices returns the invoice for a tenant's plan fees, or none if they are 0 or billed.
func (s *PlanStatement) Invoices(company string, books *Books) ([]Invoice, error) {
	id := core.LicenseID("plan:" + s.Tenant)
	if books.Overage[id] == MarkBilled {
		return nil, nil
	}
	v := platformInvoice(s.Tenant, company, s.Period, core.PlanCurrency)
	for _, l := range s.Lines {
		if l.Minor != 0 {
			name := strings.ToUpper(string(l.Plan[:1])) + string(l.Plan[1:])
			v.Lines = append(v.Lines, LineItem{
				License: id, Description: name + " plan, " + l.Days.String(), Amount: l.Minor, Quantity: 1, Kind: LinePlan, Name: name, Days: l.Days,
				Replaces: books.overage(id, s.Period, s.Period).Void,
			})
		}
	}
	return v.appendParts(nil)
}

const sharePrefix = "share:"

// IsShare reports whether an id in the platform's books is that of a share.
func IsShare(id core.LicenseID) bool { return strings.HasPrefix(string(id), sharePrefix) }

// Invoices returns what is not billed of a share of a vendor's overage revenue. The part of an earlier month corrects
// that month's invoice, and waits while there is none to correct.
func (l *ShareLine) Invoices(vendorName string, books *Books) ([]Invoice, error) {
	id := core.LicenseID(fmt.Sprintf("%s%s:%x", sharePrefix, l.Currency, sha256.Sum256([]byte(l.Vendor)))) // its id may be as long as a license's
	v := platformInvoice(l.Vendor.Account(), vendorName, l.Month, l.Currency)
	for _, p := range l.Parts {
		source, revenue := books.overage(id, l.Month, p.Of), core.Money{Minor: p.Revenue, Currency: l.Currency}
		if source.Mark == MarkBilled || p.Share == 0 {
			continue
		}
		item := LineItem{
			License: id, Description: fmt.Sprintf("Revenue share (%s%% of %s %s)", p.Rate.Percent(), revenue, l.Currency), Amount: p.Share, Quantity: 1,
			Kind: LineShare, Days: p.Of.Days(), Revenue: p.Revenue, Rate: p.Rate, Of: p.Of, Replaces: source.Void,
		}
		if p.Of != l.Month {
			charged := books.charged(id, p.Of)
			if _, held := books.Held[p.Of]; charged.Voided || charged.Mark == 0 && !held {
				continue
			}
			item.Corrects = charged.Invoice
		}
		v.Lines = append(v.Lines, item)
	}
	return v.appendParts(nil)
}

// Percent returns the rate as a number of percent, such as "19" or "2.5".
func (p BasisPoints) Percent() string {
	return strings.TrimSuffix(strings.TrimRight(string(appendMoney(nil, int64(p), 2)), "0"), ".")
}
