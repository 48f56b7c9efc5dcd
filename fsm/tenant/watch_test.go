package tenant_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// watched returns a rig whose one license has no seats, and is watched by a viewer. The function gives the license seats.
func watched(t *testing.T) (*rig, func(r *rig, epoch uint32)) {
	r, l := newRig(t, fastStore()), sampleLicense()
	l.Total, l.CommitQty, l.MaxOverage, l.EndMillis, l.Revision = 0, 0, 0, 0, 1
	r.apply(encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1, Plan: core.PlanEnterprise, DataKey: []byte("key")}))
	require.Empty(t, do(r, "acme", license.OpProvision, &license.Provision{License: l}))
	require.Empty(t, do(r, "acme", license.OpPutUser, &license.PutUser{By: platform, ID: "user-1", Email: "vera@acme.example", Name: "Vera", Role: core.RoleViewer, PasswordHash: []byte("hash")}))
	require.Empty(t, do(r, "acme", license.OpLogin, &license.Login{Email: "vera@acme.example", PasswordOK: true, PasswordSum: sum("hash"), Session: sum("s")}))
	require.Empty(t, do(r, "acme", license.OpWatchSeats, &license.WatchSeats{By: license.By{Session: sum("s")}, LicenseID: l.ID}))
	return r, func(r *rig, epoch uint32) {
		l.Total, l.CommitQty, l.Revision = l.Total+1, l.CommitQty+1, l.Revision+1
		require.Equal(t, core.OK, decodeAck(t, r.apply(encode(license.OpProvision.Op, "acme", epoch, &license.Provision{License: l}))[0]).Code)
	}
}

func freeSeatMails(t *testing.T, r *rig) (count int) {
	for _, o := range outbox(t, r.m) {
		if o.Kind == mails.KindSeatFree {
			count++
		}
	}
	return count
}

// TestWatchAndRequestAreKept through a restart and a move, and end once.
func TestWatchAndRequestAreKept(t *testing.T) {
	r, addSeat := watched(t)
	require.Empty(t, do(r, "acme", license.OpRequestSeats, &license.RequestSeats{By: platform, ID: "request-1", LicenseID: sampleLicense().ID, CommitQty: 3}))
	r.reopen()
	to := emptyGroup(t, fastStore())
	m := beginTransfer(t, r, to, "acme", 2)
	m.page()
	m.complete()
	m.settle(to)
	addSeat(to, 2)
	to.reopen()
	addSeat(to, 2)
	require.Equal(t, 1, freeSeatMails(t, to))
	var found license.SeatRequests
	askAt(t, to.m, "acme", 2, license.QuerySeatRequests.Op, &license.ListSeatRequests{}, &found)
	require.Equal(t, []any{license.RequestGranted, int64(1)}, []any{found.Items[0].Status, found.Items[0].GrantedQty})
}

func TestWatchLapses(t *testing.T) {
	r, addSeat := watched(t)
	r.now += core.WatchLife.Milliseconds()
	addSeat(r, 1)
	require.Zero(t, freeSeatMails(t, r))
}

// TestFreeSeats counts what a stranger could check out of two committed seats and two of overage.
func TestFreeSeats(t *testing.T) {
	oneUse := license.Rules{Caps: []license.Cap{{LicenseID: "lic-1", MaxUses: 1, MaxMinor: -1}}}
	for name, c := range map[string]struct {
		prepare                         func(d *desk)
		inUse, waiting, commit, overage int64
	}{
		"unused":         {func(*desk) {}, 0, 0, 2, 2},
		"in overage":     {func(d *desk) { d.seat("ann", 3) }, 3, 0, 0, 1},
		"overage denied": {func(d *desk) { d.setRules(license.Rules{DenyOverage: true}) }, 0, 0, 2, 0},
		"below a cap":    {func(d *desk) { d.setRules(oneUse) }, 0, 0, 2, 2},
		"at a cap":       {func(d *desk) { d.setRules(oneUse); d.giveBack(d.seat("ann", 3)) }, 0, 0, 2, 0},
		"a month later":  {func(d *desk) { d.setRules(oneUse); d.giveBack(d.seat("ann", 3)); d.pass(11 * 24 * hour) }, 0, 0, 2, 2},
		"reserved": {func(d *desk) {
			d.setSeatRules(license.SeatRule{Kind: license.RuleReserve, By: license.TraitUser, Name: "bob", Number: 1})
		}, 0, 0, 1, 2},
		"a ticket for committed seats": {func(d *desk) { d.seat("ann", 1); d.enqueue(d.patientWish("bob", 2)) }, 1, 1, 0, 2},
		"a ticket for any seats": {func(d *desk) {
			d.seat("ann", 1)
			all := d.patientWish("bob", 4)
			all.AllowOverage = true
			d.enqueue(all)
		}, 1, 1, 0, 0},
	} {
		d := newDesk(t, "acme")
		d.provide("lic-1", 2, 2)
		c.prepare(d)
		require.Equal(t, []license.FreeSeats{{
			LicenseID: "lic-1", VendorID: "vector", ProductID: "cad", ProductName: "CAD", InUse: c.inUse, Waiting: c.waiting, Commit: c.commit, Overage: c.overage,
		}}, inquire(d, license.QueryFreeSeats, &license.ListFreeSeats{}).Items, name)
	}
}

