package tenant_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// askingForSeats returns a tenant whose owner Ann has asked for 8 committed seats instead of 5, and the request.
func askingForSeats(t *testing.T) (*desk, license.SeatRequest) {
	d := newDesk(t, "acme")
	d.provide("lic-1", 5, 0)
	ann := d.user("ann", core.RoleOwner)
	d.user("bill", core.RoleBilling)
	carryOut(d, license.OpPutUser, &license.PutUser{By: platform, ID: "ivy", Email: "ivy@acme.example", Role: core.RoleAdmin}) // only invited
	d.skip()
	want := license.SeatRequest{
		ID: "r1", LicenseID: "lic-1", VendorID: "vector", ProductName: "CAD", Status: license.RequestOpen,
		BeforeQty: 5, CommitQty: 8, Note: "please", AskedBy: "ann@acme.example", AskedMillis: epochStart, OfDay: 1,
	}
	require.Equal(t, want, carryOut(d, license.OpRequestSeats, &license.RequestSeats{By: ann, ID: "r1", LicenseID: "lic-1", CommitQty: 8, Note: "please"}).Request)
	require.Equal(t, []license.Audit{
		{Action: "seats.request", Result: "success", LicenseID: "lic-1", ProductID: "cad", Actor: "ann@acme.example", Address: "10.0.0.1"},
	}, d.records())
	d.now += minute
	return d, want
}

func (d *desk) seatRequests() []license.SeatRequest {
	return inquire(d, license.QuerySeatRequests, &license.ListSeatRequests{}).Items
}

const seatMailToAnn = `{"tenant_url":"https://portal","user_id":"ann","email":"ann@acme.example","name":"ANN",`

func TestSeatRequestIsChecked(t *testing.T) {
	d, first := askingForSeats(t)
	request := func(id string, qty int64, note string) *license.RequestSeats {
		return &license.RequestSeats{By: platform, ID: id, LicenseID: "lic-1", CommitQty: qty, Note: note}
	}
	turnDown(d, license.OpRequestSeats, &license.RequestSeats{By: d.session("bill"), ID: "r2", LicenseID: "lic-1"}, core.ForbiddenRole, "")
	turnDown(d, license.OpRequestSeats, &license.RequestSeats{By: platform, ID: "r2", LicenseID: "lic-2"}, core.NotFound, "")
	outOfRange := core.WhyOutOfRange.In("commit_qty", 0, core.MaxSeats)
	for p, reason := range map[*license.RequestSeats]string{
		request("r 2", 9, ""):                       core.WhyNotAnID.In("request_id"),
		request("r2", -1, ""):                       outOfRange,
		request("r2", core.MaxSeats+1, ""):          outOfRange,
		request("r2", 9, strings.Repeat("x", 2001)): core.WhyTooLong.In("note"),
		request("r2", 5, ""):                        core.WhySeatsUnchanged.In("commit_qty"),
	} {
		turnDown(d, license.OpRequestSeats, p, core.InvalidField, reason)
	}
	require.Equal(t, first, carryOut(d, license.OpRequestSeats, request("r1", 9, "")).Request, "repeated")
	require.Equal(t, first, carryOut(d, license.OpRequestSeats, request("r2", 8, "please")).Request, "the same wish")
	require.Empty(t, d.records())

	for i, p := range []*license.RequestSeats{
		request("r2", 8, ""), request("r3", 0, ""), request("r4", core.MaxSeats, ""), request("r5", 9, strings.Repeat("ü", 2000)),
		request("r6", 6, ""), request("r7", 7, ""), request("r8", 8, ""), request("r9", 9, ""), request("r10", 10, ""),
	} {
		got := carryOut(d, license.OpRequestSeats, p).Request
		require.Equal(t, []any{p.ID, int64(i + 2)}, []any{got.ID, got.OfDay})
	}
	d.now = epochStart + 14*hour - 1
	turnDown(d, license.OpRequestSeats, request("r11", 11, ""), core.InvalidField, core.WhyRequestedTooOften.Text(10))
	d.now++
	require.EqualValues(t, 1, carryOut(d, license.OpRequestSeats, request("r11", 11, "")).Request.OfDay, "on the next day")
}

