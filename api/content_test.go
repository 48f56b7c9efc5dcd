package api

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// packed compresses a text.
func packed(t *testing.T, text string) string {
	t.Helper()
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, err := w.Write([]byte(text))
	require.NoError(t, err)
	require.NoError(t, w.Close())
	return b.String()
}

// sendPacked sends a body as it is. The contract describes what it is once it is unpacked.
func sendPacked(t *testing.T, address, host, key, path, coding, body string) (int, http.Header) {
	t.Helper()
	request, err := http.NewRequest(http.MethodPost, "http://"+address+path, strings.NewReader(body))
	require.NoError(t, err)
	request.Host = host
	request.Header.Set("Authorization", "Bearer "+key)
	request.Header.Set("Content-Encoding", coding)
	response, err := client.Do(request)
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	return response.StatusCode, response.Header
}

func TestCompressedBodies(t *testing.T) {
	p := newPool(t, 5, 0)
	checkout := `{"product_id":"cad","user":"u"}`
	for _, c := range []struct {
		name, coding, body string
		checkout, admin    int
	}{
		{"gzip", "gzip", packed(t, checkout), 201, 400}, // the admin address takes it, and knows no such members
		{"capitals", "GZIP", packed(t, checkout), 201, 400},
		{"identity", "identity", checkout, 201, 400},
		{"not gzip", "gzip", checkout, 400, 400},
		{"cut", "gzip", packed(t, checkout)[:20], 400, 400},
		{"too large", "gzip", packed(t, strings.Repeat(" ", core.MaxBodyBytes+1)), 413, 413},
		{"brotli", "br", checkout, 415, 415},
		{"twice", "gzip, gzip", packed(t, packed(t, checkout)), 415, 415},
	} {
		status, headers := sendPacked(t, live.edge, string(p.tenant)+".localhost", p.key, pathCheckout, c.coding, c.body)
		require.Equal(t, c.checkout, status, c.name)
		require.Equal(t, c.checkout == 415, headers.Get("Accept-Encoding") == "gzip", c.name)
		status, headers = sendPacked(t, live.admin, "", live.shard.Secrets().AdminToken, "/v1/cluster/join", c.coding, c.body)
		require.Equal(t, c.admin, status, c.name)
		require.Equal(t, c.admin == 415, headers.Get("Accept-Encoding") == "gzip", c.name)
	}
	status, _ := sendPacked(t, live.admin, "", live.shard.Secrets().AdminToken, "/v1/cluster/join", "gzip", packed(t, `{"addresses":[]}`))
	require.Equal(t, 422, status)
}

// TestCommonParametersAreChecked: also where a call does not use them.
func TestCommonParametersAreChecked(t *testing.T) {
	p := newPool(t, 5, 0)
	session := p.admin()
	p.as(session, "GET", "/api/v1/me?consistency=bogus", "").wants(t, 422, "invalid_field")
	p.do("GET", "/api/v1/leases?consistency=bogus", "").wants(t, 422, "invalid_field")
	adminDo(t, "GET", "/v1/tenants?consistency=bogus", "").wants(t, 422, "invalid_field")
	p.do("GET", "/api/v1/leases", "", header{headerVendorID, strings.Repeat("v", 101)}).wants(t, 422, "invalid_field")
	p.do("GET", "/api/v1/leases", "", header{headerVendorID, strings.Repeat("v", 100)}).wants(t, 200, "")
}

// TestWrongLimitsAreRefused: every read refuses a wrong limit, even if it has no pages, except for those
// listed.
func TestWrongLimitsAreRefused(t *testing.T) {
	p := newPool(t, 1, 0)
	v, _ := newVendor(t)
	person, vendorsPerson := p.admin(), v.newSession(v.newUser("ann", core.RoleOwner))
	var takes []string
	for _, r := range routeTable() {
		path := strings.Replace(r.path, "{id}", "x", 1) + "?limit=0"
		var got *reply
		switch {
		case r.method != http.MethodGet:
			continue
		case r.on == onTenant:
			got = p.do(r.method, path, "")
		case r.on == forUsers:
			got = p.as(person, r.method, path, "")
		case r.on == onVendors:
			got = vendorDo(t, v.key, r.method, path, "")
		case r.on == forVendorUsers:
			got = vendorDo(t, vendorsPerson, r.method, path, "")
		default:
			continue
		}
		if got.StatusCode != http.StatusUnprocessableEntity {
			takes = append(takes, r.name)
		}
	}
	require.Equal(t, []string{"me", "deletion", "request", "vendor_request", "events", "metrics", "vendor_metrics"}, takes)
}

