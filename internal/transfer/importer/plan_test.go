package importer

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const today = "2027-01-15"

var now = time.Date(2027, 1, 16, 0, 0, 0, 0, time.FixedZone("CET", 3600)) // which in UTC is today

// made is what a plan makes, a line for each thing.
func made(p *Plan) string {
	var out strings.Builder
	for _, product := range p.Products {
		for _, l := range product.Licenses {
			fmt.Fprintf(&out, "%s %s: %s\n", product.ID, l.Period(today), l.Describe())
		}
		for _, rule := range product.Rules.Describe() {
			fmt.Fprintf(&out, "%s: %s\n", product.ID, rule)
		}
	}
	for _, g := range p.Groups {
		fmt.Fprintf(&out, "group %s [%s]\n", g.Name, strings.Join(g.Describe(), ", "))
	}
	return out.String()
}

// TestPlans reads the files in testdata/plans, which "==" separates, and compares plans and notes.
func TestPlans(t *testing.T) {
	datadriven.Walk(t, "testdata/plans", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			o := Options{Dialect: Dialect(d.Cmd), Now: now, ProductIDs: map[string]string{}}
			d.MaybeScanArgs(t, "uncounted", &o.Uncounted)
			d.MaybeScanArgs(t, "daemon", &o.Daemons)
			d.MaybeScanArgs(t, "unmatched", &o.Unmatched)
			if arg, ok := d.Arg("product"); ok {
				o.ProductIDs[arg.Vals[0]] = arg.Vals[1]
			}
			var files []File
			for i, text := range strings.Split(d.Input, "\n==\n") {
				files = append(files, File{string(rune('a' + i)), []byte(text)})
			}
			plan, err := Read(files, o)
			if err != nil {
				return "error: " + err.Error()
			}
			out := made(plan)
			for _, n := range plan.Notes {
				out += fmt.Sprintf("%s %s: %s\n", n.Place, n.Kind, n.Text)
			}
			return out
		})
	})
}

func TestManyUsersBecomeAGroup(t *testing.T) {
	var text strings.Builder
	for i := range core.MaxSeatRules + 1 {
		fmt.Fprintf(&text, "INCLUDE cad USER u%d\n", i)
	}
	plan, err := Read([]File{{"a", []byte(text.String())}}, Options{Dialect: FlexNet, Now: now})
	require.NoError(t, err)
	require.Equal(t, []string{"include group cad-include"}, plan.Products[0].Rules.Describe())
	require.Len(t, plan.Groups[0].Users, core.MaxSeatRules+1)
	require.Empty(t, plan.Notes)
}

func TestLimitsOfRulesAndGroups(t *testing.T) {
	read := func(format string, n int, more string) *Plan {
		var text strings.Builder
		for i := range n {
			fmt.Fprintf(&text, format, i)
		}
		plan, err := Read([]File{{"a", []byte(text.String() + more)}}, Options{Dialect: FlexNet, Now: now})
		require.NoError(t, err)
		return plan
	}
	plan := read("EXCLUDE cad HOST h%d\n", core.MaxSeatRules, "")
	require.Len(t, plan.Products[0].Rules.Exclude, core.MaxSeatRules)
	require.Empty(t, plan.Notes)

	plan = read("EXCLUDE cad HOST h%d\n", core.MaxSeatRules, "EXCLUDE cad PROJECT film")
	require.Equal(t, []string{"exclude group cad-exclude", "exclude project film"}, plan.Products[0].Rules.Describe())
	require.Len(t, plan.Groups[0].Hosts, core.MaxSeatRules)

	plan = read("EXCLUDE cad PROJECT p%d\n", core.MaxSeatRules+1, "")
	require.Len(t, plan.Notes, 1)
	require.Contains(t, plan.Notes[0].Text, "put users and hosts into groups")

	const others = "RESERVE 1 cad USER a\nMAX 1 cad USER a\nPRIORITY 1 cad USER a\nINCLUDE cad PROJECT a"
	require.Empty(t, read("EXCLUDE cad PROJECT p%d\n", core.MaxSeatRules-4, others).Notes)
	require.Len(t, read("EXCLUDE cad PROJECT p%d\n", core.MaxSeatRules-3, others).Notes, 1)

	r := &reader{}
	rules := slices.Repeat([]Rule{{User: "u"}, {Host: "h"}}, core.MaxGroupEntries/2+1)
	require.Equal(t, []Rule{{Group: "full"}, rules[0], rules[1]}, r.intoGroup(rules, "full"))

	require.Len(t, read("HOST_GROUP lab h%d\n", core.EnterpriseSize+1, "").Notes, 1)
	plan = read("GROUP lab u%d\n", core.EnterpriseSize+1, "")
	require.Len(t, plan.Groups[0].Users, core.EnterpriseSize)
	require.Len(t, plan.Notes, 1)
	require.Equal(t, core.EnterpriseSize+1, plan.Notes[0].Line)

	longest := strings.Repeat("u", core.MaxUserLength)
	plan = read("", 0, "GROUP lab "+longest+" "+longest+"u")
	require.Equal(t, []string{longest}, plan.Groups[0].Users)
	require.Equal(t, longest[:90], read("", 0, "GROUP "+longest).Groups[0].Name)
}

