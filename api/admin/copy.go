package admin

import (
	"net/http"
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// What a copy of the tenants' data needs, such as that of sql-sync, besides the reads of admin_reads.go.

// groupTenants handles GET /v1/groups/{group}/tenants.
func (c *Call) groupTenants() error {
	id, err := strconv.ParseUint(c.R.PathValue("group"), 10, 32)
	if _, placed := c.server.cfg.Node.Placement()[cluster.GroupID(id)]; err != nil || !placed {
		return &problem.Problem{Code: core.NotFound, Detail: "no such license group"}
	}
	limit, cursor, err := c.Listed()
	if err != nil {
		return err
	}
	query := &license.ListLogLengths{Cursor: cursor, Limit: limit}
	found, fresh, err := shard.ReadGroup(c.R.Context(), c.server.shard, cluster.GroupID(id), license.QueryLogLengths, query, c.ReadOptions())
	if err != nil {
		return err
	}
	c.Fresh(fresh)
	type length struct {
		TenantID  core.TenantID `json:"tenant_id"`
		Records   uint64        `json:"audit_records"`
		Charges   uint64        `json:"overage_records"`
		Erased    uint64        `json:"erased_through,omitempty"`
		NamesFrom *string       `json:"names_from,omitempty"`
	}
	shown := wire.NewPage(found.Items, found.Next, func(l *license.LogLength) length {
		return length{l.TenantID, l.Records, l.Charges, l.Erased, wire.TimeText(l.NamesFromMillis)}
	})
	return c.Reply(http.StatusOK, struct {
		ClusterID string   `json:"cluster_id"`
		Clock     *string  `json:"clock"`
		Staleness int64    `json:"staleness_ms"`
		Items     []length `json:"items"`
		Next      *string  `json:"next_cursor"`
	}{c.server.cfg.Node.ClusterID(), wire.TimeText(found.ClockMillis), fresh.StalenessMillis, shown.Items, shown.Next})
}

// tenantKeys handles GET /v1/tenants/{tenant}/keys.
func (c *Call) tenantKeys() error {
	limit, cursor, err := c.Listed()
	if err != nil {
		return err
	}
	found, err := readPersonal(c, "keys", license.QueryKeys, &license.ListKeys{Cursor: cursor, Limit: limit})
	if err != nil {
		return err
	}
	for i := range found.Items { // people are the tenant's business
		found.Items[i].Key.CreatedBy, found.Items[i].Key.Keeper = "", ""
	}
	return c.Reply(http.StatusOK, wire.NewPage(found.Items, found.Next, wire.KeysAt(c.server.shard.Now().UnixMilli())))
}

// tenantContracts handles GET /v1/tenants/{tenant}/contracts: what the licenses are in their vendors' CRMs.
func (c *Call) tenantContracts() error {
	limit, cursor, err := c.Listed()
	if err != nil {
		return err
	}
	query := &directory.ListLicenses{TenantID: core.TenantID(c.R.PathValue("tenant")), Cursor: cursor, Limit: limit}
	found, fresh, err := shard.ReadDirectory(c.R.Context(), c.server.shard, directory.QueryLicenses, query, c.ReadOptions())
	if err != nil {
		return err
	}
	c.Fresh(fresh)
	type contract struct {
		LicenseID   core.LicenseID `json:"license_id"`
		Opportunity string         `json:"crm_opportunity_id"`
	}
	return c.Reply(http.StatusOK, wire.NewPage(found.Items, found.Next, func(l *directory.License) contract { return contract{l.ID, l.OpportunityID} }))
}
