package tenant

import (
	"fmt"

	"github.com/Masterminds/semver/v3"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// This file has what only entries of format 1 need, which apply bit for bit as the first release applied them.

// firstWords returns the sentence that is stored in place of a Reason in the first format, so that
// replicas of the first release have the same records.
func firstWords(l *license.License, detail string) string {
	r, _ := core.ParseReason(detail)
	args := make([]any, len(r.Args))
	for i, arg := range r.Args {
		args[i] = arg
	}
	switch r.Why {
	case core.WhyLicenseOverlaps:
		return "a license of this product is in force in that time"
	case core.WhyPlanVendorsExceeded:
		return fmt.Sprintf("the plan %s of %s allows licenses of %s vendors, and these would be of %s: the customer has to choose a larger plan", args...)
	case core.WhyPlanSeatsExceeded:
		return fmt.Sprintf("the plan %s of %s allows %s seats in all, and these would be %s: the customer has to choose a larger plan", args...)
	case core.WhySeatsDontFit:
		return "want 0 ≤ commit_qty ≤ total_licenses, max_overage ≥ 0 and total_licenses ≤ commit_qty + max_overage"
	case core.WhyEndsBeforeStart:
		return "contract dates: the end is not after the start"
	case core.WhyNegative:
		return "fees: want no negative amount"
	case core.WhyNotAVersionRange:
		if _, err := semver.NewConstraint(l.Constraint); err != nil {
			return "version: " + err.Error()
		}
	default:
	}
	return detail
}
