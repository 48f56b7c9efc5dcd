package tenants

import (
	"encoding/json"
	"strconv"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// rightSizeRoutes returns the routes that compare commitments with what was used.
func rightSizeRoutes() []edge.Route {
	return []edge.Route{
		{Method: "GET", Path: "/api/v1/right-size", Name: "right_sizes", On: edge.ForUsers, Action: core.ActViewCosts, Handle: serveRightSizes},
		{Method: "GET", Path: "/api/v1/licenses/{id}/right-size", Name: "right_size", On: edge.ForUsers, Action: core.ActViewCosts, Handle: serveRightSize},
	}
}

// shownSize is the right size of a license in replies.
type shownSize struct {
	LicenseID   core.LicenseID   `json:"license_id"`
	VendorName  string           `json:"vendor_name"`
	ProductName string           `json:"product_name"`
	Currency    core.Currency    `json:"currency"`
	Metering    shownUnit        `json:"metering"`
	Units       bool             `json:"units,omitempty"`
	StartDate   string           `json:"start_date"`
	Days        int64            `json:"days"`
	Peak        int64            `json:"peak"`
	WeeklyPeaks []int64          `json:"weekly_peaks"`
	OverageUses int64            `json:"overage_uses"`
	OverageCost json.Number      `json:"overage_cost"`
	TurnedAway  int64            `json:"turned_away"`
	Advice      billing.Advice   `json:"advice"`
	Current     shownCommitment  `json:"current"`
	Alternative *shownCommitment `json:"alternative"`
}

// shownUnit says what one overage use is.
type shownUnit struct {
	By     string `json:"by"`
	Period string `json:"period,omitempty"`
}

// shownCommitment is what a commitment would have cost, and how that differs from the current one.
type shownCommitment struct {
	Seats       int64            `json:"commit_qty"`
	MonthlyFee  json.Number      `json:"commit_fee_monthly"`
	Fee         json.Number      `json:"commit_fee"`
	OverageUses int64            `json:"overage_uses"`
	OverageCost json.Number      `json:"overage_cost"`
	Total       json.Number      `json:"total"`
	ExtraFee    json.Number      `json:"extra_commit_fee"`
	Saving      json.Number      `json:"saving"`
	Accuracy    billing.Accuracy `json:"accuracy"`
	TurnsAway   bool             `json:"turns_away"`
}

func showCommitment(c, current *billing.Commitment, in core.Currency) *shownCommitment {
	return &shownCommitment{
		c.Seats, wire.MoneyText(c.MonthlyFee, in), wire.MoneyText(c.Fee, in), c.OverageUses, wire.MoneyText(c.OverageCost, in), wire.MoneyText(c.Total, in),
		wire.MoneyText(c.Fee-current.Fee, in), wire.MoneyText(current.Total-c.Total, in), c.Accuracy, c.TurnsAway,
	}
}

// showSize works out a license's right size, or with seats of 0 or more what those would have cost.
func showSize(h *invoicing.SizingHistory, seats int64) (shownSize, error) {
	const week = 7
	size, err := billing.RightSize(&h.History)
	if err == nil && seats >= 0 && h.Priced() {
		size.Suggested = new(billing.Commitment)
		*size.Suggested, err = h.Try(seats)
	}
	c := &h.Contract
	shown := shownSize{
		LicenseID: c.License, VendorName: c.VendorName, ProductName: c.ProductName, Currency: c.Currency, StartDate: h.Within.Start.String(), Days: h.Within.Count(),
		Peak: size.Peak, WeeklyPeaks: make([]int64, (h.Within.Count()+week-1)/week), OverageUses: h.NetUses, OverageCost: wire.MoneyText(h.OverageCost, c.Currency),
		TurnedAway: size.TurnedAway, Advice: size.Advice, Current: *showCommitment(&size.Current, &size.Current, c.Currency), Units: h.Weights != nil,
	}
	shown.Metering.By, shown.Metering.Period = c.Unit.Metering()
	for _, d := range h.Days {
		peak := &shown.WeeklyPeaks[len(shown.WeeklyPeaks)-1-int(h.Within.End-d.Day)/week]
		*peak = max(*peak, d.Peak)
	}
	if size.Suggested != nil {
		shown.Alternative = showCommitment(size.Suggested, &size.Current, c.Currency)
	}
	return shown, err
}

// histories reads the histories of the tenant's licenses, or of one. If it returns false, the refusal has been sent.
func histories(c *edge.Call, id core.LicenseID) ([]invoicing.SizingHistory, bool) {
	o, ok := c.Options()
	if !ok {
		return nil, false
	}
	all, fresh, err := invoicing.ReadHistories(c.Context(), c.Shard, c.Tenant, id, o.Read)
	return all, c.Answered(&fresh, err)
}

// serveRightSizes handles GET /api/v1/right-size.
func serveRightSizes(c *edge.Call) {
	all, ok := histories(c, "")
	if !ok {
		return
	}
	items := make([]shownSize, len(all))
	for i := range all {
		var err error
		if items[i], err = showSize(&all[i], -1); err != nil {
			c.Fail(err)
			return
		}
	}
	c.Send(fasthttp.StatusOK, struct {
		Items []shownSize `json:"items"`
	}{items})
}

// serveRightSize handles GET /api/v1/licenses/{id}/right-size.
func serveRightSize(c *edge.Call) {
	seats := int64(-1)
	if args := c.HTTP.QueryArgs(); args.Has("commit_qty") {
		var err error
		if seats, err = strconv.ParseInt(string(args.Peek("commit_qty")), 10, 64); err != nil || seats < 0 || seats > core.MaxSeats {
			c.RefuseQuery("commit_qty", "must be 0 to %d", core.MaxSeats)
			return
		}
	}
	all, ok := histories(c, core.LicenseID(c.PathID))
	if !ok {
		return
	}
	if len(all) == 0 {
		c.Refuse(&problem.Problem{Code: core.NotFound, Detail: "the tenant has no such license that is running"})
		return
	}
	shown, err := showSize(&all[0], seats)
	switch {
	case err == nil:
		c.Send(fasthttp.StatusOK, shown)
	case seats >= 0:
		c.RefuseQuery("commit_qty", "would cost more than an amount can be")
	default:
		c.Fail(err)
	}
}
