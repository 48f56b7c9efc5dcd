package manual

import (
	"cmp"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"
)

// Reader is whom a part of the API reference is for, and the name of its folder.
type Reader string

// The readers.
const (
	Developers     Reader = "developers"
	Administrators Reader = "administrators"
	Vendors        Reader = "vendors"
	Operators      Reader = "operators"
)

// referenceFolder is where the reference's pages would be if they were files.
const referenceFolder = "docs/api/"

// routeInfo, followed by the operation's ID, marks the block of code that has an operation's route.
const routeInfo = "http operation="

var parts = []struct {
	reader Reader
	about  string
}{
	{Developers, "Applications call `https://<tenant>.<domain>` with an API key to check seats out."},
	{Administrators, "A customer's users and service accounts call `https://<tenant>.<domain>` with their token."},
	{Vendors, "Vendors call `https://vendors.<domain>` with an API key or a user's token."},
	{Operators, "Operators call a node's admin address with their token."},
}

var credentials = map[string]string{
	"apiKey": "a customer's API key", "vendorKey": "a vendor's API key", "session": "a user's token",
	"cookie": "the session cookie", "adminToken": "an operator's token",
}

// object is a part of openapi.yaml. Unlike a map it keeps the order of its members. What is missing is empty.
type object struct{ *yaml.Node }

// members returns the keys and values of a mapping.
func (o object) members(yield func(string, object) bool) {
	for i := 0; o.Kind == yaml.MappingNode && i < len(o.Content); i += 2 {
		if !yield(o.Content[i].Value, object{o.Content[i+1]}) {
			return
		}
	}
}

var missing = object{new(yaml.Node)}

func (o object) get(keys ...string) object {
	if len(keys) == 0 {
		return o
	}
	for key, value := range o.members {
		if key == keys[0] {
			return value.get(keys[1:]...)
		}
	}
	return missing
}

// items returns the elements of a sequence, or a scalar as the only one.
func (o object) items() (items []object) {
	if o.Kind == yaml.ScalarNode {
		return []object{o}
	}
	for _, n := range o.Content {
		items = append(items, object{n})
	}
	return items
}

func (o object) values() (values []string) {
	for _, item := range o.items() {
		values = append(values, item.Value)
	}
	return values
}

// writer writes the reference as Markdown.
type writer struct {
	strings.Builder
	spec object
	now  time.Time // when the examples take place
}

func (w *writer) printf(format string, args ...any) { fmt.Fprintf(w, format, args...) }

// resolve follows a $ref. What stands beside it takes precedence.
func (w *writer) resolve(o object) object {
	ref := o.get("$ref").Value
	if ref == "" {
		return o
	}
	target := w.resolve(w.spec.get(strings.Split(ref, "/")[1:]...))
	return object{&yaml.Node{Kind: yaml.MappingNode, Content: slices.Concat(o.Content, target.Content)}}
}

