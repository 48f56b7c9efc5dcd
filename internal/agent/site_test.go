package agent

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/files/sitefile"
)

// allotOther loads one seat of another product.
func (s *testSite) allotOther(product string, life time.Duration) {
	c := s.claims("lease-"+product, 1, life)
	c.ProductID, c.LicenseID = product, "lic-"+product
	require.NoError(s.t, s.loadToken(signToken(serverKey, c)))
}

// expireAll ends the leases as if their machine had slept.
func (s *testSite) expireAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.live {
		l.until = time.Now()
		s.end(l, endExpired)
	}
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
	file, err := sitefile.Open(text)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(file.Content, &content))
	return content
}

func TestRepeatedCheckouts(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 1, time.Hour)
		lease := s.post(opCheckout, oneSeat, headerIdempotency, "a").body
		require.Equal(t, "422 idempotency_key_reused", s.post(opCheckout, seat(`"count":2`), headerIdempotency, "a").outcome())
		require.Equal(t, "409 license_unavailable", s.post(opCheckout, oneSeat, headerIdempotency, "a", "Authorization", "Bearer other").outcome())
		require.NotEmpty(t, s.post(opCheckout, seat(`"token":true`), headerIdempotency, "a").body.text("token"))
		require.Equal(t, "202", s.post(opCheckout, seat(`"wait_seconds":1`), headerIdempotency, "b").outcome())
		require.Equal(t, "422 idempotency_key_reused", s.post(opCheckout, seat(`"project":"p"`), headerIdempotency, "b").outcome())

		require.Equal(t, "404 lease_not_found", s.post(opReturn, about(lease), "Authorization", "Bearer other").outcome())
		returned := s.do(200, opReturn, about(lease))
		time.Sleep(14 * time.Minute)
		require.Equal(t, returned, s.do(200, opReturn, about(lease)))
		s.do(410, opReturn, about(lease, "crashed"))
		require.Equal(t, lease.with("ended_at", returned["returned_at"]).with("reason", "returned"), s.post(opCheckout, oneSeat, headerIdempotency, "a").body)

		time.Sleep(time.Minute + 2*sweepEvery)
		s.do(404, opReturn, about(lease))
		require.NotEqual(t, lease["lease_id"], s.post(opCheckout, oneSeat, headerIdempotency, "a").body["lease_id"])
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

		after(time.Minute)
		beat := s.send("POST", "https://site.localhost"+pathLicenses+"/heartbeat", about(lease, "token"))
		parts := strings.Split(beat.body.text("token"), ".")
		var header, payload object
		require.True(t, decodePart(parts[0], &header) && decodePart(parts[1], &payload))
		require.JSONEq(t, `{"alg":"EdDSA","typ":"JWT","kid":"`+jwkOf(s.key).ID+`"}`, header.String())
		require.JSONEq(t, `{"jti":"`+lease.text("lease_id")+`","sub":"anna","iss":"https://site.localhost","iat":946684860,"exp":946685160,
			"lic":"lic","prd":"cad","typ":"commit","cnt":2,"fpr":"pc1"}`, payload.String())

		// The key and thumbprint of RFC 8037, A.1 and A.3.
		seed, err := base64url.DecodeString("nWGxne_9WmC6hEr0kuwsxERJxWl7MmkZcDusAxyuf2A")
		require.NoError(t, err)
		s.key = ed25519.NewKeyFromSeed(seed)
		require.JSONEq(t, `{"keys":[{"kty":"OKP","crv":"Ed25519","use":"sig","alg":"EdDSA","kid":"kPrK_qmxVWaYVA9wwBF6Iuo3vVzz7TxHCTwXBygrS4k",
			"x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"}]}`, s.send("GET", pathJWKS, "").body.String())
		require.Equal(t, "agent:21fe31dfa154a261626bf854046fd2271b7bed4b6abe45aa58877ef47f9721b9", s.Fingerprint())
	})
}

