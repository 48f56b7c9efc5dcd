package api

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"sort"
	"strings"
	"sync"
	"testing"

	"github.com/knadh/koanf/parsers/yaml"
	"github.com/pb33f/libopenapi"
	validator "github.com/pb33f/libopenapi-validator"
	"github.com/pb33f/libopenapi-validator/cache"
	"github.com/pb33f/libopenapi-validator/config"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses"
)

// reflects matches the headers of an operation that say what state a response reflects.
var reflects = regexp.MustCompile(`(X-Applied-Index|X-Staleness-Ms): \{.*`)

// reflectsNothing matches the operations whose success may lack them: some ask or change nothing.
var reflectsNothing = regexp.MustCompile(`^(me|loginWays|finishSSO|batch|rotateTenantDataKey|rotateVendorDataKey)\n`)

// contract is openapi.yaml, ready to validate. Every exchange of the tests
// of this package is held against it (send). Here a success must have the headers
// that it can have according to openapi.yaml.
var contract = sync.OnceValue(func() validator.Validator {
	paths, components, _ := strings.Cut(string(openAPI), "\ncomponents:")
	operations := strings.SplitAfter(paths, "operationId: ")
	for i, text := range operations {
		if !reflectsNothing.MatchString(text) {
			operations[i] = reflects.ReplaceAllString(text, "$1: { required: true, schema: { type: string } }")
		}
	}
	document, err := libopenapi.NewDocument([]byte(strings.Join(operations, "") + "\ncomponents:" + components))
	if err != nil {
		panic(err)
	}
	schemas := &lazySchemas{SchemaCache: cache.NewDefaultCache()}
	v, errs := validator.NewValidator(document, config.WithSchemaCache(schemas))
	if len(errs) > 0 {
		panic(errs[0])
	}
	schemas.inUse = true
	return v
})

// lazySchemas makes the validator compile a schema when it first needs it. It would compile all that
// its cache lacks at the start, which takes seconds.
type lazySchemas struct {
	cache.SchemaCache
	inUse bool
}

func (l *lazySchemas) Load(key uint64) (*cache.SchemaCacheEntry, bool) {
	if !l.inUse {
		return &cache.SchemaCacheEntry{}, true
	}
	return l.SchemaCache.Load(key)
}

// contractMu serializes the validator, which tests share.
var contractMu sync.Mutex

// validRequest reports whether openapi.yaml allows a request, and why not.
func validRequest(method, host, path, body string, headers ...header) (bool, string) {
	request := httptest.NewRequest(method, "http://"+host+path, strings.NewReader(strings.TrimPrefix(body, "\ufeff")))
	for _, h := range headers {
		if h.value != "" {
			// The tests speak plain HTTP, where the cookie has no prefix.
			request.Header.Set(h.name, strings.Replace(h.value, cookiePlain+"=", cookieSecure+"=", 1))
		}
	}
	request.Header.Set("Content-Type", typeJSON)
	contractMu.Lock()
	defer contractMu.Unlock()
	ok, errs := contract().ValidateHttpRequestSync(request)
	var why []string
	for _, err := range errs {
		why = append(why, err.Error())
	}
	return ok, strings.Join(why, "; ")
}

// keepsContract requires that an answered exchange is as openapi.yaml says:
// the reply always, the request where it was not refused.
func keepsContract(t testing.TB, host, method, path, body string, headers []header, r *reply) {
	t.Helper()
	routed := path
	if cut := strings.IndexByte(path, '?'); cut >= 0 {
		routed = path[:cut]
	}
	rows, _ := newRouter(routeTable(), func(audience) bool { return true }).find([]byte(routed))
	known := choose(rows, []byte(method)) != nil
	if host == "" { // the admin address
		known = strings.HasPrefix(routed, "/v1/") && r.text("code") != "not_found" && r.StatusCode != http.StatusMethodNotAllowed
	}
	if !known || method == http.MethodHead || r.StatusCode == http.StatusRequestHeaderFieldsTooLarge {
		return
	}
	request := httptest.NewRequest(method, "http://"+host+path, nil)
	response := *r.Response
	response.Body = io.NopCloser(bytes.NewReader(r.raw))
	contractMu.Lock()
	ok, errs := contract().ValidateHttpResponse(request, &response)
	contractMu.Unlock()
	for _, err := range errs {
		t.Errorf("%s %s → %d %s: %s", method, path, r.StatusCode, r.raw, err.Error())
	}
	require.True(t, ok)
	if r.StatusCode < 300 && !(strings.HasSuffix(path, "/batch") && strings.Contains(string(r.raw), `"status":422`)) {
		ok, why := validRequest(method, host, path, body, headers...)
		require.True(t, ok, "%s %s was answered with %d, but openapi.yaml refuses it: %s", method, path, r.StatusCode, why)
	}
}

// TestRoutesAreTheSpec: openapi.yaml has exactly the routes that are served.
func TestRoutesAreTheSpec(t *testing.T) {
	document, err := libopenapi.NewDocument(openAPI)
	require.NoError(t, err)
	model, err := document.BuildV3Model()
	require.NoError(t, err)
	ok, errs := contract().ValidateDocument()
	for _, err := range errs {
		t.Error(err.Error())
	}
	require.True(t, ok)
	var described, served []string
	for path, item := range model.Model.Paths.PathItems.FromOldest() {
		for method, operation := range item.GetOperations().FromOldest() {
			described = append(described, strings.ToUpper(method)+" "+path)
			require.NotEmpty(t, operation.OperationId)
			require.NotEmpty(t, operation.Summary)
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
	document, err := libopenapi.NewDocument(openAPI)
	require.NoError(t, err)
	model, err := document.BuildV3Model()
	require.NoError(t, err)
	var described, known []string
	for _, node := range model.Model.Components.Schemas.GetOrZero("Code").Schema().Enum {
		described = append(described, node.Value)
	}
	for _, node := range model.Model.Components.Schemas.GetOrZero("Subcode").Schema().Extensions.GetOrZero("x-extensible-enum").Content {
		described = append(described, node.Value)
	}
	for i := range problemTypes {
		known = append(known, string(problemTypes[i].code))
		code, _ := problemTypes[i].code.Public()
		require.Equal(t, problemTypes[problemTypeOf(code)].status, problemTypes[i].status, "a subcode has the status of its code")
	}
	sort.Strings(described)
	sort.Strings(known)
	require.Equal(t, known, described)
	var permitted []string
	for _, node := range model.Model.Components.Schemas.GetOrZero("Permission").Schema().Enum {
		permitted = append(permitted, node.Value)
	}
	require.Equal(t, permissions(func(cloudlicenses.Action) bool { return true }), permitted)
	var layered []string
	for _, node := range model.Model.Components.Schemas.GetOrZero("Layer").Schema().Enum {
		layered = append(layered, node.Value)
	}
	for i, layer := range layers {
		require.Equal(t, string(layer), layered[i])
	}
}

// Programs send every member that is not set as null, and clients are generated from this. Where a
// change takes null as a value, its description says so.
func TestOptionalMembersOfRequestsTakeNull(t *testing.T) {
	document, err := yaml.Parser().Unmarshal(openAPI)
	require.NoError(t, err)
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
	document, err := yaml.Parser().Unmarshal(openAPI)
	require.NoError(t, err)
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
