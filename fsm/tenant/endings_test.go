package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// TestEndsAreAnnounced: 30 and 7 days ahead, once each, unless something goes on.
func TestEndsAreAnnounced(t *testing.T) {
	d := memoryDesk(t, "acme")
	endingLicenses(d)
	endingLicenses(d.open("@vector"))
	announced := func() (lines []string) {
		review := inquire(d.of(""), license.QueryUnreviewed, &license.ListUnreviewed{Ends: true, NowMillis: d.now})
		d.groupwide(license.OpReview.Op, &review)
		for _, log := range review.Logs {
			for _, a := range log.Alerts {
				if a.ID != 0 {
					lines = append(lines, a.Subject+" is over")
					continue
				}
				lines = append(lines, fmt.Sprintf("%s %s: %d up to %s of %s, %d days", log.TenantID, a.Subject, a.Count, a.LicenseID, a.ProductID, a.Value))
			}
		}
		return lines
	}
	require.Equal(t, []string{
		"acme 2026-11-20: 1 up to lic-last of last, 1 days",
		"acme 2026-11-27: 1 up to lic-week of week, 7 days", // and lic-longer, which is a stage behind
		"acme 2026-12-20: 1 up to lic-month of month, 30 days",
		"acme 2026-11-30: 2 up to lic-canceled of canceled, 10 days",
	}, announced())
	require.Empty(t, announced())
	d.now++
	require.Equal(t, []string{"acme 2026-11-27: 1 up to lic-longer of longer, 7 days", "acme 2026-12-20: 1 up to lic-later of later, 30 days", "2026-11-20 is over"}, announced())
}
