package invoicing_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
	"github.com/cloudlicenses/cloudlicenses/internal/billing/invoicing"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// deal is the rules of docs/reference/fees.md for one license, day by day.
type deal struct {
	directory.License
	first, last billing.Day
	fees        map[billing.Day]int64 // from a day on, that of a whole month
	uses        map[billing.Day]int64 // from a day on, the price of an overage use
	fee, use    int64                 // as last written
	overage     map[billing.Month]int64
}

// on returns the price that counts on a day.
func on(prices map[billing.Day]int64, day billing.Day) int64 {
	for prices[day] == 0 {
		day--
	}
	return prices[day]
}

// change notes that a fee or the price of a use is written anew. Both count at once, unless one is higher than it was that
// morning or a change is scheduled. Then both count from the next billing cycle.
func (d *deal) change(day billing.Day, fee, use int64) {
	from := day
	scheduled := d.fee != on(d.fees, day) || d.use != on(d.uses, day)
	d.fee, d.use = fee, use
	if scheduled || fee > on(d.fees, day) || use > on(d.uses, day) {
		months := billing.Month(d.Terms.Cycle.Months())
		from = (day.Month() + months - (day.Month()-d.first.Month())%months).First()
	}
	for _, prices := range []map[billing.Day]int64{d.fees, d.uses} {
		maps.DeleteFunc(prices, func(from billing.Day, _ int64) bool { return from > day })
	}
	d.fees[from], d.uses[from] = fee, use
}

// commitFee is what a month costs: days ÷ days of the month of each fee, rounded half up.
func (d *deal) commitFee(m billing.Month) (total int64) {
	fee, days, length := int64(0), int64(0), int64(m.Last()-m.First()+1)
	for day := d.first; day <= min(d.last, m.Last())+1; day++ {
		now, changed := d.fees[day]
		if day > min(d.last, m.Last()) || changed && now != fee {
			total += (2*fee*days + length) / (2 * length)
			fee, days = now, 0
		}
		if day >= m.First() {
			days++
		}
	}
	return total
}

// TestYearFollowsTheRules lives through random years of contracts that are amended and revoked, of
// overage and of uses that are taken back, and compares every month's costs, and the sum of all
// invoices, with the rules.
func TestYearFollowsTheRules(t *testing.T) {
	t.Parallel()
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			yearFollowsTheRules(t, seed)
		})
	}
}

func yearFollowsTheRules(t *testing.T, seed uint64) {
	r := rand.New(rand.NewPCG(seed, 0))
	y := newYear(t)
	var deals []*deal
	for _, product := range []string{"cad", "ide", "sim"} {
		d := &deal{
			first: ofYear(time.January).First() + billing.Day(r.IntN(60)), last: ofYear(time.December).Last() - billing.Day(r.IntN(90)),
			fees: map[billing.Day]int64{}, uses: map[billing.Day]int64{}, overage: map[billing.Month]int64{},
		}
		d.fee, d.use = 1+r.Int64N(1_000_000), 1+r.Int64N(100_000)
		d.fees[d.first], d.uses[d.first] = d.fee, d.use
		d.License = y.generate(t, product, func(g *directory.GenerateLicense) {
			g.Terms.CommitQty, g.Terms.MaxOverage, g.Terms.CommitFeeMinor, g.Terms.OverageFeeMinor = 0, 20, d.fees[d.first], d.uses[d.first]
			g.Terms.StartMillis, g.Terms.EndMillis, g.Terms.AutoRenew = d.first.UnixMillis(), (d.last + 1).UnixMillis(), false
			g.Terms.Cycle = []core.BillingCycle{core.BillingMonthly, core.BillingQuarterly, core.BillingYearly}[r.IntN(3)]
		})
		deals = append(deals, d)
	}
	var invoiced int64
	for m := time.January; m <= time.December; m++ {
		for day := ofYear(m).First() + 1; day < ofYear(m).Last(); day += billing.Day(1 + r.IntN(9)) {
			y.at(day.UnixMillis() + r.Int64N(20)*time.Hour.Milliseconds() + time.Hour.Milliseconds())
			if d := deals[r.IntN(len(deals))]; d.first <= day && day <= d.last {
				y.happens(t, r, d, day)
			}
		}
		y.runs(t, m, m)
		y.costs(t, seed, ofYear(m), deals)
	}
	for _, v := range y.kept(t) {
		invoiced += v.Total
	}
	var owed int64
	for _, d := range deals {
		for m := time.January; m <= time.December; m++ {
			owed += d.commitFee(ofYear(m)) + d.overage[ofYear(m)]
		}
	}
	require.Equal(t, owed, invoiced, "seed %d", seed)
}

// happens does something to a license on a day, and notes what the rules make of it.
func (y *year) happens(t *testing.T, r *rand.Rand, d *deal, day billing.Day) {
	switch r.IntN(10) {
	case 0:
		_, _, err := platform.SetLicenseStatus(t.Context(), y.s, directory.SetLicenseStatus{VendorID: "vector-de", ID: d.ID, Status: core.LicenseRevoked})
		require.NoError(t, err)
		d.last = day
	case 1, 2, 3:
		fee := 1 + r.Int64N(1_000_000)
		d.change(day, fee, d.use)
		y.amend(t, &d.License, license.AmendCommitFee, license.Contract{CommitFeeMinor: fee})
	case 4:
		fee := 1 + r.Int64N(100_000)
		d.change(day, d.fee, fee)
		y.amend(t, &d.License, license.AmendOverageFee, license.Contract{OverageFeeMinor: fee})
	case 5, 6:
		y.takeBack(t, d, day.Month())
	default:
		for n := range 1 + r.IntN(3) {
			lease, _ := y.c.Checkout(0, y.key, d.ProductID, byte(n+1))
			require.Equal(t, core.OK, lease.Code, lease.Detail)
			_, _, err := shard.Do(t.Context(), y.s, "mercedes", license.OpReturn, &license.Return{
				Caller: license.Caller{KeyHash: secrets.HashAPIKey(y.s.Secrets().KeyHMAC, y.key)}, LeaseID: lease.Lease.ID,
			})
			require.NoError(t, err)
			d.overage[day.Month()] += on(d.uses, day)
		}
	}
}

// takeBack takes back a use of the month's first charge, once.
func (y *year) takeBack(t *testing.T, d *deal, m billing.Month) {
	page, err := shard.ReadNow(t.Context(), y.s, "mercedes", license.QueryOverage, &license.ListOverage{Month: m.String(), LicenseID: d.ID, Limit: 1})
	require.NoError(t, err)
	for _, first := range page.Items {
		r, _, err := shard.Do(t.Context(), y.s, "mercedes", license.OpAdjust, &license.Adjust{
			ID: [16]byte{1}, VendorID: "vector-de", LicenseID: d.ID, Month: uint32(m), Sequence: first.Sequence, Uses: 1, Reason: "a fault of ours",
		})
		require.NoError(t, err)
		if !r.Replayed {
			d.overage[m] -= first.PriceMinor
		}
	}
}

// costs compares a month as the customer sees it.
func (y *year) costs(t *testing.T, seed uint64, m billing.Month, deals []*deal) {
	costs, _, err := invoicing.NewCosts(y.s).Tenant(t.Context(), "mercedes", m, shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)
	got := map[core.LicenseID][2]int64{}
	for _, line := range costs.Lines {
		got[line.Contract.License] = [2]int64{line.CommitFee, line.OverageCost}
	}
	for _, d := range deals {
		require.Equal(t, [2]int64{d.commitFee(m), d.overage[m]}, got[d.ID], "seed %d, %s, %s", seed, m, d.ProductID)
	}
}
