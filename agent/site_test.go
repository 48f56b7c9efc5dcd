package agent

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func (s *testSite) allotOther(product string) {
	c := s.claims("lease-"+product, 1, time.Hour)
	c.ProductID, c.LicenseID = product, "lic-"+product
	require.NoError(s.t, s.loadToken(signToken(serverKey, c)))
}

// listed returns one member of each item of a list, and the next cursor.
func (s *testSite) listed(path, name string, headers ...string) (values []string, cursor string) {
	got := s.send(http.MethodGet, path, "", headers...)
	require.Equal(s.t, "200", got.outcome())
	for _, item := range member[[]object](got.body, "items") {
		values = append(values, item.text(name))
	}
	return values, got.body.text("next_cursor")
}

// contentOf verifies a site's file and decodes it.
func contentOf[T any](t *testing.T, text []byte) (content T) {
	file, err := openFile(text)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(file.Content, &content))
	return content
}

func TestRepeatedCheckouts(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 1, time.Hour)
		lease := s.post(opCheckout, oneSeat, headerIdempotency, "a").body
		require.Equal(t, "422 idempotency_key_reused", s.post(opCheckout, seat(`"count":2`), headerIdempotency, "a").outcome())
		require.Equal(t, "202", s.post(opCheckout, seat(`"wait_seconds":1`), headerIdempotency, "b").outcome())
		require.Equal(t, "422 idempotency_key_reused", s.post(opCheckout, seat(`"project":"p"`), headerIdempotency, "b").outcome())

		require.Equal(t, "404 lease_not_found", s.post(opReturn, about(lease), "Authorization", "Bearer other").outcome())
		returned := s.do(200, opReturn, about(lease))
		time.Sleep(14 * time.Minute)
		require.Equal(t, returned, s.do(200, opReturn, about(lease)))
		s.do(410, opReturn, string(encode(map[string]any{"lease_id": lease["lease_id"], "crashed": true})))
		require.Equal(t, lease.with("ended_at", returned["returned_at"]).with("reason", "returned"), s.post(opCheckout, oneSeat, headerIdempotency, "a").body)

		time.Sleep(time.Minute + 2*sweepEvery)
		s.do(404, opReturn, about(lease))
		require.NotEqual(t, lease["lease_id"], s.post(opCheckout, oneSeat, headerIdempotency, "a").body["lease_id"])
	})
}

func TestWaitingCheckoutGetsTheSeatAtOnce(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 1, time.Hour)
		held, ahead := s.do(201, opCheckout, oneSeat), s.do(202, opCheckout, seat(`"wait_seconds":1`))
		began := time.Now()
		time.AfterFunc(time.Second, func() { s.post(opReturn, about(held)) })
		time.AfterFunc(2*time.Second, func() { s.send("DELETE", pathQueue+"/"+ahead.text("ticket_id"), "") })
		s.do(201, opCheckout, seat(`"wait_seconds":30`))
		require.Equal(t, 2*time.Second, time.Since(began))
	})
}

func TestTokensOfASite(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 2, time.Hour)
		lease, now := s.post(opCheckout, seat(`"token":true,"count":2`), "X-App-Fingerprint", "pc1").body, time.Now().Unix()
		require.Equal(t, signToken(s.key, &claims{
			ID: lease.text("lease_id"), User: "anna", Issuer: "http://example.com", IssuedAt: now, ExpiresAt: now + 300,
			LicenseID: "lic", ProductID: "cad", Type: "commit", Count: 2, Fingerprint: "pc1",
		}), lease.text("token"))
	})
}

func TestListsOfASite(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 3, 24*time.Hour)
		s.allotOther("cam")
		s.do(201, opCheckout, oneSeat)
		s.do(201, opCheckout, `{"product_id":"cam","user":"ben"}`)
		s.post(opCheckout, oneSeat, "Authorization", "Bearer other")
		ticket := s.post(opCheckout, seat(`"count":2,"wait_seconds":1`), "X-Hostname", "pc1").body
		require.JSONEq(t, `{"license_id":"lic","vendor_id":"","product_id":"cad","product_name":"cad","version":null,"status":"provisioned",
			"total_licenses":3,"commit_qty":3,"max_overage":0,"in_use":2,"commit_in_use":2,"overage_in_use":0,"available":1,"waiting":1,
			"start_date":"2000-01-01","end_date":"2000-01-01"}`, string(encode(s.send("GET", pathLicenses+"/lic", "").body)))

		first, cursor := s.listed(pathLeases+"?limit=1", "user")
		second, end := s.listed(pathLeases+"?limit=1&cursor="+cursor, "user")
		require.ElementsMatch(t, []string{"anna", "ben"}, slices.Concat(first, second))
		require.Empty(t, end)
		users, _ := s.listed(pathLeases+"?limit=100&license_id=lic-cam", "user")
		require.Equal(t, []string{"ben"}, users)
		for _, limit := range []string{"0", "101", "x"} {
			require.Equal(t, "422 invalid_field limit", s.send("GET", pathLeases+"?limit="+limit, "").outcome())
		}

		s.send("DELETE", pathQueue+"/"+ticket.text("ticket_id"), "", "Authorization", "Bearer other")
		hosts, _ := s.listed(pathQueue, "hostname", "Authorization", "Bearer other")
		require.Empty(t, hosts)
		hosts, _ = s.listed(pathQueue, "hostname")
		require.Equal(t, []string{"pc1"}, hosts)

		time.Sleep(time.Hour)
		licenses, _ := s.listed(pathLicenses, "license_id")
		require.Equal(t, []string{"lic"}, licenses)
		require.Equal(t, "404 not_found", s.send("GET", pathLicenses+"/lic-cam", "").outcome())
	})
}

