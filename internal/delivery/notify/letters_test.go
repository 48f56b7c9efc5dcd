package notify

import (
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

var expires = mails.Time(time.Date(2026, 11, 30, 9, 0, 0, 0, time.UTC).UnixMilli())

const tenantURL = "https://mercedes.cloudlicenses.com"

var languages = []core.Language{core.English, core.German}

var letters = map[string]letterer{
	"welcome":           tenantWelcome{TenantURL: tenantURL, Company: "Mercedes-Benz AG", Token: "t0k-en_A", ExpiresAt: expires},
	"welcome-vendor":    tenantWelcome{TenantURL: "https://vendors.cloudlicenses.com", VendorID: "vector-de", Company: "Vector Informatik GmbH", Token: "t0k", ExpiresAt: expires},
	"invitation-vendor": userInvitation{TenantURL: "https://vendors.cloudlicenses.com", VendorID: "a&b", Token: "t0k", ExpiresAt: expires},
	"reset-vendor":      passwordReset{TenantURL: "https://vendors.cloudlicenses.com", VendorID: "vector-de", Token: "t0k", ExpiresAt: expires},
	"welcome-dev":       tenantWelcome{TenantURL: "http://mercedes.localhost:8080", Token: "a+b/c=&d", ExpiresAt: expires},
	"invitation":        userInvitation{TenantURL: tenantURL, Name: "Alice", InvitedBy: "License Administrator", Role: "viewer", Token: "t0k", ExpiresAt: expires},
	"invitation-min":    userInvitation{TenantURL: tenantURL, Token: "t0k", ExpiresAt: expires},
	"reset":             passwordReset{TenantURL: tenantURL, Token: "t0k", ExpiresAt: expires},
	"provisioned": provisioned{TenantURL: tenantURL, VendorName: "Vector Informatik GmbH", Count: 1, Licenses: []mails.ProvisionedLicense{
		{ID: "lic-vector-mercedes-2025-0001", Product: "DaVinci Configurator SE", Seats: 20, CommitQty: 5, MaxOverage: 15, Currency: "EUR", CommitFee: "5000.00", UseFee: "500.00"},
	}},
	"provisioned-many": provisioned{TenantURL: tenantURL, Count: 1000, Licenses: []mails.ProvisionedLicense{
		{ID: "lic-vector-mercedes-2025-0001"}, {ID: "lic-vector-mercedes-2025-0002", Product: "CANoe"},
	}},
	"provisioned-one-of-many": provisioned{TenantURL: tenantURL, Count: 3, Licenses: []mails.ProvisionedLicense{{ID: "lic-vector-mercedes-2025-0001", Product: "CANoe"}}},
	"provisioned-words": provisioned{TenantURL: tenantURL, VendorName: "Vector Informatik GmbH", Count: 1,
		Message:  "Your DaVinci Configurator SE licenses are ready!\n\nSee you at https://vector.com/support <today>, where somebody will answer whatever you would like to ask of us.",
		Licenses: []mails.ProvisionedLicense{{ID: "lic-vector-mercedes-2025-0001"}}},
	"overage-50":  overageWarning{TenantURL: tenantURL, Warning: mails.Warning{Percent: 50, LicenseID: "lic-vector-mercedes-2025-0001", Product: "DaVinci Configurator SE", Meter: mails.MeterSeats, Used: "8", Limit: "15"}},
	"overage-80":  overageWarning{TenantURL: tenantURL, Warning: mails.Warning{Percent: 80, LicenseID: "lic-vector-mercedes-2025-0001", Product: "DaVinci Configurator SE", Meter: mails.MeterCost, Currency: "EUR", Used: "8000.00", Limit: "10000.00"}},
	"overage-100": overageWarning{TenantURL: tenantURL, Warning: mails.Warning{Percent: 100, LicenseID: "lic-vector-mercedes-2025-0001", Product: "DaVinci Configurator SE", Meter: mails.MeterUses, Used: "44", Limit: "44"}},
	"alert-key": alertMail{Alert: Alert{
		TenantURL: tenantURL, ID: "alert-7", Rule: core.AlertNewSource, KeyID: "key-1", AppName: "CI", ProductID: "cad", Product: "CAD", User: "alice",
		Hostname: "thief", Address: "203.0.113.9", New: []string{"ip_address", "hostname"}, At: expires,
	}},
	"alert-license": alertMail{Alert: Alert{TenantURL: tenantURL, ID: "alert-8", Rule: core.AlertLicenseEnds, Product: "CAD", LicenseID: "lic-1", Count: 3, Value: 7, At: expires}},
	"alert-seat": alertMail{Alert: Alert{
		TenantURL: tenantURL, Rule: core.AlertSeatWanted, Product: "CAD", LicenseID: "lic-1", User: "alice", Asker: "bob", Fingerprint: "sha256:abc", LeaseID: "lease-1", At: expires,
	}},
	"alert-vendor":        alertMail{Alert: Alert{TenantURL: tenantURL, Rule: core.AlertVendorWaits, Asker: "Vector", At: expires}},
	"provisioned-unnamed": provisioned{TenantURL: tenantURL, Count: 1},
	"invitation-billing":  userInvitation{TenantURL: tenantURL, Role: "billing", Token: "t0k", ExpiresAt: expires},
	"budget-spent": budgetWarning{TenantURL: tenantURL, Count: 1, Budgets: []mails.ReachedBudget{
		{Axis: core.CostByProject, Name: "ADAS", Percent: 100, Currency: "EUR", Spent: "1234567.00", Amount: "500.00"},
	}},
	"seats-changed": seatRequest{
		TenantURL: tenantURL, Status: "closed", Party: "Vector", LicenseID: "lic-1", Product: "CANoe", BeforeQty: 5, CommitQty: 2, GrantedQty: 3,
		AskedBy: "ann@mercedes.com", Currency: "EUR", CommitFee: "300.00",
	},
	"sign-up": signUpInvitation{BaseURL: "https://cloudlicenses.com", Customer: "hella", Company: "HELLA & Co", Name: "Ann", VendorName: "Vector", Count: 2},
	"seats-request": seatRequest{
		TenantURL: "https://vendors.cloudlicenses.com", Status: "open", Party: "Mercedes-Benz AG", LicenseID: "lic-1", Product: "CANoe", BeforeQty: 5, CommitQty: 13,
		AskedBy: "ann@mercedes.com", Message: "Two <b>new</b>\nteams",
	},
	"seats-granted": seatRequest{
		TenantURL: tenantURL, Status: "granted", Party: "Vector", LicenseID: "lic-1", Product: "CANoe", BeforeQty: 5, CommitQty: 13, GrantedQty: 12,
		AskedBy: "ann@mercedes.com", Currency: "EUR", CommitFee: "12000.00", From: "2027-01-01",
	},
	"seats-declined": seatRequest{
		TenantURL: tenantURL, Status: "declined", Party: "Vector", LicenseID: "lic-1", Product: "CANoe", BeforeQty: 5, CommitQty: 2,
		AskedBy: "ann@mercedes.com", Message: "At the renewal.",
	},
	"seats-free": seatFree{TenantURL: tenantURL, LicenseID: "lic-1", Product: "CANoe", Overage: true},
	"budget": budgetWarning{TenantURL: tenantURL, Count: 1, Budgets: []mails.ReachedBudget{
		{Axis: core.CostByDepartment, Name: "ADAS", Percent: 80, Currency: "EUR", Spent: "4200.00", Amount: "5000.00"},
	}},
	"budgets": budgetWarning{TenantURL: tenantURL, Count: 3, Budgets: []mails.ReachedBudget{
		{Axis: core.CostByKey, Name: "Nightly build", Percent: 100, Currency: "JPY", Spent: "1200", Amount: "1000"},
	}},
	"budgets-listed": budgetWarning{TenantURL: tenantURL, Count: 2, Budgets: []mails.ReachedBudget{
		{Axis: core.CostByPerson, Name: "ann", Currency: "EUR", Spent: "4.00", Amount: "5.00"}, {Axis: core.CostByPerson, Name: "bob", Currency: "EUR", Spent: "7.00", Amount: "6.00"},
	}},
	"raise": priceRaise{
		TenantURL: tenantURL, VendorName: "Vector Informatik GmbH", LicenseID: "lic-vector-mercedes-2025-001", Product: "CANoe", From: "2026-01-01",
		Currency: "EUR", CommitFee: "5000.00", CommitFeeBefore: "5000.00", UseFee: "600.00", UseFeeBefore: "500.00",
	},
	"renewal": change{TenantURL: tenantURL, VendorName: "Vector", LicenseID: "lic-1", Product: "CANoe", Renews: true, Quote: json.RawMessage(`{"currency":"EUR",
		"from":"2028-01-01","total":12000.00,"refusable_until":"2027-12-31","terms":[{"term":"commit_qty","value":"5"},{"term":"end_date","value":"2028-12-31"}]}`)},
	"change": change{TenantURL: tenantURL, VendorName: "Vector", LicenseID: "lic-1", Product: "CANoe", Quote: json.RawMessage(`{"currency":"EUR","waits":true,
		"from":"2027-03-01","early_seats":true,"this_month":1000.00,"this_month_before":1000.00,"total":122000.00,"total_before":12000.00,"refusable_until":"2027-03-31","terms":[
		{"term":"commit_qty","value":"50","before":"5","waits":true},{"term":"commit_fee_monthly","value":"12000.00","before":"1000.00","waits":true},
		{"term":"end_date","value":"2027-12-31","before":""},{"term":"share","value":"none","before":"user_host","waits":true}]}`)},
	"offer": change{TenantURL: tenantURL, VendorName: "Vector", LicenseID: "lic-2", Product: "CANoe", Offer: true, Quote: newQuote},
	"ended": change{TenantURL: tenantURL, VendorName: "Vector", LicenseID: "lic-1", Product: "CANoe", Ended: true, Quote: json.RawMessage(`{"currency":"EUR",
		"this_month":500.00,"this_month_before":1000.00,"total":3500.00,"total_before":12000.00,"vendor_bills":-2500.00}`)},
	"provisioned-quoted": provisioned{TenantURL: tenantURL, VendorName: "Vector", Licenses: []mails.ProvisionedLicense{
		{ID: "lic-2", Product: "CANoe", Seats: 1, CommitQty: 1, Currency: "EUR", CommitFee: "900.00", UseFee: "0.00", Quote: newQuote},
	}},
	"asking":                    vendorAsks{TenantURL: tenantURL, VendorName: "Vector Informatik GmbH", Domain: "vector.com"},
	"vendor":                    vendorLinked{TenantURL: tenantURL, VendorName: "Vector Informatik GmbH", VendorID: "vector-de"},
	"account-locked":            accountNotice{TenantURL: tenantURL, Event: "login_locked", Address: "192.0.2.7", At: expires},
	"account-password":          accountNotice{TenantURL: tenantURL, Event: "password_changed", At: expires},
	"account-password-passkeys": accountNotice{TenantURL: tenantURL, Event: "password_changed", At: expires, Passkeys: []string{"Phone", "<b>Stick</b>"}},
	"account-passkey":           accountNotice{TenantURL: tenantURL, Event: "passkey_added", Address: "192.0.2.7", At: expires, Passkeys: []string{"Phone"}},
	"account-no-passkey":        accountNotice{TenantURL: tenantURL, Event: "passkey_removed", Address: "192.0.2.7", At: expires, Passkeys: []string{"Phone"}},
	"account-copied-passkey":    accountNotice{TenantURL: tenantURL, Event: "passkey_copied", Address: "192.0.2.7", At: expires, Passkeys: []string{"Stick"}},
	"account-factor":            accountNotice{TenantURL: tenantURL, Event: "second_factor_added", Address: "192.0.2.7", At: expires},
	"account-no-factor":         accountNotice{TenantURL: "https://vendors.cloudlicenses.com", Event: "second_factor_removed", Address: "192.0.2.7", At: expires},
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
		requirePage(t, site, path)
		if tab := link.Query().Get("tab"); tab != "" {
			_, page, _ := strings.Cut(site, "path: '"+path+"'")
			page, _, _ = strings.Cut(page, "path: '")
			require.Contains(t, page, "{ name: '"+tab+"'", name)
		}
	}
}

