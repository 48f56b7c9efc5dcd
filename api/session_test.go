package api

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

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// volatile are the parts of replies that differ from run to run: times, ids, secrets, cursors.
var volatile = regexp.MustCompile(`"\d{4}-\d\d-\d\dT[\d:.]+Z"|\b(?:key|user|wh|inv|CUST|clsk|clvk|whsec|clat)[-_][-\w@+/=]{5,}|verify=\w+|eyJ[-.\w]+|\b\d{13}-\d+|\b[0-9a-f]{64}\b|\b(?:request|ticket|session)-[0-9a-f]{16,}`)

// repeated is a text so many times.
var repeated = regexp.MustCompile(`\{([^{}*]+)\*(\d+)\}`)

// session is a tenant with two seats and two of overage, and a vendor, for the requests of a file.
type session struct {
	t              *testing.T
	tenant, vendor *pool
	owner          string
	sessions       map[string]string // of other users, by what a file calls them
	texts          map[string]string // what requests and replies say, by what a file says for it
	names          *strings.Replacer // the other way around, for what is known beforehand
}

func newTestSession(t *testing.T) *session {
	s := &session{t: t, tenant: newPool(t, 2, 2), sessions: map[string]string{}}
	vendor, id := newVendor(t)
	s.vendor, s.owner = vendor, s.tenant.newSession(s.tenant.newUser("ann", core.RoleOwner))
	s.tenant.setSSO(nil)
	month := time.Now().UTC().Format("2006-01")
	year := month[:4]
	s.texts = map[string]string{"{tenant}": string(s.tenant.tenant), "{vendor}": vendorName(id), "{month}": month, "{year}": year}
	names := []string{
		string(s.tenant.tenant), "{tenant}", vendorName(id), "{vendor}", live.edge[strings.IndexByte(live.edge, ':'):], "{port}",
		"," + month, ",{month}", `"` + month + `"`, `"{month}"`,
		`"` + year + `-01-01"`, `"{year}-01-01"`, `"` + year + `-12-31"`, `"{year}-12-31"`, "-" + year + "-0", "-{year}-0",
	}
	names = append(names, `"issue_date":"`+time.Now().UTC().Format(time.DateOnly), `"issue_date":"{today}`)
	names = append(names, `"due_date":"`+time.Now().UTC().Format(time.DateOnly), `"due_date":"{today}`)
	for n := 1; n < 10; n++ { // records of overage
		names = append(names, fmt.Sprintf(`"%s-%d"`, month, n), fmt.Sprintf(`"{month}-%d"`, n))
	}
	s.names = strings.NewReplacer(names...)
	return s
}

// fill puts what a request refers to into it.
func (s *session) fill(text string) string {
	for name, value := range s.texts {
		text = strings.ReplaceAll(text, name, value)
	}
	return repeated.ReplaceAllStringFunc(text, func(part string) string {
		found := repeated.FindStringSubmatch(part)
		n, err := strconv.Atoi(found[2])
		require.NoError(s.t, err)
		return strings.Repeat(found[1], n)
	})
}

// steady names what differs from run to run: times by how far they are from now, the rest by its kind
// and a number.
func (s *session) steady(text string) string {
	return s.names.Replace(volatile.ReplaceAllStringFunc(text, func(part string) string {
		if at, err := time.Parse(`"`+time.RFC3339+`"`, part); err == nil {
			return strings.Replace(fmt.Sprintf("{now%+.0fmin}", time.Until(at).Round(5*time.Minute).Minutes()), "+0min", "", 1)
		}
		kind := "text"
		if at := strings.IndexAny(part, "-_"); at > 0 && at < len("whsec_") && part[0] > '9' {
			kind = strings.ToLower(part[:at])
		}
		for n := 1; ; n++ {
			name := fmt.Sprintf("{%s%d}", kind, n)
			if known, there := s.texts[name]; !there {
				s.texts[name] = part
			} else if known != part {
				continue
			}
			return name
		}
	}))
}

