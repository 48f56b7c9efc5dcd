package account

import (
	"bytes"
	"strconv"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const (
	// auditHeader is the CSV header.
	auditHeader = "timestamp,tenant_id,api_key_id,product,user,hostname,ip_address,fingerprint,result," +
		"action,license_id,lease_id,count,overage_count,lib_version,actor,sequence\n"
	// auditStretch is how many records are read at a time for an export.
	auditStretch = 5000
	// maxAuditRounds bounds the reads for an export whose filter matches few records.
	maxAuditRounds = 50
)

// exportAudit replies with up to MaxAuditExport records as CSV or JSON Lines. If there are more, a Link
// header points to them (RFC 8288).
func exportAudit(c *edge.Call, kind string, query *license.ListAudit, o edge.ListOptions) {
	var out []byte
	owner, add, ending := string(c.Tenant), appendAuditLine, "jsonl"
	vendor, ofVendor := c.Tenant.Vendor()
	if ofVendor {
		owner = string(vendor)
	}
	if kind == wire.TypeCSV {
		add, ending, out = appendAuditRow, "csv", []byte(auditHeader)
		if ofVendor {
			out = bytes.Replace(out, []byte("tenant_id"), []byte("vendor_id"), 1)
		}
	}
	left := core.MaxAuditExport
	if c.HTTP.QueryArgs().Has("limit") {
		left = int(o.Limit)
	}
	for rounds := 0; left > 0 && rounds < maxAuditRounds; rounds++ {
		query.Limit = int64(min(left, auditStretch))
		list, ok := auditPage(c, query, o)
		if !ok {
			return
		}
		for i := range list.Items {
			out = add(out, c.Tenant, &list.Items[i])
		}
		left -= len(list.Items)
		if query.Cursor = list.Next; query.Cursor == "" {
			break
		}
	}
	h := &c.HTTP.Response.Header
	if query.Cursor != "" {
		c.LinkNext(query.Cursor)
	}
	h.Set("Content-Disposition", `attachment; filename="audit-`+owner+`.`+ending+`"`)
	c.Out = out
	c.Reply(fasthttp.StatusOK)
	h.SetContentType(kind + "; charset=utf-8")
}

func appendAuditLine(b []byte, tenant core.TenantID, a *license.Audit) []byte {
	b, err := wire.AppendJSON(b, wire.ShowAudit(tenant)(a))
	if err != nil {
		panic("encode an audit record: " + err.Error()) // it has texts and numbers only
	}
	return append(b, '\n')
}

func appendAuditRow(b []byte, tenant core.TenantID, a *license.Audit) []byte {
	v := wire.ShowAudit(tenant)(a)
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
	return append(strconv.AppendUint(b, v.Sequence, 10), '\n')
}