func TestSeatRequestIsWithdrawn(t *testing.T) {
	d, want := askingForSeats(t)
	withdraw := func(id string) license.SeatRequest {
		return carryOut(d, license.OpWithdrawRequest, &license.WithdrawRequest{By: d.session("ann"), LicenseID: "lic-1", ID: id}).Request
	}
	turnDown(d, license.OpWithdrawRequest, &license.WithdrawRequest{By: d.session("bill"), LicenseID: "lic-1"}, core.ForbiddenRole, "")
	turnDown(d, license.OpWithdrawRequest, &license.WithdrawRequest{By: platform, LicenseID: "lic-2"}, core.NotFound, core.WhyRequestMissing.Text())
	require.Equal(t, want, withdraw("r0"), "another one")
	want.Status, want.AnsweredMillis = license.RequestWithdrawn, d.now
	require.Equal(t, want, withdraw("r1"))
	d.now += minute
	require.Equal(t, want, withdraw("r1"))
	require.Equal(t, []license.Audit{
		{Action: "seats.withdraw", Result: "success", LicenseID: "lic-1", ProductID: "cad", Actor: "ann@acme.example", Address: "10.0.0.1"},
	}, d.records())
	d.reopen()
	turnDown(d, license.OpDeclineRequest, &license.DeclineRequest{VendorID: "vector", LicenseID: "lic-1", ID: "r1"}, core.InvalidField, core.WhyRequestOver.In("request_id"))
	d.provide("lic-1", 6, 0)
	require.Equal(t, []license.SeatRequest{want}, d.seatRequests(), "nothing answers it any more")

	again := &license.RequestSeats{By: platform, ID: "r2", LicenseID: "lic-1", CommitQty: 8, Note: "please"}
	require.Equal(t, "r2", carryOut(d, license.OpRequestSeats, again).Request.ID)
	require.Equal(t, license.RequestWithdrawn, withdraw("").Status)
}

func TestSeatRequestIsDeclined(t *testing.T) {
	d, want := askingForSeats(t)
	decline := func(vendor core.VendorID, id, answer string) *license.DeclineRequest {
		return &license.DeclineRequest{VendorID: vendor, VendorName: "Vector", LicenseID: "lic-1", ID: id, Answer: answer}
	}
	over, answer := core.WhyRequestOver.In("request_id"), strings.Repeat("ü", 2000)
	turnDown(d, license.OpDeclineRequest, &license.DeclineRequest{VendorID: "vector", LicenseID: "lic-2"}, core.NotFound, core.WhyRequestMissing.Text())
	turnDown(d, license.OpDeclineRequest, decline("rival", "r1", ""), core.NotFound, core.WhyRequestMissing.Text())
	turnDown(d, license.OpDeclineRequest, decline("vector", "r0", ""), core.InvalidField, over)
	turnDown(d, license.OpDeclineRequest, decline("vector", "r1", answer+"x"), core.InvalidField, core.WhyTooLong.In("answer"))
	want.Status, want.Answer, want.AnsweredMillis = license.RequestDeclined, answer, d.now
	for range 2 {
		require.Equal(t, want, carryOut(d, license.OpDeclineRequest, decline("vector", "r1", answer)).Request)
	}
	turnDown(d, license.OpDeclineRequest, decline("vector", "r0", ""), core.InvalidField, over)
	require.Equal(t, []license.Audit{{Action: "seats.decline", Result: "success", LicenseID: "lic-1", ProductID: "cad", Actor: "vector"}}, d.records())
	require.Equal(t, []string{"mail.seat_answer " + seatMailToAnn + `"party":"Vector","license_id":"lic-1","product_name":"CAD","status":"declined",` +
		`"commit_qty_before":5,"commit_qty":8,"asked_by":"ann@acme.example","message":"` + answer + `"}`}, d.mails())
	d.provide("lic-1", 5, 0, licensedStatus(core.LicenseRevoked))
	require.Equal(t, []license.SeatRequest{want}, d.seatRequests())
}

func TestAmendmentAnswersSeatRequest(t *testing.T) {
	const until = 1796083200000 // 2026-12-01
	for name, c := range map[string]struct {
		commit int64
		former license.FormerFees
		status license.RequestStatus
		from   string
	}{
		"as asked":             {8, license.FormerFees{}, license.RequestGranted, ""},
		"in part":              {6, license.FormerFees{}, license.RequestGranted, ""},
		"the other way":        {4, license.FormerFees{}, license.RequestClosed, ""},
		"at a raised fee":      {8, license.FormerFees{UntilMillis: until, CommitFeeMinor: 499_999}, license.RequestGranted, `,"from":"2026-12-01"`},
		"at the same fee":      {8, license.FormerFees{UntilMillis: until, CommitFeeMinor: 500_000}, license.RequestGranted, ""},
		"after a raise counts": {8, license.FormerFees{UntilMillis: epochStart + minute, CommitFeeMinor: 1}, license.RequestGranted, ""},
	} {
		d, want := askingForSeats(t)
		d.provide("lic-1", 5, 1)
		require.Equal(t, []license.SeatRequest{want}, d.seatRequests(), "overage is no answer")
		d.provide("lic-1", c.commit, 1, func(l *license.License) { l.Former = c.former })
		want.Status, want.GrantedQty, want.AnsweredMillis = c.status, c.commit, d.now
		require.Equal(t, []license.SeatRequest{want}, d.seatRequests(), name)
		require.Equal(t, []string{"mail.seat_answer " + seatMailToAnn + fmt.Sprintf(`"party":"Vector","license_id":"lic-1","product_name":"CAD","status":%q,`+
			`"commit_qty_before":5,"commit_qty":8,"granted_commit_qty":%d,"asked_by":"ann@acme.example","currency":"EUR","commit_fee_monthly":5000.00%s}`,
			c.status, c.commit, c.from)}, d.mails(), name)
	}
}