// reference returns the pages of the API reference by their paths: one for each reader, and below it one for each tag.
func reference(openAPI []byte, readers func(method, path string) []Reader, now time.Time) (map[string][]byte, error) {
	var document yaml.Node
	if err := yaml.Unmarshal(openAPI, &document); err != nil {
		return nil, err
	}
	spec := object{document.Content[0]}
	routes := map[string]string{} // by reader/tag
	for route, item := range spec.get("paths").members {
		for method, operation := range item.members {
			if method == "parameters" {
				continue
			}
			method = strings.ToUpper(method)
			tag, to := operation.get("tags").values()[0], []Reader{Operators}
			if tag != string(Operators) {
				to = readers(method, route)
			}
			if len(to) == 0 {
				return nil, fmt.Errorf("nobody can call %s %s", method, route)
			}
			for _, reader := range to {
				w := writer{spec: spec, now: now}
				w.operation(reader, method, route, item, operation)
				routes[string(reader)+"/"+tag] += w.String()
			}
		}
	}
	pages := map[string][]byte{}
	var start strings.Builder
	start.WriteString("# API reference\n\n")
	for _, part := range parts {
		fmt.Fprintf(&start, "- [API for %s](%[1]s.md). %s\n", part.reader, part.about)
		var overview strings.Builder
		fmt.Fprintf(&overview, "# API for %s\n\n%s\n\n", part.reader, part.about)
		for _, tag := range spec.get("tags").items() {
			name, about := tag.get("name").Value, line(tag)
			if file := string(part.reader) + "/" + name; routes[file] != "" {
				fmt.Fprintf(&overview, "- [%s](%s.md). %s\n", capital(name), file, about)
				pages[referenceFolder+file+".md"] = fmt.Appendf(nil, "# %s\n\n%s\n%s", capital(name), about, routes[file])
			}
		}
		pages[referenceFolder+string(part.reader)+".md"] = []byte(overview.String())
	}
	w := writer{spec: spec}
	w.printf("%s\nTools can read the same reference from [openapi.yaml](%s), which also has the patterns that values must match.\n\n%s", start.String(), specURL, aboutExamples)
	w.printf("## Requests\n\n%s\n\n## Authentication\n\nSend a key or token as `Authorization: Bearer …`.\n\n", spec.get("info", "description").Value)
	for name, scheme := range spec.get("components", "securitySchemes").members {
		w.printf("- **%s**: `%s`. %s\n", capital(cmp.Or(credentials[name], name)), cmp.Or(scheme.get("bearerFormat").Value, scheme.get("name").Value, "Bearer"), line(scheme))
	}
	w.printf("\n## Errors\n\nThe `type` of an error is the address of a page that explains its code.\n\n")
	w.content(spec.get("components", "responses", "Problem"))
	pages[referenceFolder+"README.md"] = []byte(w.String())
	return pages, nil
}

// line returns a description in one line.
func line(o object) string { return strings.Join(strings.Fields(o.get("description").Value), " ") }

// blocks is like line, but keeps a description of several paragraphs or tables as it is, with an empty line after it.
func blocks(o object) string {
	if text := strings.TrimSpace(o.get("description").Value); strings.Contains(text, "\n\n") {
		return text + "\n\n"
	}
	return line(o)
}

// fold writes a title, and under it what the reader can unfold. Markdown has no such thing, so it is written as a quote.
func (w *writer) fold(title string, write func(*writer)) {
	inner := writer{spec: w.spec, now: w.now}
	write(&inner)
	if text := strings.TrimSpace(inner.String()); text != "" {
		title = "> " + strings.ReplaceAll(title+"\n\n"+text, "\n", "\n> ")
	}
	w.printf("%s\n\n", title)
}

// ways returns the credentials that an operation takes.
func (w *writer) ways(operation object) (ways []string) {
	security := operation.get("security")
	if security == missing {
		security = w.spec.get("security")
	}
	for _, way := range security.items() {
		for name := range way.members {
			ways = append(ways, cmp.Or(credentials[name], name))
		}
	}
	return ways
}

func (w *writer) operation(reader Reader, method, route string, item, operation object) {
	w.printf("\n## %s\n\n```%s%s\n%s %s\n```\n\n", operation.get("summary").Value, routeInfo, operation.get("operationId").Value, method, route)
	w.show(reader, w.examples(method, route, item, operation))
	w.printf("%s\n\n", operation.get("description").Value)
	w.printf("[Authentication](../README.md#authentication): %s.\n\n", cmp.Or(strings.Join(w.ways(operation), ", or "), "none"))
	if parameters := slices.Concat(item.get("parameters").items(), operation.get("parameters").items()); len(parameters) > 0 {
		w.fold("**Parameters**", func(w *writer) {
			for _, parameter := range parameters {
				parameter = w.resolve(parameter)
				schema := w.resolve(parameter.get("schema"))
				facts := append([]string{parameter.get("in").Value}, w.facts(schema, parameter.get("required").Value == "true")...)
				w.field("", parameter.get("name").Value, facts, cmp.Or(blocks(parameter), blocks(schema)), schema)
			}
		})
	}
	if body := operation.get("requestBody"); body != missing {
		w.fold("**Request body** "+line(body), func(w *writer) { w.content(body) })
	}
	for status, response := range operation.get("responses").members {
		response = w.resolve(response)
		title := "Other responses are [errors](../README.md#errors)."
		if code, err := strconv.Atoi(status); err == nil {
			title = fmt.Sprintf("**%d %s** %s", code, http.StatusText(code), line(response))
		}
		w.fold(title, func(w *writer) {
			if response.get("content", "application/problem+json") == missing {
				w.content(response)
			}
		})
	}
}

