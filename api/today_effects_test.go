package api

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// refusing is a tenant with one committed seat and one of overage, whose checkouts a test has refused.
type refusing struct {
	*apitest.Pool
	t     *testing.T
	owner string
}

// asks returns a checkout with more members.
func (r refusing) asks(members string, headers ...apitest.Header) func() *apitest.Reply {
	return func() *apitest.Reply {
		return r.Post("/api/v1/licenses/checkout", `{"product_id":"`+r.Product+`","user":"vera@acme.example"`+members+`}`, headers...)
	}
}

// with returns a checkout by another key.
func (r refusing) with(key string, _ ...any) func() *apitest.Reply {
	return func() *apitest.Reply { return r.With(key) }
}

// restricted returns a checkout by a key with more members.
func (r refusing) restricted(members string) func() *apitest.Reply {
	key, _ := r.Generate(r.owner, members)
	return r.with(key)
}

func (r refusing) set(method, path, body string) refusing {
	r.As(r.owner, method, path, body).Wants(r.t, 200, "")
	return r
}

// sold makes it the customer of a license with these terms.
func (r refusing) sold(set ...string) refusing {
	vendor, _ := apitest.NewVendor(r.t)
	vendor.NewLicense(apitest.Generation(r.Tenant, "davinci", set...)).Wants(r.t, 201, "")
	r.Product = "davinci"
	return r
}

// provocations return a checkout that gets the code.
var provocations = map[core.Code]func(r refusing) func() *apitest.Reply{
	core.MalformedRequest: func(r refusing) func() *apitest.Reply { return r.asks(`,`) },
	core.BodyTooLarge:     nil,
	core.Unauthenticated:  func(r refusing) func() *apitest.Reply { return r.with(r.MadeUpKey()) },
	core.WrongTenant:      func(r refusing) func() *apitest.Reply { return r.with(apitest.NewPool(r.t, 1, 0).Key) },
	core.KeyExpired: func(r refusing) func() *apitest.Reply {
		return r.with(r.NewKey(core.ScopeCheckout, time.Now().Add(-time.Hour)))
	},
	core.KeyRevoked: func(r refusing) func() *apitest.Reply {
		key, id := r.NewKey(core.ScopeCheckout, time.Time{})
		r.Revoke(id)
		return r.with(key)
	},
	core.MissingScope:       func(r refusing) func() *apitest.Reply { return r.with(r.NewKey(core.ScopeReturn, time.Time{})) },
	core.HostnameNotAllowed: func(r refusing) func() *apitest.Reply { return r.restricted(`,"allowed_hostnames":["ws-1"]`) },
	core.IPNotAllowed:       func(r refusing) func() *apitest.Reply { return r.restricted(`,"allowed_ip_ranges":["192.0.2.0/24"]`) },
	core.ProductNotFound:    func(r refusing) func() *apitest.Reply { r.Product = "cat"; return r.asks("") },
	core.InvalidField:       func(r refusing) func() *apitest.Reply { return r.asks(`,"count":0`) },
	core.VersionNotAllowed:  func(r refusing) func() *apitest.Reply { return r.asks(`,"version":"7.0.0"`) },
	core.OverageDeclined:    func(r refusing) func() *apitest.Reply { return r.asks(`,"count":2,"allow_overage":false`) },
	core.OverageMaxExceeded: func(r refusing) func() *apitest.Reply { return r.asks(`,"count":3`) },
	core.BorrowNotAllowed: func(r refusing) func() *apitest.Reply {
		return r.asks(`,"borrow_seconds":3600`, apitest.Header{"X-App-Fingerprint", "laptop"})
	},
	core.LicenseUnavailable: func(r refusing) func() *apitest.Reply {
		return r.sold("/entitlement/total_licenses", "5", "/entitlement/max_overage", "0").asks(`,"count":6`)
	},
	core.LicenseNotActive: func(r refusing) func() *apitest.Reply {
		return r.sold("/contract/start_date", `"2098-01-01"`, "/contract/end_date", `"2098-12-31"`).asks("")
	},
	core.OverageCapReached: func(r refusing) func() *apitest.Reply {
		r = r.sold()
		key, id := r.Generate(r.owner, "")
		r.Key = key
		return r.set("PATCH", "/api/v1/settings", fmt.Sprintf(`{"overage":{"caps":[{"key_id":%q,"max_uses":1}]}}`, id)).asks(`,"count":8`)
	},
	core.SeatLimitReached: func(r refusing) func() *apitest.Reply {
		return r.set("PUT", "/api/v1/seat-rules/cad", `{"max":[{"per":"user","seats":1}]}`).asks(`,"count":2`)
	},
	core.SeatNotAllowed: func(r refusing) func() *apitest.Reply {
		r = r.sold("/entitlement/seat_terms", `{"named_users":1}`)
		r.Checkout("first").Wants(r.t, 201, "")
		return r.asks("")
	},
	core.IdempotencyKeyReused: func(r refusing) func() *apitest.Reply {
		again := apitest.Header{"Idempotency-Key", "once"}
		r.Checkout("first", again).Wants(r.t, 201, "")
		return r.asks("", again)
	},
	core.RateLimited: func(r refusing) func() *apitest.Reply {
		ask := r.restricted(`,"requests_per_hour":1`)
		ask().Wants(r.t, 201, "")
		return ask
	},
	// These take certificates, a review, a timer or a failure, and go the way of one above.
	core.ClientCertificateRequired: nil, core.ClientCertificateMismatch: nil, core.FingerprintBlocked: nil, core.TicketExpired: nil,
	core.Internal: nil, core.NoLeader: nil, core.Overloaded: nil, core.TenantMoving: nil, core.StorageFull: nil, core.NotCaughtUp: nil, core.OutcomeUnknown: nil,
	core.UnsupportedMediaType: nil,
}

