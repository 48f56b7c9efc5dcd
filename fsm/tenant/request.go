package tenant

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A request is an alert that waits for a decision: a vendor asks to be accepted, or a user for a seat
// that somebody holds. Both the request and the decision are audit records, so the review sees them in
// order.

func init() { handle(license.OpAskBack, (*Machine).applyAskBack) }

// Actions in audit records.
const (
	actionAskBack    = "lease.ask_back"
	actionVendorAsks = "vendor.ask"
)

// vendorDecisions are the actions that answer a vendor.
var vendorDecisions = []string{"vendor.accept", "vendor.refuse", "vendor.block"}

// applyAskBack records that a user asks for the seats of a lease.
func (m *Machine) applyAskBack(t *tenant, p *license.AskBack) (*license.Ack, error) {
	_, actor, code := m.asker(t, &p.By, core.ActViewLeases)
	l := t.leases.byID[uint64(p.LeaseID)]
	switch {
	case code != core.OK:
		return m.acked(code, ""), nil
	case l == nil:
		return m.acked(core.LeaseNotFound, ""), nil
	}
	m.describeLease(actionAskBack, resultSuccess, l)
	m.entry.Actor, m.entry.Address = actor, p.By.Address
	m.recordAudit(t)
	return m.acked(core.OK, ""), nil
}

// vendorAsks records that a vendor asks to be accepted. It goes by its domain, since anybody can choose
// any name.
func (m *Machine) vendorAsks(t *tenant, p *license.LinkVendor) {
	m.entry = license.Audit{Action: actionVendorAsks, Result: resultSuccess, User: string(p.VendorID), Actor: cmp.Or(p.Domain, string(p.VendorID))}
	m.recordAudit(t)
}

// request looks whether a record of a success makes or decides a request.
func (o *lookout) request(a *license.Audit) {
	if o.wanted == nil {
		o.wanted = make(map[core.LeaseID]bool)
		for _, alert := range o.tenant.alerts {
			if alert.LeaseID != 0 && alert.Status != core.AlertResolved {
				o.wanted[alert.LeaseID] = true
			}
		}
	}
	switch a.Action {
	case actionAskBack:
		if f := o.raise(core.AlertSeatWanted, a.LeaseID.String(), a); f != nil {
			f.Asker, f.LeaseID, o.wanted[a.LeaseID] = a.Actor, a.LeaseID, true
			f.KeyID, f.Address, f.Fingerprint = "", "", "" // it is not about the key
		}
	case actionReturn, actionExpire, actionRelease, actionReclaim:
		if o.wanted[a.LeaseID] {
			o.decided(core.AlertSeatWanted, a.LeaseID.String(), a)
		}
	case actionVendorAsks:
		if f := o.raise(core.AlertVendorWaits, a.User, a); f != nil {
			f.Asker, f.User = a.Actor, ""
		}
	default:
		if slices.Contains(vendorDecisions, a.Action) {
			o.decided(core.AlertVendorWaits, a.User, a)
		}
	}
}

// decided adds to the findings that a request is over. Nobody is told of one that is among them.
func (o *lookout) decided(rule core.AlertRule, subject string, a *license.Audit) {
	o.log.Alerts = slices.DeleteFunc(o.log.Alerts, func(f license.Alert) bool { return f.Rule == rule && f.Subject == subject })
	o.log.Alerts = append(o.log.Alerts, license.Alert{
		Rule: rule, Subject: subject, Status: core.AlertResolved, HandledBy: cmp.Or(a.Actor, actorPlatform),
	})
}
