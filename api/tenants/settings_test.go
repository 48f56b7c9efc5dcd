package tenants

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
)

// TestWhatAChangeLeavesAlone: the machine keeps these parts, which somebody else may change at the same time.
func TestWhatAChangeLeavesAlone(t *testing.T) {
	const all = license.RuleDenyOverage | license.RuleCaps | license.RuleAcceptDomains | license.RuleDefaultVendors | license.RuleFingerprints |
		license.RuleAlerts | license.RuleDenyWaiting | license.RuleDenyKept
	for text, changed := range map[string]license.RuleParts{
		`{}`: 0, `{"overage":{},"vendors":{},"fingerprints":{}}`: 0,
		`{"overage":{"deny":false}}`: license.RuleDenyOverage, `{"overage":{"caps":[]}}`: license.RuleCaps,
		`{"overage":{"deny_waiting":false}}`: license.RuleDenyWaiting, `{"overage":{"deny_while_kept":true}}`: license.RuleDenyKept,
		`{"vendors":{"accept_domains":[]}}`: license.RuleAcceptDomains, `{"vendors":{"defaults":{}}}`: license.RuleDefaultVendors,
		`{"fingerprints":{"mode":"learn"}}`: license.RuleFingerprints, `{"alerts":{}}`: license.RuleAlerts,
	} {
		require.Equal(t, all&^changed, edgetest.DecodedAs[tenantSettingsChange](t, text).omitted(), text)
	}
}

func TestNumberOfVendorRules(t *testing.T) {
	for n, want := range map[int]string{1000: "", 1001: "vendors/accept_domains vendors/defaults overage/caps"} {
		var w problem.Fields
		require.Equal(t, []string{"vector.com"}, acceptedDomains(&w, slices.Repeat([]string{" Vector.com"}, n)))
		defaults := map[core.ProductID]core.VendorID{}
		for i := range n {
			defaults[core.ProductID(fmt.Sprint("p", i))] = "v"
		}
		defaultVendors(&w, defaults)
		newCaps(new(edge.Call), &w, slices.Repeat([]capSet{{KeyID: "key-1", MaxUses: new(int64(0))}}, n))
		require.Equal(t, want, apitest.FaultsAt(w))
	}
}
