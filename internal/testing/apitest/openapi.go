package apitest

import (
	"bytes"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v3"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
)

// This file finds the schemas of an exchange in openapi.yaml. They are plain JSON Schema, as in all
// of OpenAPI 3.1. The validators that know OpenAPI itself either take minutes to compile, or compile
// a schema for each value. That the file is valid OpenAPI is checked in test/openapi.

// specPart is a value in openapi.yaml.
type specPart struct {
	pointer string // RFC 6901, as the fragment of a URL
	value   any    // nil: there is none
}

var SpecRoot = sync.OnceValue(func() specPart { return specPart{"#", parseSpec(Spec())} })

func parseSpec(text []byte) (document map[string]any) {
	if err := yaml.Unmarshal(text, &document); err != nil {
		panic(err)
	}
	return document
}

var pointerEscapes = strings.NewReplacer("~", "~0", "/", "~1")

// Get returns the part under some names or indexes. It follows references on the way there.
func (p specPart) Get(path ...string) specPart {
	for _, name := range path {
		members, _ := p.value.(map[string]any)
		if ref, ok := members["$ref"].(string); ok {
			p = SpecRoot().Get(strings.Split(ref, "/")[1:]...)
			if members = p.Members(); members == nil {
				panic("openapi.yaml has no " + ref)
			}
		}
		value := members[name]
		if items, ok := p.value.([]any); ok {
			i, _ := strconv.Atoi(name)
			value = items[i]
		}
		p = specPart{p.pointer + "/" + url.PathEscape(pointerEscapes.Replace(name)), value}
	}
	return p
}

func (p specPart) Members() map[string]any {
	members, _ := p.value.(map[string]any)
	return members
}

func (p specPart) items() []specPart {
	list, _ := p.value.([]any)
	items := make([]specPart, len(list))
	for i := range list {
		items[i] = p.Get(strconv.Itoa(i))
	}
	return items
}

func (p specPart) Text() string {
	text, _ := p.value.(string)
	return text
}

func (p specPart) Texts() (texts []string) {
	for _, item := range p.items() {
		texts = append(texts, item.Text())
	}
	return texts
}

// OpenList is the keyword of an enum that later releases may add to.
const OpenList = "x-extensible-enum"

// specCompiler keeps the schemas that it has compiled. It takes open lists as closed, since this
// release sends and accepts only the values that it lists.
var specCompiler = sync.OnceValue(func() *jsonschema.Compiler {
	closed := parseSpec(bytes.ReplaceAll(Spec(), []byte(OpenList+":"), []byte("enum:")))
	compiler := jsonschema.NewCompiler()
	if err := compiler.AddResource(specURL, closed); err != nil {
		panic(err)
	}
	return compiler
})

var specCompiling sync.Mutex

// specURL is absolute, because the compiler fails to resolve a relative one in a folder with a space in its path.
const specURL = "file:///openapi.yaml"

// allows checks a value against the schema p.
func (p specPart) allows(value any) error {
	specCompiling.Lock()
	schema, err := specCompiler().Compile(specURL + p.pointer)
	specCompiling.Unlock()
	if err != nil {
		panic(err)
	}
	return schema.Validate(value)
}

