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
	o := newOffice(t, "acme")
	o.provide(lingers("cad", 600), lingers("cam", 600))
	o.giveBack(o.seat("cad", "Alice", 3))
	o.giveBack(o.seat("cam", "Alice", 1))
	until := func(id core.LicenseID) int64 {
		return answerTo(o, "acme", license.QueryQueue, &license.ListQueue{LicenseID: id, Lingering: true}).Items[0].ExpiresMillis - epochStart
	}
	o.provide(lingers("cad", 900))
	require.Equal(t, 600*second, until("lic-cad"))
	o.provide(lingers("cad", 300))
	o.reopen()
	require.Equal(t, []int64{300 * second, 600 * second}, []int64{until("lic-cad"), until("lic-cam")})

	o.now += 100 * second
	o.catchUp()
	o.provide(lingers("cad", 100))
	require.Equal(t, []int64{0, 1}, []int64{o.pool("lic-cad").Held, o.pool("lic-cam").Held})
	require.Equal(t, license.Audit{
		Action: "linger.end", Result: succeeded, KeyID: "k1", LicenseID: "lic-cad", ProductID: "cad", User: "Alice", Hostname: "ws-1", Count: 3, OverageCount: 2,
	}, o.logged()[1])
}

func TestBorrowedSeatDoesNotLinger(t *testing.T) {
	o := newOffice(t, "acme")
	o.provide(lingers("cad", 600))
	c := o.wanted("cad", "alice", 1)
	c.Options = &license.CheckoutOptions{BorrowMillis: hour}
	o.giveBack(passed(o, license.OpCheckout, c).Lease)
	require.Zero(t, o.pool("lic-cad").Held)
}

// TestRevocationEndsTheKeysLingering, if its leases are released.
func TestRevocationEndsTheKeysLingering(t *testing.T) {
	o := newOffice(t, "acme")
	o.provide(lingers("cad", 600))
	o.key("k2", license.Restrictions{})
	c := o.wanted("cad", "bob", 1)
	c.Caller = workstation("k2")
	o.giveBack(passed(o, license.OpCheckout, c).Lease)
	o.giveBack(o.seat("cad", "alice", 2))
	passed(o, license.OpRevokeKey, &license.RevokeKey{By: platform, ID: "k1"})
	require.EqualValues(t, 3, o.pool("lic-cad").Held)
	passed(o, license.OpRevokeKey, &license.RevokeKey{By: platform, ID: "k1", ReleaseLeases: true})
	require.EqualValues(t, 1, o.pool("lic-cad").Held)
}

// TestOnlyWhatTheLicenseStillHasLingers after its seats were reduced.
func TestOnlyWhatTheLicenseStillHasLingers(t *testing.T) {
	o, l := newOffice(t, "acme"), lingers("cad", 600)
	o.provide(l)
	lease := o.seat("cad", "alice", 3)
	l.Total, l.MaxOverage = 2, 1
	o.provide(l)
	o.giveBack(lease)
	require.EqualValues(t, 2, o.pool(l.ID).Held)
}

// TestSeatOfTheOtherTypeEndsLingering: nobody has a seat and one that lingers in its place.
func TestSeatOfTheOtherTypeEndsLingering(t *testing.T) {
	for _, commit := range [][2]int64{{0, 1}, {1, 0}} {
		o, l := newOffice(t, "acme"), lingers("cad", 600)
		l.CommitQty, l.MaxOverage = commit[0], 3
		o.provide(l)
		o.giveBack(o.seat("cad", "alice", 1))
		l.CommitQty = commit[1]
		o.provide(l)
		require.Equal(t, commit[0], o.seat("cad", "alice", 1).OverageCount)
		require.Zero(t, o.pool(l.ID).Held, commit)
	}
}

// queueFor has a user ask for committed seats, and wait if need be.
func (o *office) queueFor(product core.ProductID, user string, count int64) license.LeaseResult {
	o.t.Helper()
	c := o.wanted(product, user, count)
	c.AllowOverage, c.IntentByClient, c.Options = false, true, &license.CheckoutOptions{Waits: true}
	return passed(o, license.OpCheckout, c)
}

func TestShorterLingerLeavesAnOfferAlone(t *testing.T) {
	o, l := newOffice(t, "acme"), floating("cad", 2, 2)
	l.Seats.LingerSeconds = 600
	o.provide(l)
	o.giveBack(o.seat("cad", "alice", 1))
	bob := o.seat("cad", "bob", 1)
	require.NotNil(t, o.queueFor("cad", "carl", 1).Ticket)
	passed(o, license.OpRelease, &license.Release{LeaseID: bob.ID})
	require.EqualValues(t, 2, o.pool(l.ID).Held)
	o.now += second
	l.Seats.LingerSeconds = 1
	o.provide(l)
	require.EqualValues(t, 1, o.pool(l.ID).Held)
}
