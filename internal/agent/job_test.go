package agent

import (
	"context"
	"log/slog"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"
)

const cadAndCam = `{"product_id":"cad","user":"anna","with":[{"product_id":"CAM","version":"2"}]}`

// allotEdition loads seats that certify the site, and have an edition.
func (s *testSite) allotEdition(id, product, edition string, seats int64, life time.Duration, weight Weight) {
	c := s.claims(id, seats, life)
	c.ProductID, c.VendorID, c.AgentKey, c.Attributes = product, "acme", jwkOf(s.key).X, map[string]string{"edition": edition}
	_, err := s.load(encode(allotmentFile{Tokens: []string{signToken(serverKey, c)}, Notices: map[string]Notice{id: {Weight: weight}}}))
	require.NoError(s.t, err)
}

func editionOf(lease object) string { return member[object](lease, "attributes").text("edition") }

func TestWeightsAndAttributesAtASite(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allotEdition("lease-1", "cad", "basic", 3, time.Hour, Weight{"tokens", 75})
		s.allotEdition("lease-2", "cad", "pro", 1, 2*time.Hour, Weight{})
		s.allotEdition("lease-3", "cam", "basic", 1, time.Hour, Weight{"tokens", 10})
		s.crash()
		verified := seat(`"vendor_id":"acme","nonce":"n"`)
		pro, basic := s.do(201, opCheckout, verified), s.do(201, opCheckout, seat(`"count":2`))
		require.Equal(t, []string{"pro", "basic"}, []string{editionOf(pro), editionOf(basic)})
		require.JSONEq(t, `{"count":2,"pool_product_id":"tokens","units":50}`, basic.only("count", "pool_product_id", "units").String())
		require.False(t, pro.has("units"))
		require.Equal(t, "basic", editionOf(s.do(201, opCheckout, verified)), "the site has one seat of the other edition")

		var c claims
		token, _, err := jwt.NewParser().ParseUnverified(pro.text("token"), &c)
		require.NoError(t, err)
		require.Equal(t, map[string]string{"edition": "pro"}, c.Attributes)
		require.Equal(t, []any{s.allotments["lease-2"].Token}, token.Header["crt"])

		s.allotEdition("lease-1", "cad", "plus", 3, 3*time.Hour, Weight{"tokens", 75})
		require.Equal(t, "plus", editionOf(s.do(200, opHeartbeat, about(basic))))
		products, _ := s.listed(pathLicenses, "product_id")
		require.Equal(t, []string{"cad", "cam"}, products, "both are of one license")
		s.do(404, opCheckout, `{"product_id":"fem","user":"anna","with":[{"product_id":"cad"}],"fallbacks":["lic"]}`)
	})
}

func TestSpellingsAtASite(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allotEdition("lease-1", "simulink", "pro", 1, time.Hour, Weight{})
		const verified = `{"product_id":"SIMULINK","user":"anna","vendor_id":"acme","nonce":"n"}`
		require.Contains(t, s.do(409, opCheckout, verified).text("detail"), "is spelled simulink: settle it, and request it as SIMULINK")
		require.Equal(t, "SIMULINK", s.do(201, opCheckout, `{"product_id":"SIMULINK","user":"anna"}`).text("product_id"))
		s.do(409, opCheckout, `{"product_id":"simulink","user":"ben"}`)

		_, err := s.settle("simulink", true)
		require.NoError(t, err)
		s.allotEdition("lease-2", "SIMULINK", "pro", 2, time.Hour, Weight{})
		require.Equal(t, "SIMULINK", claimsOf(s.do(201, opCheckout, verified).text("token")).ProductID)
		require.Equal(t, "simulink", s.do(201, opCheckout, `{"product_id":"simulink","user":"ben"}`).text("product_id"))
	})
}

