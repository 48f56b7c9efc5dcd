package shard

import (
	"context"
	"encoding/hex"
	"time"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// SignHead signs the head of an account's audit log, in hex.
type SignHead func(account core.TenantID, records int64, head string) (string, error)

// SendHeads sends the heads of a group's audit logs that are due on the day of now.
func (s *Shard) SendHeads(ctx context.Context, group cluster.GroupID, now time.Time, sign SignHead) error {
	ctx, cancel := context.WithTimeout(ctx, reviewTimeout)
	defer cancel()
	today := license.ListDueHeads{Day: now.Unix() / int64(24*time.Hour/time.Second)}
	for more := true; more; {
		due, _, err := ReadGroup(ctx, s, group, license.QueryDueHeads, &today, ReadOptions{})
		if err != nil || len(due.Heads) == 0 {
			return err
		}
		for i := range due.Heads {
			h := &due.Heads[i]
			if h.Signed, err = sign(h.TenantID, h.Records, hex.EncodeToString(h.Head[:])); err != nil {
				return err
			}
		}
		if _, _, err = DoGroup(ctx, s, group, license.OpSendHeads, due); err != nil {
			return err
		}
		more = due.More
	}
	return nil
}
