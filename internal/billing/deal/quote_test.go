package deal

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

func TestQuoteLeavesOutWhatWasWaitingAlready(t *testing.T) {
	y := tell(t)
	quote := func(change func()) string {
		was := *y.license()
		change()
		q := Describe(&was, y.license(), at("02-10"))
		return fmt.Sprint(q.Waits, " ", q.From, " ", q.Monthly)
	}
	require.Equal(t, "true 2027-03-01 2000.00", quote(func() { y.price(5, 2000) }))
	require.Equal(t, "true 2027-03-01 2000.00", quote(func() { y.price(5, 2000) }), "a repeated request")
	require.Equal(t, "false 2027-02-10 1000.00", quote(func() { y.amend(license.AmendEnd, nextYear) }))
	require.Equal(t, "false 2027-02-10 1000.00", quote(func() { y.refuse("end-2028-01-01", false) }))
	require.Equal(t, "true 2027-03-01 3000.00", quote(func() {
		y.amend(license.AmendEnd, nextYear)
		y.price(5, 3000)
	}))
}

func TestQuoteTellsTheDayAndTheDeadline(t *testing.T) {
	stories{
		"a new license":                         {func(y *story) { y.fresh("02-01") }, "02-01, refusable until 03-12"},
		"a discount":                            {func(y *story) { y.price(5, 500) }, "02-10, refusable until "},
		"a backdated one":                       {func(y *story) { y.price(5, 800).price(5, 500, from("01-20")) }, "01-20, refusable until "},
		"a later first day":                     {func(y *story) { y.fresh("04-01").price(5, 500, also(starts("05-01"))) }, "05-01, refusable until 05-31"},
		"a raise":                               {func(y *story) { y.price(5, 2000) }, "waits for 03-01, refusable until 03-31"},
		"a raise that is changed":               {func(y *story) { y.price(5, 2000).price(5, 3000) }, "waits for 03-01, refusable until 03-31"},
		"a raise that is withdrawn":             {func(y *story) { y.price(5, 2000).price(5, 1000) }, "02-10, refusable until "},
		"terms after seats that are still open": {func(y *story) { y.price(9, 1800).set(borrows) }, "02-10, refusable until "},
		"a slip and a raise":                    {func(y *story) { y.price(5, 200).price(5, 2000) }, "waits for 03-01, refusable until 03-31"},
		"a backdated fee, and an overage price from today":   {func(y *story) { y.price(5, 500, from("01-20"), also(dearerUse)) }, "01-20, refusable until 03-12"},
		"stricter terms after a raise has begun":             {func(y *story) { y.price(5, 2000).on("03-02").set(lingers) }, "waits for 04-01, refusable until 05-01"},
		"an add-on while its license has a change scheduled": {func(y *story) { y.set(lingers).sell("02-10", 2, 400, addOn) }, "02-10, refusable until 03-12"},
		"a discount before a late renewal":                   {func(y *story) { y.on("12-10").set(renews).set(fee(500)) }, "12-10, refusable until "},
		"a refused renewal":                                  {func(y *story) { y.with(renews).refuse("renewal", false) }, "02-10, refusable until "},
		"a refusal":                                          {func(y *story) { y.price(9, 1800).refuse("seats-2027-02-10", false) }, "02-10, refusable until "},
	}.see(t, func(y *story) string {
		q := Describe(y.was, y.license(), y.now)
		return strings.ReplaceAll(map[bool]string{true: "waits for "}[q.Waits]+q.From+", refusable until "+q.RefusableUntil, "2027-", "")
	})
}

func TestQuoteListsTheTermsThatMatter(t *testing.T) {
	y := tell(t, lingers, named(9)).set(named(0))
	var names []string
	for _, term := range Describe(y.was, y.license(), y.now).Terms {
		names = append(names, term.Term)
	}
	require.Equal(t, "commit_qty total_licenses commit_fee_monthly overage_per_use start_date end_date auto_renew billing_cycle linger_seconds named_users",
		strings.Join(names, " "))
}

func TestQuoteNamesTheScheduledTermsThatItReplaces(t *testing.T) {
	for want, change := range map[string]func(*story){
		"&{2027-07-01 [{commit_fee_monthly 1100.00 <nil> false}]}": func(y *story) { y.price(7, 1400, asked(7)) },
		"<nil>": func(y *story) { y.set(borrows) },
	} {
		y := tell(t).price(5, 1100, from("07-01"))
		was := *y.license()
		change(y)
		require.Equal(t, want, fmt.Sprint(Describe(&was, y.license(), y.now).Replaces))
	}
}
