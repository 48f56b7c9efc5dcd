package core_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const (
	lower  = "abcdefghijklmnopqrstuvwxyz"
	upper  = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	digits = "0123456789"
	signs  = "!\"#$%&'()*+,-.:;<=>?@[\\]^_`{|}~" // printable ASCII, without "/"
)

// TestCharacters checks which ASCII characters each kind of text may have at its beginning, within
// it and at its end, and how long it may be.
func TestCharacters(t *testing.T) {
	email := func(s string) error {
		_, err := core.NormalizeEmail(s)
		return err
	}
	host := func(s string) error {
		if core.ValidHost(s) {
			return nil
		}
		return core.ErrEmail
	}
	url := func(s string) error { return core.ValidateURL(s, false) }
	const atom = lower + upper + digits + "!#$%&'*+-/=?^_`{|}~"
	for name, c := range map[string]struct {
		validate            func(string) error
		before, after       string // what surrounds the text
		first, within, last string
		longest             int // of the text; 0: not looked at
	}{
		"tenant":         {func(s string) error { return core.TenantID(s).Validate() }, "", "", lower, lower + digits + "-", lower + digits, 50},
		"id":             {core.ValidateID, "", "", lower + upper + digits, lower + upper + digits + "._:-", lower + upper + digits + "._:-", 100},
		"foreign id":     {core.ValidateForeignID, "", "", lower + upper + digits + signs + "/", lower + upper + digits + signs + "/ ", lower + upper + digits + signs + "/", 100},
		"CRM account":    {core.ValidateCRMAccount, "", "", lower + upper + digits + signs, lower + upper + digits + signs + " ", lower + upper + digits + signs, 100},
		"license prefix": {core.ValidateLicensePrefix, "", "", lower + digits, lower + digits, lower + digits, 30},
		"color":          {core.ValidateColor, "#aa", "a", digits + "abcdefABCDEF", digits + "abcdefABCDEF", digits + "abcdefABCDEF", 3},
		"bearer token":   {core.ValidateBearerToken, "", "", lower + upper + digits + "-._~+/=", lower + upper + digits + "-._~+/=", lower + upper + digits + "-._~+/=", 4096},
		"host label":     {host, "", ".example", lower + upper + digits, lower + upper + digits + "-.", lower + upper + digits, 63},
		"mailbox":        {email, "", "@example.com", atom + " \t\n\v\f\r", atom + ".", atom, 64}, // white space around an address is cut off
		"path of a URL":  {url, "https://a.example/a", "", "", lower + upper + digits + "!\"$&'()*+,-./:;<=>?@[\\]^_`{|}~", "", 2048 - len("https://a.example/a")},
	} {
		t.Run(name, func(t *testing.T) {
			for _, at := range []struct{ before, allowed, after string }{{"", c.first, "aa"}, {"a", c.within, "a"}, {"aa", c.last, ""}} {
				if at.allowed == "" {
					continue
				}
				for r := range rune(128) {
					err := c.validate(c.before + at.before + string(r) + at.after + c.after)
					require.Equal(t, strings.ContainsRune(at.allowed, r), err == nil, "%q between %q and %q", r, at.before, at.after)
				}
			}
			require.Equal(t, name == "foreign id" || name == "CRM account", c.validate(c.before+"aéa"+c.after) == nil, "letters beyond ASCII")
			require.Error(t, c.validate(c.before+"a\xffa"+c.after), "no UTF-8")
			require.NoError(t, c.validate(c.before+strings.Repeat("a", c.longest)+c.after))
			require.Error(t, c.validate(c.before+strings.Repeat("a", c.longest+1)+c.after))
		})
	}
}

// TestPersonNames checks the names of persons, whose length counts characters.
func TestPersonNames(t *testing.T) {
	for _, name := range []string{"A", "Søren Kierkegaard", "李", strings.Repeat("ß", core.MaxPersonNameLength)} {
		require.NoError(t, core.ValidatePersonName(name), "%q", name)
	}
	for _, name := range []string{"", " ", "\u00a0", "a\nb", "a\x7f", "a\u0085", "a\xff", strings.Repeat("ß", core.MaxPersonNameLength+1)} {
		require.ErrorIs(t, core.ValidatePersonName(name), core.ErrPersonName, "%q", name)
	}
}

