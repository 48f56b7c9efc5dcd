package deal

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestWhenAChangeApplies(t *testing.T) {
	const raised = sold + ", 03-01 5 for 2000, price-2027-03-01?"
	stories{
		"a cut":                  {func(y *story) { y.price(5, 500) }, sold + ", 02-10 5 for 500"},
		"more seats for nothing": {func(y *story) { y.price(6, 1000) }, sold + ", 02-10 6 for 1000"},
		"more seats":             {func(y *story) { y.yearly().price(50, 10000) }, sold + ", 02-10 50 for 10000, seats-2027-02-10?"},
		"each dearer":            {func(y *story) { y.yearly().price(50, 10001) }, sold + ", 02-10 50 for 10001, seats-2027-02-10?"},
		"a raise":                {func(y *story) { y.price(5, 2000) }, raised},
		"once it applies":        {func(y *story) { y.price(5, 2000); y.on("03-31") }, raised},
		"silence accepts":        {func(y *story) { y.price(5, 2000); y.on("04-01") }, sold + ", 03-01 5 for 2000"},
		"accepted early":         {func(y *story) { y.price(5, 2000); y.on("02-12"); y.accept(0) }, sold + ", 02-12 5 for 2000"},
		"a yearly cycle":         {func(y *story) { y.yearly().price(0, 0) }, sold + ", 2028-01-01 0 for 0, seats-2028-01-01?"},
		"days billed elsewhere":  {func(y *story) { y.license().Terms.BilledMillis = at("09-10"); y.price(5, 2000) }, sold + ", 09-10 5 for 2000, price-2027-09-10?"},
		"a longer term":          {func(y *story) { y.price(9, 9000, until("2029-01-01")) }, sold + ", 2028-01-01 9 for 9000, end-2028-01-01?"},
		"in two requests":        {func(y *story) { y.end("2029-01-01"); y.price(5, 1100) }, sold + ", 2028-01-01 5 for 1100, end-2028-01-01?"},
		"with a discount":        {func(y *story) { y.price(5, 900, until("2029-01-01")) }, sold + ", 02-10 5 for 900, end-2027-02-10?"},
		"before it begins":       {func(y *story) { y.sell("2028-01-01", 5, 1000, nextYear); y.on("03-20"); y.price(4, 9000) }, "2028-01-01 4 for 9000, license?"},
		"delivered today":        {func(y *story) { y.revoke(false); y.sell("02-01", 5, 1000); y.price(4, 9000) }, "02-01 5 for 1000, 02-10 4 for 9000, license?, seats-2027-02-10?"},

		"a future day":     {func(y *story) { y.price(5, 500, from("06-01")) }, sold + ", 06-01 5 for 500"},
		"today":            {func(y *story) { y.price(2, 400, from("02-10")) }, sold + ", 02-10 2 for 400, seats-2027-02-10?"},
		"a past day":       {func(y *story) { y.price(5, 9000, from("01-20")) }, sold + ", 01-20 5 for 9000, price-2027-01-20?"},
		"before the start": {func(y *story) { y.price(5, 500, from("2026-01-01")) }, "01-01 5 for 500"},
		"a correction":     {func(y *story) { y.price(50, 10000, fromJanuary) }, "01-01 50 for 10000, seats-2027-01-01?"},

		"a slip put right":         {func(y *story) { y.price(5, 50); y.price(5, 1000) }, sold},
		"a slip and a raise":       {func(y *story) { y.price(5, 200); y.price(5, 2000) }, raised},
		"a discount, then a raise": {func(y *story) { y.price(5, 900); y.price(5, 2000, from("07-01")) }, sold + ", 02-10 5 for 900, 07-01 5 for 2000, price-2027-07-01?"},
		"seats taken back at once": {func(y *story) { y.price(50, 10000); y.price(5, 1000) }, sold},
		"and from their first day": {func(y *story) { y.price(50, 10000); y.on("02-20"); y.price(5, 1000, from("02-10")) }, sold},
		"their price put right":    {func(y *story) { y.price(10, 2000); y.price(10, 3000) }, sold + ", 02-10 10 for 3000, seats-2027-02-10?"},

		"a later change joins":              {func(y *story) { y.price(5, 9000); y.on("02-12"); y.price(5, 2000) }, raised},
		"or withdraws it":                   {func(y *story) { y.price(4, 9000); y.on("02-12"); y.price(5, 1000) }, sold},
		"or moves it":                       {func(y *story) { y.price(5, 2000); y.price(5, 3000, from("07-01")) }, sold + ", 07-01 5 for 3000, price-2027-07-01?"},
		"and is back once they are refused": {func(y *story) { y.price(5, 2000); y.price(10, 4000); y.refuse("seats-2027-02-10", false) }, raised},
		"also after its day":                {func(y *story) { y.price(3, 600); y.price(10, 4000); y.on("03-05"); y.refuse("seats-2027-02-10", false) }, sold + ", 03-01 3 for 600, seats-2027-03-01?"},
		"a discount is withdrawn":           {func(y *story) { y.price(5, 500, from("07-01")); y.price(5, 1000) }, sold + ", price-2027-07-01?"},
		"which is refused":                  {func(y *story) { y.price(5, 500, from("07-01")); y.price(5, 900); y.refuse("price-2027-07-01", false) }, sold + ", 07-01 5 for 500"},
		"or adds seats":                     {func(y *story) { y.price(5, 2000); y.on("02-12"); y.price(10, 4000) }, sold + ", 02-12 10 for 4000, seats-2027-02-12?"},
		"a day alone":                       {func(y *story) { y.price(5, 2000); y.do(y.amendment(0, from("02-01"))) }, sold + ", 02-01 5 for 2000, price-2027-02-01?"},
		"scheduled seats put right":         {func(y *story) { y.price(100, 20000, from("07-01")); y.price(10, 2000) }, sold + ", 07-01 10 for 2000, seats-2027-07-01?"},

		"seats asked for":        {func(y *story) { y.yearly().price(10, 2000, asked(10)) }, sold + ", 02-10 10 for 2000"},
		"fewer asked for":        {func(y *story) { y.yearly().price(2, 400, asked(2)) }, sold + ", 02-10 2 for 400"},
		"fewer, and each dearer": {func(y *story) { y.price(2, 1000, asked(2)) }, sold + ", 02-10 2 for 1000, seats-2027-02-10?"},
		"more than asked for":    {func(y *story) { y.price(20, 4000, asked(10)) }, sold + ", 02-10 20 for 4000, seats-2027-02-10?"},
		"dearer than asked for":  {func(y *story) { y.price(10, 9000, asked(10)) }, sold + ", 02-10 10 for 9000, seats-2027-02-10?"},
		"free only for a while": {func(y *story) {
			y.amend(license.AmendCommitFee|license.AmendOverageFee, free)
			y.on("02-11")
			y.price(5, 9000)
		}, sold + ", 02-10 5 for 0, 03-01 5 for 9000, price-2027-03-01?"},
	}.check(t)
	stories{
		"a first price":                   {func(y *story) { y.price(3, 1000) }, "01-01 5 for 0, 02-10 3 for 1000, seats-2027-02-10?"},
		"from the first day":              {func(y *story) { y.price(5, 1000, fromJanuary) }, sold + ", price-2027-01-01?"},
		"put right":                       {func(y *story) { y.price(5, 100); y.price(5, 1000) }, "01-01 5 for 0, 02-10 5 for 1000, price-2027-02-10?"},
		"refused":                         {func(y *story) { y.price(9, 1000); y.refuse("seats-2027-02-10", false) }, "01-01 5 for 0"},
		"refused after use":               {func(y *story) { y.price(9, 1000, fromJanuary); y.on("02-12"); y.refuse("seats-2027-01-01", true) }, "01-01 5 for 0, 02-10 9 for 1000, 02-13 5 for 0"},
		"withdrawn, but not for the past": {func(y *story) { y.price(5, 1000, fromJanuary); y.on("02-11"); y.price(5, 0) }, sold + ", 02-11 5 for 0, price-2027-01-01?"},
	}.check(t, free)
}

