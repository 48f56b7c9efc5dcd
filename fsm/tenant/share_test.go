package tenant_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestSharingIsBounded: the lease after the last that may share has a seat of its own.
func TestSharingIsBounded(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic-1", 2, 0, licensedTerms(license.SeatTerms{Share: core.ShareHost}))
	inUse := func() int64 { return inquire(d, license.QueryLicenses, &license.ListLicenses{}).Items[0].CommitInUse }
	carryOutMany(d, license.OpCheckout, core.MaxSharing, func(i int) *license.Checkout { return d.wish(fmt.Sprint(i), 1) })
	require.EqualValues(t, 1, inUse())
	d.seat("ann", 1)
	require.EqualValues(t, 2, inUse())
}
