package deal

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestNeeded(t *testing.T) {
	y := tell(t)
	y.sell("01-01", 2, 400, addOn)
	y.on("03-20")
	y.sell("03-20", 3, 600, addOn)
	y.sell("03-20", 3, 600, addOn)
	hour := license.PeriodAt(license.ByHour, y.now)
	y.on("03-21")
	y.id = "lic-1"
	y.price(8, 1600)
	needed := func(id core.LicenseID, name string, overage int64, peaks ...int64) bool {
		d, use := New(y.licenses, y.now), Use{}
		for i, peak := range peaks {
			use[y.licenses[i].ID] = []license.SeriesPoint{{Period: hour, PeakInUse: peak, OveragePeak: overage}}
		}
		item, open := OpenItem(d.License(id), name, y.now)
		require.True(t, open)
		return d.Needed(d.License(id), &item, use)
	}
	require.False(t, needed("lic-3", "license", 0, 4, 1, 2), "two older seats were free")
	require.True(t, needed("lic-3", "license", 0, 4, 1, 3), "seats that can be refused too don't count")
	require.False(t, needed("lic-1", "seats-2027-03-21", 0, 7, 0), "the first add-on was free")
	require.True(t, needed("lic-1", "seats-2027-03-21", 0, 6, 2))
	require.False(t, needed("lic-1", "seats-2027-03-21", 4, 9, 2), "that was overage from before the change")
	y.do(y.amendment(license.AmendOverageFee, func(c *directory.AmendLicense) { c.Terms.OverageFeeMinor++; from("03-22")(c) }))
	require.False(t, needed("lic-1", "price-2027-03-22", 0, 20, 2), "a price gives nothing")
	y.of("lic-2").Status = core.LicenseSuspended
	require.True(t, needed("lic-3", "license", 0, 5, 0, 1))
}

func TestWhatIsOpen(t *testing.T) {
	stories{
		"nothing before delivery":              {func(y *story) { y.undelivered() }, sold},
		"a license that doesn't fit the plan":  {func(y *story) { y.undelivered(renews).record(unfit) }, sold + ", license?"},
		"a new trial, also once it is amended": {func(y *story) { y.fresh("02-01", free).set(borrows) }, "02-01 5 for 0, license?"},
		"nothing of an annulled license":       {func(y *story) { y.fresh("01-01").revoke(true) }, sold},
		"nothing of a refused one":             {func(y *story) { y.fresh("01-01").price(9, 1800).refuse("license", true) }, sold + ", 02-10 9 for 1800"},
		"seats of a revoked one":               {func(y *story) { y.with(renews).price(9, 1800).revoke(false) }, sold + ", 02-10 9 for 1800, seats-2027-02-10?"},
		"not a raise that will never come":     {func(y *story) { y.price(5, 2000).revoke(false) }, sold + ", 03-01 5 for 2000"},
		"not a renewal that has begun":         {func(y *story) { y.with(renews).on("2028-01-01") }, sold},
	}.check(t)
}

func TestOverageAfterARefusal(t *testing.T) {
	const raise = "price-2027-02-10"
	stories{
		"a higher price is taken back": {func(y *story) { y.set(dearerUse, fromToday).refuse(raise, false) }, "reprices, until 02-11"},
		"one that had not begun":       {func(y *story) { y.set(dearerUse).refuse("price-2027-03-01", false) }, "stays, until "},
		"a higher fee":                 {func(y *story) { y.set(fee(2000), fromToday).refuse(raise, false) }, "stays, until 02-11"},
		"the first overage seats": {func(y *story) {
			y.with(seats(5, 0)).set(seats(5, 5), also(dearerUse)).refuse("seats-2027-02-10", false)
		}, "stays, until 02-11"},
		"an item of an earlier release": {func(y *story) { y.set(dearerUse, fromToday).asFormat4(); y.refuse(raise, false) }, "stays, until 02-11"},
		"a renewal, at the last moment": {func(y *story) {
			y.with(renews).on("2028-01-01").do(func(d *Draft) *Refusal { return d.Refuse(y.id, "renewal", at("12-31"), false) })
		}, "stays, until "},
	}.see(t, func(y *story) string {
		l := y.license()
		reprices := Reprices(l, &l.Deal.Items[len(l.Deal.Items)-1])
		return map[bool]string{true: "reprices", false: "stays"}[reprices] + ", until " + short(RefusedUntil(l))
	})
}

