package today

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TestExpiryIsMailed 30, 7 and 1 days ahead, once each, but not when a key is made.
func TestExpiryIsMailed(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Replicas = 1 // so that the node that mails stays the leader
	c.Start(0, 1, 2)
	ctx, s, made := t.Context(), c.Shards[0], time.Now()
	_, err := platform.CreateTenant(ctx, s, platform.CreateTenantRequest{ID: "mercedes"})
	require.NoError(t, err)
	addUser(t, s, "mercedes", "olga", core.RoleOwner, license.SetPreferences{})
	for name, life := range map[string]time.Duration{"short": 2 * day, "yearly": 365 * day} {
		_, _, err = shard.Do(ctx, s, "mercedes", license.OpKey, &license.PutKey{By: license.By{Platform: true}, Key: license.Key{
			ID: core.KeyID("key-" + name), Hash: [32]byte{name[0]}, AppName: name, Scopes: core.ScopeCheckout, CreatedMillis: made.UnixMilli(), ExpiresMillis: made.Add(life).UnixMilli(),
		}})
		require.NoError(t, err)
	}
	tenant, err := s.Tenant(ctx, "mercedes")
	require.NoError(t, err)
	var mailed []int
	var subject string
	for _, days := range []int{0, 6, 7, 334, 335, 336, 357, 358, 359, 364, 365, 380} {
		require.NoError(t, mailExpiring(ctx, c.Shards[c.Leader(cluster.GroupID(tenant.Group))], "mercedes", made.Add(time.Duration(days)*day+time.Minute)))
		count := 0
		for _, o := range shardtest.Outbox(t, s, cluster.GroupID(tenant.Group)) {
			if o.Kind == mails.KindAttention {
				l, err := notify.Compose(o.Kind, o.Payload, "", core.English)
				require.NoError(t, err)
				count, subject = count+1, l.Subject
			}
		}
		if count > len(mailed) {
			mailed = append(mailed, days)
		}
	}
	require.Equal(t, []int{6, 335, 358, 364}, mailed)
	require.Contains(t, subject, "The API key “yearly” expires on ")
}

// TestVendorsKeyIsAnnounced: its CRM stops with it.
func TestVendorsKeyIsAnnounced(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Replicas = 1 // so that the node that mails stays the leader
	c.Start(0, 1, 2)
	ctx, s, now, account := t.Context(), c.Shards[0], time.Now(), platform.DemoVendor.Account()
	_, err := platform.Demo(ctx, s, "", "")
	require.NoError(t, err)
	addUser(t, s, account, "olga", core.RoleOwner, license.SetPreferences{})
	_, _, err = shard.Do(ctx, s, account, license.OpKey, &license.PutKey{By: license.By{Platform: true}, Key: license.Key{
		ID: "key-crm", Hash: [32]byte{1}, AppName: "CRM", Scopes: core.ScopeCheckout, CreatedMillis: now.UnixMilli(), ExpiresMillis: now.Add(10 * day).UnixMilli(),
	}})
	require.NoError(t, err)
	all, _, err := OfVendor(ctx, s, platform.DemoVendor, core.RoleAdmin.May, shard.ReadOptions{Linearizable: true})
	require.NoError(t, err)
	require.True(t, slices.ContainsFunc(all.Items, func(it item) bool { return it.Kind == core.TodayExpires && it.Name == "CRM" }), "%+v", all)

	placed, err := s.Tenant(ctx, account)
	require.NoError(t, err)
	group := cluster.GroupID(placed.Group)
	c.SameState(shard.DirectoryGroup)
	require.NoError(t, mailAllExpiring(ctx, c.Shards[c.Leader(group)], now.Add(4*day)))
	var subjects []string
	for _, o := range shardtest.Outbox(t, s, group) {
		if o.Kind == mails.KindAttention {
			l, err := notify.Compose(o.Kind, o.Payload, platform.DemoVendor, core.English)
			require.NoError(t, err)
			subjects = append(subjects, l.Subject)
		}
	}
	require.Len(t, subjects, 1)
	require.Contains(t, subjects[0], "The API key “CRM” expires on ")
}

func TestDailyRevocationListIsNewsOnceItHasExpired(t *testing.T) {
	next := 100 * day.Milliseconds()
	for now, news := range map[int64]int64{next - 1: 0, next + 1: next} {
		var all license.Expiring
		all.Add(core.ExpiryCRL, "CA", next-(18*time.Hour).Milliseconds(), next, now)
		require.Equal(t, news, all.Items[0].NewsMillis)
	}
}
