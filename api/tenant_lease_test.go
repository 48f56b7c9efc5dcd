package api

import (
	"fmt"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

func TestCheckoutHeartbeatReturn(t *testing.T) {
	p := apitest.NewPool(t, 1, 1)
	before := time.Now().Add(-time.Second)
	first := p.Checkout("alice@example.com").Wants(t, 201, "")
	require.Equal(t, "lease-1", first.Text("lease_id"))
	require.Equal(t, string(p.License), first.Text("license_id"))
	require.Equal(t, "cad", first.Text("product_id"))
	require.Equal(t, "alice@example.com", first.Text("user"))
	require.Equal(t, "commit", first.Text("type"))
	require.EqualValues(t, "1", first.Body["count"])
	require.EqualValues(t, "0", first.Body["overage_count"])
	require.EqualValues(t, "100", first.Body["heartbeat_seconds"])
	require.NotContains(t, first.Body, "token")
	require.NotEmpty(t, first.Header.Get(wire.HeaderApplied))
	require.Empty(t, first.Header.Get(wire.HeaderReplayed))
	issued, err := time.Parse(time.RFC3339Nano, first.Text("issued_at"))
	require.NoError(t, err)
	require.True(t, issued.After(before))
	require.True(t, strings.HasSuffix(first.Text("issued_at"), "Z"))
	expires, err := time.Parse(time.RFC3339Nano, first.Text("expires_at"))
	require.NoError(t, err)
	require.Equal(t, 300*time.Second, expires.Sub(issued))

	second := p.Checkout("bob").Wants(t, 201, "")
	require.Equal(t, "overage", second.Text("type"))
	require.EqualValues(t, "1", second.Body["overage_count"])
	refused := p.Checkout("carol").Wants(t, 409, "overage_max_exceeded")
	require.NotEmpty(t, refused.Header.Get(wire.HeaderApplied), "a reader sees what the refusal was for")

	beat := p.Post(apitest.PathHeartbeat, `{"lease_id":"lease-1"}`).Wants(t, 200, "")
	require.Equal(t, "lease-1", beat.Text("lease_id"))
	require.Len(t, beat.Body, 2)

	back := p.Post(apitest.PathReturn, `{"lease_id":"lease-1"}`).Wants(t, 200, "")
	require.Equal(t, "returned", back.Text("reason"))
	require.Equal(t, "commit", back.Text("type"))
	require.Equal(t, string(p.License), back.Text("license_id"))
	require.Len(t, back.Body, 5)
	again := p.Post(apitest.PathReturn, `{"lease_id":"lease-1"}`).Wants(t, 200, "")
	require.Equal(t, back.Body, again.Body, "a repeated return repeats its reply")
	p.Post(apitest.PathHeartbeat, `{"lease_id":"lease-1"}`).Wants(t, 410, "lease_released")

	third := p.Checkout("carol").Wants(t, 201, "")
	require.Equal(t, "commit", third.Text("type"), "a committed seat is free again")
	p.Post(apitest.PathReturn, `{"lease_id":"lease-99"}`).Wants(t, 404, "lease_not_found")
	p.Post(apitest.PathReturn, `{"lease_id":"nonsense"}`).Wants(t, 404, "lease_not_found")
}

// TestCrashedProgramGoesOn: what is returned as crashed ends like an expired lease, and its use goes on
// without a second charge.
func TestCrashedProgramGoesOn(t *testing.T) {
	p := apitest.NewPool(t, 0, 2)
	p.Checkout("alice").Wants(t, 201, "")
	p.Post(apitest.PathReturn, `{"lease_id":"lease-1","crashed":true}`).Wants(t, 200, "")
	p.Post(apitest.PathReturn, `{"lease_id":"lease-1","crashed":true}`).Wants(t, 200, "") // said twice, it is answered twice the same
	p.Checkout("alice").Wants(t, 201, "")
	charges := apitest.AdminDo(t, "GET", "/v1/tenants/"+string(p.Tenant)+"/overage", "").Wants(t, 200, "")
	require.Len(t, charges.Body["items"], 1)
}

func TestCheckoutRefusals(t *testing.T) {
	p := apitest.NewPool(t, 2, 0)
	ask := func(body string) *apitest.Reply { return p.Post(apitest.PathCheckout, body) }
	ask(`{"product_id":"nope","user":"u"}`).Wants(t, 404, "product_not_found")
	ask(`{"product_id":"cad","user":"u","version":"7.9.9"}`).Wants(t, 422, "version_not_allowed")
	ask(`{"product_id":"cad","user":"u","count":3}`).Wants(t, 409, "license_unavailable")
	r := ask(`{"product_id":"cad","user":"u","version":"8.1.0","count":2,"ttl_seconds":60,"metadata":{"a":[1,{"b":null}]},"vendor_id":"operator","allow_overage":false}`)
	r.Wants(t, 201, "")
	require.EqualValues(t, "20", r.Body["heartbeat_seconds"])
	require.EqualValues(t, "2", r.Body["count"])
}

// Programs in C# and Java send every member that is not set as null.
func TestNullIsLeftOut(t *testing.T) {
	p := apitest.NewPool(t, 2, 0)
	const rest = `"vendor_id":null,"count":null,"version":null,"ttl_seconds":null,"allow_overage":null,"token":null,"metadata":null`
	r := p.Post(apitest.PathCheckout, `{"product_id":"cad","user":"u",`+rest+`}`).Wants(t, 201, "")
	lease := r.Text("lease_id")
	require.EqualValues(t, "100", r.Body["heartbeat_seconds"])
	p.Post(apitest.PathHeartbeat, fmt.Sprintf(`{"lease_id":%q,"token":null}`, lease)).Wants(t, 200, "")
	p.Post(apitest.PathReturn, fmt.Sprintf(`{"lease_id":%q}`, lease)).Wants(t, 200, "")
	batch := p.Post(apitest.PathBatch, `{"operations":[{"op":"checkout","product_id":"cad","user":"u","lease_id":null,"idempotency_key":null,`+rest+`},`+
		fmt.Sprintf(`{"op":"return","lease_id":%q,"product_id":null,"user":null,`, lease)+rest+`}]}`).Wants(t, 200, "")
	for i, status := range []string{"201", "200"} {
		require.EqualValues(t, status, batch.Body["results"].([]any)[i].(map[string]any)["status"])
	}
}

// TestInvalidBodies: 400 for what is no request, 422 with pointers for what
// is one with wrong values.
func TestInvalidBodies(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	deep := strings.Repeat(`{"a":`, 32) + `1` + strings.Repeat(`}`, 32)
	for _, c := range []struct {
		body     string
		status   int
		pointers []string
	}{
		{``, 400, nil},
		{`{`, 400, nil},
		{`{"product_id":"cad","user":"u"`, 400, nil},
		{`{"product_id":"cad","user":"u"}x`, 400, nil},
		{`{"product_id":"cad","user":"u"}{}`, 400, nil},
		{`{"product_id":"cad","user":"u",}`, 400, nil},
		{`{"product_id":"cad" "user":"u"}`, 400, nil},
		{`{'product_id':"cad"}`, 400, nil},
		{`{"product_id":"cad","user":"u","more":1}`, 400, nil},
		{`{"product_id":"cad","user":"u","Count":1}`, 400, nil},
		{`{"product_id":"cad","user":"u","lease_id":"lease-1"}`, 400, nil},
		{`{"product_id":"cad","user":"u","user":"u"}`, 400, nil},
		{`{"product_id":"cad","user":"u","us\u0065r":"u"}`, 400, nil},
		{`{"product_id":"cad","user":"u","metadata":{"a":1,"a":2}}`, 400, nil},
		{`{"product_id":"cad","user":"u","metadata":{"b":{"a":1,"\u0061":2}}}`, 400, nil},
		{"{\"product_id\":\"cad\",\"user\":\"\xff\"}", 400, nil},
		{"{\"product_id\":\"cad\",\"user\":\"a\nb\"}", 400, nil},
		{`{"product_id":"cad","user":"\ud800"}`, 400, nil},
		{`{"product_id":"cad","user":"\ud800\u0041"}`, 400, nil},
		{`{"product_id":"cad","user":"\x41"}`, 400, nil},
		{`{"product_id":"cad","user":"u","count":01}`, 400, nil},
		{`{"product_id":"cad","user":"u","count":+1}`, 400, nil},
		{`{"product_id":"cad","user":"u","count":1.}`, 400, nil},
		{`{"product_id":"cad","user":"u","count":NaN}`, 400, nil},
		{`{"product_id":"cad","user":"u","token":True}`, 400, nil},
		{`{"product_id":"cad","user":"u","metadata":` + deep + `}`, 400, nil},
		{`[]`, 422, []string{""}},
		{`null`, 422, []string{""}},
		{`{}`, 422, []string{"/product_id", "/user"}},
		{`{"product_id":"cad"}`, 422, []string{"/user"}},
		{`{"product_id":null,"user":"u"}`, 422, []string{"/product_id"}},
		{`{"product_id":1,"user":["u",{"a":1}]}`, 422, []string{"/product_id", "/user"}},
		{`{"product_id":"","user":""}`, 422, []string{"/product_id", "/user"}},
		{`{"product_id":"a b","user":"u"}`, 422, []string{"/product_id"}},
		{`{"product_id":"` + strings.Repeat("p", 101) + `","user":"` + strings.Repeat("ü", 257) + `"}`, 422, []string{"/product_id", "/user"}},
		{`{"product_id":"cad","user":"a\u0000b","vendor_id":1}`, 422, []string{"/user", "/vendor_id"}},
		{`{"product_id":"cad","user":"u","vendor_id":null,"vendor_id":null}`, 400, nil},
		{`{"product_id":"cad","user":"u","vendor_id":nul}`, 400, nil},
		{`{"product_id":"cad","user":"u","version":"no version"}`, 422, []string{"/version"}},
		{`{"product_id":"cad","user":"u","count":0}`, 422, []string{"/count"}},
		{`{"product_id":"cad","user":"u","count":1.5}`, 422, []string{"/count"}},
		{`{"product_id":"cad","user":"u","count":-1}`, 422, []string{"/count"}},
		{`{"product_id":"cad","user":"u","count":1e999}`, 422, []string{"/count"}},
		{`{"product_id":"cad","user":"u","count":99999999999999999999}`, 422, []string{"/count"}},
		{`{"product_id":"cad","user":"u","count":"1"}`, 422, []string{"/count"}},
		{`{"product_id":"cad","user":"u","ttl_seconds":59}`, 422, []string{"/ttl_seconds"}},
		{`{"product_id":"cad","user":"u","ttl_seconds":86401}`, 422, []string{"/ttl_seconds"}},
		{`{"product_id":"cad","user":"u","allow_overage":1,"token":"true"}`, 422, []string{"/allow_overage", "/token"}},
		{`{"product_id":"cad","user":"u","metadata":[]}`, 422, []string{"/metadata"}},
		{`{"product_id":"cad","user":"u","metadata":{"a":"` + strings.Repeat("x", 4096) + `"}}`, 422, []string{"/metadata"}},
	} {
		r := p.Post(apitest.PathCheckout, c.body)
		if c.status == 400 {
			r.Wants(t, 400, "malformed_request")
			continue
		}
		r.Wants(t, 422, "invalid_field")
		var pointers []string
		for _, e := range r.Body["errors"].([]any) {
			pointers = append(pointers, e.(map[string]any)["pointer"].(string))
			require.NotEmpty(t, e.(map[string]any)["detail"])
		}
		require.Equal(t, c.pointers, pointers, c.body)
		if valid, _ := apitest.ValidRequest("POST", "x.localhost", apitest.PathCheckout, c.body, apitest.Header{"Authorization", "Bearer " + p.Key}); valid {
			known := strings.Contains(c.body, strings.Repeat("x", 4096)) || strings.Contains(c.body, "no version")
			require.True(t, known, "openapi.yaml allows what is refused: %s", c.body)
		}
	}
	p.Post(apitest.PathHeartbeat, `{}`).Wants(t, 422, "invalid_field")
	p.Post(apitest.PathHeartbeat, `{"lease_id":"lease-1","user":"u"}`).Wants(t, 400, "malformed_request")
	p.Post(apitest.PathReturn, `{"lease_id":"lease-1","token":true}`).Wants(t, 400, "malformed_request")
	p.Post(apitest.PathCheckout, `{"product_id":"cad","user":"`+strings.Repeat("ü", 256)+`","count":1.0,"ttl_seconds":6e1}`,
		apitest.Header{"Content-Type", "multipart/form-data; boundary=x"}).Wants(t, 201, "")
}

func TestBodyTooLarge(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	p.Post(apitest.PathCheckout, strings.Repeat(" ", 1<<20+1)).Wants(t, 413, "body_too_large")
	p.Post(apitest.PathCheckout, strings.Repeat(" ", 4<<20)).Wants(t, 413, "body_too_large")
	p.Post(apitest.PathCheckout, `{"product_id":"cad","user":"u"}`+strings.Repeat(" ", 1<<20-31)).Wants(t, 201, "")
	require.Equal(t, 431, apitest.Send(t, apitest.Live.Edge, "localhost", "GET", "/openapi.yaml", "", apitest.Header{"X-Large", strings.Repeat("a", 17<<10)}).StatusCode)
}

func TestIdempotency(t *testing.T) {
	p := apitest.NewPool(t, 5, 0)
	key := apitest.Header{wire.HeaderIdempotency, "intent-1"}
	first := p.Checkout("alice", key).Wants(t, 201, "")
	require.Empty(t, first.Header.Get(wire.HeaderReplayed))
	again := p.Post(apitest.PathCheckout, `{ "user" : "\u0061lice", "count": 1, "product_id":"cad","ttl_seconds":300 }`, key).Wants(t, 201, "")
	require.Equal(t, "true", again.Header.Get(wire.HeaderReplayed))
	require.Equal(t, first.Body, again.Body, "a decoded body that is equal gets the first reply")
	p.Checkout("bob", key).Wants(t, 422, "idempotency_key_reused")
	other := p.Checkout("alice", apitest.Header{wire.HeaderIdempotency, "intent-2"}).Wants(t, 201, "")
	require.NotEqual(t, first.Text("lease_id"), other.Text("lease_id"))
	unkeyed := p.Checkout("alice").Wants(t, 201, "")
	require.NotEqual(t, first.Text("lease_id"), unkeyed.Text("lease_id"))
	p.Checkout("alice", apitest.Header{wire.HeaderIdempotency, strings.Repeat("k", 256)}).Wants(t, 422, "invalid_field")
	// An empty one, which net/http would not send by itself.
	responses := exchange(t, apitest.Live.Edge, fmt.Sprintf(
		"POST %s HTTP/1.1\r\nHost: %s.localhost\r\nAuthorization: Bearer %s\r\nIdempotency-Key:\r\nContent-Length: 31\r\n\r\n%s",
		apitest.PathCheckout, p.Tenant, p.Key, `{"product_id":"cad","user":"u"}`))
	require.Len(t, responses, 1)
	require.Equal(t, 422, responses[0].StatusCode)

	// Once the lease has ended, the reply says so, and proves nothing.
	proved := apitest.NewPool(t, 2, 0)
	request := `{"product_id":"cad","user":"alice","token":true}`
	living := proved.Post(apitest.PathCheckout, request, key).Wants(t, 201, "")
	require.NotEmpty(t, living.Text("token"))
	proved.Post(apitest.PathReturn, `{"lease_id":"lease-1"}`).Wants(t, 200, "")
	over := proved.Post(apitest.PathCheckout, request, key).Wants(t, 201, "")
	require.Equal(t, "lease-1", over.Text("lease_id"))
	require.Equal(t, "returned", over.Text("reason"))
	require.NotEmpty(t, over.Text("ended_at"))
	require.NotContains(t, over.Body, "token")

	refused := apitest.NewPool(t, 1, 0)
	held := refused.Checkout("alice").Wants(t, 201, "")
	refused.Checkout("bob", key).Wants(t, 409, "license_unavailable")
	refused.Post(apitest.PathReturn, `{"lease_id":"`+held.Text("lease_id")+`"}`).Wants(t, 200, "")
	refused.Checkout("bob", key).Wants(t, 201, "")
}

func TestBatch(t *testing.T) {
	p := apitest.NewPool(t, 2, 0)
	r := p.Post(apitest.PathBatch, `{"operations":[
		{"op":"checkout","product_id":"cad","user":"a","idempotency_key":"k1","token":true},
		{"op":"heartbeat","lease_id":"lease-1"},
		{"op":"checkout","product_id":"cad"},
		{"op":"checkout","product_id":"cad","user":"b"},
		{"op":"checkout","product_id":"cad","user":"c"},
		{"op":"fly"},
		{},
		{"op":"return","lease_id":"lease-1"},
		{"op":"checkout","product_id":"cad","user":"c","ttl_seconds":1},
		{"op":"checkout","product_id":"cad","user":"c"},
		{"op":"return","lease_id":"lease-77"}]}`).Wants(t, 200, "")
	results := r.Body["results"].([]any)
	var got []string
	for _, result := range results {
		m := result.(map[string]any)
		code, _ := m["code"].(string)
		got = append(got, fmt.Sprint(m["status"], " ", code))
	}
	require.Equal(t, []string{
		"201 ", "200 ", "422 invalid_field", "201 ", "409 license_unavailable", "422 invalid_field", "422 invalid_field",
		"200 ", "422 invalid_field", "201 ", "404 lease_not_found",
	}, got)
	require.NotEmpty(t, results[0].(map[string]any)["token"])
	require.Equal(t, "/operations/2/user", results[2].(map[string]any)["errors"].([]any)[0].(map[string]any)["pointer"])
	require.NotEmpty(t, r.Header.Get(wire.HeaderApplied))

	replay := p.Post(apitest.PathBatch, `{"operations":[{"op":"checkout","product_id":"cad","user":"a","idempotency_key":"k1","token":true}]}`).Wants(t, 200, "")
	first := replay.Body["results"].([]any)[0].(map[string]any)
	require.Equal(t, "lease-1", first["lease_id"])
	require.Equal(t, true, first["replayed"])
	require.Equal(t, "returned", first["reason"])
	require.NotContains(t, first, "token")

	require.Empty(t, p.Post(apitest.PathBatch, `{"operations":[{"op":"fly"}]}`).Wants(t, 200, "").Header.Get(wire.HeaderApplied), "nothing was sent to the group")

	for body, status := range map[string]int{
		`{"operations":[]}`:                      422,
		`{}`:                                     422,
		`{"operations":{}}`:                      422,
		`{"operations":[1]}`:                     200,
		`{"operations":[{"op":"return","x":1}]}`: 400,
		`{"operations":[{"op":"return","user":1}]}`:                                        400,
		`{"operations":[],"operations":[]}`:                                                400,
		`{"operations":[{"op":"return","op":"return","lease_id":"lease-1"}]}`:              400,
		`{"operations":[` + strings.Repeat(`{"op":"fly"},`, 1000) + `{"op":"fly"}]}`:       422,
		`{"operations":[` + strings.Repeat(`{"op":"fly"},`, 999) + `{"op":"fly"}]}`:        200,
		`{"operations":[` + strings.Repeat(`{"op":"fly"},`, 2000) + `{"op":"fly"`:          400,
		`{"operations":[{"op":"checkout","product_id":"cad","user":"a","lease_id":"l1"}]}`: 400,
	} {
		r := p.Post(apitest.PathBatch, body)
		require.Equal(t, status, r.StatusCode, "%.60s → %.200s", body, r.Raw)
	}
}

// TestBatchesShareNothing: the buffers of a batch are those of later ones, which show no trace of it.
func TestBatchesShareNothing(t *testing.T) {
	p := apitest.NewPool(t, 2000, 0)
	for _, size := range []int{1000, 3, 300, 1} {
		user := fmt.Sprint("one of ", size)
		ops := strings.Repeat(`,{"op":"checkout","product_id":"cad","user":"`+user+`"}`, size)
		results := p.Post(apitest.PathBatch, `{"operations":[`+ops[1:]+`]}`).Wants(t, 200, "").Body["results"].([]any)
		require.Len(t, results, size)
		for _, result := range results {
			require.Equal(t, user, result.(map[string]any)["user"], result)
		}
		p.Post(apitest.PathBatch, `{"operations":[{"op":"checkout","product_id":"cad","user":"u"},x]}`).Wants(t, 400, "malformed_request")
	}
}

// TestBatchRepeats: a whole batch repeated with one Idempotency-Key header
// grants nothing twice.
func TestBatchRepeats(t *testing.T) {
	p := apitest.NewPool(t, 5, 0)
	body := `{"operations":[{"op":"checkout","product_id":"cad","user":"a"},{"op":"checkout","product_id":"cad","user":"a"}]}`
	ids := func(r *apitest.Reply) (ids []any) {
		for _, result := range r.Wants(t, 200, "").Body["results"].([]any) {
			ids = append(ids, result.(map[string]any)["lease_id"])
		}
		return ids
	}
	first := ids(p.Post(apitest.PathBatch, body, apitest.Header{wire.HeaderIdempotency, "b"}))
	require.NotEqual(t, first[0], first[1])
	require.Equal(t, first, ids(p.Post(apitest.PathBatch, body, apitest.Header{wire.HeaderIdempotency, "b"})))
	require.NotEqual(t, first, ids(p.Post(apitest.PathBatch, body, apitest.Header{wire.HeaderIdempotency, "c"})))
}

func TestLists(t *testing.T) {
	p := apitest.NewPool(t, 2, 3)
	p.Checkout("alice", apitest.Header{wire.HeaderHostname, "ws-1"}).Wants(t, 201, "")
	written := p.Post(apitest.PathCheckout, `{"product_id":"cad","user":"bob \"x\" <b>","count":2}`).Wants(t, 201, "")
	min := apitest.Header{wire.HeaderMinIndex, written.Header.Get(wire.HeaderApplied)}

	one := p.Do("GET", "/api/v1/licenses/"+string(p.License), "", min).Wants(t, 200, "")
	require.NotEmpty(t, one.Header.Get(wire.HeaderApplied))
	require.NotEmpty(t, one.Header.Get(wire.HeaderStaleness))
	for name, want := range map[string]string{
		"total_licenses": "5", "commit_qty": "2", "max_overage": "3", "in_use": "3", "commit_in_use": "2", "overage_in_use": "1", "available": "2",
	} {
		require.EqualValues(t, want, one.Body[name], name)
	}
	require.Equal(t, ">=8.0.0", one.Text("version"))
	require.Equal(t, "provisioned", one.Text("status"))
	require.Equal(t, "operator", one.Text("vendor_id"))
	require.Equal(t, fmt.Sprintf("%d-01-01", time.Now().UTC().Year()), one.Text("start_date"))
	require.Nil(t, one.Body["end_date"])
	all := p.Do("GET", "/api/v1/licenses?consistency=linearizable", "").Wants(t, 200, "")
	require.Equal(t, []any{one.Body}, all.Body["items"])
	require.Nil(t, all.Body["next_cursor"])
	require.Equal(t, "0", all.Header.Get(wire.HeaderStaleness))

	page := p.Do("GET", "/api/v1/leases?limit=1", "", min).Wants(t, 200, "")
	require.Len(t, page.Body["items"], 1)
	next := p.Do("GET", "/api/v1/leases?limit=1&cursor="+page.Text("next_cursor"), "", min).Wants(t, 200, "")
	lease := next.Body["items"].([]any)[0].(map[string]any)
	require.Equal(t, `bob "x" <b>`, lease["user"])
	require.Equal(t, "overage", lease["type"])
	require.EqualValues(t, "1", lease["overage_count"])
	require.Len(t, p.Do("GET", "/api/v1/leases?user=alice", "", min).Wants(t, 200, "").Body["items"], 1)
	require.Empty(t, p.Do("GET", "/api/v1/leases?license_id=none", "", min).Wants(t, 200, "").Body["items"])

	p.Do("GET", "/api/v1/licenses/lic-none", "").Wants(t, 404, "not_found")
	for _, query := range []string{"limit=0", "limit=101", "limit=x", "limit=", "consistency=strong", "cursor=" + strings.Repeat("c", 101)} {
		p.Do("GET", "/api/v1/licenses?"+query, "").Wants(t, 422, "invalid_field")
	}
	for _, query := range []string{"user=%zz", "user=%ff", "user=%"} {
		p.Do("GET", "/api/v1/leases?"+query, "").Wants(t, 400, "malformed_request")
	}
	junk := p.Do("GET", "/api/v1/leases?cursor=junk", "").Wants(t, 422, "invalid_field")
	require.Equal(t, "cursor", junk.Body["errors"].([]any)[0].(map[string]any)["parameter"])
	p.Do("GET", "/api/v1/leases", "", apitest.Header{wire.HeaderMinIndex, "nonsense"}).Wants(t, 422, "invalid_field")
	head := p.Do("HEAD", "/api/v1/licenses", "").Wants(t, 200, "")
	require.Empty(t, head.Raw)
	post := p.Do("POST", "/api/v1/licenses", "").Wants(t, 405, "method_not_allowed")
	require.Equal(t, "GET, HEAD", post.Header.Get("Allow"))
}

// TestWhatTheLeaderIsToldOfACaller: all that its checks and the audit log go by.
func TestWhatTheLeaderIsToldOfACaller(t *testing.T) {
	node, p := apitest.NewProbe(t), apitest.NewPool(t, 2, 0)
	facts := []apitest.Header{{wire.HeaderHostname, "ws"}, {wire.HeaderFingerprint, "fp"}, {wire.HeaderLibVersion, "1.2"}, {wire.HeaderBinary, testBinary}, {"X-Forwarded-For", "192.0.2.9"}}
	r := node.Ask(p.Host(), p.Key, "POST", apitest.PathCheckout, `{"product_id":"cad","user":"u"}`, facts...).Wants(t, 201, "")
	id := [16]byte(uuid.MustParse(r.Header.Get(wire.HeaderRequestID)))
	caller := license.Caller{
		KeyHash: secrets.HashAPIKey(apitest.Live.Shard.Secrets().KeyHMAC, p.Key), Address: "192.0.2.7", Hostname: "ws", Fingerprint: "fp", LibVersion: "1.2", Binary: testBinary,
	}
	checkout := apitest.Proposed[license.Checkout](node, "OpCheckout")
	require.Equal(t, []any{caller, id, id, false}, []any{checkout.Caller, checkout.Intent, checkout.Request, checkout.IntentByClient})
	node.Ask(p.Host(), p.Key, "POST", "/api/v1/licenses/return", `{"lease_id":"lease-1","crashed":true}`, facts...).Wants(t, 200, "")
	require.Equal(t, &license.Return{Caller: caller, LeaseID: 1, Crashed: true}, apitest.Proposed[license.Return](node, "OpReturn"))
}