func TestLifeOfASitesLease(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 2, time.Hour)
		later := s.claims("lease-2", 1, 48*time.Hour)
		later.LicenseID = "lic-2"
		require.NoError(t, s.loadToken(signToken(serverKey, later)))
		after(1500 * time.Microsecond)

		lease := s.post(opCheckout, seat(`"count":2,"ttl_seconds":90`), "X-Hostname", "pc1").body
		id := `"lease_id":"` + lease.text("lease_id") + `",`
		granted := id + `"license_id":"lic-2","product_id":"cad","user":"anna","type":"commit","count":2,"overage_count":0,"issued_at":"2000-01-01T00:00:00.001Z",`
		require.JSONEq(t, `{`+granted+`"expires_at":"2000-01-01T00:01:30.001Z","heartbeat_seconds":30}`, lease.String())
		after(time.Minute)
		require.JSONEq(t, `{`+id+`"expires_at":"2000-01-01T00:02:30.001Z"}`, s.do(200, opHeartbeat, about(lease)).String())
		after(time.Minute)
		require.JSONEq(t, `{"items":[{`+granted+`"expires_at":"2000-01-01T00:02:30.001Z","hostname":"pc1","api_key_id":""}],"next_cursor":null}`,
			s.send("GET", pathLeases, "").body.String())
		require.JSONEq(t, `{"license_id":"lic-2","vendor_id":"","product_id":"cad","product_name":"cad","version":null,"status":"provisioned",
			"total_licenses":3,"commit_qty":3,"max_overage":0,"in_use":2,"commit_in_use":2,"overage_in_use":0,"available":1,
			"start_date":"2000-01-01","end_date":"2000-01-02"}`, s.send("GET", pathLicenses+"/lic-2", "").body.String())
		require.JSONEq(t, `{`+id+`"license_id":"lic-2","type":"commit","returned_at":"2000-01-01T00:02:00.001Z","reason":"returned"}`,
			s.do(200, opReturn, about(lease)).String())
	})
}

func TestFallbacksOfASite(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		for _, product := range []string{"cad", "cam", "cae"} {
			s.allotOther(product, time.Hour)
		}
		s.do(404, opCheckout, `{"product_id":"lic-cad","user":"anna"}`)
		for _, want := range []string{"cad", "cam", "cae"} {
			require.Equal(t, want, s.do(201, opCheckout, seat(`"fallbacks":["lic-cam","cae"]`)).text("product_id"))
		}
		licenses, _ := s.listed(pathLicenses, "license_id")
		require.Equal(t, []string{"lic-cad", "lic-cae", "lic-cam"}, licenses)
	})
}

func TestSiteAdmitsItsKeysOnly(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.apiKeys = []string{"key", "second"}
		s.crash()
		for key, want := range map[string]string{"key": "200", "second": "200", "third": "401 unauthenticated"} {
			require.Equal(t, want, s.send("GET", pathLeases, "", "Authorization", "Bearer "+key).outcome())
			require.Equal(t, "200", s.send("GET", pathJWKS, "", "Authorization", "Bearer "+key).outcome())
		}
	})
}

func TestSiteEndsTheLeasesOfDeadProcesses(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 3, time.Hour)
		process, die := context.WithCancel(t.Context())
		before, unwatched := s.from(t.Context(), opCheckout, oneSeat).body, s.do(201, opCheckout, oneSeat)
		s.crash()
		s.do(200, opHeartbeat, about(before)) // its process is not found this time
		s.from(process, opHeartbeat, about(before))
		s.from(process, opHeartbeat, about(unwatched))
		returned := s.from(process, opCheckout, oneSeat).body
		s.do(200, opReturn, about(returned))
		lease := s.from(process, opCheckout, oneSeat).body
		require.Equal(t, "202", s.from(process, opCheckout, seat(`"wait_seconds":1`)).outcome())
		s.journal.news()

		die()
		const ended = `INFO msg="a lease's process has ended" lease=`
		require.ElementsMatch(t, []string{ended + before.text("lease_id"), ended + lease.text("lease_id")}, s.journal.news())
		require.Equal(t, "410 lease_expired", s.post(opHeartbeat, about(lease)).outcome())
		require.Equal(t, "410 lease_released", s.post(opHeartbeat, about(returned)).outcome())
		ids, _ := s.listed(pathLeases, "lease_id")
		require.Equal(t, []string{unwatched.text("lease_id")}, ids)
		tickets, _ := s.listed(pathQueue, "ticket_id")
		require.Empty(t, tickets)
	})
}

