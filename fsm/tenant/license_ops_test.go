package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestLicensesOfOneCommand are checked against each other as against those that are there.
func TestLicensesOfOneCommand(t *testing.T) {
	d := memoryDesk(t, "acme")
	period := func(id core.LicenseID, start, end int64) license.License {
		l := floating("cad", 1, 1)
		l.ID, l.StartMillis, l.EndMillis = id, start, end
		return l
	}
	put := func(licenses ...license.License) license.Ack {
		return submit(d, license.OpLicenses, &license.PutLicenses{Licenses: licenses})
	}
	overlaps := func(id core.LicenseID) license.Ack {
		return license.Ack{Code: core.AlreadyExists, Detail: core.WhyLicenseOverlaps.Text(), LicenseID: id}
	}
	a, b, revoked := period("a", 10, 20), period("b", 20, 30), period("r", 15, 0)
	revoked.Status = core.LicenseRevoked
	require.Equal(t, overlaps("a"), put(a, b, period("c", 19, 21)))
	require.Equal(t, overlaps("b"), put(b, period("c", 5, 21)))
	require.Equal(t, license.Ack{}, put(b, a, period("a", 0, 0), revoked))
	require.Equal(t, overlaps("a"), put(period("c", 1, 5), period("d", 4, 11)))

	free, lent := floating("cam", 1, 1), floating("cam", 1, 1)
	free.CommitFeeMinor, lent.Seats.BorrowDays = -1, 31
	require.Equal(t, license.Ack{Code: core.InvalidField, Detail: "lic-cam/entitlement/pricing: negative"}, put(free))
	require.Equal(t, license.Ack{Code: core.InvalidField, Detail: "lic-cam/" + core.WhyOutOfRange.In("entitlement/seat_terms/max_borrow_days", 0, 30)}, put(lent))
	var there []string
	for _, l := range inquire(d.of("acme"), license.QueryLicenses, &license.ListLicenses{}).Items {
		there = append(there, fmt.Sprint(l.License.ID, " until ", l.License.EndMillis))
	}
	require.Equal(t, []string{"a until 20", "b until 30", "r until 0"}, there)
}
