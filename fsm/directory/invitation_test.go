package directory

import (
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestInvitationTakesOnlyWhatWaits, also from a tenant that is merely asked, and never from one that has accepted.
func TestInvitationTakesOnlyWhatWaits(t *testing.T) {
	s := visited(t)
	s.open("bmw")
	id := s.offer(t, "mercedes").ID
	accept := func(tenant core.TenantID) core.Code {
		var r LinkResult
		s.apply(OpInvitationAccept.Op, &AcceptInvitation{LicenseID: id, TenantID: tenant}, &r)
		s.disturb(&datadriven.TestData{Cmd: "restart"})
		return r.Code
	}
	s.stamp += 40 * millisPerDay
	require.Equal(t, []core.Code{core.NotFound, core.OK, core.OK, core.NotFound}, []core.Code{accept("nobody"), accept("bmw"), accept("bmw"), accept("mercedes")})
	l := s.m.state.licenses.byID[id]
	require.Equal(t, []any{core.TenantID("bmw"), uint64(1), s.stamp}, []any{l.TenantID, l.Revision, l.Deal.AcceptedMillis})
	require.Nil(t, s.m.state.customers.link("mercedes", stranger), "it is asked no longer")
}
