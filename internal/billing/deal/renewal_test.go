package deal

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// renewals has each license's flag, and until when it renews or why not.
func (y *story) renewals() string {
	var all []string
	for i := range y.licenses {
		if r := Renewal(&y.licenses[i]); r != nil {
			all = append(all, strings.TrimSpace(fmt.Sprint(y.licenses[i].Terms.AutoRenew, " ", r.LastDay, r.Reason, " ", r.LicenseID)))
		}
	}
	return strings.Join(all, ", ")
}

func (y *story) followed() *story { return y.sell("2028-01-01", 5, 1100, nextYear) }

func TestOnlyWhatIsAskedForChangesTheFlag(t *testing.T) {
	const yearly, off = "true 2028-12-31", "false off"
	withAddOn := func(y *story) *story { return y.sell("02-10", 2, 400, addOn, renews).first() }
	statesRenewal := func(c *directory.AmendLicense) { c.Fields |= license.AmendAutoRenew }
	stories{
		"a successor":               {func(y *story) { y.followed() }, "true successor lic-2, " + off},
		"which is annulled":         {func(y *story) { y.followed().revoke(true) }, yearly},
		"revoked":                   {func(y *story) { y.followed().revoke(false) }, off},
		"or refused":                {func(y *story) { y.followed().refuse("license", false) }, off},
		"revoked before delivery":   {func(y *story) { y.held = true; y.followed().revoke(false) }, yearly},
		"the step after it is":      {func(y *story) { y.followed().sell("2029-01-01", 5, 1200, ends("2030-01-01")).revoke(false) }, "true successor lic-2, " + off},
		"on beside a successor":     {func(y *story) { y.set(stops).followed().first().set(renews) }, "true successor lic-2, " + off},
		"an add-on's license stops": {func(y *story) { withAddOn(y).set(stops) }, off + ", true no_license"},
		"and goes on":               {func(y *story) { withAddOn(y).set(stops).set(renews) }, yearly + ", " + yearly},
		"or is revoked":             {func(y *story) { withAddOn(y).revoke(false) }, "true no_license"},
		"an earlier end":            {func(y *story) { y.end("07-01") }, off},
		"which states the renewal":  {func(y *story) { y.set(ends("07-01"), statesRenewal) }, "true 2028-06-30"},
		"or corrects a mistake":     {func(y *story) { y.set(ends("07-01"), fromJanuary) }, "true 2027-12-31"},
		"or a slip of today":        {func(y *story) { y.end("2039-01-01").end("2029-01-01") }, "true 2029-12-31"},
		"or is in format 5":         {func(y *story) { y.old().end("07-01") }, "true 2028-06-30"},
		"a later end":               {func(y *story) { y.end("2028-07-01") }, "true 2029-06-30"},
	}.see(t, (*story).renewals, renews)
}

func TestLateAnnouncementLeavesThirtyDays(t *testing.T) {
	for on, want := range map[string]string{"12-02": "2027-12-31", "12-03": "2028-01-31"} {
		y := tell(t, renews).on(on)
		y.do(func(d *Draft) *Refusal { d.Announce(y.id); return nil })
		require.Equal(t, want, lastDay(RenewalDeadline(y.license(), at("2028-01-01"), y.now)), on)
	}
	y := tell(t, renews).on("12-20")
	y.do(func(d *Draft) *Refusal { d.Announce(y.id); return nil })
	require.Equal(t, sold+", renewal?", y.shown())
	y.record(func(l *directory.License) {
		l.Terms.EndMillis, l.Deal.RenewedMillis = at("2029-01-01"), at("2028-01-01")
	}).on("2028-01-10")
	require.Equal(t, sold+", renewal-2028-01-01?, renewal?", y.shown())
	y.refuse("renewal-2028-01-01", true)
	require.Equal(t, "2028-01-10 false", fmt.Sprint(lastDay(y.license().Terms.EndMillis), " ", y.license().Terms.AutoRenew))
}

