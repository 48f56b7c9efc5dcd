package wire

import (
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// AuditHeader returns the first row of an account's audit records as CSV.
func AuditHeader(account core.TenantID) string {
	owner := "tenant_id"
	if _, ofVendor := account.Vendor(); ofVendor {
		owner = "vendor_id"
	}
	return "timestamp," + owner + ",api_key_id,product,user,hostname,ip_address,fingerprint,result," +
		"action,license_id,lease_id,count,overage_count,lib_version,actor,sequence,version,units\n"
}

// AppendAuditLine appends a record as a line of JSON.
func AppendAuditLine(b []byte, tenant core.TenantID, a *license.Audit) []byte {
	b, err := AppendJSON(b, ShowAudit(tenant)(a))
	if err != nil {
		panic("encode an audit record: " + err.Error()) // it has texts and numbers only
	}
	return append(b, '\n')
}

// AppendAuditRow appends a record as a row of CSV.
func AppendAuditRow(b []byte, tenant core.TenantID, a *license.Audit) []byte {
	v := ShowAudit(tenant)(a)
	lease := ""
	if v.LeaseID != nil {
		lease = *v.LeaseID
	}
	for _, text := range [...]string{
		*v.At, string(v.TenantID) + string(v.VendorID), string(v.KeyID), string(v.ProductID), v.User, v.Hostname, v.Address, v.Fingerprint, v.Result,
		v.Action, string(v.LicenseID), lease,
	} {
		b = append(billing.AppendCSVText(b, text), ',')
	}
	b = append(strconv.AppendInt(b, v.Count, 10), ',')
	b = append(strconv.AppendInt(b, v.OverageCount, 10), ',')
	b = append(billing.AppendCSVText(b, v.LibVersion), ',')
	b = append(billing.AppendCSVText(b, v.Actor), ',')
	b = append(strconv.AppendUint(b, v.Sequence, 10), ',')
	b = append(billing.AppendCSVText(b, v.Version), ',')
	return append(strconv.AppendInt(b, v.Units, 10), '\n')
}