func TestFreeSeatsAreOfLicensesInForce(t *testing.T) {
	d := newDesk(t, "acme")
	for _, id := range []core.LicenseID{"d", "c", "b", "a"} {
		d.provide(id, 1, 0, licensedProduct(core.ProductID(id)), func(l *license.License) { l.ProductName = "" })
	}
	d.provide("b", 1, 0, licensedStatus(core.LicenseRevoked))
	require.Equal(t, core.WhyLicenseRevoked.Text(), inquire(d, license.QueryFreeSeats, &license.ListFreeSeats{ID: "b"}).Items[0].Detail)
	d.pass(core.ExpiredDays * day)
	for q, want := range map[license.ListFreeSeats]string{
		{}: "a c d >", {Limit: 2}: "a c >c", {Limit: 2, Cursor: "c"}: "d >", {ID: "c"}: "c >", {ID: "b"}: ">",
	} {
		page, got := inquire(d, license.QueryFreeSeats, &q), ""
		for _, free := range page.Items {
			got += free.ProductName + " " // without a name, the product's id
		}
		require.Equal(t, want, got+">"+page.Next, "%+v", q)
	}
}

// TestWhoIsToldOfAFreeSeat has Vera watch a license whose one committed seat is taken, and whose overage is denied.
func TestWhoIsToldOfAFreeSeat(t *testing.T) {
	mail := func(id string, overage bool) string {
		return fmt.Sprintf(`mail.seat_free {"tenant_url":"https://portal","user_id":"%s","email":"%[1]s@acme.example","name":"%s","license_id":"lic-1","product_name":"CAD","overage":%t}`,
			id, strings.ToUpper(id), overage)
	}
	watch := func(d *desk, by license.By, off bool) {
		carryOut(d, license.OpWatchSeats, &license.WatchSeats{By: by, LicenseID: "lic-1", Off: off})
	}
	vera := []string{mail("vera", false)}
	for name, c := range map[string]struct {
		before      func(d *desk)
		early, late []string // before and after the seat is returned
	}{
		"she":                  {func(*desk) {}, nil, vera},
		"once if asked twice":  {func(d *desk) { watch(d, d.session("vera"), false) }, nil, vera},
		"each who watches":     {func(d *desk) { watch(d, d.user("will", core.RoleViewer), false) }, nil, []string{vera[0], mail("will", false)}},
		"not after she stops":  {func(d *desk) { watch(d, d.session("vera"), true) }, nil, nil},
		"though another stops": {func(d *desk) { watch(d, d.user("will", core.RoleViewer), true) }, nil, vera},
		"not if disabled":      {func(d *desk) { d.setStatus("vera", core.UserDisabled) }, nil, nil},
		"not if removed":       {func(d *desk) { carryOut(d, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: "vera"}) }, nil, nil},
		"of overage, once":     {func(d *desk) { d.setRules(license.Rules{}) }, []string{mail("vera", true)}, nil},
		"not of other rules":   {func(d *desk) { d.setRules(license.Rules{DenyOverage: true}) }, nil, vera},
		"not if it is offered": {func(d *desk) { d.enqueue(d.patientWish("bob", 1)) }, nil, nil},
		"license suspended":    {func(d *desk) { d.provide("lic-1", 1, 1, licensedStatus(core.LicenseSuspended)) }, nil, nil},
		"tenant suspended":     {(*desk).suspend, nil, nil},
	} {
		d := newDesk(t, "acme")
		d.provide("lic-1", 1, 1)
		d.setRules(license.Rules{DenyOverage: true})
		lease := d.seat("ann", 1)
		watch(d, d.user("vera", core.RoleViewer), false)
		c.before(d)
		require.Equal(t, c.early, d.mails(), name)
		d.giveBack(lease)
		require.Equal(t, c.late, d.mails(), name)
	}
}

