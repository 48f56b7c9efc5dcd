package tenant

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestOwnedAddresses checks which addresses count as the tenant's, so that a vendor can't mail strangers.
func TestOwnedAddresses(t *testing.T) {
	m, made := bareTenant(t)
	require.True(t, made.owns("x@other.example", ""), "nobody can tell")
	add := func(email string, role core.Role) {
		applyTo(t, m, made, license.OpPutUser.Op, &license.PutUser{By: license.By{Platform: true}, ID: core.UserID(email), Email: email, Role: role})
	}
	add("dev@dev.example", core.RoleViewer)
	require.True(t, made.owns("x@other.example", ""))
	add("ann@it.acme.example", core.RoleOwner)
	for address, of := range map[string][2]bool{ // without a domain, and with acme.com
		"dev@dev.example":      {true, true},
		"x@dev.example":        {false, false},
		"x@it.acme.example":    {true, false},
		"x@a.it.acme.example":  {true, false},
		"x@acme.example":       {true, false},
		"x@notit.acme.example": {false, false},
		"x@acme.com":           {false, true},
		"x@de.acme.com":        {false, true},
		"x@notacme.com":        {false, false},
	} {
		require.Equal(t, of, [2]bool{made.owns(address, ""), made.owns(address, "acme.com")}, address)
	}
}
