package client

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// seats returns the committed seats of a product's licenses that have begun.
func (s *importSite) seats(t *testing.T, product string) (seats float64) {
	t.Helper()
	for _, item := range s.licenses(t, product) {
		l := item.(map[string]any)
		if l["contract"].(map[string]any)["start_date"].(string) <= time.Now().UTC().Format(time.DateOnly) {
			seats += l["entitlement"].(map[string]any)["commit_qty"].(float64)
		}
	}
	return seats
}

// grant returns the reply to a checkout that succeeds.
func (s *importSite) grant(t *testing.T, product, user, version string) map[string]any {
	t.Helper()
	status, reply := s.call(t, "POST", s.Demo.TenantURL+"/api/v1/licenses/checkout", s.Demo.APIKey, fmt.Sprintf(`{"product_id": %q, "user": %q, "version": %q}`, product, user, version))
	require.Equal(t, http.StatusCreated, status, reply)
	return reply
}

// settled requires that importing files once more changes nothing, in any way of settling conflicts.
func (s *importSite) settled(t *testing.T, args string) {
	t.Helper()
	for _, way := range []string{"stop", "overwrite"} {
		require.NotRegexp(t, "created|overwritten", s.applies(t, s.both(), args+" --on-conflict "+way), way)
	}
}

func (s *importSite) testOrders(t *testing.T) {
	const first = "INCREMENT Mesh acmed 11.10 permanent 3 VENDOR_STRING=\"edition=pro\" SIGN=A0\n"
	s.write(t, "first.lic", first)
	s.write(t, "more.lic", "INCREMENT Mesh acmed 11.2 NEXT_YEAR 1 SIGN=A1\n")
	s.write(t, "same.lic", "INCREMENT Mesh acmed 11.2 NEXT_YEAR 1 SIGN=A2\n")
	s.applies(t, s.both(), "flexnet first.lic")
	require.Equal(t, "version_not_allowed", s.checkout(t, "Mesh", "anna", `, "version": "11.2"`))
	require.Equal(t, map[string]any{"vendor_string": "edition=pro"}, s.grant(t, "Mesh", "anna", "11.10")["attributes"])

	require.Regexp(t, `created .*the tenant also has \S+ \(permanent, commit_qty 3\)`, s.imports(t, 0, s.both(), "flexnet more.lic --apply"))
	require.Equal(t, map[string]any{"vendor_string": ""}, s.grant(t, "Mesh", "ben", "11.2")["attributes"])
	require.Contains(t, s.imports(t, 1, s.both(), "flexnet same.lic --apply"), "use --add-on", "it may only have a new signature")
	s.applies(t, s.both(), "flexnet same.lic --add-on")
	for _, files := range []string{"first.lic", "more.lic", "same.lic more.lic first.lic"} {
		s.settled(t, "flexnet "+files)
	}
	require.EqualValues(t, 5, s.seats(t, "mesh"))

	s.write(t, "first.lic", first+"UPGRADE Mesh acmed 11.0 12.0 permanent 1 SIGN=A3\n")
	s.write(t, "status.txt", "Users of Mesh:  (Total of 5 licenses issued;  Total of 0 licenses in use)\n")
	const all = "flexnet first.lic more.lic same.lic"
	s.imports(t, 1, s.both(), all+" --apply")
	s.applies(t, s.both(), all+" --on-conflict keep")
	s.settled(t, "flexnet status.txt")
	require.EqualValues(t, 5, s.seats(t, "mesh"))
	s.applies(t, s.both(), all+" --on-conflict overwrite")
	s.settled(t, all)
	require.EqualValues(t, 5, s.seats(t, "mesh"))
	s.grant(t, "Mesh", "carl", "12.0")
	require.Equal(t, "license_unavailable", s.checkout(t, "Mesh", "dora", `, "version": "12.0"`))

	s.write(t, "year1.lic", "INCREMENT post acmed 1.0 NEXT_YEAR 2 SIGN=B0\n")
	s.write(t, "year2.lic", "INCREMENT post acmed 1.0 IN_TWO_YEARS 2 SIGN=B1\n")
	s.write(t, "large.lic", "INCREMENT post acmed 1.0 permanent 3 SIGN=B2\n")
	s.applies(t, s.both(), "flexnet year1.lic")
	require.Contains(t, s.imports(t, 1, s.both(), "flexnet year2.lic --apply"), "use --add-on")
	s.applies(t, s.both(), "flexnet year2.lic --on-conflict overwrite")
	s.settled(t, "flexnet year2.lic")
	require.EqualValues(t, 2, s.seats(t, "post"))
	s.applies(t, s.both(), "flexnet large.lic --add-on")
	s.settled(t, "flexnet large.lic --add-on")
	require.EqualValues(t, 5, s.seats(t, "post"))
}