func TestChangeBesideAScheduledOne(t *testing.T) {
	y := tell(t, func(c *license.Contract) { c.Seats.Share = core.ShareUser }).yearly()
	y.amend(license.AmendShare, func(c *license.Contract) { c.Seats.Share = core.ShareNone })
	y.price(10, 2000)
	require.Equal(t, sold+", 02-10 10 for 2000, seats-2027-02-10?, price-2028-01-01?", y.shown())
	for _, item := range []string{"seats-2027-02-10", "price-2028-01-01"} {
		require.Equal(t, core.ShareUser, y.license().InForce(y.now).Seats.Share)
		require.Equal(t, core.ShareNone, y.license().Terms.Seats.Share)
		y.refuse(item, false)
	}
	require.Equal(t, sold, y.shown())
	require.Equal(t, core.ShareUser, y.license().Terms.Seats.Share)
	require.False(t, Waits(y.license(), y.now))
}

func TestWhichDaysGetANewPrice(t *testing.T) {
	stories{
		"a later first day":                          {func(y *story) { y.fresh("04-01").set(starts("05-01")) }, "05-01 5 for 1000, license?"},
		"a first day that reaches a scheduled raise": {func(y *story) { y.fresh("04-01").price(5, 2000, from("05-01")).set(starts("05-01"), from("05-01")) }, "05-01 5 for 2000, license?"},
		"the overage price before delivery":          {func(y *story) { y.undelivered().set(dearerUse) }, sold},
		"before delivery":                            {func(y *story) { y.undelivered().price(5, 2000) }, "01-01 5 for 2000"},
		"before delivery, from a day":                {func(y *story) { y.undelivered().price(5, 2000, from("02-01")) }, sold + ", 02-01 5 for 2000"},
		"backdated terms leave the fees":             {func(y *story) { y.price(5, 500).set(borrows, fromJanuary) }, sold + ", 02-10 5 for 500"},
		"a discount is backdated":                    {func(y *story) { y.price(5, 500).price(5, 500, from("02-01")) }, sold + ", 02-01 5 for 500"},
		"a raise is put off":                         {func(y *story) { y.price(5, 2000).do(y.amendment(0, from("06-01"))) }, sold + ", 06-01 5 for 2000, price-2027-06-01?"},
		"a discount is brought forward":              {func(y *story) { y.price(5, 500, from("06-01")).do(y.amendment(0, fromToday)) }, sold + ", 02-10 5 for 500"},
		"a new end leaves an owed day":               {func(y *story) { y.price(9, 1800).refuse("seats-2027-02-10", true).set(ends("12-01"), from("06-01")) }, sold + ", 02-10 9 for 1800, 02-11 5 for 1000"},
		"a request replaces a raise":                 {func(y *story) { y.price(5, 2000).price(3, 600, asked(3)) }, sold + ", 02-10 3 for 600"},
		"fewer seats than asked for":                 {func(y *story) { y.price(1, 200, asked(2)) }, sold + ", 03-01 1 for 200, seats-2027-03-01?"},
		"a slip while a request is open":             {func(y *story) { y.price(5, 50, asked(10)).price(5, 1000) }, sold},
		"stricter terms after more seats":            {func(y *story) { y.price(9, 1800).set(lingers) }, sold + ", 02-10 9 for 1800, seats-2027-02-10?, price-2027-03-01?"},
		"a raise and a first end":                    {func(y *story) { y.with(endless).price(5, 2000, until("2029-01-01")) }, sold + ", 03-01 5 for 2000, end-2027-03-01?"},
		"a raise now and one next year":              {func(y *story) { y.price(5, 1100, fromToday).price(5, 1200, until("2029-01-01")) }, sold + ", 02-10 5 for 1100, 2028-01-01 5 for 1200, price-2027-02-10?, end-2028-01-01?"},
		"a discount until a named raise":             {func(y *story) { y.price(5, 900).price(5, 2000, from("07-01")).price(5, 2100) }, sold + ", 02-10 5 for 900, 07-01 5 for 2100, price-2027-07-01?"},
		"first seats after pay per use":              {func(y *story) { y.with(seats(0, 15), fee(0)).price(5, 1000, until("2029-01-01")) }, "01-01 0 for 0, 02-10 5 for 1000, end-2027-02-10?"},
		"a base fee after pay per use":               {func(y *story) { y.with(seats(0, 15), fee(0)).price(0, 100) }, "01-01 0 for 0, 03-01 0 for 100, price-2027-03-01?"},
		"first seats after a base fee":               {func(y *story) { y.with(seats(0, 15)).price(5, 2000, until("2029-01-01")) }, "01-01 0 for 1000, 2028-01-01 5 for 2000, end-2028-01-01?"},
	}.check(t)
	stories{
		"one of two scheduled terms comes today": {func(y *story) { y.set(lingers, also(borrows)).do(y.amendment(license.AmendBorrow, fromToday)) }, "0 places, borrow 7, linger 0"},
		"terms join requested seats that wait":   {func(y *story) { y.price(9, 1800, asked(9), from("07-01")).set(borrows, asked(9)) }, "0 places, borrow 0, linger 0"},
	}.see(t, (*story).seatTerms)
}
