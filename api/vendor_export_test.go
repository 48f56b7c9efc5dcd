package api

import (
	"bytes"
	"fmt"
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

// TestExportAsAFile has its vendor and its days in its name. A PDF leaves out the licenses without overage.
func TestExportAsAFile(t *testing.T) {
	vendor, _, _ := apitest.Licensed(t)
	id, days := apitest.VendorOf(vendor), apitest.ThisMonth().Days()
	var want bytes.Buffer
	require.NoError(t, (&billing.Export{Vendor: id, VendorName: apitest.VendorName(id), Period: days}).WritePDF(&want, func(func(billing.Charge, error) bool) {}))
	require.True(t, bytes.Equal(want.Bytes(), vendor.Export("&format=pdf").Wants(t, 200, "").Raw))
	for format, kind := range map[string]string{"json": "application/json", "csv": "text/csv; charset=utf-8"} {
		r := vendor.Export("&format="+format).Wants(t, 200, "")
		require.Equal(t, fmt.Sprintf(`%s attachment; filename="overage-%s-%s-%s.%s"`, kind, id, days.Start, days.End, format), r.Header.Get("Content-Type")+" "+r.Header.Get("Content-Disposition"))
	}
}

// TestExportsThatCannotBeWritten are refused before their first byte is sent.
func TestExportsThatCannotBeWritten(t *testing.T) {
	s, first := edgetest.NewHandlerScript(t), billing.NewMonth(2023, 1)
	var licenses []directory.License
	var sums []license.OverageSum
	for i := range 278 { // of 36 months each: 10,008 rows
		id := core.LicenseID(fmt.Sprint("lic-", i))
		licenses = append(licenses, directory.License{
			ID: id, VendorID: "vector", TenantID: "acme", ProductID: core.ProductID(id), Revision: 1, Prices: []directory.Price{{}},
			Terms: license.Contract{Cycle: core.BillingMonthly, Terms: license.Terms{Currency: "EUR"}},
		})
		for month := first; month < first+36; month++ {
			sums = append(sums, license.OverageSum{LicenseID: id, Month: uint32(month), Currency: "EUR", Uses: 1})
		}
	}
	shardtest.DirectoryQuery(s.Script, directory.QueryVendor, nil)
	shardtest.DirectoryQuery(s.Script, directory.QueryLicenses, func(*directory.ListLicenses) directory.LicensePage { return directory.LicensePage{Items: licenses} })
	edgetest.NoteQuery(s, license.QueryOverageSums, license.OverageSums{Items: sums})
	serve := func(route, format string) *edge.Call {
		c := s.OfVendor("", "start_date=2023-01-01&end_date=2025-12-31&format="+format, "")
		handlerOf(s, route)(c)
		return c
	}
	require.Regexp(t, `^422 .*"parameter":"format","detail":"too many rows for a PDF`, edgetest.RefusalOf(serve("overage_export", "pdf")))

	huge := license.OverageSum{LicenseID: "lic-0", Month: uint32(first + 35), Currency: "EUR", Uses: 1, PriceMinor: math.MaxInt64 - 1, Minor: math.MaxInt64 - 1}
	licenses, sums = licenses[:2], []license.OverageSum{huge, huge}
	sums[1].LicenseID = "lic-1"
	edgetest.NoteQuery(s, license.QueryOverageSums, license.OverageSums{Items: sums})
	for _, c := range []*edge.Call{serve("overage_export", "json"), serve("overage_export", "pdf"), serve("vendor_revenue", "")} {
		require.ErrorIs(t, c.Err, billing.ErrOverflow)
		require.Regexp(t, `^500 `, edgetest.RefusalOf(c))
	}
}
