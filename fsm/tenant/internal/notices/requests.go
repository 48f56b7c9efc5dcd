package notices

import (
	"cmp"
	"slices"
	"unicode/utf8"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// Actions in audit records. A granted request is recorded as an amendment of the license.
const (
	actionRequestSeats    = "seats.request"
	actionWithdrawRequest = "seats.withdraw"
	actionDeclineRequest  = "seats.decline"
)

func refusedRequest(code core.Code, detail string) *license.SeatRequestResult {
	return &license.SeatRequestResult{Code: code, Detail: detail}
}

// ShownRequest returns a license's latest request, with an empty ID if there is none. An open request shows as closed once the license is over.
func (v View) ShownRequest(l *supply.License) (r license.SeatRequest) {
	if kept := v.State.SeatRequests[l]; kept != nil {
		r = *kept
	}
	if r.Status == license.RequestOpen && l.Over(v.Now) {
		r.Status = license.RequestClosed
	}
	return r
}

// StoreRequest stores r as the latest request of a license, and returns it as a result.
func (t *Txn) StoreRequest(l *supply.License, r license.SeatRequest) *license.SeatRequestResult {
	container.Set(&t.State.SeatRequests, l, &r)
	t.Put(layout.Key44(nil, layout.PrefixSeatRequest, t.Number, l.Number()), &r)
	return &license.SeatRequestResult{Request: r}
}

func (t *Txn) auditRequest(action string, l *supply.License, actor, address string) {
	t.Audit(&license.Audit{Action: action, Result: audit.Success, LicenseID: l.ID, ProductID: l.ProductID, Actor: actor, Address: address})
}

func (t *Txn) applyRequestSeats(p *license.RequestSeats) (*license.SeatRequestResult, error) {
	actor, code := t.Authorize(&p.By, core.ActManageSettings)
	l, now := t.Seats.Licenses[p.LicenseID], t.Now
	switch {
	case code != core.OK:
		return refusedRequest(code, ""), nil
	case l == nil:
		return refusedRequest(core.NotFound, ""), nil
	case core.ValidateID(p.ID) != nil:
		return refusedRequest(core.InvalidField, core.WhyNotAnID.In("request_id")), nil
	case p.CommitQty < 0 || p.CommitQty > core.MaxSeats:
		return refusedRequest(core.InvalidField, core.WhyOutOfRange.In("commit_qty", 0, core.MaxSeats)), nil
	case utf8.RuneCountInString(p.Note) > core.MaxNoticeMessage:
		return refusedRequest(core.InvalidField, core.WhyTooLong.In("note")), nil
	}
	last, today := t.view().ShownRequest(l), int64(0)
	if last.AskedMillis/calendar.Day == now/calendar.Day {
		today = last.OfDay
	}
	switch {
	case last.ID == p.ID, last.Status == license.RequestOpen && last.CommitQty == p.CommitQty && last.Note == p.Note:
		return &license.SeatRequestResult{Request: last}, nil
	case l.Over(now):
		return refusedRequest(core.LicenseNotActive, l.WhyInactive(now)), nil
	case p.CommitQty == l.CommitQty:
		return refusedRequest(core.InvalidField, core.WhySeatsUnchanged.In("commit_qty")), nil
	case today >= core.MaxSeatRequestsADay:
		return refusedRequest(core.InvalidField, core.WhyRequestedTooOften.Text(core.MaxSeatRequestsADay)), nil
	}
	t.auditRequest(actionRequestSeats, l, actor, p.By.Address)
	return t.StoreRequest(l, license.SeatRequest{
		ID: p.ID, LicenseID: l.ID, VendorID: l.VendorID, ProductName: cmp.Or(l.ProductName, string(l.ProductID)), Status: license.RequestOpen,
		BeforeQty: l.CommitQty, CommitQty: p.CommitQty, Note: p.Note, AskedBy: actor, AskedMillis: now, OfDay: today + 1,
		Units: t.Format() >= 4 && l.Line().HasWeights(),
	}), nil
}

func (t *Txn) applyWithdrawRequest(p *license.WithdrawRequest) (*license.SeatRequestResult, error) {
	actor, code := t.Authorize(&p.By, core.ActManageSettings)
	l := t.Seats.Licenses[p.LicenseID]
	switch {
	case code != core.OK:
		return refusedRequest(code, ""), nil
	case t.State.SeatRequests[l] == nil:
		return refusedRequest(core.NotFound, core.WhyRequestMissing.Text()), nil
	}
	r := t.view().ShownRequest(l)
	if r.Status != license.RequestOpen || p.ID != "" && p.ID != r.ID {
		return &license.SeatRequestResult{Request: r}, nil
	}
	r.Status, r.AnsweredMillis = license.RequestWithdrawn, t.Now
	t.auditRequest(actionWithdrawRequest, l, actor, p.By.Address)
	return t.StoreRequest(l, r), nil
}

func (t *Txn) applyDeclineRequest(p *license.DeclineRequest) (*license.SeatRequestResult, error) {
	l := t.Seats.Licenses[p.LicenseID]
	if t.State.SeatRequests[l] == nil || l.VendorID != p.VendorID {
		return refusedRequest(core.NotFound, core.WhyRequestMissing.Text()), nil
	}
	r := t.view().ShownRequest(l)
	switch {
	case r.ID == p.ID && r.Status == license.RequestDeclined:
		return &license.SeatRequestResult{Request: r}, nil
	case r.ID != p.ID || r.Status != license.RequestOpen:
		return refusedRequest(core.InvalidField, core.WhyRequestOver.In("request_id")), nil
	case utf8.RuneCountInString(p.Answer) > core.MaxNoticeMessage:
		return refusedRequest(core.InvalidField, core.WhyTooLong.In("answer")), nil
	}
	r.Status, r.Answer, r.AnsweredMillis = license.RequestDeclined, p.Answer, t.Now
	t.auditRequest(actionDeclineRequest, l, string(l.VendorID), "")
	t.mailRequest(mails.KindSeatAnswer, &r, mails.SeatRequest{Party: cmp.Or(p.VendorName, string(l.VendorID)), Message: r.Answer})
	return t.StoreRequest(l, r), nil
}

// AnswerRequest ends a license's open request if a revision has changed the committed seats, whether or
// not the vendor had the request in mind. So a request can't outlive the number that it was about.
func (t *Txn) AnswerRequest(l *supply.License, before *license.License, vendor string) {
	r, seats := t.view().ShownRequest(l), l.CommitQty
	if next := l.Raise; next.NextTotal != 0 && next.FormerQty != next.NextQty && next.NextQty != before.Raise.NextQty { // the new seats take effect later
		seats = next.NextQty
	}
	if r.Status != license.RequestOpen || seats == r.BeforeQty {
		return
	}
	r.Status, r.GrantedQty, r.AnsweredMillis = license.RequestGranted, seats, t.Now
	if (seats > r.BeforeQty) != (r.CommitQty > r.BeforeQty) {
		r.Status = license.RequestClosed
	}
	letter := mails.SeatRequest{Party: cmp.Or(vendor, string(l.VendorID)), Currency: l.Currency, CommitFee: txn.Amount(l.CommitFeeMinor, l.Currency)}
	if l.Former.UntilMillis > t.Now && l.Former.CommitFeeMinor < l.CommitFeeMinor {
		letter.From = calendar.FormatDay(l.Former.UntilMillis)
	}
	if seats != l.CommitQty {
		letter.SeatsFrom = calendar.FormatDay(l.Former.UntilMillis)
	}
	t.mailRequest(mails.KindSeatAnswer, &r, letter)
	t.StoreRequest(l, r)
}

func (t *Txn) applyAnnounceRequest(p *license.AnnounceRequest) (*license.Ack, error) {
	if _, isVendor := t.Name.Vendor(); !isVendor {
		return txn.Ack(core.InvalidField, core.WhyVendorsOnly.Text()), nil
	}
	t.mailRequest(mails.KindSeatRequest, &p.Request, mails.SeatRequest{Party: p.Company, Message: p.Request.Note})
	return txn.Ack(core.OK, ""), nil
}

// mailRequest completes a letter about a request, and sends it to an account's owners and administrators.
func (t *Txn) mailRequest(kind string, r *license.SeatRequest, letter mails.SeatRequest) {
	letter.TenantURL, letter.LicenseID, letter.Product, letter.Status, letter.AskedBy = t.URL, r.LicenseID, r.ProductName, string(r.Status), r.AskedBy
	letter.BeforeQty, letter.CommitQty, letter.GrantedQty, letter.Units = r.BeforeQty, r.CommitQty, r.GrantedQty, r.Units
	for _, u := range t.Recipients(active((*license.User).Leads)) {
		letter.UserID, letter.Email, letter.Name = u.ID, u.Email, u.Name
		t.Mail(kind, &letter, 0)
	}
}

func querySeatRequests(read txn.Reader[View], ask *license.ListSeatRequests) (*license.SeatRequests, error) {
	var all []license.SeatRequest
	code, err := read(func(v View) error {
		for l := range v.State.SeatRequests { // sorted below
			if (ask.VendorID == "" || ask.VendorID == l.VendorID) && (ask.LicenseID == "" || ask.LicenseID == l.ID) {
				all = append(all, v.ShownRequest(l))
			}
		}
		return nil
	})
	slices.SortFunc(all, func(a, b license.SeatRequest) int { return license.CompareRequests(&a, &b) })
	return &license.SeatRequests{Code: code, Items: all[:min(len(all), core.MaxSeatRequestsListed)]}, err
}
