package workstation

import (
	"time"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// byServed lists licenses under each product that they have seats for, unless they are revoked or suspended.
func byServed(licenses []licenseclient.LicenseInfo) map[string][]*licenseclient.LicenseInfo {
	serving := map[string][]*licenseclient.LicenseInfo{}
	for i := range licenses {
		if l := &licenses[i]; l.Status == "provisioned" || l.Status == "expired" {
			for _, product := range servedBy(l) {
				serving[product] = append(serving[product], l)
			}
		}
	}
	return serving
}

// followEnd moves the end of an active pool to the last day on which successors in other pools still serve all of its products.
func (p *productStatus) followEnd(serving map[string][]*licenseclient.LicenseInfo, today string) {
	if p.Status != statusActive || p.EndDate == "" {
		return
	}
	products, end := p.Weights, core.NoEnd
	if len(products) == 0 {
		products = []weightStatus{{ProductID: p.ProductID}}
	}
	for _, product := range products {
		var terms []core.Term
		for _, l := range serving[product.ProductID] {
			if l.VendorID == p.VendorID {
				terms = append(terms, core.Term{StartMillis: startOfDay(l.StartDate), EndMillis: endOfDay(l.EndDate), OtherPool: l.ProductID != p.ProductID})
			}
		}
		end = min(end, core.LicensedUntil(terms, startOfDay(today)))
	}
	if end == core.NoEnd {
		p.EndDate = ""
	} else {
		p.EndDate = max(p.EndDate, time.UnixMilli(end-1).UTC().Format(time.DateOnly))
	}
}

func startOfDay(date string) int64 {
	day, _ := time.Parse(time.DateOnly, date) // the server's form
	return day.UnixMilli()
}

func endOfDay(date string) int64 {
	if date == "" {
		return core.NoEnd
	}
	return startOfDay(date) + 24*time.Hour.Milliseconds()
}
