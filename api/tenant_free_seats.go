package api

import (
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// freeSeatRoutes returns the routes that tell any user which seats are free, now or by mail.
func freeSeatRoutes() []route {
	const watch, view = "/api/v1/licenses/{id}/watch", core.ActViewLeases
	return []route{
		{method: "GET", path: "/api/v1/free-seats", name: "free_seats", on: forUsers, action: view, handle: (*call).serveFreeSeats},
		{method: "PUT", path: watch, name: "watch", on: forUsers, action: view, handle: func(c *call) { c.watchSeats(false) }},
		{method: "DELETE", path: watch, name: "unwatch", on: forUsers, action: view, handle: func(c *call) { c.watchSeats(true) }},
	}
}

// shownFreeSeats are a license's free seats in replies.
type shownFreeSeats struct {
	LicenseID    core.LicenseID `json:"license_id"`
	VendorID     core.VendorID  `json:"vendor_id"`
	ProductID    core.ProductID `json:"product_id"`
	ProductName  string         `json:"product_name"`
	InUse        int64          `json:"in_use"`
	Waiting      int64          `json:"waiting"`
	Commit       int64          `json:"free_commit"`
	Overage      int64          `json:"free_overage"`
	WatchedUntil *string        `json:"watched_until"`
}

func showFreeSeats(f *license.FreeSeats) shownFreeSeats {
	return shownFreeSeats{f.LicenseID, f.VendorID, f.ProductID, f.ProductName, f.InUse, f.Waiting, f.Commit, f.Overage, timeText(f.WatchedMillis)}
}

// serveFreeSeats handles GET /api/v1/free-seats.
func (c *call) serveFreeSeats() {
	o, ok := c.options()
	if !ok {
		return
	}
	list := &license.ListFreeSeats{UserID: c.user.User.ID, ID: core.LicenseID(c.ctx.QueryArgs().Peek("license_id")), Cursor: o.cursor, Limit: o.limit}
	if page, ok := read(c, license.QueryFreeSeats, list, o); ok {
		c.send(fasthttp.StatusOK, newPage(page.Items, page.Next, showFreeSeats))
	}
}

// watchSeats handles PUT and DELETE /api/v1/licenses/{id}/watch.
func (c *call) watchSeats(off bool) {
	if result, ok := do(c, license.OpWatchSeats, &license.WatchSeats{By: c.by(), LicenseID: core.LicenseID(c.pathID), Off: off}); ok {
		c.send(fasthttp.StatusOK, showFreeSeats(&result.Seats))
	}
}
