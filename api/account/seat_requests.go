package account

import (
	"encoding/hex"
	"encoding/json"
	"slices"

	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// seatRequestRoutes returns the routes by which customers ask for another number of seats, and vendors answer.
func seatRequestRoutes() []edge.Route {
	const list, one = "/api/v1/seat-requests", "/api/v1/licenses/{id}/seat-request"
	view, ask, manage := core.ActViewLicenses, core.ActManageSettings, core.ActManageLicenses
	return []edge.Route{
		{Method: "GET", Path: list, Name: "seat_requests", On: edge.ForUsers, Action: core.ActViewCosts, Handle: serveSeatRequests},
		{Method: "PUT", Path: one, Name: "seat_request", On: edge.ForUsers, Action: ask, Handle: serveRequestSeats},
		{Method: "DELETE", Path: one, Name: "seat_request_withdraw", On: edge.ForUsers, Action: ask, Handle: serveWithdrawRequest},
		{Method: "GET", Path: list, Name: "vendor_seat_requests", On: edge.OnVendors, Action: view, Handle: serveVendorSeatRequests},
		{Method: "POST", Path: one + "/grant", Name: "seat_request_grant", On: edge.OnVendors, Action: manage, Handle: serveGrantRequest},
		{Method: "POST", Path: one + "/decline", Name: "seat_request_decline", On: edge.OnVendors, Action: manage, Handle: serveDeclineRequest},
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
	Units       bool                   `json:"units,omitempty"`
	Note        string                 `json:"note"`
	AskedBy     string                 `json:"asked_by"`
	AskedAt     *string                `json:"asked_at"`
	AnsweredAt  *string                `json:"answered_at"`
	GrantedQty  *int64                 `json:"granted_commit_qty"`
	Answer      string                 `json:"answer"`
	License     *shownRequestedLicense `json:"license,omitempty"` // for vendors
	Quote       *core.Quote            `json:"quote,omitempty"`   // of a grant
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
		Note: r.Note, AskedBy: r.AskedBy, AskedAt: wire.TimeText(r.AskedMillis), AnsweredAt: wire.TimeText(r.AnsweredMillis), Answer: r.Answer, Units: r.Units,
	}
	if r.Status == license.RequestGranted {
		shown.GrantedQty = &r.GrantedQty
	}
	return shown
}

func showVendorSeatRequest(r *platform.SeatRequest) shownSeatRequest {
	shown, l := showSeatRequest(&r.SeatRequest), &r.License
	shown.License = &shownRequestedLicense{
		TenantID: l.TenantID, Company: l.Company, CRMAccount: l.Account(), Revision: l.Revision, CommitQty: l.Terms.CommitQty, Total: l.Terms.Total,
		Currency: l.Terms.Currency, CommitFee: wire.MoneyText(l.Terms.CommitFeeMinor, l.Terms.Currency),
	}
	if fee, ok := r.FeeFor(r.CommitQty); ok && r.Status == license.RequestOpen {
		proposed := wire.MoneyText(fee, l.Terms.Currency)
		shown.License.ProposedFee = &proposed
	}
	return shown
}

// requestFilter reads the parameters of a list of requests. If it returns false, the refusal has been sent.
func requestFilter(c *edge.Call) (unwanted func(shownSeatRequest) bool, o edge.ListOptions, ok bool) {
	args := c.HTTP.QueryArgs()
	status, id := license.RequestStatus(args.Peek("status")), core.LicenseID(args.Peek("license_id"))
	known := []license.RequestStatus{"", license.RequestOpen, license.RequestGranted, license.RequestDeclined, license.RequestWithdrawn, license.RequestClosed}
	if o, ok = c.Options(); ok && !slices.Contains(known, status) {
		c.RefuseQuery("status", "must be open, granted, declined, withdrawn or closed")
		ok = false
	}
	return func(r shownSeatRequest) bool {
		return status != "" && r.Status != status || id != "" && r.LicenseID != id
	}, o, ok
}

func sendSeatRequests(c *edge.Call, all []shownSeatRequest, unwanted func(shownSeatRequest) bool) {
	c.Send(fasthttp.StatusOK, struct {
		Items []shownSeatRequest `json:"items"`
	}{slices.DeleteFunc(all, unwanted)})
}

// serveSeatRequests handles GET /api/v1/seat-requests.
func serveSeatRequests(c *edge.Call) {
	unwanted, o, ok := requestFilter(c)
	if !ok {
		return
	}
	if found, ok := edge.Read(c, license.QuerySeatRequests, &license.ListSeatRequests{}, o); ok {
		sendSeatRequests(c, wire.NewPage(found.Items, "", showSeatRequest).Items, unwanted)
	}
}

// serveVendorSeatRequests handles GET /api/v1/seat-requests on the vendors' host.
func serveVendorSeatRequests(c *edge.Call) {
	unwanted, o, ok := requestFilter(c)
	if !ok {
		return
	}
	if found, fresh, err := platform.VendorSeatRequests(c.Context(), c.Shard, c.Vendor, o.Read); c.Answered(&fresh, err) {
		sendSeatRequests(c, wire.NewPage(found, "", showVendorSeatRequest).Items, unwanted)
	}
}

// checkCommittedSeats checks a number of committed seats.
func checkCommittedSeats(w *problem.Fields, seats int64) {
	w.Check(seats < 0 || seats > core.MaxSeats, "commit_qty", "must be 0 to %d", core.MaxSeats)
}

const notAMessage = "has at most 2000 characters of text"

// serveRequestSeats handles PUT /api/v1/licenses/{id}/seat-request.
func serveRequestSeats(c *edge.Call) {
	var in struct {
		CommitQty *int64 `json:"commit_qty"`
		Note      string `json:"note"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	if w.Check(in.CommitQty == nil, "commit_qty", "is missing"); in.CommitQty != nil {
		checkCommittedSeats(&w, *in.CommitQty)
	}
	if w.Check(!problem.ValidMessage(in.Note), "note", notAMessage); !c.Valid(w) {
		return
	}
	r, written, err := platform.RequestSeats(c.Context(), c.Shard, c.Tenant, &license.RequestSeats{
		By: c.By(), ID: "request-" + hex.EncodeToString(c.ID.Raw[:]), LicenseID: core.LicenseID(c.PathID), CommitQty: *in.CommitQty, Note: in.Note,
	})
	if c.Changed(written, err) {
		c.Send(fasthttp.StatusOK, showSeatRequest(&r))
	}
}

// serveWithdrawRequest handles DELETE /api/v1/licenses/{id}/seat-request.
func serveWithdrawRequest(c *edge.Call) {
	if result, ok := edge.Do(c, license.OpWithdrawRequest, &license.WithdrawRequest{By: c.By(), LicenseID: core.LicenseID(c.PathID)}); ok {
		c.Send(fasthttp.StatusOK, showSeatRequest(&result.Request))
	}
}

// requestToAnswer reads the request that a vendor answers, which must be the license's latest, and open or
// answered the same way. If it returns false, the refusal has been sent.
func requestToAnswer(c *edge.Call, id string, answer license.RequestStatus) (r platform.SeatRequest, ok bool) {
	r, fresh, err := platform.ReadSeatRequest(c.Context(), c.Shard, c.Vendor, core.LicenseID(c.PathID))
	if !c.Answered(&fresh, err) {
		return r, false
	}
	var w problem.Fields
	w.Check(id == "", "request_id", "is missing")
	w.Check(id != "" && (r.ID != id || r.Status != license.RequestOpen && r.Status != answer), "request_id", problem.Words[core.WhyRequestOver])
	return r, c.Valid(w)
}

// serveGrantRequest handles POST /api/v1/licenses/{id}/seat-request/grant.
func serveGrantRequest(c *edge.Call) {
	var in struct {
		ID        string           `json:"request_id"`
		CommitQty *int64           `json:"commit_qty"`
		CommitFee *json.RawMessage `json:"commit_fee_monthly"`
		Revision  *int64           `json:"license_revision"`
	}
	if !c.Decode(&in) {
		return
	}
	r, ok := requestToAnswer(c, in.ID, license.RequestGranted)
	if !ok {
		return
	}
	var w problem.Fields
	seats := r.CommitQty
	if in.CommitQty != nil {
		seats = *in.CommitQty
		checkCommittedSeats(&w, seats)
		w.Check(r.CommitQty > r.BeforeQty && seats <= r.BeforeQty, "commit_qty", "must be more than the license had")
		w.Check(r.CommitQty < r.BeforeQty && seats >= r.BeforeQty, "commit_qty", "must be less than the license had")
	}
	fee, proportional := r.FeeFor(seats)
	if in.CommitFee != nil || !proportional {
		fee = w.Money(in.CommitFee, r.License.Terms.Currency, "commit_fee_monthly")
	}
	a := r.Amendment(seats, fee)
	if in.Revision != nil {
		w.Check(*in.Revision < 1, "license_revision", "must be 1 or more")
		a.Revision = uint64(*in.Revision)
	}
	granted := r.Status == license.RequestGranted
	w.Check(granted && (seats != r.GrantedQty || in.CommitFee != nil && fee != r.License.Terms.CommitFeeMinor), "request_id", problem.Words[core.WhyRequestOver])
	if !c.Valid(w) {
		return
	}
	var changed platform.Changed
	if !granted {
		action := license.ExternalAction{Action: "license.amend", LicenseID: a.ID, ProductID: r.License.ProductID, Subject: r.License.Account()}
		if changed, ok = edge.Audited(c, action, func() (platform.Changed, shard.Written, error) {
			return platform.AmendLicense(c.Context(), c.Shard, a)
		}); !ok {
			return
		}
	}
	if r, fresh, err := platform.ReadSeatRequest(c.Context(), c.Shard, c.Vendor, a.ID); c.Answered(&fresh, err) {
		shown := showVendorSeatRequest(&r)
		shown.Quote = changed.Quote
		c.Send(fasthttp.StatusOK, shown)
	}
}

// serveDeclineRequest handles POST /api/v1/licenses/{id}/seat-request/decline.
func serveDeclineRequest(c *edge.Call) {
	var in struct {
		ID     string `json:"request_id"`
		Answer string `json:"answer"`
	}
	if !c.Decode(&in) {
		return
	}
	var w problem.Fields
	if w.Check(!problem.ValidMessage(in.Answer), "answer", notAMessage); !c.Valid(w) {
		return
	}
	r, ok := requestToAnswer(c, in.ID, license.RequestDeclined)
	if !ok {
		return
	}
	if l := &r.License; r.Status == license.RequestOpen {
		action := license.ExternalAction{Action: "seats.decline", LicenseID: l.ID, ProductID: l.ProductID, Subject: l.Account()}
		result, ok := edge.Audited(c, action, func() (*license.SeatRequestResult, shard.Written, error) {
			return platform.DeclineRequest(c.Context(), c.Shard, &r, in.Answer)
		})
		if !ok {
			return
		}
		r.SeatRequest = result.Request
	}
	c.Send(fasthttp.StatusOK, showVendorSeatRequest(&r))
}
