package api

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

func TestOperatorsFindARefusedRequest(t *testing.T) {
	p := newPool(t, 1, 0)
	granted := p.checkout("ann").wants(t, 201, "")
	refused := p.checkout("bob").wants(t, 409, "license_unavailable")

	found := adminDo(t, "GET", "/v1/requests/"+refused.Header.Get(headerRequestID), "").wants(t, 200, "")
	require.Equal(t, []string{"n1", "checkout", "license_unavailable", "127.0.0.1"}, []string{found.text("node"), found.text("route"), found.text("code"), found.text("ip_address")})
	require.Equal(t, string(p.tenant), found.text("tenant_id"))
	adminDo(t, "GET", "/v1/requests/"+granted.Header.Get(headerRequestID), "").wants(t, 404, "not_found")
	adminDo(t, "GET", "/v1/requests/nonsense", "").wants(t, 404, "not_found")

	stranger := send(t, live.edge, "nobody-at-all.localhost", "POST", "/api/v1/licenses/checkout", "{}")
	require.NotContains(t, adminDo(t, "GET", "/v1/requests/"+stranger.Header.Get(headerRequestID), "").wants(t, 200, "").body, "tenant_id")
}

func TestOperatorsSeeTheLoad(t *testing.T) {
	meter := &live.server.replies.meter
	checkouts := func() (n int64) {
		meter.Collect(time.Now())
		for _, l := range meter.Since(time.Time{}, time.Hour) {
			n += l.Checkouts
		}
		return n
	}
	p, before := newPool(t, 3, 0), checkouts()
	p.checkout("ann").wants(t, 201, "")
	one := `{"op":"checkout","product_id":"cad","user":"bob"}`
	p.post("/api/v1/licenses/batch", `{"operations":[`+one+`,`+one+`,`+one+`]}`).wants(t, 200, "")
	require.Equal(t, before+3, checkouts(), "the fourth found no seat")

	load := adminDo(t, "GET", "/v1/load?hours=1", "").wants(t, 200, "")
	require.Len(t, load.body["items"], 60)
	require.Regexp(t, `"checkout_p50_ms":\d`, string(load.raw))
	require.Len(t, adminDo(t, "GET", "/v1/load?hours=168", "").wants(t, 200, "").body["items"], 180)
	for _, hours := range []string{"0", "169", "x"} {
		adminDo(t, "GET", "/v1/load?hours="+hours, "").wants(t, 422, "invalid_field")
	}
	machine := adminDo(t, "GET", "/v1/machines", "").wants(t, 200, "").body["items"].([]any)[0].(map[string]any)
	require.Equal(t, "n1", machine["node"])
	require.NotZero(t, machine["memory_bytes"])
}

func TestIncidentsNameWhomTheyHurt(t *testing.T) {
	p := newPool(t, 1, 0)
	for range 1000 {
		live.server.replies.meter.Fail(time.Now(), p.tenant)
	}
	incidents := adminDo(t, "GET", "/v1/incidents", "").wants(t, 200, "")
	require.Regexp(t, `"hurt_most":\[\{"tenant_id":"`+string(p.tenant)+`","company":"[^"]+","failed_requests":\d+\}`, string(incidents.raw))
}

// weeksMailed gives each run of the test a week of its own.
var weeksMailed int

func TestOperatorsGetOneMailAWeek(t *testing.T) {
	ctx, address := t.Context(), fmt.Sprintf("ops-%x@example.com", newUUID(time.Now()))
	weeksMailed++
	due := time.Now().AddDate(0, 0, 7*weeksMailed)
	for range 2 {
		require.NoError(t, live.server.mailWeek(ctx, due, address, "http://127.0.0.1:8081"))
	}
	group, mails := live.shard.Group(cloudlicenses.OperatorsAccount), 0
	ask := license.ListDue{Lane: license.LaneMail, NowMillis: due.UnixMilli(), Limit: 100}
	for more := true; more; more = len(ask.Cursor) > 0 {
		page, err := live.shard.Due(ctx, group, &ask)
		require.NoError(t, err)
		for _, item := range page.Items {
			found, err := live.shard.Delivery(ctx, group, item.Sequence)
			if err == nil && strings.Contains(string(found.Outgoing.Payload), address) {
				require.Equal(t, license.MailOperatorsWeek, found.Outgoing.Kind)
				require.Contains(t, string(found.Outgoing.Payload), `"week":{"portal_url":"http://127.0.0.1:8081"`)
				mails++
			}
		}
		ask.Cursor = page.Cursor
	}
	require.Equal(t, 1, mails)
}
