package api

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// TestQueue follows tickets from 202 to their seats. None takes the overage that is free.
func TestQueue(t *testing.T) {
	t.Parallel()
	p := apitest.NewPool(t, 1, 1)
	held := p.Checkout("holder").Wants(t, 201, "")
	began := time.Now()
	first := p.Post(apitest.PathCheckout, `{"product_id":"cad","user":"anna","wait_seconds":1}`).Wants(t, 202, "")
	require.GreaterOrEqual(t, time.Since(began), time.Second)
	require.Equal(t, "waiting 1 <nil>", fmt.Sprint(first.Body["status"], " ", first.Body["place"], " ", first.Body["estimated_wait_seconds"]))
	again := func(user, ticket string, wait int) *apitest.Reply {
		return p.Post(apitest.PathCheckout, fmt.Sprintf(`{"product_id":"cad","user":%q,"ticket_id":%q,"wait_seconds":%d}`, user, ticket, wait))
	}
	second, third := p.Queued("ben"), p.Queued("carl")
	again("somebody", second, 0).Wants(t, 422, "idempotency_key_reused")
	require.Equal(t, json.Number("3"), p.Do("GET", "/api/v1/licenses/"+string(p.License)+"?consistency=linearizable", "").Body["waiting"])

	other := *p
	other.Key, _ = p.NewKey(3, time.Time{})
	other.AwaitQueue()
	require.Len(t, p.As(p.Admin(), "GET", apitest.PathQueue+"?license_id="+string(p.License), "").Wants(t, 200, "").Items(), 3)

	replies := make(chan *apitest.Reply)
	go func() { replies <- again("ben", second, 15) }()
	p.GiveBack(held)
	p.AwaitQueue("anna:0", "ben:1", "carl:2")
	granted := again("anna", first.Text("ticket_id"), 0).Wants(t, 201, "")
	require.Empty(t, granted.Header.Get(wire.HeaderReplayed))
	repeated := again("anna", first.Text("ticket_id"), 0).Wants(t, 201, "")
	require.Equal(t, granted.Raw, repeated.Raw)
	require.Equal(t, "true", repeated.Header.Get(wire.HeaderReplayed))
	p.GiveBack(granted)
	require.Equal(t, "commit", (<-replies).Wants(t, 201, "").Text("type"))

	go func() { replies <- again("carl", third, 15) }()
	p.Do("DELETE", apitest.PathQueue+"/"+third, "").Wants(t, 204, "")
	(<-replies).Wants(t, 410, "ticket_expired")
	p.AwaitQueue()
	require.Equal(t, "overage", p.Post(apitest.PathCheckout, `{"product_id":"cad","user":"dora","wait_seconds":15,"allow_overage":true}`).Wants(t, 201, "").Text("type"))
}

// TestTicketByIdempotencyKey checks that a repeated request finds its ticket, also if it would not wait.
func TestTicketByIdempotencyKey(t *testing.T) {
	t.Parallel()
	p := apitest.NewPool(t, 1, 0)
	held := p.Checkout("holder").Wants(t, 201, "")
	ask := func(wait string) *apitest.Reply {
		return p.Post(apitest.PathCheckout, `{"product_id":"cad","user":"anna","allow_overage":false`+wait+`}`, apitest.Header{wire.HeaderIdempotency, "one"})
	}
	ticket := ask(`,"wait_seconds":1`).Wants(t, 202, "").Text("ticket_id")
	for _, wait := range []string{`,"wait_seconds":0`, ""} {
		require.Equal(t, ticket, ask(wait).Wants(t, 202, "").Text("ticket_id"))
	}
	p.GiveBack(held)
	ask("").Wants(t, 201, "")
}

