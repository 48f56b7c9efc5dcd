package tenant_test

import (
	"fmt"
	"strings"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// lifeCommand builds the body of a command line about the tenant's life cycle.
func (s *session) lifeCommand(name string, a arguments) (op fsm.Op, body msgp.Marshaler, known bool) {
	switch name {
	case "terms":
		return license.OpTerms.Op, &license.SetTerms{
			Revision: uint64(a.number("revision", 1)), Plan: core.Plan(a.text("plan", "free")),
			Status: core.TenantStatus(a.text("status", "active")), Actor: a.text("actor", "operator"),
		}, true
	case "end-tenant":
		return license.OpEndTenant.Op, &license.EndTenant{Limit: a.number("limit", 1000)}, true
	case "remove-tenant":
		return license.OpRemoveTenant.Op, &license.RemoveTenant{Epoch: s.epoch, Charged: uint64(a.number("charged", 0))}, true
	}
	return 0, nil, false
}

// showLife shows the results that are not an Ack.
func (s *session) showLife(out *strings.Builder, op fsm.Op, result []byte) bool {
	switch op {
	case license.OpTerms.Op:
		var r license.TermsResult
		decode(s.r.t, result, &r)
		s.showTerms(out, &r)
	case license.OpEndTenant.Op:
		var r license.EndedTenant
		decode(s.r.t, result, &r)
		if r.Code != core.OK {
			s.showCode(out, r.Code, core.LayerNone, r.Detail, "")
			break
		}
		fmt.Fprintf(out, "%d leases left, %d records of overage\n", r.Left, r.Charged)
	default:
		return false
	}
	return true
}

func (s *session) showTerms(out *strings.Builder, r *license.TermsResult) {
	if r.Code != core.OK {
		s.showCode(out, r.Code, core.LayerNone, r.Detail, "")
	}
	if r.Use.Plan != "" || r.Code == core.OK {
		fmt.Fprintf(out, "revision %d %s, %s\n", r.Revision, r.Status, useLine(&r.Use))
	}
	if r.Country != "" {
		fmt.Fprintf(out, "%s %s\n", r.Country, r.TaxID)
	}
}

// useLine shows the usage against a plan's limits.
func useLine(u *license.PlanUse) string {
	return fmt.Sprintf("%s: %d of %d vendors, %d of %d seats", u.Plan, u.Vendors, u.MaxVendors, u.Seats, u.MaxSeats)
}

func (s *session) terms(arguments) string {
	var r license.TermsResult
	askAt(s.r.t, s.r.m, s.tenant, s.epoch, license.QueryTerms.Op, &license.GetTerms{}, &r)
	var out strings.Builder
	s.showTerms(&out, &r)
	return out.String()
}