func TestSeatRequestEndsWithItsLicense(t *testing.T) {
	for reason, end := range map[string]func(*license.License){
		core.WhyLicenseRevoked.Text():           licensedStatus(core.LicenseRevoked),
		core.WhyLicenseEnded.Text("2026-11-20"): func(l *license.License) { l.EndMillis = epochStart + minute },
	} {
		d, want := askingForSeats(t)
		d.provide("lic-1", 5, 0, end)
		want.Status = license.RequestClosed
		require.Equal(t, []license.SeatRequest{want}, d.seatRequests())
		turnDown(d, license.OpRequestSeats, &license.RequestSeats{By: platform, ID: "r2", LicenseID: "lic-1", CommitQty: 9}, core.LicenseNotActive, reason)
	}
}

func TestVendorSeesOnlyItsOwnSeatRequests(t *testing.T) {
	d, _ := askingForSeats(t)
	d.provide("lic-2", 5, 0, func(l *license.License) { l.VendorID, l.ProductName = "rival", "" })
	require.Equal(t, "cad", carryOut(d, license.OpRequestSeats, &license.RequestSeats{By: platform, ID: "r2", LicenseID: "lic-2"}).Request.ProductName)
	for q, want := range map[license.ListSeatRequests][]string{
		{}: {"r2", "r1"}, {VendorID: "vector"}: {"r1"}, {LicenseID: "lic-2"}: {"r2"}, {VendorID: "vector", LicenseID: "lic-2"}: nil,
	} {
		var ids []string
		for _, r := range inquire(d, license.QuerySeatRequests, &q).Items {
			ids = append(ids, r.ID)
		}
		require.Equal(t, want, ids, "%+v", q)
	}
}

func TestSeatRequestIsMailedToTheVendor(t *testing.T) {
	d, request := askingForSeats(t)
	announce := &license.AnnounceRequest{Request: request, Company: "Acme"}
	turnDown(d, license.OpAnnounceRequest, announce, core.InvalidField, core.WhyVendorsOnly.Text())
	vendor := d.open("@vector")
	vendor.user("ann", core.RoleAdmin)
	carryOut(vendor, license.OpAnnounceRequest, announce)
	require.Equal(t, []string{"mail.seat_request " + seatMailToAnn + `"party":"Acme","license_id":"lic-1","product_name":"CAD","status":"open",` +
		`"commit_qty_before":5,"commit_qty":8,"asked_by":"ann@acme.example","message":"please"}`}, vendor.mails())
}

// TestRequestForFewerSeatsIsAnswered to all who lead. A vendor without a name goes by its id.
func TestRequestForFewerSeatsIsAnswered(t *testing.T) {
	for status, answer := range map[license.RequestStatus]func(*desk){
		license.RequestGranted: func(d *desk) {
			carryOut(d, license.OpProvision, &license.Provision{License: d.revision("lic-1", 4, 0)})
		},
		license.RequestClosed: func(d *desk) {
			carryOut(d, license.OpProvision, &license.Provision{License: d.revision("lic-1", 6, 0)})
		},
		license.RequestDeclined: func(d *desk) {
			carryOut(d, license.OpDeclineRequest, &license.DeclineRequest{VendorID: "vector", LicenseID: "lic-1", ID: "r2"})
		},
	} {
		d, _ := askingForSeats(t)
		d.user("adam", core.RoleAdmin)
		carryOut(d, license.OpRequestSeats, &license.RequestSeats{By: platform, ID: "r2", LicenseID: "lic-1", CommitQty: 3})
		answer(d)
		mails := d.mails()
		require.Len(t, mails, 2)
		require.Contains(t, mails[1], fmt.Sprintf(`"email":"adam@acme.example","name":"ADAM","party":"vector","license_id":"lic-1","product_name":"CAD","status":%q`, status))
	}
}
