package admin

import (
	"net/http"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// account returns the tenant, or the vendor's account, that the path names.
func (c *Call) account() (core.TenantID, error) {
	if vendor := core.VendorID(c.R.PathValue("vendor")); vendor != "" {
		_, _, err := platform.Vendor(c.R.Context(), c.server.shard, vendor, shard.ReadOptions{Linearizable: true})
		return vendor.Account(), err
	}
	account := core.TenantID(c.R.PathValue("tenant"))
	if account.Validate() != nil {
		return "", &problem.Problem{Code: core.TenantNotFound, Detail: "there is no such tenant"}
	}
	return account, nil
}

// rotateDataKey handles POST /v1/tenants/{tenant}/data-keys and /v1/vendors/{vendor}/data-keys: it
// replaces the key that the account's records are encrypted with.
func (c *Call) rotateDataKey() error {
	account, err := c.account()
	if err != nil {
		return err
	}
	return c.Logged("account.data_key", string(account), func() error {
		// Suspended accounts have data, too.
		placed, _, err := shard.ReadDirectory(c.R.Context(), c.server.shard, directory.QueryTenant, &directory.GetTenant{ID: account}, shard.ReadOptions{Linearizable: true})
		nothing := shard.RefusedWith(err, core.TenantNotFound) && c.R.PathValue("vendor") != "" // it has no users yet
		if err == nil {
			nothing = placed.Tenant.Status == core.TenantPending
		} else if !nothing {
			return err
		}
		if !nothing {
			key, err := c.server.shard.NewDataKey(account)
			if err != nil {
				return err
			}
			_, w, err := shard.DoPlaced(c.R.Context(), c.server.shard, &placed.Tenant, license.OpReplaceDataKey, &license.ReplaceDataKey{DataKey: key})
			if err != nil {
				return err
			}
			c.W.Header().Set(wire.HeaderApplied, w.Applied)
		}
		c.W.WriteHeader(http.StatusNoContent)
		return nil
	})
}
