package api

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestSettingsChangedAtOnce: changes of different members all count.
func TestSettingsChangedAtOnce(t *testing.T) {
	p := newPool(t, 1, 1)
	owner := p.newSession(p.newUser("owner", core.RoleOwner))
	var changes sync.WaitGroup
	for _, change := range []string{
		`{"overage":{"deny":true}}`, fmt.Sprintf(`{"overage":{"caps":[{"license_id":%q,"max_uses":7}]}}`, p.license),
		`{"vendors":{"accept_domains":["vector.com"]}}`, `{"vendors":{"defaults":{"cad":"vector-de"}}}`,
		`{"fingerprints":{"mode":"enforce"}}`, `{"alerts":{"mail":false}}`,
	} {
		changes.Go(func() { p.as(owner, "PATCH", "/api/v1/settings", change).wants(t, 200, "") })
	}
	changes.Wait()
	settings := string(p.as(owner, "GET", "/api/v1/settings?consistency=linearizable", "").wants(t, 200, "").raw)
	for _, want := range []string{`"deny":true`, `"max_uses":7`, `["vector.com"]`, `{"cad":"vector-de"}`, `"enforce"`, `"mail":false`} {
		require.Contains(t, settings, want)
	}
}

// TestWhatAChangeLeavesAlone: the machine keeps these parts, which somebody else may change at the same time.
func TestWhatAChangeLeavesAlone(t *testing.T) {
	const all = license.RuleDenyOverage | license.RuleCaps | license.RuleAcceptDomains | license.RuleDefaultVendors | license.RuleFingerprints | license.RuleAlerts
	for text, changed := range map[string]license.RuleParts{
		`{}`: 0, `{"overage":{},"vendors":{},"fingerprints":{}}`: 0,
		`{"overage":{"deny":false}}`: license.RuleDenyOverage, `{"overage":{"caps":[]}}`: license.RuleCaps,
		`{"vendors":{"accept_domains":[]}}`: license.RuleAcceptDomains, `{"vendors":{"defaults":{}}}`: license.RuleDefaultVendors,
		`{"fingerprints":{"mode":"learn"}}`: license.RuleFingerprints, `{"alerts":{}}`: license.RuleAlerts,
	} {
		require.Equal(t, all&^changed, decodedAs[tenantSettingsChange](t, text).omitted(), text)
	}
}

func TestNumberOfVendorRules(t *testing.T) {
	for n, want := range map[int]string{1000: "", 1001: "vendors/accept_domains vendors/defaults overage/caps"} {
		var w fieldErrors
		require.Equal(t, []string{"vector.com"}, acceptedDomains(&w, slices.Repeat([]string{" Vector.com"}, n)))
		defaults := map[core.ProductID]core.VendorID{}
		for i := range n {
			defaults[core.ProductID(fmt.Sprint("p", i))] = "v"
		}
		defaultVendors(&w, defaults)
		new(call).newCaps(&w, slices.Repeat([]capSet{{KeyID: "key-1", MaxUses: new(int64(0))}}, n))
		require.Equal(t, want, faultsAt(w))
	}
}

// TestRulesAsTheyAreSet: in order, with each cap in its license's currency, and in a form that the cluster's format has.
func TestRulesAsTheyAreSet(t *testing.T) {
	node := newProbe(t)
	_, p, yen := licensed(t, "/entitlement/pricing/currency", `"JPY"`)
	session := p.admin()
	_, key := p.newKey(core.ScopeCheckout, time.Time{})
	set := func(body string) *license.SetRules {
		node.ask(p.host(), session, "PATCH", "/api/v1/settings", body).wants(t, 200, "")
		return proposed[license.SetRules](node, "OpRules")
	}
	node.format = fsm.FirstFormat
	require.Zero(t, set(`{"fingerprints":{"mode":"learn"}}`).Keep)

	node.format = fsm.LatestFormat
	sent := set(fmt.Sprintf(`{"vendors":{"accept_domains":["b.example","a.example"],"defaults":{"d":"v","b":"w","c":"v","a":"x"}},"fingerprints":{"mode":"learn"},
		"overage":{"caps":[{"license_id":%q,"max_cost":3},{"license_id":%q,"max_cost":3},{"key_id":%q,"max_uses":2,"max_cost":null}]}}`, yen, p.license, key))
	require.Equal(t, license.RuleDenyOverage|license.RuleAlerts, sent.Keep)
	require.Empty(t, sent.Rules.Fingerprints)
	require.Equal(t, []string{"b.example", "a.example"}, sent.Rules.AcceptDomains)
	require.Equal(t, "[{a x} {b w} {c v} {d v}]", fmt.Sprint(sent.Rules.DefaultVendors))
	require.Equal(t, []license.Cap{
		{LicenseID: core.LicenseID(yen), MaxUses: -1, MaxMinor: 3, Currency: "JPY"}, {LicenseID: p.license, MaxUses: -1, MaxMinor: 300, Currency: "EUR"},
		{KeyID: key, MaxUses: 2, MaxMinor: -1},
	}, sent.Rules.Caps)

	reviewed := func(body string) bool {
		set(body)
		return slices.Contains(node.steps, step{"license.QueryUnreviewed", false})
	}
	require.Equal(t, []bool{false, true, false}, []bool{reviewed(`{"fingerprints":{"mode":"learn"}}`), reviewed(`{"fingerprints":{"mode":"alert"}}`), reviewed(`{}`)})
	require.Empty(t, failSteps(t, node, &routeCall{p.host(), "PATCH", "", always(session), userRow{
		always("/api/v1/settings"), always(`{"fingerprints":{"mode":"enforce"},"vendors":{"accept_domains":["a.example"]}}`), 200,
	}}))
}
