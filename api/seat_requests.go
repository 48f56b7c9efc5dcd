package api

import (
	"encoding/hex"
	"encoding/json"
	"slices"
	"strconv"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// seatRequestRoutes returns the routes by which customers ask for another number of seats, and vendors answer.
func seatRequestRoutes() []route {
	const list, one = "/api/v1/seat-requests", "/api/v1/licenses/{id}/seat-request"
	view, ask, manage := core.ActViewLicenses, core.ActManageSettings, core.ActManageLicenses
	return []route{
		{method: "GET", path: list, name: "seat_requests", on: forUsers, action: core.ActViewCosts, handle: (*call).serveSeatRequests},
		{method: "PUT", path: one, name: "seat_request", on: forUsers, action: ask, handle: (*call).serveRequestSeats},
		{method: "DELETE", path: one, name: "seat_request_withdraw", on: forUsers, action: ask, handle: (*call).serveWithdrawRequest},
		{method: "GET", path: list, name: "vendor_seat_requests", on: onVendors, action: view, handle: (*call).serveVendorSeatRequests},
		{method: "POST", path: one + "/grant", name: "seat_request_grant", on: onVendors, action: manage, handle: (*call).serveGrantRequest},
		{method: "POST", path: one + "/decline", name: "seat_request_decline", on: onVendors, action: manage, handle: (*call).serveDeclineRequest},
	}
}

// shownSeatRequest is a request in replies.
type shownSeatRequest struct {
	ID          string                 `json:"request_id"`
	LicenseID   core.LicenseID         `json:"license_id"`
	VendorID    core.VendorID          `json:"vendor_id"`
	ProductName string                 `json:"product_name"`
	Status      license.RequestStatus  `json:"status"`
	BeforeQty   int64                  `json:"commit_qty_before"`
	CommitQty   int64                  `json:"commit_qty"`
	Note        string                 `json:"note"`
	AskedBy     string                 `json:"asked_by"`
	AskedAt     *string                `json:"asked_at"`
	AnsweredAt  *string                `json:"answered_at"`
	GrantedQty  *int64                 `json:"granted_commit_qty"`
	Answer      string                 `json:"answer"`
	License     *shownRequestedLicense `json:"license,omitempty"` // for vendors
}

// shownRequestedLicense is what a vendor needs to know to answer a request.
type shownRequestedLicense struct {
	TenantID    core.TenantID `json:"tenant_id"`
	Company     string        `json:"company_name"`
	CRMAccount  string        `json:"crm_account_id"`
	Revision    uint64        `json:"revision"`
	CommitQty   int64         `json:"commit_qty"`
	Total       int64         `json:"total_licenses"`
	Currency    core.Currency `json:"currency"`
	CommitFee   json.Number   `json:"commit_fee_monthly"`
	ProposedFee *json.Number  `json:"proposed_commit_fee_monthly"`
}

func showSeatRequest(r *license.SeatRequest) shownSeatRequest {
	shown := shownSeatRequest{
		ID: r.ID, LicenseID: r.LicenseID, VendorID: r.VendorID, ProductName: r.ProductName, Status: r.Status, BeforeQty: r.BeforeQty, CommitQty: r.CommitQty,
		Note: r.Note, AskedBy: r.AskedBy, AskedAt: timeText(r.AskedMillis), AnsweredAt: timeText(r.AnsweredMillis), Answer: r.Answer,
	}
	if r.Status == license.RequestGranted {
		shown.GrantedQty = &r.GrantedQty
	}
	return shown
}

// feeFor returns a license's monthly fee in proportion to a number of seats, or false if there is none.
func feeFor(l *directory.License, seats int64) (int64, bool) {
	return billing.Price{CommitFeeMonthly: l.Terms.CommitFeeMinor, CommitQty: l.Terms.CommitQty}.FeeFor(seats)
}

func showVendorSeatRequest(r *platform.SeatRequest) shownSeatRequest {
	shown, l := showSeatRequest(&r.SeatRequest), &r.License
	shown.License = &shownRequestedLicense{
		TenantID: l.TenantID, Company: l.Company, CRMAccount: l.Account(), Revision: l.Revision, CommitQty: l.Terms.CommitQty, Total: l.Terms.Total,
		Currency: l.Terms.Currency, CommitFee: moneyText(l.Terms.CommitFeeMinor, l.Terms.Currency),
	}
	if fee, ok := feeFor(l, r.CommitQty); ok && r.Status == license.RequestOpen {
		proposed := moneyText(fee, l.Terms.Currency)
		shown.License.ProposedFee = &proposed
	}
	return shown
}

// requestFilter reads the parameters of a list of requests. If it returns false, the refusal has been sent.
func (c *call) requestFilter() (unwanted func(shownSeatRequest) bool, o listOptions, ok bool) {
	args := c.ctx.QueryArgs()
	status, id := license.RequestStatus(args.Peek("status")), core.LicenseID(args.Peek("license_id"))
	known := []license.RequestStatus{"", license.RequestOpen, license.RequestGranted, license.RequestDeclined, license.RequestWithdrawn, license.RequestClosed}
	if o, ok = c.options(); ok && !slices.Contains(known, status) {
		c.refuseQuery("status", "must be open, granted, declined, withdrawn or closed")
		ok = false
	}
	return func(r shownSeatRequest) bool {
		return status != "" && r.Status != status || id != "" && r.LicenseID != id
	}, o, ok
}

func (c *call) sendSeatRequests(all []shownSeatRequest, unwanted func(shownSeatRequest) bool) {
	c.send(fasthttp.StatusOK, struct {
		Items []shownSeatRequest `json:"items"`
	}{slices.DeleteFunc(all, unwanted)})
}

// serveSeatRequests handles GET /api/v1/seat-requests.
func (c *call) serveSeatRequests() {
	unwanted, o, ok := c.requestFilter()
	if !ok {
		return
	}
	if found, ok := read(c, license.QuerySeatRequests, &license.ListSeatRequests{}, o); ok {
		c.sendSeatRequests(newPage(found.Items, "", showSeatRequest).Items, unwanted)
	}
}

// serveVendorSeatRequests handles GET /api/v1/seat-requests on the vendors' host.
func (c *call) serveVendorSeatRequests() {
	unwanted, o, ok := c.requestFilter()
	if !ok {
		return
	}
	if found, fresh, err := platform.VendorSeatRequests(c.context(), c.server.shard, c.vendor, o.read); c.answered(&fresh, err) {
		c.sendSeatRequests(newPage(found, "", showVendorSeatRequest).Items, unwanted)
	}
}

// committedSeats checks a number of committed seats.
func (w *fieldErrors) committedSeats(seats int64) {
	w.check(seats < 0 || seats > core.MaxSeats, "commit_qty", "must be 0 to "+strconv.Itoa(core.MaxSeats))
}

const notAMessage = "has at most 2000 characters of text"

// serveRequestSeats handles PUT /api/v1/licenses/{id}/seat-request.
func (c *call) serveRequestSeats() {
	var in struct {
		CommitQty *int64 `json:"commit_qty"`
		Note      string `json:"note"`
	}
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	if w.check(in.CommitQty == nil, "commit_qty", "is missing"); in.CommitQty != nil {
		w.committedSeats(*in.CommitQty)
	}
	if w.check(!validMessage(in.Note), "note", notAMessage); !c.valid(w) {
		return
	}
	r, written, err := platform.RequestSeats(c.context(), c.server.shard, c.tenant, &license.RequestSeats{
		By: c.by(), ID: "request-" + hex.EncodeToString(c.id.raw[:]), LicenseID: core.LicenseID(c.pathID), CommitQty: *in.CommitQty, Note: in.Note,
	})
	if c.changed(written, err) {
		c.send(fasthttp.StatusOK, showSeatRequest(&r))
	}
}

// serveWithdrawRequest handles DELETE /api/v1/licenses/{id}/seat-request.
func (c *call) serveWithdrawRequest() {
	if result, ok := do(c, license.OpWithdrawRequest, &license.WithdrawRequest{By: c.by(), LicenseID: core.LicenseID(c.pathID)}); ok {
		c.send(fasthttp.StatusOK, showSeatRequest(&result.Request))
	}
}

// requestToAnswer reads the request that a vendor answers, which must be the license's latest, and open or
// answered the same way. If it returns false, the refusal has been sent.
func (c *call) requestToAnswer(id string, answer license.RequestStatus) (r platform.SeatRequest, ok bool) {
	r, fresh, err := platform.ReadSeatRequest(c.context(), c.server.shard, c.vendor, core.LicenseID(c.pathID))
	if !c.answered(&fresh, err) {
		return r, false
	}
	var w fieldErrors
	w.check(id == "", "request_id", "is missing")
	w.check(id != "" && (r.ID != id || r.Status != license.RequestOpen && r.Status != answer), "request_id", words[core.WhyRequestOver])
	return r, c.valid(w)
}

// serveGrantRequest handles POST /api/v1/licenses/{id}/seat-request/grant.
func (c *call) serveGrantRequest() {
	var in struct {
		ID        string           `json:"request_id"`
		CommitQty *int64           `json:"commit_qty"`
		CommitFee *json.RawMessage `json:"commit_fee_monthly"`
		Revision  *int64           `json:"license_revision"`
	}
	if !c.decode(&in) {
		return
	}
	r, ok := c.requestToAnswer(in.ID, license.RequestGranted)
	if !ok {
		return
	}
	var w fieldErrors
	seats := r.CommitQty
	if in.CommitQty != nil {
		seats = *in.CommitQty
		w.committedSeats(seats)
		w.check(r.CommitQty > r.BeforeQty && seats <= r.BeforeQty, "commit_qty", "must be more than the license had")
		w.check(r.CommitQty < r.BeforeQty && seats >= r.BeforeQty, "commit_qty", "must be less than the license had")
	}
	fee, proportional := feeFor(&r.License, seats)
	if in.CommitFee != nil || !proportional {
		fee = w.money(in.CommitFee, r.License.Terms.Currency, "commit_fee_monthly")
	}
	a := r.Amendment(seats, fee)
	if in.Revision != nil {
		w.check(*in.Revision < 1, "license_revision", "must be 1 or more")
		a.Revision = uint64(*in.Revision)
	}
	granted := r.Status == license.RequestGranted
	w.check(granted && (seats != r.GrantedQty || in.CommitFee != nil && fee != r.License.Terms.CommitFeeMinor), "request_id", words[core.WhyRequestOver])
	if !c.valid(w) {
		return
	}
	if !granted {
		action := license.ExternalAction{Action: "license.amend", LicenseID: a.ID, ProductID: r.License.ProductID, Subject: r.License.Account()}
		if _, ok = audited(c, action, func() (directory.LicenseResult, shard.Written, error) {
			return platform.AmendLicense(c.context(), c.server.shard, a)
		}); !ok {
			return
		}
	}
	if r, fresh, err := platform.ReadSeatRequest(c.context(), c.server.shard, c.vendor, a.ID); c.answered(&fresh, err) {
		c.send(fasthttp.StatusOK, showVendorSeatRequest(&r))
	}
}

// serveDeclineRequest handles POST /api/v1/licenses/{id}/seat-request/decline.
func (c *call) serveDeclineRequest() {
	var in struct {
		ID     string `json:"request_id"`
		Answer string `json:"answer"`
	}
	if !c.decode(&in) {
		return
	}
	var w fieldErrors
	if w.check(!validMessage(in.Answer), "answer", notAMessage); !c.valid(w) {
		return
	}
	r, ok := c.requestToAnswer(in.ID, license.RequestDeclined)
	if !ok {
		return
	}
	if l := &r.License; r.Status == license.RequestOpen {
		action := license.ExternalAction{Action: "seats.decline", LicenseID: l.ID, ProductID: l.ProductID, Subject: l.Account()}
		result, ok := audited(c, action, func() (*license.SeatRequestResult, shard.Written, error) {
			return platform.DeclineRequest(c.context(), c.server.shard, &r, in.Answer)
		})
		if !ok {
			return
		}
		r.SeatRequest = result.Request
	}
	c.send(fasthttp.StatusOK, showVendorSeatRequest(&r))
}
