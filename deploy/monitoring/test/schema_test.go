package test

import (
	"encoding/json"
	"errors"
	"os/exec"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/grafana/grafana-foundation-sdk/go/bargauge"
	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	promquery "github.com/grafana/grafana-foundation-sdk/go/prometheus"
	"github.com/grafana/grafana-foundation-sdk/go/stat"
	"github.com/grafana/grafana-foundation-sdk/go/table"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"
	"github.com/stretchr/testify/require"
)

// sdk has Go types that Grafana generates from the schemas of dashboards, panels and queries.
const sdk = "github.com/grafana/grafana-foundation-sdk/go"

type classic = dashboard.Dashboard //nolint:staticcheck // the newer format needs Grafana 12

func init() {
	r := cog.NewRuntime()
	r.RegisterDataqueryVariant(promquery.VariantConfig())
	r.RegisterPanelcfgVariant(bargauge.VariantConfig())
	r.RegisterPanelcfgVariant(stat.VariantConfig())
	r.RegisterPanelcfgVariant(table.VariantConfig())
	r.RegisterPanelcfgVariant(timeseries.VariantConfig())
}

// faults returns what the SDK's strict decoders complain of. Their error is never nil, but a list that may be empty.
func faults(t *testing.T, text string) string {
	var parts struct {
		Panels []struct{ FieldConfig json.RawMessage }
	}
	require.NoError(t, json.Unmarshal([]byte(text), &parts))
	errs := []error{new(classic).UnmarshalJSONStrict([]byte(text))}
	for _, p := range parts.Panels { // a panel decodes these leniently
		errs = append(errs, new(dashboard.FieldConfigSource).UnmarshalJSONStrict(p.FieldConfig))
	}
	return strings.TrimSpace(errors.Join(errs...).Error())
}

func TestDashboardsFitGrafanasSchema(t *testing.T) {
	allowed := enumerations(t)
	for _, audience := range audiences {
		text := read(t, dashboardFile(audience))
		require.Empty(t, faults(t, text), audience)
		var d classic
		require.NoError(t, json.Unmarshal([]byte(text), &d))
		require.NoError(t, d.Validate(), audience)
		require.NotZero(t, checkEnumerations(t, allowed, reflect.ValueOf(d)))
		for _, p := range d.Panels {
			if p.Panel != nil {
				_, known := cog.ConfigForPanelcfgVariant(p.Panel.Type)
				require.True(t, known, "register the schema of %s", p.Panel.Type)
			}
		}
	}
}

func TestSchemaRefusesMistypedOption(t *testing.T) {
	for _, name := range []string{"graphMode", "fillOpacity", "legendFormat", "includeAll", "decimals"} {
		text := edit(t, read(t, dashboardFile("vendor")), `"`+name+`"`, `"mistyped"`)
		require.Contains(t, faults(t, text), "mistyped", name)
	}
}

// enumerations returns the values of the SDK's string types by their names, which it does not check itself.
func enumerations(t *testing.T) map[string][]string {
	dir, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", sdk).Output()
	require.NoError(t, err)
	allowed, constant := map[string][]string{}, regexp.MustCompile(`(?m)^\t\w+ +(\w+) += "(.*)"$`)
	for _, pkg := range []string{"common", "dashboard", "prometheus"} {
		for _, c := range constant.FindAllStringSubmatch(read(t, strings.TrimSpace(string(dir))+"/"+pkg+"/types_gen.go"), -1) {
			allowed[pkg+"."+c[1]] = append(allowed[pkg+"."+c[1]], c[2])
		}
	}
	return allowed
}

func checkEnumerations(t *testing.T, allowed map[string][]string, v reflect.Value) (checked int) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		return checkEnumerations(t, allowed, v.Elem())
	case reflect.Struct:
		for _, field := range v.Fields() {
			checked += checkEnumerations(t, allowed, field)
		}
	case reflect.Slice:
		for i := range v.Len() {
			checked += checkEnumerations(t, allowed, v.Index(i))
		}
	case reflect.String:
		if values := allowed[v.Type().String()]; values != nil {
			require.Contains(t, values, v.String(), v.Type().String())
			return 1
		}
	default:
	}
	return checked
}

func TestProvisioningFitsTheOtherFiles(t *testing.T) {
	var sources struct {
		Datasources []struct {
			Type     string
			JSONData map[string]string `yaml:"jsonData"`
		}
	}
	readYAML(t, "../grafana/provisioning/datasources/cloudlicenses.yml", &sources)
	source := sources.Datasources[0]
	for _, audience := range audiences {
		require.Contains(t, read(t, "../prometheus/"+audience+".yml"), "scrape_interval: "+source.JSONData["timeInterval"]+"\n")
		var v view
		require.NoError(t, json.Unmarshal([]byte(read(t, dashboardFile(audience))), &v))
		require.Equal(t, variable{Type: "datasource", Name: "datasource", Query: source.Type}, v.Templating.List[0])
	}
	var providers struct {
		Providers []struct{ Options struct{ Path string } }
	}
	readYAML(t, "../grafana/provisioning/dashboards/cloudlicenses.yml", &providers)
	require.Contains(t, read(t, "../README.md"), " "+providers.Providers[0].Options.Path+"/")
}
