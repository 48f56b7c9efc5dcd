package directory

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(OpCustomer, (*state).setCustomer)
	handle(OpVendorBlock, (*state).blockVendor)
	handle(OpLinkTold, (*state).linkTold)
}

// customerTable holds the vendors' customers and the links between tenants and vendors.
type customerTable struct {
	byVendor map[core.VendorID][]*Customer // each ordered by CRM account
	order    []*Customer                   // ordered by vendor, then CRM account
	byTenant map[core.TenantID][]*Link     // each ordered by vendor
	links    []*Link                       // ordered by tenant, then vendor
	untold   []*Link                       // those not Told, in the same order
}

func newCustomerTable() customerTable {
	return customerTable{
		byVendor: map[core.VendorID][]*Customer{},
		byTenant: map[core.TenantID][]*Link{},
	}
}

func (c *Customer) compare(other *Customer) int {
	return cmp.Or(cmp.Compare(c.VendorID, other.VendorID), cmp.Compare(c.CRMAccount, other.CRMAccount))
}

func (l *Link) compare(other *Link) int {
	return cmp.Or(cmp.Compare(l.TenantID, other.TenantID), cmp.Compare(l.VendorID, other.VendorID))
}

func (t *customerTable) find(vendor core.VendorID, account string) *Customer {
	of := t.byVendor[vendor]
	at, found := slices.BinarySearchFunc(of, account, func(c *Customer, account string) int { return cmp.Compare(c.CRMAccount, account) })
	if !found {
		return nil
	}
	return of[at]
}

// customer returns the vendor's customer of a CRM account, in whatever form its id is stored.
func (s *state) customer(vendor core.VendorID, account string) *Customer {
	c := s.customers.find(vendor, account)
	if other := core.OtherCRMForm(account); c == nil && other != "" && s.out.Format() >= 2 {
		c = s.customers.find(vendor, other)
	}
	return c
}

func (t *customerTable) link(tenant core.TenantID, vendor core.VendorID) *Link {
	of := t.byTenant[tenant]
	at, found := slices.BinarySearchFunc(of, vendor, func(l *Link, vendor core.VendorID) int { return cmp.Compare(l.VendorID, vendor) })
	if !found {
		return nil
	}
	return of[at]
}

func (t *customerTable) add(c *Customer) {
	t.byVendor[c.VendorID] = insertBy(t.byVendor[c.VendorID], c, (*Customer).compare)
	t.order = insertBy(t.order, c, (*Customer).compare)
}

func (t *customerTable) remove(c *Customer) {
	t.byVendor[c.VendorID] = removeBy(t.byVendor[c.VendorID], c, (*Customer).compare)
	t.order = removeBy(t.order, c, (*Customer).compare)
}

func (t *customerTable) addLink(l *Link) {
	t.byTenant[l.TenantID] = insertBy(t.byTenant[l.TenantID], l, (*Link).compare)
	t.links = insertBy(t.links, l, (*Link).compare)
	if !l.Told {
		t.untold = insertBy(t.untold, l, (*Link).compare)
	}
}

// removeLink is the inverse of addLink.
func (t *customerTable) removeLink(l *Link) {
	t.byTenant[l.TenantID] = removeBy(t.byTenant[l.TenantID], l, (*Link).compare)
	t.links = removeBy(t.links, l, (*Link).compare)
	t.untold = removeBy(t.untold, l, (*Link).compare)
}

// keyCustomer returns a customer's key on disk; neither id contains a zero byte.
func keyCustomer(c *Customer) []byte {
	key := append([]byte{kindCustomer}, c.VendorID...)
	return append(append(key, 0), c.CRMAccount...)
}

func keyLink(l *Link) []byte {
	key := append([]byte{kindLink}, l.TenantID...)
	return append(append(key, 0), l.VendorID...)
}

// admitCustomer adds a customer if it is new, and links it if its tenant is active. The caller
// has checked that the CRM account does not belong to another tenant.
func (s *state) admitCustomer(vendor core.VendorID, account, company string, tenant core.TenantID) *Customer {
	c := s.customers.find(vendor, account)
	if c == nil {
		c = &Customer{VendorID: vendor, CRMAccount: account, TenantID: tenant, Company: company}
		s.customers.add(c)
	}
	s.put(keyCustomer(c), c)
	if t := s.tenants[tenant]; c.LinkedMillis == 0 && t != nil && t.Status == core.TenantActive {
		s.meet(c)
	}
	return c
}

