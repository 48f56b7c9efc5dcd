package apitest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// volatile are the parts of replies that differ from run to run: times, ids, secrets, cursors.
var volatile = regexp.MustCompile(`"\d{4}-\d\d-\d\dT[\d:.]+Z"|\b(?:key|user|wh|inv|CUST|clsk|clvk|whsec|clat)[-_][-\w@+/=]{5,}|verify=\w+|eyJ[-.\w]+|\b\d{19}\b|\b\d{13}-\d+|\b[0-9a-f]{64}\b|\b(?:request|ticket|session)-[0-9a-f]{16,}`)

// repeated is a text so many times.
var repeated = regexp.MustCompile(`\{([^{}*]+)\*(\d+)\}`)

// Session is a tenant with two seats and two of overage, and a vendor, for the requests of a file.
type Session struct {
	T              *testing.T
	Tenant, Vendor *Pool
	Owner          string
	Sessions       map[string]string // of other users, by what a file calls them
	Texts          map[string]string // what requests and replies say, by what a file says for it
	Names          *strings.Replacer // the other way around, for what is known beforehand
}

// Fill puts what a request refers to into it.
func (s *Session) Fill(text string) string {
	for name, value := range s.Texts {
		text = strings.ReplaceAll(text, name, value)
	}
	return repeated.ReplaceAllStringFunc(text, func(part string) string {
		found := repeated.FindStringSubmatch(part)
		n, err := strconv.Atoi(found[2])
		require.NoError(s.T, err)
		return strings.Repeat(found[1], n)
	})
}

// Steady names what differs from run to run: times by how far they are from now, the rest by its kind
// and a number.
func (s *Session) Steady(text string) string {
	return s.Names.Replace(volatile.ReplaceAllStringFunc(text, func(part string) string {
		if at, err := time.Parse(`"`+time.RFC3339+`"`, part); err == nil {
			return strings.Replace(fmt.Sprintf("{now%+.0fmin}", time.Until(at).Round(5*time.Minute).Minutes()), "+0min", "", 1)
		}
		kind := "text"
		if at := strings.IndexAny(part, "-_"); at > 0 && at < len("whsec_") && part[0] > '9' {
			kind = strings.ToLower(part[:at])
		}
		for n := 1; ; n++ {
			name := fmt.Sprintf("{%s%d}", kind, n)
			if known, there := s.Texts[name]; !there {
				s.Texts[name] = part
			} else if known != part {
				continue
			}
			return name
		}
	}))
}

// Ask sends a request, such as GET /api/v1/keys, with the body that follows it.
func (s *Session) Ask(who, request string, headers ...Header) *Reply {
	request, body, _ := strings.Cut(s.Fill(request), " {")
	if body != "" {
		body = "{" + body
	}
	method, path, _ := strings.Cut(request, " ")
	switch who {
	case "key":
		return s.Tenant.Do(method, path, body, headers...)
	case "owner":
		return s.Tenant.As(s.Owner, method, path, body, headers...)
	case "vendor":
		return VendorDo(s.T, s.Vendor.Key, method, path, body, headers...)
	case "viewer", "billing":
		return s.Tenant.As(s.loggedIn(s.Tenant, who, who), method, path, body, headers...)
	case "vendors-owner", "vendors-viewer":
		return VendorDo(s.T, s.loggedIn(s.Vendor, who, strings.TrimPrefix(who, "vendors-")), method, path, body, headers...)
	case "tenant-visitor":
		return s.Tenant.As("", method, path, body, headers...)
	case "vendors-visitor":
		return VendorDo(s.T, "", method, path, body, headers...)
	case "visitor":
		return Send(s.T, Live.Edge, "localhost", method, path, body, headers...)
	}
	require.Equal(s.T, "operator", who)
	return AdminDo(s.T, method, path, body, headers...)
}

// loggedIn returns the session of a user with a role, who is made when first asked for.
func (s *Session) loggedIn(account *Pool, who, role string) string {
	if s.Sessions[who] == "" {
		s.Sessions[who] = account.NewSession(account.NewUser(role, core.Role(role)))
	}
	return s.Sessions[who]
}

// Show writes a reply as status and body, with one item of a list a line. Members that are null, zero,
// false or empty are left out.
func (s *Session) Show(r *Reply) string {
	if r.Header.Get("Content-Type") == wire.TypeProblem {
		var text strings.Builder
		fmt.Fprintf(&text, "%d %s: %s", r.StatusCode, r.Text("code"), r.Text("detail"))
		for _, e := range AsList(r.Body["errors"]) {
			e := e.(map[string]any)
			at := e["pointer"]
			if at == nil {
				at = fmt.Sprint("?", cmp.Or(e["parameter"], e["header"]))
			}
			fmt.Fprintf(&text, "\n  %v %v", at, e["detail"])
		}
		return s.Steady(text.String()) + "\n"
	}
	if r.Body == nil {
		text := fmt.Sprintf("%d %s", r.StatusCode, strings.ReplaceAll(string(r.Raw), "\n", "\n  "))
		return s.Steady(strings.TrimSpace(text)) + "\n"
	}
	items := AsList(r.Body["items"])
	delete(r.Body, "items")
	var out bytes.Buffer
	fmt.Fprintf(&out, "%d ", r.StatusCode)
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	for i, value := range append([]any{r.Body}, items...) {
		if i > 0 {
			out.WriteString("  ")
		}
		value, _ = Filled(value)
		require.NoError(s.T, encoder.Encode(value))
	}
	return s.Steady(out.String())
}

func AsList(v any) []any { l, _ := v.([]any); return l }

// unsteady members depend on other tests or on how long this one takes.
var unsteady = map[string]bool{"group": true, "seat_seconds": true, "last_used_at": true}

// Filled returns a value without what is empty in it, or false if nothing is left.
func Filled(v any) (any, bool) {
	switch v := v.(type) {
	case map[string]any:
		for name, member := range v {
			_, object := member.(map[string]any)
			text, _ := member.(string)
			daily := (name == "plan" || name == "quote") && object || name == "until" && len(text) == len("2006-01-02") // it depends on the day
			if kept, ok := Filled(member); ok && !unsteady[name] && !daily {
				v[name] = kept
			} else {
				delete(v, name)
			}
		}
		return v, len(v) > 0
	case []any:
		for i := range v {
			v[i], _ = Filled(v[i])
		}
		return v, len(v) > 0
	case string:
		if len(v) > 50 && strings.Count(v, v[len(v)-2:]) >= len(v)/2-1 {
			return fmt.Sprintf("%.6s… of %d bytes", v, len(v)), true
		}
		return v, v != ""
	case json.Number:
		return v, v != "0"
	case bool:
		return v, v
	}
	return v, v != nil
}
