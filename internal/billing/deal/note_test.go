package deal

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestWhatALeaverOwes(t *testing.T) {
	for name, c := range map[string]struct {
		play        func(*story)
		want, until string
	}{
		"a scheduled cut":       {func(y *story) { y.price(2, 400) }, sold + ", 03-01 2 for 400", "2028-01-01"},
		"a scheduled raise":     {func(y *story) { y.price(5, 9000) }, sold, "2028-01-01"},
		"one that counts":       {func(y *story) { y.price(5, 9000); y.on("04-10") }, sold + ", 03-01 5 for 9000", "2028-01-01"},
		"one that was accepted": {func(y *story) { y.price(5, 9000); y.accept(0) }, sold + ", 02-10 5 for 9000", "2028-01-01"},
		"an end that was withdrawn": {func(y *story) {
			y.end("2100-01-01")
			y.end("2028-01-01")
			y.amend(license.AmendEnd, endless)
			y.on("06-01")
		}, sold, "2028-01-01"},
		"no end, and none again": {func(y *story) { endless(&y.license().Terms); y.end("2100-01-01"); y.amend(license.AmendEnd, endless) }, sold, "2027-03-01"},
		"a refused end before another license": {func(y *story) {
			endless(&y.license().Terms)
			y.end("2100-01-01")
			y.sell("2100-01-01", 5, 1000, endless)
			y.id = "lic-1"
			y.refuse("end-2027-03-01", false)
		}, sold, "2027-03-01"},
		"silence accepts": {func(y *story) { y.end("2029-01-01"); y.on("2028-03-01") }, sold, "2029-01-01"},
	} {
		t.Run(name, func(t *testing.T) {
			y := tell(t)
			c.play(y)
			l := y.license()
			l.Leave(y.now, y.now, fsm.LatestFormat)
			l.Status, l.RevokedMillis, l.Deal.Items = core.LicenseRevoked, y.now, nil
			require.Equal(t, c.want, y.shown())
			require.Equal(t, c.until, day(l.Deal.OwedMillis))
		})
	}
}

func TestRefusedRenewalThatIsTurnedOnAgainIsAnItem(t *testing.T) {
	y := tell(t, renews)
	y.refuse("renewal", false)
	y.amend(license.AmendAutoRenew, renews)
	_, open := OpenItem(y.license(), "end-2028-01-01", at("2028-01-31"))
	require.True(t, open)
	y.refuse("end-2028-01-01", false)
	require.False(t, y.license().Terms.AutoRenew)
}

func TestWhatBecomesAnItem(t *testing.T) {
	const cut = sold + ", 02-10 5 for 500"
	stories{
		"more overage seats":                    {func(y *story) { y.set(seats(5, 20)) }, sold + ", seats-2027-02-10?"},
		"overage seats that become committed":   {func(y *story) { y.set(seats(9, 11), also(fee(1800))) }, sold + ", 02-10 9 for 1800, seats-2027-02-10?"},
		"terms today, beside scheduled seats":   {func(y *story) { y.price(9, 1000, from("07-01")).set(lingers, fromToday) }, sold + ", 07-01 9 for 1000, price-2027-02-10?"},
		"an accepted raise that is backdated":   {func(y *story) { y.price(5, 2000).accept(0).price(5, 2000, from("02-01")) }, sold + ", 02-01 5 for 2000, price-2027-02-01?"},
		"a year with a raise in its course":     {func(y *story) { y.price(5, 2000, until("2029-01-01"), from("2028-03-01")) }, sold + ", 2028-03-01 5 for 2000, end-2028-01-01?"},
		"seats shortly before a renewal":        {func(y *story) { y.with(renews).on("12-10").price(9, 1800) }, sold + ", 12-10 9 for 1800, seats-2027-12-10?, renewal?"},
		"a later first day":                     {func(y *story) { y.fresh("04-01").set(starts("07-01")).on("07-31") }, "07-01 5 for 1000, license?"},
		"a raise without an end":                {func(y *story) { y.with(endless).price(5, 2000) }, sold + ", 03-01 5 for 2000, price-2027-03-01?"},
		"an earlier first day, with more seats": {func(y *story) { y.fresh("04-01").price(9, 1800, also(starts("02-01")), fromToday) }, "02-01 9 for 1800, license?"},
		"not a discount without an end":         {func(y *story) { y.with(endless).price(5, 500) }, cut},
		"not a first end within the cycle":      {func(y *story) { y.with(endless).end("02-20") }, sold},
		"not a discount in the last month":      {func(y *story) { y.on("12-10").price(5, 500) }, sold + ", 12-10 5 for 500"},
		"nor one before a renewal":              {func(y *story) { y.with(renews).on("12-10").price(5, 500) }, sold + ", 12-10 5 for 500, renewal?"},
		"not a renewal that is turned on early": {func(y *story) { y.price(9, 1800).refuse("seats-2027-02-10", false).set(renews) }, sold + ", renewal?"},
		"nor one with a raise on its day":       {func(y *story) { y.price(5, 2000, from("2028-01-01")).set(renews) }, sold + ", 2028-01-01 5 for 2000, price-2028-01-01?, renewal?"},

		"a year that is withdrawn":             {func(y *story) { y.end("2029-01-01").end("2028-01-01") }, sold},
		"also before a renewal":                {func(y *story) { y.with(renews).end("2029-01-01").end("2028-01-01") }, sold + ", renewal?"},
		"seats that are withdrawn, and a year": {func(y *story) { y.price(9, 1800).end("2029-01-01").price(5, 1000) }, sold + ", end-2028-01-01?"},
		"terms that are withdrawn after a sale": {func(y *story) {
			y.set(lingers, fromToday).on("02-11").price(9, 1800).on("02-12").set(func(c *license.Contract) { c.Seats.LingerSeconds = 0 })
		}, sold + ", 02-11 9 for 1800, seats-2027-02-11?"},
		"a raise for a while": {func(y *story) { y.price(5, 2000, fromToday).price(5, 1000, from("03-01")) }, sold + ", 02-10 5 for 2000, 03-01 5 for 1000, price-2027-02-10?"},
	}.check(t)
}

func TestTermThatBindsTheCustomer(t *testing.T) {
	yearly := func(c *license.Contract) { c.Cycle = core.BillingYearly }
	stories{
		"nor does it shorten years that were added": {func(y *story) { y.with().end("2030-01-01").set(yearly).on("2028-02-10") }, "2030-01-01"},
		"a longer cycle doesn't lengthen it":        {func(y *story) { y.set(yearly) }, "03-01"},
		"nor does a discount after a refused end": {func(y *story) {
			y.end("2029-01-01").sell("2029-01-01", 5, 1000, endless).first().refuse("end-2027-03-01", false).price(5, 500)
		}, "03-01"},
	}.see(t, func(y *story) string { return short(y.leave().license().Deal.OwedMillis) }, endless)
}

func TestLicenseKeepsItsLatestRefusals(t *testing.T) {
	y := tell(t).end("2029-01-01")
	for range maxRefusals + 2 {
		y.price(9, 1800).refuse("seats-2027-02-10", false)
	}
	require.Equal(t, sold+", 02-10 9 for 1800, seats-2027-02-10?, end-2028-01-01?", y.price(9, 1800).shown())
	require.Len(t, y.license().Deal.Items, maxRefusals+2)
}
