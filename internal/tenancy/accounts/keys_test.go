package accounts_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

var byPlatform = license.By{Platform: true}

// attempt is one checkout made during a storm.
type attempt struct {
	code   core.Code
	begun  time.Time
	after  bool // began after the change was acknowledged
	before bool // ended before the change was requested
}

// storm makes every node check out and return seats with a key while change runs. Each
// attempt records whether it began after the acknowledgment.
func storm(c *shardtest.Trio, tenant platform.CreatedTenant, key string, change func(ctx context.Context)) (attempts []attempt) {
	ctx, cancel := context.WithTimeout(c.T.Context(), 3*time.Minute)
	defer cancel()
	var asked, acknowledged atomic.Bool
	var granted, refusedAfter atomic.Int64
	var serial atomic.Uint64
	var mu sync.Mutex
	var askers sync.WaitGroup
	const perNode, enough = 4, 60
	for i := range perNode * len(c.Nodes) {
		askers.Go(func() {
			door := c.Shards[i%len(c.Shards)]
			caller := license.Caller{KeyHash: secrets.HashAPIKey(door.Secrets().KeyHMAC, key), Hostname: "ws-1", Address: "10.0.0.1"}
			for ctx.Err() == nil && refusedAfter.Load() < enough {
				a := attempt{after: acknowledged.Load(), begun: time.Now()}
				n := serial.Add(1)
				r, _, err := shard.Do(ctx, door, tenant.TenantID, license.OpCheckout, &license.Checkout{
					Caller: caller, Intent: [16]byte{2, byte(n), byte(n >> 8), byte(n >> 16), byte(n >> 24)},
					ProductID: "cad", User: "alice", Count: 1, TTLMillis: 300_000,
				})
				if err != nil && !shard.IsRefusal(err) {
					continue // no leader for a moment: no answer
				}
				a.code, a.before = r.Code, !asked.Load()
				mu.Lock()
				attempts = append(attempts, a)
				mu.Unlock()
				switch {
				case r.Code == core.OK && a.after:
					cancel() // the change is not in force, so the test has failed
				case r.Code == core.OK:
					granted.Add(1)
					_, _, _ = shard.Do(ctx, door, tenant.TenantID, license.OpReturn, &license.Return{Caller: caller, LeaseID: r.Lease.ID})
				case a.after:
					refusedAfter.Add(1)
				}
			}
		})
	}
	require.Eventually(c.T, func() bool { return granted.Load() >= enough }, time.Minute, time.Millisecond)
	asked.Store(true)
	change(ctx)
	acknowledged.Store(true)
	// If the change never takes effect, no attempt would ever be refused.
	watch := time.AfterFunc(time.Minute, cancel)
	defer watch.Stop()
	askers.Wait()
	return attempts
}

