package workstation

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	licenseclient "github.com/cloudlicenses/cloudlicenses/clients/go"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/clitest"
	"github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil"
)

// TestCheckoutExitCodes: a script learns from the exit code whether another try may help.
func TestCheckoutExitCodes(t *testing.T) {
	for _, c := range []struct {
		err  error
		want int
	}{
		{&licenseclient.Error{Status: http.StatusConflict, Code: licenseclient.ErrLicenseUnavailable}, cmdutil.ExitNoSeat},
		{&licenseclient.Error{Status: http.StatusConflict, Code: licenseclient.ErrOverageMaxExceeded}, cmdutil.ExitNoSeat},
		{&licenseclient.Error{Status: http.StatusConflict, Code: licenseclient.ErrOverageDeclined}, cmdutil.ExitNoSeat},
		{&licenseclient.Error{Status: http.StatusConflict, Code: licenseclient.ErrOverageCapReached}, cmdutil.ExitNoSeat},
		{&licenseclient.Error{Status: http.StatusConflict, Code: licenseclient.ErrSeatLimitReached}, cmdutil.ExitNoSeat},
		{&licenseclient.Error{Status: http.StatusTooManyRequests, Code: licenseclient.ErrRateLimited, Retryable: true}, cmdutil.ExitNoSeat},
		{&licenseclient.Error{Status: http.StatusConflict, Code: licenseclient.ErrLicenseNotActive}, cmdutil.ExitForbidden},
		{&licenseclient.Error{Status: http.StatusUnauthorized, Code: licenseclient.ErrKeyRevoked}, cmdutil.ExitForbidden},
		{&licenseclient.Error{Status: http.StatusConflict, Code: licenseclient.ErrVerificationPending, Retryable: true}, cmdutil.ExitNoServer},
		{&licenseclient.Error{Status: http.StatusInternalServerError, Code: licenseclient.ErrInternal}, cmdutil.ExitNoServer},
		{&licenseclient.Error{Status: http.StatusForbidden}, cmdutil.ExitNoServer}, // a proxy's
		{fmt.Errorf("checkout: %w", &licenseclient.UnfinishedError{Err: context.DeadlineExceeded}), cmdutil.ExitNoServer},
		{errors.New("no such file"), cmdutil.ExitFailed},
	} {
		require.Equal(t, c.want, exitCodeOf(c.err), "%v", c.err)
	}
}

// TestCheckoutNamesFlags: fields are named as the user set them, and what names no field says what the
// server did.
func TestCheckoutNamesFlags(t *testing.T) {
	client, err := licenseclient.New(licenseclient.Options{ServerURL: "https://acme.example.com", APIKey: "clsk_acme_x"})
	require.NoError(t, err)
	defer client.Close()
	request := &licenseclient.CheckoutRequest{ProductID: "cad", Version: "9.x"}
	field := func(pointer string) []licenseclient.FieldError {
		return []licenseclient.FieldError{{Pointer: pointer, Detail: "is wrong"}}
	}
	for _, c := range []struct {
		code   licenseclient.Code
		fields []licenseclient.FieldError
		want   string
	}{
		{licenseclient.ErrInvalidField, field("/ttl_seconds"), "checkout of cad: --ttl: is wrong (invalid_field)"},
		{licenseclient.ErrInvalidField, field("/version"), "checkout of cad: --app-version 9.x: is wrong (invalid_field)"},
		{licenseclient.ErrInvalidField, append(field("/count"), field("/user")...), "checkout of cad: --count: is wrong; --user: is wrong (invalid_field)"},
		{licenseclient.ErrInvalidField, field("/hostname"), "checkout of cad: /hostname: is wrong (invalid_field)"},
		{licenseclient.ErrInvalidField, slices.Concat(field("/product_id"), field("/vendor_id"), field("/project")), "checkout of cad: --product: is wrong; --vendor: is wrong; --project: is wrong (invalid_field)"},
		{licenseclient.ErrInvalidField, append(field("/fallbacks/10"), field("/borrow_seconds")...), "checkout of cad: --fallback: is wrong; --for: is wrong (invalid_field)"},
		{licenseclient.ErrInvalidField, []licenseclient.FieldError{{Parameter: "limit", Detail: "is high"}}, "checkout of cad: limit: is high (invalid_field)"},
		{licenseclient.ErrInvalidField, []licenseclient.FieldError{{Header: "Idempotency-Key", Detail: "is long"}}, "checkout of cad: Idempotency-Key: is long (invalid_field)"},
		{licenseclient.ErrInvalidField, nil, "checkout of cad: license server: no (invalid_field, HTTP 422)"},
		{licenseclient.ErrVersionNotAllowed, field("/version"), "checkout of cad: license server: no; --app-version: is wrong (version_not_allowed, HTTP 422)"},
	} {
		refusal := &licenseclient.Error{Status: http.StatusUnprocessableEntity, Code: c.code, Detail: "no", Fields: c.fields}
		err := explainCheckout(t.Context(), client, request, refusal)
		require.EqualError(t, err, c.want)
		var coded cmdutil.CodedError
		require.ErrorAs(t, err, &coded)
		require.Equal(t, cmdutil.ExitForbidden, coded.Code)
	}
	for cause, want := range map[error]string{refusedOnWindows: "nothing listens at acme.example.com,", http.ErrSchemeMismatch: "speaks plain HTTP: use http://acme.example.com"} {
		require.ErrorContains(t, explainServer(client, cause), want)
	}
}

