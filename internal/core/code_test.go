package core_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestSubcodes checks under which code each subcode is sent.
func TestSubcodes(t *testing.T) {
	for c, want := range map[core.Code][2]core.Code{
		core.SeatNotAllowed:     {"forbidden_role", "seat_not_allowed"},
		core.LeaseBorrowed:      {"forbidden_role", "lease_borrowed"},
		core.SeatLimitReached:   {"license_unavailable", "seat_limit_reached"},
		core.BorrowNotAllowed:   {"license_unavailable", "borrow_not_allowed"},
		core.TicketExpired:      {"lease_expired", "ticket_expired"},
		core.LicenseUnavailable: {"license_unavailable", ""},
	} {
		code, subcode := c.Public()
		require.Equal(t, want, [2]core.Code{code, subcode})
	}
}

// TestNoSeat: what the customer's own rules refuse is no demand for more seats.
func TestNoSeat(t *testing.T) {
	for c, want := range map[core.Code]bool{
		core.LicenseUnavailable: true, core.OverageMaxExceeded: true,
		core.OK: false, core.OverageDeclined: false, core.OverageCapReached: false, core.SeatLimitReached: false, core.LicenseNotActive: false,
	} {
		require.Equal(t, want, c.NoSeat(), c)
	}
}
