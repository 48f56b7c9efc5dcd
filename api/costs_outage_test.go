package api_test

import (
	"crypto/sha256"
	"log/slog"
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// A node without a quorum still shows people their costs, and says how old they are.
func TestCostsWithoutAQuorum(t *testing.T) {
	t.Parallel()
	const left = 1
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	_, err := platform.Provision(t.Context(), c.Shards[left], platform.ProvisionRequest{
		Tenant: platform.CreateTenantRequest{ID: "mercedes"}, VendorID: "vector-de", VendorName: "Vector", LicensePrefix: "vector",
	})
	require.NoError(t, err)
	g, contact := shardtest.Wish("mercedes", "cad")
	_, _, err = platform.GenerateLicense(t.Context(), c.Shards[left], g, contact)
	require.NoError(t, err)
	user := license.PutUser{By: license.By{Platform: true}, ID: "user-1", Email: "b@mercedes.com", Name: "B", Role: core.RoleBilling, PasswordHash: []byte("hash")}
	_, _, err = shard.Do(t.Context(), c.Shards[0], "mercedes", license.OpPutUser, &user)
	require.NoError(t, err)
	token := secrets.NewSessionToken("mercedes")
	_, entered, err := shard.Do(t.Context(), c.Shards[0], "mercedes", license.OpLogin, &license.Login{
		Email: user.Email, PasswordOK: true, PasswordSum: sha256.Sum256(user.PasswordHash), Session: secrets.HashToken(token),
	})
	require.NoError(t, err)
	edge := shardtest.Serve(t, api.New(api.Config{Shard: c.Shards[left], NodeID: "n0", Domain: "example.test", Scheme: "http", Logger: slog.New(slog.DiscardHandler)}))
	ask := func(min string) (status int, stale int64) {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+edge+"/api/v1/costs", nil)
		require.NoError(t, err)
		request.Host = "mercedes.example.test"
		request.Header.Set("Authorization", "Bearer "+token)
		request.Header.Set("X-Min-Index", min)
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		stale, _ = strconv.ParseInt(response.Header.Get("X-Staleness-Ms"), 10, 64)
		return response.StatusCode, stale
	}
	status, _ := ask(entered.Applied)
	require.Equal(t, http.StatusOK, status)
	c.LoseQuorum(left)
	require.Eventually(t, func() bool {
		status, stale := ask("")
		require.Equal(t, http.StatusOK, status)
		return stale > 1000
	}, time.Minute, 50*time.Millisecond)
}
