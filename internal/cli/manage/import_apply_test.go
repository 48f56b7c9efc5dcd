package manage

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/transfer/importer"
)

const (
	importDay    = "2026-06-01"
	importHeader = "KIND|NAME|RESULT|REMARK\n"
	leftToTenant = "\nGroups and seat rules are left to the tenant: neither CLOUDLICENSES_TOKEN nor CLOUDLICENSES_EMAIL is set.\n"
	leftToVendor = "\nProducts and licenses are left to the vendor: CLOUDLICENSES_VENDOR_KEY is not set.\n"
	noTerms      = `"seat_terms":{"linger_seconds":0,"max_borrow_days":0,"named_user_change_days":0,"named_users":0}`
)

func listOf(items ...string) []string {
	return []string{`{"items":[` + strings.Join(items, ",") + `]}`}
}

// vendorWith has the product cad, and the customer acme with some licenses.
func vendorWith(licenses ...string) clitest.Script {
	return clitest.Script{
		"GET /api/v1/products": listOf(`{"product_id":"cad"}`),
		"GET /api/v1/licenses?consistency=linearizable&limit=100&tenant_id=acme": listOf(licenses...),
		"GET /api/v1/customers/search?consistency=linearizable&tenant_id=acme":   {`{"customer":{"crm_account_id":"A1","company_name":"Acme"}}`},
		"POST /api/v1/licenses/generate":                                         {`{"license_id":"new","status":"provisioned"}`},
	}
}

func tenantWith(licenses, groups, rules []string) clitest.Script {
	return clitest.Script{"GET /api/v1/login": {`{"tenant_id":"acme"}`}, "GET /api/v1/licenses": licenses, "GET /api/v1/groups": groups, "GET /api/v1/seat-rules": rules}
}

func issuedCAD(id, status, start, end string, seats int) string {
	return fmt.Sprintf(`{"license_id":%q,"status":%q,"product":{"id":"cad"},"entitlement":{"commit_qty":%d},"contract":{"start_date":%q,"end_date":%q}}`, id, status, seats, start, end)
}

func plannedCAD(licenses ...importer.License) *importer.Plan {
	return &importer.Plan{Products: []importer.Product{{ID: "cad", Name: "CAD", Licenses: licenses}}}
}

// applyImport carries a plan out with the credentials for the servers that are not nil, and returns what is printed.
func applyImport(t *testing.T, vendor, tenant *clitest.Scripted, flags importFlags, plan *importer.Plan) (string, error) {
	variables := map[string]string{}
	if vendor != nil {
		variables[vendorURLEnv], variables[vendorKeyEnv] = vendor.URL, "key"
	}
	if tenant != nil {
		variables[licenseclient.EnvServerURL], variables[sessionEnv] = tenant.URL, "session"
	}
	importWith(t, variables)
	job := &importJob{importFlags: &flags, plan: plan, today: importDay}
	err := job.run(t.Context())
	var out strings.Builder
	job.print(&out)
	return clitest.Columns(out.String()), err
}

func TestImportRefusesDoubtfulPlans(t *testing.T) {
	const goesOn = "--apply needs"
	products := plannedCAD().Products
	mistake := importer.Plan{Products: products, Notes: []importer.Note{{Kind: importer.NotUnderstood}}}
	two := importer.Plan{Products: products, Daemons: []string{"a", "b"}}
	for _, c := range []struct {
		plan  importer.Plan
		flags importFlags
		want  string
	}{
		{mistake, importFlags{}, "lines were not understood"},
		{mistake, importFlags{ignoreErrors: true}, goesOn},
		{importer.Plan{}, importFlags{}, "nothing to import"},
		{importer.Plan{Groups: []importer.Group{{}}, Notes: []importer.Note{{Kind: importer.Differs}}}, importFlags{}, goesOn},
		{two, importFlags{}, "several vendors (a, b)"},
		{two, importFlags{options: importer.Options{Daemons: two.Daemons}}, goesOn},
	} {
		_, err := applyImport(t, nil, nil, c.flags, &c.plan)
		require.ErrorContains(t, err, c.want)
	}
}