func TestQuoteNamesTheSuccessorsOfACanceledLicense(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*story)
		want   int
	}{
		"an earlier end": {func(y *story) { y.end("03-01") }, 1},
		"no renewal":     {func(y *story) { y.set(stops) }, 1},
		"a revocation":   {func(y *story) { y.revoke(false) }, 1},
		"more seats":     {func(y *story) { y.price(9, 1800) }, 0},
	} {
		y := tell(t, renews).followed().first()
		c.change(y)
		require.Len(t, Successors(y.was, y.license(), y.licenses), c.want, name)
	}
}

func TestFirstFeeBeginsACycle(t *testing.T) {
	stories{
		"today":              {func(y *story) { y.price(5, 1000) }, "02-10"},
		"on a named day":     {func(y *story) { y.price(5, 1000, from("03-20")) }, "03-20"},
		"which is moved":     {func(y *story) { y.price(5, 1000, from("03-20")).on("03-01").accept(0) }, "03-01"},
		"not the second":     {func(y *story) { y.price(5, 1000).on("04-10").price(9, 1800) }, "02-10"},
		"from the first day": {func(y *story) { y.price(5, 1000, fromJanuary) }, ""},
		"refused":            {func(y *story) { y.price(5, 1000).refuse("price-2027-02-10", false) }, ""},
		"in format 5":        {func(y *story) { y.old().price(5, 1000) }, ""},
	}.see(t, func(y *story) (days string) {
		for _, c := range y.license().Deal.Cycles {
			days += short(c.FromMillis)
		}
		return days
	}, free)
}

func TestChangeWaitsForTheRenewalAtMost(t *testing.T) {
	y := tell(t, renews, ends("07-01")).yearly().price(3, 600)
	require.Equal(t, "01-01 5 for 1000, 07-01 3 for 600", listed(y.license().Prices))
}

func TestDayAfterTheLastRenewalIsRefused(t *testing.T) {
	y := tell(t, renews).followed().first().risk().price(9, 1800, from("2028-03-01"))
	require.Contains(t, y.answer(), "effective_date")
}

func TestUsedDaysOfAnExtensionAreOwedIfNoRenewalGaveThem(t *testing.T) {
	y := tell(t).sell("02-10", 2, 400, addOn, renews).on("12-01").end("2028-04-01").on("2028-01-20").refuse("end-2028-01-01", true)
	require.Equal(t, "2028-01-20", lastDay(y.license().Terms.EndMillis))
}

func TestAddOnsRenewalCanBeRefusedWithItsLicense(t *testing.T) {
	renewed := func(y *story, on string) *story {
		y.sell("02-10", 2, 400, addOn, renews).followed().on(on)
		y.of("lic-1").Status = core.LicenseExpired
		y.of("lic-2").Terms.EndMillis, y.of("lic-2").Deal.RenewedMillis = at("2029-01-01"), at("2028-01-01")
		return y
	}
	stories{
		"which is refused": {func(y *story) { renewed(y, "2028-01-10").refuse("license", false) }, "renewal-2028-01-01"},
		"or annulled":      {func(y *story) { renewed(y, "2028-01-10").revoke(true) }, "renewal-2028-01-01"},
		"but not revoked":  {func(y *story) { renewed(y, "2028-01-10").revoke(false) }, ""},
		"nor much later":   {func(y *story) { renewed(y, "2028-03-10").revoke(true) }, ""},
	}.see(t, func(y *story) (names string) {
		for _, item := range OpenItems(y.of("lic-2"), y.now) {
			names += Name(&item)
		}
		if names != "" {
			y.id = "lic-2"
			require.Equal(y, "2027-12-31", lastDay(y.refuse(names, false).license().Terms.EndMillis))
		}
		return names
	})
}

func TestExtensionIsNeededOnceNoRenewalWouldGiveItsDays(t *testing.T) {
	y := tell(t, renews).on("12-01").end("2029-01-01").on("2028-01-20")
	needed := func() bool {
		item, _ := OpenItem(y.license(), "end-2028-01-01", y.now)
		hour := license.SeriesPoint{Period: license.PeriodAt(license.ByHour, y.now), PeakInUse: 1}
		return y.draft(y.licenses).Needed(y.license(), &item, Use{y.id: {hour}})
	}
	require.False(t, needed())
	y.refuse("renewal", false)
	require.True(t, needed())
}
