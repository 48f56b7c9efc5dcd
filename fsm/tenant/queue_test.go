package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestQueueIsListed(t *testing.T) {
	d := newDesk(t, "acme")
	d.key("k2", core.ScopeCheckout)
	d.provide("lic-1", 2, 0)
	d.provide("lic-2", 1, 0, licensedProduct("cam"), licensedTerms(license.SeatTerms{LingerSeconds: 600}))
	d.setSeatRules(license.SeatRule{Kind: license.RulePriority, By: license.TraitUser, Name: "cem", Number: 5})
	cam := d.wish("lin", 1)
	cam.ProductID = "cam"
	d.giveBack(carryOut(d, license.OpCheckout, cam).Lease.ID)
	ann := d.seat("ann", 1)
	d.seat("amy", 1)
	bob, cem, dan := d.patientWish("Bob", 2), d.patientWish("cem", 1), d.patientWish("dan", 1)
	bob.Options.Project, cem.Caller.KeyHash, dan.Options.Fallbacks = "Apollo", keyHash("k2"), []string{"cam"}
	require.Equal(t, license.Ticket{
		Intent: intentOf("Bob"), LicenseID: "lic-1", ProductID: "cad", KeyID: "k1", User: "Bob", Hostname: "ws-1", Project: "Apollo",
		Count: 2, Place: 1, EstimateMillis: -1, QueuedMillis: epochStart, ExpiresMillis: epochStart + minute,
	}, d.enqueue(bob))
	require.EqualValues(t, 5, d.enqueue(cem).Priority)
	d.enqueue(dan)
	d.giveBack(ann) // offered to Cem

	for _, c := range []struct {
		q    license.ListQueue
		want string
	}{
		{license.ListQueue{}, "Bob lic-1 1, cem lic-1 0, dan lic-2 1, "},
		{license.ListQueue{LicenseID: "lic-1"}, "Bob lic-1 1, cem lic-1 0, dan lic-2 1, "},
		{license.ListQueue{LicenseID: "lic-2"}, "dan lic-2 1, "},
		{license.ListQueue{LicenseID: "lic-3"}, ""},
		{license.ListQueue{LicenseID: "lic-2", Lingering: true}, "lin lic-2 0, "},
		{license.ListQueue{LicenseID: "lic-1", Lingering: true}, ""},
		{license.ListQueue{Access: d.asKey("k2")}, "cem lic-1 0, "},
		{license.ListQueue{Access: d.asKey("k1"), Intent: intentOf("dan")}, "dan lic-2 1, "},
		{license.ListQueue{Access: d.asKey("k2"), Intent: intentOf("dan")}, ""},
		{license.ListQueue{Limit: 3}, "Bob lic-1 1, cem lic-1 0, dan lic-2 1, "},
	} {
		page, got := inquire(d, license.QueryQueue, &c.q), ""
		for _, ticket := range page.Items {
			got += fmt.Sprintf("%s %s %d, ", ticket.User, ticket.LicenseID, ticket.Place)
		}
		require.Equal(t, c.want, string(page.Code)+got+page.Next, "%+v", c.q)
	}
	require.Equal(t, license.TicketPage{Code: core.NotFound, Detail: core.WhyLicenseMissing.Text()},
		inquire(d, license.QueryQueue, &license.ListQueue{LicenseID: "lic-3", Lingering: true}))
	require.Equal(t, license.TicketPage{Code: core.InvalidField, Detail: core.WhyNotACursor.In("cursor")}, inquire(d, license.QueryQueue, &license.ListQueue{Cursor: "x"}))
}

// TestWaitIsEstimated from how long seats were held and linger, and from how many must come back.
func TestWaitIsEstimated(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic-1", 4, 0, licensedTerms(license.SeatTerms{LingerSeconds: 120}))
	first, second := d.seat("ann", 1), d.seat("amy", 1)
	d.now += 10 * minute
	d.giveBack(first)
	d.giveBack(second)
	d.seat("ann", 1) // Amy's seat lingers: two are taken, for 12 minutes each, so one comes back every 6
	require.Equal(t, 6*minute, d.enqueue(d.patientWish("bob", 3)).EstimateMillis)
	require.Equal(t, 3*6*minute, d.enqueue(d.patientWish("cem", 4)).EstimateMillis)
}

// TestNothingIsOfferedThatCannotBeCheckedOut, and an offer is no promise.
func TestNothingIsOfferedThatCannotBeCheckedOut(t *testing.T) {
	for name, stop := range map[string]func(*desk){
		core.WhyTenantSuspended.Text():  (*desk).suspend,
		core.WhyLicenseSuspended.Text(): func(d *desk) { d.provide("lic-1", 2, 0, licensedStatus(core.LicenseSuspended)) },
	} {
		d := newDesk(t, "acme")
		d.provide("lic-1", 2, 0)
		ann, amy := d.seat("ann", 1), d.seat("amy", 1)
		d.enqueue(d.patientWish("bob", 1))
		d.enqueue(d.patientWish("cem", 1))
		d.giveBack(ann)
		stop(d)
		d.giveBack(amy)
		tickets := inquire(d, license.QueryQueue, &license.ListQueue{}).Items
		require.Equal(t, [2]int64{0, 1}, [2]int64{tickets[0].Place, tickets[1].Place}, name)
		turnDown(d, license.OpCheckout, d.patientWish("bob", 1), core.LicenseNotActive, name)
	}
}

// TestNoSeatIsKeptForWhoWaitsLongerThanAnybodyCan: of three seats one is in use, one is free, and Ann's lingers.
func TestNoSeatIsKeptForWhoWaitsLongerThanAnybodyCan(t *testing.T) {
	for _, c := range []struct {
		waits  string
		linger int32
		kept   bool
	}{{"bob", 3600, true}, {"bob", 3601, false}, {"ann", 3601, true}} {
		d := newDesk(t, "acme")
		d.provide("lic-1", 3, 0, licensedTerms(license.SeatTerms{LingerSeconds: c.linger}))
		d.seat("dan", 1)
		d.giveBack(d.seat("ann", 1))
		d.enqueue(d.patientWish(c.waits, 3))
		require.Equal(t, c.kept, submit(d, license.OpCheckout, d.wish("cem", 1)).Detail == core.WhySeatsKept.Text(), "%+v", c)
	}
}

func TestTicketsExpireInSteps(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic-1", 1, 0)
	d.seat("ann", 1)
	d.enqueue(d.patientWish("bob", 1))
	d.enqueue(d.patientWish("cem", 1))
	d.now += minute
	for _, left := range []int{1, 0} {
		carryOut(d.of(""), license.OpExpire, &license.Expire{Limit: 1})
		require.Len(t, inquire(d, license.QueryQueue, &license.ListQueue{}).Items, left)
	}
}
