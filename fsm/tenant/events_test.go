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
	o, l := newOffice(t, "acme"), floating("cad", 7, 2)
	o.hire("ann", core.RoleAdmin)
	o.hire("bill", core.RoleBilling)
	o.subscribe()
	o.catchUp()
	l.Constraint, l.CommitFeeMinor, l.Revision = ">=8", 20_50, 1
	l.StartMillis, l.EndMillis = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli(), time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
	passed(o, license.OpProvision, &license.Provision{License: l, VendorName: "Vector"})
	o.requireLogged(license.Audit{
		Action: "license.provisioned", Result: succeeded, LicenseID: l.ID, ProductID: "cad", Actor: "vector",
		Price: &license.PriceChange{Currency: "EUR", CommitFeeMinor: 20_50, OverageFeeMinor: 500_00},
	})
	o.requireSent("license.provisioned", `{"tenant_id":"acme", "license_id":"lic-cad", "vendor_id":"vector", "product_id":"cad", "product_name":"CAD", "version":">=8",
		"status":"provisioned", "total_licenses":7, "commit_qty":2, "max_overage":5, "start_date":"2026-01-01", "end_date":"2026-12-31"}`,
		"mail.provisioned", `{"tenant_id":"acme", "tenant_url":"https://acme.example", "user_id":"user-ann", "email":"ann@acme.example", "name":"ann",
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
	o := newOffice(t, "acme")
	o.hire("ann", core.RoleOwner)
	put := &license.PutLicenses{}
	for i := range 21 {
		put.Licenses = append(put.Licenses, floating(fmt.Sprint("p", i), 1, 1))
	}
	put.Licenses[20].VendorID = "other"
	passed(o, license.OpLicenses, put)
	var mail licenseMail
	require.NoError(t, json.Unmarshal(o.sent()[0].Payload, &mail))
	require.Equal(t, []any{"", 20, 21}, []any{mail.VendorID, len(mail.Licenses), mail.Count})
}
