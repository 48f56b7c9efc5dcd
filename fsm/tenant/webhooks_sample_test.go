package tenant_test

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// webhookSamples has one row per command about what leaves. Append only.
func webhookSamples() []sample {
	by := license.By{Platform: true, Session: sum("s"), Address: "10.0.0.1"}
	kinds := []core.EventKind{core.EventLicenseProvisioned, core.EventUserCreated}
	return []sample{
		{"OpPutEndpoint", license.OpPutEndpoint.Op, true, &license.PutEndpoint{By: by, ID: "wh-1", URL: "https://acme.example/hook", Kinds: kinds, Secret: "whsec_1"}},
		{"OpUpdateEndpoint", license.OpUpdateEndpoint.Op, true, &license.UpdateEndpoint{
			By: by, ID: "wh-1", URL: "https://acme.example/other", SetKinds: true, Kinds: kinds, Disable: true,
		}},
		{"OpRemoveEndpoint", license.OpRemoveEndpoint.Op, true, &license.RemoveEndpoint{By: by, ID: "wh-2"}},
		{"OpRotateEndpoint", license.OpRotateEndpoint.Op, true, &license.RotateEndpoint{By: by, ID: "wh-1", Secret: "whsec_2", OverlapMillis: hour}},
		{"OpReplay", license.OpReplay.Op, true, &license.Replay{By: by, EndpointID: "wh-1", Sequence: 1}},
		{"OpTestEndpoint", license.OpTestEndpoint.Op, true, &license.TestEndpoint{By: by, ID: "wh-1"}},
		{"OpOutboxTried", license.OpOutboxTried.Op, false, &license.OutboxTried{
			Sequence: 1, Attempt: 1, Result: license.TriedRetry, Status: 503, NextMillis: epochStart + hour, Error: "the receiver answered 503",
		}},
	}
}

// webhookQuerySamples has one row per query about what leaves. Append only.
func webhookQuerySamples() []sample {
	return []sample{
		{"QueryEndpoints", license.QueryEndpoints.Op, true, &license.ListEndpoints{ID: "wh-1"}},
		{"QueryDeliveries", license.QueryDeliveries.Op, true, &license.ListDeliveries{EndpointID: "wh-1", Number: 3, Cursor: "7", Limit: 50, State: core.DeliveryFailed, Kind: core.EventUserCreated}},
		{"QueryDue", license.QueryDue.Op, false, &license.ListDue{Lane: license.LaneWebhook, NowMillis: epochStart, Cursor: []byte("Q\x02123"), Limit: 50}},
		{"QueryDelivery", license.QueryDelivery.Op, false, &license.GetDelivery{Sequence: 1}},
		{"QueryDeadMails", license.QueryDeadMails.Op, false, &license.ListDeadMails{Cursor: "7", Limit: 50}},
	}
}