// TestRevocationHoldsEverywhere checks that once any node has acknowledged a revocation,
// a restriction or a rotation without overlap, no checkout that begins afterwards
// succeeds with the old key, at any node, even if the leader has been lost since.
func TestRevocationHoldsEverywhere(t *testing.T) {
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	tenant, err := platform.CreateTenant(t.Context(), c.Shards[0], platform.CreateTenantRequest{ID: "mercedes", Licenses: []platform.LicenseSpec{{ProductID: "cad", CommitQty: 100}}})
	require.NoError(t, err)
	revoke := func(ctx context.Context, node int, id core.KeyID) {
		_, _, err := shard.Do(ctx, c.Shards[node], tenant.TenantID, license.OpRevokeKey, &license.RevokeKey{By: byPlatform, ID: id})
		require.NoError(t, err)
	}
	for i, change := range []struct {
		name string
		code core.Code
		make func(ctx context.Context, node int, id core.KeyID)
	}{
		{"revoked", core.KeyRevoked, revoke},
		{"restricted", core.HostnameNotAllowed, func(ctx context.Context, node int, id core.KeyID) {
			_, _, err := shard.Do(ctx, c.Shards[node], tenant.TenantID, license.OpRestrictKey, &license.RestrictKey{
				By: byPlatform, ID: id, Set: license.RestrictHostnames, Restrictions: license.Restrictions{Hostnames: []string{"ws-2"}},
			})
			require.NoError(t, err)
		}},
		{"rotated", core.KeyExpired, func(ctx context.Context, node int, id core.KeyID) {
			result, _, err := accounts.RotateKey(ctx, c.Shards[node], tenant.TenantID, byPlatform, id, secrets.NewAPIKey(tenant.TenantID), 0)
			require.NoError(t, err)
			require.Equal(t, core.OK, result.Code)
		}},
		{"revoked and the leader gone", core.KeyRevoked, func(ctx context.Context, node int, id core.KeyID) {
			leader := c.Leader(cluster.GroupID(c.Tenant(tenant.TenantID).Group))
			revoke(ctx, leader, id)
			c.Stop(leader)
		}},
	} {
		text := secrets.NewAPIKey(tenant.TenantID)
		made, _, err := accounts.GenerateKey(t.Context(), c.Shards[i%3], tenant.TenantID, byPlatform, text, license.Key{
			AppName: "app", Scopes: core.ScopeCheckout | core.ScopeReturn,
		})
		require.NoError(t, err)
		require.Equal(t, core.OK, made.Code, made.Detail)
		granted, refused := 0, 0
		for _, a := range storm(c, tenant, text, func(ctx context.Context) { change.make(ctx, (i+1)%3, made.Key.Key.ID) }) {
			switch {
			case a.code == core.OK && a.after:
				t.Fatalf("%s: a checkout that began %s after it was acknowledged was granted", change.name, a.begun)
			case a.code == core.OK:
				granted++
			default:
				require.Equal(t, change.code, a.code, change.name)
				require.False(t, a.before, "%s: refused before it was asked for", change.name)
				refused++
			}
		}
		require.GreaterOrEqual(t, granted, 60, change.name)
		require.GreaterOrEqual(t, refused, 60, change.name)
	}
}

// TestKeysAreMadeOnce checks that a repeated command does not create a second key, nor a
// repeated rotation a second secret.
func TestKeysAreMadeOnce(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	tenant, err := platform.CreateTenant(t.Context(), c.Shards[0], platform.CreateTenantRequest{ID: "mercedes"})
	require.NoError(t, err)
	id := accounts.RepeatableKeyID(tenant.TenantID, "user-1", []byte("k"))
	require.NotEqual(t, id, accounts.RepeatableKeyID(tenant.TenantID, "user-2", []byte("k")))
	require.NotEqual(t, id, accounts.RepeatableKeyID("bmw", "user-1", []byte("k")))
	require.NotEqual(t, id, accounts.RepeatableKeyID(tenant.TenantID, "user-1", []byte("l")))
	require.EqualValues(t, "key-8c8f7896-3d6e-8440-af8d-fe3a7a5ce584", id, "a UUID of version 8, the same on nodes of every release")
	text, next := secrets.NewAPIKey(tenant.TenantID), secrets.NewAPIKey(tenant.TenantID)
	key := license.Key{ID: id, AppName: "app", Scopes: core.ScopeCheckout}
	var first *license.KeyResult
	for i := range 6 {
		made, _, err := accounts.GenerateKey(t.Context(), c.Shards[i%3], tenant.TenantID, byPlatform, text, key)
		require.NoError(t, err)
		if i == 0 {
			first = made
			require.WithinDuration(t, time.Now(), time.UnixMilli(made.Key.Key.CreatedMillis), time.Minute)
		}
		require.Equal(t, first, made)
	}
	_, _, err = accounts.GenerateKey(t.Context(), c.Shards[1], tenant.TenantID, byPlatform, next, key)
	require.True(t, shard.RefusedWith(err, core.AlreadyExists))
	for i := range 6 {
		rotated, _, err := accounts.RotateKey(t.Context(), c.Shards[i%3], tenant.TenantID, byPlatform, id, next, time.Hour)
		require.NoError(t, err)
		require.Len(t, rotated.Key.Key.Earlier, 1)
	}
	page, _, err := shard.Read(t.Context(), c.Shards[2], tenant.TenantID, license.QueryKeys, &license.ListKeys{}, shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)
	require.Len(t, page.Items, 2, fmt.Sprint(page.Items))
	apps := []string{page.Items[0].Key.AppName, page.Items[1].Key.AppName}
	require.ElementsMatch(t, []string{"operator", "app"}, apps)

	placed, _, err := shard.ReadDirectory(t.Context(), c.Shards[2], directory.QueryTenant, &directory.GetTenant{ID: tenant.TenantID}, shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)
	has := func(key string) bool {
		has, err := accounts.HasKey(t.Context(), c.Shards[2], &placed.Tenant, key)
		require.NoError(t, err)
		return has
	}
	require.True(t, has(next))
	require.False(t, has(secrets.NewAPIKey(tenant.TenantID)))
	require.False(t, has(secrets.NewAPIKey("bmw")))
	_, _, err = shard.Do(t.Context(), c.Shards[0], tenant.TenantID, license.OpRevokeKey, &license.RevokeKey{By: byPlatform, ID: id})
	require.NoError(t, err)
	require.False(t, has(next))
	require.True(t, has(tenant.APIKey))
}

