package invoicing

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/billing"
)

// TermFee returns the commit fees of a license's term, without renewals; 0: it has no end.
func TermFee(l *directory.License) (int64, error) {
	if l.Terms.EndMillis == 0 {
		return 0, nil
	}
	c := contractOf(l, "")
	return billing.CommitFeeTotal(&c, billing.Range{Start: c.Start, End: c.End})
}