// TestQueueTakesNoSeatForWhoHasGone checks that a request whose connection or stream has ended takes no offer.
func TestQueueTakesNoSeatForWhoHasGone(t *testing.T) {
	addr, roots, _ := serveH2(t)
	secure := func(h2 bool) *http.Client {
		return &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: "any.localhost"}, ForceAttemptHTTP2: h2}}
	}
	for name, way := range map[string]struct {
		url    string
		client *http.Client
	}{"plain": {"http://" + apitest.Live.Edge, apitest.Client}, "TLS": {"https://" + addr, secure(false)}, "HTTP/2": {"https://" + addr, secure(true)}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := apitest.NewPool(t, 1, 0)
			held := p.Checkout("holder").Wants(t, 201, "")
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			request, err := http.NewRequestWithContext(ctx, "POST", way.url+apitest.PathCheckout, strings.NewReader(`{"product_id":"cad","user":"gone","wait_seconds":600}`))
			require.NoError(t, err)
			request.Host, request.Header = string(p.Tenant)+".localhost", http.Header{"Authorization": {"Bearer " + p.Key}, "Content-Type": {wire.TypeJSON}}
			ended := make(chan error)
			go func() {
				_, err := way.client.Do(request)
				ended <- err
			}()
			p.AwaitQueue("gone:1")
			cancel()
			require.ErrorIs(t, <-ended, context.Canceled)
			p.Post(apitest.PathCheckout, `{"product_id":"cad","user":"next","wait_seconds":1}`).Wants(t, 202, "")
			p.GiveBack(held)
			p.Post(apitest.PathCheckout, `{"product_id":"cad","user":"last","wait_seconds":1}`).Wants(t, 202, "")
			p.AwaitQueue("gone:0", "next:1", "last:2")
		})
	}
}

// TestShutdownSendsWaitersOn checks that a node does not wait for those who wait.
func TestShutdownSendsWaitersOn(t *testing.T) {
	addr, roots, stop := serveH2(t)
	p := apitest.NewPool(t, 1, 0)
	p.Checkout("holder").Wants(t, 201, "")
	request, err := http.NewRequestWithContext(t.Context(), "POST", "https://"+addr+apitest.PathCheckout, strings.NewReader(`{"product_id":"cad","user":"anna","wait_seconds":600}`))
	require.NoError(t, err)
	request.Host, request.Header = string(p.Tenant)+".localhost", http.Header{"Authorization": {"Bearer " + p.Key}, "Content-Type": {wire.TypeJSON}}
	status := make(chan any, 1)
	go func() {
		response, err := (&http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: "any.localhost"}}).RoundTrip(request)
		if err != nil {
			status <- err
			return
		}
		_ = response.Body.Close()
		status <- response.StatusCode
	}()
	p.AwaitQueue("anna:1")
	stop()
	require.Equal(t, 202, <-status)
	p.AwaitQueue("anna:1")
}

func TestSeatOptionsAreChecked(t *testing.T) {
	p := apitest.NewPool(t, 1, 0)
	for members, cause := range map[string]string{
		`"wait_seconds":3601`:                                 "0 to 3600",
		`"ticket_id":"ticket-7"`:                              "is not a ticket's id",
		`"fallbacks":"pro"`:                                   "must be a list",
		`"fallbacks":["pro","a b"]`:                           "/fallbacks/1",
		`"project":""`:                                        "/project",
		`"borrow_seconds":2592001`:                            "60 to 2592000",
		`"borrow_seconds":60`:                                 wire.HeaderFingerprint,
		`"borrow_seconds":60,"wait_seconds":1`:                "doesn't wait",
		`"fallbacks":[` + strings.Repeat(`"a",`, 16) + `"a"]`: "at most 16",
	} {
		require.Contains(t, string(p.Post(apitest.PathCheckout, `{"product_id":"cad","user":"u",`+members+`}`).Wants(t, 422, "invalid_field").Raw), cause)
	}
	require.Equal(t, "cad", p.Post(apitest.PathCheckout, `{"product_id":"other","user":"u","fallbacks":["cad"],"wait_seconds":null}`).Wants(t, 201, "").Text("product_id"))
	p.Post(apitest.PathCheckout, `{"product_id":"cad","user":"u","wait_seconds":0}`).Wants(t, 409, "license_unavailable")
}