// allowsTexts checks the values that were sent for the parameter or header p.
func (p specPart) allowsTexts(name string, texts []string) error {
	if len(texts) == 0 && p.Get("required").value == true {
		return fmt.Errorf("%s is missing", name)
	}
	for _, text := range texts {
		var value any = text
		if kind := p.Get("schema", "type").Text(); kind == "integer" || kind == "boolean" {
			value, _ = jsonschema.UnmarshalJSON(strings.NewReader(text)) // nil is neither
		} else if kind == "array" {
			value = []any{text}
		}
		if err := p.Get("schema").allows(value); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

// allowsBody checks a body against the request body or response p.
func (p specPart) allowsBody(contentType string, body []byte) error {
	if p.Get("content").value == nil {
		return nil
	}
	mediaType, _, _ := mime.ParseMediaType(contentType)
	content := p.Get("content", mediaType)
	if content.value == nil {
		return fmt.Errorf("the body can't be of the type %q", contentType)
	}
	if !strings.HasSuffix(mediaType, "json") {
		return nil
	}
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(body))
	if err != nil {
		return fmt.Errorf("the body: %w", err)
	}
	return content.Get("schema").allows(value)
}

// specOperation is the operation that a request names.
type specOperation struct {
	specPart
	parameters []specPart
	inPath     url.Values
}

// FindSpecOperation finds the operation of a request. Of two paths that match, that with fewer parameters wins.
func FindSpecOperation(r *http.Request) (found specOperation, err error) {
	paths, sent := SpecRoot().Get("paths"), strings.Split(r.URL.EscapedPath(), "/")
	for template := range paths.Members() {
		inPath, ok := matchTemplate(template, sent)
		if !ok || found.value != nil && len(inPath) >= len(found.inPath) {
			continue
		}
		if o := paths.Get(template, strings.ToLower(r.Method)); o.value != nil {
			found = specOperation{o, append(paths.Get(template, "parameters").items(), o.Get("parameters").items()...), inPath}
		}
	}
	if found.value == nil {
		err = errors.New("there is no such operation")
	}
	return found, err
}

func matchTemplate(template string, sent []string) (inPath url.Values, ok bool) {
	if strings.Count(template, "/") != len(sent)-1 {
		return nil, false
	}
	inPath = url.Values{}
	for i, segment := range strings.Split(template, "/") {
		if value, _ := url.PathUnescape(sent[i]); strings.HasPrefix(segment, "{") {
			inPath.Set(strings.Trim(segment, "{}"), value)
		} else if segment != value {
			return nil, false
		}
	}
	return inPath, true
}

// allowsRequest checks the credentials, parameters and body of a request.
func (o specOperation) allowsRequest(r *http.Request, body []byte) error {
	var errs []error
	ways := o.Get("security")
	if ways.value == nil {
		ways = SpecRoot().Get("security")
	}
	if ways := ways.items(); len(ways) > 0 && !slices.ContainsFunc(ways, func(way specPart) bool { return way.isUsedBy(r) }) {
		errs = append(errs, errors.New("credentials are missing"))
	}
	for _, p := range o.parameters {
		name := p.Get("name").Text()
		sent := map[string][]string{"path": o.inPath[name], "query": r.URL.Query()[name], "header": r.Header.Values(name)}
		errs = append(errs, p.allowsTexts(name, sent[p.Get("in").Text()]))
	}
	if wanted := o.Get("requestBody"); len(body) > 0 || wanted.Get("required").value == true {
		errs = append(errs, wanted.allowsBody(r.Header.Get("Content-Type"), body))
	}
	return errors.Join(errs...)
}

// isUsedBy reports whether a request has what the security requirement p names: a bearer token, or a cookie.
func (p specPart) isUsedBy(r *http.Request) bool {
	for name := range p.Members() {
		cookie := SpecRoot().Get("components", "securitySchemes", name, "name").Text()
		if cookie == "" && !strings.HasPrefix(strings.ToLower(r.Header.Get("Authorization")), "bearer ") ||
			cookie != "" && len(r.CookiesNamed(cookie)) == 0 {
			return false
		}
	}
	return true
}

// reflectNothing are the operations whose success need not say what state it reflects: some ask or change nothing.
var reflectNothing = []string{"me", "loginWays", "finishSSO", "batch", "rotateTenantDataKey", "rotateVendorDataKey"}

// AllowsResponse checks the status, headers and body of a response. Other successes than those of
// reflectNothing must have those headers about the state that they can have.
func (o specOperation) AllowsResponse(r *http.Response, body []byte) error {
	response := o.Get("responses", strconv.Itoa(r.StatusCode))
	if response.value == nil {
		response = o.Get("responses", "default")
	}
	if response.value == nil {
		return errors.New("there is no such status")
	}
	errs := []error{response.allowsBody(r.Header.Get("Content-Type"), body)}
	reflects := r.StatusCode < http.StatusBadRequest && !slices.Contains(reflectNothing, o.Get("operationId").Text())
	for name := range response.Get("headers").Members() {
		errs = append(errs, response.Get("headers", name).allowsTexts(name, r.Header.Values(name)))
		if reflects && (name == wire.HeaderApplied || name == wire.HeaderStaleness) && r.Header[name] == nil {
			errs = append(errs, fmt.Errorf("%s is missing", name))
		}
	}
	return errors.Join(errs...)
}

// QueryNames returns the names of an operation's query parameters.
func (o specOperation) QueryNames() (names []string) {
	for _, p := range o.parameters {
		if p.Get("in").Text() == "query" {
			names = append(names, p.Get("name").Text())
		}
	}
	return names
}