// neverOfCheckouts are the codes of other requests, or of those that reach no tenant.
var neverOfCheckouts = strings.Fields(`plan_limit_exceeded forbidden_role vendor_mismatch verification_failed not_found lease_not_found tenant_not_found
	method_not_allowed misdirected_request opportunity_conflict already_exists verification_pending region_unavailable lease_expired lease_released
	invalid_entitlement login_locked lease_borrowed`)

// TestTodayOfEveryRefusal: a run of refused checkouts is an item whatever its code, and the portal has a reason for it.
func TestTodayOfEveryRefusal(t *testing.T) {
	reasons, err := os.ReadFile("../portal/web/src/text/today-refusals.ts")
	require.NoError(t, err)
	ownKinds := map[core.Code]core.TodayKind{core.LicenseUnavailable: "seats_short", core.OverageMaxExceeded: "seats_short", core.RateLimited: "key_limited"}
	for i := range problem.Types {
		code := problem.Types[i].Code
		provoke, known := provocations[code]
		require.NotEqual(t, known, slices.Contains(neverOfCheckouts, string(code)), "can a checkout get %s?", code)
		if known {
			require.Equal(t, 2, strings.Count(string(reasons), "\n  "+string(code)+": "), "%s in English and German", code)
		}
		if provoke == nil {
			continue
		}
		t.Run(string(code), func(t *testing.T) {
			p := apitest.NewPool(t, 1, 1)
			r := refusing{p, t, p.Admin()}
			ask := provoke(r)
			for range core.RefusalsInARun {
				got := ask()
				require.Equal(t, string(code), cmp.Or(got.Text("subcode"), got.Text("code")), string(got.Raw))
			}
			items := slices.DeleteFunc(todayOf(t, p.As(r.owner, "GET", pathToday, "")), func(it core.TodayItem) bool {
				return it.Kind != core.TodayCheckoutsRefused && it.Kind != ownKinds[code]
			})
			require.Len(t, items, 1)
			if it := items[0]; ownKinds[code] == "" {
				require.Equal(t, []any{code, int64(core.RefusalsInARun)}, []any{cmp.Or(it.Subcode, it.Code), it.Count})
			}
		})
	}
}

