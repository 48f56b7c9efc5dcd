package tenant

import (
	"strconv"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(license.OpRules, (*Machine).applyRules)
}

// applyRules replaces the tenant's rules and records in the audit log who did it.
func (m *Machine) applyRules(t *tenant, r *license.SetRules) (*license.Ack, error) {
	_, actor, code := m.asker(t, &r.By, core.ActManageSettings)
	if code != core.OK {
		return m.acked(code, ""), nil
	}
	if len(r.Rules.Caps) > core.MaxCaps {
		return m.acked(core.InvalidField, core.WhyTooMany.In("caps", core.MaxCaps)), nil
	}
	if r.Rules.Fingerprints != "" && !r.Rules.Fingerprints.Valid() {
		return m.acked(core.InvalidField, core.WhyUnknown.In("fingerprints")), nil
	}
	if detail := refuseAlertRules(&r.Rules.Alerts); detail != "" {
		return m.acked(core.InvalidField, detail), nil
	}
	if detail := refuseVendorRules(&r.Rules); detail != "" {
		return m.acked(core.InvalidField, detail), nil
	}
	seen := make(map[license.Cap]bool, len(r.Rules.Caps))
	for i := range r.Rules.Caps {
		c := &r.Rules.Caps[i]
		subject := license.Cap{LicenseID: c.LicenseID, KeyID: c.KeyID, Currency: c.Currency}
		at := "caps/" + strconv.Itoa(i)
		if detail := t.refuseCap(c, at); detail != "" {
			return m.acked(core.InvalidField, detail), nil
		}
		if seen[subject] {
			return m.acked(core.InvalidField, core.WhyCapRepeated.In(at)), nil
		}
		seen[subject] = true
	}
	t.Settings = r.Over(&t.Settings)
	m.state.engine.Pools.FollowSettings(&t.Tenant)
	m.state.touchTenant(t)
	m.entry = license.Audit{Action: audit.ActionSettings, Result: audit.Success, Actor: actor, Address: r.By.Address}
	m.recordAudit(t)
	return m.acked(core.OK, ""), nil
}

// refuseVendorRules returns the Reason why the rules on vendors are not valid, or "".
func refuseVendorRules(r *license.Rules) string {
	switch {
	case len(r.AcceptDomains) > core.MaxVendorRules:
		return core.WhyTooMany.In("accept_domains", core.MaxVendorRules)
	case len(r.DefaultVendors) > core.MaxVendorRules:
		return core.WhyTooMany.In("default_vendors", core.MaxVendorRules)
	}
	for i := range r.DefaultVendors {
		d := &r.DefaultVendors[i]
		if core.ValidateID(string(d.ProductID)) != nil || core.ValidateID(string(d.VendorID)) != nil {
			return core.WhyNotAnID.In("default_vendors/" + string(d.ProductID))
		}
	}
	return ""
}

// refuseCap returns the Reason why the cap at a path is not valid, or "".
func (t *tenant) refuseCap(c *license.Cap, at string) (detail string) {
	switch {
	case (c.LicenseID == "") == (c.KeyID == ""):
		return core.WhyCapSubject.In(at)
	case c.LicenseID != "" && t.Licenses[c.LicenseID] == nil:
		return core.WhyLicenseMissing.In(at + "/license_id")
	case c.KeyID != "" && t.Keys.ByID[c.KeyID] == nil:
		return core.WhyKeyMissing.In(at + "/key_id")
	case c.MaxUses < -1:
		return core.WhyNegative.In(at + "/max_uses")
	case c.MaxMinor < -1:
		return core.WhyNegative.In(at + "/max_cost")
	case c.LicenseID != "" && c.Currency != "" && c.Currency != t.Licenses[c.LicenseID].Currency:
		return core.WhyLicenseCurrency.In(at+"/currency", t.Licenses[c.LicenseID].Currency)
	}
	return ""
}

// refuseAlertRules returns the Reason why the rules about alerts are not valid, or "". The sender has
// checked the time zone.
func refuseAlertRules(r *license.AlertRules) string {
	for _, rule := range r.Off {
		if !rule.Valid() {
			return core.WhyUnknown.In("alerts/rules")
		}
	}
	for _, minute := range []int64{r.BusinessFrom, r.BusinessTo, r.QuietFrom, r.QuietTo} {
		if minute < 0 || minute > minutesPerDay {
			return core.WhyOutOfRange.In("alerts", 0, minutesPerDay)
		}
	}
	if len(r.TimeZone) > core.MaxIDLength || r.BusinessDays > 0x7f {
		return core.WhyUnknown.In("alerts")
	}
	return ""
}

const minutesPerDay = 24 * 60
