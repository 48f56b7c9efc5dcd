package platform

import (
	"context"
	"fmt"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// finishTenant completes the saga of an admitted tenant or vendor's account: register it
// with its group, invite its owner, activate it, mark it as admitted. Every step may be
// repeated by any node.
func finishTenant(ctx context.Context, s *shard.Shard, tenant *directory.Tenant) error {
	if err := openAccount(ctx, s, tenant, core.TenantCheckoutsPerMinute); err != nil {
		return err
	}
	if err := inviteOwner(ctx, s, tenant); err != nil {
		return fmt.Errorf("invite the owner of %s: %w", tenant.ID, err)
	}
	// one that was suspended meanwhile stays suspended
	if tenant.Status == core.TenantPending {
		if _, err := activate(ctx, s, tenant); err != nil {
			return err
		}
	}
	_, _, err := shard.DoDirectory(ctx, s, directory.OpAdmitted, &directory.TenantAdmitted{ID: tenant.ID})
	if err != nil {
		return fmt.Errorf("end the sign-up of %s: %w", tenant.ID, err)
	}
	return nil
}

// inviteOwner makes the person who signed up the tenant's owner. Their address and name
// are in the sign-up, which the tenant's group stores.
func inviteOwner(ctx context.Context, s *shard.Shard, tenant *directory.Tenant) error {
	id := accounts.NewUserID()
	mail := accounts.NewMail(s, core.TokenWelcome)
	_, _, err := shard.DoPlaced(ctx, s, tenant, license.OpOwnSignUp, &license.OwnSignUp{
		UserID: string(id), Token: mail.Token, ExpiresMillis: mail.ExpiresMillis, Company: tenant.Company,
	})
	return err
}

// ResumeSignUps finishes interrupted sign-ups, as long as this node leads the directory.
// It returns when ctx is done.
func ResumeSignUps(ctx context.Context, s *shard.Shard) {
	s.WhileLeading(ctx, shard.ResumeEvery, "a sign-up can't be finished yet", func(ctx context.Context) error { return resumeSignUps(ctx, s) })
}

// resumeSignUps makes one pass over the unfinished sign-ups.
func resumeSignUps(ctx context.Context, s *shard.Shard) error {
	result, _, err := shard.ReadDirectory(ctx, s, directory.QueryRegistrations, nil, shard.ReadOptions{})
	if err != nil {
		return fmt.Errorf("read unfinished sign-ups: %w", err)
	}
	needs := func(tenant *directory.Tenant) []cluster.GroupID {
		return []cluster.GroupID{cluster.GroupID(tenant.Group)}
	}
	return shard.Failures(shard.AtOnce(shard.NewPass(s.Logger()), result.Items, needs, func(tenant *directory.Tenant) error {
		bounded, cancel := context.WithTimeout(ctx, core.RequestTimeout)
		defer cancel()
		return finishTenant(bounded, s, tenant)
	}))
}
