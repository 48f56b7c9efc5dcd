package tenant_test

import (
	"cmp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// lending returns a tenant whose license has three committed seats, of which alice has borrowed two for a
// day, and bob has the third.
func lending(t *testing.T) (*desk, license.License) {
	d, l := memoryDesk(t, "acme"), floating("cad", 3, 3)
	l.Seats.BorrowDays = 7
	d.provideAll(l)
	c := d.wanted("cad", "alice", 2)
	c.Options = &license.CheckoutOptions{BorrowMillis: day}
	carryOut(d, license.OpCheckout, c)
	d.hourSeat("cad", "bob", 1)
	return d, l
}

// TestExtensionIsCheckedLikeBorrowing changes one thing after the seats were borrowed.
func TestExtensionIsCheckedLikeBorrowing(t *testing.T) {
	rules := func(lowWater int64, rules ...license.SeatRule) func(*desk, license.License) {
		return func(d *desk, _ license.License) {
			carryOut(d, license.OpSeatRules, &license.PutSeatRules{By: platform, Rules: license.SeatRules{ProductID: "cad", BorrowLowWater: lowWater, Rules: rules}})
		}
	}
	rule := func(kind license.RuleKind, user string, seats int64) license.SeatRule {
		return license.SeatRule{Kind: kind, By: license.TraitUser, Name: user, Number: seats}
	}
	for name, c := range map[string]struct {
		change func(*desk, license.License)
		code   core.Code
		why    string // empty: not looked at
	}{
		"license suspended": {func(d *desk, l license.License) {
			l.Status = core.LicenseSuspended
			d.provideAll(l)
		}, core.LicenseNotActive, core.WhyLicenseSuspended.Text()},
		"tenant suspended": {func(d *desk, _ license.License) {
			carryOut(d, license.OpTerms, &license.SetTerms{Revision: 1, Plan: core.PlanEnterprise, Status: core.TenantSuspended})
		}, core.LicenseNotActive, core.WhyTenantSuspended.Text()},
		"fewer days": {func(d *desk, l license.License) {
			l.Seats.BorrowDays = 6
			d.provideAll(l)
		}, core.BorrowNotAllowed, core.WhyBorrowTooLong.Text(6)},
		"another is named": {func(d *desk, l license.License) {
			l.Seats.NamedUsers = 1
			d.provideAll(l)
			carryOut(d, license.OpNamedUsers, &license.PutNamedUsers{By: platform, LicenseID: l.ID, Users: []string{"bob"}})
		}, core.SeatNotAllowed, core.WhyNotNamed.Text(1)},
		"excluded":             {rules(0, rule(license.RuleExclude, "alice", 0)), core.SeatNotAllowed, ""},
		"at the floor":         {rules(1), core.OK, ""},
		"below the floor":      {rules(2), core.BorrowNotAllowed, core.WhyBorrowFloor.Text(1)},
		"at a limit":           {rules(0, rule(license.RuleMax, "alice", 2)), core.OK, ""},
		"over a limit":         {rules(0, rule(license.RuleMax, "alice", 1)), core.SeatLimitReached, ""},
		"her own reservation":  {rules(0, rule(license.RuleReserve, "alice", 2), rule(license.RuleReserve, "carl", 1)), core.OK, ""},
		"more than she is due": {rules(0, rule(license.RuleReserve, "alice", 1), rule(license.RuleReserve, "carl", 1)), core.BorrowNotAllowed, core.WhyReservationLacks.Text()},
	} {
		t.Run(name, func(t *testing.T) {
			d, l := lending(t)
			c.change(d, l)
			got := submit(d, license.OpHeartbeat, &license.Heartbeat{Caller: workstation("k1"), LeaseID: 1, BorrowMillis: 7 * day})
			require.Equal(t, c.code, got.Code, got.Detail)
			require.Equal(t, cmp.Or(c.why, got.Detail), got.Detail)
		})
	}
}

func TestExtensionIsLoggedAndNamesItsUser(t *testing.T) {
	d, l := lending(t)
	l.Seats.NamedUsers = 1
	d.provideAll(l)
	d.reopen()
	d.skip()
	extend := func(id core.LeaseID) license.LeaseResult {
		return submit(d, license.OpHeartbeat, &license.Heartbeat{Caller: workstation("k1"), LeaseID: id, BorrowMillis: 2 * day})
	}
	require.Equal(t, d.now+2*day, extend(1).Lease.ExpiresMillis)
	require.Equal(t, license.LeaseResult{Code: core.BorrowNotAllowed, Detail: core.WhyNotBorrowed.Text()}, extend(2))
	d.reopen()
	d.requireLogged(license.Audit{
		Action: "borrow", Result: succeeded, KeyID: "k1", LicenseID: "lic-cad", ProductID: "cad", LeaseID: 1, User: "alice", Hostname: "ws-1", Address: "10.0.0.1", Fingerprint: "fp", Count: 2,
	}, license.Audit{
		Action: "borrow", Result: "borrow_not_allowed", KeyID: "k1", LicenseID: "lic-cad", ProductID: "cad", LeaseID: 2, Hostname: "ws-1", Address: "10.0.0.1", Fingerprint: "fp", LibVersion: "1.2.3",
	})
	require.Equal(t, []license.NamedUser{{User: "alice", SinceMillis: d.now}}, inquire(d.of("acme"), license.QueryNamedUsers, &license.ListByName{Name: "lic-cad"}).Users)
}

// TestBorrowingWhileARenewalIsDue: an end that has come, and that the directory is about to move, limits nothing.
func TestBorrowingWhileARenewalIsDue(t *testing.T) {
	d, l := lending(t)
	l.EndMillis, l.AutoRenew = d.now, true
	d.provideAll(l)
	extended := carryOut(d, license.OpHeartbeat, &license.Heartbeat{Caller: workstation("k1"), LeaseID: 1, BorrowMillis: 2 * day})
	require.Equal(t, d.now+2*day, extended.Lease.ExpiresMillis)
}
