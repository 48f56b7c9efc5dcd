package accounts

import (
	"context"
	"errors"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// leaderPatience is how long a read waits for the leader to confirm its session; a
// failover takes about 400 ms.
const leaderPatience = time.Second

// ReadSession is Session for requests that a replica can answer, which keep working while
// this node can't reach a leader. The local replica then vouches for the session, as long
// as it is known to lag by no more than MaxSessionStaleness. A session that was ended
// meanwhile, out of this node's reach, can still read what this node has.
func ReadSession(ctx context.Context, s *shard.Shard, tenant core.TenantID, hash [32]byte) (*license.SessionFacts, error) {
	soon, cancel := context.WithTimeout(ctx, leaderPatience)
	defer cancel()
	facts, err := Session(soon, s, tenant, hash)
	if !errors.Is(err, cluster.ErrNoLeader) && !errors.Is(err, cluster.ErrOutcomeUnknown) {
		return facts, err
	}
	query := &license.FindSession{Session: hash, NowMillis: s.Now().UnixMilli()}
	kept, fresh, failed := shard.Read(ctx, s, tenant, license.QuerySession, query, shard.ReadOptions{})
	if shard.IsRefusal(failed) {
		return kept, failed
	}
	if failed != nil || fresh.StalenessMillis < 0 || fresh.StalenessMillis > core.MaxSessionStaleness.Milliseconds() {
		return facts, err
	}
	return kept, nil
}