// TestInvisibleCharacters checks which characters beyond ASCII's own no name may have: those that control,
// break a line or change the direction of text.
func TestInvisibleCharacters(t *testing.T) {
	var refused []rune
	for r := rune(0xa0); r <= 0xffff; r++ {
		if core.NotOfName(r) {
			refused = append(refused, r)
		}
	}
	require.Equal(t, []rune{0x61c, 0x200e, 0x200f, 0x2028, 0x2029, 0x202a, 0x202b, 0x202c, 0x202d, 0x202e, 0x2066, 0x2067, 0x2068, 0x2069}, refused)
}

// TestPlanTerms checks what each plan allows and costs.
func TestPlanTerms(t *testing.T) {
	for plan, want := range map[core.Plan]struct{ vendors, seats, fee int64 }{
		core.PlanFree: {1, 10, 0}, core.PlanStartup: {3, 100, 49_00}, core.PlanProfessional: {10, 1000, 199_00},
	} {
		terms, known := plan.Terms()
		require.True(t, known)
		require.Equal(t, want.fee, terms.FeeMinor, plan)
		require.False(t, terms.Custom)
		require.True(t, terms.Allow(want.vendors, want.seats), plan)
		require.False(t, terms.Allow(want.vendors+1, want.seats), plan)
		require.False(t, terms.Allow(want.vendors, want.seats+1), plan)
	}
	terms, _ := core.PlanEnterprise.Terms()
	require.True(t, terms.Custom)
	require.True(t, terms.Allow(1e9, 1e9))
	for _, p := range core.Plans() {
		require.NotEmpty(t, p.Support, p.Plan)
		require.Equal(t, map[core.Plan]int64{core.PlanFree: 90, core.PlanStartup: 365, core.PlanProfessional: 1095}[p.Plan], p.AuditDays, p.Plan)
	}
}

// TestStates checks that only a state's, cycle's or purpose's own name is valid.
func TestStates(t *testing.T) {
	for _, s := range []core.LicenseStatus{"generated", "waiting_for_tenant", "provisioned", "suspended", "revoked", "expired"} {
		require.True(t, s.Valid(), s)
	}
	for _, c := range []core.BillingCycle{"monthly", "quarterly", "yearly"} {
		require.True(t, c.Valid(), c)
	}
	for _, s := range []core.DeliveryState{"pending", "delivered", "failed"} {
		require.True(t, s.Valid(), s)
	}
	for _, p := range []core.TokenPurpose{"welcome", "invite", "reset"} {
		require.True(t, p.Valid(), p)
	}
	for _, k := range core.EventKinds {
		require.True(t, k.Valid(), k)
	}
	for _, s := range []core.AlertStatus{"open", "acknowledged", "resolved"} {
		require.True(t, s.Valid(), s)
	}
	for _, s := range []core.FingerprintStatus{"allowed", "blocked", "waiting"} {
		require.True(t, s.Valid(), s)
	}
	for _, m := range []core.FingerprintMode{"learn", "alert", "enforce"} {
		require.True(t, m.Valid(), m)
	}
	for _, f := range []core.EndpointFormat{"", "slack", "pagerduty"} {
		require.True(t, f.Valid(), f)
	}
	for _, l := range []core.Language{"en", "de"} {
		require.True(t, l.Valid(), l)
	}
	require.False(t, core.EndpointFormat("teams").Valid())
	for _, no := range []string{"", "active", "daily", "Revoked"} {
		require.False(t, core.AlertStatus(no).Valid() || core.FingerprintStatus(no).Valid() || core.FingerprintMode(no).Valid() || core.Language(no).Valid(), no)
		require.False(t, core.LicenseStatus(no).Valid() || core.BillingCycle(no).Valid() || core.DeliveryState(no).Valid() ||
			core.TokenPurpose(no).Valid() || core.EventKind(no).Valid() || core.Plan(no).Valid(), no)
	}
}
