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
