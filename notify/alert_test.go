package notify

import (
	"encoding/json"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses"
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
			body, err = a.PagerDutyBody(cloudlicenses.EventKind(d.CmdArgs[0].Key), "routing-key")
		}
		if err != nil {
			return "error: " + err.Error() + "\n"
		}
		return string(body) + "\n"
	})
}

func TestWhatAnAlertAsksFor(t *testing.T) {
	const revoke, show = "/alerts?revoke=key-1|Revoke the API key", "/alerts|Show the alert"
	for rule, want := range map[cloudlicenses.AlertRule][2]string{
		cloudlicenses.AlertNewSource:    {"critical", revoke},
		cloudlicenses.AlertUnusualRate:  {"critical", revoke},
		cloudlicenses.AlertOffHours:     {"warning", revoke},
		cloudlicenses.AlertLockOut:      {"warning", show},
		cloudlicenses.AlertNewLogin:     {"warning", show},
		cloudlicenses.AlertOverage:      {"warning", show},
		cloudlicenses.AlertSeatsRefused: {"warning", show},
		cloudlicenses.AlertLicenseEnds:  {"info", show},
		cloudlicenses.AlertSeatWanted:   {"info", "/alerts?release=lease-1|Release the seat"},
		cloudlicenses.AlertVendorWaits:  {"info", "/alerts|Accept or refuse"},
	} {
		a := Alert{TenantURL: tenantURL, Rule: rule, KeyID: "key-1", LeaseID: "lease-1"}
		body, err := a.PagerDutyBody(cloudlicenses.EventAlertRaised, "key")
		require.NoError(t, err)
		var event struct {
			Payload struct{ Severity string }
			Links   []struct{ Href, Text string }
		}
		require.NoError(t, json.Unmarshal(body, &event))
		require.Equal(t, []string{want[0], tenantURL + want[1]}, []string{event.Payload.Severity, event.Links[0].Href + "|" + event.Links[0].Text}, rule)
	}
}

func TestNamesInAnAlertAreOneLine(t *testing.T) {
	const name = "<a>\nb"
	for _, rule := range []cloudlicenses.AlertRule{
		cloudlicenses.AlertOffHours, cloudlicenses.AlertLockOut, cloudlicenses.AlertNewLogin, cloudlicenses.AlertSeatsRefused, cloudlicenses.AlertSeatWanted,
		cloudlicenses.AlertVendorWaits, name,
	} {
		a := Alert{TenantURL: tenantURL, Rule: rule, AppName: name, Product: name, User: name, Asker: name}
		require.NotContains(t, a.title()+a.germanTitle(), "\n", rule)
		body, err := a.SlackBody()
		require.NoError(t, err)
		require.Contains(t, string(body), `User: \u0026lt;a\u0026gt; b\n`)
		require.NotContains(t, string(body), "revoke", "there is no key")
	}
}
