package cloudlicenses_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	cl "github.com/cloudlicenses/cloudlicenses"
)

// TestRoleTable checks every combination of action and role against its own table, so that a
// new action or role fails until someone has decided on it.
func TestRoleTable(t *testing.T) {
	const o, a, b, v = cl.RoleOwner, cl.RoleAdmin, cl.RoleBilling, cl.RoleViewer
	may := map[cl.Action][]cl.Role{
		cl.ActOwnAccount: {o, a, b, v}, cl.ActViewLicenses: {o, a, b, v}, cl.ActViewLeases: {o, a, b, v},
		cl.ActReleaseLease: {o, a}, cl.ActViewUsers: {o, a}, cl.ActManageUsers: {o, a}, cl.ActManageOwners: {o},
		cl.ActViewKeys: {o, a}, cl.ActManageKeys: {o, a}, cl.ActViewCosts: {o, a, b}, cl.ActViewAudit: {o, a},
		cl.ActViewAlerts: {o, a, b, v}, cl.ActManageAlerts: {o, a}, cl.ActViewFingerprints: {o, a},
		cl.ActManageFingerprints: {o, a}, cl.ActViewSettings: {o, a}, cl.ActManageSettings: {o, a}, cl.ActViewEvents: {o, a, b, v},
		cl.ActManageLicenses: {o, a}, cl.ActManageBilling: {o, a, b},
		cl.ActDeleteTenant: {o},
	}
	require.Len(t, may, len(cl.Actions))
	require.Equal(t, []cl.Role{o, a, b, v}, cl.Roles)
	named := map[string]bool{}
	for i, action := range cl.Actions {
		require.Equal(t, cl.Action(i+1), action, "Actions lists every action, in order")
		require.Contains(t, may, action)
		require.False(t, named[action.String()] || action.String() == "unknown", "action %d has a name of its own", uint8(action))
		named[action.String()] = true
		for _, role := range cl.Roles {
			want := false
			for _, r := range may[action] {
				want = want || r == role
			}
			require.Equal(t, want, role.May(action), "%s, action %d", role, action)
		}
		for _, nobody := range []cl.Role{"", "Owner", "root"} {
			require.False(t, nobody.May(action), "%q, action %d", nobody, action)
			require.False(t, nobody.Valid())
		}
	}
	for _, action := range cl.Actions {
		person := slices.Contains([]cl.Action{cl.ActOwnAccount, cl.ActViewUsers, cl.ActManageUsers, cl.ActManageOwners}, action)
		require.Equal(t, !person && cl.RoleAdmin.May(action), cl.VendorKeyMay(action), "a vendor's key, action %d", action)
	}
	for _, unknown := range []cl.Action{0, cl.Action(len(cl.Actions) + 1), 255} {
		require.False(t, cl.RoleOwner.May(unknown))
		require.False(t, cl.VendorKeyMay(unknown))
		require.Equal(t, "unknown", unknown.String())
	}
}

// TestActionNames: clients know the permissions by these names.
func TestActionNames(t *testing.T) {
	for action, name := range map[cl.Action]string{
		cl.ActOwnAccount: "own_account", cl.ActViewLicenses: "view_licenses", cl.ActViewLeases: "view_leases", cl.ActReleaseLease: "release_lease",
		cl.ActViewUsers: "view_users", cl.ActManageUsers: "manage_users", cl.ActManageOwners: "manage_owners", cl.ActViewKeys: "view_keys",
		cl.ActManageKeys: "manage_keys", cl.ActViewCosts: "view_costs", cl.ActViewAudit: "view_audit", cl.ActViewAlerts: "view_alerts",
		cl.ActManageAlerts: "manage_alerts", cl.ActViewFingerprints: "view_fingerprints", cl.ActManageFingerprints: "manage_fingerprints",
		cl.ActViewSettings: "view_settings", cl.ActManageSettings: "manage_settings", cl.ActViewEvents: "view_events",
		cl.ActManageLicenses: "manage_licenses", cl.ActManageBilling: "manage_billing", cl.ActDeleteTenant: "delete_tenant",
	} {
		require.Equal(t, name, action.String())
	}
}

func TestNormalizeEmail(t *testing.T) {
	for text, want := range map[string]string{"Admin@Mercedes.COM": "admin@mercedes.com", " a@b ": "a@b", "a+b.c@x-y.org": "a+b.c@x-y.org", "a@xn--bcher-kva.de": "a@xn--bcher-kva.de"} {
		got, err := cl.NormalizeEmail(text)
		require.NoError(t, err, text)
		require.Equal(t, want, got)
	}
	for _, text := range []string{"", "a", "@", "a@", "@b", "a@b@c", "a b@c", "a@b\r\nBcc: x@y", "<a@b>", "a,b@c", "a@.b", "a@b.", "a\xff@b",
		"jörg@mercedes.com", "a@münchen.de", "a\u212a@b", "a..b@mercedes.com", ".a@b", "a.@b", "a@[127.0.0.1]", "a@127.0.0.1", "a@-x.com", "a@x_y.com",
		strings.Repeat("a", 65) + "@mercedes.com", strings.Repeat("a", 60) + "@" + strings.Repeat("b.", 100) + "com", string(make([]byte, 300)) + "@b"} {
		_, err := cl.NormalizeEmail(text)
		require.ErrorIs(t, err, cl.ErrEmail, "%q", text)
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
		_, err := cl.NormalizeEmail(address)
		require.NoError(t, err, address)
		_, err = cl.NormalizeEmail("a" + address)
		require.ErrorIs(t, err, cl.ErrEmail, address)
	}
	for _, host := range []string{strings.Repeat("b", 63), strings.Repeat(label, 4) + "b"} {
		require.True(t, cl.ValidHost(host), host)
		require.False(t, cl.ValidHost(host+"b"), host)
	}
}

func TestValidatePassword(t *testing.T) {
	require.NoError(t, cl.ValidatePassword("correct horse", "a@b"))
	require.ErrorIs(t, cl.ValidatePassword("äöüäöüäöüäö", "a@b"), cl.ErrPassword, "its length counts characters")
	require.ErrorIs(t, cl.ValidatePassword(" long.enough@example.com ", "long.enough@example.com"), cl.ErrPassword)
	require.NoError(t, cl.ValidatePassword("äöüäöüäöüäöü", "a@b"))
	require.NoError(t, cl.ValidatePassword(strings.Repeat("a", cl.MaxPasswordBytes), "a@b"))
	for _, bad := range []string{"", "short", "elevenchars", "long.enough@example.com", "LONG.enough@example.com", string(make([]byte, 257)), "twelve chars\xff"} {
		require.ErrorIs(t, cl.ValidatePassword(bad, "long.enough@example.com"), cl.ErrPassword, "%q", bad)
	}
}