// testDoubts imports files that may add to the tenant's seats or replace them, one after the other.
func (s *importSite) testDoubts(t *testing.T) {
	for name, text := range map[string]string{
		"long":    "INCREMENT cast acmed 1.0 IN_TWO_YEARS 10 SIGN=C0",
		"short":   "INCREMENT cast acmed 1.0 NEXT_YEAR 8 SIGN=C1",
		"bought":  "INCREMENT mill acmed 1.0 permanent 10 ISSUED=1-jan-2021 SIGN=B0",
		"trial":   "INCREMENT mill acmed 1.0 NEXT_YEAR 3 ISSUED=1-jan-2020 SIGN=B1",
		"undated": "INCREMENT mill acmed 1.0 NEXT_YEAR 3 SIGN=B2",
		"feature": "FEATURE mill acmed 1.0 NEXT_YEAR 3 ISSUED=1-jan-2022 SIGN=B3",
		"order":   "INCREMENT mill acmed 1.0 NEXT_YEAR 2 START=1-jan-2022 SIGN=B4",
		"renewed": "INCREMENT mill acmed 1.0 IN_TWO_YEARS 2 ISSUED=1-jan-2023 SIGN=B5",
		"ten":     "INCREMENT weld acmed 1.0 NEXT_YEAR 10 SIGN=D0",
		"eight":   "INCREMENT weld acmed 1.0 NEXT_YEAR 8 SIGN=D1",
		"renewal": "INCREMENT weld acmed 1.0 permanent 9 SIGN=D2",
		"less":    "INCREMENT weld acmed 1.0 IN_TWO_YEARS 4 SIGN=D3",
		"trim":    "INCREMENT trim acmed 1.0 permanent 3 SIGN=E0",
		"upgrade": "UPGRADE trim acmed 1.0 2.0 permanent 3 SIGN=E1",
		"fold":    "INCREMENT fold acmed 1.0 permanent 3 SIGN=F0",
		"bend":    "INCREMENT bend acmed 1.0 permanent 3 SUPERSEDE=fold ISSUED=1-jan-2020 SIGN=F1",
		"report":  "Users of saw:  (Total of 6 licenses issued;  Total of 0 licenses in use)",
		"suite":   "PACKAGE shop acmed 1.0 COMPONENTS=saw OPTIONS=SUITE SIGN=90\nINCREMENT shop acmed 1.0 permanent 6 SIGN=91",
		"first":   "INCREMENT press acmed 1.0 31-dec-2090 3 SIGN=A0",
		"next":    "INCREMENT press acmed 1.0 31-dec-2091 3 START=1-jan-2091 SIGN=A1",
	} {
		s.write(t, name, text+"\n")
	}
	for _, c := range []struct {
		args, product string
		code, seats   int
	}{
		{"long", "cast", 0, 10},
		{"short", "cast", 1, 10},
		{"short --on-conflict keep", "cast", 0, 10},
		{"short --add-on", "cast", 0, 18},
		{"bought", "mill", 0, 10},
		{"trial", "mill", 1, 10},
		{"undated", "mill", 1, 10},
		{"feature", "mill", 1, 10},
		{"order", "mill", 0, 12},
		{"renewed", "mill", 1, 12},
		{"bought order", "mill", 0, 12},
		{"ten", "weld", 0, 10},
		{"eight", "weld", 1, 10},
		{"renewal", "weld", 1, 10},
		{"renewal --on-conflict keep", "weld", 0, 10},
		{"renewal --on-conflict overwrite", "weld", 0, 9},
		{"ten renewal", "weld", 1, 9},
		{"eight", "weld", 1, 9},
		{"less --on-conflict overwrite", "weld", 0, 4},
		{"trim", "trim", 0, 3},
		{"trim upgrade --add-on", "trim", 1, 3},
		{"trim upgrade --add-on --on-conflict overwrite", "trim", 0, 3},
		{"fold", "fold", 0, 3},
		{"fold bend", "bend", 1, 0},
		{"bend", "bend", 1, 0},
		{"bend --on-conflict keep", "bend", 0, 3},
		{"report", "saw", 0, 6},
		{"suite", "shop", 1, 0},
		{"report suite --on-conflict overwrite", "shop", 1, 0},
		{"first", "press", 0, 3},
		{"next", "press", 0, 3},
	} {
		s.imports(t, c.code, s.both(), "flexnet --apply "+c.args)
		require.EqualValues(t, c.seats, s.seats(t, c.product), c.args)
	}
	require.Regexp(t, "nothing was changed.*--add-on.*--on-conflict overwrite", s.imports(t, 1, s.both(), "flexnet --apply trial"))
	require.Len(t, s.licenses(t, "press"), 2)
	for _, l := range s.licenses(t, "press") {
		require.NotEqual(t, true, l.(map[string]any)["add_on"], "a renewal is a successor")
	}
	status, reply := s.call(t, "POST", s.Demo.VendorURL+"/api/v1/licenses/"+s.licenses(t, "weld")[0].(map[string]any)["license_id"].(string)+"/revoke", s.Demo.VendorKey, "")
	require.Equal(t, http.StatusOK, status, reply)
	require.Contains(t, s.imports(t, 1, s.both(), "flexnet less --apply"), "- revoked")
}

