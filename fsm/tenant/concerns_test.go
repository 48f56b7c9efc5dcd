package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	cl "github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

func (r *rig) concerns(tenant cl.TenantID, vendor cl.VendorID, now int64) []license.Concern {
	r.t.Helper()
	var found license.Concerns
	ask(r.t, r.m, tenant, license.QueryConcerns.Op, &license.ListConcerns{VendorID: vendor, NowMillis: now}, &found)
	require.Equal(r.t, cl.OK, found.Code)
	return found.Licenses
}

// crowd has so many users ask for a seat of a vendor's license, for a minute.
func (r *rig) crowd(vendor cl.VendorID, users int) {
	for i := range users {
		r.apply(encode(license.OpCheckout.Op, "acme", 1, &license.Checkout{
			Caller: license.Caller{KeyHash: keyHash("k")}, VendorID: vendor, ProductID: "cad", User: fmt.Sprint("u", i), Count: 1,
			TTLMillis: minute, AllowOverage: true, Intent: serial(r.index),
		}))
	}
}

// TestLostDemandIsOfAWeek: it is counted across the turn of a month, and forgotten although the
// machine's clock stands still.
func TestLostDemandIsOfAWeek(t *testing.T) {
	const day = 24 * hour
	r := working(t, license.Restrictions{}, "a", "b")
	r.now += 9 * day // November 29
	r.crowd("a", 23)
	r.now += 10 * minute
	r.tick()
	r.now += 3 * day
	r.crowd("a", 22)

	lost := license.Concern{TenantID: "acme", LicenseID: "lic-a", VendorID: "a", Product: "CAD", Total: 20, LostDays: 2, LostPeople: 3, Missing: 3}
	require.Equal(t, []license.Concern{lost}, r.concerns("", "a", r.now))
	require.Empty(t, r.concerns("", "b", r.now))
	own := lost
	own.Full, own.TurnedAway, own.SinceMillis = true, 2, r.now/hour*hour
	require.Equal(t, []license.Concern{own}, r.concerns("acme", "", r.now))

	lost.LostDays, lost.LostPeople, lost.Missing = 1, 2, 2
	require.Equal(t, []license.Concern{lost}, r.concerns("", "a", r.now+6*day))
	require.Empty(t, r.concerns("", "a", r.now+7*day))
}

// TestConcernsOfManyLicenses has more of them than are looked at at a time.
func TestConcernsOfManyLicenses(t *testing.T) {
	r := working(t, license.Restrictions{}, "a")
	put := &license.PutLicenses{}
	for i := range 500 {
		l := sampleLicense()
		l.ID, l.ProductID, l.Status = cl.LicenseID(fmt.Sprint("lic-", i)), cl.ProductID(fmt.Sprint("p", i)), ""
		put.Licenses = append(put.Licenses, l)
	}
	require.Equal(t, cl.OK, codeOf(t, r.apply(encode(license.OpLicenses.Op, "acme", 1, put))[0]))
	require.Len(t, r.concerns("acme", "", r.now), 500)
	require.Len(t, r.concerns("", "vector", r.now), 500)
	require.Empty(t, r.concerns("acme", "", r.now+hour), "they are over")
}

// TestLastDay adds up the licenses' hours, and goes on where the machine's clock stands still.
func TestLastDay(t *testing.T) {
	r := working(t, license.Restrictions{}, "a", "b")
	r.crowd("a", 21)
	r.crowd("b", 2)
	r.now += 10 * minute
	r.tick()
	r.now += 2 * hour
	r.crowd("b", 1)
	var sum license.Series
	ask(t, r.m, "acme", license.QueryLastDay.Op, &license.SumLastDay{NowMillis: r.now + hour}, &sum)
	var last [][3]int64
	for _, p := range sum.Points[19:] {
		last = append(last, [3]int64{p.PeakInUse, p.OveragePeak, p.TurnedAway})
	}
	require.Equal(t, [][3]int64{{}, {22, 15, 1}, {}, {1, 0, 0}, {1, 0, 0}}, last)
}
