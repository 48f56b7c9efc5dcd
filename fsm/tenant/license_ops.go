package tenant

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(license.OpLicenses, (*Machine).applyLicenses)
}

// applyLicenses provisions either all licenses of the command or none. Existing ones are left
// unchanged.
func (m *Machine) applyLicenses(t *tenant, p *license.PutLicenses) (*license.Ack, error) {
	type line struct {
		vendor  core.VendorID
		product core.ProductID
	}
	fresh := make([]*license.License, 0, len(p.Licenses))
	ids := make(map[core.LicenseID]bool, len(p.Licenses))
	lines := make(map[line][]*license.License, len(p.Licenses))
	for i := range p.Licenses {
		l := &p.Licenses[i]
		if t.Licenses[l.ID] != nil || ids[l.ID] {
			continue
		}
		if l.Status == "" {
			l.Status = core.LicenseProvisioned
		}
		if code, detail := m.checkLicense(l); code != core.OK {
			return m.acked(code, string(l.ID)+"/"+detail), nil
		}
		other := t.overlapping(l)
		at := line{l.VendorID, l.ProductID}
		for _, o := range lines[at] {
			if overlap(l, o) && other == "" {
				other = o.ID
			}
		}
		if other != "" && l.Status != core.LicenseRevoked {
			return m.refuseOverlap(other), nil
		}
		ids[l.ID] = true
		lines[at] = append(lines[at], l)
		fresh = append(fresh, l)
	}
	if before, after, over := m.state.overPlan(m.store.Format(), t, nil, fresh...); over {
		return m.refuseOverPlan(t, before, after), nil
	}
	provisioned := make([]*supply.License, 0, len(fresh))
	for _, l := range fresh {
		provisioned = append(provisioned, m.state.engine.Pools.Provision(&t.Tenant, l))
	}
	t.Order(provisioned)
	if len(fresh) > 0 {
		m.state.touchTenant(t)
		if err := m.announceProvisioned(t, fresh, "", license.Notice{}, ""); err != nil {
			return nil, err
		}
	}
	return m.acked(core.OK, ""), nil
}

func (m *Machine) refuseOverlap(other core.LicenseID) *license.Ack {
	m.ack = license.Ack{Code: core.AlreadyExists, Detail: core.WhyLicenseOverlaps.Text(), LicenseID: other}
	return &m.ack
}

// checkLicense validates a license on its own. The Reason of a refusal has a field.
func (m *Machine) checkLicense(l *license.License) (core.Code, string) {
	e := core.Entitlement{Total: l.Total, CommitQty: l.CommitQty, MaxOverage: l.MaxOverage}
	switch {
	case !e.Valid():
		return core.InvalidEntitlement, core.WhySeatsDontFit.In("entitlement")
	case l.EndMillis != 0 && l.EndMillis <= l.StartMillis:
		return core.InvalidField, core.WhyEndsBeforeStart.In("contract/end_date")
	case l.CommitFeeMinor < 0 || l.OverageFeeMinor < 0:
		return core.InvalidField, core.WhyNegative.In("entitlement/pricing")
	}
	if detail := l.Seats.Check(m.store.Format()); detail != "" {
		return core.InvalidField, detail
	}
	if _, err := m.state.engine.Pools.Constraint(l.Constraint, m.store.Format()); err != nil {
		return core.InvalidField, core.WhyNotAVersionRange.In("version")
	}
	return core.OK, ""
}

// overlapping returns a license that conflicts with l, or "".
func (t *tenant) overlapping(l *license.License) core.LicenseID {
	for _, o := range t.Products[l.ProductID] {
		if o.ID != l.ID && o.VendorID == l.VendorID && o.Status != core.LicenseRevoked && overlap(l, &o.License) {
			return o.ID
		}
	}
	return ""
}

// overlap reports whether two licenses exclude each other: neither is an add-on, and their periods [start, end)
// overlap. An end of 0 means open-ended.
func overlap(a, b *license.License) bool {
	return !a.AddOn && !b.AddOn && (a.EndMillis == 0 || b.StartMillis < a.EndMillis) && (b.EndMillis == 0 || a.StartMillis < b.EndMillis)
}
