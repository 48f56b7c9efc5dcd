package tenant

import (
	"encoding/json"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
	"github.com/cloudlicenses/cloudlicenses/internal/delivery/mails"
)

func init() {
	handle(license.OpProvision, (*Machine).applyProvision)
	handle(license.OpTellQuote, tellQuote)
	handle(license.OpLinkVendor, (*Machine).applyLinkVendor)
}

func (m *Machine) applyProvision(t *tenant, p *license.Provision) (*license.Ack, error) {
	l, known := &p.License, t.Licenses[p.License.ID]
	if r := m.rejection(t, l, known); r != nil {
		m.ack = r.Ack
		return &m.ack, nil
	}
	if known != nil && known.Revision >= l.Revision {
		return m.provisioned(&known.License), nil
	}
	if l.Status == "" {
		l.Status = core.LicenseProvisioned
	}
	// The plan has a say in what the vendor sends, but not in what time or the customer make of it.
	if m.refuseProvision(t, known, l, known != nil && p.Quoted && p.Quote == "") {
		told := p.Waits && m.ack.Code == core.PlanLimitExceeded
		if told {
			m.mailUnfit(t, known, l, p.VendorName)
		}
		m.keepRejection(t, l, told)
		return &m.ack, nil
	}
	if known != nil {
		// The notice sent along may have been mailed with the previous revision.
		notice := m.noticeFor(t, p, license.Notice{})
		told := notice.Email != "" && l.Status != core.LicenseRevoked
		known.Notified = known.Notified || told
		m.revise(t, known, l, p.VendorName, p.Quoted)
		mailChange(m, t, mails.Quoted{VendorName: p.VendorName, LicenseID: l.ID, Product: known.ProductName, Quote: json.RawMessage(p.Quote)})
		if told {
			if err := m.mailNotice(t, &known.License, p.VendorName, notice); err != nil {
				return nil, err
			}
		}
		return m.provisioned(&known.License), nil
	}
	notice := m.noticeFor(t, p, p.Notice)
	l.Notified = notice.Email != "" && l.Status != core.LicenseRevoked
	t.Order([]*supply.License{m.state.engine.Pools.Provision(&t.Tenant, l)})
	m.state.touchTenant(t)
	if l.Status != core.LicenseRevoked {
		if err := m.announceProvisioned(t, []*license.License{l}, p.VendorName, notice, p.Quote); err != nil {
			return nil, err
		}
		if l.Former.UntilMillis > m.state.Now && m.store.Format() >= 3 && !p.Quoted { // it replaces a cheaper one
			m.mailRaise(t, l, p.VendorName, &license.PriceChange{Currency: l.Currency, CommitFeeMinor: l.CommitFeeMinor, OverageFeeMinor: l.OverageFeeMinor, Former: l.Former})
		}
	}
	return m.provisioned(l), nil
}

// refuseProvision checks a revision against the current state. If it is refused, m.ack has the
// reason.
func (m *Machine) refuseProvision(t *tenant, known *supply.License, l *license.License, agreed bool) bool {
	if code, detail := m.checkLicense(l); code != core.OK {
		m.acked(code, detail)
		return true
	}
	if known == nil {
		if other := t.foreign(l); other != "" {
			m.refuseOverlap(other)
			return true
		}
	}
	before, after, over := m.state.overPlan(m.store.Format(), t, known, l)
	over = over && !agreed && l.Status != core.LicenseRevoked // without its weights, the units of an add-on count as seats
	if over {
		m.refuseOverPlan(t, before, after)
	}
	return over
}

func (m *Machine) provisioned(l *license.License) *license.Ack {
	m.ack = license.Ack{Notified: l.Notified}
	return &m.ack
}

// foreign returns a license that conflicts with l and was made with the tenant, which the
// directory may learn of only afterwards; or "". The directory has already resolved all other
// conflicts, and revisions may arrive in any order.
func (t *tenant) foreign(l *license.License) core.LicenseID {
	if l.Status == core.LicenseRevoked {
		return ""
	}
	for _, o := range t.Products[l.ProductID] {
		if o.Revision == 0 && o.VendorID == l.VendorID && o.Status != core.LicenseRevoked && overlap(l, &o.License) {
			return o.ID
		}
	}
	return ""
}

