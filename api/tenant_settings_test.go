package api

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestSettingsChangedAtOnce: changes of different members all count.
func TestSettingsChangedAtOnce(t *testing.T) {
	p := apitest.NewPool(t, 1, 1)
	owner := p.NewSession(p.NewUser("owner", core.RoleOwner))
	var changes sync.WaitGroup
	for _, change := range []string{
		`{"overage":{"deny":true}}`, fmt.Sprintf(`{"overage":{"caps":[{"license_id":%q,"max_uses":7}]}}`, p.License),
		`{"vendors":{"accept_domains":["vector.com"]}}`, `{"vendors":{"defaults":{"cad":"vector-de"}}}`,
		`{"fingerprints":{"mode":"enforce"}}`, `{"alerts":{"mail":false}}`,
	} {
		changes.Go(func() { p.As(owner, "PATCH", "/api/v1/settings", change).Wants(t, 200, "") })
	}
	changes.Wait()
	settings := string(p.As(owner, "GET", "/api/v1/settings?consistency=linearizable", "").Wants(t, 200, "").Raw)
	for _, want := range []string{`"deny":true`, `"max_uses":7`, `["vector.com"]`, `{"cad":"vector-de"}`, `"enforce"`, `"mail":false`} {
		require.Contains(t, settings, want)
	}
}

// TestRulesAsTheyAreSet: in order, and with each cap in its license's currency.
func TestRulesAsTheyAreSet(t *testing.T) {
	node := apitest.NewProbe(t)
	_, p, yen := apitest.Licensed(t, "/entitlement/pricing/currency", `"JPY"`)
	session := p.Admin()
	_, key := p.NewKey(core.ScopeCheckout, time.Time{})
	set := func(body string) *license.SetRules {
		node.Ask(p.Host(), session, "PATCH", "/api/v1/settings", body).Wants(t, 200, "")
		return apitest.Proposed[license.SetRules](node, "OpRules")
	}
	sent := set(fmt.Sprintf(`{"vendors":{"accept_domains":["b.example","a.example"],"defaults":{"d":"v","b":"w","c":"v","a":"x"}},"fingerprints":{"mode":"learn"},
		"overage":{"caps":[{"license_id":%q,"max_cost":3},{"license_id":%q,"max_cost":3},{"key_id":%q,"max_uses":2,"max_cost":null}]}}`, yen, p.License, key))
	require.Equal(t, license.RuleDenyOverage|license.RuleDenyWaiting|license.RuleDenyKept|license.RuleAlerts, sent.Keep)
	require.Empty(t, sent.Rules.Fingerprints)
	require.Equal(t, []string{"b.example", "a.example"}, sent.Rules.AcceptDomains)
	require.Equal(t, "[{a x} {b w} {c v} {d v}]", fmt.Sprint(sent.Rules.DefaultVendors))
	require.Equal(t, []license.Cap{
		{LicenseID: core.LicenseID(yen), MaxUses: -1, MaxMinor: 3, Currency: "JPY"}, {LicenseID: p.License, MaxUses: -1, MaxMinor: 300, Currency: "EUR"},
		{KeyID: key, MaxUses: 2, MaxMinor: -1},
	}, sent.Rules.Caps)

	reviewed := func(body string) bool {
		set(body)
		return slices.Contains(node.Steps, apitest.Step{Name: "license.QueryUnreviewed", Replica: false})
	}
	require.Equal(t, []bool{false, true, false}, []bool{reviewed(`{"fingerprints":{"mode":"learn"}}`), reviewed(`{"fingerprints":{"mode":"alert"}}`), reviewed(`{}`)})
	require.Empty(t, failSteps(t, node, &routeCall{p.Host(), "PATCH", "", always(session), userRow{
		always("/api/v1/settings"), always(`{"fingerprints":{"mode":"enforce"},"vendors":{"accept_domains":["a.example"]}}`), 200,
	}}))
}
