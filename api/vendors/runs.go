package vendors

import (
	"encoding/json"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// shownRun is a month's use of one version of a product that has a weight.
type shownRun struct {
	ProductID core.ProductID `json:"product_id"`
	Version   string         `json:"version,omitempty"`
	Checkouts int64          `json:"checkouts"`
	SeatHours json.Number    `json:"seat_hours"`
	UnitHours json.Number    `json:"unit_hours"`
}

func showRun(r *license.Run) shownRun {
	return shownRun{r.ProductID, r.Version, r.Checkouts, seatHours(r.SeatMillis), seatHours(r.UnitMillis)}
}

// serveRuns handles GET /api/v1/licenses/{id}/runs?period= on a tenant's host and on the vendors'.
func serveRuns(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	month, ok := c.Period()
	if !ok {
		return
	}
	id, tenant, provisioned := core.LicenseID(c.PathID), c.Tenant, true
	if c.Vendor != "" {
		l, ok := ownLicense(c, id, o)
		if !ok {
			return
		}
		tenant, provisioned = l.TenantID, l.Synced != 0
	}
	var runs []license.Run
	if provisioned {
		page, fresh, err := shard.Read(c.Context(), c.Shard, tenant, license.QueryRuns, &license.ListRuns{LicenseID: id, Month: uint32(month)}, o.Read)
		if !c.Answered(&fresh, err) {
			return
		}
		runs = page.Items
	}
	c.Send(fasthttp.StatusOK, struct {
		Period string     `json:"period"`
		Items  []shownRun `json:"items"`
	}{month.String(), wire.NewPage(runs, "", showRun).Items})
}
