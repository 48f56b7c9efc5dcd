package examples

import (
	"encoding/json"
	"html"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/portal/manual"
)

// laterStory has a vendor and its customer on another day, with their owners logged in.
func laterStory(t *testing.T, now string) *story {
	s := newStory(t)
	s.signUp()
	s.sell()
	s.get("/docs/api/vendors/licenses") // a node that runs for long must not keep this month's page
	s.setClock(now)
	s.logIn()
	return s
}

func (s *story) get(target string) string {
	return string(s.request(manual.Example{Caller: "vendor", Method: "GET", Target: target}).Wants(s.t, 200, "").Raw)
}

// useOverage takes the five committed seats of a product, and two more.
func (s *story) useOverage(key, product string) {
	e := s.examples["app-checkout"]
	s.credentials["app"], e.Body = key, `{"product_id": "`+product+`", "user": "ann", "count": 7}`
	s.request(e).Wants(s.t, 201, "")
}

// requireFeesOnlyNow checks that a license has a fee to invoice in this month, and none in the last.
func (s *story) requireFeesOnlyNow(license string) {
	due := func(day time.Time) string {
		return s.get("/api/v1/billing/not-invoiced?period=" + day.Format("2006-01"))
	}
	require.Contains(s.t, due(s.now()), license)
	require.NotContains(s.t, due(s.now().AddDate(0, 0, -s.now().Day())), license)
}

// paste sends an example as a page of the node's reference shows it now.
func (s *story) paste(page, name string) *apitest.Reply {
	e := s.examples[name].At(s.now())
	require.Contains(s.t, html.UnescapeString(s.get("/docs/api/vendors/"+page)), e.Curl())
	return s.request(e)
}

func TestReferenceCanBePastedLater(t *testing.T) {
	s := laterStory(t, "2028-02-29 23:00")
	s.requireFeesOnlyNow(s.paste("licenses", "vendor-generateLicense").Wants(t, 201, "").Text("license_id"))
	s.useOverage(s.send("admin-generateKey").Text("api_key"), "canoe")
	var export struct {
		Revenue json.Number `json:"total_overage_revenue"`
	}
	require.NoError(t, json.Unmarshal(s.paste("billing", "vendor-exportOverage").Raw, &export))
	require.EqualValues(t, "1000.00", export.Revenue)
}
