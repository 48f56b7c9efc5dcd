package api

import (
	"encoding/json"
	"strconv"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// rightSizeRoutes returns the routes that compare commitments with what was used.
func rightSizeRoutes() []route {
	return []route{
		{method: "GET", path: "/api/v1/right-size", name: "right_sizes", on: forUsers, action: core.ActViewCosts, handle: (*call).serveRightSizes},
		{method: "GET", path: "/api/v1/licenses/{id}/right-size", name: "right_size", on: forUsers, action: core.ActViewCosts, handle: (*call).serveRightSize},
	}
}

// shownSize is the right size of a license in replies.
type shownSize struct {
	LicenseID   core.LicenseID   `json:"license_id"`
	VendorName  string           `json:"vendor_name"`
	ProductName string           `json:"product_name"`
	Currency    core.Currency    `json:"currency"`
	Metering    shownUnit        `json:"metering"`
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
		c.Seats, moneyText(c.MonthlyFee, in), moneyText(c.Fee, in), c.OverageUses, moneyText(c.OverageCost, in), moneyText(c.Total, in),
		moneyText(c.Fee-current.Fee, in), moneyText(current.Total-c.Total, in), c.Accuracy, c.TurnsAway,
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
		Peak: size.Peak, WeeklyPeaks: make([]int64, (h.Within.Count()+week-1)/week), OverageUses: h.NetUses, OverageCost: moneyText(h.OverageCost, c.Currency),
		TurnedAway: size.TurnedAway, Advice: size.Advice, Current: *showCommitment(&size.Current, &size.Current, c.Currency),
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
func (c *call) histories(id core.LicenseID) ([]invoicing.SizingHistory, bool) {
	o, ok := c.options()
	if !ok {
		return nil, false
	}
	all, fresh, err := invoicing.ReadHistories(c.context(), c.server.shard, c.tenant, id, o.read)
	return all, c.answered(&fresh, err)
}

// serveRightSizes handles GET /api/v1/right-size.
func (c *call) serveRightSizes() {
	all, ok := c.histories("")
	if !ok {
		return
	}
	items := make([]shownSize, len(all))
	for i := range all {
		var err error
		if items[i], err = showSize(&all[i], -1); err != nil {
			c.fail(err)
			return
		}
	}
	c.send(fasthttp.StatusOK, struct {
		Items []shownSize `json:"items"`
	}{items})
}

// serveRightSize handles GET /api/v1/licenses/{id}/right-size.
func (c *call) serveRightSize() {
	seats := int64(-1)
	if args := c.ctx.QueryArgs(); args.Has("commit_qty") {
		var err error
		if seats, err = strconv.ParseInt(string(args.Peek("commit_qty")), 10, 64); err != nil || seats < 0 || seats > core.MaxSeats {
			c.refuseQuery("commit_qty", "must be 0 to "+strconv.Itoa(core.MaxSeats))
			return
		}
	}
	all, ok := c.histories(core.LicenseID(c.pathID))
	if !ok {
		return
	}
	if len(all) == 0 {
		c.refuse(&problem{code: core.NotFound, detail: "the tenant has no such license that is running"})
		return
	}
	shown, err := showSize(&all[0], seats)
	switch {
	case err == nil:
		c.send(fasthttp.StatusOK, shown)
	case seats >= 0:
		c.refuseQuery("commit_qty", "would cost more than an amount can be")
	default:
		c.fail(err)
	}
}
