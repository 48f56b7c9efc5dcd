package api

import (
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// TestSettingsChangedAtOnce: changes of different members all count.
func TestSettingsChangedAtOnce(t *testing.T) {
	p := newPool(t, 1, 1)
	owner := p.newSession(p.newUser("owner", cloudlicenses.RoleOwner))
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
		defaults := map[cloudlicenses.ProductID]cloudlicenses.VendorID{}
		for i := range n {
			defaults[cloudlicenses.ProductID(fmt.Sprint("p", i))] = "v"
		}
		defaultVendors(&w, defaults)
		new(call).newCaps(&w, slices.Repeat([]capSet{{KeyID: "key-1", MaxUses: new(int64(0))}}, n))
		require.Equal(t, want, faultsAt(w))
	}
}
