package notify

import (
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// weeklyOfAll returns a mail with an item of every kind, whose names end alike. Its counts are 1 if n is, and
// else all differ.
func weeklyOfAll(vendor bool, n int64, name string) weekly {
	w, known, of := weeklyOf(tenantURL, ""), tenantLines, core.VendorID("vector-de")
	if vendor {
		w, known, of = weeklyOf("https://vendors.cloudlicenses.com", "vector-de"), vendorLines, ""
	}
	for _, kind := range append(slices.Sorted(maps.Keys(known)), "of_a_later_release") {
		w.Today.Items = append(w.Today.Items, core.TodayItem{
			Kind: kind, Severity: core.SeverityWarning, LicenseID: "lic-1", Product: "CANoe" + name, VendorID: of, Vendor: "Vector" + name,
			Domain: "vector.com", CRMAccount: "ACC 1" + name, Customer: "HELLA" + name, AppName: "CI" + name,
			Code: core.KeyExpired, Cause: core.CauseSuspended, What: core.ExpiryKey, Name: "CI" + name,
			Service: "Slack", Reason: "Slack answered 404 no_service" + name,
			Count: n, Seats: 2*n - 1, Wanted: n + 2, Days: 4*n - 3, People: 5*n - 4, Waiting: 6*n - 5,
			Date: "2026-12-31", AsOf: time.Date(2026, 12, 30, 23, 0, 0, 0, time.UTC), Budget: "Chassis" + name, Percent: 83, Used: "1000.00", Limit: "1200.00", Amount: "1500.00", Currency: "EUR",
		})
		if it := &w.Today.Items[len(w.Today.Items)-1]; kind == core.TodayLimitNear {
			it.Size, it.Group, it.Used, it.Limit, it.Currency = "group_entries", "eng"+name, "83000", "100000", ""
		}
	}
	return w
}

// TestWeekly compares the plain part with the expected text, and checks that its links lead to pages.
func TestWeekly(t *testing.T) {
	datadriven.RunTest(t, "testdata/weekly", func(t *testing.T, d *datadriven.TestData) string {
		var lang string
		var n int64
		d.ScanArgs(t, "lang", &lang)
		d.ScanArgs(t, "n", &n)
		l, err := weeklyOfAll(d.Cmd == "vendors", n, "").Letter(core.Language(lang))
		require.NoError(t, err)
		pages := readSource(t, "../../../portal/web/src/sites/"+d.Cmd+".ts")
		for _, text := range regexp.MustCompile(`https://\S+`).FindAllString(l.Text, -1) {
			link, err := url.Parse(text)
			require.NoError(t, err)
			requirePage(t, pages, strings.Replace(link.Path[1:], "lic-1", ":id", 1))
		}
		return "Subject: " + l.Subject + "\n" + strings.ReplaceAll(l.Text, "\n\n", "\n")
	})
}

func TestWeeklyOfItemsThatSayLess(t *testing.T) {
	w := weeklyOf(tenantURL, "")
	w.Today = core.Today{Omitted: 2, Items: []core.TodayItem{
		{Kind: "of_a_later_release"},
		{Kind: core.TodaySeatsShort, Severity: core.SeverityUrgent, Product: "CAD", LicenseID: "a/b", People: 1200},
		{Kind: core.TodaySeatsShort, Product: "CAD", Waiting: 2},
		{Kind: core.TodayCapNear, AppName: "CI", Percent: 80, Used: "1600", Limit: "2000"},
	}}
	for i, texts := range [][]string{
		{"6 things", "CAD: 1,200 people were refused today\n", "CAD: 2 are waiting", "CI has used 80%", ": 1,600 of 2,000\n", "And 3 more.", "/products/a%2Fb\n"},
		{"CAD: 1.200 Personen wurden heute abgewiesen\n", "CAD: 2 warten", "CI hat 80 %", ": 1.600 von 2.000\n"},
	} {
		l, err := w.Letter(languages[i])
		require.NoError(t, err)
		for _, text := range texts {
			require.Contains(t, l.Subject+l.Text, text)
		}
		require.Contains(t, l.HTML, "color:#c02a2a")
	}
}

// TestWeeklyOfHostileNames checks that text chosen by people remains text, on its own line.
func TestWeeklyOfHostileNames(t *testing.T) {
	for _, vendor := range []bool{false, true} {
		l, err := weeklyOfAll(vendor, 2, "<script>alert(1)</script>\r\nBcc: x@y.com\n\n{{.Count}} \"'"+strings.Repeat("x", 500)).Letter(core.German)
		require.NoError(t, err)
		require.NotContains(t, l.HTML, "<script")
		require.NotContains(t, l.HTML, "ZgotmplZ", "html/template has refused something")
		require.NotContains(t, l.Text, "\nBcc")
		m := testMessage()
		m.Subject, m.Text, m.HTML = l.Subject, l.Text, l.HTML
		require.NoError(t, m.check())
	}
}

func weeklyOf(url string, vendor core.VendorID) weekly {
	return weekly{mails.Weekly[core.Today]{TenantURL: url}, vendor, false}
}
