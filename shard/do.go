package shard

import (
	"context"
	"errors"
	"time"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Command is a tenant's command and its payload. The caller provides Result, which is
// filled in whether the command took effect or was refused.
type Command struct {
	Op      fsm.Op
	Since   fsm.Format
	Payload msgp.Marshaler
	Result  msgp.Unmarshaler
}

// CommandOf returns the command c with its payload and the result to fill in.
func CommandOf[P, R any, PM fsm.Message[P], RM fsm.Result[R]](c license.Command[P, R], payload PM, result RM) Command {
	return Command{Op: c.Op, Since: c.Since, Payload: payload, Result: result}
}

// Refusal is a state machine's refusal of a command or a query.
type Refusal struct {
	Code   core.Code
	Detail string
	// LicenseID is the existing license behind an already_exists.
	LicenseID core.LicenseID
	// Use is the plan usage that a plan_limit_exceeded was checked against.
	Use license.PlanUse
	// RetryAt is when the command may be retried; zero if unknown.
	RetryAt time.Time
}

// Error returns the code and the detail.
func (r *Refusal) Error() string {
	if r.Detail == "" {
		return string(r.Code)
	}
	return string(r.Code) + ": " + r.Detail
}

// refused returns a result's code as a *Refusal, or nil if the code is OK.
func refused(code core.Code, detail string) error {
	if code == core.OK {
		return nil
	}
	return &Refusal{Code: code, Detail: detail}
}

// refusalOf returns the *Refusal in err's chain, or nil.
func refusalOf(err error) *Refusal {
	if err == nil {
		return nil // r escapes: don't allocate it on the fast path
	}
	var r *Refusal
	errors.As(err, &r)
	return r
}

// IsRefusal reports whether err is a refusal rather than a failure.
func IsRefusal(err error) bool { return refusalOf(err) != nil }

// RefusedWith reports whether err is a refusal with the given code.
func RefusedWith(err error, code core.Code) bool {
	r := refusalOf(err)
	return r != nil && r.Code == code
}

// WithDetail fills in the detail of a refusal that has none.
func WithDetail(err error, detail string) error {
	if r := refusalOf(err); r != nil && r.Detail == "" {
		r.Detail = detail
	}
	return err
}

// Do commits a command in the tenant's group. If the command is refused, the error is a
// *Refusal and the result has the details; other errors are those of Commit.
func Do[P, R any, PM fsm.Message[P], RM fsm.Result[R]](ctx context.Context, s *Shard, tenant core.TenantID, c license.Command[P, R], payload PM) (RM, Written, error) {
	result := RM(new(R))
	w, err := s.Commit(ctx, tenant, CommandOf(c, payload, result))
	return decided(result, w, err)
}

// DoDirectory is Do for a directory command.
func DoDirectory[P, R any, PM fsm.Message[P], RM fsm.Result[R]](ctx context.Context, s *Shard, c directory.Command[P, R], payload PM) (RM, Written, error) {
	result := RM(new(R))
	w, err := s.commitIn(ctx, DirectoryGroup, fsm.Header{Op: c.Op, Since: c.Since}, payload, result)
	return decided(result, w, err)
}

// DoGroup is Do for a command that concerns a whole license group.
func DoGroup[P, R any, PM fsm.Message[P], RM fsm.Result[R]](ctx context.Context, s *Shard, group cluster.GroupID, c license.Command[P, R], payload PM) (RM, Written, error) {
	result := RM(new(R))
	w, err := s.commitIn(ctx, group, fsm.Header{Op: c.Op, Since: c.Since}, payload, result)
	return decided(result, w, err)
}

// DoPlaced is Do for a tenant that need not be active; the caller already knows its
// placement. If the tenant has moved since, the command follows it.
func DoPlaced[P, R any, PM fsm.Message[P], RM fsm.Result[R]](ctx context.Context, s *Shard, t *directory.Tenant, c license.Command[P, R], payload PM) (RM, Written, error) {
	result := RM(new(R))
	w, err := s.commitIn(ctx, cluster.GroupID(t.Group), fsm.Header{Op: c.Op, Since: c.Since, Epoch: t.Epoch, Tenant: t.ID}, payload, result)
	if errors.Is(err, ErrTenantMoving) {
		if at, unknown := s.places.refresh(ctx, t.ID); unknown == nil && (at.moving || at.epoch > t.Epoch) {
			w, err = s.commitAt(ctx, at, t.ID, CommandOf(c, payload, result))
		}
	}
	return decided(result, w, err)
}

// decided returns the result's refusal, if any, as the error.
func decided[R interface {
	Refusal() (core.Code, string)
}](result R, w Written, err error) (R, Written, error) {
	if err == nil {
		err = refused(result.Refusal())
	}
	if user, ok := any(result).(*license.UserResult); ok && user.LockedMillis > 0 {
		if r := refusalOf(err); r != nil {
			r.RetryAt = time.UnixMilli(user.LockedMillis)
		}
	}
	return result, w, err
}
