// Command check goes through the life of a lease with the client of oapi-codegen. It is built in a
// copy of this folder, where the package api is generated.
package main

import (
	"context"
	"encoding/json"
	"log"
	"net"
	"net/http"
	"os"
	"regexp"
	"slices"

	"check/api"
)

// Amounts of money do not fit a float32.
var _ float64 = api.Invoice{}.Total

func main() {
	log.SetFlags(log.Lshortfile)
	ctx, client := context.Background(), connect()
	wanted := api.Checkout{ProductId: os.Getenv("DEMO_PRODUCT_ID"), User: "go"}

	granted := must(client.CheckoutWithResponse(ctx, nil, wanted))
	grant := granted.JSON201
	expect(grant != nil && grant.LicenseId == os.Getenv("DEMO_LICENSE_ID") && grant.Type == api.LeaseTypeCommit &&
		grant.Count == 1, granted.Body)

	beat := must(client.HeartbeatWithResponse(ctx, nil, api.Heartbeat{LeaseId: grant.LeaseId}))
	expect(beat.JSON200 != nil && !beat.JSON200.ExpiresAt.Before(grant.ExpiresAt), beat.Body)

	latest := new(api.ReadConsistencyLinearizable)
	licenses := must(client.ListLicensesWithResponse(ctx, &api.ListLicensesParams{Consistency: latest}))
	expect(licenses.JSON200 != nil && slices.ContainsFunc(licenses.JSON200.Items, func(l api.AnyLicense) bool {
		return l.LicenseId == grant.LicenseId && l.Status == api.LicenseStatusProvisioned && *l.TotalLicenses == 20 && *l.InUse == 1
	}), licenses.Body)

	leases := must(client.ListLeasesWithResponse(ctx, &api.ListLeasesParams{Consistency: latest}))
	page := leases.JSON200
	expect(page != nil && page.NextCursor == nil && len(page.Items) == 1 && page.Items[0].LeaseId == grant.LeaseId &&
		page.Items[0].User == "go", leases.Body)

	returned := must(client.ReturnLeaseWithResponse(ctx, nil, api.LeaseReturn{LeaseId: grant.LeaseId}))
	expect(returned.JSON200 != nil && returned.JSON200.LeaseId == grant.LeaseId, returned.Body)

	wanted.Count, wanted.AllowOverage = new(6), new(false)
	refused := must(client.CheckoutWithResponse(ctx, nil, wanted))
	problem := refused.ApplicationproblemJSON409
	expect(problem != nil && problem.Code == "overage_declined" && !problem.Retryable, refused.Body)

	// As null, these would clear what a program did not mean to change.
	changes := must(json.Marshal([]any{api.LicenseChangeContract{}, api.TenantSettingsChangeAlerts{}}))
	expect(!regexp.MustCompile(`end_date|_hours`).Match(changes), changes)
}

func connect() *api.ClientWithResponses {
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		_, port, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		return new(net.Dialer).DialContext(ctx, network, net.JoinHostPort("127.0.0.1", port))
	}
	return must(api.NewClientWithResponses(os.Getenv("DEMO_TENANT_URL"),
		api.WithHTTPClient(&http.Client{Transport: &http.Transport{DialContext: dial}}),
		api.WithRequestEditorFn(func(_ context.Context, request *http.Request) error {
			request.Header.Set("Authorization", "Bearer "+os.Getenv("DEMO_API_KEY"))
			return nil
		})))
}

func must[T any](value T, err error) T {
	if err != nil {
		fail(err.Error())
	}
	return value
}

func expect(ok bool, body []byte) {
	if !ok {
		fail("unexpected: " + string(body))
	}
}

// fail names the line that called must or expect.
func fail(why string) {
	_ = log.Output(3, why)
	os.Exit(1)
}
