package wire

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestMeteringAloneShowsNoSeatTerms(t *testing.T) {
	require.Equal(t, ShownTerms{Metering: &ShownMetering{By: "hours"}}, ShowSeatTerms(&license.SeatTerms{Metering: license.Metering{Unit: core.UnitSeatHour}}))
}
