package api

import (
	"bytes"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const (
	typeCSV   = "text/csv"
	typeLines = "application/jsonl"

	// auditHeader is the CSV header.
	auditHeader = "timestamp,tenant_id,api_key_id,product,user,hostname,ip_address,fingerprint,result," +
		"action,license_id,lease_id,count,overage_count,lib_version,actor,sequence\n"
	// auditStretch is how many records are read at a time for an export.
	auditStretch = 5000
	// maxAuditRounds bounds the reads for an export whose filter matches few records.
	maxAuditRounds = 50
)

// linkNext adds a Link header for the next page of a CSV (RFC 8288).
func (c *call) linkNext(cursor string) {
	var next fasthttp.Args
	c.ctx.QueryArgs().CopyTo(&next)
	next.Set("cursor", cursor)
	c.ctx.Response.Header.Set("Link", "<"+(&url.URL{Path: c.route.path, RawQuery: next.String()}).String()+`>; rel="next"`)
}

// preferred returns the one of these media types that the Accept header lists before JSON, or "".
func (c *call) preferred(types ...string) string {
	for _, accepted := range strings.Split(string(c.ctx.Request.Header.Peek("Accept")), ",") {
		kind, _, _ := strings.Cut(accepted, ";")
		kind = strings.ToLower(strings.TrimSpace(kind))
		if kind == "application/x-ndjson" { // older name
			kind = typeLines
		}
		switch {
		case slices.Contains(types, kind):
			return kind
		case kind == typeJSON, kind == "application/*", kind == "*/*":
			return ""
		}
	}
	return ""
}

// exportAudit replies with up to MaxAuditExport records as CSV or JSON Lines. If there are more, a Link
// header points to them (RFC 8288).
func (c *call) exportAudit(kind string, query *license.ListAudit, o listOptions) {
	var out []byte
	owner, add, ending := string(c.tenant), appendAuditLine, "jsonl"
	vendor, ofVendor := c.tenant.Vendor()
	if ofVendor {
		owner = string(vendor)
	}
	if kind == typeCSV {
		add, ending, out = appendAuditRow, "csv", []byte(auditHeader)
		if ofVendor {
			out = bytes.Replace(out, []byte("tenant_id"), []byte("vendor_id"), 1)
		}
	}
	left := core.MaxAuditExport
	if c.ctx.QueryArgs().Has("limit") {
		left = int(o.limit)
	}
	for rounds := 0; left > 0 && rounds < maxAuditRounds; rounds++ {
		query.Limit = int64(min(left, auditStretch))
		list, ok := c.auditPage(query, o)
		if !ok {
			return
		}
		for i := range list.Items {
			out = add(out, c.tenant, &list.Items[i])
		}
		left -= len(list.Items)
		if query.Cursor = list.Next; query.Cursor == "" {
			break
		}
	}
	h := &c.ctx.Response.Header
	if query.Cursor != "" {
		c.linkNext(query.Cursor)
	}
	h.Set("Content-Disposition", `attachment; filename="audit-`+owner+`.`+ending+`"`)
	c.out = out
	c.reply(fasthttp.StatusOK)
	h.SetContentType(kind + "; charset=utf-8")
}

func appendAuditLine(b []byte, tenant core.TenantID, a *license.Audit) []byte {
	b, err := appendJSON(b, showAudit(tenant)(a))
	if err != nil {
		panic("encode an audit record: " + err.Error()) // it has texts and numbers only
	}
	return append(b, '\n')
}

func appendAuditRow(b []byte, tenant core.TenantID, a *license.Audit) []byte {
	v := showAudit(tenant)(a)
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