// linkCustomer links a customer with its tenant, which must exist.
func (s *state) linkCustomer(c *Customer) {
	c.LinkedMillis = s.meta.ClockMillis
	s.events.queue(VendorEvent{VendorID: c.VendorID, Kind: core.EventCustomerLinked, TenantID: c.TenantID, CRMAccount: c.CRMAccount})
	if s.customers.link(c.TenantID, c.VendorID) == nil {
		l := &Link{TenantID: c.TenantID, VendorID: c.VendorID, LinkedMillis: s.meta.ClockMillis}
		s.customers.addLink(l)
		s.put(keyLink(l), l)
	}
	s.put(keyCustomer(c), c)
}

// releaseCustomer removes a customer that is not linked and has no license left that is
// waiting for it: a mistyped tenant id must not block a CRM account forever.
func (s *state) releaseCustomer(vendor core.VendorID, account string) {
	c := s.customers.find(vendor, account)
	if c == nil || c.LinkedMillis != 0 {
		return
	}
	for _, l := range s.licenses.byTenant[c.TenantID] {
		if l.VendorID == vendor && l.Account() == account && !l.over() {
			return
		}
	}
	s.customers.remove(c)
	s.out.Delete(keyCustomer(c))
	s.withdraw(c.TenantID, vendor)
}

// partCustomers removes the customers and links of a tenant that is being removed, so that
// their CRM accounts can be used for another tenant.
func (s *state) partCustomers(id core.TenantID) {
	for _, l := range slices.Clone(s.customers.byTenant[id]) {
		for _, c := range slices.Clone(s.customers.byVendor[l.VendorID]) {
			if c.TenantID == id {
				s.customers.remove(c)
				s.out.Delete(keyCustomer(c))
			}
		}
		s.customers.removeLink(l)
		s.out.Delete(keyLink(l))
	}
}

// blocked reports whether a tenant has blocked a vendor.
func (s *state) blocked(tenant core.TenantID, vendor core.VendorID) bool {
	l := s.customers.link(tenant, vendor)
	return l != nil && l.BlockedMillis != 0
}

// provisionsAlone reports whether a customer's licenses (nil: a new customer) are provisioned
// as soon as they are generated.
func (s *state) provisionsAlone(v *Vendor, c *Customer) bool {
	if c != nil && c.AutoProvision != SwitchUnset {
		return c.AutoProvision == SwitchOn
	}
	return v.provisionsAlone()
}

func (s *state) found(c *Customer) FoundCustomer {
	f := FoundCustomer{Customer: *c, Blocked: s.blocked(c.TenantID, c.VendorID)}
	if t := s.tenants[c.TenantID]; t != nil {
		f.Tenant = *t
	}
	return f
}

// setCustomer sets a customer's auto-provisioning.
func (s *state) setCustomer(p *SetCustomer) *CustomerResult {
	c := s.customer(p.VendorID, p.CRMAccount)
	if c == nil || c.LinkedMillis == 0 {
		return &CustomerResult{Code: core.NotFound, Detail: core.WhyCustomerMissing.Text()}
	}
	if p.AutoProvision > SwitchOff {
		return &CustomerResult{Code: core.InvalidField, Detail: core.WhyNotOneOf.In("auto_provision", true, false, "null")}
	}
	if c.AutoProvision != p.AutoProvision {
		c.AutoProvision = p.AutoProvision
		s.put(keyCustomer(c), c)
	}
	return &CustomerResult{Customer: s.found(c)}
}

// blockVendor blocks or unblocks a vendor.
func (s *state) blockVendor(p *BlockVendor) *LinkResult {
	l := s.customers.link(p.TenantID, p.VendorID)
	if l == nil {
		return &LinkResult{Code: core.NotFound, Detail: core.WhyLinkMissing.Text()}
	}
	if (l.BlockedMillis != 0) != p.Blocked {
		if l.BlockedMillis = 0; p.Blocked {
			l.BlockedMillis = s.meta.ClockMillis
			s.tellBlocked(l)
		}
		s.put(keyLink(l), l)
		if !p.Blocked && s.out.Format() >= 2 {
			s.deliver(slices.Clone(s.licenses.of(p.TenantID, p.VendorID)))
		}
	}
	if p.Blocked && p.EndLicenses && !s.revokeAll(s.licenses.of(p.TenantID, p.VendorID)) {
		return &LinkResult{Code: core.Overloaded, Detail: core.WhyLicensesEnd.Text(), Link: s.linked(l)}
	}
	return &LinkResult{Link: s.linked(l)}
}

