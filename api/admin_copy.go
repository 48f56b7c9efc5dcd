package api

import (
	"net/http"
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// What a copy of the tenants' data needs, such as that of sql-sync, besides the reads of admin_reads.go.

// groupTenants handles GET /v1/groups/{group}/tenants.
func (c *adminCall) groupTenants() error {
	id, err := strconv.ParseUint(c.r.PathValue("group"), 10, 32)
	if _, placed := c.server.cfg.Node.Placement()[cluster.GroupID(id)]; err != nil || !placed {
		return &problem{code: core.NotFound, detail: "no such license group"}
	}
	limit, cursor, err := c.listed()
	if err != nil {
		return err
	}
	query := &license.ListLogLengths{Cursor: cursor, Limit: limit}
	found, fresh, err := shard.ReadGroup(c.r.Context(), c.server.shard, cluster.GroupID(id), license.QueryLogLengths, query, c.readOptions())
	if err != nil {
		return err
	}
	c.fresh(fresh)
	type length struct {
		TenantID core.TenantID `json:"tenant_id"`
		Records  uint64        `json:"audit_records"`
	}
	shown := newPage(found.Items, found.Next, func(l *license.LogLength) length { return length(*l) })
	return c.reply(http.StatusOK, struct {
		ClusterID string   `json:"cluster_id"`
		Clock     *string  `json:"clock"`
		Staleness int64    `json:"staleness_ms"`
		Items     []length `json:"items"`
		Next      *string  `json:"next_cursor"`
	}{c.server.cfg.Node.ClusterID(), timeText(found.ClockMillis), fresh.StalenessMillis, shown.Items, shown.Next})
}

// tenantKeys handles GET /v1/tenants/{tenant}/keys.
func (c *adminCall) tenantKeys() error {
	limit, cursor, err := c.listed()
	if err != nil {
		return err
	}
	found, err := readTenant(c, license.QueryKeys, &license.ListKeys{Cursor: cursor, Limit: limit})
	if err != nil {
		return err
	}
	return c.reply(http.StatusOK, newPage(found.Items, found.Next, c.server.showKey))
}

// tenantContracts handles GET /v1/tenants/{tenant}/contracts: what the licenses are in their vendors' CRMs.
func (c *adminCall) tenantContracts() error {
	limit, cursor, err := c.listed()
	if err != nil {
		return err
	}
	query := &directory.ListLicenses{TenantID: core.TenantID(c.r.PathValue("tenant")), Cursor: cursor, Limit: limit}
	found, fresh, err := shard.ReadDirectory(c.r.Context(), c.server.shard, directory.QueryLicenses, query, c.readOptions())
	if err != nil {
		return err
	}
	c.fresh(fresh)
	type contract struct {
		LicenseID   core.LicenseID `json:"license_id"`
		Opportunity string         `json:"crm_opportunity_id"`
	}
	return c.reply(http.StatusOK, newPage(found.Items, found.Next, func(l *directory.License) contract { return contract{l.ID, l.OpportunityID} }))
}
