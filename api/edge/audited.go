package edge

import (
	"errors"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// Audited does something outside the account's group, and keeps a record of it in the account's
// audit log. The log is told before and after, so that it has the action even if this node fails
// before the outcome is known. It keeps nothing of an action that was refused, or that had
// already been done. If audited returns false, the error or refusal has been sent.
func Audited[R any](c *Call, a license.ExternalAction, act func() (R, shard.Written, error)) (result R, ok bool) {
	a.ID, a.By = c.ID.Raw, c.By()
	if _, _, err := shard.Do(c.Context(), c.Shard, c.Tenant, license.OpLogIntent, &a); !c.Changed(shard.Written{}, err) {
		return result, false
	}
	result, written, err := act()
	done := license.ExternalAction{ID: a.ID, LicenseID: a.LicenseID, ProductID: a.ProductID, Subject: a.Subject}
	repeated := false
	outcome := any(result)
	if changed, ok := outcome.(platform.Changed); ok {
		outcome = changed.LicenseResult
	}
	switch r := outcome.(type) {
	case directory.LicenseResult:
		done.LicenseID, done.ProductID, done.Subject, repeated = r.License.ID, r.License.ProductID, r.License.Account(), r.Replayed
	case Repeated:
		repeated = bool(r)
	case *license.AdjustResult:
		repeated = r.Replayed
	}
	switch {
	case err == nil && !repeated:
		settleIntent(c, license.OpLogAction, &done)
	case err == nil, shard.IsRefusal(err), written.Applied == "" && nothingDone(err):
		settleIntent(c, license.OpDropIntent, &license.DropIntent{ID: a.ID})
	}
	if errors.Is(err, shard.ErrTenantNotFound) {
		err = &shard.Refusal{Code: core.LicenseNotActive, Detail: c.whoIsGone()}
	}
	return result, c.Changed(written, err)
}

// nothingDone reports whether an error means that the command had no effect and will not have
// any, rather than that its outcome is unknown.
func nothingDone(err error) bool {
	switch problem.CodeOf(err) {
	case core.TenantNotFound, core.TenantMoving, core.NoLeader, core.Overloaded,
		core.StorageFull, core.NotCaughtUp:
		return true
	}
	return false
}

// settleIntent tells the audit log what came of an action. If that fails, the log keeps it as an
// action with an unknown outcome.
func settleIntent[P any, PM fsm.Message[P]](c *Call, op license.Command[P, license.Ack], payload PM) {
	if _, _, err := shard.Do(c.Context(), c.Shard, c.Tenant, op, payload); err != nil {
		c.Logger().Warn("an action is in an audit log without its outcome", "error", err)
	}
}

// whoIsGone explains why a command that concerns a vendor and a tenant found no account: the
// vendor is suspended, or the tenant was deleted. A suspended tenant still accepts its
// vendors' commands.
func (c *Call) whoIsGone() string {
	if _, err := c.Shard.Tenant(c.Context(), c.Tenant); errors.Is(err, shard.ErrTenantNotFound) {
		return "the vendor has been suspended meanwhile"
	}
	return "the tenant has been deleted"
}

// Repeated is a result of Audited that says only whether the same had been done before.
type Repeated bool