func TestListsOfASite(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 3, 24*time.Hour)
		s.allotOther("cam", time.Hour)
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
		users, _ = s.listed(pathLeases+"?user=anna", "user")
		require.Equal(t, []string{"anna"}, users)
		users, _ = s.listed(pathQueue+"?license_id=lic-cam", "user")
		require.Empty(t, users)
		for path, want := range map[string]int{
			pathLeases + "?product_id=CAM": 1, pathLeases + "?hostname=pc9": 0, pathLicenses + "?product_id=cad": 1,
			pathQueue + "?product_id=cad&user=anna&hostname=PC1": 1, pathQueue + "?product_id=cam": 0, pathQueue + "?user=ben": 0,
		} {
			found, _ := s.listed(path, "product_id")
			require.Len(t, found, want, path)
		}
		for query, name := range map[string]string{"host=pc1": "host", "user=anna&user=ben": "user", "q=anna": "q"} {
			require.Equal(t, "422 invalid_field "+name, s.send("GET", pathLeases+"?"+query, "").outcome())
		}
		require.Equal(t, "400 malformed_request", s.send("GET", pathLeases+"?user=a;b", "").outcome())
		require.Equal(t, "422 invalid_field count", s.post(opCheckout+"?count=2", oneSeat).outcome())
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
		s.allotOther("cam", time.Hour)
		require.EqualError(t, s.loadToken(s.allotments["lease-1"].Token), "lease-1 is loaded already, until 2000-01-01T01:00:00Z")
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
		_, err = s.settle("cam", false)
		require.ErrorContains(t, err, "1 seats of cam are in use")
		file, err := s.settle("cad", true)
		require.NoError(t, err)
		require.Equal(t, Settlement{
			ProductID: "cad", SettledAt: began.Add(time.Minute), FreeAt: began.Add(5 * time.Minute),
			Usage: Usage{Since: began, Checkouts: 1, PeakSeats: 2, SeatSeconds: 120}, Tokens: []string{s.allotments["lease-1"].Token},
		}, contentOf[Settlement](t, file))
		s.crash()
		require.Equal(t, "410 lease_released", s.post(opHeartbeat, about(lease)).outcome())
		require.EqualError(t, s.loadToken(signToken(serverKey, s.claims("lease-1", 3, 2*time.Hour))), "lease-1 is settled")
		s.do(200, opHeartbeat, about(other))
		s.do(409, opCheckout, oneSeat)
		again, err := s.settle("cad", false)
		require.NoError(t, err)
		require.Equal(t, file, again)
		s.allot("lease-2", 1, time.Hour)
		file, err = s.settle("cad", false)
		require.NoError(t, err)
		require.Equal(t, Usage{Since: began.Add(time.Minute)}, contentOf[Settlement](t, file).Usage)
	})
}

