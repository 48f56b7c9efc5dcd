package admin

import (
	"net/http"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/notify"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/accounts"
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
