package core_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestLicensedUntil(t *testing.T) {
	own := func(start, end int64) core.Term { return core.Term{StartMillis: start, EndMillis: end} }
	other := func(start, end int64) core.Term {
		return core.Term{StartMillis: start, EndMillis: end, OtherPool: true}
	}
	for name, c := range map[string]struct {
		terms []core.Term
		want  int64
	}{
		"not begun":              {[]core.Term{own(6, 10)}, 0},
		"a gap":                  {[]core.Term{own(5, 10), own(11, 20), other(11, 20)}, 10},
		"add-ons":                {[]core.Term{own(0, 10), own(7, 12), own(8, 9)}, 12},
		"there and back":         {[]core.Term{own(30, 40), other(20, 30), other(10, 20), own(0, 10)}, 40},
		"beside another pool":    {[]core.Term{own(0, 10), other(0, 20)}, 10},
		"beside a longer add-on": {[]core.Term{own(0, 10), own(1, 12), other(10, core.NoEnd)}, core.NoEnd},
	} {
		require.Equal(t, c.want, core.LicensedUntil(c.terms, 5), name)
	}
}
