package today

import (
	"context"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// addPeople adds what leavers have left, and what the identity provider has left open.
func (t *tenantList) addPeople(ctx context.Context) error {
	if !t.may(core.ActManageUsers) {
		return nil
	}
	found, err := shard.FromAccount(ctx, t.reader, t.id, license.QueryLeavers, &license.ListLeavers{Limit: 1, NowMillis: t.now.UnixMilli()})
	if err != nil {
		return err
	}
	if found.Total > 0 {
		t.add(item{Kind: core.TodayLeavers, Severity: core.SeverityWarning, People: found.Total}, 0)
	}
	if found.Unstated > 0 {
		t.add(item{Kind: core.TodayGroupsUnstated, Severity: core.SeverityWarning, People: found.Unstated}, 0)
	}
	if found.OwnerKept {
		t.add(item{Kind: core.TodayOwnerKept, Severity: core.SeverityWarning}, 0)
	}
	if found.Undecided {
		t.add(item{Kind: core.TodayGroupsUndecided, Severity: core.SeverityWarning}, 0)
	}
	return nil
}
