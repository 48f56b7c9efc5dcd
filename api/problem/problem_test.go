package problem

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestStatusOfEachCode has the statuses, and the seconds of Retry-After, that clients rely on.
func TestStatusOfEachCode(t *testing.T) {
	got := map[string]string{}
	for _, p := range Types {
		key := fmt.Sprint(p.Status, " ", p.RetryAfter)
		got[key] = strings.TrimSpace(got[key] + " " + string(p.Code))
	}
	require.Equal(t, map[string]string{
		"400 0": "malformed_request", "401 0": "unauthenticated key_expired key_revoked", "402 0": "plan_limit_exceeded",
		"403 0": "wrong_tenant missing_scope hostname_not_allowed ip_not_allowed client_certificate_required client_certificate_mismatch " +
			"fingerprint_blocked forbidden_role vendor_mismatch seat_not_allowed verification_failed lease_borrowed",
		"404 0": "not_found product_not_found lease_not_found tenant_not_found",
		"405 0": "method_not_allowed", "415 0": "unsupported_media_type", "421 0": "misdirected_request",
		"409 0": "opportunity_conflict license_unavailable overage_max_exceeded overage_declined overage_cap_reached already_exists " +
			"verification_pending license_not_active region_unavailable seat_limit_reached borrow_not_allowed",
		"410 0": "ticket_expired lease_expired lease_released", "413 0": "body_too_large",
		"422 0": "invalid_field invalid_entitlement version_not_allowed idempotency_key_reused",
		"429 1": "rate_limited", "429 60": "login_locked", "500 0": "internal",
		"503 1": "no_leader overloaded tenant_moving not_caught_up outcome_unknown", "503 10": "storage_full",
	}, got)
}

func TestWholeProblem(t *testing.T) {
	p := &Problem{
		Code: core.SeatLimitReached, Status: 408, Layer: core.LayerRate, Detail: "<why>", LicenseID: "lic-1", Remedy: "/here",
		Use:     &license.PlanUse{Plan: "free", Vendors: 1, MaxVendors: 2, Seats: 3, MaxSeats: core.Unlimited},
		Invalid: []body.FieldError{{Pointer: "/a", Detail: "A"}, {Parameter: "b", Detail: "B"}, {Header: "c", Detail: "C"}},
	}
	general, _ := p.Code.Public()
	require.JSONEq(t, `{"type":"https://example.com/problems/seat_limit_reached","title":"Seat limit reached","status":408,"detail":"<why>",
		"code":"`+string(general)+`","subcode":"seat_limit_reached","request_id":"id","retryable":true,"layer":"rate","license_id":"lic-1","remedy":"/here",
		"limits":{"plan":"free","vendors":{"limit":2,"in_use":1},"seats":{"limit":null,"in_use":3}},
		"errors":[{"pointer":"/a","detail":"A"},{"parameter":"b","detail":"B"},{"header":"c","detail":"C"}]}`,
		string(Append(nil, URLs{Prefix: "https://example.com/problems/"}, p, []byte("id"), "")))
	require.Contains(t, string(Append(nil, URLs{}, noTenant, nil, core.German)), `"detail":"zu diesem Host gehört kein Mandant",`)
}

var noTenant = &Problem{Code: core.TenantNotFound, Layer: core.LayerHost, Detail: "no tenant of this host"}

// TestWaitsAreRoundedUp checks that nobody is told to come back too early, or a second too late.
func TestWaitsAreRoundedUp(t *testing.T) {
	for wait, seconds := range map[time.Duration]int{0: 0, 1: 1, time.Second: 1, time.Second + 1: 2, time.Hour: 3600} {
		require.Equal(t, seconds, WholeSeconds(wait), wait)
	}
}

func TestRetryAfterIsRoundedUpToASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for millis, want := range map[int64]int{-5000: 1, 0: 1, 2000: 2, 2001: 3} {
			require.Equal(t, want, SecondsUntil(time.Now().UnixMilli()+millis), millis)
		}
	})
}
