package shard_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

func TestClusterServesThroughEveryNode(t *testing.T) {
	t.Parallel()
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	for i := range c.Nodes {
		require.Equal(t, *c.Shards[0].Secrets(), *c.Shards[i].Secrets())
		for _, name := range []string{"cluster.id", "admin.token"} {
			first, err := os.ReadFile(filepath.Join(c.Folder(0), name))
			require.NoError(t, err)
			other, err := os.ReadFile(filepath.Join(c.Folder(i), name))
			require.NoError(t, err)
			require.Equal(t, string(first), string(other), name)
		}
	}
	request := platform.CreateTenantRequest{ID: "mercedes", Licenses: []platform.LicenseSpec{{ProductID: "cad", CommitQty: 5, MaxOverage: 15}}}
	tenant, err := platform.CreateTenant(t.Context(), c.Shards[1], request)
	require.NoError(t, err)
	require.Equal(t, core.LicenseID(fmt.Sprintf("lic-operator-mercedes-%d-001", time.Now().UTC().Year())), tenant.LicenseID)
	var refusal *shard.Refusal
	_, err = platform.CreateTenant(t.Context(), c.Shards[2], request)
	require.ErrorAs(t, err, &refusal)
	require.Equal(t, core.AlreadyExists, refusal.Code)

	// 20 seats: the first five are committed, the rest overage, whichever node is asked.
	var last shard.Written
	for n := range byte(21) {
		var r license.LeaseResult
		r, last = c.Checkout(int(n)%3, tenant.APIKey, "cad", n)
		switch {
		case n < 5:
			require.Equal(t, core.LeaseCommit, r.Lease.Type())
		case n < 20:
			require.Equal(t, core.OK, r.Code)
			require.Equal(t, core.LeaseOverage, r.Lease.Type())
		default:
			require.Equal(t, core.OverageMaxExceeded, r.Code)
		}
	}
	group := cluster.GroupID(c.Tenant("mercedes").Group)
	for i := range c.Nodes {
		_, w := c.Checkout(i, tenant.APIKey, "cad", 0)
		require.Equal(t, i == c.Leader(group), w.LeaderURL == "", "node n%d", i)
		page, f, err := shard.Read(t.Context(), c.Shards[i], "mercedes", license.QueryLicenses, &license.ListLicenses{Limit: 10}, shard.ReadOptions{MinIndex: last.Applied})
		require.NoError(t, err)
		require.Len(t, page.Items, 1)
		require.Equal(t, int64(5), page.Items[0].CommitInUse)
		require.Equal(t, int64(15), page.Items[0].OverageInUse)
		require.GreaterOrEqual(t, f.StalenessMillis, int64(0))
	}
	worked := make(chan int, 1)
	leading, stop := context.WithCancel(t.Context())
	defer stop()
	for i := range c.Shards {
		require.NoError(t, c.Shards[i].FinishUpgrade(t.Context()), "there is nothing to do")
		require.Equal(t, []uint32{1, 2}, c.Shards[i].GroupsWithin(c.Shards[i].Region()))
		go c.Shards[i].WhileLeading(leading, time.Millisecond, "failed", func(ctx context.Context) error {
			select {
			case worked <- i:
			case <-ctx.Done():
			}
			return nil
		})
		go c.Shards[i].ReviewLogs(leading, func(core.TenantID, int64, string) (string, error) { return "signed", nil })
	}
	for range 3 {
		require.Equal(t, c.Leader(shard.DirectoryGroup), <-worked)
	}
	require.Eventually(t, func() bool {
		news, _, err := shard.ReadGroup(t.Context(), c.Shards[0], group, license.QueryUnreviewed, &license.ListUnreviewed{Tenants: 1, Records: 1}, shard.ReadOptions{Linearizable: true})
		return err == nil && len(news.Logs) == 0
	}, time.Minute, 10*time.Millisecond, "the leader reviews what is new")
	stop()
	_, _, err = shard.Do(t.Context(), c.Shards[0], "nobody", license.OpRules, &license.SetRules{By: license.By{Platform: true}})
	require.ErrorIs(t, err, shard.ErrTenantNotFound)
	for group := range cluster.GroupID(3) {
		c.SameState(group)
	}
}

