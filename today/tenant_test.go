package today

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

func TestGrantedSeatsEndAShortage(t *testing.T) {
	for name, test := range map[string]struct {
		concern license.Concern
		lines   int
	}{
		"not asked":  {license.Concern{TurnedAway: 5}, 1},
		"enough":     {license.Concern{TurnedAway: 5, Request: license.RequestGranted}, 0},
		"too few":    {license.Concern{TurnedAway: 5, Request: license.RequestGranted, Missing: 1}, 1},
		"full again": {license.Concern{TurnedAway: 5, Request: license.RequestGranted, Full: true}, 1},
	} {
		list := tenantList{may: cloudlicenses.RoleAdmin.May}
		list.addSeats(item{}, &test.concern)
		require.Len(t, list.ordered().Items, test.lines, name)
	}
}