// TestRatesAreExactForTheCluster checks that exactly the permitted number of checkouts
// per minute is granted, however many nodes are asked at once, even if the leader dies in
// between.
func TestRatesAreExactForTheCluster(t *testing.T) {
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	tenant, err := platform.CreateTenant(t.Context(), c.Shards[0], platform.CreateTenantRequest{ID: "mercedes", Licenses: []platform.LicenseSpec{{ProductID: "cad", CommitQty: 1000}}})
	require.NoError(t, err)
	text := secrets.NewAPIKey(tenant.TenantID)
	_, _, err = accounts.GenerateKey(t.Context(), c.Shards[0], tenant.TenantID, byPlatform, text, license.Key{
		Scopes: core.ScopeCheckout, Restrictions: license.Restrictions{CheckoutsPerMinute: 100},
	})
	require.NoError(t, err)
	tenant.APIKey = text
	gone := c.Leader(cluster.GroupID(c.Tenant(tenant.TenantID).Group))
	began := time.Now()
	granted := 0
	ask := func(round byte, nodes ...int) {
		var mu sync.Mutex
		var askers sync.WaitGroup
		for n := range byte(60) {
			askers.Go(func() {
				door := c.Shards[nodes[int(n)%len(nodes)]]
				_, _, err := shard.Do(t.Context(), door, tenant.TenantID, license.OpCheckout, &license.Checkout{
					Caller: license.Caller{KeyHash: secrets.HashAPIKey(door.Secrets().KeyHMAC, text)},
					Intent: [16]byte{3, round, n}, ProductID: "cad", User: "u", Count: 1, TTLMillis: 300_000,
				})
				mu.Lock()
				defer mu.Unlock()
				if err == nil {
					granted++
				} else if !shard.RefusedWith(err, core.RateLimited) {
					t.Error(err)
				}
			})
		}
		askers.Wait()
	}
	ask(0, 0, 1, 2)
	require.Equal(t, 60, granted)
	c.Stop(gone)
	ask(1, (gone+1)%3, (gone+2)%3)
	ask(2, (gone+1)%3, (gone+2)%3)
	if time.Since(began) < time.Minute { // otherwise the rate window has moved on
		require.Equal(t, 100, granted)
	}
}

