package core_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestRoleTable checks every combination of action and role against its own table, so that a
// new action or role fails until someone has decided on it.
func TestRoleTable(t *testing.T) {
	const o, a, b, v = core.RoleOwner, core.RoleAdmin, core.RoleBilling, core.RoleViewer
	may := map[core.Action][]core.Role{
		core.ActOwnAccount: {o, a, b, v}, core.ActViewLicenses: {o, a, b, v}, core.ActViewLeases: {o, a, b, v},
		core.ActReleaseLease: {o, a}, core.ActViewUsers: {o, a}, core.ActManageUsers: {o, a}, core.ActManageOwners: {o},
		core.ActViewKeys: {o, a}, core.ActManageKeys: {o, a}, core.ActViewCosts: {o, a, b}, core.ActViewAudit: {o, a},
		core.ActViewAlerts: {o, a, b, v}, core.ActManageAlerts: {o, a}, core.ActViewFingerprints: {o, a},
		core.ActManageFingerprints: {o, a}, core.ActViewSettings: {o, a}, core.ActManageSettings: {o, a}, core.ActViewEvents: {o, a, b, v},
		core.ActManageLicenses: {o, a}, core.ActManageBilling: {o, a, b},
		core.ActDeleteTenant: {o},
	}
	require.Len(t, may, len(core.Actions))
	require.Equal(t, []core.Role{o, a, b, v}, core.Roles)
	named := map[string]bool{}
	for i, action := range core.Actions {
		require.Equal(t, core.Action(i+1), action, "Actions lists every action, in order")
		require.Contains(t, may, action)
		require.False(t, named[action.String()] || action.String() == "unknown", "action %d has a name of its own", uint8(action))
		named[action.String()] = true
		for _, role := range core.Roles {
			want := false
			for _, r := range may[action] {
				want = want || r == role
			}
			require.Equal(t, want, role.May(action), "%s, action %d", role, action)
		}
		for _, nobody := range []core.Role{"", "Owner", "root"} {
			require.False(t, nobody.May(action), "%q, action %d", nobody, action)
			require.False(t, nobody.Valid())
		}
	}
	for _, action := range core.Actions {
		person := slices.Contains([]core.Action{core.ActOwnAccount, core.ActViewUsers, core.ActManageUsers, core.ActManageOwners}, action)
		require.Equal(t, !person && core.RoleAdmin.May(action), core.VendorKeyMay(action), "a vendor's key, action %d", action)
	}
	for _, unknown := range []core.Action{0, core.Action(len(core.Actions) + 1), 255} {
		require.False(t, core.RoleOwner.May(unknown))
		require.False(t, core.VendorKeyMay(unknown))
		require.Equal(t, "unknown", unknown.String())
	}
}

// TestActionNames: clients know the permissions by these names.
func TestActionNames(t *testing.T) {
	for action, name := range map[core.Action]string{
		core.ActOwnAccount: "own_account", core.ActViewLicenses: "view_licenses", core.ActViewLeases: "view_leases", core.ActReleaseLease: "release_lease",
		core.ActViewUsers: "view_users", core.ActManageUsers: "manage_users", core.ActManageOwners: "manage_owners", core.ActViewKeys: "view_keys",
		core.ActManageKeys: "manage_keys", core.ActViewCosts: "view_costs", core.ActViewAudit: "view_audit", core.ActViewAlerts: "view_alerts",
		core.ActManageAlerts: "manage_alerts", core.ActViewFingerprints: "view_fingerprints", core.ActManageFingerprints: "manage_fingerprints",
		core.ActViewSettings: "view_settings", core.ActManageSettings: "manage_settings", core.ActViewEvents: "view_events",
		core.ActManageLicenses: "manage_licenses", core.ActManageBilling: "manage_billing", core.ActDeleteTenant: "delete_tenant",
	} {
		require.Equal(t, name, action.String())
	}
}

func TestNormalizeEmail(t *testing.T) {
	for text, want := range map[string]string{"Admin@Mercedes.COM": "admin@mercedes.com", " a@b ": "a@b", "a+b.c@x-y.org": "a+b.c@x-y.org", "a@xn--bcher-kva.de": "a@xn--bcher-kva.de"} {
		got, err := core.NormalizeEmail(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got)
	}
	for _, text := range []string{"", "a", "@", "a@", "@b", "a@b@c", "a b@c", "a@b\r\nBcc: x@y", "<a@b>", "a,b@c", "a@.b", "a@b.", "a\xff@b",
		"jörg@mercedes.com", "a@münchen.de", "a\u212a@b", "a..b@mercedes.com", ".a@b", "a.@b", "a@[127.0.0.1]", "a@127.0.0.1", "a@-x.com", "a@x_y.com",
		strings.Repeat("a", 65) + "@mercedes.com", strings.Repeat("a", 60) + "@" + strings.Repeat("b.", 100) + "com", string(make([]byte, 300)) + "@b"} {
		_, err := core.NormalizeEmail(text)
		require.ErrorIs(t, err, core.ErrEmail, "%q", text)
	}
}

// TestLongestAddresses checks the limits of RFC 5321 and RFC 1123: each of these addresses is the
// longest of its kind, and one more character is too many.
func TestLongestAddresses(t *testing.T) {
	label := strings.Repeat("b", 62) + "."
	for _, address := range []string{
		strings.Repeat("a", 64) + "@mercedes.com",
		strings.Repeat("a", 60) + "@" + strings.Repeat(label, 3) + "bbbb",
	} {
		_, err := core.NormalizeEmail(address)
		require.NoError(t, err, address)
		_, err = core.NormalizeEmail("a" + address)
		require.ErrorIs(t, err, core.ErrEmail, address)
	}
	for _, host := range []string{strings.Repeat("b", 63), strings.Repeat(label, 4) + "b"} {
		require.True(t, core.ValidHost(host), host)
		require.False(t, core.ValidHost(host+"b"), host)
	}
}

func TestValidatePassword(t *testing.T) {
	require.NoError(t, core.ValidatePassword("correct horse", "a@b"))
	require.ErrorIs(t, core.ValidatePassword("äöüäöüäöüäö", "a@b"), core.ErrPassword, "its length counts characters")
	require.ErrorIs(t, core.ValidatePassword(" long.enough@example.com ", "long.enough@example.com"), core.ErrPassword)
	require.NoError(t, core.ValidatePassword("äöüäöüäöüäöü", "a@b"))
	require.NoError(t, core.ValidatePassword(strings.Repeat("a", core.MaxPasswordBytes), "a@b"))
	for _, bad := range []string{"", "short", "elevenchars", "long.enough@example.com", "LONG.enough@example.com", string(make([]byte, 257)), "twelve chars\xff"} {
		require.ErrorIs(t, core.ValidatePassword(bad, "long.enough@example.com"), core.ErrPassword, "%q", bad)
	}
}
