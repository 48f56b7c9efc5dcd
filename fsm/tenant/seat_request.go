package tenant

import (
	"cmp"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/seats"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

func init() {
	handle(license.OpRequestSeats, (*Machine).applyRequestSeats)
	handle(license.OpWithdrawRequest, (*Machine).applyWithdrawRequest)
	handle(license.OpDeclineRequest, (*Machine).applyDeclineRequest)
	handle(license.OpAnnounceRequest, (*Machine).applyAnnounceRequest)
	answer(license.QuerySeatRequests, (*question).seatRequests)
}

// Actions in audit records. That a request is granted shows as the license's amendment.
const (
	actionRequestSeats    = "seats.request"
	actionWithdrawRequest = "seats.withdraw"
	actionDeclineRequest  = "seats.decline"
)

func refusedRequest(code core.Code, detail string) *license.SeatRequestResult {
	return &license.SeatRequestResult{Code: code, Detail: detail}
}

// shownRequest returns a license's request, which ends with the license; without one its ID is empty.
func (s *state) shownRequest(l *seats.License) (r license.SeatRequest) {
	if kept := whole(l.Tenant()).seatRequests[l]; kept != nil {
		r = *kept
	}
	if r.Status == license.RequestOpen && l.Over(s.Now) {
		r.Status = license.RequestClosed
	}
	return r
}

func (m *Machine) storeRequest(l *seats.License, r license.SeatRequest) *license.SeatRequestResult {
	container.Set(&whole(l.Tenant()).seatRequests, l, &r)
	m.put(layout.Key44(nil, layout.PrefixSeatRequest, l.Tenant().Number, l.Number()), &r)
	return &license.SeatRequestResult{Request: r}
}

func (m *Machine) auditRequest(action string, l *seats.License, actor, address string) {
	m.entry = license.Audit{Action: action, Result: audit.Success, LicenseID: l.ID, ProductID: l.ProductID, Actor: actor, Address: address}
	m.recordAudit(whole(l.Tenant()))
}

func (m *Machine) applyRequestSeats(t *tenant, p *license.RequestSeats) (*license.SeatRequestResult, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageSettings)
	l, now := t.Licenses[p.LicenseID], m.state.Now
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
	last, today := m.state.shownRequest(l), int64(0)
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
	m.auditRequest(actionRequestSeats, l, actor, p.By.Address)
	return m.storeRequest(l, license.SeatRequest{
		ID: p.ID, LicenseID: l.ID, VendorID: l.VendorID, ProductName: cmp.Or(l.ProductName, string(l.ProductID)), Status: license.RequestOpen,
		BeforeQty: l.CommitQty, CommitQty: p.CommitQty, Note: p.Note, AskedBy: actor, AskedMillis: now, OfDay: today + 1,
		Units: m.store.Format() >= 4 && l.Pool().HasWeights(),
	}), nil
}

func (m *Machine) applyWithdrawRequest(t *tenant, p *license.WithdrawRequest) (*license.SeatRequestResult, error) {
	_, actor, code := m.asker(t, &p.By, core.ActManageSettings)
	l := t.Licenses[p.LicenseID]
	switch {
	case code != core.OK:
		return refusedRequest(code, ""), nil
	case t.seatRequests[l] == nil:
		return refusedRequest(core.NotFound, core.WhyRequestMissing.Text()), nil
	}
	r := m.state.shownRequest(l)
	if r.Status != license.RequestOpen || p.ID != "" && p.ID != r.ID {
		return &license.SeatRequestResult{Request: r}, nil
	}
	r.Status, r.AnsweredMillis = license.RequestWithdrawn, m.state.Now
	m.auditRequest(actionWithdrawRequest, l, actor, p.By.Address)
	return m.storeRequest(l, r), nil
}

func (m *Machine) applyDeclineRequest(t *tenant, p *license.DeclineRequest) (*license.SeatRequestResult, error) {
	l := t.Licenses[p.LicenseID]
	if t.seatRequests[l] == nil || l.VendorID != p.VendorID {
		return refusedRequest(core.NotFound, core.WhyRequestMissing.Text()), nil
	}
	r := m.state.shownRequest(l)
	switch {
	case r.ID == p.ID && r.Status == license.RequestDeclined:
		return &license.SeatRequestResult{Request: r}, nil
	case r.ID != p.ID || r.Status != license.RequestOpen:
		return refusedRequest(core.InvalidField, core.WhyRequestOver.In("request_id")), nil
	case utf8.RuneCountInString(p.Answer) > core.MaxNoticeMessage:
		return refusedRequest(core.InvalidField, core.WhyTooLong.In("answer")), nil
	}
	r.Status, r.Answer, r.AnsweredMillis = license.RequestDeclined, p.Answer, m.state.Now
	m.auditRequest(actionDeclineRequest, l, string(l.VendorID), "")
	m.mailRequest(t, mails.KindSeatAnswer, &r, mails.SeatRequest{Party: cmp.Or(p.VendorName, string(l.VendorID)), Message: r.Answer})
	return m.storeRequest(l, r), nil
}

