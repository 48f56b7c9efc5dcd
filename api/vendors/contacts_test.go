package vendors

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestLimitsOfWindows: each kind has its own number and time, and one caller uses up nothing of another's.
func TestLimitsOfWindows(t *testing.T) {
	var mails contactMails
	var tries edge.Proofs
	now := time.Unix(1_800_000_000, 0)
	for range 3000 {
		require.Zero(t, mails.take("vector", now))
	}
	for range 5 {
		require.Zero(t, tries.Take("acme", "ann", now))
	}
	require.Equal(t, []time.Duration{time.Hour, 0, 15 * time.Minute, 0, 0},
		[]time.Duration{mails.take("vector", now), mails.take("other", now), tries.Take("acme", "ann", now), tries.Take("acme", "bob", now), tries.Take("other", "ann", now)})
}

func TestMailsToContactsWaitForTheirWindow(t *testing.T) {
	node := apitest.NewProbe(t)
	v, p, id := apitest.Licensed(t)
	for range core.MaxContactMails {
		serviceOf(node.Server).contactMails.take(apitest.VendorOf(v), time.Now())
	}
	provision := fmt.Sprintf(`{"license_id":%q,"customer":{"crm_account_id":"ACC-%s"}`, id, p.Tenant)
	node.Ask(apitest.VendorsHost, v.Key, "POST", "/api/v1/licenses/provision", provision+`}`).Wants(t, 200, "")
	node.Ask(apitest.VendorsHost, v.Key, "POST", "/api/v1/licenses/provision", provision+`,"notification":{"email":"it@acme.example"}}`).WaitsAbout(t, time.Hour)
	node.Ask(apitest.VendorsHost, v.Key, "POST", "/api/v1/licenses/generate", apitest.Generation(p.Tenant, "other")).WaitsAbout(t, time.Hour)
}
