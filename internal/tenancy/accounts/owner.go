package accounts

import (
	"bytes"
	"context"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/security/secrets"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// InviteOwner invites the first owner of a tenant or a vendor's account, and withdraws earlier invitations. Once somebody has
// accepted one, the account is theirs, and the Refusal is already_exists. After an error it can be repeated.
func InviteOwner(ctx context.Context, s *shard.Shard, account *directory.Tenant, email string) error {
	ctx, cancel := shard.WithDeadline(ctx)
	defer cancel()
	invited, err := onlyInvited(ctx, s, account)
	if err != nil {
		return err
	}
	platform, owner := license.By{Platform: true}, core.UserID("")
	if at := slices.IndexFunc(invited, func(u license.User) bool { return u.Email == email && u.Role == core.RoleOwner }); at >= 0 {
		owner = invited[at].ID
	} else {
		owner = NewUserID()
		put := &license.PutUser{By: platform, ID: owner, Email: email, Name: email, Role: core.RoleOwner}
		if len(invited) > 0 { // the machine removes an owner only beside one who has a password
			put.PasswordHash = secrets.NoPassword()
		}
		if _, _, err := shard.DoPlaced(ctx, s, account, license.OpPutUser, put); err != nil {
			return err
		}
	}
	for _, u := range slices.DeleteFunc(invited, func(u license.User) bool { return u.ID == owner }) {
		if _, _, err := shard.DoPlaced(ctx, s, account, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: u.ID}); err != nil && !shard.RefusedWith(err, core.NotFound) {
			return err
		}
	}
	mail := NewMail(s, core.TokenInvite)
	mail.Company = account.Company
	_, _, err = shard.DoPlaced(ctx, s, account, license.OpMailToken, &license.MailToken{By: platform, ID: owner, Mail: mail})
	return err
}

// HasAccepted reports whether an account has an active user with this address, apart from one whom InviteOwner has only invited.
func HasAccepted(ctx context.Context, s *shard.Shard, account *directory.Tenant, email string) (bool, error) {
	facts, err := shard.ReadPlaced(ctx, s, account, license.QueryLogin, &license.FindLogin{Email: email})
	if err != nil {
		return false, err
	}
	return facts.UserID != "" && !bytes.Equal(facts.PasswordHash, secrets.NoPassword()), nil
}

// onlyInvited returns an account's users if none of them has accepted an invitation, or come another way.
func onlyInvited(ctx context.Context, s *shard.Shard, account *directory.Tenant) ([]license.User, error) {
	page, err := shard.ReadPlaced(ctx, s, account, license.QueryUsers, &license.ListUsers{Limit: core.MaxListLimit})
	if err != nil {
		return nil, err
	}
	for _, u := range page.Items {
		accepted, err := HasAccepted(ctx, s, account, u.Email)
		if err != nil {
			return nil, err
		}
		if accepted || u.Status == core.UserDisabled || u.LastLoginMillis != 0 || u.Provisioned || page.Next != "" {
			return nil, &shard.Refusal{Code: core.AlreadyExists, Detail: core.WhyHasUsers.Text()}
		}
	}
	return page.Items, nil
}
