package admin

import (
	"net/http"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// resetFactor handles DELETE /v1/tenants/{tenant}/totp and /v1/vendors/{vendor}/totp: it removes the
// second factor of a user who has lost it, and whom no other owner can help.
func (c *Call) resetFactor() error {
	var in struct {
		Email string `json:"email"`
	}
	if err := c.decode(&in); err != nil {
		return err
	}
	email, err := notify.NormalizeEmail(in.Email)
	if err != nil {
		return problem.InvalidMember("/email", err.Error())
	}
	account, err := c.account()
	if err != nil {
		return err
	}
	return c.Logged("user.reset_factor", string(account)+" "+email, func() error {
		result, w, err := accounts.ResetFactor(c.R.Context(), c.server.shard, account, email)
		if err != nil {
			return err
		}
		c.W.Header().Set(wire.HeaderApplied, w.Applied)
		return c.Reply(http.StatusOK, wire.ShowUser(&result.User))
	})
}

// invitedOwner is an owner whom an operator has invited.
type invitedOwner struct {
	Email string `json:"email"`
	Waits bool   `json:"waits,omitempty"` // this node has no way to send the mail
}

// ownerOf checks the address of an account's owner, which is at pointer in the request.
func (c *Call) ownerOf(account core.TenantID, pointer, address string) (*invitedOwner, error) {
	email, err := notify.NormalizeEmail(address)
	switch {
	case err != nil:
		return nil, problem.InvalidMember(pointer, err.Error())
	case account == core.OperatorVendor.Account(): // its invoices are the platform's
		return nil, problem.InvalidMember(pointer, "the platform's own vendor has no owner")
	}
	return &invitedOwner{email, c.server.cfg.NoMail}, nil
}

// inviteOwner handles PUT /v1/tenants/{tenant}/owner and /v1/vendors/{vendor}/owner.
func (c *Call) inviteOwner() error {
	var in struct {
		Email string `json:"email"`
	}
	if err := c.decode(&in); err != nil {
		return err
	}
	account, err := c.placedAccount()
	if err != nil {
		return err
	}
	owner, err := c.ownerOf(account.ID, "/email", in.Email)
	if err == nil {
		err = c.invite(&account, owner)
	}
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, owner)
}

// placedAccount returns the tenant or the vendor's account in the path. It must be complete.
func (c *Call) placedAccount() (account directory.Tenant, err error) {
	fresh := shard.ReadOptions{Linearizable: true}
	if id := core.VendorID(c.R.PathValue("vendor")); id != "" {
		var vendor directory.Vendor
		vendor, _, err = platform.Vendor(c.R.Context(), c.server.shard, id, fresh)
		account = vendor.Account()
	} else {
		account, err = c.server.shard.NewReader(fresh).Tenant(c.R.Context(), core.TenantID(c.R.PathValue("tenant")))
	}
	if err == nil && account.Status == core.TenantPending { // whoever has signed up for it becomes its owner
		err = &problem.Problem{Code: core.NotFound, Detail: "the account's sign-up is not complete"}
	}
	return account, err
}

func (c *Call) invite(account *directory.Tenant, owner *invitedOwner) error {
	return c.Logged("user.invite_owner", string(account.ID)+" "+owner.Email, func() error {
		return accounts.InviteOwner(c.R.Context(), c.server.shard, account, owner.Email)
	})
}

// inviteUnlessAccepted lets a request that creates an account be repeated. It returns nil if the owner has accepted by now.
func (c *Call) inviteUnlessAccepted(account *directory.Tenant, owner *invitedOwner) (*invitedOwner, error) {
	if accepted, err := accounts.HasAccepted(c.R.Context(), c.server.shard, account, owner.Email); err != nil || accepted {
		return nil, err
	}
	return owner, c.invite(account, owner)
}