func TestSiteRefusesAJobWhole(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 1, time.Hour)
		s.allotOther("cam", time.Hour)
		s.do(201, opCheckout, `{"product_id":"cam","user":"ben"}`)
		for members, want := range map[string]string{
			`"with":[{"product_id":"cam"}]`:                             "409 license_unavailable cam",
			`"with":[{"product_id":"cam","count":2}],"wait_seconds":60`: "409 license_unavailable cam",
			`"with":[{"product_id":"cam"}],"count":2,"wait_seconds":60`: "409 license_unavailable cad",
			`"with":[{"product_id":"fem"}]`:                             "404 product_not_found fem",
			`"with":[{"product_id":"cam"}],"nonce":"n"`:                 "422 invalid_field /with",
			`"with":[{"product_id":"CAD"}]`:                             "422 invalid_field /with/0/product_id",
			`"with":[{"product_id":"cam"},null]`:                        "422 invalid_field /with/1/product_id",
			`"with":[{"product_id":"cam","count":0}]`:                   "422 invalid_field /with/0/count",
			`"with":["cam"]`: "422 invalid_field /with",
			`"with":[{"product_id":"cam","user":"ben"}]`: "400 malformed_request",
		} {
			got := s.post(opCheckout, seat(members))
			require.Equal(t, want, strings.TrimSpace(got.outcome()+" "+got.body.text("product_id")), members)
		}
		require.Equal(t, "product cam: The site's only seat is in use", s.post(opCheckout, seat(`"with":[{"product_id":"cam"}]`)).body.text("detail"))
		require.Equal(t, "2 seats were asked for, and the site has 1", s.post(opCheckout, seat(`"count":2`)).body.text("detail"))
		s.do(201, opCheckout, seat(`"with":[]`))
	})
}

func TestLifeOfASitesJob(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 1, time.Hour)
		s.allotEdition("lease-2", "cam", "pro", 1, 10*time.Minute, Weight{})
		job := s.post(opCheckout, cadAndCam, headerIdempotency, "k").body
		part := job.leases()[1]
		s.crash()
		require.Equal(t, job, s.post(opCheckout, cadAndCam, headerIdempotency, "k").body)
		jobs, _ := s.listed(pathLeases, "job_id")
		require.Equal(t, []string{job.text("lease_id"), job.text("lease_id")}, jobs)

		after(4 * time.Minute)
		require.Equal(t, []string{job.text("lease_id")}, furtherIn(s.do(200, opHeartbeat, about(part))))
		require.Equal(t, []partClaims{{
			ID: part.text("lease_id"), LicenseID: "lic", ProductID: "CAM", Version: "2", Count: 1, Attributes: map[string]string{"edition": "pro"},
		}}, claimsOf(s.do(200, opHeartbeat, about(job, "token")).text("token")).With)
		after(4 * time.Minute)
		require.Equal(t, "CAM", s.do(409, opHeartbeat, about(job)).text("product_id"), "its allotment ends")
		s.do(200, opReturn, about(part))
		s.do(200, opReturn, about(job))

		s.allotOther("cam", time.Hour)
		process, die := context.WithCancel(t.Context())
		require.Equal(t, "201", s.from(process, opCheckout, cadAndCam).outcome())
		die()
		after(time.Second)

		// The application uses both products until it hears that one is settled.
		job = s.do(201, opCheckout, cadAndCam)
		file, err := s.settle("cam", true)
		require.NoError(t, err)
		require.EqualValues(t, 3, contentOf[Settlement](t, file).Usage.Checkouts)
		s.do(409, opCheckout, oneSeat)
		require.Equal(t, "410 lease_released", s.post(opHeartbeat, about(job)).outcome())
		s.do(201, opCheckout, oneSeat)
	})
}

func TestJobsOfASiteTakeTurns(t *testing.T) {
	inBubble(t, func(t *testing.T, s *testSite) {
		s.allot("lease-1", 1, time.Hour)
		s.allotOther("cam", time.Hour)
		cad, cam := s.do(201, opCheckout, oneSeat), s.do(201, opCheckout, `{"product_id":"cam","user":"anna"}`)
		ask := func(first, second string) reply {
			return s.post(opCheckout, `{"product_id":"`+first+`","user":"ben","wait_seconds":1,"with":[{"product_id":"`+second+`"}]}`, headerIdempotency, first)
		}
		require.JSONEq(t, `{"place":1,"with":[{"product_id":"cam","count":1}]}`, ask("cad", "cam").body.only("place", "with").String())
		require.EqualValues(t, 2, ask("cam", "cad").body.number("place", 0))

		s.do(200, opReturn, about(cad))
		require.Equal(t, "202", ask("cad", "cam").outcome())
		require.Zero(t, s.send("GET", pathLicenses+"/lic", "").body.number("in_use", -1))
		s.do(409, opCheckout, oneSeat)
		s.do(200, opReturn, about(cam))
		require.Equal(t, "202", ask("cam", "cad").outcome())
		s.do(200, opReturn, about(ask("cad", "cam").body))
		require.Equal(t, "201", ask("cam", "cad").outcome())
	})
}

