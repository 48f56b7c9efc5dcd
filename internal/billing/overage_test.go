package billing

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestWhichSumsAreValid(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*OverageSum)
		err    error
	}{
		"the first month":      {func(s *OverageSum) { s.Month = firstMonth }, nil},
		"the last month":       {func(s *OverageSum) { s.Month = lastMonth }, nil},
		"any adjustment":       {func(s *OverageSum) { s.Adjustment, s.Uses, s.Minor = true, -1, 17 }, nil},
		"does not add up":      {func(s *OverageSum) { s.Minor++ }, ErrRecord},
		"negative uses":        {func(s *OverageSum) { s.Uses, s.Minor = -2, -10 }, ErrRecord},
		"negative price":       {func(s *OverageSum) { s.UnitPrice, s.Minor = -5, -10 }, ErrRecord},
		"no license":           {func(s *OverageSum) { s.License = "" }, ErrRecord},
		"before the first one": {func(s *OverageSum) { s.Month = firstMonth - 1 }, ErrRecord},
		"after the last one":   {func(s *OverageSum) { s.Month = lastMonth + 1 }, ErrRecord},
		"unknown currency":     {func(s *OverageSum) { s.Currency = "XXX" }, core.ErrCurrency},
		"price × uses is big":  {func(s *OverageSum) { s.UnitPrice, s.Minor = math.MaxInt64, math.MaxInt64 }, ErrOverflow},
	} {
		s := OverageSum{License: "l", Month: month(t, "2025-11"), Currency: "EUR", UnitPrice: 5, Uses: 2, Minor: 10}
		c.change(&s)
		require.ErrorIs(t, s.Validate(), c.err, name)
	}
}
