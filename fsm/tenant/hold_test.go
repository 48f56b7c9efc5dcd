package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func lingers(product string, seconds int32) license.License {
	l := floating(product, 3, 1)
	l.Seats.LingerSeconds, l.Seats.BorrowDays = seconds, 1
	return l
}

// TestShorterLingerCountsAtOnce, for the seats of its license. A longer one changes nothing.
func TestShorterLingerCountsAtOnce(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(lingers("cad", 600), lingers("cam", 600))
	d.giveBack(d.hourSeat("cad", "Alice", 3).ID)
	d.giveBack(d.hourSeat("cam", "Alice", 1).ID)
	until := func(id core.LicenseID) int64 {
		return inquire(d.of("acme"), license.QueryQueue, &license.ListQueue{LicenseID: id, Lingering: true}).Items[0].ExpiresMillis - epochStart
	}
	d.provideAll(lingers("cad", 900))
	require.Equal(t, 600*second, until("lic-cad"))
	d.provideAll(lingers("cad", 300))
	d.reopen()
	require.Equal(t, []int64{300 * second, 600 * second}, []int64{until("lic-cad"), until("lic-cam")})

	d.now += 100 * second
	d.skip()
	d.provideAll(lingers("cad", 100))
	require.Equal(t, []int64{0, 1}, []int64{d.state("lic-cad").Held, d.state("lic-cam").Held})
	require.Equal(t, license.Audit{
		Action: "linger.end", Result: succeeded, KeyID: "k1", LicenseID: "lic-cad", ProductID: "cad", User: "Alice", Hostname: "ws-1", Count: 3, OverageCount: 2,
	}, d.logged()[1])
}

func TestBorrowedSeatDoesNotLinger(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(lingers("cad", 600))
	c := d.wanted("cad", "alice", 1)
	c.Options = &license.CheckoutOptions{BorrowMillis: hour}
	d.giveBack(carryOut(d, license.OpCheckout, c).Lease.ID)
	require.Zero(t, d.state("lic-cad").Held)
}

// TestRevocationEndsTheKeysLingering, if its leases are released.
func TestRevocationEndsTheKeysLingering(t *testing.T) {
	d := memoryDesk(t, "acme")
	d.provideAll(lingers("cad", 600))
	d.restrictedKey("k2", license.Restrictions{})
	c := d.wanted("cad", "bob", 1)
	c.Caller = workstation("k2")
	carryOut(d, license.OpReturn, &license.Return{Caller: c.Caller, LeaseID: carryOut(d, license.OpCheckout, c).Lease.ID})
	d.giveBack(d.hourSeat("cad", "alice", 2).ID)
	carryOut(d, license.OpRevokeKey, &license.RevokeKey{By: platform, ID: "k1"})
	require.EqualValues(t, 3, d.state("lic-cad").Held)
	carryOut(d, license.OpRevokeKey, &license.RevokeKey{By: platform, ID: "k1", ReleaseLeases: true})
	require.EqualValues(t, 1, d.state("lic-cad").Held)
}

// TestOnlyWhatTheLicenseStillHasLingers after its seats were reduced.
func TestOnlyWhatTheLicenseStillHasLingers(t *testing.T) {
	d, l := memoryDesk(t, "acme"), lingers("cad", 600)
	d.provideAll(l)
	lease := d.hourSeat("cad", "alice", 3)
	l.Total, l.MaxOverage = 2, 1
	d.provideAll(l)
	d.giveBack(lease.ID)
	require.EqualValues(t, 2, d.state(l.ID).Held)
}

// TestSeatOfTheOtherTypeEndsLingering: nobody has a seat and one that lingers in its place.
func TestSeatOfTheOtherTypeEndsLingering(t *testing.T) {
	for _, commit := range [][2]int64{{0, 1}, {1, 0}} {
		d, l := memoryDesk(t, "acme"), lingers("cad", 600)
		l.CommitQty, l.MaxOverage = commit[0], 3
		d.provideAll(l)
		d.giveBack(d.hourSeat("cad", "alice", 1).ID)
		l.CommitQty = commit[1]
		d.provideAll(l)
		require.Equal(t, commit[0], d.hourSeat("cad", "alice", 1).OverageCount)
		require.Zero(t, d.state(l.ID).Held, commit)
	}
}

// queueFor has a user ask for committed seats, and wait if need be.
func (d *desk) queueFor(product core.ProductID, user string, count int64) license.LeaseResult {
	d.t.Helper()
	c := d.wanted(product, user, count)
	c.AllowOverage, c.IntentByClient, c.Options = false, true, &license.CheckoutOptions{Waits: true}
	return carryOut(d, license.OpCheckout, c)
}

func TestShorterLingerLeavesAnOfferAlone(t *testing.T) {
	d, l := memoryDesk(t, "acme"), floating("cad", 2, 2)
	l.Seats.LingerSeconds = 600
	d.provideAll(l)
	d.giveBack(d.hourSeat("cad", "alice", 1).ID)
	bob := d.hourSeat("cad", "bob", 1)
	require.NotNil(t, d.queueFor("cad", "carl", 1).Ticket)
	carryOut(d, license.OpRelease, &license.Release{LeaseID: bob.ID})
	require.EqualValues(t, 2, d.state(l.ID).Held)
	d.now += second
	l.Seats.LingerSeconds = 1
	d.provideAll(l)
	require.EqualValues(t, 1, d.state(l.ID).Held)
}