// TestTodayOfAFleetThatIsHalfRefused: build agents share their key and user.
func TestTodayOfAFleetThatIsHalfRefused(t *testing.T) {
	p := apitest.NewPool(t, 10, 0)
	r := refusing{p, t, p.Admin()}.sold()
	ask := func(host, version string) *apitest.Reply {
		return r.asks(`,"version":"`+version+`"`, apitest.Header{"X-Hostname", host})()
	}
	refused := func() bool {
		return slices.ContainsFunc(todayOf(t, p.As(r.owner, "GET", pathToday, "")), func(it core.TodayItem) bool { return it.Kind == core.TodayCheckoutsRefused })
	}
	for range core.RefusalsInARun {
		require.NotEqual(t, 201, ask("old", "7.0.0").StatusCode)
		ask("new", "8.0.0").Wants(t, 201, "")
	}
	require.True(t, refused())
	ask("old", "8.0.0").Wants(t, 201, "")
	require.False(t, refused())
}

// TestFreeSeatsOfTheReader: a rule that names the reader is applied and shown. Its refusals are an item until they end.
func TestFreeSeatsOfTheReader(t *testing.T) {
	p := apitest.NewPool(t, 5, 2)
	r, vera := refusing{p, t, p.Admin()}, p.NewSession(p.NewUser("vera", core.RoleViewer))
	seats := func(rules string) string {
		r.set("PUT", "/api/v1/seat-rules/cad", rules)
		it := p.As(vera, "GET", "/api/v1/free-seats?consistency=linearizable", "").Wants(t, 200, "").Items()[0]
		refusal, _ := it["refusal"].(map[string]any)
		return fmt.Sprint(it["free_commit"], " ", it["free_overage"], " ", refusal["cause"], " ", len(apitest.AsList(it["rules"])))
	}
	for rules, want := range map[string]string{
		`{"reserve":[{"user":"ben","seats":2}]}`:               "3 2 <nil> 0",
		`{"reserve":[{"user":"vera@acme.example","seats":2}]}`: "5 2 <nil> 1",
		`{"max":[{"per":"user","seats":2}]}`:                   "2 0 <nil> 1",
		`{"max":[{"user":"vera@*","seats":0}]}`:                "0 0 over_limit 1",
		`{"include":[{"user":"ben"}]}`:                         "0 0 not_included 0",
		`{"include":[{"host":"ws-*"}]}`:                        "5 2 <nil> 0",
	} {
		require.Equal(t, want, seats(rules), rules)
	}
	require.Equal(t, "0 0 excluded 1", seats(`{"exclude":[{"user":"vera@acme.example"}]}`))
	today := func() []core.TodayKind { return kindsOf(todayOf(t, p.As(vera, "GET", pathToday, ""))) }
	for range core.RefusalsInARun {
		require.Empty(t, today())
		r.asks("")().Wants(t, 403, "seat_not_allowed")
	}
	p.Checkout("ben").Wants(t, 201, "")
	require.Equal(t, []core.TodayKind{"checkouts_refused"}, today())
	seats(`{}`)
	r.asks("")().Wants(t, 201, "")
	require.Empty(t, today())
	require.Contains(t, r.asks(`,"count":7`)().Wants(t, 409, "overage_max_exceeded").Text("seats_url"), p.Host())
}

