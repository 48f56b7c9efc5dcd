package agent

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/internal/files/sitefile"
)

// An allotment that has ended on the way is borrowed anew, but not one that is another key's.
func TestSubmitAfterAnAllotmentsEnd(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 3, time.Hour)
		file, err := s.request(Wish{Site: "ship", ProductID: "cad", VendorID: "acme", Seconds: 600})
		require.NoError(t, err)
		var checkouts []string
		server := &door{handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch r.URL.Path {
			case pathJWKS:
				_, _ = w.Write(serverKeys)
			case pathLicenses, pathLeases:
				noItems(w)
			case pathLicenses + "/" + opCheckout:
				require.Equal(t, caller{key: "key", hostname: "office", fingerprint: s.Fingerprint()}, callerOf(r.Header))
				require.NotEmpty(t, r.Header.Get(headerIdempotency))
				body, _ := readBody(w, r)
				checkouts = append(checkouts, string(encode(body)))
				_, _ = w.Write(encode(map[string]any{"token": signToken(serverKey, s.claims("lease-2", 3, time.Hour))}))
			default:
				w.WriteHeader(http.StatusNotFound)
				_, _ = w.Write([]byte(`{"code":"lease_not_found","title":"No such lease"}`))
			}
		})}
		submit := func() (Submitted, error) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			return Submitter{Server: tenantURL, Transport: server, APIKey: "key", Hostname: "office"}.Submit(ctx, file)
		}
		server.down.Store(true)
		_, err = submit()
		require.ErrorContains(t, err, "can't reach the server")
		time.AfterFunc(30*time.Second, func() { server.down.Store(false) })
		_, err = submit()
		require.EqualError(t, err, "extending lease-1: No such lease (lease_not_found); use the API key that has borrowed it, or settle the site's seats and request them anew")

		time.Sleep(time.Hour)
		got, err := submit()
		require.NoError(t, err)
		require.Equal(t, []string{`{"borrow_seconds":600,"count":3,"product_id":"cad","user":"ship","vendor_id":"acme"}`}, checkouts)
		held, err := s.load(got.File)
		require.NoError(t, err)
		require.Equal(t, "lease-2", held[0].ID)
	})
}

var noItems = saying(200, `{"items":[]}`)

// submitFile submits a file to a server that has its keys, and then gives these answers.
func submitFile(t *testing.T, way *tap, file []byte, answers ...func(http.ResponseWriter)) (Submitted, error) {
	way.set(0, inTurn(append([]func(http.ResponseWriter){saying(200, string(serverKeys))}, answers...)...))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	return Submitter{Server: tenantURL, Transport: way.door, APIKey: "key"}.Submit(ctx, file)
}

func TestSubmitARequest(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, _ *door) {
		s.allot("lease-2", 2, time.Hour)
		wish := Wish{Site: "ship", ProductID: "cad", Seats: 13, Seconds: 600}
		file, err := s.request(wish)
		require.NoError(t, err)
		var tokens, keys []string
		lending := func(id string) func(http.ResponseWriter) {
			token := signToken(serverKey, s.claims(id, 1, 72*time.Hour))
			return func(w http.ResponseWriter) {
				tokens, keys = append(tokens, token), append(keys, way.header.Get(headerIdempotency))
				saying(200, `{"token":"`+token+`"}`)(w)
			}
		}
		expired := saying(410, `{"code":"lease_expired"}`)
		got, err := submitFile(t, way, file, noItems, noItems, expired, lending("lease-3"), saying(503, `{"code":"no_leader","retryable":true}`), lending("lease-1"), lending("lease-4"))
		require.NoError(t, err)
		require.Equal(t, []string{
			"GET /.well-known/jwks.json", "GET /api/v1/licenses?consistency=linearizable&limit=100", "GET /api/v1/leases?consistency=linearizable&limit=100",
			`heartbeat {"borrow_seconds":600,"lease_id":"lease-2"}`, `checkout {"borrow_seconds":600,"count":2,"product_id":"cad","user":"ship"}`,
			`heartbeat {"borrow_seconds":600,"lease_id":"lease-1"}`, `heartbeat {"borrow_seconds":600,"lease_id":"lease-1"}`,
			`checkout {"borrow_seconds":600,"count":1,"product_id":"cad","user":"ship"}`,
		}, way.seen())
		require.Equal(t, "2000-01-01T00:00:01Z", stamp(time.Now()).Format(time.RFC3339), "one pause")
		require.Equal(t, tokens, member[[]string](parsed(got.File), "allotments"))
		require.Len(t, got.Allotments, 3)
		require.Nil(t, got.Settlement)
		require.NotEqual(t, keys[0], keys[2])

		got, err = submitFile(t, way, file, noItems, noItems, lending("lease-2"), lending("lease-1"),
			saying(422, `{"code":"invalid_field","detail":"wrong","errors":[{"pointer":"/count","detail":"is high"},{"header":"X-Hostname","detail":"is long"}]}`))
		require.EqualError(t, err, "borrowing 1 seats of cad: wrong; /count is high; X-Hostname is long (invalid_field)")
		var refusal *Refusal
		require.ErrorAs(t, err, &refusal)
		require.Equal(t, 422, refusal.Status)
		require.Equal(t, keys[2], way.header.Get(headerIdempotency), "the same file borrows once")
		require.Equal(t, tokens[3:], member[[]string](parsed(got.File), "allotments"))

		another, err := s.request(wish)
		require.NoError(t, err)
		_, err = submitFile(t, way, another, noItems, noItems, lending("lease-2"), lending("lease-1"), saying(201, `{"ended_at":"2000-01-01T00:00:00Z"}`))
		require.ErrorContains(t, err, "the request was answered before")
		require.NotEqual(t, keys[2], way.header.Get(headerIdempotency))

		got, err = submitFile(t, way, file, noItems, noItems, saying(200, `{"token":"none"}`))
		require.EqualError(t, err, "extending lease-2: the allotment is not the token of a lease")
		require.Zero(t, got)
	})
}