func TestSettlementSumsUsageUp(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		began := stamp(time.Now())
		for _, id := range []string{"lease-1", "lease-2", "lease-3", "lease-4"} {
			s.allot(id, 2, time.Hour)
		}
		first, second := s.do(201, opCheckout, seat(`"count":2`)), s.do(201, opCheckout, seat(`"count":5`))
		after(9600 * time.Millisecond)
		s.do(200, opReturn, about(first))
		s.do(200, opReturn, about(second))
		s.crash()
		for _, ttl := range []string{"60", "600", "120", "180"} {
			s.do(201, opCheckout, seat(`"ttl_seconds":`+ttl))
		}
		after(400 * time.Millisecond)
		s.journal.news()
		file, err := s.settle("cad", true)
		require.NoError(t, err)
		require.Equal(t, []string{`INFO msg="allotments are settled" product=cad`}, s.journal.news())
		got := contentOf[Settlement](t, file)
		require.Equal(t, Usage{Since: began, Checkouts: 6, PeakSeats: 7, SeatSeconds: 70}, got.Usage)
		require.Equal(t, began.Add(609600*time.Millisecond), got.FreeAt)
		require.Len(t, got.Tokens, 4)
		require.True(t, slices.IsSorted(got.Tokens))
		again, err := s.settle("cad", false)
		require.NoError(t, err)
		require.Equal(t, file, again)

		s.allot("lease-5", 1, time.Hour)
		file, err = s.settle("cad", false)
		require.NoError(t, err)
		require.Equal(t, Settlement{
			ProductID: "cad", SettledAt: stamp(time.Now()), Usage: Usage{Since: stamp(time.Now())}, Tokens: []string{s.allotments["lease-5"].Token},
		}, contentOf[Settlement](t, file))
	})
}

func TestLoadTakesWhatIsNew(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		now := stamp(time.Now())
		late, early := signToken(serverKey, s.claims("lease-1", 2, 2*time.Hour)), signToken(serverKey, s.claims("lease-2", 3, time.Hour))
		ended := signToken(serverKey, s.claims("lease-0", 1, 0))
		_, err := s.load(encode(allotmentFile{Tokens: []string{late, "none"}}))
		require.ErrorContains(t, err, "not the token")
		file := encode(allotmentFile{Tokens: []string{ended, late, early}})
		held, err := s.load(file)
		require.NoError(t, err)
		require.Equal(t, []Allotment{
			{ID: "lease-2", LicenseID: "lic", ProductID: "cad", Seats: 3, IssuedAt: now, EndsAt: now.Add(time.Hour), Token: early},
			{ID: "lease-1", LicenseID: "lic", ProductID: "cad", Seats: 2, IssuedAt: now, EndsAt: now.Add(2 * time.Hour), Token: late},
		}, held)
		require.Contains(t, s.journal.news(), `INFO msg="an allotment is loaded" lease=lease-2 product=cad seats=3 ends_at=2000-01-01T01:00:00.000Z`)
		s.crash()
		_, err = s.load(file)
		require.EqualError(t, err, "lease-0 has ended at 2000-01-01T00:00:00Z\n"+
			"lease-1 is loaded already, until 2000-01-01T02:00:00Z\nlease-2 is loaded already, until 2000-01-01T01:00:00Z")

		text, err := s.request(Wish{Site: "ship", ProductID: "cad", Seconds: 600})
		require.NoError(t, err)
		asked := contentOf[request](t, text)
		require.NotEmpty(t, asked.ID)
		require.Equal(t, request{Site: "ship", ProductID: "cad", Seats: 5, Seconds: 600, ID: asked.ID, Extend: []string{early, late}, Settled: []string{}}, asked)
	})
}

func TestSignedFiles(t *testing.T) {
	text := signFile(serverKey, sitefile.KindRequest, map[string]int{"add": 3})
	signature := ed25519.Sign(serverKey, []byte("cloudlicenses agent request\n"+`{"add":3}`))
	require.Equal(t, `{
  "kind": "request",
  "content": {
    "add": 3
  },
  "public_key": "O2onvM62pC1io6jQKm8Nc2UyFXcd4kOmOsBIoYtZ2ik=",
  "signature": `+string(encode(signature))+"\n}\n", string(text))
	_, err := sitefile.Open(bytes.Replace(text, []byte(`"add": 3`), []byte(`"add": 4`), 1))
	require.ErrorContains(t, err, "the file was changed")
	_, err = sitefile.Open(signFile(serverKey, "allotment", nil))
	require.ErrorContains(t, err, "not a request")
}

