package licenseclient

import (
	"errors"
	"testing"
	"time"
)

const (
	packedReceipt = "\x96\xcc\xc8\xa0\xa7lease-1\xcd\x03\xe8\xa3lic\x01"
	packedGrant   = "\x9b\xcc\xc9\xd9\x33" + `{"user":"bo","attributes":{"a":""},"replayed":true}` + "\xa7lease-1\xce\x00\x00\xee\x48\xa3lic\x00\xa1v\xa3cad\x02\xd1\x03\xe8\x14"
)

// encodings returns a lease in a batch, and tells the content types of its requests.
func (s *stage) encodings(answers ...cue) (types []string) {
	s.t.Helper()
	s.script(answers...)
	got, err := s.Batch(s.t.Context(), []Operation{ReturnOp("lease-1")})
	wantError(s.t, err, nil)
	wantError(s.t, got[0].Err, nil)
	for _, r := range s.requests() {
		types = append(types, r.header.Get("Content-Type"))
	}
	return types
}

func TestMessagePackIsUsedWhileItIsOfferedAndWorks(t *testing.T) {
	const plain = "application/json"
	released := results(`{"status":200,"lease_id":"lease-1","returned_at":"2000-01-01T00:00:00Z"}`)
	offer, packed := released.with("Accept-Post", plain+", "+typePacked), cue{status: 200, body: "\x92\xa0\x91" + packedReceipt}
	for name, failure := range map[string]cue{
		"a gateway": refused(400, ErrMalformedRequest), "a firewall": {status: 403, body: "blocked"}, "a garbled reply": {status: 200, body: "\x92\xa0"},
	} {
		onStage(t, name, func(t *testing.T, s *stage) {
			wantEqual(t, s.encodings(released), []string{plain})
			wantEqual(t, s.encodings(offer), []string{plain})
			wantEqual(t, s.encodings(refused(503, ErrNoLeader), packed), []string{typePacked, typePacked})
			wantEqual(t, s.encodings(failure, offer), []string{typePacked, plain})
			time.Sleep(packingPause)
			wantEqual(t, s.encodings(offer), []string{plain})
			wantEqual(t, s.encodings(packed), []string{typePacked})
		})
	}
}

func TestPackedGrant(t *testing.T) {
	var g grant
	reply := batchReply{want: 1}
	wantError(t, decodeReply("\x92\xa0\x91"+packedGrant, &reply), nil)
	status, got, err := reply.outcome(0, &operation{asks: &asked{CheckoutRequest: annsCAD}}, &g)
	wantEqual(t, []any{status, got, err}, []any{201, answer{replayed: true, seats: seats{"v", "cad", 2}}, nil})
	wantEqual(t, g, grant{
		LeaseID: "lease-1", LicenseID: "lic", ProductID: "cad", User: "bo", Type: Commit, Count: 2, Attributes: map[string]string{"a": ""},
		IssuedAt: time.Unix(1, 0).UTC(), ExpiresAt: time.Unix(61, 0).UTC(), HeartbeatSeconds: 20,
	})
}

// FuzzPackedReply: whatever a reply is, it gives a whole grant, a refusal or ErrReply. No part of one passes for a reply.
func FuzzPackedReply(f *testing.F) {
	for _, result := range []string{packedGrant, packedReceipt, "\x92\xcd\x01\x99\xa2{}", "\xdd\xff\xff\xff\xff", "\x92\x00\xdb\xff\xff\xff\xff"} {
		f.Add("\xa0\x91" + result)
	}
	f.Fuzz(func(t *testing.T, rest string) {
		var g grant
		reply := batchReply{want: 1}
		err := decodeReply("\x92"+rest, &reply)
		if err == nil {
			_, _, err = reply.outcome(0, &operation{asks: &asked{}}, &g)
			wantError(t, decodeReply("\x92"+rest[:len(rest)-1], &reply), ErrReply)
		}
		if _, refused := errors.AsType[*Error](err); !refused && !errors.Is(err, ErrReply) && (err != nil || !g.complete()) {
			t.Errorf("%+v, %v", g, err)
		}
	})
}

func TestGatewayThatBreaksAtMessagePack(t *testing.T) {
	done := results(`{"status":200,"lease_id":"lease-1","returned_at":"2000-01-01T00:00:00Z"}`).with("Accept-Post", typePacked)
	for name, failure := range map[string]cue{"a reset": broken, "a 502": {status: 502, body: ""}} {
		onStage(t, name, func(t *testing.T, s *stage) {
			s.encodings(done)
			wantEqual(t, s.encodings(away, failure, done), []string{typePacked, typePacked, "application/json"})
			s.packing.on, s.packing.worked = true, true
			wantEqual(t, s.encodings(failure, done), []string{typePacked, typePacked}) // an outage
		})
	}
}