// content writes the fields of a body, and its media types other than JSON.
func (w *writer) content(body object) {
	for mediaType, content := range body.get("content").members {
		if mediaType != "application/json" {
			w.printf("\nAs `%s`. %s\n\n", mediaType, line(content.get("schema")))
		}
		w.fields("", content.get("schema"), nil)
	}
}

// fields writes the members of a schema as a list, with theirs below them. It stops at a schema that it is within.
func (w *writer) fields(indent string, schema object, within []string) {
	ref := schema.get("$ref").Value
	if schema.Kind != yaml.MappingNode || ref != "" && slices.Contains(within, ref) {
		return
	}
	schema, within = w.resolve(schema), append(within, ref)
	required := schema.get("required").values()
	for name, member := range schema.get("properties").members {
		resolved := w.resolve(member)
		w.field(indent, name, w.facts(resolved, slices.Contains(required, name)), blocks(resolved), resolved)
		w.fields(indent+"  ", member, within)
	}
	w.fields(indent, schema.get("items"), within)
	w.fields(indent, schema.get("additionalProperties"), within)
	choices := slices.DeleteFunc(alternatives(schema), func(o object) bool { return w.resolve(o).get("properties") == missing })
	for _, choice := range choices {
		if len(choices) == 1 {
			w.fields(indent, choice, within)
			continue
		}
		w.printf("%s- As %s:\n", indent, path.Base(cmp.Or(choice.get("$ref").Value, "an alternative")))
		w.fields(indent+"  ", choice, within)
	}
}

func alternatives(schema object) []object {
	return slices.Concat(schema.get("anyOf").items(), schema.get("oneOf").items())
}

func (w *writer) field(indent, name string, facts []string, description string, schema object) {
	w.printf("%s- `%s` *%s*", indent, name, strings.Join(facts, ", "))
	var values []string
	for _, o := range []object{schema, w.resolve(schema.get("items"))} {
		values = slices.Concat(values, o.get("enum").values(), o.get("x-extensible-enum").values(), o.get("const").values())
	}
	if values = slices.DeleteFunc(values, func(v string) bool { return v == "" || v == "null" }); len(values) > 0 {
		description += " Values: `" + strings.Join(values, "`, `") + "`."
	}
	if description != "" {
		w.printf("\\\n%s  %s", indent, strings.ReplaceAll(strings.TrimSpace(description), "\n", "\n"+indent+"  "))
	}
	w.printf("\n")
}

// facts returns the type and the limits of a value.
func (w *writer) facts(schema object, required bool) []string {
	facts := []string{w.typeOf(schema)}
	if required {
		facts = append(facts, "required")
	}
	for _, fact := range [][2]string{
		{"format", "%s"}, {"minimum", "at least %s"}, {"maximum", "at most %s"},
		{"maxLength", "up to %s characters"}, {"maxItems", "up to %s items"}, {"default", "default %s"},
	} {
		if value := schema.get(fact[0]).Value; value != "" {
			facts = append(facts, fmt.Sprintf(fact[1], value))
		}
	}
	return facts
}

func (w *writer) typeOf(schema object) string {
	types := schema.get("type").values()
	if at := slices.Index(types, "array"); at >= 0 {
		types[at] = "array of " + w.typeOf(w.resolve(schema.get("items")))
	}
	if len(types) == 0 {
		for _, choice := range alternatives(schema) {
			types = append(types, w.typeOf(w.resolve(choice)))
		}
	}
	return cmp.Or(strings.Join(slices.Compact(types), " or "), "any")
}