func TestNoHeartbeatUnderAClockThatIsSetBack(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 1, time.Hour)
		lease := s.do(201, opCheckout, oneSeat)
		s.offset.Store(int64(-time.Hour))
		s.do(200, opHeartbeat, about(lease))
		s.offset.Store(int64(-time.Hour - time.Second))
		require.Contains(t, s.do(409, opHeartbeat, about(lease)).text("detail"), "set back")
		require.Equal(t, "the clock of the agent's machine was set back: it has been 2000-01-01T00:00:00Z before", s.do(409, opCheckout, oneSeat).text("detail"))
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
	_, err := sitefile.Open([]byte(`{"kind":"request","public_key":"AAAA"}`))
	require.ErrorContains(t, err, "not a request")
}

func TestSettlementAfterYears(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		const year = 365 * 24 * time.Hour
		s.allot("lease-1", 1, time.Hour)
		s.offset.Store(int64(10 * year))
		s.allot("lease-2", 1, 10*year+time.Hour)
		file, err := s.settle("cad", false)
		require.NoError(t, err)
		require.Equal(t, []string{s.allotments["lease-2"].Token}, contentOf[Settlement](t, file).Tokens)
	})
}

type tokenHeader struct {
	Algorithm string `json:"alg"`
	Type      string `json:"typ"`
	KeyID     string `json:"kid"`
}

func decodePart(part string, into any) bool {
	text, err := base64url.DecodeString(part)
	return err == nil && json.Unmarshal(text, into) == nil
}

func TestSiteReplacesNoLeaseThatWasGivenBack(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 1, 48*time.Hour)
		replace := func(lease object) reply {
			return s.post(opCheckout, seat(`"ttl_seconds":60`), "Idempotency-Key", core.ReplacementKey(lease.text("lease_id"), time.Minute))
		}
		expired := s.do(201, opCheckout, seat(`"ttl_seconds":60`))
		after(2 * time.Minute)
		next := replace(expired)
		require.Equal(t, 201, next.status)
		s.do(200, opReturn, `{"crashed":true,"lease_id":"`+next.body.text("lease_id")+`"}`)
		after(2 * time.Minute)
		require.Equal(t, core.LeaseReleased, replace(next.body).code())

		asleep := s.do(201, opCheckout, seat(`"ttl_seconds":60`))
		s.do(200, opReturn, about(asleep))
		after(23 * time.Hour)
		s.close()
		s.open(t)
		require.Equal(t, core.LeaseReleased, replace(asleep).code())
		require.Equal(t, core.LeaseReleased, replace(next.body).code())
		after(3 * time.Hour)
		require.Equal(t, 201, replace(asleep).status)
	})
}

func TestSiteRefusesNoNewStart(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 1, time.Hour)
		for _, crashed := range []string{"true", "false"} {
			id := s.do(201, opCheckout, oneSeat).text("lease_id")
			s.do(200, opReturn, `{"crashed":`+crashed+`,"lease_id":"`+id+`"}`)
			for _, body := range []string{oneSeat, seat(`"wait_seconds":1`)} {
				next := s.post(opCheckout, body, "Idempotency-Key", core.ReplacementKey(id, 0))
				require.Equal(t, 201, next.status)
				s.do(200, opReturn, about(next.body))
			}
		}
	})
}

func TestSiteStartsOnlyVersionsThatWereSold(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		c := s.claims("lease-1", 2, time.Hour)
		c.Versions = &licenseclient.VersionRange{Text: "<9", Bounds: [][]uint64{{0}, {9}}}
		require.NoError(t, s.loadToken(signToken(serverKey, c)))
		s.do(201, opCheckout, seat(`"version":"8.5"`))
		require.Equal(t, core.VersionNotAllowed, s.post(opCheckout, seat(`"version":"12.0"`)).code())
		s.allot("lease-2", 1, time.Hour)
		s.do(201, opCheckout, seat(`"version":"12.0"`))
		s.do(409, opCheckout, seat(`"version":"12.0"`))
	})
}