func TestRequestsAndSettlements(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		_, err := s.request(Wish{ProductID: "cad"})
		require.ErrorContains(t, err, "no seats of cad to extend")
		_, err = s.settle("cad", false)
		require.ErrorContains(t, err, "no allotment of cad")
		_, err = s.load([]byte(`{}`))
		require.ErrorContains(t, err, "not an allotment")

		s.allot("lease-1", 3, time.Hour)
		s.allotOther("cam")
		_, err = s.request(Wish{ProductID: "cad", Seats: 2})
		require.ErrorContains(t, err, "the site has 3 seats")
		for seats, more := range map[int64]int64{0: 0, 3: 0, 5: 2} {
			file, err := s.request(Wish{ProductID: "cad", Seats: seats})
			require.NoError(t, err)
			require.Equal(t, more, contentOf[request](t, file).Add)
		}

		began := stamp(time.Now())
		lease, other := s.do(201, opCheckout, seat(`"count":2`)), s.do(201, opCheckout, `{"product_id":"cam","user":"ben"}`)
		time.Sleep(time.Minute)
		file, err := s.settle("cad", true)
		require.NoError(t, err)
		require.Equal(t, Settlement{
			ProductID: "cad", SettledAt: began.Add(time.Minute), FreeAt: began.Add(5 * time.Minute),
			Usage: Usage{Since: began, Checkouts: 1, PeakSeats: 2, SeatSeconds: 120}, Tokens: []string{s.allotments["lease-1"].Token},
		}, contentOf[Settlement](t, file))
		s.do(410, opHeartbeat, about(lease))
		s.do(200, opHeartbeat, about(other))

		s.close()
		s.open(t)
		s.do(200, opHeartbeat, about(other))
		s.do(409, opCheckout, oneSeat)
		again, err := s.settle("cad", false)
		require.NoError(t, err)
		require.Equal(t, file, again)
	})
}

func TestNoHeartbeatUnderAClockThatIsSetBack(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 1, time.Hour)
		lease := s.do(201, opCheckout, oneSeat)
		s.offset.Store(int64(-time.Hour))
		s.do(200, opHeartbeat, about(lease))
		s.offset.Store(int64(-time.Hour - time.Second))
		require.Contains(t, s.do(409, opHeartbeat, about(lease)).text("detail"), "set back")
	})
}

func TestWhatIsNoAllotment(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		signed := func(header tokenHeader) string {
			text := base64url.EncodeToString(encode(header)) + "." + base64url.EncodeToString(encode(s.claims("lease-1", 1, time.Hour)))
			return text + "." + base64url.EncodeToString(ed25519.Sign(serverKey, []byte(text)))
		}
		id := jwkOf(serverKey).ID
		for _, token := range []string{"", signed(tokenHeader{"none", "JWT", id}), signed(tokenHeader{"EdDSA", "JWS", id}), signed(tokenHeader{"EdDSA", "JWT", id}) + "."} {
			require.ErrorContains(t, s.loadToken(token), "not the token of a lease")
		}
		require.ErrorContains(t, s.loadToken(signToken(serverKey, s.claims("lease-1", 0, time.Hour))), "not a borrowed lease")
	})
	for _, key := range []jwk{{Curve: "X25519", X: jwkOf(serverKey).X}, {Curve: "Ed25519", X: "AAAA"}} {
		_, err := NewTrust(tenantURL, encode(map[string]any{"keys": []jwk{key}}))
		require.ErrorContains(t, err, "no Ed25519 key")
	}
	_, err := openFile([]byte(`{"kind":"request","public_key":"AAAA"}`))
	require.ErrorContains(t, err, "not a request")
}

func TestSocketReplacesNoFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "notes")
	require.NoError(t, os.WriteFile(path, nil, 0o600))
	_, err := ListenUnix(path, 0o600)
	require.Error(t, err)
	require.FileExists(t, path)
}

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
				_, _ = w.Write(encode(map[string]any{"keys": []jwk{jwkOf(serverKey)}}))
			case pathLicenses + "/" + opCheckout:
				require.Equal(t, caller{key: "key", fingerprint: s.Fingerprint()}, callerOf(r.Header))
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
			return Submitter{Server: tenantURL, Transport: server, APIKey: "key"}.Submit(ctx, file)
		}
		server.down.Store(true)
		_, err = submit()
		require.ErrorContains(t, err, "can't reach the server")
		time.AfterFunc(30*time.Second, func() { server.down.Store(false) })
		_, err = submit()
		require.EqualError(t, err, "extending lease-1: No such lease (lease_not_found)")

		time.Sleep(time.Hour)
		got, err := submit()
		require.NoError(t, err)
		require.Equal(t, []string{`{"borrow_seconds":600,"count":3,"product_id":"cad","user":"ship","vendor_id":"acme"}`}, checkouts)
		held, err := s.load(got.File)
		require.NoError(t, err)
		require.Equal(t, "lease-2", held[0].ID)
	})
}