func TestImportNeedsItsTenant(t *testing.T) {
	plan := plannedCAD(importer.License{Start: importDay, End: importer.Forever, Seats: 1})
	vendor := clitest.Play(t, vendorWith())
	_, err := applyImport(t, vendor, nil, importFlags{}, plan)
	require.ErrorContains(t, err, "--tenant is missing")
	out, err := applyImport(t, vendor, nil, importFlags{}, plannedCAD())
	require.NoError(t, err, "without licenses the vendor has nothing to do")
	require.Empty(t, out)

	replies := tenantWith(listOf(), listOf(), nil)
	_, err = applyImport(t, vendor, clitest.Play(t, replies), importFlags{tenant: "other"}, plan)
	require.ErrorContains(t, err, "is not the URL of the tenant other")
	_, err = applyImport(t, vendor, clitest.Play(t, clitest.Script{"GET /api/v1/login": {"{}"}}), importFlags{}, plan)
	require.ErrorContains(t, err, "is not the URL of the tenant")
	out, err = applyImport(t, vendor, clitest.Play(t, replies), importFlags{}, plan)
	require.ErrorContains(t, err, "404")
	require.Empty(t, out, "half a comparison is not shown")
	require.Empty(t, vendor.Changed())
}

func TestImportMakesProductAndLicense(t *testing.T) {
	s := clitest.Play(t, clitest.Script{
		"GET /api/v1/login": {`{"tenant_id":"acme"}`}, "GET /api/v1/products": listOf(), "GET /api/v1/licenses": listOf(), "GET /api/v1/groups": listOf(),
		"GET /api/v1/seat-rules": listOf(), "GET /api/v1/customers/search": {"{}"}, "POST /api/v1/licenses/generate": {`{"license_id":"new","status":"waiting_for_tenant"}`},
	})
	plan := plannedCAD(importer.License{Start: importDay, End: "2026-12-31", Seats: 3, Overage: 2, Version: "<=4"})
	plan.Products[0].Rules.IdleSeconds = 900
	plan.Products = append(plan.Products, importer.Product{ID: "fem", Rules: importer.Rules{BorrowLowWater: 1}})
	_, err := applyImport(t, s, s, importFlags{}, plan)
	require.ErrorContains(t, err, "acme is not a customer of this vendor yet")
	out, err := applyImport(t, s, s, importFlags{crmAccount: "A7", currency: "CHF"}, plan)
	require.NoError(t, err)
	require.Equal(t, importHeader+"seat rules|cad|created|-\nseat rules|fem|created|no license of this product yet; if it has another id, use --product\n"+
		"product|cad|created|-\nlicense|cad|created|new (waiting_for_tenant)\n", out)
	require.Equal(t, []string{
		`PUT /api/v1/seat-rules/cad {"idle_timeout_seconds":900}`, `PUT /api/v1/seat-rules/fem {"borrow_lowwater":1}`,
		`POST /api/v1/products {"name":"CAD","product_id":"cad"}`,
		`POST /api/v1/licenses/generate {"contract":{"end_date":"2026-12-31","start_date":"2026-06-01"},"crm_opportunity_id":"import-acme-1",` +
			`"customer":{"crm_account_id":"A7","name":"acme","tenant_id":"acme"},"entitlement":{"commit_qty":3,"max_overage":2,` +
			`"pricing":{"commit_fee_monthly":0,"currency":"CHF","overage_per_use":0},` + noTerms + `,"total_licenses":5},"product":{"id":"cad","name":"CAD","version":"\u003c=4"}}`,
	}, s.Changed())
}

func TestImportFindsTheCustomer(t *testing.T) {
	license := func(status string) string {
		return `{"status":"` + status + `","product":{"id":"fem"},"customer":{"crm_account_id":"A2","name":"Acme Ltd"}}`
	}
	for _, c := range []struct{ status, account, name, want string }{
		{"revoked", "", "", `"crm_account_id":"A1","name":"Acme"`},
		{"waiting_for_tenant", "", "", `"crm_account_id":"A2","name":"Acme Ltd"`},
		{"provisioned", "A3", "Own", `"crm_account_id":"A3","name":"Own"`},
	} {
		s := clitest.Play(t, vendorWith(license(c.status)))
		_, err := applyImport(t, s, nil, importFlags{tenant: "acme", crmAccount: c.account, customerName: c.name}, plannedCAD(importer.License{Start: importDay, End: importer.Forever}))
		require.NoError(t, err)
		require.Contains(t, s.Changed()[0], c.want)
	}
}

