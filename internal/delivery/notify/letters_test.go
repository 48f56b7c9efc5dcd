package notify

import (
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

var expires = time.Date(2026, 11, 30, 10, 0, 0, 0, time.FixedZone("", 3600))

const tenantURL = "https://mercedes.cloudlicenses.com"

var languages = []core.Language{core.English, core.German}

// letterer is implemented by every kind of mail.
type letterer interface {
	Letter(core.Language) (Letter, error)
}

var letters = map[string]letterer{
	"welcome":           TenantWelcome{TenantURL: tenantURL, Company: "Mercedes-Benz AG", Token: "t0k-en_A", Expires: expires},
	"welcome-vendor":    TenantWelcome{TenantURL: "https://vendors.cloudlicenses.com", VendorID: "vector-de", Company: "Vector Informatik GmbH", Token: "t0k", Expires: expires},
	"invitation-vendor": UserInvitation{TenantURL: "https://vendors.cloudlicenses.com", VendorID: "a&b", Token: "t0k", Expires: expires},
	"reset-vendor":      PasswordReset{TenantURL: "https://vendors.cloudlicenses.com", VendorID: "vector-de", Token: "t0k", Expires: expires},
	"welcome-dev":       TenantWelcome{TenantURL: "http://mercedes.localhost:8080", Token: "a+b/c=&d", Expires: expires},
	"invitation":        UserInvitation{TenantURL: tenantURL, Name: "Alice", InvitedBy: "License Administrator", Role: "viewer", Token: "t0k", Expires: expires},
	"invitation-min":    UserInvitation{TenantURL: tenantURL, Token: "t0k", Expires: expires},
	"reset":             PasswordReset{TenantURL: tenantURL, Token: "t0k", Expires: expires},
	"provisioned": LicenseProvisioned{TenantURL: tenantURL, Vendor: "Vector Informatik GmbH", Count: 1, Licenses: []ProvisionedLicense{
		{ID: "lic-vector-mercedes-2025-0001", Product: "DaVinci Configurator SE", Seats: 20, Commit: 5, MaxOverage: 15, CommitFee: "EUR 5000.00", UseFee: "EUR 500.00"},
	}},
	"provisioned-many": LicenseProvisioned{TenantURL: tenantURL, Count: 1000, Licenses: []ProvisionedLicense{
		{ID: "lic-vector-mercedes-2025-0001"}, {ID: "lic-vector-mercedes-2025-0002", Product: "CANoe"},
	}},
	"provisioned-one-of-many": LicenseProvisioned{TenantURL: tenantURL, Count: 3, Licenses: []ProvisionedLicense{{ID: "lic-vector-mercedes-2025-0001", Product: "CANoe"}}},
	"provisioned-words": LicenseProvisioned{TenantURL: tenantURL, Vendor: "Vector Informatik GmbH", Count: 1,
		Message:  "Your DaVinci Configurator SE licenses are ready!\n\nSee you at https://vector.com/support <today>, where somebody will answer whatever you would like to ask of us.",
		Licenses: []ProvisionedLicense{{ID: "lic-vector-mercedes-2025-0001"}}},
	"overage-50":  OverageWarning{TenantURL: tenantURL, Percent: 50, License: "lic-vector-mercedes-2025-0001", Product: "DaVinci Configurator SE", Meter: OverageSeats, Used: "8", Limit: "15"},
	"overage-80":  OverageWarning{TenantURL: tenantURL, Percent: 80, License: "lic-vector-mercedes-2025-0001", Product: "DaVinci Configurator SE", Meter: MonthlyAmount, Used: "EUR 8000.00", Limit: "EUR 10000.00"},
	"overage-100": OverageWarning{TenantURL: tenantURL, Percent: 100, License: "lic-vector-mercedes-2025-0001", Product: "DaVinci Configurator SE", Meter: MonthlyUses, Used: "44", Limit: "44"},
	"alert-key": Alert{
		TenantURL: tenantURL, ID: "alert-7", Rule: core.AlertNewSource, KeyID: "key-1", AppName: "CI", ProductID: "cad", Product: "CAD", User: "alice",
		Hostname: "thief", Address: "203.0.113.9", New: []string{"ip_address", "hostname"}, At: expires,
	},
	"alert-license": Alert{TenantURL: tenantURL, ID: "alert-8", Rule: core.AlertLicenseEnds, Product: "CAD", LicenseID: "lic-1", Count: 3, Value: 7, At: expires},
	"alert-seat": Alert{
		TenantURL: tenantURL, Rule: core.AlertSeatWanted, Product: "CAD", LicenseID: "lic-1", User: "alice", Asker: "bob", Fingerprint: "sha256:abc", LeaseID: "lease-1", At: expires,
	},
	"alert-vendor":        Alert{TenantURL: tenantURL, Rule: core.AlertVendorWaits, Asker: "Vector", At: expires},
	"provisioned-unnamed": LicenseProvisioned{TenantURL: tenantURL, Count: 1},
	"invitation-billing":  UserInvitation{TenantURL: tenantURL, Role: "billing", Token: "t0k", Expires: expires},
	"budget-spent": BudgetWarning{TenantURL: tenantURL, Count: 1, Budgets: []ReachedBudget{
		{Axis: core.CostByProject, Name: "ADAS", Percent: 100, Spent: "EUR 1234567.00", Amount: "EUR 500.00"},
	}},
	"seats-changed": Seats{
		TenantURL: tenantURL, Status: "closed", Party: "Vector", LicenseID: "lic-1", Product: "CANoe", BeforeQty: 5, CommitQty: 2, GrantedQty: 3,
		AskedBy: "ann@mercedes.com", Currency: "EUR", CommitFee: "300.00",
	},
	"sign-up": SignUpInvitation{BaseURL: "https://cloudlicenses.com", Tenant: "hella", Company: "HELLA & Co", Name: "Ann", Vendor: "Vector", Count: 2},
	"seats-request": Seats{
		TenantURL: "https://vendors.cloudlicenses.com", Status: "open", Party: "Mercedes-Benz AG", LicenseID: "lic-1", Product: "CANoe", BeforeQty: 5, CommitQty: 13,
		AskedBy: "ann@mercedes.com", Message: "Two <b>new</b>\nteams",
	},
	"seats-granted": Seats{
		TenantURL: tenantURL, Status: "granted", Party: "Vector", LicenseID: "lic-1", Product: "CANoe", BeforeQty: 5, CommitQty: 13, GrantedQty: 12,
		AskedBy: "ann@mercedes.com", Currency: "EUR", CommitFee: "12000.00", From: "2027-01-01",
	},
	"seats-declined": Seats{
		TenantURL: tenantURL, Status: "declined", Party: "Vector", LicenseID: "lic-1", Product: "CANoe", BeforeQty: 5, CommitQty: 2,
		AskedBy: "ann@mercedes.com", Message: "At the renewal.",
	},
	"seats-free": Seats{TenantURL: tenantURL, LicenseID: "lic-1", Product: "CANoe", Overage: true},
	"budget": BudgetWarning{TenantURL: tenantURL, Count: 1, Budgets: []ReachedBudget{
		{Axis: core.CostByDepartment, Name: "ADAS", Percent: 80, Spent: "EUR 4200.00", Amount: "EUR 5000.00"},
	}},
	"budgets": BudgetWarning{TenantURL: tenantURL, Count: 3, Budgets: []ReachedBudget{
		{Axis: core.CostByKey, Name: "Nightly build", Percent: 100, Spent: "JPY 1200", Amount: "JPY 1000"},
	}},
	"budgets-listed": BudgetWarning{TenantURL: tenantURL, Count: 2, Budgets: []ReachedBudget{
		{Axis: core.CostByPerson, Name: "ann", Spent: "EUR 4.00", Amount: "EUR 5.00"}, {Axis: core.CostByPerson, Name: "bob", Spent: "EUR 7.00", Amount: "EUR 6.00"},
	}},
	"raise": PriceRaise{
		TenantURL: tenantURL, Vendor: "Vector Informatik GmbH", License: "lic-vector-mercedes-2025-001", Product: "CANoe", From: "2026-01-01",
		CommitFee: "EUR 5000.00", CommitFeeBefore: "EUR 5000.00", UseFee: "EUR 600.00", UseFeeBefore: "EUR 500.00",
	},
	"asking":                    VendorAsks{TenantURL: tenantURL, Vendor: "Vector Informatik GmbH", Domain: "vector.com"},
	"vendor":                    VendorLinked{TenantURL: tenantURL, Vendor: "Vector Informatik GmbH", VendorID: "vector-de"},
	"account-locked":            AccountNotice{TenantURL: tenantURL, Event: "login_locked", Address: "192.0.2.7", At: expires},
	"account-password":          AccountNotice{TenantURL: tenantURL, Event: "password_changed", At: expires},
	"account-password-passkeys": AccountNotice{TenantURL: tenantURL, Event: "password_changed", At: expires, Passkeys: []string{"Phone", "<b>Stick</b>"}},
	"account-passkey":           AccountNotice{TenantURL: tenantURL, Event: "passkey_added", Address: "192.0.2.7", At: expires, Passkeys: []string{"Phone"}},
	"account-no-passkey":        AccountNotice{TenantURL: tenantURL, Event: "passkey_removed", Address: "192.0.2.7", At: expires, Passkeys: []string{"Phone"}},
	"account-copied-passkey":    AccountNotice{TenantURL: tenantURL, Event: "passkey_copied", Address: "192.0.2.7", At: expires, Passkeys: []string{"Stick"}},
	"account-factor":            AccountNotice{TenantURL: tenantURL, Event: "second_factor_added", Address: "192.0.2.7", At: expires},
	"account-no-factor":         AccountNotice{TenantURL: "https://vendors.cloudlicenses.com", Event: "second_factor_removed", Address: "192.0.2.7", At: expires},
}

// TestLetters compares the plain part of every mail, and the HTML part of one, with the
// expected text.
func TestLetters(t *testing.T) { compareLetters(t, "testdata/letters", core.English) }

func TestGermanLetters(t *testing.T) { compareLetters(t, "testdata/letters_de", core.German) }

func compareLetters(t *testing.T, file string, lang core.Language) {
	t.Helper()
	seen := map[string]bool{}
	datadriven.RunTest(t, file, func(t *testing.T, d *datadriven.TestData) string {
		name := d.CmdArgs[0].Key
		seen[name] = true
		require.Contains(t, letters, name)
		l, err := letters[name].Letter(lang)
		require.NoError(t, err)
		if d.Cmd == "html" {
			return l.HTML
		}
		return "Subject: " + l.Subject + "\n\n" + l.Text
	})
	require.Len(t, seen, len(letters))
}

// TestLettersAreMessages checks that every rendered letter can be sent.
func TestLettersAreMessages(t *testing.T) {
	for name, of := range letters {
		for _, lang := range languages {
			l, err := of.Letter(lang)
			require.NoError(t, err, name)
			m := testMessage()
			m.Subject, m.Text, m.HTML = l.Subject, l.Text, l.HTML
			require.NoError(t, m.check(), name)
			require.NotContains(t, l.Text+l.HTML, "<no value>")
			require.NotContains(t, l.Text+l.HTML, "ZgotmplZ", "html/template has refused something")
			require.Contains(t, l.HTML, `<html lang="`+string(lang)+`">`)
		}
	}
}

// TestLettersLeadToPages checks that every link in a mail leads to an existing page of
// the portal, and to an existing section of that page.
func TestLettersLeadToPages(t *testing.T) {
	const source = "../../../portal/web/src/"
	open := readSource(t, source+"app/open-pages.ts")
	pages := map[bool]string{
		false: open + readSource(t, source+"sites/tenant.ts"),
		true:  open + readSource(t, source+"sites/vendors.ts"),
	}
	settings := readSource(t, source+"pages/tenant/Settings.tsx")
	for name, of := range letters {
		l, err := of.Letter(core.English)
		require.NoError(t, err, name)
		link, err := url.Parse(regexp.MustCompile(`(?m)^https?://\S+$`).FindString(l.Text))
		require.NoError(t, err, name)
		ofVendors := strings.HasPrefix(link.Host, "vendors.")
		path := regexp.MustCompile(`/lic-[^/]+$`).ReplaceAllString(strings.TrimPrefix(link.Path, "/"), "/:id")
		site := pages[ofVendors]
		if link.Host == "cloudlicenses.com" {
			site = readSource(t, source+"sites/apex.ts")
		}
		require.Contains(t, site, "{ path: '"+path+"'", name)
		if tab := link.Query().Get("tab"); path == "costs" {
			require.Contains(t, readSource(t, source+"pages/tenant/Costs.tsx"), tab, name)
		} else if tab != "" {
			require.Contains(t, settings, "  "+tab+": lazy(", name)
		}
	}
}

func readSource(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

// TestLettersOfHostileNames checks that text chosen by people remains text, on its own
// line.
func TestLettersOfHostileNames(t *testing.T) {
	evil := "<script>alert(1)</script>\r\nBcc: x@y.com\n\n{{.Token}} \"'" + strings.Repeat("x", 500)
	for _, of := range []letterer{
		TenantWelcome{TenantURL: tenantURL, Company: evil, Token: evil, Expires: expires},
		UserInvitation{TenantURL: tenantURL, Name: evil, InvitedBy: evil, Role: evil, Token: "t", Expires: expires},
		LicenseProvisioned{TenantURL: tenantURL, Vendor: evil, Message: evil, Licenses: []ProvisionedLicense{{ID: core.LicenseID(evil), Product: evil}}},
		OverageWarning{TenantURL: tenantURL, Percent: 80, License: core.LicenseID(evil), Product: evil, Meter: OverageSeats, Used: evil, Limit: evil},
		VendorLinked{TenantURL: tenantURL, Vendor: evil, VendorID: core.VendorID(evil)},
		AccountNotice{TenantURL: tenantURL, Event: "login_locked", Address: evil},
		VendorAsks{TenantURL: tenantURL, Vendor: evil, Domain: "evil.example"},
		BudgetWarning{TenantURL: tenantURL, Count: 1, Budgets: []ReachedBudget{{Name: evil, Spent: evil}}},
		PriceRaise{TenantURL: tenantURL, Vendor: evil, License: core.LicenseID(evil), Product: evil, From: evil, CommitFee: evil, UseFee: evil},
	} {
		for _, lang := range languages {
			l, err := of.Letter(lang)
			require.NoError(t, err)
			require.NotContains(t, l.HTML, "<script")
			require.NotContains(t, l.Text, "\nBcc")
			m := testMessage()
			m.Subject, m.Text, m.HTML = l.Subject, l.Text, l.HTML
			require.NoError(t, m.check())
		}
	}
}

// TestVariantsOfLetters checks what the letters above have no case of.
func TestVariantsOfLetters(t *testing.T) {
	for _, c := range []struct {
		of              letterer
		english, german string
	}{
		{VendorLinked{TenantURL: tenantURL + "/", Vendor: "V", VendorID: "v", Domain: "v.example"}, "V (v.example) has", "V (v.example) hat"},
		{SignUpInvitation{BaseURL: tenantURL, Vendor: "V", Count: 1}, "V has a license ready", "V hält eine Lizenz für"},
		{Seats{TenantURL: tenantURL, Status: "open", BeforeQty: 5, CommitQty: 4}, "asks for fewer seats", "bittet um weniger Plätze"},
		{Seats{TenantURL: tenantURL, Status: "open", AskedBy: "Ann"}, "Ann sent the request.", "Die Anfrage stammt von Ann."},
		{Seats{TenantURL: tenantURL}, "soon.\n\nShow the seats", "bald.\n\nPlätze anzeigen"},
		{UserInvitation{TenantURL: tenantURL, Token: "t", Role: "owner"}, "as owner.", "„Inhaber“"},
		{UserInvitation{TenantURL: tenantURL, Token: "t", Role: "admin"}, "as admin.", "„Administrator“"},
		{AccountNotice{TenantURL: tenantURL, Event: "password_changed", Address: "192.0.2.7"}, "from the address 192.0.2.7.", "von der Adresse 192.0.2.7 aus"},
		{LicenseProvisioned{TenantURL: tenantURL, Licenses: make([]ProvisionedLicense, 2)}, "2 new licenses are", "2 neue Lizenzen"},
		{LicenseProvisioned{TenantURL: tenantURL, Licenses: []ProvisionedLicense{{Seats: 1}}, Message: "Hi"}, "The vendor writes: Hi", "Der Hersteller schreibt: Hi\n\n- : 1 Platz,"},
		{LicenseProvisioned{TenantURL: tenantURL, Message: "a\xff" + strings.Repeat("x", 1999)}, "a\ufffd" + strings.Repeat("x", 1997) + "…\n", "x…\n"},
		{VendorAsks{TenantURL: "https://" + strings.Repeat("x", 100), Vendor: strings.Repeat("v", 100)}, " to " + strings.Repeat("x", 70) + "…\n", "x…\n"},
		{PriceRaise{TenantURL: tenantURL, From: "soon", CommitFee: "EUR -123456.00", UseFee: "free"}, "EUR -123456.00", "-123.456,00 EUR statt \n- Je Mehrnutzung: free"},
	} {
		for i, want := range []string{c.english, c.german} {
			l, err := c.of.Letter(languages[i])
			require.NoError(t, err)
			require.Contains(t, l.Subject+"\n"+l.Text, want)
		}
	}
}

func TestLettersNeedWhatTheySay(t *testing.T) {
	for _, base := range []string{"", "mercedes.cloudlicenses.com", "javascript:alert(1)", "ftp://x", "https://", "https://u:p@x", "https://x/path", "https://x?q", "https://x#f"} {
		_, err := VendorLinked{TenantURL: base, Vendor: "V", VendorID: "v"}.Letter(core.English)
		require.Error(t, err, base)
	}
	for _, of := range []letterer{
		TenantWelcome{TenantURL: tenantURL}, UserInvitation{TenantURL: tenantURL}, PasswordReset{TenantURL: tenantURL},
		Digest{}, Weekly{}, BudgetWarning{TenantURL: tenantURL}, Alert{TenantURL: tenantURL + "/path"},
		AccountNotice{TenantURL: tenantURL, Event: "renamed"}, OverageWarning{TenantURL: tenantURL, Percent: 80}, OverageWarning{TenantURL: tenantURL, Percent: 60, Meter: OverageSeats},
	} {
		_, err := of.Letter(core.English)
		require.Error(t, err)
	}
}