// TestTodayOfUnusableLicenses: both sides see why a license that is sold gives no seat, and the customer gets a mail.
func TestTodayOfUnusableLicenses(t *testing.T) {
	vendor, _ := newStranger(t)
	p := apitest.NewPool(t, 1, 0)
	owner, operator := p.Admin(), "/v1/tenants/"+string(p.Tenant)
	both := func(want ...string) {
		t.Helper()
		for _, reply := range []*apitest.Reply{p.As(owner, "GET", pathToday, ""), apitest.VendorDo(t, vendor.Key, "GET", pathToday, "")} {
			var got []string
			for _, it := range todayOf(t, reply) {
				if it.Kind == core.TodayLicenseUnusable {
					got = append(got, it.Cause+string(it.Limit))
				}
			}
			require.Equal(t, want, got)
		}
	}
	subjects := func() (all []string) {
		for _, payload := range p.MailsOf(t, mails.KindAttention) {
			l, err := notify.Compose(mails.KindAttention, json.RawMessage(payload), "", core.English)
			require.NoError(t, err)
			all = append(all, l.Subject)
		}
		return all
	}
	apitest.AdminDo(t, "PATCH", operator, `{"plan":"free"}`).Wants(t, 200, "")
	id := vendor.NewLicense(apitest.Generation(p.Tenant, "davinci", "/contract/end_date", `"2099-12-31"`)).Wants(t, 201, "").Text("license_id")
	both()
	p.As(owner, "POST", "/api/v1/vendors/"+string(apitest.VendorOf(vendor))+"/accept", "").Wants(t, 200, "")
	both("plan10")
	require.Equal(t, []string{"Product davinci can’t be used: 21 seats are needed, and the plan has 10"}, subjects())

	p.As(owner, "PATCH", "/api/v1/plan", `{"plan":"startup"}`).Wants(t, 200, "")
	// This node runs no jobs, so the vendor finishes the delivery.
	apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/licenses/provision", fmt.Sprintf(`{"license_id":%q,"customer":{"crm_account_id":"ACC-%s"}}`, id, p.Tenant)).Wants(t, 200, "")
	both()

	apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/licenses/"+id+"/suspend", "").Wants(t, 200, "")
	both("suspended")
	require.Len(t, subjects(), 2)
	free := p.As(owner, "GET", "/api/v1/free-seats?consistency=linearizable&license_id="+id, "").Wants(t, 200, "")
	require.Equal(t, `0 "license_suspended"`, free.Member(t, "items", 0, "free_commit")+" "+free.Member(t, "items", 0, "refusal", "cause"))
	apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/licenses/"+id+"/resume", "").Wants(t, 200, "")
	both()

	apitest.AdminDo(t, "PATCH", operator, `{"status":"suspended"}`).Wants(t, 200, "")
	both("customer_suspended")
	apitest.AdminDo(t, "PATCH", operator, `{"status":"active"}`).Wants(t, 200, "")
	vendor.NewLicense(apitest.Generation(p.Tenant, "kept", "/auto_provision", "false")).Wants(t, 201, "")
	both("not_delivered")

	p.Post(apitest.PathCheckout, `{"product_id":"davinci","user":"ann"}`).Wants(t, 201, "")
	apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/licenses/"+id+"/revoke", "").Wants(t, 200, "")
	first := todayOf(t, p.As(owner, "GET", pathToday, ""))[0]
	require.Equal(t, []any{core.CauseRevoked, core.SeverityUrgent}, []any{first.Cause, first.Severity})
	require.Contains(t, subjects(), "Product davinci can’t be used: revoked, so running programs lose their seats after the grace period")
}

func TestInvitationPresetsAPlanThatFits(t *testing.T) {
	vendor, _ := apitest.NewVendor(t)
	customer := vendor.AbsentCustomer("a")
	apitest.VendorDo(t, vendor.Key, "POST", "/api/v1/contacts/"+string(customer)+"/invite", "{}").Wants(t, 200, "")
	l, err := notify.Compose(mails.KindSignUpInvitation, []byte(vendor.MailsOf(t, mails.KindSignUpInvitation)[0]), "", core.English)
	require.NoError(t, err)
	require.Contains(t, l.Text, "plan=startup")
}
