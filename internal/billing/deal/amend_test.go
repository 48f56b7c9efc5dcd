package deal

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestDayThatNoRenewalCouldBeginOnIsRefused(t *testing.T) {
	y := tell(t)
	_, refusal := y.try(y.amendment(license.AmendCommitFee, from("2028-01-02")))
	require.Equal(t, invalid(core.WhyAfterEnd.In("effective_date")), refusal)
}

func TestEndThatIsCorrectedOnTheDayOfDeliverySetsTheLength(t *testing.T) {
	y := tell(t)
	y.revoke(true)
	y.sell("01-01", 5, 1000, renews, func(c *license.Contract) { c.EndMillis = at("2038-01-01") })
	y.end("2028-01-01")
	require.EqualValues(t, 12, y.license().TermMonths)
}

func TestFirstPriceLeavesOutTermsThatAreOver(t *testing.T) {
	y := tell(t, free, renews)
	y.license().Terms.EndMillis, y.license().Deal.RenewedMillis = at("2029-01-01"), at("2028-01-01")
	y.on("2028-02-10")
	y.price(5, 1000)
	require.EqualValues(t, 12, y.license().TermMonths)
}

func TestFirstPriceSetsTheLengthOfRenewals(t *testing.T) {
	for end, months := range map[string]int64{"2028-01-01": 12, "2028-02-10": 12, "2028-02-15": 12, "05-10": 3, "04-01": 3} {
		y := tell(t, free, func(c *license.Contract) { c.EndMillis = at("02-15") })
		y.price(5, 1000, until(end))
		require.Equal(t, months, y.license().TermMonths, end)
	}
}

func TestWhatAVendorMayAmend(t *testing.T) {
	revision := func(n uint64) func(*directory.AmendLicense) {
		return func(c *directory.AmendLicense) { c.Revision = n }
	}
	isOver := core.WhyLicenseOver.Text(core.LicenseExpired)
	stories{
		"the license as it was read":     {func(y *story) { y.risk().set(fee(500), revision(1)) }, "done"},
		"one that has changed since":     {func(y *story) { y.set(borrows).risk().set(fee(500), revision(1)) }, core.WhyLicenseChanged.In("license_revision")},
		"a first day that is past":       {func(y *story) { y.risk().set(starts("01-02")) }, core.WhyHasBegun.In("contract/start_date")},
		"a meter that runs":              {func(y *story) { y.risk().set(hourly, fromToday) }, core.WhyMeteringFixed.In("entitlement/metering")},
		"a meter before the first day":   {func(y *story) { y.fresh("04-01").risk().set(hourly) }, "done"},
		"a meter before delivery":        {func(y *story) { y.undelivered().risk().set(hourly) }, "done"},
		"an end that is past":            {func(y *story) { y.risk().end("02-01") }, core.WhyEndPassed.In("contract/end_date")},
		"a price while a renewal is due": {func(y *story) { y.with(renews).on("2028-01-01").risk().price(5, 500) }, "done"},
		"a day within the next term":     {func(y *story) { y.with(renews).risk().price(5, 500, from("2028-06-01")) }, "done"},
		"any day if there is no end":     {func(y *story) { y.with(endless).risk().price(5, 500, from("2028-06-01")) }, "done"},

		"after the end, a refund": {func(y *story) { y.expire().risk().set(fee(500), fromJanuary) }, "done"},
		"but no higher fee":       {func(y *story) { y.expire().risk().set(fee(2000), fromJanuary) }, isOver},
		"no higher overage price": {func(y *story) { y.expire().risk().set(dearerUse, fromJanuary) }, isOver},
		"no other terms":          {func(y *story) { y.expire().risk().set(borrows, fromJanuary) }, isOver},
		"no refund without a day": {func(y *story) { y.expire().risk().set(fee(500)) }, isOver},
		"or from a future day":    {func(y *story) { y.expire().risk().set(fee(500), from("2028-02-01")) }, isOver},
	}.see(t, (*story).answer)
}

func TestLengthOfRenewals(t *testing.T) {
	stories{
		"an extension leaves it":                    {func(y *story) { y.end("2028-04-01") }, "12"},
		"also on the day of delivery":               {func(y *story) { y.fresh("01-01").end("2028-04-01") }, "12"},
		"also of a trial":                           {func(y *story) { y.with(free).end("2028-04-01") }, "12"},
		"so does an earlier end":                    {func(y *story) { y.end("07-01") }, "12"},
		"and a corrected fee":                       {func(y *story) { y.end("2028-04-01").set(fee(500), fromJanuary) }, "12"},
		"a corrected end sets it":                   {func(y *story) { y.set(ends("07-01"), fromJanuary) }, "6"},
		"so does a first end":                       {func(y *story) { y.with(endless).end("07-01") }, "6"},
		"a new end before delivery":                 {func(y *story) { y.undelivered().end("2028-04-01") }, "15"},
		"or before the first day":                   {func(y *story) { y.fresh("04-01").end("2028-04-01") }, "12"},
		"and a new first day":                       {func(y *story) { y.fresh("04-01").set(starts("07-01")) }, "6"},
		"a first price alone counts the whole term": {func(y *story) { y.with(free).end("2028-03-01").price(5, 1000, from("03-01")) }, "14"},
		"a year after the trial is a year":          {func(y *story) { y.with(free, ends("04-01")).price(5, 1000, from("03-01"), until("2028-04-01")) }, "12"},
	}.see(t, func(y *story) string { return fmt.Sprint(y.license().TermMonths) })
}

// A successor turns off the renewal of the license before it, and turns it on again if it never reaches the customer.
func TestRenewalThatASuccessorWouldBringBack(t *testing.T) {
	succeed := func(y *story) *story {
		return y.sell("2028-01-01", 5, 1000, nextYear).record(func(l *directory.License) { l.Ended = []core.LicenseID{"lic-1"} })
	}
	stories{
		"the vendor turns it off itself": {func(y *story) { succeed(y).first().amend(license.AmendAutoRenew, stops) }, "[]"},
		"the vendor changes the price":   {func(y *story) { succeed(y).first().price(5, 500) }, "[lic-1]"},
		"the vendor turns it on again":   {func(y *story) { succeed(y).revoke(false).first().set(renews) }, "[lic-1]"},
	}.see(t, func(y *story) string { return fmt.Sprint(y.of("lic-2").Ended) })
}