// requirePage requires that a site's source has a page at a path, or redirects from it.
func requirePage(t *testing.T, site, path string) {
	t.Helper()
	require.Regexp(t, "path: '"+path+"'|moved: .*[ ']"+path+"'?: ", site)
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
		tenantWelcome{TenantURL: tenantURL, Company: evil, Token: evil, ExpiresAt: expires},
		userInvitation{TenantURL: tenantURL, Name: evil, Company: evil, InvitedBy: evil, Role: core.Role(evil), Token: "t", ExpiresAt: expires},
		provisioned{TenantURL: tenantURL, VendorName: evil, Message: evil, Licenses: []mails.ProvisionedLicense{{ID: core.LicenseID(evil), Product: evil}}},
		overageWarning{TenantURL: tenantURL, Percent: 80, LicenseID: core.LicenseID(evil), Product: evil, Meter: mails.MeterSeats, Used: json.Number(evil), Limit: json.Number(evil)},
		vendorLinked{TenantURL: tenantURL, VendorName: evil, VendorID: core.VendorID(evil)},
		accountNotice{TenantURL: tenantURL, Event: "login_locked", Address: evil},
		vendorAsks{TenantURL: tenantURL, VendorName: evil, Domain: "evil.example"},
		budgetWarning{TenantURL: tenantURL, Count: 1, Budgets: []mails.ReachedBudget{{Name: evil, Spent: json.Number(evil)}}},
		change{TenantURL: tenantURL, VendorName: evil, LicenseID: core.LicenseID(evil), Quote: json.RawMessage(fmt.Sprintf(`{"terms":[{"term":%q,"value":%[1]q}]}`, evil))},
		priceRaise{TenantURL: tenantURL, VendorName: evil, LicenseID: core.LicenseID(evil), Product: evil, From: evil, CommitFee: json.Number(evil), UseFee: json.Number(evil)},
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
		{vendorLinked{TenantURL: tenantURL + "/", VendorName: "V", VendorID: "v", Domain: "v.example"}, "V (v.example) has", "V (v.example) hat"},
		{signUpInvitation{BaseURL: tenantURL, VendorName: "V", Count: 1}, "V has a license ready", "V hält eine Lizenz für"},
		{seatRequest{TenantURL: tenantURL, Status: "open", BeforeQty: 5, CommitQty: 4}, "asks for fewer seats", "bittet um weniger Plätze"},
		{seatRequest{TenantURL: tenantURL, Status: "open", AskedBy: "Ann"}, "Ann sent the request.", "Die Anfrage stammt von Ann."},
		{seatFree{TenantURL: tenantURL}, "soon.\n\nView the seats", "bald.\n\nPlätze anzeigen"},
		{userInvitation{TenantURL: tenantURL, Token: "t", Role: "owner"}, "as owner.", "„Inhaber“"},
		{userInvitation{TenantURL: tenantURL, Token: "t", Company: "Acme GmbH"}, "license server of Acme GmbH at mercedes.", "Lizenzserver von Acme GmbH unter mercedes."},
		{userInvitation{TenantURL: tenantURL, Token: "t", Role: "admin"}, "as admin.", "„Administrator“"},
		{accountNotice{TenantURL: tenantURL, Event: "password_changed", Address: "192.0.2.7"}, "from the address 192.0.2.7.", "von der Adresse 192.0.2.7 aus"},
		{provisioned{TenantURL: tenantURL, Licenses: make([]mails.ProvisionedLicense, 2)}, "2 new licenses are", "2 neue Lizenzen"},
		{provisioned{TenantURL: tenantURL, Licenses: []mails.ProvisionedLicense{{Seats: 1}}, Message: "Hi"}, "The vendor writes: Hi", "Der Hersteller schreibt: Hi\n\n- : 1 Platz\n"},
		{provisioned{TenantURL: tenantURL, Message: "a\xff" + strings.Repeat("x", 1999)}, "a\ufffd" + strings.Repeat("x", 1997) + "…\n", "x…\n"},
		{vendorAsks{TenantURL: "https://" + strings.Repeat("x", 100), VendorName: strings.Repeat("v", 100)}, " to " + strings.Repeat("x", 70) + "…\n", "x…\n"},
		{priceRaise{TenantURL: tenantURL, From: "soon", Currency: "EUR", CommitFee: "-123456.00", UseFee: "free"}, "-€123,456.00", "-123.456,00 € statt EUR\n- Preis der Mehrnutzung: EUR free"},
		{planFee{TenantURL: tenantURL, From: "2027-02-01", Currency: "CHF", Fee: "1000.00"}, "CHF 1,000.00 a month from Feb 1, 2027", "01.02.2027 1.000,00 CHF"},
		{
			overageWarning{TenantURL: tenantURL, Percent: 100, KeyID: "key-1", Meter: mails.MeterCost, Currency: "EUR", Used: "1000.00", Limit: "1000.00"},
			"The API key key-1 has used €1,000.00 of this month's overage cap of €1,000.00", "Der API-Schlüssel key-1 hat 1.000,00 € der monatlichen Obergrenze",
		},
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
		_, err := vendorLinked{TenantURL: base, VendorName: "V", VendorID: "v"}.Letter(core.English)
		require.Error(t, err, base)
	}
	for _, of := range []letterer{
		tenantWelcome{TenantURL: tenantURL}, userInvitation{TenantURL: tenantURL}, passwordReset{TenantURL: tenantURL},
		Digest{}, weekly{}, budgetWarning{TenantURL: tenantURL}, alertMail{TenantURL: tenantURL + "/path"},
		accountNotice{TenantURL: tenantURL, Event: "renamed"}, overageWarning{TenantURL: tenantURL, Percent: 80}, overageWarning{TenantURL: tenantURL, Percent: 60, Meter: mails.MeterSeats},
	} {
		_, err := of.Letter(core.English)
		require.Error(t, err)
	}
}

var newQuote = json.RawMessage(`{"currency":"EUR","from":"2027-03-01","this_month":0.00,"this_month_before":0.00,"total":9000.00,"total_before":0.00,
	"refusable_until":"2027-03-31","terms":[{"term":"commit_qty","value":"1"},{"term":"start_date","value":"2027-03-01"},
	{"term":"end_date","value":"2027-12-31"},{"term":"auto_renew","value":"false"},{"term":"billing_cycle","value":"yearly"}]}`)
