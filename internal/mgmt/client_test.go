package mgmt

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// serve answers with one reply after the other, such as "200 {}", and records the requests.
func serve(t *testing.T, replies ...string) (Client, *[]string) {
	var asked []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		status, reply, _ := strings.Cut(replies[len(asked)], " ")
		asked = append(asked, strings.TrimSpace(fmt.Sprintf("%s %s %s %s", r.Method, r.RequestURI, body, r.Header.Get("Idempotency-Key"))))
		code, _ := strconv.Atoi(status)
		w.Header().Set("Retry-After", "3")
		w.WriteHeader(code)
		_, _ = io.WriteString(w, reply)
	}))
	t.Cleanup(server.Close)
	return Client{URL: server.URL, HTTP: server.Client(), Consistency: Linearizable}, &asked
}

func TestRequests(t *testing.T) {
	c, asked := serve(t, "200 {}", "200 {}", "200 {}", "200 {}", "201 {}", "204 ")
	ctx := t.Context()
	_, a := c.RevenueShare(ctx, RevenueShareParams{})
	_, b := c.Cluster(ctx)
	_, d := c.ChangeProduct(ctx, "a/b c", ProductChange{Archived: new(false), Version: new("")})
	_, e := c.UpdateCustomer(ctx, "x", CustomerChange{})
	_, f := c.GenerateKey(ctx, "once", KeyRequest{AppName: "cad", Scopes: []string{}})
	require.NoError(t, errors.Join(a, b, d, e, f, c.EndOperatorSession(ctx, "{id}", "s")))
	require.Equal(t, []string{
		"GET /v1/billing/revenue-share?consistency=linearizable",
		"GET /v1/cluster",
		`PATCH /api/v1/products/a%2Fb%20c {"archived":false,"version":""}`,
		`PATCH /api/v1/customers/x {"auto_provision":null}`,
		`POST /api/v1/keys/generate {"app_name":"cad","scopes":[]} once`,
		"DELETE /v1/tokens/%7Bid%7D/sessions/s",
	}, *asked)
}

func TestMoneyKeepsItsDigits(t *testing.T) {
	c, _ := serve(t, `200 {"totals":[{"share":90071992547409.93}]}`)
	shares, err := c.RevenueShare(t.Context(), RevenueShareParams{})
	require.NoError(t, err)
	require.Equal(t, json.Number("90071992547409.93"), shares.Totals[0].Share)
}

func TestLists(t *testing.T) {
	const first, path = `200 {"items":[{"month":"1"},{"month":"2"}],"next_cursor":"c"}`, "GET /v1/tenants/a/usage?consistency=linearizable&"
	c, asked := serve(t, first, `200 {"items":[{"month":"3"}],"next_cursor":null}`, first, first, first, first, "503 ")
	list := c.TenantUsage(t.Context(), "a", TenantUsageParams{Month: "m"})
	all, err := All(list)
	require.NoError(t, err)
	require.Equal(t, []Usage{{Month: "1"}, {Month: "2"}, {Month: "3"}}, all)
	for _, err := range list {
		require.NoError(t, err)
		break
	}
	require.Equal(t, []string{path + "limit=100&month=m", path + "cursor=c&limit=100&month=m", path + "limit=100&month=m"}, *asked)

	_, err = All(list)
	require.ErrorContains(t, err, "the list does not end")
	all, err = All(list)
	require.EqualError(t, err, "HTTP 503")
	require.Empty(t, all, "half a list must not pass for the whole")
}

func TestFailures(t *testing.T) {
	c, _ := serve(t, `429 {"code":"rate_limited","detail":"slow down","status":1}`, "502 <html>secret", "200 <html>", "503 behind")
	_, err := c.Me(t.Context())
	require.Equal(t, &Refusal{Code: "rate_limited", Detail: "slow down", Status: 429, RetryAfter: 3 * time.Second}, err)
	_, err = c.Me(t.Context())
	require.EqualError(t, err, "HTTP 502")
	_, err = c.Me(t.Context())
	require.ErrorIs(t, err, ErrReply)
	c.Intercept = Verbose
	_, err = c.Fetch(t.Context(), "/readyz")
	require.EqualError(t, err, "GET "+c.URL+"/readyz: HTTP 503 [] behind")
}

func TestInterceptRetries(t *testing.T) {
	c, asked := serve(t, "503 ", `200 {"joined":2}`)
	c.Intercept = func(ctx context.Context, c Client, r Request) error {
		require.Error(t, c.Send(ctx, r))
		return c.Send(ctx, r)
	}
	reply, err := c.JoinCluster(t.Context(), Join{Addresses: []string{"a:1"}})
	require.NoError(t, err)
	require.EqualValues(t, 2, reply.Joined)
	require.Equal(t, (*asked)[0], (*asked)[1])
}
