package manual

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Example is a request and its reply. In openapi.yaml its parts are the `examples` of parameters, request body and
// response that have the same name, which is CALLER-OPERATIONID or CALLER-OPERATIONID-USE.
type Example struct {
	Name, Summary, Caller string

	Method, Target string   // the path and the query
	Public         bool     // it needs no key or token
	Headers        []string // "Name: value"
	Body           string   // JSON, or @ and the name of a file

	Status           int
	ReplyType, Reply string
}

// callers has the shell variables with the URL and the credential of each caller.
var callers = map[string]struct {
	reader          Reader
	url, credential string
}{
	"app":        {Developers, "LICENSE_SERVER_URL", "LICENSE_API_KEY"},
	"admin":      {Administrators, "LICENSE_SERVER_URL", "SESSION"},
	"visitor":    {Administrators, "SITE", ""},
	"vendor":     {Vendors, "VENDORS", "VENDOR_API_KEY"},
	"vendorUser": {Vendors, "VENDORS", "SESSION"},
	"operator":   {Operators, "CLOUDLICENSES_ADMIN_URL", "CLOUDLICENSES_ADMIN_TOKEN"},
}

// aboutExamples defines the variables of callers.
const aboutExamples = "## Examples\n\nTo paste an example into a shell, first set the variables that it uses:\n\n```sh" + `
# Applications and a customer's administrators
LICENSE_SERVER_URL=https://mercedes.example.com
LICENSE_API_KEY=clsk_mercedes_…
SESSION=clus_…               # the token of a login or of a service account
SITE=https://example.com     # where customers sign up

# Vendors
VENDORS=https://vendors.example.com
VENDOR_API_KEY=clvk_vector-de_…
SESSION=clvs_vector-de_…     # the token of a login

# Operators
CLOUDLICENSES_ADMIN_URL=https://n1.example.com:8081
CLOUDLICENSES_ADMIN_TOKEN=…
export CURL_CA_BUNDLE=ca.crt # the cluster's CA
` + "```\n\nThen put in your own IDs. The dates follow the current month. Values with `EXAMPLE` or a row of zeros stand for IDs and secrets that the server makes, and `…` for text that is left out.\n\n"

// Examples returns the examples of openapi.yaml by their names.
func Examples(openAPI []byte) (map[string]Example, error) {
	var document yaml.Node
	if err := yaml.Unmarshal(openAPI, &document); err != nil {
		return nil, err
	}
	w, found := writer{spec: object{document.Content[0]}}, map[string]Example{}
	for route, item := range w.spec.get("paths").members {
		for method, operation := range item.members {
			for _, e := range w.examples(strings.ToUpper(method), route, item, operation) {
				found[e.Name] = *e
			}
		}
	}
	return found, nil
}

// examples returns those of an operation, in the order of their replies.
func (w *writer) examples(method, route string, item, operation object) (found []*Example) {
	each := func(holder object, add func(e *Example, part object)) {
		for name, part := range holder.get("examples").members {
			words := strings.Split(name, "-")
			if len(words) < 2 || words[1] != operation.get("operationId").Value {
				continue // several operations share the holder
			}
			at := slices.IndexFunc(found, func(e *Example) bool { return e.Name == name })
			if at < 0 {
				e := &Example{Name: name, Caller: words[0], Method: method, Target: route, Public: len(w.ways(operation)) == 0}
				e.Status, _ = strconv.Atoi(operation.get("responses").Content[0].Value) // for a reply without a body
				at, found = len(found), append(found, e)
			}
			found[at].Summary = cmp.Or(found[at].Summary, part.get("summary").Value)
			add(found[at], part)
		}
	}
	for status, response := range operation.get("responses").members {
		types := w.resolve(response).get("content")
		for mediaType, content := range types.members {
			each(content, func(e *Example, part object) {
				value := part.get("value")
				e.Status, _ = strconv.Atoi(strings.Replace(status, "default", value.get("status").Value, 1))
				e.ReplyType, e.Reply = mediaType, cmp.Or(value.Value, asJSON(value, "", 0))
				if plain := types.get("application/json"); plain != missing && plain != content {
					e.Headers = append(e.Headers, "Accept: "+mediaType)
				}
			})
		}
	}
	for mediaType, content := range operation.get("requestBody", "content").members {
		each(content, func(e *Example, part object) {
			e.Headers, e.Body = append(e.Headers, "Content-Type: "+mediaType), asJSON(part.get("value"), "  ", len("-d ''"))
			if file := part.get("x-file"); file != missing {
				e.Body = "@" + file.Value
			}
		})
	}
	for _, parameter := range slices.Concat(item.get("parameters").items(), operation.get("parameters").items()) {
		parameter = w.resolve(parameter)
		each(parameter, func(e *Example, part object) {
			for _, value := range part.get("value").values() {
				e.set(parameter.get("in").Value, parameter.get("name").Value, value)
			}
		})
	}
	return found
}

