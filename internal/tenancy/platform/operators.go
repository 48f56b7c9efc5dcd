package platform

import (
	"context"
	"errors"
	"uuid"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// TellOperatorsLog tells the operators' audit log what is about to be done.
func TellOperatorsLog(ctx context.Context, s *shard.Shard, intent *license.ExternalAction) error {
	return DoForOperators(ctx, s, license.OpLogIntent, intent)
}

// DoForOperators runs a command in the operators' account, which it opens if this is the first.
func DoForOperators[P any, PM fsm.Message[P]](ctx context.Context, s *shard.Shard, op license.Command[P, license.Ack], payload PM) error {
	_, _, err := shard.Do(ctx, s, core.OperatorsAccount, op, payload)
	if !errors.Is(err, shard.ErrTenantMoving) { // it never moves: its group doesn't know it yet
		return err
	}
	account, err := s.Tenant(ctx, core.OperatorsAccount)
	if err == nil {
		err = openAccount(ctx, s, &account, 0)
	}
	if err == nil {
		_, _, err = shard.Do(ctx, s, core.OperatorsAccount, op, payload)
	}
	return err
}

// Succeed completes what a cluster begins that took over the state of another one: vendors' accounts that are
// missing in their groups, whose states may be a moment older than the directory's, and a record in the
// operators' audit log. Tenants follow with their lives (settleTenant).
func Succeed(ctx context.Context, s *shard.Shard, from string) error {
	for cursor := ""; ; {
		page, _, err := shard.ReadDirectory(ctx, s, directory.QueryVendors, &directory.List{Cursor: cursor, Limit: core.MaxListLimit}, shard.ReadOptions{Linearizable: true})
		if err != nil {
			return err
		}
		for i := range page.Items {
			account := page.Items[i].Account()
			if err := openAccount(ctx, s, &account, 0); err != nil {
				return err
			}
		}
		if cursor = page.Next; cursor == "" {
			break
		}
	}
	intent := &license.ExternalAction{ID: uuid.New(), By: license.By{Platform: true}, Action: "cluster.succeed", Subject: from}
	if err := TellOperatorsLog(ctx, s, intent); err != nil {
		return err
	}
	_, _, err := shard.Do(ctx, s, core.OperatorsAccount, license.OpLogAction, &license.ExternalAction{ID: intent.ID, Subject: from})
	return err
}