func TestImportUsesTheCaseOfProductsThatExist(t *testing.T) {
	replies := vendorWith(`{"status":"revoked","product":{"id":"Fem"}}`)
	replies["GET /api/v1/products"] = listOf(`{"product_id":"CAD"}`, `{"product_id":"CAM"}`, `{"product_id":"cam"}`)
	one := []importer.License{{Start: importDay, End: importer.Forever}}
	out, err := applyImport(t, clitest.Play(t, replies), nil, importFlags{tenant: "acme"},
		&importer.Plan{Products: []importer.Product{{ID: "cad", Licenses: one}, {ID: "cam", Licenses: one}, {ID: "fem", Licenses: one}}})
	require.NoError(t, err)
	require.Regexp(t, `\nproduct\|CAD\|unchanged.*\n.*\nproduct\|cam\|unchanged.*\n.*\nproduct\|Fem\|created`, out)
}

func TestImportComparesLicenses(t *testing.T) {
	const ok = "provisioned"
	now := importer.License{Start: importDay, End: "2026-12-31", Seats: 3}
	later := importer.License{Start: "2027-01-01", End: importer.Forever, Seats: 2}
	issuedNow, issuedLater := issuedCAD("a", ok, "2026-01-01", "2026-12-31", 3), issuedCAD("b", ok, "2027-01-01", "", 2)
	renewing := strings.Replace(issuedCAD("a", ok, "2026-01-01", "2027-03-31", 3), `"contract":{`, `"contract":{"auto_renew":true,`, 1)
	patch := func(id, contract string, seats int) string {
		return fmt.Sprintf(`PATCH /api/v1/licenses/%s {"contract":{%s},"entitlement":{"commit_qty":%d,"max_overage":0,%s,"total_licenses":%[3]d},"product":{"version":""}}`, id, contract, seats, noTerms)
	}
	for name, c := range map[string]struct {
		issued       []string
		planned      []importer.License
		result, diff string
		changes      []string // a part of each
		refusal      string
	}{
		"the same": {issued: []string{issuedLater, issuedCAD("past", ok, "2025-01-01", "2025-12-31", 9), issuedNow}, planned: []importer.License{now, later}, result: "unchanged|a, b"},
		"the same terms": {
			issued:  []string{`{"license_id":"a","status":"provisioned","product":{"id":"cad","version":"4"},"entitlement":{"commit_qty":1,"max_overage":1,"seat_terms":{"named_users":2}}}`},
			planned: []importer.License{{End: importer.Forever, Seats: 1, Overage: 1, Version: "4", Terms: importer.Terms{NamedUsers: 2}}}, result: "unchanged|a",
		},
		"none":        {planned: []importer.License{now, later}, result: "created|new, new", changes: []string{"import-acme-1", "import-acme-2"}},
		"interrupted": {issued: []string{issuedNow}, planned: []importer.License{now, later}, result: "created|a, new", changes: []string{`"2027-01-01"},"crm_opportunity_id":"import-acme-2"`}},
		"revoked": {
			issued: []string{issuedCAD("r", "revoked", "2026-01-01", "", 3)}, planned: []importer.License{now},
			result: "overwritten|new", diff: "- revoked r\n  + until 2026-12-31: commit_qty 3", changes: []string{"import-acme-2"},
		},
		"revoked and replaced": {issued: []string{issuedCAD("r", "revoked", "2026-01-01", "", 3), issuedNow}, planned: []importer.License{now}, result: "unchanged|a"},
		"other seats": {
			issued: []string{issuedCAD("a", ok, importDay, "2026-12-31", 1), issuedCAD("r", "revoked", "2026-01-01", "", 3)}, planned: []importer.License{now},
			result: "overwritten|a", diff: "- until 2026-12-31: commit_qty 1\n  + until 2026-12-31: commit_qty 3", changes: []string{patch("a", `"end_date":"2026-12-31"`, 3)},
		},
		"those that grow come last, the latest first": {
			issued: []string{issuedCAD("a", ok, "2026-01-01", "2026-09-30", 3), issuedCAD("b", ok, "2026-10-01", "2027-09-30", 2)}, planned: []importer.License{now, later}, result: "overwritten|a, b",
			changes: []string{patch("b", `"auto_renew":false,"end_date":"9999-12-31","start_date":"2027-01-01"`, 2), patch("a", `"auto_renew":false,"end_date":"2026-12-31"`, 3)},
		},
		"one that shrinks goes on renewing": {
			issued: []string{renewing}, planned: []importer.License{now}, result: "overwritten|a", changes: []string{patch("a", `"auto_renew":true,"end_date":"2026-12-31"`, 3)},
		},
		"one that loses its end stops renewing": {
			issued: []string{renewing}, planned: []importer.License{{Start: importDay, End: importer.Forever, Seats: 3}}, result: "overwritten|a",
			changes: []string{patch("a", `"auto_renew":false,"end_date":"9999-12-31"`, 3)},
		},
		"those that shrink come first": {
			issued: []string{issuedCAD("a", ok, "2026-01-01", "2027-03-31", 3), issuedCAD("b", ok, "2027-04-01", "", 2)}, planned: []importer.License{now, later}, result: "overwritten|a, b",
			changes: []string{"licenses/a ", "licenses/b "},
		},
		"one that is the same stays": {
			issued: []string{issuedNow, issuedCAD("b", ok, "2027-01-01", "", 9)}, planned: []importer.License{now, later}, result: "overwritten|a, b", changes: []string{"licenses/b "},
		},
		"one that shrinks before one that grows": {
			issued: []string{issuedCAD("a", ok, "2026-01-01", "2026-09-30", 3), issuedCAD("b", ok, "2026-10-01", "", 2)}, planned: []importer.License{now, later}, result: "overwritten|a, b",
			changes: []string{"licenses/b ", "licenses/a "},
		},
		"revoked twice": {
			issued: []string{issuedNow, issuedCAD("r", "revoked", "2027-01-01", "", 2), issuedCAD("s", "revoked", "2027-02-01", "", 2)}, planned: []importer.License{now, later},
			result: "overwritten|a, new", changes: []string{"import-acme-4"}, diff: "- revoked r\n  - revoked s\n  + from 2027-01-01: commit_qty 2",
		},
		"one that has not begun moves": {issued: []string{issuedCAD("b", ok, "2026-07-01", "", 2)}, planned: []importer.License{later}, result: "overwritten|b", changes: []string{`"start_date":"2027-01-01"`}},
		"one that has begun can't":     {issued: []string{issuedCAD("a", ok, importDay, "", 2)}, planned: []importer.License{later}, refusal: "let a end before 2027-01-01 first"},
		"one too many":                 {issued: []string{issuedNow, issuedCAD("b", ok, "2026-12-31", "", 2)}, planned: []importer.License{now}, refusal: "revoke b first"},
		"only a later one":             {planned: []importer.License{later}, result: "created|new", changes: []string{"import-acme-1"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := clitest.Play(t, vendorWith(c.issued...))
			out, err := applyImport(t, s, nil, importFlags{tenant: "acme", onConflict: conflictOverwrite}, plannedCAD(c.planned...))
			require.Len(t, s.Changed(), len(c.changes))
			if c.refusal != "" {
				require.EqualError(t, err, "nothing was changed, since the license of cad can't be overwritten: "+c.refusal+", or use --add-on if the files are a further order")
				return
			}
			require.NoError(t, err)
			require.Contains(t, out, importHeader+"product|cad|unchanged|-\nlicense|cad|"+c.result+"\n")
			require.True(t, strings.HasSuffix(out, c.diff+"\n"+leftToTenant), out)
			for i, part := range c.changes {
				require.Contains(t, s.Changed()[i], part)
			}
		})
	}
}