func (s *importSite) testWeights(t *testing.T) {
	s.write(t, "p.lic", `PACKAGE basic acmed 1.0 COMPONENTS="draw" SIGN=4A
INCREMENT basic acmed 1.0 permanent 1 SIGN=4B
PACKAGE prem acmed 1.0 COMPONENTS="draw fem" SIGN=4C
INCREMENT prem acmed 1.0 permanent 2 SIGN=4D
PACKAGE studio acmed 1.0 COMPONENTS="CUT:3.10 glue" OPTIONS=SUITE SIGN=4E
INCREMENT studio acmed 1.0 permanent 1 SUITE_DUP_GROUP=UH SIGN=4F
`)
	s.write(t, "p.opt", "INCLUDE prem USER anna\nEXCLUDE glue USER ben\n")
	s.applies(t, s.vendor, "flexnet p.lic --tenant mercedes")
	s.applies(t, s.service, "flexnet p.opt")
	s.settled(t, "flexnet p.lic p.opt")
	require.Equal(t, "basic.draw", s.grant(t, "draw", "ben", "1.0")["pool_product_id"])
	require.Equal(t, "license_unavailable", s.checkout(t, "draw", "carl", ""))
	require.Equal(t, "prem.draw", s.grant(t, "draw", "anna", "1.0")["pool_product_id"])
	require.Equal(t, "seat_not_allowed", s.checkout(t, "fem", "ben", ""))
	require.Equal(t, "seat_not_allowed", s.checkout(t, "glue", "ben", ""))
	s.grant(t, "CUT", "anna", "3.10")
	s.grant(t, "glue", "anna", "1.0")
	require.Equal(t, "license_unavailable", s.checkout(t, "CUT", "ben", ""))
	s.write(t, "more.lic", "INCREMENT basic acmed 1.0 permanent 1 SIGN=5A\n")
	require.Contains(t, s.imports(t, 2, s.both(), "flexnet more.lic --apply"), "add the file that has its PACKAGE line")

	s.write(t, "t.lic", "LICENSE acme units 1.0 permanent 5 sig=A0\nLICENSE acme bake 2.0 NEXT_YEAR token token=\"<units 1.0 3>\" sig=A1\n")
	s.write(t, "rlm.opt", "INCLUDEALL user licadmin\n")
	s.applies(t, s.both(), "rlm t.lic rlm.opt")
	s.settled(t, "rlm t.lic")
	require.Len(t, s.licenses(t, "units"), 2, "the token ends before its seats")
	require.EqualValues(t, 3, s.grant(t, "bake", "anna", "2.0")["units"])
	require.Equal(t, "license_unavailable", s.checkout(t, "bake", "ben", ""))
}

