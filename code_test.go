package cloudlicenses_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	cl "github.com/cloudlicenses/cloudlicenses"
)

// TestSubcodes checks under which code of the first release each later one is sent.
func TestSubcodes(t *testing.T) {
	for c, want := range map[cl.Code][2]cl.Code{
		cl.SeatNotAllowed:     {"forbidden_role", "seat_not_allowed"},
		cl.LeaseBorrowed:      {"forbidden_role", "lease_borrowed"},
		cl.SeatLimitReached:   {"license_unavailable", "seat_limit_reached"},
		cl.BorrowNotAllowed:   {"license_unavailable", "borrow_not_allowed"},
		cl.TicketExpired:      {"lease_expired", "ticket_expired"},
		cl.LicenseUnavailable: {"license_unavailable", ""},
	} {
		code, subcode := c.Public()
		require.Equal(t, want, [2]cl.Code{code, subcode})
	}
}

// TestNoSeat: what the customer's own rules refuse is no demand for more seats.
func TestNoSeat(t *testing.T) {
	for c, want := range map[cl.Code]bool{
		cl.LicenseUnavailable: true, cl.OverageMaxExceeded: true,
		cl.OK: false, cl.OverageDeclined: false, cl.OverageCapReached: false, cl.SeatLimitReached: false, cl.LicenseNotActive: false,
	} {
		require.Equal(t, want, c.NoSeat(), c)
	}
}