func TestImportLeavesAGroupThatIsTheSame(t *testing.T) {
	s := clitest.Play(t, tenantWith(listOf(), listOf(`{"name":"crash","users":["ann"]}`), listOf()))
	out, err := applyImport(t, nil, s, importFlags{}, &importer.Plan{Groups: []importer.Group{{Name: "crash", Users: []string{"ann"}}}})
	require.NoError(t, err)
	require.Equal(t, importHeader+"group|crash|unchanged|-\n"+leftToVendor, out)
	require.Empty(t, s.Changed())
}

func TestImportSettlesConflicts(t *testing.T) {
	idle := importer.Rules{IdleSeconds: 900}
	plan := &importer.Plan{
		Groups: []importer.Group{{Name: "crash", Users: []string{"ben"}}, {Name: "empty"}, {Name: "guests"}, {Name: "new", Hosts: []string{"h"}}},
		Products: []importer.Product{
			{ID: "cad", Rules: idle}, {ID: "cam"}, {ID: "fem", Rules: idle}, {ID: "none"}, {ID: "other", Rules: idle, Licenses: []importer.License{{}}},
		},
	}
	replies := tenantWith(
		listOf(`{"product_id":"CAD"}`, `{"product_id":"cam"}`, `{"product_id":"fem"}`),
		listOf(`{"name":"crash","users":["ann"],"email_domains":["a.example"],"sso_groups":["cae"]}`, `{"name":"guests","users":["eve"]}`),
		listOf(`{"product_id":"CAD","idle_timeout_seconds":600}`, `{"product_id":"cam","borrow_lowwater":1}`, `{"product_id":"fem","idle_timeout_seconds":900}`))
	const printed = importHeader + "group|crash|%[1]s|-\ngroup|empty|%[2]s|has no members yet\n" +
		"group|guests|unchanged|keeps its members, since no file lists any; a GROUP line without members takes them away\ngroup|new|%[2]s|-\n" +
		"seat rules|CAD|%[1]s|-\nseat rules|cam|unchanged|the files have none for this product\nseat rules|fem|unchanged|-\n" +
		"seat rules|other|%[2]s|no license of this product yet; if it has another id, use --product\n" +
		"\ngroup crash:\n  - user ann\n  + user ben\n\nseat rules CAD:\n  - idle_timeout_seconds 600\n  + idle_timeout_seconds 900\n" + leftToVendor
	const (
		crash   = `PUT /api/v1/groups/crash {"email_domains":["a.example"],"name":"crash","sso_groups":["cae"],"users":["ben"]}`
		empty   = `PUT /api/v1/groups/empty {"name":"empty"}`
		created = `PUT /api/v1/groups/new {"hosts":["h"],"name":"new"}`
		cad     = `PUT /api/v1/seat-rules/CAD {"idle_timeout_seconds":900}`
		other   = `PUT /api/v1/seat-rules/other {"idle_timeout_seconds":900}`
	)
	for _, c := range []struct {
		onConflict, existing, missing string
		changes                       []string
	}{
		{conflictStop, "differs", "not made", nil},
		{conflictKeep, "kept", "created", []string{empty, created, other}},
		{conflictOverwrite, "overwritten", "created", []string{crash, empty, created, cad, other}},
	} {
		s := clitest.Play(t, replies)
		out, err := applyImport(t, nil, s, importFlags{onConflict: c.onConflict}, plan)
		require.Equal(t, c.changes == nil, err != nil, err)
		require.Equal(t, fmt.Sprintf(printed, c.existing, c.missing), out)
		require.Equal(t, c.changes, s.Changed())
	}
}

