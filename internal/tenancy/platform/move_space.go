package platform

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// An attempt to move a tenant begins when all of it fits on the target's disks. If others take that space meanwhile, the attempt fails,
// and the target deletes the partial copy.

const (
	// During a copy, leastSpace stays free above the reserve, and so does what may not show on the target's disks yet: at most mostUnseen.
	leastSpace = 24 << 20
	mostUnseen = 96 << 20
	// The target's logs hold pages for a while, uncompressed: about logShare times the tenant's size, and at most mostLogs.
	logShare = 4
	mostLogs = 128 << 20
)

var errNoSpace = errors.New("the target has run out of disk space")

// hasSpace reports whether the target has so many bytes beyond what stays free.
func (m *move) hasSpace(bytes uint64) bool {
	bytes += leastSpace + min(m.size, mostUnseen)
	return m.shard.HasSpace(cluster.GroupID(m.tenant.Move.To), "receiving tenant "+string(m.tenant.ID), bytes)
}

// awaitSpace waits until the tenant fits, or the move is no longer this node's to begin.
func (m *move) awaitSpace(ctx context.Context) (fits bool, err error) {
	if m.size, err = m.measure(ctx); err != nil {
		return false, fmt.Errorf("measure the tenant: %w", err)
	}
	for !m.hasSpace(m.size + min(logShare*m.size, mostLogs)) {
		select {
		case <-ctx.Done():
			return false, ctx.Err()
		case <-time.After(cancelLook):
		}
		now, _, err := Life(ctx, m.shard, m.tenant.ID)
		if wish := now.Tenant.Move; err != nil || wish == nil || *wish != *m.tenant.Move || !m.shard.Leads(cluster.GroupID(wish.From)) {
			return false, err
		}
	}
	return true, nil
}

// measure returns the tenant's size on disk.
func (m *move) measure(ctx context.Context) (size uint64, err error) {
	var ask license.GetStored
	for {
		stretch, err := shard.ReadPlaced(ctx, m.shard, &m.tenant, license.QueryStored, &ask)
		if size, ask.From = size+stretch.Bytes, stretch.Next; err != nil || len(ask.From) == 0 {
			return size, err
		}
	}
}