// A refill that was submitted and never loaded stands in for seats that have ended since, on whichever page it is listed.
func TestSubmitFindsAnUnloadedAllotment(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, _ *door) {
		file, err := s.request(Wish{Site: "ship", ProductID: "cad", Seats: 12, Seconds: 600})
		require.NoError(t, err)
		lent := func(id string, seats int64) func(http.ResponseWriter) {
			return saying(200, `{"token":"`+signToken(serverKey, s.claims(id, seats, time.Hour))+`"}`)
		}
		got, err := submitFile(t, way, file, noItems,
			saying(200, `{"items":[{"lease_id":"lease-2","product_id":"cam","borrowed":true},{"lease_id":"lease-3","product_id":"cad"}],"next_cursor":"3"}`),
			saying(200, `{"items":[{"lease_id":"lease-4","product_id":"cad","borrowed":true}]}`),
			lent("lease-4", 11), saying(410, `{"code":"lease_expired"}`), lent("lease-4", 11), lent("lease-5", 1))
		require.NoError(t, err)
		require.Equal(t, []string{
			"GET /api/v1/leases?consistency=linearizable&cursor=3&limit=100", `heartbeat {"lease_id":"lease-4"}`,
			`heartbeat {"borrow_seconds":600,"lease_id":"lease-1"}`, `heartbeat {"borrow_seconds":600,"lease_id":"lease-4"}`,
			`checkout {"borrow_seconds":600,"count":1,"product_id":"cad","user":"ship"}`,
		}, way.seen()[3:])
		require.EqualValues(t, 12, seatsOf(got.Allotments))

		// Of an agent that doesn't say what it has settled, nothing is known.
		_, err = submitFile(t, way, signFile(s.key, sitefile.KindRequest, map[string]any{"product_id": "cad", "add": 1}), noItems, lent("lease-6", 1))
		require.NoError(t, err)
		require.Len(t, way.seen(), 3)
	})
}

func TestSubmitASettlement(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, _ *door) {
		settlement := Settlement{ProductID: "cad", FreeAt: stamp(time.Now().Add(time.Minute))}
		for _, id := range []string{"lease-1", "lease-2", "lease-3", "lease-4"} {
			settlement.Tokens = append(settlement.Tokens, signToken(serverKey, s.claims(id, 1, time.Hour)))
		}
		file := signFile(s.key, sitefile.KindSettlement, settlement)
		_, err := submitFile(t, way, file)
		require.ErrorContains(t, err, "may use the seats until 2000-01-01T00:01:00Z")
		require.Len(t, way.seen(), 1)

		after(time.Minute)
		notFound := saying(404, `{"code":"lease_not_found","detail":"no"}`)
		got, err := submitFile(t, way, file, notFound, notFound, saying(200, `{}`), notFound, saying(200, `{}`), saying(410, `{"code":"lease_expired"}`))
		require.EqualError(t, err, "returning lease-1: no (lease_not_found)")
		signed := `,"settlement":` + string(encode(json.RawMessage(file))) + "}"
		require.Equal(t, []string{
			`return {"lease_id":"lease-1"}`, `return {"lease_id":"lease-1"` + signed, `return {"lease_id":"lease-2"}`,
			`return {"lease_id":"lease-3"}`, `return {"lease_id":"lease-3"` + signed, `return {"lease_id":"lease-4"}`,
		}, way.seen()[1:])
		require.Len(t, got.Allotments, 3)
		require.Equal(t, []string{"lease-2", "lease-3", "lease-4"}, []string{got.Allotments[0].ID, got.Allotments[1].ID, got.Allotments[2].ID})
		require.Equal(t, settlement, *got.Settlement)
		require.Nil(t, got.File)
	})
}

func TestSubmitSendsNothingOfABadFile(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, _ *door) {
		stranger, tokens := ed25519.NewKeyFromSeed(serverKey[ed25519.SeedSize:]), []string{s.allotments["lease-1"].Token}
		for _, c := range []struct {
			file []byte
			says string
		}{
			{[]byte(`{}`), "not a request or a settlement"},
			{signFile(s.key, sitefile.KindRequest, "text"), "the request: "},
			{signFile(s.key, sitefile.KindSettlement, "text"), "the settlement: "},
			{signFile(stranger, sitefile.KindRequest, request{Extend: tokens}), "for another agent"},
			{signFile(stranger, sitefile.KindSettlement, Settlement{Tokens: tokens}), "for another agent"},
		} {
			_, err := submitFile(t, way, c.file)
			require.ErrorContains(t, err, c.says)
			require.LessOrEqual(t, len(way.seen()), 1)
		}
		way.set(0, saying(200, `{"keys":[]}`))
		_, err := Submitter{Server: tenantURL, Transport: way.door}.Submit(t.Context(), signFile(s.key, sitefile.KindRequest, request{}))
		require.ErrorContains(t, err, "no Ed25519 key")
	})
}