func TestWatchIsShownToItsUserForAWeek(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic-1", 0, 0)
	d.provide("lic-2", 0, 1, licensedProduct("cam"))
	d.provide("lic-3", 0, 0, licensedProduct("cae"), licensedStatus(core.LicenseRevoked))
	vera := d.user("vera", core.RoleViewer)
	turnDown(d, license.OpWatchSeats, &license.WatchSeats{LicenseID: "lic-1"}, core.Unauthenticated, "")
	turnDown(d, license.OpWatchSeats, &license.WatchSeats{By: platform, LicenseID: "lic-1"}, core.ForbiddenRole, "")
	turnDown(d, license.OpWatchSeats, &license.WatchSeats{By: vera, LicenseID: "lic-0"}, core.NotFound, "")
	turnDown(d, license.OpWatchSeats, &license.WatchSeats{By: vera, LicenseID: "lic-3"}, core.LicenseNotActive, core.WhyLicenseRevoked.Text())
	carryOut(d, license.OpWatchSeats, &license.WatchSeats{By: vera, LicenseID: "lic-3", Off: true})
	require.Zero(t, carryOut(d, license.OpWatchSeats, &license.WatchSeats{By: vera, LicenseID: "lic-2"}).Seats.WatchedMillis, "a seat is free")

	const week = 7 * 24 * hour
	require.Equal(t, epochStart+week, carryOut(d, license.OpWatchSeats, &license.WatchSeats{By: vera, LicenseID: "lic-1"}).Seats.WatchedMillis)
	until := func(id core.UserID) int64 {
		return inquire(d, license.QueryFreeSeats, &license.ListFreeSeats{UserID: id}).Items[0].WatchedMillis
	}
	d.pass(week - 1)
	require.Equal(t, epochStart+week, until("vera"))
	require.Zero(t, until("will"))
	d.pass(1)
	require.Zero(t, until("vera"))
}

// TestRulesFreeTheSeatsOfSeveralLicenses: each that has one tells its watchers.
func TestRulesFreeTheSeatsOfSeveralLicenses(t *testing.T) {
	d := newDesk(t, "acme")
	d.setRules(license.Rules{DenyOverage: true})
	vera := d.user("vera", core.RoleViewer)
	for i, overage := range []int64{1, 0, 1, 1} {
		id := core.LicenseID(fmt.Sprint("lic-", i))
		d.provide(id, 0, overage, licensedProduct(core.ProductID(id)))
		carryOut(d, license.OpWatchSeats, &license.WatchSeats{By: vera, LicenseID: id})
	}
	d.provide("lic-0", 0, 1, licensedStatus(core.LicenseSuspended))
	d.setRules(license.Rules{})
	require.Len(t, d.recipients(mails.KindSeatFree), 2)
	d.reopen()
}

// TestWatchWaitsForTheUnitsOfItsProduct, which may be of several licenses.
func TestWatchWaitsForTheUnitsOfItsProduct(t *testing.T) {
	d := poolDesk(t)
	d.tokens("lic-1", 3, 0)
	d.tokens("lic-2", 3, 0, addOn)
	leases := []license.Lease{d.seatOf("mesher", "ann", 1), d.seatOf("mesher", "bob", 1), d.seatOf("tokens", "cem", 1)}
	vera, will := d.user("vera", core.RoleViewer), d.user("will", core.RoleViewer)
	watch := func(by license.By, product core.ProductID) int64 {
		return carryOut(d, license.OpWatchSeats, &license.WatchSeats{By: by, LicenseID: "lic-1", ProductID: product}).Seats.WatchedMillis
	}
	turnDown(d, license.OpWatchSeats, &license.WatchSeats{By: vera, LicenseID: "lic-1", ProductID: "cam"}, core.LicenseNotActive, core.WhyNoWeight.Text("cam"))
	require.NotZero(t, watch(vera, "solver"))
	require.NotZero(t, watch(will, "mesher"))
	for i, want := range []string{`"will@.*"product_name":"mesher"`, `"vera@.*"product_name":"solver","overage":false`, `^$`} {
		d.giveBack(leases[i].ID)
		sent := d.mails()
		require.LessOrEqual(t, len(sent), 1)
		require.Regexp(t, want, strings.Join(sent, ""))
		d.reopen()
	}
	require.Zero(t, watch(vera, "solver"), "its units are free")
}

// Whether a grant marks a pool that has become plain as dirty depends on when the replica started.
func TestExpiredWatchIsAlikeAfterARestart(t *testing.T) {
	hashAfter := func(restarts bool) any {
		d := poolDesk(t)
		d.tokens("lic-1", 3, 0)
		carryOut(d, license.OpWatchSeats, &license.WatchSeats{By: d.user("vera", core.RoleViewer), LicenseID: "lic-1", ProductID: "solver"})
		d.provide("lic-1", 3, 0, weighing())
		d.pass(core.WatchLife.Milliseconds() + day)
		if restarts {
			d.reopen()
		}
		d.seatOf("tokens", "ann", 1)
		return hashOf(t, d.m)
	}
	require.Equal(t, hashAfter(false), hashAfter(true))
}
