package apitest

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/valyala/fasthttp"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
)

// Packed compresses a text.
func Packed(t *testing.T, text string) string {
	t.Helper()
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, err := w.Write([]byte(text))
	require.NoError(t, err)
	require.NoError(t, w.Close())
	return b.String()
}

// SendPacked sends a body as it is. The contract describes what it is once it is unpacked.
func SendPacked(t *testing.T, address, host, key, path, coding, body string) (int, http.Header) {
	t.Helper()
	request, err := http.NewRequest(http.MethodPost, "http://"+address+path, strings.NewReader(body))
	require.NoError(t, err)
	request.Host = host
	request.Header.Set("Authorization", "Bearer "+key)
	request.Header.Set("Content-Encoding", coding)
	response, err := Client.Do(request)
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	return response.StatusCode, response.Header
}

// FaultsAt returns the members that errors are about, in order, without the leading slash.
func FaultsAt(errs []body.FieldError) string {
	var all []string
	for _, e := range errs {
		all = append(all, strings.TrimPrefix(e.Pointer, "/")+e.Parameter+e.Header)
	}
	return strings.Join(all, " ")
}

// FaultsOf is FaultsAt for a problem, or for none.
func FaultsOf(t *testing.T, err error) string {
	t.Helper()
	if err == nil {
		return ""
	}
	var p *problem.Problem
	require.ErrorAs(t, err, &p)
	return FaultsAt(p.Invalid)
}

// Expanded writes out what is repeated in a text, as in sessions: {x*3} is xxx.
func Expanded(t *testing.T, text string) string { return (&Session{T: t}).Fill(text) }

var CommonMembers = regexp.MustCompile(`^\{"type":"[^"]*","title":"[^"]*","status":\d+,|"request_id":"[^"]*","retryable":\w+,?|\}$`)

// TakeRefusal returns what tells a problem from others, and resets the response.
func TakeRefusal(r *fasthttp.Response) string {
	defer r.Reset()
	var text strings.Builder
	fmt.Fprint(&text, r.StatusCode(), " ", strings.TrimSuffix(CommonMembers.ReplaceAllString(string(r.Body()), ""), ","))
	for _, name := range []string{"Retry-After", "Www-Authenticate", "Connection", wire.HeaderApplied} {
		if value := r.Header.Peek(name); len(value) > 0 {
			fmt.Fprintf(&text, " %s: %s", name, value)
		}
	}
	return text.String()
}

// Members requires that an object has some members, given as JSON in which numbers are written as in the reply.
func Members(t *testing.T, object any, want string) {
	t.Helper()
	var wanted map[string]any
	decoder := json.NewDecoder(strings.NewReader(want))
	decoder.UseNumber()
	require.NoError(t, decoder.Decode(&wanted))
	for name, value := range wanted {
		require.Equal(t, value, object.(map[string]any)[name], name)
	}
}

// Only returns the one entry of a reply's list.
func Only(t *testing.T, r *Reply, list string) map[string]any {
	t.Helper()
	require.Len(t, r.Wants(t, 200, "").Body[list], 1)
	return AsList(r.Body[list])[0].(map[string]any)
}

// Samples returns the lines of a scrape that contain a text.
func Samples(r *Reply, with string) (lines []string) {
	for line := range strings.Lines(string(r.Raw)) {
		if !strings.HasPrefix(line, "#") && strings.Contains(line, with) {
			lines = append(lines, strings.TrimSuffix(line, "\n"))
		}
	}
	return lines
}

func DayFromNow(days int) string { return time.Now().UTC().AddDate(0, 0, days).Format(time.DateOnly) }

func ErrorPointers(r *Reply) (pointers []string) {
	list, _ := r.Body["errors"].([]any)
	for _, e := range list {
		pointers = append(pointers, e.(map[string]any)["pointer"].(string))
	}
	return pointers
}
