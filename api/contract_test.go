package api

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"sort"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// validRequest reports whether openapi.yaml allows a request, and why not.
func validRequest(method, host, path, body string, headers ...header) (bool, string) {
	request := httptest.NewRequest(method, "http://"+host+path, nil)
	for _, h := range headers {
		if h.value != "" {
			// The tests speak plain HTTP, where the cookie has no prefix.
			request.Header.Set(h.name, strings.Replace(h.value, cookiePlain+"=", cookieSecure+"=", 1))
		}
	}
	request.Header.Set("Content-Type", typeJSON)
	o, err := findSpecOperation(request)
	if err == nil {
		err = o.allowsRequest(request, []byte(strings.TrimPrefix(body, "\ufeff")))
	}
	if err != nil {
		return false, err.Error()
	}
	return true, ""
}

var routerOfAllHosts = sync.OnceValue(func() *router { return newRouter(routeTable(), func(audience) bool { return true }) })

// keepsContract requires that an answered exchange is as openapi.yaml says:
// the reply always, the request where it was not refused. send does so for every exchange.
func keepsContract(t testing.TB, host, method, path, body string, headers []header, r *reply) {
	t.Helper()
	routed := path
	if cut := strings.IndexByte(path, '?'); cut >= 0 {
		routed = path[:cut]
	}
	rows, _ := routerOfAllHosts().find([]byte(routed))
	known := choose(rows, []byte(method)) != nil
	if host == "" { // the admin address
		known = strings.HasPrefix(routed, "/v1/") && r.text("code") != "not_found" && r.StatusCode != http.StatusMethodNotAllowed
	}
	if !known || method == http.MethodHead || r.StatusCode == http.StatusRequestHeaderFieldsTooLarge {
		return
	}
	o, err := findSpecOperation(httptest.NewRequest(method, "http://"+host+path, nil))
	if err == nil {
		err = o.allowsResponse(r.Response, r.raw)
	}
	require.NoError(t, err, "%s %s → %d %s", method, path, r.StatusCode, r.raw)
	if r.StatusCode < 300 && !(strings.HasSuffix(path, "/batch") && strings.Contains(string(r.raw), `"status":422`)) {
		ok, why := validRequest(method, host, path, body, headers...)
		require.True(t, ok, "%s %s was answered with %d, but openapi.yaml refuses it: %s", method, path, r.StatusCode, why)
	}
}

// TestRoutesAreTheSpec: openapi.yaml has exactly the routes that are served.
func TestRoutesAreTheSpec(t *testing.T) {
	var described, served []string
	paths := specRoot().get("paths")
	for path := range paths.members() {
		for method := range paths.get(path).members() {
			if method != "parameters" {
				described = append(described, strings.ToUpper(method)+" "+path)
				require.NotEmpty(t, paths.get(path, method, "operationId").text())
				require.NotEmpty(t, paths.get(path, method, "summary").text())
			}
		}
	}
	for _, row := range routeTable() {
		served = append(served, row.method+" "+row.path)
	}
	for _, row := range adminTable() {
		served = append(served, row.pattern)
	}
	sort.Strings(described)
	sort.Strings(served)
	// A path may be served on tenants' hosts and on the vendors'.
	require.Equal(t, slices.Compact(served), described)
}

// TestRoutesAreToldApart: metrics and logs have a route's name.
func TestRoutesAreToldApart(t *testing.T) {
	names := make(map[string]string)
	for _, r := range routeTable() {
		require.NotEmpty(t, r.name, r.path)
		other, taken := names[r.name]
		require.False(t, taken && other != r.method+r.path, "%s is the name of %s and %s %s", r.name, other, r.method, r.path)
		names[r.name] = r.method + r.path
	}
}

// TestCodesAreTheSpec: openapi.yaml lists every code, and only those.
func TestCodesAreTheSpec(t *testing.T) {
	schemas := specRoot().get("components", "schemas")
	described := append(schemas.get("Code", "enum").texts(), schemas.get("Subcode", openList).texts()...)
	var known []string
	for i := range problemTypes {
		known = append(known, string(problemTypes[i].code))
		code, _ := problemTypes[i].code.Public()
		require.Equal(t, problemTypes[problemTypeOf(code)].status, problemTypes[i].status, "a subcode has the status of its code")
	}
	sort.Strings(described)
	sort.Strings(known)
	require.Equal(t, known, described)
	require.Equal(t, permissions(func(core.Action) bool { return true }), schemas.get("Permission", openList).texts())
	layered := schemas.get("Layer", "enum").texts()
	for i, layer := range layers {
		require.Equal(t, string(layer), layered[i])
	}
}

// TestOpenListsAreTheSpec: the lists that grow with releases are open, and have today's values.
func TestOpenListsAreTheSpec(t *testing.T) {
	listed := func(name string) []string { return specRoot().get("components", "schemas", name, openList).texts() }
	require.ElementsMatch(t, asStrings(core.EventKinds), listed("EventKind"))
	require.ElementsMatch(t, asStrings(core.AlertRules), listed("AlertRule"))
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
	document := specRoot().members()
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
				look(method+" "+path, body["content"].(map[string]any)[typeJSON].(map[string]any)["schema"])
			}
		}
	}
}

// Clients that are generated for Java take any of the schemas of a oneOf for any object, and refuse
// an answer that fits two.
func TestRepliesHaveOneSchema(t *testing.T) {
	require.NotRegexp(t, `oneOf:\s+- (\{ )?\$ref`, string(openAPI))
}

// Generators make up a name for an enum or object that has none, and a new type wherever it is used.
func TestEnumsAndObjectsHaveNames(t *testing.T) {
	document := specRoot().members()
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
