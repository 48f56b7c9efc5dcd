package body

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"
	"github.com/vmihailenco/msgpack/v5"
)

// packed returns a JSON text in MessagePack.
func packed(t testing.TB, text string) []byte {
	var value any
	require.NoError(t, json.Unmarshal([]byte(text), &value))
	var b bytes.Buffer
	encoder := msgpack.NewEncoder(&b).SetSortMapKeys(true)
	encoder.UseCompactFloats(true)
	require.NoError(t, encoder.Encode(value))
	return b.Bytes()
}

// FuzzPackedBatch requires the verdict that the same document gets in JSON.
func FuzzPackedBatch(f *testing.F) {
	for _, op := range []string{
		`{"op":"checkout","product_id":"p","user":"Zoë","vendor_id":"v","count":70000,"version":"1","ttl_seconds":300,"allow_overage":false,"token":true,` +
			`"idempotency_key":"k","project":"x","fallbacks":["a","b"],"wait_seconds":1,"with":[{"product_id":"q","count":2,"version":null}],"nonce":"n"}`,
		`{"op":"heartbeat","lease_id":"lease-1","idle":true,"borrow_seconds":60},{"op":"return","lease_id":"x","crashed":true}`,
		`{"op":"checkout","user":"a\u0000","count":1.5,"ttl_seconds":-1,"token":{"a":[1]},"ticket_id":"x"},7,{}`, `{"op":"return","user":"u"}`, `{"settlement":{}}`, ``,
		strings.Repeat("[", 30) + strings.Repeat("]", 30), strings.Repeat("[", 31) + strings.Repeat("]", 31), strings.Repeat(`{},`, 999) + `{}`, strings.Repeat(`{},`, 1002) + `{}`,
	} {
		f.Add(packed(f, `{"operations":[`+op+`]}`))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		var d, plain Decoder
		got, _ := d.DecodePackedBatch(body, nil)
		form := Reader{text: body, packed: true}
		form.Skip()
		if form.End(); form.Failed() {
			require.True(t, d.Failed(), form.Problem)
			return
		}
		var text bytes.Buffer
		_, err := msgp.UnmarshalAsJSON(&text, body)
		require.NoError(t, err)
		want := plain.DecodeBatch(text.Bytes(), nil)
		if !json.Valid(text.Bytes()) || bytes.Contains(body, []byte("metadata")) || fmt.Sprint(plain.Args) == `["nonce"]` {
			return // NaN, or a member that differs
		}
		require.Equal(t, plain.Problem, d.Problem)
		require.Equal(t, plain.Invalid, d.Invalid)
		require.Len(t, got, len(want))
		for i := range want {
			if require.Equal(t, want[i].Invalid, got[i].Invalid); len(want[i].Invalid) == 0 {
				require.Equal(t, want[i], got[i])
			}
		}
	})
}

func TestWhatOnlyMessagePackCanGetWrong(t *testing.T) {
	const list, checkout = "\xaaoperations\x91", "\xa2op\xa8checkout\xaaproduct_id\xa1p\xa4user\xa1u"
	with := func(name, value string) string {
		return "\x81" + list + "\x84" + checkout + string(msgp.AppendString(nil, name)) + value
	}
	metadata := func(text string) string { return with("metadata", string(msgp.AppendString(nil, text))) }
	const outOfRange = "/operations/0/count: must be an integer from 1 to 1000000"
	for body, want := range map[string]string{
		"":                                       "expected a value at byte 0",
		"\x81\x01\x01":                           "expected a member name at byte 1",
		"\x81\xaaoperations\xdd\xff\xff\xff\xff": "expected a value at byte 17",
		with("user", "\xa1u"):                    `duplicate member "user"`,
		with("count", "\x01 "):                   "unexpected data after the value at byte 53",
		with("count", "\xcd\x01"):                "incomplete value at byte 52",
		with("count", "\xca\x40\x00\x00\x00"):    "",
		with("version", "\xc4\x01a"):             "unsupported type, such as bin or ext, at byte 54",
		with("version", "\xa1\xff"):              "invalid UTF-8 in a string at byte 54",
		with("version", "\xdb\xff\xff\xff\xff"):  "incomplete value at byte 54",
		with("metadata", "\x80"):                 "/operations/0/metadata: must be a string that holds a JSON object",
		metadata(`[]`):                           "/operations/0/metadata: must be an object",
		metadata(`{"a":1,"a":2}`):                `metadata: duplicate member "a"`,
		metadata(`{}{}`):                         "metadata: unexpected data after the value at byte 2",

		metadata(`{"a":"` + strings.Repeat("x", 4088) + `"}`):         "",
		metadata(`{"a":"` + strings.Repeat("x", 4089) + `"}`):         "/operations/0/metadata: must be at most 4096 bytes",
		with("count", string(msgp.AppendUint64(nil, math.MaxUint64))): outOfRange,
		with("count", string(msgp.AppendFloat64(nil, math.NaN()))):    outOfRange,
		"\x82\xa5nonce\x01" + list + "\x83" + checkout:                "/nonce: must be a string",
		"\x82\xa5nonce\xc0\xa5nonce\xa1n":                             `duplicate member "nonce"`,
	} {
		var d Decoder
		ops, _ := d.DecodePackedBatch([]byte(body), nil)
		got := fmt.Sprintf(d.Problem, d.Args...)
		if got == "" {
			got = strings.Join(faults(append(d.Invalid, ops[0].Invalid...)), ", ")
		}
		require.Equal(t, want, got, "%.80q", body)
	}
}