// ask sends a request, such as GET /api/v1/keys, with the body that follows it.
func (s *session) ask(who, request string, headers ...header) *reply {
	request, body, _ := strings.Cut(s.fill(request), " {")
	if body != "" {
		body = "{" + body
	}
	method, path, _ := strings.Cut(request, " ")
	switch who {
	case "key":
		return s.tenant.do(method, path, body, headers...)
	case "owner":
		return s.tenant.as(s.owner, method, path, body, headers...)
	case "vendor":
		return vendorDo(s.t, s.vendor.key, method, path, body, headers...)
	case "viewer", "billing":
		return s.tenant.as(s.loggedIn(s.tenant, who, who), method, path, body, headers...)
	case "vendors-owner", "vendors-viewer":
		return vendorDo(s.t, s.loggedIn(s.vendor, who, strings.TrimPrefix(who, "vendors-")), method, path, body, headers...)
	case "tenant-visitor":
		return s.tenant.as("", method, path, body, headers...)
	case "vendors-visitor":
		return vendorDo(s.t, "", method, path, body, headers...)
	case "visitor":
		return send(s.t, live.edge, "localhost", method, path, body, headers...)
	}
	require.Equal(s.t, "operator", who)
	return adminDo(s.t, method, path, body, headers...)
}

// loggedIn returns the session of a user with a role, who is made when first asked for.
func (s *session) loggedIn(account *pool, who, role string) string {
	if s.sessions[who] == "" {
		s.sessions[who] = account.newSession(account.newUser(role, core.Role(role)))
	}
	return s.sessions[who]
}

// show writes a reply as status and body, with one item of a list a line. Members that are null, zero,
// false or empty are left out.
func (s *session) show(r *reply) string {
	if r.Header.Get("Content-Type") == typeProblem {
		text := fmt.Sprintf("%d %s: %s", r.StatusCode, r.text("code"), r.text("detail"))
		for _, e := range asList(r.body["errors"]) {
			e := e.(map[string]any)
			at := e["pointer"]
			if at == nil {
				at = fmt.Sprint("?", cmp.Or(e["parameter"], e["header"]))
			}
			text += fmt.Sprintf("\n  %v %v", at, e["detail"])
		}
		return s.steady(text) + "\n"
	}
	if r.body == nil {
		text := fmt.Sprintf("%d %s", r.StatusCode, strings.ReplaceAll(string(r.raw), "\n", "\n  "))
		return s.steady(strings.TrimSpace(text)) + "\n"
	}
	items := asList(r.body["items"])
	delete(r.body, "items")
	var out bytes.Buffer
	fmt.Fprintf(&out, "%d ", r.StatusCode)
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	for i, value := range append([]any{r.body}, items...) {
		if i > 0 {
			out.WriteString("  ")
		}
		value, _ = filled(value)
		require.NoError(s.t, encoder.Encode(value))
	}
	return s.steady(out.String())
}

func asList(v any) []any { l, _ := v.([]any); return l }

// unsteady members depend on other tests or on how long this one takes.
var unsteady = map[string]bool{"group": true, "seat_seconds": true, "last_used_at": true}

// filled returns a value without what is empty in it, or false if nothing is left.
func filled(v any) (any, bool) {
	switch v := v.(type) {
	case map[string]any:
		for name, member := range v {
			if kept, ok := filled(member); ok && !unsteady[name] {
				v[name] = kept
			} else {
				delete(v, name)
			}
		}
		return v, len(v) > 0
	case []any:
		for i := range v {
			v[i], _ = filled(v[i])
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

// TestSessions compares replies as a whole with those in testdata/sessions. After the caller, Name=value is a header
// to send, and a mere name one to show.
func TestSessions(t *testing.T) {
	datadriven.Walk(t, "testdata/sessions", func(t *testing.T, path string) {
		s := newTestSession(t)
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			var out strings.Builder
			var sent []header
			var shown []string
			for _, arg := range d.CmdArgs {
				if len(arg.Vals) == 0 {
					shown = append(shown, arg.Key)
				} else {
					sent = append(sent, header{arg.Key, s.fill(arg.Vals[0])})
				}
			}
			for request := range strings.Lines(d.Input) {
				r := s.ask(d.Cmd, strings.TrimSpace(request), sent...)
				out.WriteString(s.show(r))
				for _, name := range shown {
					fmt.Fprintf(&out, "  %s: %s\n", name, s.steady(cmp.Or(r.Header.Get(name), "none")))
				}
			}
			return out.String()
		})
	})
}
