package api

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
)

// site signs files as released agents do, without the code that they share with the server.
type site struct {
	key         ed25519.PrivateKey
	fingerprint apitest.Header
}

func newSite(t *testing.T) site {
	public, key, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	return site{key, apitest.Header{wire.HeaderFingerprint, fmt.Sprintf("agent:%x", sha256.Sum256(public))}}
}

func (s site) sign(kind string, freeAt time.Time, token string) string {
	content := fmt.Sprintf(`{"product_id":"davinci","free_at":%q,"usage":{"checkouts":7},"allotments":[%q]}`, freeAt.Format(time.RFC3339), token)
	signature := ed25519.Sign(s.key, []byte("cloudlicenses agent "+kind+"\n"+content))
	return fmt.Sprintf(`{"kind": %q, "content": %s, "public_key": %q, "signature": %q}`, kind, strings.ReplaceAll(content, ",", ",\n  "),
		base64.StdEncoding.EncodeToString(s.key[ed25519.SeedSize:]), base64.StdEncoding.EncodeToString(signature))
}

// TestSettlementCountsWithAnyKey: nothing but the site's own word, for this lease and from its time on, returns
// another key's allotment.
func TestSettlementCountsWithAnyKey(t *testing.T) {
	ship, stranger := newSite(t), newSite(t)
	lender := func() (*apitest.Pool, string) {
		_, p, license := apitest.Licensed(t, "/entitlement/seat_terms", `{"max_borrow_days":7}`, "/contract/end_date", `"2099-12-31"`)
		return p, license
	}
	take := func(p *apitest.Pool, more string) string {
		return p.Post(apitest.PathCheckout, `{"product_id":"davinci","user":"ship",`+more+`}`, ship.fingerprint).Wants(t, 201, "").Text("token")
	}
	const borrow = `"borrow_seconds":3600`
	p, license := lender()
	otherTenant, _ := lender()
	first, second, plain, elsewhere := take(p, borrow), take(p, borrow), take(p, `"token":true`), take(otherTenant, borrow)
	p.Key, _ = p.NewKey(core.ScopeCheckout|core.ScopeReturn, time.Time{})
	giveBack := func(lease, file string, as site) *apitest.Reply {
		return p.Post(apitest.PathReturn, `{"lease_id":"`+lease+`","settlement":`+file+`}`, as.fingerprint)
	}
	past := time.Now().Add(-time.Minute)
	good := ship.sign("settlement", past, first)

	for _, c := range [][2]string{
		{`"text"`, "must be an object"},
		{`{}`, "not a request or a settlement"},
		{strings.Replace(good, `"checkouts":7`, `"checkouts":1`, 1), "the file was changed"},
		{ship.sign("request", past, first), "that 'agent settle' has written"},
		{stranger.sign("settlement", past, first), "signed by another agent"},
		{ship.sign("settlement", past, second), "does not settle this lease"},
		{ship.sign("settlement", past, elsewhere), "does not settle this lease"},
		{ship.sign("settlement", past, "none"), "does not settle this lease"},
		{ship.sign("settlement", time.Now().Add(time.Hour), first), "may use the seats until then"},
	} {
		refusal := giveBack("lease-1", c[0], ship).Wants(t, 422, "invalid_field")
		require.Equal(t, `"/settlement"`, refusal.Member(t, "errors", 0, "pointer"))
		require.Contains(t, refusal.Member(t, "errors", 0, "detail"), c[1])
	}
	giveBack("lease-1", "null", ship).Wants(t, 404, "lease_not_found")
	giveBack("lease-1", stranger.sign("settlement", past, first), stranger).Wants(t, 404, "lease_not_found")
	giveBack("lease-3", ship.sign("settlement", past, plain), ship).Wants(t, 404, "lease_not_found")
	p.Post("/api/v1/licenses/batch", `{"operations":[{"op":"return","lease_id":"lease-1","settlement":`+good+`}]}`, ship.fingerprint).Wants(t, 400, "malformed_request")
	inUse := func() string {
		return p.Do("GET", "/api/v1/licenses/"+license+"?consistency=linearizable", "").Wants(t, 200, "").Member(t, "in_use")
	}
	require.Equal(t, "3", inUse())

	receipt := giveBack("lease-1", good, ship).Wants(t, 200, "")
	require.Equal(t, receipt.Body, giveBack("lease-1", good, ship).Wants(t, 200, "").Body)
	require.Equal(t, "2", inUse())
}
