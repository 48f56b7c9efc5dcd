package platform

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/testing/shardtest"
)

// largeMove is scriptMove for a tenant of 776 MiB, which needs 1 GiB of free space.
func largeMove(t *testing.T, free uint64) (*shardtest.Script, *directory.Tenant) {
	t.Parallel()
	s := shardtest.NewScript(t)
	s.Free = new(atomic.Uint64)
	s.Free.Store(free)
	tenant, _ := scriptMove(s.Join(), func(uint64) bool { return true })
	shardtest.Query(s, license.QueryStored, func(_ core.TenantID, q *license.GetStored) license.Stored {
		if q.From == nil {
			return license.Stored{Bytes: 400 << 20, Next: []byte("A")}
		}
		return license.Stored{Bytes: 376 << 20}
	})
	s.Commands()
	return s, tenant
}

func TestMoveBeginsWhenTheTenantFits(t *testing.T) {
	s, tenant := largeMove(t, 512<<20)
	moved := make(chan error, 1)
	go func() { moved <- attemptMove(t.Context(), s.Shard, "acme", 1) }()
	require.Eventually(t, func() bool { return len(s.Node.Disk().Waits()) > 0 }, time.Minute, time.Millisecond)
	require.Equal(t, "receiving tenant acme in group 2 waits for 512 MiB more free disk space on n0", s.Node.Disk().Waits()[0].String())
	require.Empty(t, s.Commands(), "nothing is copied, and no attempt is used up")
	s.Free.Add(512 << 20)
	require.NoError(t, <-moved)
	require.EqualValues(t, 2, tenant.Group)
}

func TestMoveThatWaitsCanBeCanceled(t *testing.T) {
	s, tenant := largeMove(t, 512<<20)
	shardtest.DirectoryQuery(s, directory.QueryLife, func(*directory.GetTenant) directory.LifeResult {
		if len(s.Node.Disk().Waits()) > 0 {
			tenant.Move = nil
		}
		return directory.LifeResult{Tenant: *tenant}
	})
	require.NoError(t, attemptMove(t.Context(), s.Shard, "acme", 1))
	require.Empty(t, s.Commands())
}

func TestMoveThatRunsOutOfSpaceDeletesItsCopy(t *testing.T) {
	s, tenant := largeMove(t, 1<<30)
	shardtest.Command(s, license.OpReceive, func(core.TenantID, *license.Page) (ok license.Ack) {
		s.Free.Store(120<<20 - 1)
		require.Eventually(t, func() bool { return !s.Node.HasSpace(2, "looking", 120<<20) }, time.Minute, time.Millisecond)
		return ok
	})
	require.ErrorIs(t, attemptMove(t.Context(), s.Shard, "acme", 1), errNoSpace)
	require.EqualValues(t, 1, tenant.Group)
	require.Contains(t, s.Commands(), shardtest.Sent{Group: 2, Payload: &license.Settle{Attempt: license.Attempt{TenantID: "acme", Epoch: 2}}})
}

func TestDeletionCancelsAMoveThatWaits(t *testing.T) {
	s, tenant := largeMove(t, 0)
	tenant.Status = core.TenantDeleting
	ctx, end := context.WithTimeout(t.Context(), time.Minute)
	defer end()
	shardtest.DirectoryQuery(s, directory.QueryPlacement, func(*fsm.Nothing) directory.Placement {
		return directory.Placement{Moving: []directory.Tenant{*tenant}}
	})
	shardtest.DirectoryCommand(s, directory.OpMoveTenant, func(*directory.MoveTenant) (ok directory.TenantResult) {
		end()
		return ok
	})
	MoveTenants(ctx, s.Shard)
	require.Contains(t, s.Commands(), &directory.MoveTenant{ID: "acme", Cancel: true})
}
