package tenant_test

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// vendorSamples has one row per command of vendors' accounts. Append only.
func vendorSamples() []sample {
	by := license.By{Session: sum("s"), Address: "10.0.0.1"}
	return []sample{
		{"OpVendorSettings", license.OpVendorSettings.Op, true, &license.VendorSettings{
			By: by, Set: license.ChangedURL | license.ChangedToken, Invoice: license.InvoiceHook{URL: "https://vector.com/invoices", Token: "secret"},
		}},
		{"OpPutProduct", license.OpPutProduct.Op, true, &license.PutProduct{
			By: by, Create: true, Set: license.ChangedName | license.ChangedArchived, Product: license.Product{
				ID: "cad", Name: "CAD", Constraint: ">=8.0.0", MinLibVersion: "1.2.0", Archived: true, CreatedMillis: epochStart, UpdatedMillis: epochStart + hour,
			},
		}},
		{"OpTouchKey", license.OpTouchKey.Op, true, &license.TouchKey{Hash: keyHash("k1"), Address: "10.0.0.1"}},
		{"OpPutContact", license.OpPutContact.Op, true, &license.PutContact{By: by, TenantID: "bmw", Name: "Ann", Email: "ann@bmw.example", Phone: "+49 89 1", IfMissing: true}},
		{"OpInviteContact", license.OpInviteContact.Op, true, &license.InviteContact{
			By: by, TenantID: "bmw", VendorName: "Vector", Company: "BMW", BaseURL: "https://localhost", Language: "de", Licenses: 2,
		}},
		{"OpTellVendor", license.OpTellVendor.Op, true, &license.TellVendor{Events: []license.VendorEvent{{
			Sequence: 7, AtMillis: epochStart, Kind: core.EventLicenseRenewed, TenantID: "acme", CRMAccount: "ACC-1", LicenseID: "lic-1", ProductID: "cad",
		}}}},
	}
}

// vendorQuerySamples has one row per query of vendors' accounts. Append only.
func vendorQuerySamples() []sample {
	return []sample{
		{"QueryKey", license.QueryKey.Op, true, &license.FindKey{Caller: sampleCaller(), NowMillis: epochStart}},
		{"QueryInvoiceHook", license.QueryInvoiceHook.Op, true, &license.GetInvoiceHook{Reserved: true}},
		{"QueryProducts", license.QueryProducts.Op, true, &license.ListProducts{ID: "cad", Cursor: "caa", Limit: 50}},
		{"QueryContacts", license.QueryContacts.Op, true, &license.ListContacts{Cursor: "acme", Limit: 50}},
	}
}