// TestLeaderTellsWhatFails checks that leaders log work that fails, but not what their own end
// interrupts; and that they send the heads of audit logs once an hour, not at every review.
func TestLeaderTellsWhatFails(t *testing.T) {
	t.Parallel()
	alone := shardtest.NewScript(t).Join()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	calls := 0
	alone.Shard.WhileLeading(ctx, time.Millisecond, "the work failed", func(ctx context.Context) error {
		if calls++; calls == 1 {
			return errors.New("no luck")
		}
		stop()
		return ctx.Err()
	})
	require.Equal(t, []string{`WARN msg="the work failed" error="no luck"`}, alone.Logged())

	c := shardtest.New(t)
	c.Replicas = 1 // so that the reviewer's node stays the group's leader
	c.Start(0, 1, 2)
	_, err := platform.CreateTenant(t.Context(), c.Shards[0], platform.CreateTenantRequest{ID: "mercedes"})
	require.NoError(t, err)
	put := &license.PutEndpoint{By: license.By{Platform: true}, ID: "wh-1", URL: "https://mercedes.example", Secret: "s", Kinds: []core.EventKind{core.EventAuditHead}}
	group := cluster.GroupID(c.Tenant("mercedes").Group)
	ctx, stop = context.WithCancel(t.Context())
	defer stop()
	signed, ended := make(chan core.TenantID, 100), make(chan struct{})
	_, _, err = shard.Do(ctx, c.Shards[0], "mercedes", license.OpPutEndpoint, put)
	require.NoError(t, err)
	var log bytes.Buffer
	leader := c.Leader(group)
	reviewer := shard.New(shard.Config{
		Node: c.Nodes[leader], Logger: slog.New(slog.NewTextHandler(&log, nil)), Domain: "example.test",
		Now: func() time.Time { return time.Now().Add(24 * time.Hour) }, // heads are due the day after
	})
	require.NoError(t, reviewer.Boot(t.Context(), c.Boot(leader)))
	go func() {
		defer close(ended)
		reviewer.ReviewLogs(ctx, func(account core.TenantID, _ int64, _ string) (string, error) {
			signed <- account
			return "", errors.New("no key")
		})
	}()
	require.Equal(t, core.TenantID("mercedes"), <-signed)
	for _, put.ID = range []core.EndpointID{"wh-2", "wh-3"} { // and reviews of that
		_, _, err = shard.Do(ctx, c.Shards[0], "mercedes", license.OpPutEndpoint, put)
		require.NoError(t, err)
		require.Eventually(t, func() bool {
			news, _, err := shard.ReadGroup(ctx, c.Shards[0], group, license.QueryUnreviewed, &license.ListUnreviewed{Tenants: 1, Records: 1}, shard.ReadOptions{Linearizable: true})
			return err == nil && len(news.Logs) == 0
		}, time.Minute, 10*time.Millisecond)
	}
	stop()
	<-ended
	require.Empty(t, signed)
	require.Regexp(t, `the audit logs of a group can't be reviewed.* group=\d+ error="?no key`, log.String())
}

// TestClusterSurvivesItsLeader checks that commands keep working through the remaining
// nodes, that each is granted once, and that the restarted node catches up.
func TestClusterSurvivesItsLeader(t *testing.T) {
	c := shardtest.New(t)
	c.Start(0, 1, 2)
	tenant, err := platform.CreateTenant(t.Context(), c.Shards[0], platform.CreateTenantRequest{ID: "mercedes", Licenses: []platform.LicenseSpec{{ProductID: "cad", CommitQty: 200}}})
	require.NoError(t, err)
	group := cluster.GroupID(c.Tenant("mercedes").Group)
	gone := c.Leader(group)
	askers := []int{(gone + 1) % 3, (gone + 2) % 3}
	leases := map[core.LeaseID]bool{}
	stopped := make(chan struct{})
	for n := range byte(100) {
		if n == 20 {
			go func() { c.Stop(gone); close(stopped) }()
		}
		r, _ := c.Checkout(askers[n%2], tenant.APIKey, "cad", n)
		require.Equal(t, core.OK, r.Code)
		require.False(t, leases[r.Lease.ID], "lease %s granted twice", r.Lease.ID)
		leases[r.Lease.ID] = true
	}
	<-stopped
	require.NotEqual(t, gone, c.Leader(group))
	c.Start(gone)
	r, w := c.Checkout(gone, tenant.APIKey, "cad", 100)
	require.Equal(t, core.OK, r.Code)
	page, _, err := shard.Read(t.Context(), c.Shards[gone], "mercedes", license.QueryLicenses, &license.ListLicenses{Limit: 10}, shard.ReadOptions{MinIndex: w.Applied})
	require.NoError(t, err)
	require.Equal(t, int64(101), page.Items[0].CommitInUse)
	for group := range cluster.GroupID(3) {
		c.SameState(group)
	}
}

// TestBootRefusals checks that a node with another KEK, or with another cluster's data
// directory, gets an error and writes nothing.
func TestBootRefusals(t *testing.T) {
	t.Parallel()
	s := shardtest.NewScript(t).Join().Shard
	other, err := secrets.NewKeys(bytes.Repeat([]byte{1}, secrets.KEKBytes))
	require.NoError(t, err)
	cfg := shard.BootConfig{Keys: other, DataDir: t.TempDir()}
	require.ErrorIs(t, s.Boot(t.Context(), cfg), secrets.ErrKEK)
	cfg.Keys = s.Keys()
	require.NoError(t, os.WriteFile(filepath.Join(cfg.DataDir, "cluster.id"), []byte("another\n"), 0o600))
	require.ErrorIs(t, s.Boot(t.Context(), cfg), shard.ErrOtherCluster)
	require.NoFileExists(t, filepath.Join(cfg.DataDir, "admin.token"))
}
