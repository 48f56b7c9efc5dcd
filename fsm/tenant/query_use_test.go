package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func (r *rig) use(tenant core.TenantID, q license.SumUse) (page license.UsePage) {
	r.t.Helper()
	ask(r.t, r.m, tenant, license.QueryUse.Op, &q, &page)
	return page
}

func vendorsOf(page license.UsePage) (vendors []core.VendorID) {
	for _, u := range page.Items {
		vendors = append(vendors, u.VendorID)
	}
	return vendors
}

// TestUseKeepsWhatIsAskedForMost has more licenses than are read at a time.
func TestUseKeepsWhatIsAskedForMost(t *testing.T) {
	r := working(t, license.Restrictions{}, "a", "b", "c")
	put := &license.PutLicenses{}
	for i := range 3000 {
		l := sampleLicense()
		l.ID, l.VendorID, l.ProductID, l.EndMillis, l.Status = core.LicenseID(fmt.Sprint("lic-", i)), "z", core.ProductID(fmt.Sprint("p", i)), 0, ""
		put.Licenses = append(put.Licenses, l)
	}
	require.Equal(t, core.OK, codeOf(t, r.apply(encode(license.OpLicenses.Op, "acme", 1, put))[0]))
	for _, vendor := range []core.VendorID{"c", "b", "c"} {
		require.Equal(t, core.OK, r.take(vendor).Code)
	}
	for _, tenant := range []core.TenantID{"acme", ""} {
		page := r.use(tenant, license.SumUse{Limit: 3})
		require.Equal(t, []core.VendorID{"c", "b", "a"}, vendorsOf(page))
		require.EqualValues(t, 3000, page.Omitted)
		require.Equal(t, []core.VendorID{"c", "b"}, vendorsOf(r.use(tenant, license.SumUse{UsedOnly: true})))
		require.Equal(t, []core.VendorID{"b"}, vendorsOf(r.use(tenant, license.SumUse{VendorID: "b"})))
	}
	require.Equal(t, core.StalePlacement, r.use("nobody", license.SumUse{}).Code)
}

// TestUseBeginsWithTheMonth: the machine's clock need not have reached it.
func TestUseBeginsWithTheMonth(t *testing.T) {
	r := working(t, license.Restrictions{}, "a")
	require.Equal(t, core.OK, r.take("a").Code)
	now := r.use("acme", license.SumUse{}).Items[0]
	require.Equal(t, [2]int64{1, 1}, [2]int64{now.CommitInUse, now.CommitCheckouts})
	later := r.use("acme", license.SumUse{Access: license.Access{NowMillis: r.now + 32*24*3600_000}}).Items[0]
	require.Equal(t, [2]int64{1, 0}, [2]int64{later.CommitInUse, later.CommitCheckouts})
}

// TestUseSumsTheLicensesOfAProduct: one that has ended in the month, the one in force, and not one to come.
func TestUseSumsTheLicensesOfAProduct(t *testing.T) {
	for currency, costs := range map[core.Currency][]license.Cost{
		"EUR": {{Currency: "EUR", Minor: 190_000}},
		"USD": {{Currency: "EUR", Minor: 50_000}, {Currency: "USD", Minor: 140_000}},
	} {
		d := newDesk(t, "acme")
		d.open("bmw").provide("lic-1", 9, 0)
		d.provide("ended", 1, 1, func(l *license.License) { l.EndMillis, l.Constraint = epochStart+hour, ">=8" })
		d.provide("now", 5, 3, func(l *license.License) {
			l.StartMillis, l.EndMillis, l.Currency, l.OverageFeeMinor = epochStart+hour, epochStart+2*hour, currency, 70_000
		})
		d.provide("next", 100, 0, func(l *license.License) { l.StartMillis, l.Currency = epochStart+2*hour, "CHF" })
		d.seat("ann", 1)
		d.seat("bob", 1)
		for _, version := range []string{"7", "7", "8"} {
			c := d.wish("cem", 1)
			c.AppVersion = version
			require.NotEqual(t, core.OK, submit(d, license.OpCheckout, c).Code)
		}
		d.now += hour
		d.seat("dan", 1)
		d.seat("eve", 1)
		d.seat("fay", 4)
		d.enqueue(d.patientWish("gus", 1))
		d.key("metrics", core.ScopeMetrics)
		require.Equal(t, license.UsePage{Items: []license.ProductUse{{
			TenantID: "acme", VendorID: "vector", ProductID: "cad", Total: 8, CommitQty: 5, CommitInUse: 5, OverageInUse: 3, Waiting: 1,
			CommitCheckouts: 3, OverageCheckouts: 2, NoSeat: 1, OtherRefusals: 2, OverageUses: 3, OverageCosts: costs, EndMillis: core.NoEnd,
		}}}, d.use("acme", license.SumUse{Access: d.asKey("metrics")}))
		refused := d.use("acme", license.SumUse{Access: d.asKey("k1")})
		require.Equal(t, core.MissingScope, refused.Code)
		require.Empty(t, refused.Items)
	}
}

