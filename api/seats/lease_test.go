package seats

import (
	"crypto/sha256"
	"encoding/base64"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/api/body"
	"github.com/cloudlicenses/cloudlicenses/api/edge"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/apitest/edgetest"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// operationOf decodes one operation of a batch.
func operationOf(t *testing.T, text string) *body.Operation {
	var d body.Decoder
	ops := d.DecodeBatch([]byte(`{"operations":[`+text+`]}`), nil)
	require.Empty(t, d.Problem)
	require.Empty(t, ops[0].Invalid)
	return &ops[0]
}

func TestCommandsOfABatch(t *testing.T) {
	node, ticket := apitest.NewProbe(t), [16]byte{15: 1}
	c := callOf(edgetest.NewCall(node.Server))
	c.Caller, c.batch = license.Caller{Fingerprint: "fp"}, &batch{}
	const plain = `{"op":"checkout","product_id":"cad","user":"u"`
	for _, text := range []string{
		plain + `,"vendor_id":"v","count":2,"version":"8.1","ttl_seconds":90,"metadata":{"a":1},"project":"x","fallbacks":["cam"],"borrow_seconds":120,"idempotency_key":"k"}`,
		plain + `}`, plain + `,"wait_seconds":1}`, plain + `,"ticket_id":"` + body.TicketID(ticket) + `"}`,
		`{"op":"heartbeat","lease_id":"lease-4","idle":true,"borrow_seconds":60}`, `{"op":"return","lease_id":"lease-5","crashed":true}`,
	} {
		c.batch.ops = append(c.batch.ops, *operationOf(t, text))
	}
	c.fillBatch(nil)
	b := c.batch
	require.Equal(t, license.Checkout{
		Caller: c.Caller, Intent: edge.IntentOf([]byte("k")), IntentByClient: true, BodyHash: b.ops[0].Hash(), Request: c.ID.Raw,
		VendorID: "v", ProductID: "cad", User: "u", Count: 2, AppVersion: "8.1", TTLMillis: 90_000, AllowOverage: true, Metadata: []byte(`{"a":1}`),
		Options: &license.CheckoutOptions{Project: "x", Fallbacks: []string{"cam"}, BorrowMillis: 120_000},
	}, b.checkouts[0])
	require.Equal(t, []any{false, uint64(0)}, []any{b.checkouts[1].IntentByClient, b.checkouts[1].BodyHash})
	require.Equal(t, []any{true, &license.CheckoutOptions{Waits: true}}, []any{b.checkouts[2].IntentByClient, b.checkouts[2].Options})
	require.Equal(t, []any{ticket, &license.CheckoutOptions{Waits: true, Continues: true}}, []any{b.checkouts[3].Intent, b.checkouts[3].Options})
	require.NotEqual(t, b.checkouts[1].Intent, b.checkouts[2].Intent)
	require.NotEqual(t, b.checkouts[1].Request, b.checkouts[2].Request)
	require.Equal(t, []license.Heartbeat{{Caller: c.Caller, LeaseID: 4, Idle: true, BorrowMillis: 60_000}}, b.heartbeats)
	require.Equal(t, []license.Return{{Caller: c.Caller, LeaseID: 5, Crashed: true}}, b.returns)
	clear(b.ops[0].Metadata)
	require.Equal(t, `{"a":1}`, string(b.checkouts[0].Metadata), "a command may outlive its request")
	require.Equal(t, []int{6, 6}, []int{len(b.commands), len(b.results)})
}

// A request may be repeated at a node of another release, so these must not change.
func TestIntentsOfIdempotencyKeys(t *testing.T) {
	for want, sent := range map[string][2]string{"own": {"own", "all"}, "batch\x00all\x00\x00\x00\x01\x02": {"", "all"}} {
		sum := sha256.Sum256([]byte(want))
		intent, byClient := batchIntent([]byte(sent[0]), []byte(sent[1]), 258, time.Now())
		require.Equal(t, sum[:16], intent[:])
		require.True(t, byClient)
	}
	for key, want := range map[string]bool{"": false, "a": true, strings.Repeat("a", 255): true, strings.Repeat("a", 256): false, "a\tb": false} {
		require.Equal(t, want, edge.ValidIdempotencyKey([]byte(key)), key)
	}
}

func TestClaimsOfLeaseTokens(t *testing.T) {
	c := callOf(edgetest.NewCall(apitest.Live.Server))
	c.Tenant = "acme"
	l := &license.Lease{ID: 4, LicenseID: "lic-1", VendorID: "vector", Version: "8.1", ProductID: "cad", User: "ann", Fingerprint: "fp", Count: 3, OverageCount: 1, TTLMillis: 60_000, IssuedMillis: 5000, ExpiresMillis: 100_999}
	for _, since := range []string{`"iat":40`, `"iat":5,"brw":true`} {
		claims, err := base64.RawURLEncoding.DecodeString(strings.Split(string(c.appendToken(nil, &license.LeaseResult{Lease: *l}, &body.Operation{}, nil)), ".")[1])
		require.NoError(t, err)
		require.JSONEq(t, `{"jti":"lease-4","sub":"ann","iss":"`+apitest.Live.Server.TenantURL("acme")+`",`+since+`,"exp":100,"lic":"lic-1","vnd":"vector","ver":"8.1","prd":"cad","typ":"overage","cnt":3,"fpr":"fp"}`, string(claims))
		require.Equal(t, l.Borrowed(), hasToken(&body.Operation{}, l))
		l.Extra = &license.LeaseExtra{Borrowed: true}
	}
	l.Extra.Versions = ">=9" // since it was borrowed
	claims, err := base64.RawURLEncoding.DecodeString(strings.Split(string(c.appendToken(nil, &license.LeaseResult{Lease: *l}, &body.Operation{}, nil)), ".")[1])
	require.NoError(t, err)
	require.Contains(t, string(claims), `"bounds":[[9,0,0,0,0]]`)
	require.NotContains(t, string(claims), `"ver"`)
	l.End = core.EndExpired
	require.False(t, hasToken(&body.Operation{Token: true}, l))
}

// TestOnlyClientsRepeatCheckouts: that a node has tried again by itself makes no reply a repetition.
func TestOnlyClientsRepeatCheckouts(t *testing.T) {
	s := edgetest.NewHandlerScript(t)
	shardtest.Command(s.Script, license.OpCheckout, func(core.TenantID, *license.Checkout) license.LeaseResult {
		return license.LeaseResult{Replayed: true}
	})
	c := callOf(s.OfTenant("", "", `{"product_id":"cad","user":"u"}`))
	c.serveCheckout()
	require.Equal(t, 201, c.HTTP.Response.StatusCode())
	require.Empty(t, c.HTTP.Response.Header.Peek(wire.HeaderReplayed))

	c.batch = &batch{ops: []body.Operation{c.Op}, results: []license.LeaseResult{c.lease}}
	c.appendOutcomes()
	require.Contains(t, string(c.Out), `"status":201`)
	require.NotContains(t, string(c.Out), "replayed")
}

// TestReleasedBatchHoldsNothing of its request, but keeps its buffers.
func TestReleasedBatchHoldsNothing(t *testing.T) {
	b := &batch{
		keyed: true, ops: []body.Operation{{Count: 1}}, checkouts: []license.Checkout{{User: "u"}}, heartbeats: []license.Heartbeat{{LeaseID: 1}},
		returns: []license.Return{{LeaseID: 1}}, results: []license.LeaseResult{{Replayed: true}}, commands: make([]shard.Command, 1),
	}
	b.release()
	require.False(t, b.keyed)
	require.Zero(t, len(b.ops)+len(b.checkouts)+len(b.heartbeats)+len(b.returns)+len(b.results)+len(b.commands))
	for _, kept := range []any{b.ops[:1][0], b.checkouts[:1][0], b.heartbeats[:1][0], b.returns[:1][0], b.results[:1][0], b.commands[:1][0]} {
		require.Zero(t, kept)
	}
}

// A grant's token names the Idempotency-Key only if that is what has got the lease.
func TestTokensNameTheKeyOfTheirCheckout(t *testing.T) {
	c := callOf(edgetest.NewCall(apitest.Live.Server))
	key, nonce := []byte("job-1"), []byte("n")
	for name, s := range map[string]struct {
		op    body.Operation
		named bool
	}{
		"checkout":         {body.Operation{Kind: body.Checkout, Nonce: nonce}, true},
		"its ticket":       {body.Operation{Kind: body.Checkout, Nonce: nonce, Seats: &body.SeatOptions{Ticket: edge.IntentOf(key)}}, true},
		"another's ticket": {body.Operation{Kind: body.Checkout, Nonce: nonce, Seats: &body.SeatOptions{Ticket: [16]byte{1}}}, false},
		"heartbeat":        {body.Operation{Kind: body.Heartbeat, Nonce: nonce}, false},
		"not verified":     {body.Operation{Kind: body.Checkout, Token: true}, false},
	} {
		claims, err := base64.RawURLEncoding.DecodeString(strings.Split(string(c.appendToken(nil, &license.LeaseResult{}, &s.op, key)), ".")[1])
		require.NoError(t, err)
		require.Equal(t, s.named, strings.Contains(string(claims), `"idk":"job-1"`), name)
	}
}

func TestVerifiedTokensListOneVendorsLeases(t *testing.T) {
	c := callOf(edgetest.NewCall(apitest.Live.Server))
	job := &license.LeaseResult{
		Lease: license.Lease{ID: 1, VendorID: "vector"}, With: []license.Lease{{ID: 2, VendorID: "other"}, {ID: 3, VendorID: "vector"}},
	}
	for _, nonce := range [][]byte{[]byte("n"), nil} {
		claims, err := base64.RawURLEncoding.DecodeString(strings.Split(string(c.appendToken(nil, job, &body.Operation{Kind: body.Heartbeat, Nonce: nonce}, nil)), ".")[1])
		require.NoError(t, err)
		require.Equal(t, nonce == nil, strings.Contains(string(claims), `"jti":"lease-2"`))
		require.Contains(t, string(claims), `"jti":"lease-3"`)
	}
}

// A return names its machine only where the key has no such lease.
func TestReturnOfAnotherKeysBorrowedLease(t *testing.T) {
	s := edgetest.NewHandlerScript(t)
	machine := "sha256:" + strings.Repeat("a", 64)
	var named []string
	shardtest.Command(s.Script, license.OpReturn, func(_ core.TenantID, r *license.Return) (result license.LeaseResult) {
		if named = append(named, r.Machine); r.LeaseID == 2 && r.Machine == "" {
			result.Code = core.LeaseNotFound
		}
		return result
	})
	for _, id := range []string{"lease-1", "lease-2"} {
		c := callOf(s.OfTenant("", "", `{"lease_id":"`+id+`"}`))
		c.HTTP.Request.Header.Set(wire.HeaderMachine, machine)
		c.serveReturn()
		require.Equal(t, 200, c.HTTP.Response.StatusCode())
	}
	require.Equal(t, []string{"", "", machine}, named)
}
