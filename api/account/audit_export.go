package account

import (
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const (
	// auditStretch is how many records are read at a time for an export.
	auditStretch = 5000
	// maxAuditRounds bounds the reads for an export whose filter matches few records.
	maxAuditRounds = 50
)

// exportAudit replies with up to MaxAuditExport records as CSV or JSON Lines. If there are more, a Link
// header points to them (RFC 8288).
func exportAudit(c *edge.Call, kind string, query *license.ListAudit, o edge.ListOptions) {
	var out []byte
	owner, add, ending := string(c.Tenant), wire.AppendAuditLine, "jsonl"
	vendor, ofVendor := c.Tenant.Vendor()
	if ofVendor {
		owner = string(vendor)
	}
	if kind == wire.TypeCSV {
		add, ending, out = wire.AppendAuditRow, "csv", []byte(wire.AuditHeader(c.Tenant))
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
