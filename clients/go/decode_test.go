package licenseclient

import (
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"
)

// FuzzDecode: a result that is read member by member says what encoding/json reads in it.
func FuzzDecode(f *testing.F) {
	f.Add(`{"status":201,"lease_id":"lease-7","license_id":"lic-1","product_id":"cad","user":"Jörg","type":"commit","count":2,"overage_count":0,` +
		`"issued_at":"2026-12-01T08:00:00.5Z","expires_at":"2026-12-01T08:05:00Z","heartbeat_seconds":100,"replayed":true}`)
	f.Add(` { "status" : 200 , "lease_id" : "a\"b" , "expires_at":"2026-12-01T08:05:00+01:00", "more": [ {"user":"x"}, "]}" ] } `)
	f.Add(`{"status":409,"code":"license_unavailable","errors":[{"pointer":"/operations/0"}],"retry_after_seconds":3}`)
	f.Add(`{"lease_id":null,"count":1e2,"heartbeat_seconds":0.5,"user":"\ud800"}`)
	f.Add("{\"user\":\"\xff\",\"lease_id\":\"a\nb\"}")
	f.Add(`{"results":[{},[]]}`)
	f.Fuzz(func(t *testing.T, text string) {
		var names map[string]json.RawMessage
		if json.Unmarshal([]byte(text), &names) != nil {
			return
		}
		for name := range names {
			if strings.ContainsFunc(name, func(r rune) bool { return r >= 'A' && r <= 'Z' || r > '~' }) {
				return // encoding/json takes LEASE_ID for lease_id, too
			}
		}
		for _, pair := range [][2]members{{&grant{}, &grant{}}, {&Beat{}, &Beat{}}, {&Receipt{}, &Receipt{}}, {&batchReply{}, &batchReply{}}} {
			if !readObject(text, pair[0].set) {
				continue
			}
			if err := json.Unmarshal([]byte(text), pair[1]); err == nil && !reflect.DeepEqual(pair[0], pair[1]) {
				t.Errorf("%s: %+v, not %+v", text, pair[0], pair[1])
			}
		}
	})
}

func TestTextArrivesAsItIs(t *testing.T) {
	for _, text := range []string{"", "cad", `a"b`, `a\c`, "Jörg", "a\nb\x00", "\x7f", "<&>", "日本"} {
		var back string
		if err := json.Unmarshal(appendText(nil, text), &back); err != nil || back != text {
			t.Errorf("%q: %q, %v", text, back, err)
		}
	}
}

// A reply without what the API promises is none of a license server.
func TestIncompleteReplies(t *testing.T) {
	for _, c := range []struct {
		reply members
		full  string
		needs []string
	}{
		{&grant{}, `{"lease_id":"lease-1","issued_at":"2026-12-01T08:00:00Z","expires_at":"2026-12-01T08:05:00Z","heartbeat_seconds":100}`, []string{"lease_id", "expires_at", "heartbeat_seconds"}},
		{&Beat{}, `{"lease_id":"lease-1","expires_at":"2026-12-01T08:05:00Z"}`, []string{"lease_id", "expires_at"}},
		{&Receipt{}, `{"lease_id":"lease-1","returned_at":"2026-12-01T08:05:00Z"}`, []string{"lease_id", "returned_at"}},
	} {
		empty := func() members { return reflect.New(reflect.TypeOf(c.reply).Elem()).Interface().(members) }
		if err := decodeReply(c.full, empty()); err != nil {
			t.Errorf("%s: %v", c.full, err)
		}
		for _, name := range c.needs {
			if err := decodeReply(strings.Replace(c.full, name, "other", 1), empty()); !errors.Is(err, ErrReply) {
				t.Errorf("%T without %s: %v", c.reply, name, err)
			}
		}
	}
}

// What servers send is read without encoding/json, which would hide that it can't be.
func TestUsualRepliesAreReadDirectly(t *testing.T) {
	var got grant
	const text = " {\r\n\t\"lease_id\" : \"lease-1\" ,\"more\":[{\"a\":\"]}\\\"\\\\\"},[]],\"user\":\"\",\"count\":2 ,\"heartbeat_seconds\":0.5,\"issued_at\":\"2026-12-01T08:00:00Z\",\"shared_count\":1}\n"
	wantEqual(t, readObject(text, got.set), true)
	wantEqual(t, got, grant{LeaseID: "lease-1", Count: 2, SharedCount: 1, HeartbeatSeconds: 0.5, IssuedAt: time.Date(2026, time.December, 1, 8, 0, 0, 0, time.UTC)})
	var batch batchReply
	wantEqual(t, readObject(`{"results":[1],"results":[ {"a":1} , 2],"more":[3]}`, batch.set), true)
	wantEqual(t, batch.Results, []batchResult{{details: `{"a":1}`}, {details: `2`}})
	tricky := []jsonValue{`{"a":"}"}`, `{"a":"\"}"}`, `{"a":{"b":1},"c":2}`, `{"a":"{"}`, `{"a":["]"]}`, `{"a":"` + jsonValue(strings.Repeat("x", longestFlat)) + `"}`}
	for _, text := range tricky {
		wantEqual(t, readObject(`{"results":[`+string(text)+`,{}]}`, batch.set), true)
		wantEqual(t, batch.Results, []batchResult{{details: string(text)}, {details: `{}`}})
	}
	for value, want := range map[jsonValue][2]bool{"true": {true, true}, "false": {true, false}, "null": {false, false}} {
		var is bool
		understood := value.truth(&is)
		wantEqual(t, [2]bool{understood, is}, want)
	}
	for _, text := range []string{
		``, `[}`, `{`, `{"user`, `{"user"`, `{"user"="a"}`, `{"user":"a`, `{"more":}`, `{"more":1 x"b":2}`, `{}{}`, `{user:1}`, `{12 :1}`,
		`{"\u0075ser":"a"}`, `{"user":"\u0061"}`, "{\"user\":\"\xff\"}", `{"user":1}`, `{"user":12}`, `{"issued_at":1}`, `{"issued_at":"now"}`, `{"count":"1"}`, `{"heartbeat_seconds":null}`,
	} {
		if readObject(text, new(grant).set) {
			t.Errorf("%s is read", text)
		}
	}
	// Go 1.26 escapes the replacement character, and later versions don't.
	wantEqual(t, strings.ReplaceAll(string(appendText(nil, "\x80")), `\ufffd`, "\ufffd"), "\"\ufffd\"")
}