func (s *importSite) testNamedAndFloating(t *testing.T) {
	for product, terms := range map[string][2]string{"calc": {"USER_BASED", ""}, "carve": {"", ""}, "sketch": {"USER_BASED", "USER_BASED"}} {
		write := func(name, text string) { s.write(t, name, strings.ReplaceAll(text, "@", product)) }
		// together has some users work at once, while a stranger gets nothing.
		together := func(users ...string) {
			var leases []any
			for _, user := range users {
				leases = append(leases, s.grant(t, product, user, "1.0")["lease_id"])
			}
			require.NotEqual(t, "granted", s.checkout(t, product, "stranger", ""), product)
			for _, id := range leases {
				s.call(t, "POST", s.Demo.TenantURL+"/api/v1/licenses/return", s.Demo.APIKey, fmt.Sprintf(`{"lease_id": %q}`, id))
			}
		}
		write("n.lic", "INCREMENT @ acmed 1.0 permanent 1 "+terms[1]+" SIGN=A1\nINCREMENT @ acmed 1.0 permanent 2 "+terms[0]+" asset_info=7 SIGN=A0\n")
		write("n.opt", "GROUP @ anna ben\nINCLUDE @:asset_info=7 GROUP @\n")
		if product == "calc" {
			s.applies(t, s.vendor, "flexnet n.lic --tenant mercedes")
			s.applies(t, s.service, "flexnet n.lic n.opt")
		} else {
			s.applies(t, s.both(), "flexnet n.lic n.opt")
		}
		s.settled(t, "flexnet n.lic n.opt")
		together("anna", "guest")
		if terms[1] != "" {
			together() // the guest has the open line's only place
		}
		together("anna", "guest", "ben")

		write("n.opt", "GROUP @ anna cem\nINCLUDE @:asset_info=7 GROUP @\n")
		s.applies(t, s.service, "flexnet n.lic n.opt --on-conflict overwrite")
		s.settled(t, "flexnet n.lic n.opt")
		together("guest", "cem", "anna")
	}

	s.write(t, "n.lic", "INCREMENT paint acmed 1.0 permanent 1 USER_BASED SIGN=A0\n")
	s.applies(t, s.both(), "flexnet n.lic")
	for _, user := range []string{"ben", "cem"} {
		s.write(t, "n.opt", "INCLUDE paint USER "+user+"\n")
		s.applies(t, s.service, "flexnet n.opt --on-conflict overwrite")
		s.call(t, "POST", s.Demo.TenantURL+"/api/v1/licenses/return", s.Demo.APIKey, fmt.Sprintf(`{"lease_id": %q}`, s.grant(t, "paint", user, "1.0")["lease_id"]))
	}
}

