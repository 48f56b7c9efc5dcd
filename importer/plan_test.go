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

func TestDifference(t *testing.T) {
	require.Empty(t, Difference([]string{"a", "b"}, []string{"a", "b"}))
	require.Equal(t, []string{"- a", "+ c"}, Difference([]string{"a", "b"}, []string{"b", "c"}))
	require.Len(t, Difference([]string{"a", "b"}, []string{"b", "a"}), 1, "the order of priorities matters")
}
