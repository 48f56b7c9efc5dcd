package deal

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

func TestPricesAtWhichTheVendorHasBilled(t *testing.T) {
	const same = "" // as those of the license
	billed := func(c *license.Contract) { c.BilledMillis = at("2028-01-01") }
	stories{
		"added seats were not billed":              {func(y *story) { y.price(9, 1800) }, sold},
		"nor before the first day":                 {func(y *story) { y.fresh("04-01", billed).price(9, 1800) }, "04-01 5 for 1000"},
		"nor if they are backdated later":          {func(y *story) { y.price(9, 1800).price(9, 1800, fromJanuary) }, sold},
		"a correction says what was billed":        {func(y *story) { y.price(9, 1800, fromJanuary) }, same},
		"so does another fee before the first day": {func(y *story) { y.fresh("04-01", billed).price(5, 1100) }, same},
		"and any change before delivery":           {func(y *story) { y.undelivered(billed).price(9, 1800, from("02-01")) }, same},
		"and a first price that is put right":      {func(y *story) { y.with(billed, free).price(5, 100).price(5, 1000) }, same},
		"nothing was billed":                       {func(y *story) { y.fresh("04-01").price(9, 1800, also(starts("05-01"))) }, same},
	}.see(t, func(y *story) string { return listed(pricesIn(y.license().Deal.Billed, 0, at("2028-01-01"))) }, billed)
}

func TestPricesOfSomeDays(t *testing.T) {
	prices := tell(t).price(5, 900, from("02-01")).price(5, 800, from("03-01")).license().Prices
	require.Equal(t, "02-01 5 for 900", listed(pricesIn(prices, at("02-01"), at("03-01"))))
	require.Equal(t, sold, listed(pricesIn(prices, at("2026-01-01"), at("2026-02-01"))), "the first price counts before its day too")
}
