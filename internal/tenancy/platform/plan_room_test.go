package platform

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

func TestPlanCountsALicenseUntilItsSuccessorBegins(t *testing.T) {
	of := func(seats, start, end int64, addOn bool) *directory.License {
		return &directory.License{ProductID: "cad", Terms: license.Contract{AddOn: addOn, Terms: license.Terms{Total: seats, StartMillis: start, EndMillis: end, AutoRenew: true}}}
	}
	successor := of(120, 200, 300, false)
	require.EqualValues(t, 120, SeatsOf([]*directory.License{of(80, 100, 200, false), successor}, 150))
	require.EqualValues(t, 120, SeatsOf([]*directory.License{of(80, 100, 300, false), successor}, 250), "it has renewed while the successor waited")
	require.EqualValues(t, 135, SeatsOf([]*directory.License{of(80, 100, 200, false), of(15, 120, 200, true), successor}, 150), "an add-on goes on")
}