func TestRelayKeepsAJob(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, way *tap, relay *door) {
		s.allotEdition("lease-2", "cam", "pro", 1, 48*time.Hour, Weight{})
		job := relay.do(201, opCheckout, cadAndCam)
		part := job.leases()[1]
		require.Equal(t, job.only("expires_at", "heartbeat_seconds"), part.only("expires_at", "heartbeat_seconds"))
		beats := func(edition string) {
			t.Helper()
			require.JSONEq(t, string(encode([]any{map[string]any{
				"lease_id": part["lease_id"], "expires_at": stamp(time.Now().Add(5 * time.Minute)), "attributes": map[string]string{"edition": edition},
			}})), string(relay.do(200, opHeartbeat, about(job))["with"]))
		}
		s.allotEdition("lease-2", "cam", "plus", 1, 49*time.Hour, Weight{})
		beats("plus")
		way.down.Store(true)
		after(time.Minute)
		beats("plus")
		way.down.Store(false)

		// The whole job is taken again, and keeps its ids.
		s.expireAll()
		beats("plus")
		beats("plus")
		for range 3 {
			after(4 * time.Minute)
			require.Equal(t, []string{job.text("lease_id")}, furtherIn(relay.do(200, opHeartbeat, about(part))))
		}
		relay.do(200, opReturn, about(part))
		leases, _ := s.listed(pathLeases, "lease_id")
		require.Empty(t, leases)
		require.Empty(t, keptBy(relay))
	})
}

func TestRelayKeepsTheVendorOfAJobThatFellBack(t *testing.T) {
	withRelay(t, func(t *testing.T, s *testSite, _ *tap, relay *door) {
		s.allotOther("cam", time.Hour)
		job := relay.do(201, opCheckout, `{"product_id":"fem","fallbacks":["cad"],"vendor_id":"acme","user":"anna","with":[{"product_id":"cam"}]}`)
		require.Contains(t, keptBy(relay), job.text("lease_id"))
		again := relay.backend.(*Relay).leases[job.text("lease_id")].checkout
		require.JSONEq(t, `{"product_id":"cad","vendor_id":"acme"}`, again.only("product_id", "vendor_id", "fallbacks").String())
	})
}

func TestRelayAloneSignsOneVendorsLeases(t *testing.T) {
	r := NewRelay(&url.URL{}, nil, time.Hour, slog.New(slog.DiscardHandler))
	with := []partClaims{{ID: "lease-2", VendorID: "other"}, {ID: "lease-3", VendorID: "acme"}}
	l := &kept{hold: time.Hour, confirmed: time.Now(), token: signToken(serverKey, &claims{VendorID: "acme", AgentKey: r.up.agentKey, With: with})}
	got := r.answerAlone(l, &operation{fields: object{"nonce": encode("n")}}, reply{})
	require.Equal(t, with[1:], claimsOf(got.body.text("token")).With)
}

func TestSupplyCountsSeatsOfTheProduct(t *testing.T) {
	license := func(id, product, more string) object {
		return parsed([]byte(`{"license_id":"` + id + `","product_id":"` + product + `","status":"provisioned",` + more + `}`))
	}
	const named = `"seat_terms":{"max_borrow_days":7,"named_users":2}`
	licenses := []object{
		license("lic-1", "tokens", named+`,"commit_qty":500,"weights":[{"product_id":"solver","units":25}]`),
		license("lic-2", "tokens", `"seat_terms":{"max_borrow_days":7},"commit_qty":110,"commit_in_use":40`),
	}
	s := supplyOf(licenses, Wish{ProductID: "SOLVER"})
	require.Equal(t, []any{"lic-1", int64(4), int64(2), false}, []any{s.named, s.floating, s.free, s.hasWeights})
	require.True(t, supplyOf(licenses, Wish{ProductID: "tokens"}).hasWeights)
	require.Zero(t, supplyOf(append(licenses, license("lic-3", "solver", named)), Wish{ProductID: "solver"}).floating)
}
