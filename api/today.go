package api

import (
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/today"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// todayRoutes returns the routes for the home pages of tenants and vendors.
func todayRoutes() []route {
	const view = core.ActViewLicenses
	return []route{
		{method: "GET", path: "/api/v1/today", name: "today", on: forUsers, action: view, handle: (*call).serveToday},
		{method: "GET", path: "/api/v1/today", name: "vendor_today", on: onVendors, action: view, handle: (*call).serveToday},
		{method: "GET", path: "/api/v1/today/seats", name: "today_seats", on: forUsers, action: view, handle: (*call).serveTodaySeats},
	}
}

// serveToday handles GET /api/v1/today.
func (c *call) serveToday() {
	o, ok := c.options()
	if !ok {
		return
	}
	var all core.Today
	var fresh shard.Freshness
	var err error
	if c.vendor != "" {
		all, fresh, err = today.OfVendor(c.context(), c.server.shard, c.vendor, c.may, o.read)
	} else {
		all, fresh, err = today.OfTenant(c.context(), c.server.shard, c.tenant, c.may, o.read)
	}
	if c.answered(&fresh, err) {
		c.send(fasthttp.StatusOK, all)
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
func (c *call) serveTodaySeats() {
	o, ok := c.options()
	if !ok {
		return
	}
	series, ok := read(c, license.QueryLastDay, &license.SumLastDay{NowMillis: c.server.shard.Now().UnixMilli()}, o)
	if !ok {
		return
	}
	var shown struct {
		Items []seatsInHour `json:"items"`
	}
	for i := range series.Points {
		p := &series.Points[i]
		start, _ := license.PeriodBounds(license.ByHour, p.Period)
		shown.Items = append(shown.Items, seatsInHour{timeText(start), p.PeakInUse, p.OveragePeak, p.TurnedAway})
	}
	c.send(fasthttp.StatusOK, shown)
}