// set adds a parameter to the request.
func (e *Example) set(in, name, value string) {
	switch {
	case in == "header":
		e.Headers = append(e.Headers, name+": "+value)
	case in == "path":
		e.Target = strings.Replace(e.Target, "{"+name+"}", url.PathEscape(value), 1)
	case strings.Contains(e.Target, "?"):
		e.Target += "&" + name + "=" + url.QueryEscape(value)
	default:
		e.Target += "?" + name + "=" + url.QueryEscape(value)
	}
}

// Curl returns the request as a command for a shell.
func (e Example) Curl() string {
	quoted := func(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
	caller, command := callers[e.Caller], "curl"
	if e.Method != http.MethodGet {
		command += " -X " + e.Method
	}
	command += map[string]string{"text/event-stream": " -N", "application/pdf": " -o document.pdf"}[e.ReplyType]
	lines := []string{fmt.Sprintf(`%s "$%s%s"`, command, caller.url, e.Target)}
	if !e.Public {
		lines = append(lines, fmt.Sprintf(`-H "Authorization: Bearer $%s"`, caller.credential))
	}
	for _, header := range e.Headers {
		lines = append(lines, "-H "+quoted(header))
	}
	if strings.HasPrefix(e.Body, "@") {
		lines = append(lines, "--data-binary "+e.Body)
	} else if e.Body != "" {
		lines = append(lines, "-d "+quoted(e.Body))
	}
	return strings.Join(lines, " \\\n  ")
}

// lineWidth is how many characters of code fit on a page.
const lineWidth = 92

// asJSON returns a value in one line if that fits after the indent and so many more characters. Otherwise each object
// and array in it begins a line, and the other members fill lines. Amounts keep their decimals.
func asJSON(o object, indent string, taken int) string {
	var members []string
	left, right, inner := "[", "]", indent+"  "
	switch {
	case o.Kind == yaml.MappingNode:
		left, right = "{", "}"
		for key, value := range o.members {
			key = strconv.Quote(key) + ": "
			members = append(members, key+asJSON(value, inner, len(key)))
		}
	case o.Kind == yaml.SequenceNode:
		for _, item := range o.items() {
			members = append(members, asJSON(item, inner, 0))
		}
	case o.Tag == "!!str":
		return strconv.Quote(o.Value)
	default:
		return o.Value
	}
	if whole := left + strings.Join(members, ", ") + right; len(indent)+taken+len(whole) <= lineWidth {
		return whole
	}
	var lines []string
	for _, member := range members {
		last := len(lines) - 1
		if last >= 0 && len(inner+lines[last]+member) < lineWidth && !strings.ContainsAny(lines[last]+member, "{[") {
			lines[last] += ", " + member
		} else {
			lines = append(lines, member)
		}
	}
	return left + "\n" + inner + strings.Join(lines, ",\n"+inner) + "\n" + indent + right
}

// show writes the reader's examples or, if there are none, those that anybody can send. All but the first are folded.
func (w *writer) show(reader Reader, examples []*Example) {
	shown := slices.DeleteFunc(slices.Clone(examples), func(e *Example) bool { return callers[e.Caller].reader != reader })
	if len(shown) == 0 {
		shown = slices.DeleteFunc(examples, func(e *Example) bool { return !e.Public })
	}
	for i, example := range shown {
		e := example.At(w.now)
		reply := strings.TrimSpace(fmt.Sprintf("%d %s\n\n%s", e.Status, http.StatusText(e.Status), e.Reply))
		exchange := func(w *writer) { w.printf("```sh\n%s\n```\n\n```reply\n%s\n```\n\n", e.Curl(), reply) }
		if i == 0 {
			w.printf("**[Example](../README.md#examples)** %s\n\n", e.Summary)
			exchange(w)
		} else {
			w.fold("**Example** "+e.Summary, exchange)
		}
	}
}