func TestUseThatNeedsAnItem(t *testing.T) {
	const added, year = "seats-2027-02-10", "end-2028-01-01"
	add := func(y *story, terms ...func(*license.Contract)) *story {
		return y.sell("02-10", 3, 600, append(terms, addOn)...)
	}
	for name, c := range map[string]struct {
		play           func(*story)
		item           string
		inUse, overage int64 // of the latest license, in the story's last hour
		want           bool
	}{
		"an add-on beside a new license":           {func(y *story) { add(y.fresh("01-01")) }, "license", 3, 0, false},
		"beside one with a raise":                  {func(y *story) { add(y.set(dearerUse, fromToday)) }, "license", 3, 0, false},
		"beside seats that can do less":            {func(y *story) { add(y, borrows) }, "license", 1, 0, true},
		"beside seats that were added for nothing": {func(y *story) { add(y.set(lingers, fromToday).price(9, 1000), seats(9, 0)) }, "license", 9, 0, false},
		"a license beside nothing":                 {func(y *story) { y.fresh("01-01") }, "license", 1, 0, true},
		"more overage than there was":              {func(y *story) { y.set(seats(5, 20)) }, added, 21, 16, true},
		"an added day":                             {func(y *story) { y.end("2029-01-01").on("2028-01-02") }, year, 1, 0, true},
		"a day of the old term":                    {func(y *story) { y.end("2029-01-01") }, year, 1, 0, false},
		"a day of a renewal":                       {func(y *story) { y.with(renews).end("2029-01-01").on("2028-01-02") }, year, 1, 0, false},
		"a day of a license that had no end":       {func(y *story) { y.with(endless).end("2029-01-01").on("03-02") }, "end-2027-03-01", 1, 0, false},
		"a day that another item adds":             {func(y *story) { y.on("12-20").price(9, 1800).end("2029-01-01").on("2028-01-02") }, "seats-2027-12-20", 1, 0, false},
		"old seats, under an earlier release":      {func(y *story) { y.price(9, 1800).asFormat4() }, added, 5, 0, false},
	} {
		y := tell(t)
		c.play(y)
		d := New(y.licenses, y.now)
		item, open := OpenItem(d.License(y.id), c.item, y.now)
		require.True(t, open, name)
		use := Use{y.id: {{Period: license.PeriodAt(license.ByHour, y.now), PeakInUse: c.inUse, OveragePeak: c.overage}}}
		require.Equal(t, c.want, d.Needed(d.License(y.id), &item, use), name)
	}
}

func TestRenewalIsAnnounced(t *testing.T) {
	announce := func(y *story) (until string) {
		y.do(func(d *Draft) *Refusal {
			if renewed := d.Announce(y.id); renewed != nil {
				until = day(renewed[0].Terms.EndMillis)
			}
			return nil
		})
		return until
	}
	stories{
		"30 days ahead":           {func(y *story) { y.on("12-02") }, "2029-01-01"},
		"no sooner":               {func(y *story) { y.on("12-01") }, ""},
		"only once":               {func(y *story) { announce(y.on("12-02")) }, ""},
		"not if it is turned off": {func(y *story) { y.set(stops).on("12-02") }, ""},
	}.see(t, announce, renews)
}

func TestLicenseThatDidNotFitCanBeRefusedWhileItIsTriedAgain(t *testing.T) {
	y := tell(t).on("01-05")
	l := y.license()
	l.Synced = 0
	require.Empty(t, OpenItems(l, y.now), "the customer doesn't know of it yet")
	l.Refused, l.Revision = 1, 2
	_, open := OpenItem(l, string(core.ItemLicense), y.now)
	require.True(t, open)
}