func TestPlanNamesWhatItRead(t *testing.T) {
	plan, err := Read([]File{
		{"a", []byte("INCREMENT CAD_Pro Zeta 1.0 permanent 1 SIGN=A0\nRESERVE 1 cad_pro USER anna")},
		{"b", []byte("Users of cam: (Total of 1 license issued)\n\"cam\" v1.0, vendor: acmed")},
		{"c", []byte("#")},
		{"d", []byte("SERVER lic1 ANY\nNONSENSE")},
	}, Options{Dialect: FlexNet, Now: now})
	require.NoError(t, err)
	require.Equal(t, []Source{{"a", "license and options file"}, {"b", "output of lmstat"}, {"c", "empty, or only comments"}, {"d", "license file"}}, plan.Files)
	require.Equal(t, []string{"acmed", "zeta"}, plan.Daemons)
	require.Equal(t, "CAD_Pro", plan.Products[0].Name)

	plan, err = Read([]File{{"a", []byte("#")}}, Options{Dialect: RLM, Now: now})
	require.NoError(t, err)
	text, err := json.Marshal(plan)
	require.NoError(t, err)
	require.JSONEq(t, `{"files":[{"name":"a","kind":"empty, or only comments"}],"daemons":[],"products":[],"groups":[],"notes":[]}`, string(text))

	plan, err = Read([]File{{"a", []byte("acme license pool status on lic1\ncad v1.0\ncount: 1")}}, Options{Dialect: RLM, Now: now, ProductIDs: map[string]string{"CAD": "x"}})
	require.NoError(t, err)
	require.Equal(t, []string{"output of rlmstat", "x"}, []string{plan.Files[0].Kind, plan.Products[0].ID})
}

