package body

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// faults writes errors as "pointer: detail".
func faults(of []FieldError) (texts []string) {
	for _, e := range of {
		texts = append(texts, e.Pointer+": "+fmt.Sprintf(e.Detail, e.Args...))
	}
	return texts
}

// TestMembers checks the smallest and largest value of every member, and the error of what is just
// beyond it or of another type.
func TestMembers(t *testing.T) {
	quoted := func(n int) string { return `"` + strings.Repeat("a", n) + `"` }
	const id = "an id is 1–100 characters of A–Z, a–z, 0–9, '.', '_', ':' and '-', and begins with a letter or digit"
	for _, c := range []struct {
		kind        Kind
		member      string
		good        []string
		bad, detail string
	}{
		{Checkout, "product_id", []string{quoted(1), quoted(100)}, `"a b"`, id},
		{Checkout, "product_id", nil, quoted(101), "must be 1 to 100 characters"},
		{Checkout, "product_id", nil, `1`, "must be a string"},
		{Checkout, "vendor_id", []string{quoted(1), quoted(100)}, `"-"`, id},
		{Checkout, "user", []string{quoted(1), quoted(256), `"` + strings.Repeat("é", 256) + `"`}, quoted(257), "must be 1 to 256 characters"},
		{Checkout, "user", nil, `""`, "must be 1 to 256 characters"},
		{Checkout, "user", []string{`" "`, `"~"`}, `"a\u001f"`, "must not have control characters"},
		{Checkout, "user", nil, `"\u007f"`, "must not have control characters"},
		{Checkout, "version", []string{quoted(1), quoted(100)}, quoted(101), "must be 1 to 100 characters"},
		{Checkout, "count", []string{"1", "1000000", "2.0"}, "0", "must be an integer from 1 to 1000000"},
		{Checkout, "count", nil, "1000001", "must be an integer from 1 to 1000000"},
		{Checkout, "count", nil, "1.5", "must be an integer from 1 to 1000000"},
		{Checkout, "count", nil, "-1", "must be an integer from 1 to 1000000"},
		{Checkout, "count", []string{"9"}, `"1"`, "must be an integer"},
		{Checkout, "ttl_seconds", []string{"60", "86400"}, "59", "must be an integer from 60 to 86400"},
		{Checkout, "ttl_seconds", nil, "86401", "must be an integer from 60 to 86400"},
		{Checkout, "allow_overage", []string{"true", "false", "null"}, "0", "must be true or false"},
		{Checkout, "token", []string{"true", "false"}, "1", "must be true or false"},
		{Checkout, "metadata", []string{`{}`, `{"a":` + quoted(4096-8) + `}`}, `{"a":` + quoted(4096-7) + `}`, "must be at most 4096 bytes"},
		{Checkout, "metadata", nil, `[]`, "must be an object"},
		{Heartbeat, "lease_id", []string{`"lease-1"`, `"x"`}, quoted(101), "must be 1 to 100 characters"},
		{Heartbeat, "token", []string{"true"}, "{}", "must be true or false"},
		{Return, "lease_id", []string{`"lease-1"`}, "null", "is required"},
		{Return, "crashed", []string{"true", "false"}, "1", "must be true or false"},
		{Heartbeat, "idle", []string{"true", "false"}, "1", "must be true or false"},
	} {
		rest := map[string]string{"product_id": `"p"`, "user": `"u"`}
		if c.kind != Checkout {
			rest = map[string]string{"lease_id": `"lease-1"`}
		}
		body := func(value string) []byte {
			text := fmt.Sprintf(`{%q:%s`, c.member, value)
			for name, other := range rest {
				if name != c.member {
					text += fmt.Sprintf(`,%q:%s`, name, other)
				}
			}
			return []byte(text + "}")
		}
		var d Decoder
		var o Operation
		for _, value := range c.good {
			d.DecodeOperation(body(value), c.kind, &o)
			require.Empty(t, d.Problem, "%s %.20s", c.member, value)
			require.Empty(t, d.Invalid, "%s %.20s", c.member, value)
		}
		d.DecodeOperation(body(c.bad), c.kind, &o)
		require.Empty(t, d.Problem, "%s %.20s", c.member, c.bad)
		require.Equal(t, []string{"/" + c.member + ": " + c.detail}, faults(d.Invalid), "%s %.20s", c.member, c.bad)
	}
}