// TestUseOfAVendorsKey checks that writes ask the leader and record the key's use, once a minute.
func TestUseOfAVendorsKey(t *testing.T) {
	s, caller := shardtest.NewScript(t), license.Caller{KeyHash: [32]byte{1}, Address: "192.0.2.1"}
	shardtest.Command(s, license.OpTouchKey, func(core.TenantID, *license.TouchKey) license.Ack {
		return license.Ack{Code: core.KeyRevoked}
	})
	for _, c := range []struct {
		writes  bool
		unused  time.Duration
		touches int
	}{{false, time.Hour, 0}, {true, time.Minute - time.Millisecond, 0}, {true, time.Minute, 1}} {
		shardtest.Query(s, license.QueryKey, func(_ core.TenantID, q *license.FindKey) license.KeyFacts {
			require.Equal(t, &license.FindKey{Caller: caller, NowMillis: s.Now.UnixMilli()}, q)
			require.Equal(t, c.writes, s.AtLeader)
			return license.KeyFacts{Key: license.KeyState{LastUsedMillis: s.Now.Add(-c.unused).UnixMilli()}}
		})
		require.ElementsMatch(t, slices.Repeat([]any{shardtest.To("@vector", &license.TouchKey{Hash: caller.KeyHash, Address: caller.Address})}, c.touches),
			s.EachFailure(func() error {
				_, err := accounts.VendorKey(t.Context(), s.Shard, "vector", &caller, c.writes)
				return err
			}))
	}
}

func TestOnlyHashesOfKeysAreStored(t *testing.T) {
	t.Parallel()
	s, ctx := shardtest.NewScript(t).Join(), t.Context()
	now, hash := s.Now.UnixMilli(), func(text string) [32]byte { return secrets.HashAPIKey(s.Shard.Secrets().KeyHMAC, text) }
	shardtest.Command(s, license.OpKey, func(_ core.TenantID, c *license.PutKey) (ok license.KeyResult) {
		require.Regexp(t, "^key-[-0-9a-f]{36}$", c.Key.ID)
		c.Key.ID = ""
		return ok
	})
	shardtest.Command(s, license.OpRotateKey, nil)
	tenant, text := &directory.Tenant{ID: "mercedes", Group: 1}, ""
	sent := s.EachFailure(func() (err error) {
		text, err = accounts.NewKey(ctx, s.Shard, tenant, "CI", core.ScopeReturn, accounts.DefaultRestrictions())
		return err
	})
	require.Equal(t, []any{shardtest.To("mercedes", &license.PutKey{By: byPlatform, Key: license.Key{
		Hash: hash(text), AppName: "CI", Scopes: core.ScopeReturn, CreatedMillis: now, Restrictions: license.Restrictions{CheckoutsPerMinute: 100, RequestsPerHour: 1000},
	}})}, sent)
	_, _, err := accounts.RotateKey(ctx, s.Shard, "mercedes", byPlatform, "key-1", text, time.Second)
	require.NoError(t, err)
	require.Equal(t, []any{shardtest.To("mercedes", &license.RotateKey{By: byPlatform, ID: "key-1", Hash: hash(text), OverlapMillis: 1000})}, s.Commands())
	require.NoError(t, lastError(accounts.GenerateKey(ctx, s.Shard, "mercedes", license.By{Address: "192.0.2.1"}, text, license.Key{CreatedMillis: 5})))
	require.Equal(t, []any{shardtest.To("mercedes", &license.PutKey{By: license.By{Address: "192.0.2.1"}, Key: license.Key{Hash: hash(text), CreatedMillis: 5}})}, s.Commands())
	vendors, err := accounts.NewVendorKey(ctx, s.Shard, &directory.Vendor{ID: "vector", Group: 1}, "CRM")
	require.NoError(t, err)
	require.Equal(t, []any{shardtest.To("@vector", &license.PutKey{By: byPlatform, Key: license.Key{Hash: hash(vendors), AppName: "CRM", CreatedMillis: now}})}, s.Commands())
	has, err := accounts.HasKey(ctx, s.Shard, tenant, vendors)
	require.NoError(t, err, "another account's key is not looked for")
	require.False(t, has)

	for expires, want := range map[int64]bool{0: true, now + 1: true, now: false} {
		shardtest.Query(s, license.QueryKeys, func(_ core.TenantID, q *license.ListKeys) (page license.KeyPage) {
			page.Items, page.Next = shardtest.Page([]license.KeyState{{}, {Key: license.Key{Hash: hash(text), ExpiresMillis: expires}}}, q.Cursor)
			return page
		})
		has, err := accounts.HasKey(ctx, s.Shard, tenant, text)
		require.NoError(t, err)
		require.Equal(t, want, has)
	}
}
