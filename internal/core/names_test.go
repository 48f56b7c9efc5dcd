package core_test

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestNamesStay checks the texts that replicas store and clients compare: each is the name of its constant in
// snake case, without the prefix of its type.
func TestNamesStay(t *testing.T) {
	prefixes := map[string]string{
		"Why": "Why", "Code": "", "Layer": "Layer", "TodayKind": "Today", "Severity": "Severity", "CostAxis": "CostBy", "Role": "Role",
		"TenantStatus": "Tenant", "UserStatus": "User", "LeaseType": "Lease", "DisabledReason": "Disabled", "AlertRule": "Alert",
	}
	others := map[string]string{
		"OK": "", "LayerNone": "", "TenantPending": "pending_verification", "WhyDomainNotAllowed": "email_domain_not_allowed",
		"WhyNotAPrefix": "not_a_license_prefix", "WhyPrefixTaken": "license_prefix_taken", "WhyClientCAsFull": "client_cas_full",
	}
	words := regexp.MustCompile(`([a-z])([A-Z])`)
	afterCapitals := regexp.MustCompile(`([A-Z])([A-Z][a-z])`)
	files, err := filepath.Glob("*.go")
	require.NoError(t, err)
	found := map[string]bool{}
	for _, path := range files {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		require.NoError(t, err)
		for node := range ast.Preorder(file) {
			spec, ok := node.(*ast.ValueSpec)
			if !ok {
				continue
			}
			kind, name := fmt.Sprint(spec.Type), spec.Names[0].Name
			prefix, ok := prefixes[kind]
			if !ok {
				continue
			}
			want, ok := others[name]
			if !ok {
				parted := words.ReplaceAllString(strings.TrimPrefix(name, prefix), "${1}_$2")
				want = strings.ToLower(afterCapitals.ReplaceAllString(parted, "${1}_$2"))
			}
			require.Equal(t, strconv.Quote(want), spec.Values[0].(*ast.BasicLit).Value, name)
			found[kind] = true
		}
	}
	require.Len(t, found, len(prefixes))

	require.Equal(t, []core.CostAxis{"person", "key", "project", "department"}, core.CostAxes)
	require.Equal(t, "operator @ @vector-de INV-", fmt.Sprint(core.OperatorVendor, " ", core.OperatorsAccount, " ", core.VendorID("vector-de").Account(), " ", core.DefaultNumberPrefix))
}

// TestTodayItemsHaveOnlyTheirFacts checks the members of TodayItem in openapi.yaml.
func TestTodayItemsHaveOnlyTheirFacts(t *testing.T) {
	text, err := json.Marshal(core.Today{Items: []core.TodayItem{{}, {
		Kind: "a", Severity: "b", Since: time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC), LicenseID: "c", Product: "d", VendorID: "e", Vendor: "f", Domain: "g",
		CRMAccount: "h", Customer: "i", KeyID: "j", AppName: "k", Budget: "l", Policy: "m", Count: 1, Seats: 2, Wanted: 3, Full: true,
		People: 4, Waiting: 5, Days: 6, Date: "n", Percent: 7, Used: "8", Limit: "9", Currency: "o",
	}}})
	require.NoError(t, err)
	require.JSONEq(t, `{"omitted":0,"items":[{"kind":"","severity":""},{
		"kind":"a","severity":"b","since":"2026-06-01T00:00:00Z","license_id":"c","product_name":"d","vendor_id":"e","vendor_name":"f","vendor_domain":"g",
		"crm_account_id":"h","customer_name":"i","key_id":"j","app_name":"k","budget_name":"l","policy":"m","count":1,"seats":2,"wanted":3,"full":true,
		"people":4,"waiting":5,"days":6,"date":"n","percent":7,"used":8,"limit":9,"currency":"o"}]}`, string(text))
}

func TestEnglishUnlessGerman(t *testing.T) {
	for language, want := range map[core.Language]string{"": "seat", "en": "seat", "de": "Platz", "fr": "seat"} {
		require.Equal(t, want, core.In(language, "seat", "Platz"), language)
	}
}