// Each of these words is known: it gets the note that explains it, or needs none.
func TestKnownWords(t *testing.T) {
	const attribute, seats = "FEATURE a b 1.0 permanent 1 %s=1", "FEATURE a b 1.0 permanent %s"
	for _, c := range []struct{ line, words, note string }{
		{attribute, "KEY AUTH CK SN ISSUER NOTICE ASSET_INFO DIST_INFO USER_INFO VENDOR_INFO SORT CUSTOMER CONTRACT AKEY TYPE _ID _LINE_ITEM", ""},
		{attribute, "VENDOR_STRING OPTIONS", ""},
		{attribute, "PLATFORMS TIMEZONE TZ VM_PLATFORMS DISABLE TS_OK ONE_TS_OK FLOAT_OK", "any kind of machine"},
		{attribute, "MIN_REMOVE MIN_TIMEOUT", "the tenant decides"},
		{attribute, "CAPACITY", "by count"},
		{attribute, "_PASSWORD", "by an API key"},
		{seats, "UNCOUNTED unlimited meter token token_locked token_unlocked token_bound", "uncounted: "},
		{"%s x", "SERVER HOST VENDOR DAEMON ISV USE_SERVER CUSTOMER FEATURESET", "the cluster serves all licenses"},
		{"%s x", "INCLUDE_BORROW EXCLUDE_BORROW INCLUDEALL_BORROW EXCLUDEALL_BORROW INCLUDE_ROAM EXCLUDE_ROAM INCLUDEALL_ROAM EXCLUDEALL_ROAM", "may borrow it"},
		{"%s x", "DEBUGLOG REPORTLOG NOLOG ROTATE PURGE_REPORTLOG LOGFILE HIDE_REPORTLOG_USER", "the audit log"},
		{"%s x", "INCLUDE_ENTITLEMENT EXCLUDE_ENTITLEMENT INCLUDEALL_ENTITLEMENT EXCLUDEALL_ENTITLEMENT ACTIVATION_LOWWATER ACTIVATION_EXPIRY_DAYS", "no trusted storage"},
		{"%s x", "FQDN_MATCHING", "the short and the full name"},
		{"%s x", "EXPRESS", "nobody overtakes"},
		{"%s x", "MINREMOVE", "at any time"},
		{"%s x", "TIMEZONE", "anywhere"},
		{"%s x", "AUTOMATIC_REREAD DAEMON_SELECT_TIMEOUT MAX_CONNECTIONS CLIENT_CACHE NO_OLD_RLMUTIL ACTIVATE NOPROJECT", "a setting of the license server"},
	} {
		for word := range strings.FieldsSeq(c.words) {
			plan, err := Read([]File{{"a", fmt.Appendf(nil, c.line, word)}}, Options{Dialect: FlexNet, Now: now})
			require.NoError(t, err, word)
			require.Len(t, plan.Notes, min(len(c.note), 1), word)
			for _, n := range plan.Notes {
				require.Contains(t, n.Text, c.note, word)
			}
		}
	}
}

func TestOtherDialectIsRefused(t *testing.T) {
	const fields = " a b 1.0 permanent 1 "
	for dialect, lines := range map[Dialect][]string{
		FlexNet: {"LICENSE" + fields, "FEATURE" + fields + "sig=1", "FEATURE" + fields + "_ck=1"},
		RLM: {
			"INCREMENT" + fields, "FEATURE" + fields + "SIGN=1", "FEATURE" + fields + "SIGN2=1",
			"FEATURE" + fields + "VENDOR_STRING=1", "FEATURE" + fields + "DUP_GROUP=U",
		},
	} {
		for _, line := range lines {
			_, err := Read([]File{{"a", []byte(line)}}, Options{Dialect: dialect, Now: now})
			require.ErrorContains(t, err, errOtherDialect(map[Dialect]Dialect{FlexNet: RLM, RLM: FlexNet}[dialect]).Error(), line)
		}
	}
}

func TestOverlaps(t *testing.T) {
	march := License{Start: "2027-03-01", End: "2027-03-31"}
	for days, want := range map[[2]string]bool{
		{"2027-02-01", "2027-02-28"}: false, {"2027-02-01", "2027-03-01"}: true, {"2027-03-31", Forever}: true, {"2027-04-01", Forever}: false,
	} {
		require.Equal(t, want, march.Overlaps(License{Start: days[0], End: days[1]}), days)
	}
}

func TestDifference(t *testing.T) {
	require.Empty(t, Difference([]string{"a", "b"}, []string{"a", "b"}))
	require.Equal(t, []string{"- a", "+ c"}, Difference([]string{"a", "b"}, []string{"b", "c"}))
	require.Equal(t, []string{"- e", "- d", "+ f"}, Difference([]string{"e", "d", "c", "b", "a"}, []string{"f", "c", "b", "a"}))
	require.Equal(t, []string{"the same in another order"}, Difference([]string{"a", "b"}, []string{"b", "a"}), "the order of priorities matters")
	require.Equal(t, "user anna, key k1", Who{User: "anna", KeyID: "k1"}.String())
	require.Equal(t, "commit_qty 1", License{Seats: 1}.Describe())
}
