package importer

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses"
)

const today = "2027-01-15"

var now = time.Date(2027, 1, 15, 23, 0, 0, 0, time.UTC)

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
	for i := range cloudlicenses.MaxSeatRules + 1 {
		fmt.Fprintf(&text, "INCLUDE cad USER u%d\n", i)
	}
	plan, err := Read([]File{{"a", []byte(text.String())}}, Options{Dialect: FlexNet, Now: now})
	require.NoError(t, err)
	require.Equal(t, []string{"include group cad-include"}, plan.Products[0].Rules.Describe())
	require.Len(t, plan.Groups[0].Users, cloudlicenses.MaxSeatRules+1)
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
	plan := read("EXCLUDE cad HOST h%d\n", cloudlicenses.MaxSeatRules, "")
	require.Len(t, plan.Products[0].Rules.Exclude, cloudlicenses.MaxSeatRules)
	require.Empty(t, plan.Notes)

	plan = read("EXCLUDE cad HOST h%d\n", cloudlicenses.MaxSeatRules, "EXCLUDE cad PROJECT film")
	require.Equal(t, []string{"exclude group cad-exclude", "exclude project film"}, plan.Products[0].Rules.Describe())
	require.Len(t, plan.Groups[0].Hosts, cloudlicenses.MaxSeatRules)

	plan = read("EXCLUDE cad PROJECT p%d\n", cloudlicenses.MaxSeatRules+1, "")
	require.Len(t, plan.Notes, 1)
	require.Contains(t, plan.Notes[0].Text, "put users and hosts into groups")

	plan = read("GROUP lab u%d\n", cloudlicenses.MaxGroupEntries+1, "")
	require.Len(t, plan.Groups[0].Users, cloudlicenses.MaxGroupEntries)
	require.Len(t, plan.Notes, 1)
	require.Equal(t, cloudlicenses.MaxGroupEntries+1, plan.Notes[0].Line)

	longest := strings.Repeat("u", cloudlicenses.MaxUserLength)
	plan = read("", 0, "GROUP lab "+longest+" "+longest+"u")
	require.Equal(t, []string{longest}, plan.Groups[0].Users)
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
	for other, want := range map[License]bool{
		{Start: "2027-02-01", End: "2027-02-28"}: false,
		{Start: "2027-02-01", End: "2027-03-01"}: true,
		{Start: "2027-03-31", End: Forever}:      true,
		{Start: "2027-04-01", End: Forever}:      false,
	} {
		require.Equal(t, want, march.Overlaps(other), other)
	}
}

func TestDifference(t *testing.T) {
	require.Empty(t, Difference([]string{"a", "b"}, []string{"a", "b"}))
	require.Equal(t, []string{"- a", "+ c"}, Difference([]string{"a", "b"}, []string{"b", "c"}))
	require.Len(t, Difference([]string{"a", "b"}, []string{"b", "a"}), 1, "the order of priorities matters")
}