func (s *importSite) testTakingAway(t *testing.T) {
	s.write(t, "d.lic", "INCREMENT ra acmed 1.0 permanent 3 SIGN=A0\nINCREMENT rb acmed 1.0 permanent 3 SIGN=A1\n")
	s.write(t, "d.opt", "GROUP team anna\nINCLUDE rb GROUP team\nEXCLUDE ra USER ben\n")
	s.write(t, "o.lic", "INCREMENT rc otherd 1.0 permanent 3 SIGN=A0\n")
	s.write(t, "o.opt", "GROUP team otto\nINCLUDE rc GROUP team\n")
	s.applies(t, s.both(), "flexnet d.lic d.opt")
	require.Contains(t, s.applies(t, s.both(), "flexnet o.lic o.opt"), "group team-2 created")
	s.settled(t, "flexnet o.lic o.opt")
	s.settled(t, "flexnet d.lic d.opt")
	require.Equal(t, "seat_not_allowed", s.checkout(t, "rc", "anna", ""))

	s.put(t, "/api/v1/seat-rules/ra", `{"exclude": [{"user": "ben"}], "priority": [{"user": "eve", "level": -1}]}`)
	s.write(t, "d.opt", "GROUP team\nINCLUDE rb GROUP team\n")
	require.Contains(t, s.imports(t, 1, s.service, "flexnet d.lic d.opt --apply"), "group team:\n  - user anna\n\nseat rules ra:\n  - exclude user ben\n\n")
	s.applies(t, s.service, "flexnet d.lic d.opt --on-conflict overwrite")
	s.settled(t, "flexnet d.lic d.opt")
	require.Equal(t, "seat_not_allowed", s.checkout(t, "rb", "anna", ""))
	s.grant(t, "ra", "ben", "1.0")
	s.grant(t, "rc", "otto", "1.0")
	_, rules := s.call(t, "GET", s.Demo.TenantURL+"/api/v1/seat-rules/ra", s.session, "")
	require.Len(t, rules["priority"], 1)

	s.write(t, "o.opt", "INCLUDE rc GROUP team\nMAX 1 rc GROUP team\n")
	require.Contains(t, s.imports(t, 0, s.service, "flexnet o.lic o.opt --apply --on-conflict keep"), "keeps its members, since no file lists any", "the group also restricts")

	s.write(t, "o.opt", "INCLUDE rc GROUP team\n")
	require.Contains(t, s.imports(t, 0, s.service, "flexnet o.lic o.opt --apply"), "overwrite takes them away")
	s.applies(t, s.service, "flexnet o.lic o.opt --on-conflict overwrite")
	require.Equal(t, "seat_not_allowed", s.checkout(t, "rc", "otto", ""), "the group's line is gone")

	s.write(t, "d.opt", "# none\n")
	s.applies(t, s.service, "flexnet d.lic d.opt --on-conflict overwrite")
	s.grant(t, "rb", "anna", "1.0")

	s.write(t, "d.opt", "EXCLUDE ra USER otto\n")
	require.Regexp(t, "keep their rules: .*rc", s.imports(t, 0, s.service, "flexnet d.opt --apply --on-conflict overwrite"))
	require.Equal(t, "seat_not_allowed", s.checkout(t, "rc", "anna", ""))
}

