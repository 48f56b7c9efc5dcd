package platform

import (
	"context"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// DemoInvoices gives the demo a seller and a buyer, with made-up addresses and numbers, so that its invoices
// are complete. Once the vendor has settings or invoices, it is left as it is.
func DemoInvoices(ctx context.Context, s *shard.Shard) error {
	account, by := DemoVendor.Account(), license.By{Platform: true}
	terms, err := shard.ReadNow(ctx, s, account, license.QueryInvoiceTerms, &license.GetInvoiceTerms{})
	if err != nil || len(terms.Settings.Series) > 0 {
		return err
	}
	_, _, err = shard.Do(ctx, s, account, license.OpBuyer, &license.SetBuyer{By: by, Customer: DemoAccount, Buyer: license.Buyer{
		Party: license.Party{
			Name: "Mercedes-Benz AG", Street: "Beispielallee 120", PostalCode: "70372", City: "Stuttgart", Country: "DE", VATID: "DE123456789",
			Contact: "Kreditorenbuchhaltung", Email: "rechnungen@mercedes.example",
		},
		Reference: "KST-4711", PurchaseOrder: "4500012345",
	}})
	if err != nil {
		return err
	}
	_, _, err = shard.Do(ctx, s, account, license.OpInvoiceSettings, &license.SetInvoiceSettings{By: by, Prefix: "RE-", First: 1001, Settings: license.InvoiceSettings{
		Seller: license.Party{
			Name: "Vector Informatik GmbH", Street: "Musterstraße 24", PostalCode: "70499", City: "Stuttgart", Country: "DE", VATID: "DE987654321",
			Contact: "Buchhaltung", Email: "buchhaltung@vector.example", Phone: "+49 711 0000000",
		},
		IBAN: "DE89370400440532013000", Tax: license.Tax{Category: "S", Rate: 19_00}, Payment: license.PaymentTerms{Stated: true, Days: 30},
	}})
	return err
}