// tellBlocked queues an event that tells a vendor that a tenant has blocked it. At most one is
// queued per hour, and at most one is waiting. Repeated blocking and unblocking conveys
// nothing new, and would otherwise flood the vendor's endpoints until they are disabled.
func (s *state) tellBlocked(l *Link) {
	now := s.meta.ClockMillis
	if l.NotifiedMillis != 0 && now < l.NotifiedMillis+core.BlockedEventPause.Milliseconds() {
		return
	}
	l.NotifiedMillis = now
	s.events.dropFirst(l.VendorID, func(e *VendorEvent) bool {
		return e.Kind == core.EventCustomerBlocked && e.TenantID == l.TenantID
	})
	s.events.queue(VendorEvent{VendorID: l.VendorID, Kind: core.EventCustomerBlocked, TenantID: l.TenantID})
}

// linkTold ends a link's saga. Repeating it changes nothing.
func (s *state) linkTold(p *LinkTold) *Ack {
	l := s.customers.link(p.TenantID, p.VendorID)
	if l == nil {
		return &Ack{Code: core.NotFound, Detail: core.WhyLinkMissing.Text()}
	}
	if !l.Told {
		s.customers.untold = removeBy(s.customers.untold, l, (*Link).compare)
		l.Told = true
		s.put(keyLink(l), l)
	}
	return &Ack{}
}

func (s *state) linked(l *Link) LinkedVendor {
	v := LinkedVendor{Link: *l, Licenses: s.licenses.held[linkKey{l.TenantID, l.VendorID}]}
	if vendor := s.vendors[l.VendorID]; vendor != nil {
		v.Name = vendor.Name
	}
	if r := s.registrations.byID[l.VendorID.Account()]; r != nil {
		v.Domain = r.Domain
	}
	return v
}

// customerPage answers QueryCustomers.
func (s *state) customerPage(q *ListCustomers) *CustomerPage {
	page := &CustomerPage{}
	of := s.customers.byVendor[q.VendorID]
	if q.CRMAccount != "" {
		if of = nil; s.customer(q.VendorID, q.CRMAccount) != nil {
			of = []*Customer{s.customer(q.VendorID, q.CRMAccount)}
		}
	}
	from, found := slices.BinarySearchFunc(of, q.Cursor, func(c *Customer, cursor string) int { return cmp.Compare(c.CRMAccount, cursor) })
	if found {
		from++
	}
	limit, name := pageSize(q.Limit), strings.ToLower(q.Name)
	for n, c := range of[from:] {
		if len(page.Items) == limit || n == maxScanned {
			page.Next = of[from+n-1].CRMAccount
			break
		}
		if c.LinkedMillis == 0 || (q.TenantID != "" && c.TenantID != q.TenantID) {
			continue
		}
		if f := s.found(c); name == "" || strings.Contains(strings.ToLower(c.Company), name) || strings.Contains(strings.ToLower(f.Tenant.Company), name) {
			page.Items = append(page.Items, f)
		}
	}
	return page
}

// linkPage answers QueryLinks.
func (s *state) linkPage(q *ListLinks) *LinkPage {
	page := &LinkPage{}
	of := s.customers.byTenant[q.TenantID]
	from, found := slices.BinarySearchFunc(of, q.Cursor, func(l *Link, cursor string) int { return cmp.Compare(string(l.VendorID), cursor) })
	if found {
		from++
	}
	for _, l := range of[from:] {
		if q.VendorID != "" && l.VendorID != q.VendorID {
			continue
		}
		if len(page.Items) == pageSize(q.Limit) {
			page.Next = string(page.Items[len(page.Items)-1].Link.VendorID)
			break
		}
		page.Items = append(page.Items, s.linked(l))
	}
	return page
}
