package tenant

import (
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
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
		if t.licenses[l.ID] != nil || ids[l.ID] {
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
	provisioned := make([]*supply, 0, len(fresh))
	for _, l := range fresh {
		provisioned = append(provisioned, m.provision(t, l))
	}
	t.order(provisioned)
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
	if _, err := m.state.constraint(l.Constraint, m.store.Format()); err != nil {
		return core.InvalidField, core.WhyNotAVersionRange.In("version")
	}
	return core.OK, ""
}

// constraint parses a version range once for all licenses that use it.
func (s *state) constraint(text string, f fsm.Format) (*license.VersionRange, error) {
	if text == "" {
		return nil, nil
	}
	if c := s.constraints[text]; c != nil {
		return c, nil
	}
	c, err := license.ParseVersionRange(text, f)
	if err != nil {
		return nil, err
	}
	s.constraints[text] = c
	return c, nil
}

// overlapping returns a license that conflicts with l, or "".
func (t *tenant) overlapping(l *license.License) core.LicenseID {
	for _, o := range t.products[l.ProductID] {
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

// provision creates a license that has passed every check.
func (m *Machine) provision(t *tenant, p *license.License) *supply {
	s := m.state
	l := &supply{
		License: *p, number: uint32(len(t.licenseByNumber)) + 1, tenant: t,
		usage: usage.Counters{Month: usage.Record{Period: s.Month(), ChangedMillis: s.Now}},
	}
	l.EndedMillis, l.Follows = 0, 0
	s.admitLicense(t, l)
	m.storeLicense(l)
	if s.pooling {
		m.merge(l)
	}
	s.touchLicense(l)
	return l
}

// admitLicense adds a license to all tables except the order by id, with a pool of its own. Its constraint must be
// valid.
func (s *state) admitLicense(t *tenant, l *supply) {
	l.pool = &pool{tenant: t, number: l.number, supplies: []*supply{l}, heapPos: -1}
	t.unpooled++
	s.shareTexts(l)
	t.licenseByNumber = append(t.licenseByNumber, l)
	t.licenses[l.ID] = l
	l.minClient = t.minClientOf(l.VendorID, l.ProductID)
	t.products[l.ProductID], t.usual = append(t.products[l.ProductID], l), usual{}
	l.pool.survey()
}

// order merges new licenses into the order by id.
func (t *tenant) order(fresh []*supply) {
	byID := func(a, b *supply) int { return strings.Compare(string(a.ID), string(b.ID)) }
	slices.SortFunc(fresh, byID)
	t.licenseOrder = fsm.Merge(t.licenseOrder, fresh, byID)
}

// shareTexts interns the license's strings, since many licenses share those of a few vendors.
func (s *state) shareTexts(l *supply) {
	l.VendorID = core.VendorID(s.share(string(l.VendorID)))
	l.Currency = core.Currency(s.share(string(l.Currency)))
	l.Status = core.LicenseStatus(s.share(string(l.Status)))
	l.Constraint = s.share(l.Constraint)
	l.constraint, _ = s.constraint(l.Constraint, fsm.LatestFormat)
	l.lastVersion, l.lastVerdict = "", core.OK
	l.Seats.Weights, l.Seats.Attributes = license.Weights(s.share(string(l.Seats.Weights))), s.share(l.Seats.Attributes)
	s.listWeights(l)
}

func (m *Machine) storeLicense(l *supply) {
	m.keyBytes = layout.Key44(m.keyBytes, layout.PrefixLicense, l.tenant.number, l.number)
	m.put(m.keyBytes, &l.License)
}

// ended reports whether a license's contract has ended.
func (l *supply) ended(clock int64) bool {
	return l.EndMillis != 0 && clock >= l.EndMillis && !l.AutoRenew
}

// whyInactive says why a license is not in force.
func (l *supply) whyInactive(clock int64) string {
	switch {
	case l.Status == core.LicenseRevoked:
		return core.WhyLicenseRevoked.Text()
	case l.ended(clock):
		return core.WhyLicenseEnded.Text(calendar.FormatDay(l.EndMillis - 1))
	case clock < l.StartMillis:
		return core.WhyLicenseBegins.Text(calendar.FormatDay(l.StartMillis))
	}
	return core.WhyLicenseSuspended.Text()
}

// statusAt returns the public status of a license.
func (l *supply) statusAt(clock int64) core.LicenseStatus {
	if l.Status != core.LicenseRevoked && l.ended(clock) {
		return core.LicenseExpired
	}
	return l.Status
}

// defers reports whether an add-on has inherited a term, and so leaves it to whichever license it adds to now.
func (l *supply) defers(term license.AmendFields) bool {
	return l.Inherited&term != 0 && l.pool.lead.serving && !l.pool.lead.AddOn
}

// attributes returns those of a license. An add-on without any of its own has those of the license that it adds to.
func (l *supply) attributes() string {
	if l.AddOn && l.Seats.Attributes == "" && !l.pool.lead.AddOn || l.defers(license.AmendAttributes) {
		return l.pool.lead.Seats.Attributes
	}
	return l.Seats.Attributes
}