// TestMomentsOfAuditLogs: a plus that was not encoded, and mere days.
func TestMomentsOfAuditLogs(t *testing.T) {
	p := newPool(t, 5, 0)
	p.checkout("u").wants(t, 201, "")
	records := func(query string) int {
		return len(adminDo(t, "GET", "/v1/tenants/"+string(p.tenant)+"/audit?consistency=linearizable&"+query, "").wants(t, 200, "").body["items"].([]any))
	}
	all := records("")
	require.Positive(t, all)
	hour := time.Now().In(time.FixedZone("", 3600)).Add(-time.Hour).Format(time.RFC3339)
	require.Equal(t, all, records("from="+hour))
	require.Equal(t, all, records("from="+url.QueryEscape(hour)))
	require.Zero(t, records("to="+hour))
	today := time.Now().UTC()
	require.Equal(t, all, records("from="+today.AddDate(0, 0, -1).Format(time.DateOnly)+"&to="+today.AddDate(0, 0, 1).Format(time.DateOnly)))
	require.Zero(t, records("to="+today.AddDate(0, 0, -2).Format(time.DateOnly)))
	last, ok := parseMoment("2026-12-01", true)
	require.True(t, ok)
	require.Equal(t, "2026-12-01T23:59:59.999Z", last.Format(time.RFC3339Nano))
	adminDo(t, "GET", "/v1/tenants/"+string(p.tenant)+"/audit?from=yesterday", "").wants(t, 422, "invalid_field")
}

func TestUnknownGroups(t *testing.T) {
	for _, group := range []string{"99", "x", "-1", "4294967296"} {
		adminDo(t, "GET", "/v1/groups/"+group+"/hash", "").wants(t, 404, "not_found")
	}
	for _, group := range []string{"0", "1"} {
		adminDo(t, "GET", "/v1/groups/"+group+"/hash", "").wants(t, 200, "")
	}
}

func TestLongestBodyIsRead(t *testing.T) {
	for size, want := range map[int]*problem{5: nil, 6: problemOpenBody, 100: problemOpenBody} {
		sent := strings.NewReader(strings.Repeat("a", size))
		_, refused := readBody(httptest.NewRequest("POST", "/", sent), 5)
		require.Equal(t, want, refused)
		require.Zero(t, sent.Len(), "the client may not read its answer before all is sent")
	}
}

func TestBodyThatBreaksOffOrHasNoEnd(t *testing.T) {
	_, refused := readBody(httptest.NewRequest("POST", "/", iotest.ErrReader(io.ErrUnexpectedEOF)), 5)
	require.Equal(t, &problem{code: core.MalformedRequest, detail: "the body could not be read"}, refused)
	for length, left := range map[int64]int{8 << 20: 0, 8<<20 + 1: 4} {
		sent := strings.NewReader("0123456789")
		r := httptest.NewRequest("POST", "/", sent)
		r.ContentLength = length
		_, refused = readBody(r, 5)
		require.Equal(t, []any{problemOpenBody, left}, []any{refused, sent.Len()}, "it is read on only if that leads to its end")
	}
	require.Same(t, problemTooLarge, tooLarge(1<<20))
}

func TestCodingsOfBodies(t *testing.T) {
	for _, coding := range []string{"x-gzip", " gzip "} {
		text, refused := unpacked(coding, []byte(packed(t, "12345")), 5)
		require.Nil(t, refused)
		require.Equal(t, "12345", string(text))
	}
	c := tenantsCall()
	c.ctx.Request.Header.SetContentEncoding("br")
	require.Nil(t, c.unpack(), "there is no body")
	status, _ := sendPacked(t, live.admin, "", live.shard.Secrets().AdminToken, "/v1/cluster/join", "br", "")
	require.Equal(t, 400, status)
}
