package api

import (
	"slices"
	"sort"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestRoutesAreTheSpec: openapi.yaml has exactly the routes that are served.
func TestRoutesAreTheSpec(t *testing.T) {
	var described, served []string
	paths := apitest.SpecRoot().Get("paths")
	for path := range paths.Members() {
		for method := range paths.Get(path).Members() {
			if method != "parameters" {
				described = append(described, strings.ToUpper(method)+" "+path)
				require.NotEmpty(t, paths.Get(path, method, "operationId").Text())
				require.Regexp(t, `^[^.:;]{1,62}$`, paths.Get(path, method, "summary").Text(), "a heading is one short phrase: put the rest into the description")
			}
		}
	}
	for _, row := range liveAPI().Routes() {
		served = append(served, row.Method+" "+row.Path)
	}
	for _, row := range liveAPI().Admin.Routes() {
		served = append(served, row.Pattern)
	}
	sort.Strings(described)
	sort.Strings(served)
	// A path may be served on tenants' hosts and on the vendors'.
	require.Equal(t, slices.Compact(served), described)
}

// TestRoutesAreToldApart: metrics and logs have a route's name.
func TestRoutesAreToldApart(t *testing.T) {
	names := make(map[string]string)
	for _, r := range liveAPI().Routes() {
		require.NotEmpty(t, r.Name, r.Path)
		other, taken := names[r.Name]
		require.False(t, taken && other != r.Method+r.Path, "%s is the name of %s and %s %s", r.Name, other, r.Method, r.Path)
		names[r.Name] = r.Method + r.Path
	}
}

// TestCodesAreTheSpec: openapi.yaml lists every code, and only those.
func TestCodesAreTheSpec(t *testing.T) {
	schemas := apitest.SpecRoot().Get("components", "schemas")
	described := append(schemas.Get("Code", apitest.OpenList).Texts(), schemas.Get("Subcode", apitest.OpenList).Texts()...)
	var known []string
	for i := range problem.Types {
		known = append(known, string(problem.Types[i].Code))
		code, _ := problem.Types[i].Code.Public()
		require.Equal(t, problem.Types[problem.TypeOf(code)].Status, problem.Types[i].Status, "a subcode has the status of its code")
	}
	sort.Strings(described)
	sort.Strings(known)
	require.Equal(t, known, described)
}

// TestOpenListsAreTheSpec: the lists that grow with releases are open, and have today's values.
func TestOpenListsAreTheSpec(t *testing.T) {
	listed := func(name string) []string {
		return apitest.SpecRoot().Get("components", "schemas", name, apitest.OpenList).Texts()
	}
	require.ElementsMatch(t, asStrings(core.EventKinds), listed("EventKind"))
	require.ElementsMatch(t, asStrings(core.AlertRules), listed("AlertRule"))
	require.ElementsMatch(t, asStrings(problem.Causes), listed("Cause"))
	require.ElementsMatch(t, (^core.Scope(0)).Names(), listed("ScopeName"))
}

func asStrings[T ~string](values []T) (all []string) {
	for _, v := range values {
		all = append(all, string(v))
	}
	return all
}

// Programs send every member that is not set as null, and clients are generated from this. Where a
// change takes null as a value, its description says so.
func TestOptionalMembersOfRequestsTakeNull(t *testing.T) {
	document := apitest.SpecRoot().Members()
	schemas := document["components"].(map[string]any)["schemas"].(map[string]any)
	resolve := func(s any) map[string]any {
		schema := s.(map[string]any)
		if ref, ok := schema["$ref"].(string); ok {
			return schemas[strings.TrimPrefix(ref, "#/components/schemas/")].(map[string]any)
		}
		return schema
	}
	var look func(at string, s any)
	look = func(at string, s any) {
		schema := resolve(s)
		if items := schema["items"]; items != nil {
			look(at+"[]", items)
		}
		choices, _ := schema["anyOf"].([]any)
		for _, choice := range choices {
			look(at, choice)
		}
		required, _ := schema["required"].([]any)
		members, _ := schema["properties"].(map[string]any)
		for name, member := range members {
			m := resolve(member)
			if !slices.Contains(required, any(name)) && m["readOnly"] != true {
				require.Contains(t, m["type"], "null", "%s.%s: type: [T, 'null']", at, name)
				if m["enum"] != nil {
					require.Contains(t, m["enum"], nil, "%s.%s: enum: [A, B, null]", at, name)
				}
			}
			require.NotContains(t, m, "default", "%s.%s: generated clients would require or always send it; describe it in words", at, name)
			look(at+"."+name, m)
		}
	}
	for path, item := range document["paths"].(map[string]any) {
		for method, operation := range item.(map[string]any) {
			operation, _ := operation.(map[string]any)
			if body, ok := operation["requestBody"].(map[string]any); ok {
				look(method+" "+path, body["content"].(map[string]any)[wire.TypeJSON].(map[string]any)["schema"])
			}
		}
	}
}

// Clients that are generated for Java take any of the schemas of a oneOf for any object, and refuse
// an answer that fits two.
func TestRepliesHaveOneSchema(t *testing.T) {
	require.NotRegexp(t, `oneOf:\s+- (\{ )?\$ref`, string(apitest.Spec()))
}

// Generators make up a name for an enum or object that has none, and a new type wherever it is used.
func TestEnumsAndObjectsHaveNames(t *testing.T) {
	document := apitest.SpecRoot().Members()
	var look func(at []string, node any)
	look = func(at []string, node any) {
		switch node := node.(type) {
		case []any:
			for _, item := range node {
				look(at, item)
			}
		case map[string]any:
			named := len(at) == 3 && at[1] == "schemas"
			if !named && (node["enum"] != nil || node["properties"] != nil) {
				t.Errorf("%s: move it to components.schemas, and refer to it by $ref", strings.Join(at, "."))
			}
			for key, value := range node {
				look(append(at, key), value)
			}
		}
	}
	look(nil, document)
}