// TestUseIsOfTheMonth, or of seats that are still held, and of tenants that are here.
func TestUseIsOfTheMonth(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic-1", 0, 1)
	lease, later := d.seat("ann", 1), license.SumUse{UsedOnly: true, Access: license.Access{NowMillis: d.now + 11*24*hour}}
	require.Equal(t, []license.ProductUse{{
		TenantID: "acme", VendorID: "vector", ProductID: "cad", Total: 1, OverageInUse: 1, OverageCosts: []license.Cost{{Currency: "EUR"}}, EndMillis: core.NoEnd,
	}}, d.use("", later).Items)
	d.giveBack(lease)
	require.Empty(t, d.use("", later).Items)
	require.Len(t, d.use("", license.SumUse{UsedOnly: true}).Items, 1)
	carryOut(d.of(""), license.OpFence, &license.Attempt{TenantID: "acme", Epoch: 2})
	require.Empty(t, d.use("", license.SumUse{}).Items)
}

// TestUseAddsUpLicensesThatAreInForceTogether, their queues, and refusals of every kind.
func TestUseAddsUpLicensesThatAreInForceTogether(t *testing.T) {
	d := newDesk(t, "acme")
	for i, id := range []core.LicenseID{"lic-1", "lic-2"} {
		seats := int64(i + 1)
		d.provide(id, seats, 1, func(l *license.License) { l.Constraint, l.AddOn = ">=8", true })
		d.seat("ann", seats+1)
		turnDown(d, license.OpCheckout, d.wish("bob", 1), core.OverageMaxExceeded, "")
		for _, version := range []string{"7", "seven"} {
			c := d.wish("cem", 1)
			c.AppVersion = version
			require.NotEqual(t, core.OK, submit(d, license.OpCheckout, c).Code)
		}
	}
	d.enqueue(d.patientWish("dan", 1))
	d.enqueue(d.patientWish("eve", 1))
	d.open("bmw").provide("lic-1", 9, 0)
	costs := func(minor int64) []license.Cost { return []license.Cost{{Currency: "EUR", Minor: minor}} }
	require.Equal(t, []license.ProductUse{{
		TenantID: "acme", VendorID: "vector", ProductID: "cad", Total: 5, CommitQty: 3, CommitInUse: 3, OverageInUse: 2, Waiting: 2,
		OverageCheckouts: 2, NoSeat: 2, OtherRefusals: 4, OverageUses: 2, OverageCosts: costs(1000_00), EndMillis: core.NoEnd,
	}, {
		TenantID: "bmw", VendorID: "vector", ProductID: "cad", Total: 9, CommitQty: 9, OverageCosts: costs(0), EndMillis: core.NoEnd,
	}}, d.use("", license.SumUse{}).Items)
	require.Len(t, d.use("bmw", license.SumUse{}).Items, 1)
}