// answerRequest ends a license's open request if a revision has changed the committed seats, whether or
// not the vendor had the request in mind. So a request can't outlive the number that it was about.
func (m *Machine) answerRequest(l *seats.License, before *license.License, vendor string) {
	r, seats := m.state.shownRequest(l), l.CommitQty
	if next := l.Raise; next.NextTotal != 0 && next.FormerQty != next.NextQty && next.NextQty != before.Raise.NextQty { // they wait
		seats = next.NextQty
	}
	if r.Status != license.RequestOpen || seats == r.BeforeQty {
		return
	}
	r.Status, r.GrantedQty, r.AnsweredMillis = license.RequestGranted, seats, m.state.Now
	if (seats > r.BeforeQty) != (r.CommitQty > r.BeforeQty) {
		r.Status = license.RequestClosed
	}
	letter := mails.SeatRequest{Party: cmp.Or(vendor, string(l.VendorID)), Currency: l.Currency, CommitFee: txn.Amount(l.CommitFeeMinor, l.Currency)}
	if l.Former.UntilMillis > m.state.Now && l.Former.CommitFeeMinor < l.CommitFeeMinor {
		letter.From = calendar.FormatDay(l.Former.UntilMillis)
	}
	if seats != l.CommitQty {
		letter.SeatsFrom = calendar.FormatDay(l.Former.UntilMillis)
	}
	m.mailRequest(whole(l.Tenant()), mails.KindSeatAnswer, &r, letter)
	m.storeRequest(l, r)
}

func (m *Machine) applyAnnounceRequest(t *tenant, p *license.AnnounceRequest) (*license.Ack, error) {
	if _, isVendor := t.name.Vendor(); !isVendor {
		return m.acked(core.InvalidField, core.WhyVendorsOnly.Text()), nil
	}
	m.mailRequest(t, mails.KindSeatRequest, &p.Request, mails.SeatRequest{Party: p.Company, Message: p.Request.Note})
	return m.acked(core.OK, ""), nil
}

// mailRequest completes a letter about a request, and sends it to an account's owners and administrators.
func (m *Machine) mailRequest(t *tenant, kind string, r *license.SeatRequest, letter mails.SeatRequest) {
	letter.TenantURL, letter.LicenseID, letter.Product, letter.Status, letter.AskedBy = t.url, r.LicenseID, r.ProductName, string(r.Status), r.AskedBy
	letter.BeforeQty, letter.CommitQty, letter.GrantedQty, letter.Units = r.BeforeQty, r.CommitQty, r.GrantedQty, r.Units
	for _, u := range t.users.Recipients(active((*license.User).Leads)) {
		letter.UserID, letter.Email, letter.Name = u.ID, u.Email, u.Name
		m.on(t).Mail(kind, &letter, 0)
	}
}

// seatRequests answers QuerySeatRequests.
func (q *question) seatRequests(ask *license.ListSeatRequests) (*license.SeatRequests, error) {
	var all []license.SeatRequest
	code, err := q.read(func(v view) error {
		for l := range v.tenant.seatRequests { // sorted below
			if (ask.VendorID == "" || ask.VendorID == l.VendorID) && (ask.LicenseID == "" || ask.LicenseID == l.ID) {
				all = append(all, v.state.shownRequest(l))
			}
		}
		return nil
	})
	slices.SortFunc(all, func(a, b license.SeatRequest) int { return license.CompareRequests(&a, &b) })
	return &license.SeatRequests{Code: code, Items: all[:min(len(all), core.MaxSeatRequestsListed)]}, err
}

// LicenseOf returns the license that a record's key names after its tenant.
func (l *loader) licenseOf(key []byte) (*seats.License, error) {
	t, number, err := l.keyNumbers(key, 9)
	if err != nil {
		return nil, err
	}
	if number == 0 || int(number) > len(t.LicenseByNumber) {
		return nil, fmt.Errorf("no license %d", number)
	}
	return t.LicenseByNumber[number-1], nil
}

func (l *loader) seatRequest(key, value []byte) error {
	lic, err := l.licenseOf(key)
	if err != nil {
		return err
	}
	r := &license.SeatRequest{}
	container.Set(&whole(lic.Tenant()).seatRequests, lic, r)
	return txn.Decode(r, value)
}
