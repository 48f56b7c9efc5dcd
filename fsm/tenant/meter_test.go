package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestHoursOfSeveralLeasesHaveNoSingleCause: the first hour is Ann's, and what she and Bob use together is nobody's.
func TestHoursOfSeveralLeasesHaveNoSingleCause(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic-1", 0, 2, licensedTerms(license.SeatTerms{Metering: license.Metering{Unit: core.UnitSeatHour}}))
	d.seat("ann", 1)
	d.seat("bob", 1)
	d.pass(30 * minute)
	var numbers []uint64
	for _, o := range inquire(d, license.QueryOverage, &license.ListOverage{Month: "2026-11", LicenseID: "lic-1"}).Items {
		require.EqualValues(t, 1, o.LeaseID, "charged to the oldest")
		numbers = append(numbers, o.Cause)
	}
	require.Equal(t, []license.Cause{{User: "ann"}, {Shared: true}}, inquire(d, license.QueryCauses, &license.GetCauses{Causes: numbers}).Causes)
}
