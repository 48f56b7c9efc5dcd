package admin

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/cloudlicenses/cloudlicenses/api/problem"
	"github.com/cloudlicenses/cloudlicenses/api/verify"
	"github.com/cloudlicenses/cloudlicenses/api/wire"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/tenancy/platform"
	"github.com/cloudlicenses/cloudlicenses/shard"
)

// What operators change is in an audit log of their own. It is told before and after, as for changes
// that users make outside their account's group (audit.go).

const (
	// maxSubject bounds what the log says of a change, in bytes.
	maxSubject = 500
	// logPatience is how long a change that must not wait for the log waits for it.
	logPatience = 2 * time.Second
)

// Logged makes an operator's change and records it. The subject is an id, and then what is changed
// about it. A refused change is recorded, too: a part of it may have been made.
func (c *Call) Logged(action, subject string, change func() error) error {
	for len(subject) > maxSubject || !utf8.ValidString(subject) {
		subject = subject[:min(len(subject)-1, maxSubject)]
	}
	intent := &license.ExternalAction{
		ID: c.ID.Raw, By: license.By{Platform: true, Address: c.Address()}, Action: action, Subject: subject, Operator: c.name(),
	}
	// A change that mends a cluster, or locks out whoever has a stolen token, is made although the log
	// can't be written. The node's own log has it then.
	urgent := c.mends() || c.R.Pattern == patternRevoke
	if err := c.announce(intent, urgent); err != nil {
		if !urgent {
			return fmt.Errorf("write the operators' audit log: %w", err)
		}
		c.server.logger.Warn("an operator's change is missing in the audit log", "operator", c.name(), "address", intent.By.Address,
			"action", action, "subject", subject, "error", err)
		return change()
	}
	err := change()
	done := &license.ExternalAction{ID: intent.ID, Subject: subject}
	if err != nil {
		done.Outcome = c.problemOf(err).Code
	}
	ctx := context.WithoutCancel(c.R.Context()) // the client may have gone
	if _, _, err := shard.Do(ctx, c.server.shard, core.OperatorsAccount, license.OpLogAction, done); err != nil {
		c.server.logger.Warn("an operator's change is in the audit log without its outcome", "operator", c.name(), "error", err)
	}
	return err
}

// announce tells the log what is about to be done.
func (c *Call) announce(intent *license.ExternalAction, urgent bool) error {
	ctx := c.R.Context()
	if urgent {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, logPatience)
		defer cancel()
	}
	return platform.TellOperatorsLog(ctx, c.server.shard, intent)
}

// Address returns the client's IP address.
func (c *Call) Address() string {
	host, _, err := net.SplitHostPort(c.R.RemoteAddr)
	if err != nil {
		return c.R.RemoteAddr
	}
	return host
}

// changed describes a change for the log: an id, and then the members that are set.
func changed(id string, members ...string) string {
	var text strings.Builder
	text.WriteString(id)
	for i := 0; i+1 < len(members); i += 2 {
		if members[i+1] != "" {
			text.WriteString(" " + members[i] + "=" + members[i+1])
		}
	}
	return strings.TrimSpace(text.String())
}

// operatorsAudit handles GET /v1/audit.
func (c *Call) operatorsAudit() error {
	query, err := c.auditQuery()
	if err != nil {
		return err
	}
	result, err := readOperatorsLog(c, license.QueryAudit, query, &license.AuditPage{})
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, wire.NewPage(result.Items, result.Next, wire.ShowAudit("")))
}

// verifyOperatorsAudit handles GET /v1/audit/verify.
func (c *Call) verifyOperatorsAudit() error {
	return c.verifyLog(func(ask *license.VerifyAudit) (*license.AuditProof, error) {
		return readOperatorsLog(c, license.QueryVerify, ask, &license.AuditProof{Valid: true})
	})
}

// verifyLog verifies an audit log, or one page of it.
func (c *Call) verifyLog(read func(*license.VerifyAudit) (*license.AuditProof, error)) error {
	query := c.R.URL.Query()
	request, wrong := verify.Parse(query.Get("limit"), query.Get("cursor"))
	if len(wrong) > 0 {
		return &problem.Problem{Code: core.InvalidField, Detail: "the query has invalid parameters", Invalid: wrong}
	}
	reply, err := request.Run(func(ask *license.VerifyAudit) (*license.AuditProof, error) {
		if err := c.R.Context().Err(); err != nil {
			return nil, err
		}
		return read(ask)
	})
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, reply)
}

// readOperatorsLog runs a query on the operators' audit log. The first change opens the log: until
// then the answer is empty.
func readOperatorsLog[P, R any, PM fsm.Message[P], RM fsm.Message[R]](c *Call, q license.Query[P, R], query PM, empty RM) (RM, error) {
	answer, fresh, err := shard.Read[P, R, PM, RM](c.R.Context(), c.server.shard, core.OperatorsAccount, q, query, c.ReadOptions())
	if errors.Is(err, shard.ErrTenantNotFound) || errors.Is(err, shard.ErrTenantMoving) {
		return empty, nil
	}
	if err == nil {
		c.Fresh(fresh)
	}
	return answer, err
}