// TestImportStopsAtARefusal: nothing is changed unless all was read, and nothing after a change that fails.
func TestImportStopsAtARefusal(t *testing.T) {
	plan := plannedCAD(importer.License{Start: importDay, End: "2026-12-31", Seats: 3}, importer.License{Start: "2027-01-01", End: "2027-12-31", Seats: 2}, importer.License{Start: "2028-01-01", End: importer.Forever, Seats: 1})
	vendor, tenant := vendorWith(issuedCAD("a", "provisioned", importDay, "2026-12-31", 1)), tenantWith(listOf(), listOf(), listOf())
	vendor["PATCH /api/v1/licenses/a"] = []string{"{}"}
	for _, replies := range []clitest.Script{vendor, tenant} {
		for request, reply := range maps.Clone(replies) {
			replies[request] = []string{"500 broken"}
			s := clitest.Play(t, vendor)
			out, err := applyImport(t, s, clitest.Play(t, tenant), importFlags{onConflict: conflictOverwrite}, plan)
			require.ErrorContains(t, err, "broken", request)
			if strings.HasPrefix(request, "GET") {
				require.Empty(t, s.Changed(), request)
			} else {
				require.Regexp(t, "^license cad: .*; the same command goes on from here$", err.Error())
				require.Contains(t, out, "license|cad|differs|a;")
				require.Len(t, s.Changed(), map[bool]int{true: 1, false: 2}[strings.HasPrefix(request, "PATCH")])
			}
			replies[request] = reply
		}
	}
}