// TestOperations decodes whole bodies, with the defaults of what they leave out.
func TestOperations(t *testing.T) {
	var d Decoder
	var o Operation
	decode := func(kind Kind, text string) Operation {
		d.DecodeOperation([]byte(text), kind, &o)
		got := o
		got.seen = 0
		return got
	}
	least := Operation{Kind: Checkout, AllowOverage: true, Count: 1, TTLSeconds: 300, Product: []byte("p"), User: []byte("u")}
	require.Equal(t, least, decode(Checkout, `{"product_id":"p","user":"u"}`))
	require.Equal(t, Operation{
		Kind: Checkout, Token: true, Count: 7, TTLSeconds: 61, Product: []byte("p"), Vendor: []byte("v"), User: []byte("u"), Version: []byte("1.2"), Metadata: []byte(`{"a": 1}`),
	}, decode(Checkout, `{"product_id":"p","user":"u","vendor_id":"v","count":7,"version":"1.2","ttl_seconds":61,"allow_overage":false,"token":true,"metadata": {"a": 1} }`))
	require.EqualValues(t, 42, decode(Return, `{"lease_id":"lease-42"}`).Lease)
	escaped := decode(Checkout, `{"product_id":"a\u0062","vendor_id":null,"user":"c\u0064"}`)
	require.Equal(t, "ab cd", string(escaped.Product)+" "+string(escaped.User))
	require.Zero(t, decode(Return, `{"lease_id":"42"}`).Lease)
	require.Empty(t, d.Invalid, "a text that is no lease's id is one that is not found")

	for _, c := range []struct {
		kind    Kind
		text    string
		problem string
		invalid []string
	}{
		{Checkout, `{}`, "", []string{"/product_id: is required", "/user: is required"}},
		{Heartbeat, `{}`, "", []string{"/lease_id: is required"}},
		{Return, `[]`, "", []string{": must be an object"}},
		{Checkout, `{"user":"u" 1}`, "expected ',' or '}' at byte 12", nil},
		{Checkout, `{"user":"u`, "string without end at byte 9", nil},
		{Checkout, `{"count":01}`, "invalid number at byte 11", nil},
		{Return, `[`, "expected a value at byte 1", nil},
		{Checkout, `{"token":tru}`, "invalid literal at byte 9", nil},
		{Checkout, `{"token":[}`, "expected a value at byte 10", nil},
		{Checkout, `{"metadata":{"a":1,"a":2}}`, `duplicate member "a"`, nil},
		{Return, `{"lease_id":"lease-1","token":true}`, `unknown member "token"`, nil},
		{Heartbeat, `{"lease_id":"lease-1","user":"u"}`, `unknown member "user"`, nil},
		{Checkout, `{"user":"u","op":"checkout"}`, `unknown member "op"`, nil},
		{Checkout, `{"user":"u","user":"u"}`, `duplicate member "user"`, nil},
		{Checkout, `{"product_id":"p","user":"u"}{}`, "unexpected data after the value at byte 29", nil},
	} {
		d.DecodeOperation([]byte(c.text), c.kind, &o)
		require.Equal(t, c.problem, fmt.Sprintf(d.Problem, d.Args...), c.text)
		require.Equal(t, c.invalid, faults(d.Invalid), c.text)
	}
}

// TestBatches checks that each operation of a batch has its own errors, and the errors of whole
// batches.
func TestBatches(t *testing.T) {
	var d Decoder
	ops := d.DecodeBatch([]byte(`{"operations":[
		{"op":"checkout","product_id":"p","user":"u","idempotency_key":"k"}, {"op":"heartbeat","lease_id":"lease-2"}, {"op":"return","lease_id":"lease-3"},
		{"op":"steal"}, {}, 1, {"op":"checkout","count":0}, {"op":1},
		{"op":"return","lease_id":"x","idempotency_key":"`+strings.Repeat("k", 255)+`"}, {"op":"return","lease_id":"x","idempotency_key":"`+strings.Repeat("é", 128)+`"}]}`), make([]Operation, 3))
	require.Empty(t, d.Problem)
	require.Empty(t, d.Invalid)
	require.Len(t, ops, 10)
	require.Equal(t, Operation{Kind: Checkout, AllowOverage: true, Count: 1, TTLSeconds: 300, Product: []byte("p"), User: []byte("u"), Key: []byte("k"), seen: ops[0].seen}, ops[0])
	require.Equal(t, Heartbeat, ops[1].Kind)
	require.Equal(t, Return, ops[2].Kind)
	require.EqualValues(t, 3, ops[2].Lease)
	for i, want := range [][]string{
		nil, nil, nil, {`/operations/3/op: must be "checkout", "heartbeat" or "return"`}, {"/operations/4/op: is required"}, {"/operations/5: must be an object"},
		{"/operations/6/count: must be an integer from 1 to 1000000", "/operations/6/product_id: is required", "/operations/6/user: is required"},
		{"/operations/7/op: must be a string"}, nil, {"/operations/9/idempotency_key: must be 1 to 255 characters"},
	} {
		require.Equal(t, want, faults(ops[i].Invalid))
	}

	many := func(n int) string {
		return `{"operations":[` + strings.TrimSuffix(strings.Repeat(`{"op":"return","lease_id":"lease-1"},`, n), ",") + `]}`
	}
	for text, want := range map[string]string{
		many(1):                             "",
		many(1000):                          "",
		many(0):                             "/operations: must be 1 to 1000 operations",
		many(1001):                          "/operations: must be 1 to 1000 operations",
		many(1002):                          "/operations: must be 1 to 1000 operations",
		`{}`:                                "/operations: is required",
		`[]`:                                ": must be an object",
		`{"operations":{}}`:                 "/operations: must be an array",
		`{"operations":[]} x`:               "unexpected data after the value at byte 18",
		`[] x`:                              "unexpected data after the value at byte 3",
		`{1}`:                               "expected a member name at byte 1",
		`{"operation":[]}`:                  `unknown member "operation"`,
		`{"operations":[],"operations":[]}`: `duplicate member "operations"`,
		`{"operations":[{"op":"return","lease_id":"lease-1","user":"u","count":1}]}`: `unknown member "user" of this op`,
	} {
		require.LessOrEqual(t, len(d.DecodeBatch([]byte(text), ops)), 1001, "what is too many is not kept")
		got := fmt.Sprintf(d.Problem, d.Args...)
		if got == "" {
			got = strings.Join(faults(d.Invalid), ", ")
		}
		require.Equal(t, want, got, "%.80s", text)
	}
}
