package tenant_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestNewLicenseIsAnnounced(t *testing.T) {
	d, l := memoryDesk(t, "acme"), floating("cad", 7, 2)
	d.user("ann", core.RoleAdmin)
	d.user("bill", core.RoleBilling)
	d.subscribe()
	d.skip()
	l.Constraint, l.CommitFeeMinor, l.Revision = ">=8", 20_50, 1
	l.StartMillis, l.EndMillis = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli(), time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
	carryOut(d, license.OpProvision, &license.Provision{License: l, VendorName: "Vector"})
	d.requireLogged(license.Audit{
		Action: "license.provisioned", Result: succeeded, LicenseID: l.ID, ProductID: "cad", Actor: "vector",
		Price: &license.PriceChange{Currency: "EUR", CommitFeeMinor: 20_50, OverageFeeMinor: 500_00},
	})
	d.requireSent("license.provisioned", `{"tenant_id":"acme", "license_id":"lic-cad", "vendor_id":"vector", "product_id":"cad", "product_name":"CAD", "version":">=8",
		"status":"provisioned", "total_licenses":7, "commit_qty":2, "max_overage":5, "start_date":"2026-01-01", "end_date":"2026-12-31"}`,
		"mail.provisioned", `{"tenant_id":"acme", "tenant_url":"https://portal", "user_id":"ann", "email":"ann@acme.example", "name":"ANN",
		"vendor_id":"vector", "vendor_name":"Vector", "count":1, "licenses":[{"license_id":"lic-cad", "product_name":"CAD", "total_licenses":7,
		"commit_qty":2, "max_overage":5, "currency":"EUR", "commit_fee_monthly":20.5, "overage_per_use":500}]}`)
}

// licenseMail is what a mail about new licenses says of them as a whole.
type licenseMail struct {
	VendorID string `json:"vendor_id"`
	Licenses []any
	Count    int
}

func TestMailListsTwentyLicenses(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.user("ann", core.RoleOwner)
	put := &license.PutLicenses{}
	for i := range 21 {
		put.Licenses = append(put.Licenses, floating(fmt.Sprint("p", i), 1, 1))
	}
	put.Licenses[20].VendorID = "other"
	carryOut(d, license.OpLicenses, put)
	var mail licenseMail
	require.NoError(t, json.Unmarshal(d.sent()[0].Payload, &mail))
	require.Equal(t, []any{"", 20, 21}, []any{mail.VendorID, len(mail.Licenses), mail.Count})
}
