package account

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
)

func TestSeatsOfTheLastDay(t *testing.T) {
	s := edgetest.NewHandlerScript(t)
	asked := edgetest.NoteQuery(s, license.QueryLastDay, license.Series{Points: []license.SeriesPoint{{Period: 1, PeakInUse: 5, OveragePeak: 2, TurnedAway: 3}, {Period: 2}}})
	require.Equal(t, []seatsInHour{{new("1970-01-01T01:00:00Z"), 5, 2, 3}, {Start: new("1970-01-01T02:00:00Z")}},
		edgetest.AnswerOf[edgetest.AnsweredPage[seatsInHour]](t, serveTodaySeats, s.OfTenant("", "", "")).Items)
	require.Equal(t, s.Now.UnixMilli(), asked.NowMillis)
}