// testEarlierRelease begins with the licenses that the release 231d1b8e266c makes of a file, with prices.
func (s *importSite) testEarlierRelease(t *testing.T) {
	const file = `INCREMENT sum acmed 11.10 permanent 2 SIGN=A0
INCREMENT sum acmed 11.10 31-dec-2090 1 SIGN=A1
PACKAGE kit acmed 1.0 COMPONENTS="bolt" SIGN=A2
INCREMENT kit acmed 1.0 permanent 2 SIGN=A3
INCREMENT bolt acmed 1.0 permanent 1 SIGN=A4
PACKAGE set acmed 1.0 COMPONENTS="nut" OPTIONS=SUITE SIGN=A5
INCREMENT set acmed 1.0 permanent 1 SIGN=A6
`
	account := s.licenses(t, "solver")[0].(map[string]any)["customer"].(map[string]any)["crm_account_id"]
	today := time.Now().UTC().Format(time.DateOnly)
	for _, made := range []string{"sum 1 <=11.1 3 " + today + " 2090-12-31", "sum 2 <=11.1 2 2091-01-01 9999-12-31", "bolt 1 <=1.0 3 " + today + " 9999-12-31", "set 1 <=1.0 1 " + today + " 9999-12-31"} {
		l := strings.Fields(made)
		s.call(t, "POST", s.Demo.VendorURL+"/api/v1/products", s.Demo.VendorKey, fmt.Sprintf(`{"product_id": %q, "name": %[1]q}`, l[0]))
		status, reply := s.call(t, "POST", s.Demo.VendorURL+"/api/v1/licenses/generate", s.Demo.VendorKey, fmt.Sprintf(
			`{"product": {"id": %[1]q, "name": %[1]q, "version": %[3]q}, "crm_opportunity_id": "import-mercedes-%[2]s", "contract": {"start_date": %[5]q, "end_date": %[6]q},
			"entitlement": {"total_licenses": %[4]s, "commit_qty": %[4]s, "max_overage": 0, "metering": {"free_minutes": 5}, "pricing": {"commit_fee_monthly": 10, "overage_per_use": 1, "currency": "CHF"}},
			"customer": {"crm_account_id": %[7]q, "name": "Mercedes", "tenant_id": "mercedes"}}`, l[0], l[1], l[2], l[3], l[4], l[5], account))
		require.Equal(t, http.StatusCreated, status, reply)
	}
	seats := func() []float64 {
		return []float64{s.seats(t, "sum"), s.seats(t, "bolt"), s.seats(t, "kit.bolt"), s.seats(t, "set")}
	}
	s.write(t, "e.lic", file)
	s.write(t, "e.opt", "INCLUDE kit USER anna\n")
	require.NotContains(t, s.applies(t, s.both(), "flexnet e.lic"), "created")
	require.Contains(t, s.imports(t, 0, s.service, "flexnet e.lic e.opt --apply"), "e.opt:1: the tenant has no license of bolt for e.lic:4 alone")
	require.Equal(t, []float64{3, 3, 0, 1}, seats())

	s.write(t, "old.lic", "INCREMENT set acmed 1.0 NEXT_YEAR 1 SIGN=90\nINCREMENT bolt acmed 1.0 NEXT_YEAR 1 SIGN=91\n")
	require.Contains(t, s.imports(t, 0, s.both(), "flexnet old.lic --apply --on-conflict keep"), "use --add-on")
	require.Equal(t, []float64{3, 3, 0, 1}, seats(), "that release may have overwritten these lines")

	s.write(t, "part.lic", "INCREMENT sum acmed 11.10 31-dec-2090 1 SIGN=A1\n")
	require.Contains(t, s.imports(t, 1, s.both(), "flexnet part.lic --apply"), "use --add-on")

	s.write(t, "e.lic", "INCREMENT sum acmed 12.0 permanent 2 SIGN=B0\n"+file+"INCREMENT kit acmed 1.0 NEXT_YEAR 1 SIGN=B1\n")
	s.applies(t, s.both(), "flexnet e.lic")
	require.Equal(t, []float64{5, 4, 0, 1}, seats())
	s.applies(t, s.both(), "flexnet e.lic --on-conflict overwrite")
	s.settled(t, "flexnet e.lic")
	require.Equal(t, []float64{5, 4, 0, 1}, seats())
	s.grant(t, "nut", "anna", "1.0")
	for _, user := range []string{"anna", "ben", "carl"} {
		s.grant(t, "sum", user, "11.10")
	}

	s.write(t, "more.lic", "INCREMENT set acmed 1.0 permanent 1 SIGN=C0\nINCREMENT bolt acmed 1.0 IN_TWO_YEARS 1 SIGN=C1\n")
	s.applies(t, s.both(), "flexnet more.lic --add-on")
	require.Equal(t, []float64{5, 5, 0, 1}, seats(), "a line that is just like the license is taken for it")
	s.applies(t, s.both(), "flexnet e.lic more.lic")
	require.Equal(t, []float64{5, 5, 0, 2}, seats())

	s.write(t, "renewal.lic", "INCREMENT set acmed 2.0 permanent 3 SIGN=D0\n")
	require.Contains(t, s.imports(t, 1, s.both(), "flexnet renewal.lic --apply --on-conflict overwrite"), "revoke ", "or the further order would count twice")
}

func (s *importSite) testRefusals(t *testing.T) {
	s.write(t, "x.lic", "INCREMENT plot acmed 1.0 permanent 9 SIGN=A0\n")
	s.write(t, "x.opt", "MAX 5 plot USER jan\nMAX 2 plot USER ALL_USERS\n")
	s.applies(t, s.both(), "flexnet x.lic x.opt")
	s.settled(t, "flexnet x.lic x.opt")
	require.Equal(t, "granted", s.checkout(t, "plot", "jan", `, "count": 4`))
	refused := func(why string) {
		const ask = `"product_id": "plot", "user": "Jan", "count": 2}`
		for path, body := range map[string]string{"checkout": "{" + ask, "preview": "{" + ask, "batch": `{"operations": [{"op": "checkout", ` + ask + "]}"} {
			_, reply := s.call(t, "POST", s.Demo.TenantURL+"/api/v1/licenses/"+path, s.Demo.APIKey, body)
			require.Contains(t, fmt.Sprint(reply), why+" (sent: user Jan, host ws-1)", path)
		}
	}
	refused("a maximum of 5 for user jan")
	s.write(t, "x.opt", "EXCLUDE plot HOST ws-1.corp.example\n")
	s.applies(t, s.both(), "flexnet x.lic x.opt --on-conflict overwrite")
	refused("exclude the host ws-1.corp.example")
}
