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
func lending(t *testing.T) (*office, license.License) {
	o, l := newOffice(t, "acme"), floating("cad", 3, 3)
	l.Seats.BorrowDays = 7
	o.provide(l)
	c := o.wanted("cad", "alice", 2)
	c.Options = &license.CheckoutOptions{BorrowMillis: oneDay}
	passed(o, license.OpCheckout, c)
	o.seat("cad", "bob", 1)
	return o, l
}

// TestExtensionIsCheckedLikeBorrowing changes one thing after the seats were borrowed.
func TestExtensionIsCheckedLikeBorrowing(t *testing.T) {
	rules := func(lowWater int64, rules ...license.SeatRule) func(*office, license.License) {
		return func(o *office, _ license.License) {
			passed(o, license.OpSeatRules, &license.PutSeatRules{By: platform, Rules: license.SeatRules{ProductID: "cad", BorrowLowWater: lowWater, Rules: rules}})
		}
	}
	rule := func(kind license.RuleKind, user string, seats int64) license.SeatRule {
		return license.SeatRule{Kind: kind, By: license.TraitUser, Name: user, Number: seats}
	}
	for name, c := range map[string]struct {
		change func(*office, license.License)
		code   core.Code
		why    string // empty: not looked at
	}{
		"license suspended": {func(o *office, l license.License) {
			l.Status = core.LicenseSuspended
			o.provide(l)
		}, core.LicenseNotActive, core.WhyLicenseSuspended.Text()},
		"tenant suspended": {func(o *office, _ license.License) {
			passed(o, license.OpTerms, &license.SetTerms{Revision: 1, Plan: core.PlanEnterprise, Status: core.TenantSuspended})
		}, core.LicenseNotActive, core.WhyTenantSuspended.Text()},
		"fewer days": {func(o *office, l license.License) {
			l.Seats.BorrowDays = 6
			o.provide(l)
		}, core.BorrowNotAllowed, core.WhyBorrowTooLong.Text(6)},
		"another is named": {func(o *office, l license.License) {
			l.Seats.NamedUsers = 1
			o.provide(l)
			passed(o, license.OpNamedUsers, &license.PutNamedUsers{By: platform, LicenseID: l.ID, Users: []string{"bob"}})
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
			o, l := lending(t)
			c.change(o, l)
			got := outcome(o, license.OpHeartbeat, &license.Heartbeat{Caller: workstation("k1"), LeaseID: 1, BorrowMillis: 7 * oneDay})
			require.Equal(t, c.code, got.Code, got.Detail)
			require.Equal(t, cmp.Or(c.why, got.Detail), got.Detail)
		})
	}
}

func TestExtensionIsLoggedAndNamesItsUser(t *testing.T) {
	o, l := lending(t)
	l.Seats.NamedUsers = 1
	o.provide(l)
	o.reopen()
	o.catchUp()
	extend := func(id core.LeaseID) license.LeaseResult {
		return outcome(o, license.OpHeartbeat, &license.Heartbeat{Caller: workstation("k1"), LeaseID: id, BorrowMillis: 2 * oneDay})
	}
	require.Equal(t, o.now+2*oneDay, extend(1).Lease.ExpiresMillis)
	require.Equal(t, license.LeaseResult{Code: core.BorrowNotAllowed, Detail: core.WhyNotBorrowed.Text()}, extend(2))
	o.reopen()
	o.requireLogged(license.Audit{
		Action: "borrow", Result: succeeded, KeyID: "k1", LicenseID: "lic-cad", ProductID: "cad", LeaseID: 1, User: "alice", Hostname: "ws-1", Address: "10.0.0.1", Fingerprint: "fp", Count: 2,
	}, license.Audit{
		Action: "borrow", Result: "borrow_not_allowed", KeyID: "k1", LicenseID: "lic-cad", ProductID: "cad", LeaseID: 2, Hostname: "ws-1", Address: "10.0.0.1", Fingerprint: "fp", LibVersion: "1.2.3",
	})
	require.Equal(t, []license.NamedUser{{User: "alice", SinceMillis: o.now}}, answerTo(o, "acme", license.QueryNamedUsers, &license.ListByName{Name: "lic-cad"}).Users)
}

// TestBorrowingWhileARenewalIsDue: an end that has come, and that the directory is about to move, limits nothing.
func TestBorrowingWhileARenewalIsDue(t *testing.T) {
	o, l := lending(t)
	l.EndMillis, l.AutoRenew = o.now, true
	o.provide(l)
	extended := passed(o, license.OpHeartbeat, &license.Heartbeat{Caller: workstation("k1"), LeaseID: 1, BorrowMillis: 2 * oneDay})
	require.Equal(t, o.now+2*oneDay, extended.Lease.ExpiresMillis)
}
