package account

import (
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/today"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// todayRoutes returns the routes for the home pages of tenants and vendors.
func todayRoutes() []edge.Route {
	const view = core.ActViewLicenses
	return []edge.Route{
		{Method: "GET", Path: "/api/v1/today", Name: "today", On: edge.ForUsers, Action: view, Handle: serveToday},
		{Method: "GET", Path: "/api/v1/today", Name: "vendor_today", On: edge.OnVendors, Action: view, Handle: serveToday},
		{Method: "GET", Path: "/api/v1/today/seats", Name: "today_seats", On: edge.ForUsers, Action: view, Handle: serveTodaySeats},
	}
}

// serveToday handles GET /api/v1/today.
func serveToday(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	var all core.Today
	var fresh shard.Freshness
	var err error
	if c.Vendor != "" {
		all, fresh, err = today.OfVendor(c.Context(), c.Shard, c.Vendor, c.May, o.Read)
	} else {
		all, fresh, err = today.OfTenant(c.Context(), c.Shard, c.Tenant, c.May, o.Read, c.Undecided()...)
	}
	if c.Answered(&fresh, err) {
		c.Send(fasthttp.StatusOK, all)
	}
}

// seatsInHour is the use of all of a tenant's licenses in an hour.
type seatsInHour struct {
	Start       *string `json:"start"`
	PeakInUse   int64   `json:"peak_in_use"`
	OveragePeak int64   `json:"overage_peak"`
	TurnedAway  int64   `json:"turned_away"`
}

// serveTodaySeats handles GET /api/v1/today/seats.
func serveTodaySeats(c *edge.Call) {
	o, ok := c.Options()
	if !ok {
		return
	}
	series, ok := edge.Read(c, license.QueryLastDay, &license.SumLastDay{NowMillis: c.Shard.Now().UnixMilli()}, o)
	if !ok {
		return
	}
	var shown struct {
		Items []seatsInHour `json:"items"`
	}
	for i := range series.Points {
		p := &series.Points[i]
		start, _ := license.PeriodBounds(license.ByHour, p.Period)
		shown.Items = append(shown.Items, seatsInHour{wire.TimeText(start), p.PeakInUse, p.OveragePeak, p.TurnedAway})
	}
	c.Send(fasthttp.StatusOK, shown)
}
