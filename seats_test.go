package cloudlicenses_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	cl "github.com/cloudlicenses/cloudlicenses"
)

// TestOverageUnits checks the units against docs/seats.md. Their numbers are stored.
func TestOverageUnits(t *testing.T) {
	for number, want := range []struct {
		unit             cl.OverageUnit
		by, period, noun string
	}{
		{cl.UnitUse, "use", "", "checkout"},
		{cl.UnitPersonHour, "person", "1h", "person-hour"},
		{cl.UnitPersonDay, "person", "24h", "person-day"},
		{cl.UnitPersonMonth, "person", "month", "person-month"},
		{cl.UnitPeakDay, "peak", "day", "daily peak seat"},
		{cl.UnitPeakMonth, "peak", "month", "monthly peak seat"},
		{cl.UnitSeatHour, "hours", "", "seat-hour"},
	} {
		unit, _, ok := cl.ParseOverageUnit(want.by, want.period)
		require.True(t, ok && unit.Valid(), want.noun)
		require.Equal(t, want.unit, unit)
		require.EqualValues(t, number, unit)
		by, period := unit.Metering()
		require.Equal(t, []string{want.by, want.period, want.noun}, []string{by, period, unit.Noun()})
		require.Equal(t, want.by == "person", unit.ByPerson(), want.noun)
	}
	require.False(t, (cl.UnitSeatHour + 1).Valid())
	for by, want := range map[string][]string{"person": {"1h", "24h", "month"}, "peak": {"day", "month"}, "use": {""}, "host": nil} {
		_, periods, ok := cl.ParseOverageUnit(by, "week")
		require.False(t, ok, by)
		require.Equal(t, want, periods, by)
	}
}

func TestWaysToShare(t *testing.T) {
	for share, name := range map[cl.Share]string{cl.ShareNone: "none", cl.ShareUser: "user", cl.ShareHost: "host", cl.ShareUserHost: "user_host"} {
		require.Equal(t, name, cl.ShareNames[share])
	}
}
