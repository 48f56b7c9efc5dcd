package notify

import (
	"encoding/json"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

// TestAlerts compares what alerts say, by mail and in other services, with the expected text. The
// input is the data of the event.
func TestAlerts(t *testing.T) {
	datadriven.RunTest(t, "testdata/alerts", func(t *testing.T, d *datadriven.TestData) string {
		var a Alert
		require.NoError(t, json.Unmarshal([]byte(d.Input), &a))
		if d.Cmd == "title" {
			return a.title() + "\n" + a.germanTitle() + "\n"
		}
		body, err := a.SlackBody()
		if d.Cmd == "pagerduty" {
			body, err = a.PagerDutyBody(core.EventKind(d.CmdArgs[0].Key), "routing-key")
		}
		if err != nil {
			return "error: " + err.Error() + "\n"
		}
		return string(body) + "\n"
	})
}

func TestWhatAnAlertAsksFor(t *testing.T) {
	const revoke, show = "/alerts?revoke=key-1|Revoke the API key", "/alerts|Show the alert"
	for rule, want := range map[core.AlertRule][2]string{
		core.AlertNewSource:    {"critical", revoke},
		core.AlertUnusualRate:  {"critical", revoke},
		core.AlertOffHours:     {"warning", revoke},
		core.AlertLockOut:      {"warning", show},
		core.AlertNewLogin:     {"warning", show},
		core.AlertOverage:      {"warning", show},
		core.AlertSeatsRefused: {"warning", show},
		core.AlertLicenseEnds:  {"info", show},
		core.AlertSeatWanted:   {"info", "/alerts?release=lease-1|Release the seat"},
		core.AlertVendorWaits:  {"info", "/alerts|Accept or refuse"},
	} {
		a := Alert{TenantURL: tenantURL, Rule: rule, KeyID: "key-1", LeaseID: "lease-1"}
		body, err := a.PagerDutyBody(core.EventAlertRaised, "key")
		require.NoError(t, err)
		var event struct {
			Payload struct{ Severity string }
			Links   []struct{ Href, Text string }
		}
		require.NoError(t, json.Unmarshal(body, &event))
		require.Equal(t, []string{want[0], tenantURL + want[1]}, []string{event.Payload.Severity, event.Links[0].Href + "|" + event.Links[0].Text}, rule)
	}
}

func TestAlertSaysThatMoreAreHeldBack(t *testing.T) {
	a := Alert{Rule: core.AlertNewSource, AppName: "CI", New: []string{"hostname"}, MoreHeldBack: true}
	require.Equal(t, "Further alerts like this are held back for up to an hour and shown only in the portal: API key CI is used with a new hostname", a.title())
	require.Contains(t, a.germanTitle(), "nur im Portal: API-Schlüssel CI")
}

func TestNamesInAnAlertAreOneLine(t *testing.T) {
	const name = "<a>\nb"
	for _, rule := range []core.AlertRule{
		core.AlertOffHours, core.AlertLockOut, core.AlertNewLogin, core.AlertSeatsRefused, core.AlertSeatWanted,
		core.AlertVendorWaits, name,
	} {
		a := Alert{TenantURL: tenantURL, Rule: rule, AppName: name, Product: name, User: name, Asker: name}
		require.NotContains(t, a.title()+a.germanTitle(), "\n", rule)
		body, err := a.SlackBody()
		require.NoError(t, err)
		require.Contains(t, string(body), `User: \u0026lt;a\u0026gt; b\n`)
		require.NotContains(t, string(body), "revoke", "there is no key")
	}
}

func TestRolloutIsNotCritical(t *testing.T) {
	require.Equal(t, "info", (&Alert{Rule: core.AlertUnusualRate, Fleet: true}).severity())
	require.Equal(t, "critical", (&Alert{Rule: core.AlertNewSource, Fleet: true}).severity())
}

func TestUnitsAreNotCalledSeats(t *testing.T) {
	for _, mail := range []interface {
		Letter(core.Language) (Letter, error)
	}{
		seatRequest{TenantURL: tenantURL, Status: "open", Units: true},
		seatRequest{TenantURL: tenantURL, Status: "granted", Units: true},
		overageWarning{TenantURL: tenantURL, Meter: mails.MeterSeats, Percent: 50, Units: true},
	} {
		for lang, units := range map[core.Language]string{core.English: "units", core.German: "Einheiten"} {
			letter, err := mail.Letter(lang)
			require.NoError(t, err)
			require.Contains(t, letter.Text, units)
			require.NotRegexp(t, "seat|Pl[aä]tz", letter.Subject+letter.Text)
		}
	}
}
