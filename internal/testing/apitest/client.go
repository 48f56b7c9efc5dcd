package apitest

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Reply is a response with its body decoded.
type Reply struct {
	*http.Response
	Raw  []byte
	Body map[string]any
}

// Header is one header of a request; an empty value leaves it out.
type Header = struct{ Name, Value string }

var Client = &http.Client{
	Timeout:       20 * time.Second,
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

func Send(t testing.TB, address, host, method, path, body string, headers ...Header) *Reply {
	t.Helper()
	request, err := http.NewRequest(method, "http://"+address+path, strings.NewReader(body))
	require.NoError(t, err)
	request.Host = host
	for _, h := range headers {
		if request.Header.Del(h.Name); h.Value != "" {
			request.Header.Set(h.Name, h.Value)
		}
	}
	response, err := Client.Do(request)
	require.NoError(t, err)
	defer response.Body.Close()
	r := &Reply{Response: response}
	if response.Header.Get("Content-Type") == "text/event-stream" { // without end: the first event will do
		r.Raw, err = ReadEvent(bufio.NewReader(response.Body))
	} else {
		r.Raw, err = io.ReadAll(response.Body)
	}
	require.NoError(t, err)
	if strings.Contains(response.Header.Get("Content-Type"), "json") && method != http.MethodHead {
		decoder := json.NewDecoder(bytes.NewReader(r.Raw))
		decoder.UseNumber()
		require.NoError(t, decoder.Decode(&r.Body), string(r.Raw))
	}
	keepsContract(t, host, method, path, body, headers, r)
	return r
}

// ReadEvent reads a stream up to the end of an event.
func ReadEvent(r *bufio.Reader) (event []byte, err error) {
	for !bytes.HasSuffix(event, []byte("\n\n")) {
		line, err := r.ReadBytes('\n')
		if err != nil {
			return event, err
		}
		event = append(event, line...)
	}
	return event, nil
}

// Wants checks status and, for a problem, code and shape.
func (r *Reply) Wants(t testing.TB, status int, code string) *Reply {
	t.Helper()
	require.Equal(t, status, r.StatusCode, string(r.Raw))
	require.Len(t, r.Header.Get(wire.HeaderRequestID), 36)
	if code == "" {
		return r
	}
	require.Equal(t, wire.TypeProblem, r.Header.Get("Content-Type"))
	general, subcode := core.Code(code).Public()
	require.Equal(t, string(general), r.Body["code"], string(r.Raw))
	require.Equal(t, string(subcode), r.Text("subcode"), string(r.Raw))
	require.Equal(t, json.Number(fmt.Sprint(status)), r.Body["status"])
	require.Equal(t, r.Header.Get(wire.HeaderRequestID), r.Body["request_id"])
	require.True(t, strings.HasSuffix(r.Body["type"].(string), "/problems/"+code), r.Body["type"])
	require.NotEmpty(t, r.Body["title"])
	require.NotEmpty(t, r.Body["detail"])
	require.IsType(t, true, r.Body["retryable"])
	return r
}

func (r *Reply) Text(member string) string { s, _ := r.Body[member].(string); return s }

// AdminDo sends a request to the admin address with the admin token.
func AdminDo(t testing.TB, method, path, body string, headers ...Header) *Reply {
	t.Helper()
	return Send(t, Live.Admin, "", method, path, body,
		append([]Header{{"Authorization", "Bearer " + Live.Shard.Secrets().AdminToken}}, headers...)...)
}

// WaitsAbout requires a refusal by a limit whose window has begun during the test.
func (r *Reply) WaitsAbout(t *testing.T, window time.Duration) {
	t.Helper()
	wait, err := strconv.Atoi(r.Wants(t, 429, "rate_limited").Header.Get("Retry-After"))
	require.NoError(t, err)
	require.InDelta(t, window.Seconds(), wait, 600)
}

// Items returns the items of a list.
func (r *Reply) Items() (items []map[string]any) {
	for _, item := range r.Body["items"].([]any) {
		items = append(items, item.(map[string]any))
	}
	return items
}

// Member returns a member of a reply as JSON, by its names and indexes.
func (r *Reply) Member(t testing.TB, path ...any) string {
	t.Helper()
	var at any = r.Body
	for _, step := range path {
		if name, ok := step.(string); ok {
			at = at.(map[string]any)[name]
		} else {
			at = at.([]any)[step.(int)]
		}
	}
	text, err := json.Marshal(at)
	require.NoError(t, err)
	return string(text)
}
