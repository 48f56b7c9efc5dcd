package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestGrantsAreJudgedByWhatWasLicensed(t *testing.T) {
	history := []licensed{{0, 2}, {100, 0}, {110, 1}}
	old := holding{"old", 10, 20, 200}
	for name, c := range map[string]struct {
		other holding
		over  int
	}{
		"within the license":               {holding{"", 30, 40, 50}, 0},
		"perhaps before the revocation":    {holding{"", 90, 120, 130}, 0},
		"after the revocation":             {holding{"", 102, 105, 130}, 1},
		"beside a lease of the former one": {holding{"", 120, 130, 140}, 1},
		"perhaps after that was returned":  {holding{"", 190, 210, 220}, 0},
	} {
		found := newFindings()
		found.quiet = true
		judgeHoldings(found, []holding{old, c.other}, history)
		require.Equal(t, c.over, found.of(flawOver), name)
	}
}