// TestCheckoutFlags: the limits are those that the help names.
func TestCheckoutFlags(t *testing.T) {
	for _, c := range []struct {
		count     int
		ttl, wait time.Duration
		want      string
	}{
		{1, 0, 0, ""}, {1, time.Minute, time.Hour, ""}, {20, 24 * time.Hour, 0, ""},
		{0, 0, 0, "--count 0: want 1 or more"},
		{1, time.Minute - 1, 0, "want 1m to 24h"}, {1, 24*time.Hour + 1, 0, "want 1m to 24h"},
	} {
		flags := checkoutFlags{request: licenseclient.CheckoutRequest{Count: c.count, TTL: c.ttl}, products: []string{"cad"}, wait: c.wait}
		if err := flags.check(nil); c.want == "" {
			require.NoError(t, err)
		} else {
			require.ErrorContains(t, err, c.want)
		}
	}
}

// TestLeasesArePrinted: each command shows what the server says, as a table or as JSON.
func TestLeasesArePrinted(t *testing.T) {
	var asked []string
	const at = `"issued_at":"2026-01-02T03:04:05Z","expires_at":"2026-01-02T03:09:05Z"`
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		asked = append(asked, r.URL.RawQuery+string(body))
		switch r.URL.Path {
		case "/api/v1/licenses/checkout":
			w.WriteHeader(http.StatusCreated)
			token := ""
			if strings.Contains(string(body), `"token":true`) {
				token = `,"token":"a.b.c"`
			}
			_, _ = io.WriteString(w, `{"lease_id":"lease-1","license_id":"lic-1","product_id":"cad","user":"ann","type":"overage","count":3,"overage_count":2,"heartbeat_seconds":100,`+at+token+`}`)
		case "/api/v1/leases":
			_, _ = io.WriteString(w, `{"items":[{"lease_id":"lease-1","license_id":"lic-1","product_id":"cad","user":"ann","type":"overage","count":3,"overage_count":2,"hostname":"ws-1",`+at+`}],"next_cursor":null}`)
		default:
			_, _ = io.WriteString(w, `{"lease_id":"lease-1","license_id":"lic-1","type":"overage","returned_at":"2026-01-02T03:05:05Z","reason":"returned"}`)
		}
	}))
	defer server.Close()
	t.Setenv("LICENSE_SERVER_URL", server.URL)
	t.Setenv("LICENSE_API_KEY", "clsk_acme_x")

	table := clitest.MustRun(t, "checkout", "--product", "cad", "--user", "ann", "--count", "3", "--ttl", "5m")
	require.Regexp(t, `(?m)^lease-1 +lic-1 +overage +3 +2 +ann +2026-01-02T03:09:05Z$`, table)
	require.NotContains(t, table, "a.b.c")
	require.Equal(t, `{"product_id":"cad","user":"ann","count":3,"ttl_seconds":300}`, asked[0])
	require.Contains(t, clitest.MustRun(t, "checkout", "--product", "cad", "--token"), "\n\na.b.c\n")
	require.JSONEq(t, `{"lease_id":"lease-1","license_id":"lic-1","product_id":"cad","user":"ann","type":"overage","count":3,"overage_count":2,`+at+`,"heartbeat_seconds":100,"token":"a.b.c"}`,
		clitest.MustRun(t, "checkout", "--product", "cad", "--token", "-o", "json"))
	require.Regexp(t, `(?m)^lease-1 +lic-1 +overage +2026-01-02T03:05:05Z$`, clitest.MustRun(t, "return", "lease-1"))
	asked = nil
	require.Regexp(t, `(?m)^lease-1 +cad +overage +3 +2 +ann +ws-1 +2026-01-02T03:09:05Z$`, clitest.MustRun(t, "leases", "--user", "ann", "--license", "lic-1"))
	require.Contains(t, asked[0], "license_id=lic-1")
	require.Contains(t, asked[0], "user=ann")
}

func TestWorkstationsNameWhatIsMissing(t *testing.T) {
	address := clitest.Play(t, nil).URL
	for want, variables := range map[string][2]string{
		"LICENSE_SERVER_URL and LICENSE_API_KEY are not set": {"", ""}, "LICENSE_SERVER_URL is not set": {"", "clsk_acme_x"}, "LICENSE_API_KEY is not set": {address, ""},
	} {
		t.Setenv(licenseclient.EnvServerURL, variables[0])
		t.Setenv(licenseclient.EnvAPIKey, variables[1])
		clitest.Misused(t, "checkout --product cad", want)
	}
	require.ErrorContains(t, cmdutil.PresentCertificate(&http.Transport{}, "", "client.key"), cmdutil.EnvClientCert)
	require.ErrorContains(t, cmdutil.PresentCertificate(&http.Transport{}, "client.crt", ""), cmdutil.EnvClientKey)

	var transport http.Transport
	client := filepath.Join(clitest.NewCerts(t), "ws-042.example.com")
	require.NoError(t, cmdutil.PresentCertificate(&transport, client+".crt", client+".key"), "without --ca-file")
	pair, err := transport.TLSClientConfig.GetClientCertificate(nil)
	require.NoError(t, err)
	require.Equal(t, "ws-042.example.com", pair.Leaf.Subject.CommonName)
}

func TestAPlaceIsToldOnce(t *testing.T) {
	var out strings.Builder
	tell := (&waitNews{flags: &checkoutFlags{request: licenseclient.CheckoutRequest{ProductID: "cad"}, wait: time.Hour}, stderr: &out}).queued
	for _, place := range []int{2, 2, 1} {
		tell(licenseclient.Ticket{Place: place})
	}
	tell(licenseclient.Ticket{Place: 3, EstimatedWaitSeconds: new(150.0)})
	require.Equal(t, "cloudlicenses: no seat of cad is free, waiting for one for up to 1h0m0s\ncloudlicenses: place 2 in the queue\ncloudlicenses: place 1 in the queue\ncloudlicenses: place 3 in the queue, about 2m\n", out.String())
}
