package core_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestOverageUnits checks the units against docs/reference/seats.md. Their numbers are stored.
func TestOverageUnits(t *testing.T) {
	for number, want := range []struct {
		unit             core.OverageUnit
		by, period, noun string
	}{
		{core.UnitUse, "use", "", "checkout"},
		{core.UnitPersonHour, "person", "1h", "person-hour"},
		{core.UnitPersonDay, "person", "24h", "person-day"},
		{core.UnitPersonMonth, "person", "month", "person-month"},
		{core.UnitPeakDay, "peak", "day", "daily peak seat"},
		{core.UnitPeakMonth, "peak", "month", "monthly peak seat"},
		{core.UnitSeatHour, "hours", "", "seat-hour"},
	} {
		unit, _, ok := core.ParseOverageUnit(want.by, want.period)
		require.True(t, ok && unit.Valid(), want.noun)
		require.Equal(t, want.unit, unit)
		require.EqualValues(t, number, unit)
		by, period := unit.Metering()
		require.Equal(t, []string{want.by, want.period, want.noun}, []string{by, period, unit.Noun()})
		require.Equal(t, want.by == "person", unit.ByPerson(), want.noun)
	}
	require.False(t, (core.UnitSeatHour + 1).Valid())
	for by, want := range map[string][]string{"person": {"1h", "24h", "month"}, "peak": {"day", "month"}, "use": {""}, "host": nil} {
		_, periods, ok := core.ParseOverageUnit(by, "week")
		require.False(t, ok, by)
		require.Equal(t, want, periods, by)
	}
}

func TestWaysToShare(t *testing.T) {
	for share, name := range map[core.Share]string{core.ShareNone: "none", core.ShareUser: "user", core.ShareHost: "host", core.ShareUserHost: "user_host"} {
		require.Equal(t, name, core.ShareNames[share])
	}
}
