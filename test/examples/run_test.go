package examples

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/portal/manual"
)

const eventStream = "text/event-stream"

var hosts = map[string]string{
	"app": "mercedes.example.com", "admin": "mercedes.example.com", "visitor": "example.com",
	"vendor": "vendors.example.com", "vendorUser": "vendors.example.com",
}

// story runs examples one after the other.
type story struct {
	*world
	examples    map[string]manual.Example
	ran         map[string]bool
	credentials map[string]string // by caller
	actual      map[string]string // by what stands for it in examples
}

func newStory(t *testing.T) *story {
	examples, err := manual.Examples(apitest.Spec())
	require.NoError(t, err)
	s := &story{world: newWorld(t, "2025-11-04 09:00"), examples: examples, ran: map[string]bool{}, actual: map[string]string{}}
	s.credentials = map[string]string{"operator": s.node.Shard.Secrets().AdminToken}
	return s
}

func TestExamples(t *testing.T) {
	s := newStory(t)
	s.tell()
	s.requireRun(apitest.SpecRoot().Members())
}

// requireRun looks for examples everywhere, so that it also finds those whose name fits no operation.
func (s *story) requireRun(part any) {
	members, _ := part.(map[string]any)
	examples, _ := members["examples"].(map[string]any)
	for name := range examples {
		require.True(s.t, s.ran[name], "the example %s is not run: add it to story_test.go", name)
	}
	for _, member := range members {
		s.requireRun(member)
	}
	for _, item := range apitest.AsList(part) {
		s.requireRun(item)
	}
}

// run requires that examples get their replies, and returns the last. It repeats a GET until background work is done.
func (s *story) run(names ...string) (last *apitest.Reply) {
	s.t.Helper()
	for _, name := range names {
		e, known := s.examples[name]
		require.True(s.t, known, "openapi.yaml has no example %s", name)
		require.Equal(s.t, e.Curl(), e.At(s.now()).Curl(), "portal/manual/dates.go has the wrong month for %s", name)
		want := canonical(e, e.Status, e.ReplyType, s.fill(e.Reply))
		for giveUp := time.Now().Add(patience); ; time.Sleep(50 * time.Millisecond) {
			last = s.send(name)
			got := canonical(e, last.StatusCode, last.Header.Get("Content-Type"), string(last.Raw))
			if s.matches(want, got) {
				break
			}
			if e.Method != http.MethodGet || e.ReplyType == eventStream || time.Now().After(giveUp) {
				require.Equal(s.t, want, got, "the example %s got %s", name, last.Raw)
			}
		}
		s.ran[name] = true
	}
	return last
}

// send sends an example's request, whatever the reply.
func (s *story) send(name string) *apitest.Reply { return s.request(s.examples[name]) }

func (s *story) request(e manual.Example) *apitest.Reply {
	name, base := e.Name, s.node.Config().EdgeURL
	if e.Caller == "operator" {
		base = s.node.Config().AdminURL
	}
	request, err := http.NewRequest(e.Method, base+s.fill(e.Target), strings.NewReader(s.fill(e.Body)))
	require.NoError(s.t, err, name)
	request.Host = hosts[e.Caller]
	if !e.Public {
		request.Header.Set("Authorization", "Bearer "+s.credentials[e.Caller])
	}
	for _, header := range e.Headers {
		key, value, _ := strings.Cut(s.fill(header), ": ")
		request.Header.Set(key, value)
	}
	response, err := apitest.Client.Do(request)
	require.NoError(s.t, err, name)
	defer response.Body.Close()
	r := &apitest.Reply{Response: response}
	if e.ReplyType == eventStream {
		r.Raw, err = s.events(bufio.NewReader(response.Body))
	} else {
		r.Raw, err = io.ReadAll(response.Body)
	}
	require.NoError(s.t, err, name)
	if e.Caller == "operator" {
		r.Raw = []byte(s.inStoryTime(string(r.Raw)))
	}
	_ = json.Unmarshal(r.Raw, &r.Body) // not every reply is JSON
	if s.credentials["admin"] != "" {  // or alerts would depend on when the node looks at the audit log
		require.NoError(s.t, s.node.Shard.ReviewNow(s.t.Context(), "mercedes"))
	}
	return r
}

// events returns the start of a stream, during which somebody checks out a seat.
func (s *story) events(stream *bufio.Reader) ([]byte, error) {
	all, err := apitest.ReadEvent(stream)
	s.run("app-checkout")
	for err == nil && !bytes.Contains(all, []byte("pool.changed")) {
		var event []byte
		event, err = apitest.ReadEvent(stream)
		all = append(all, event...)
	}
	return all, err
}

func (s *story) fill(text string) string {
	for placeholder, value := range s.actual {
		text = strings.ReplaceAll(text, placeholder, value)
	}
	return text
}

// anyRequest stands for the ID of a request, which has to be a UUID.
const anyRequest = "00000000-0000-7000-8000-000000000000"

var placeholders = regexp.MustCompile(`(EXAMPLE0*|0{30,})[1-9]\d`)

// matches reports whether a reply is the wanted one. If so, it keeps the values of new placeholders.
func (s *story) matches(want, got string) bool {
	pattern := placeholders.ReplaceAllString(regexp.QuoteMeta(want), `([\w.+/=-]+)`)
	pattern = strings.NewReplacer("\n…", `(?s:.*)`, "…", ".*", anyRequest, `[\w-]{36}`).Replace(pattern)
	values := regexp.MustCompile("^" + pattern + "$").FindStringSubmatch(got)
	if values == nil {
		return false
	}
	for i, placeholder := range placeholders.FindAllString(want, -1) {
		require.Contains(s.t, []string{"", values[i+1]}, s.actual[placeholder], "%s stands for two values", placeholder)
		s.actual[placeholder] = values[i+1]
	}
	return true
}

// measured matches the numbers that depend on the machine and its speed.
var measured = regexp.MustCompile(`((?:_bytes|took_ms|audit_records)": )[\d.]+`)

// canonical returns a reply as text, with the members of JSON in order and one on each line.
func canonical(e manual.Example, status int, contentType, body string) string {
	if body == "" {
		return fmt.Sprint(status)
	}
	contentType, _, _ = strings.Cut(contentType, ";")
	decoder := json.NewDecoder(strings.NewReader(body))
	decoder.UseNumber()
	var value map[string]any
	if strings.HasSuffix(contentType, "json") && decoder.Decode(&value) == nil {
		for name, member := range value {
			if list := apitest.AsList(member); len(list) > 2 && strings.HasPrefix(e.Summary, "The first two") {
				value[name] = list[:2]
			}
		}
		indented, _ := json.MarshalIndent(value, "", "  ") // it was JSON
		body = measured.ReplaceAllString(string(indented), "$1")
	}
	return fmt.Sprintf("%d %s\n%s", status, contentType, strings.TrimSpace(strings.ReplaceAll(body, "\r\n", "\n")))
}