// revise revises a license, and tells the tenant what has changed.
func (m *Machine) revise(t *tenant, l *supply.License, next *license.License, vendor string, quoted bool) {
	before := m.state.engine.Pools.Revise(l, next)
	m.statusEvent(t, before.Status, &l.License)
	switch {
	case before.Status == l.Status || m.store.Format() < 3:
	case l.Status == core.LicenseSuspended:
		m.mailUnusable(t, &l.License, core.TodayItem{Cause: core.CauseSuspended, Vendor: vendor})
	case l.Occupied().InUse() > 0 && revokedLately(l, m.state.Now):
		m.mailUnusable(t, &l.License, core.TodayItem{Cause: core.CauseRevoked, Vendor: vendor})
	}
	before.Status, before.Revision, before.EndedMillis, before.Follows = l.Status, l.Revision, l.EndedMillis, l.Follows
	before.PaidMillis = l.PaidMillis
	if before == l.License {
		return
	}
	price := m.priceChange(&before, &l.License)
	m.licenseEvent(t, core.EventLicenseAmended, &l.License, price)
	m.on(t).notices().AnswerRequest(l, &before, vendor)
	if l.Status == core.LicenseRevoked || quoted {
		return
	}
	raised := l.CommitFeeMinor > before.CommitFeeMinor || l.OverageFeeMinor > before.OverageFeeMinor
	if price != nil && (raised || l.Raise != before.Raise && l.Raise != license.Raise{}) {
		m.mailRaise(t, &l.License, vendor, price)
	}
	m.mailMovedEnd(t, &before, &l.License, vendor)
}

// noticeFor takes the notice to a license's contact, or returns none if the contact is a stranger.
func (m *Machine) noticeFor(t *tenant, p *license.Provision, along license.Notice) license.Notice {
	n := m.on(t).notices().TakeNotice(p.NoticeKey, along)
	if m.store.Format() > fsm.FirstFormat && !t.owns(n.Email, p.TenantDomain) {
		return license.Notice{}
	}
	return n
}

// owns reports whether an address is a user's, or of the tenant's domain. Without one it may be of the
// domain of any owner or administrator; if there are none, nobody can tell.
func (t *tenant) owns(email, domain string) bool {
	_, at, _ := strings.Cut(email, "@")
	within := func(domain string) bool { return at == domain || strings.HasSuffix(at, "."+domain) }
	led := false
	for u := range t.users.All {
		_, theirs, _ := strings.Cut(u.Email, "@")
		if u.Email == email || domain == "" && u.Leads() && (within(theirs) || strings.HasSuffix(theirs, "."+at)) {
			return true
		}
		led = led || u.Leads()
	}
	if domain == "" {
		return !led
	}
	return within(domain)
}

// mailNotice mails the license's contact, if there is a notice.
func (m *Machine) mailNotice(t *tenant, l *license.License, vendor string, n license.Notice) error {
	if n.Email == "" {
		return nil
	}
	letter := mails.Provisioned{
		TenantID: t.name, TenantURL: t.url, Email: n.Email, Message: n.Message, VendorID: l.VendorID, VendorName: vendor, Count: 1,
	}
	m.listLicenses(t, &letter, []*license.License{l})
	return m.mailProvisioned(t, &letter)
}

// applyLinkVendor announces a vendor to the tenant's owners and administrators, once.
func (m *Machine) applyLinkVendor(t *tenant, p *license.LinkVendor) (*license.Ack, error) {
	for i := range t.links {
		if t.links[i].VendorID == p.VendorID {
			return m.acked(core.OK, ""), nil
		}
	}
	t.links = append(t.links, linkRecord{VendorID: p.VendorID, Name: p.Name, AtMillis: m.state.Now})
	m.keyBytes = layout.Key44(m.keyBytes, layout.PrefixLink, t.Number, uint32(len(t.links)))
	m.put(m.keyBytes, &t.links[len(t.links)-1])
	kind := mails.KindVendorLinked
	if p.Asks {
		kind = mails.KindVendorAsks
		m.vendorAsks(t, p)
	}
	for _, u := range t.users.Recipients((*license.User).Leads) {
		m.on(t).Mail(kind, &mails.VendorLink{
			TenantID: t.name, TenantURL: t.url, UserID: u.ID, Email: u.Email, Name: u.Name, VendorID: p.VendorID, VendorName: p.Name,
			Domain: p.Domain,
		}, 0)
	}
	return m.acked(core.OK, ""), nil
}
