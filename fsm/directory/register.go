package directory

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	handle(OpRegister, (*state).register)
	handle(OpUnregister, (*state).unregister)
	handle(OpAdmit, (*state).admitTenant)
	handle(OpAdmitted, (*state).tenantAdmitted)
	answer(QueryRegistration, (*state).registration)
	answer(QueryRegistrations, (*state).unfinished)
	answer(QueryPending, (*state).pendingRegistrations)
	answer(QueryDomain, (*state).ofDomain)
	answer(QueryVacancy, (*state).vacancy)
}

const (
	// RegistrationLifeMillis is how long a registration's token is valid. After that the id
	// and the domain are free again.
	RegistrationLifeMillis = 7 * 24 * 60 * 60 * 1000
	// maxUnfinished bounds the answers to QueryRegistrations and QueryUnsettled.
	maxUnfinished = 100
)

// registrations holds the sign-ups and what they reserve.
type registrations struct {
	byID     map[core.TenantID]*Registration
	ids      []core.TenantID          // sorted
	byDomain map[string]core.TenantID // by domainKey; see claim
	byPrefix map[string]core.TenantID // vendors' license prefixes
	pending  []*Registration          // not verified, ordered by expiry, then id
	vendors  int                      // how many of pending are vendors'
	// looks counts the ids of tenants, vendors and registrations by skeleton, to detect
	// similar ones.
	looks map[string]int
}

func newRegistrations() registrations {
	return registrations{
		byID:     map[core.TenantID]*Registration{},
		byDomain: map[string]core.TenantID{},
		byPrefix: map[string]core.TenantID{},
		looks:    map[string]int{},
	}
}

func (r *Registration) compareExpiry(other *Registration) int {
	return cmp.Or(cmp.Compare(r.ExpiresMillis, other.ExpiresMillis), cmp.Compare(r.ID, other.ID))
}

// domainKey keeps the domains of vendors separate from those of tenants.
func domainKey(id core.TenantID, domain string) string {
	if _, isVendor := id.Vendor(); isVendor {
		return "@" + domain
	}
	return domain
}

// vendors returns 1 for a vendor's registration, else 0.
func (r *Registration) vendors() int {
	if _, isVendor := r.ID.Vendor(); isVendor {
		return 1
	}
	return 0
}

// waiting returns the number of pending registrations, either of vendors or of tenants.
func (g *registrations) waiting(vendors bool) int {
	if vendors {
		return g.vendors
	}
	return len(g.pending) - g.vendors
}

func (g *registrations) add(r *Registration) {
	g.byID[r.ID] = r
	g.ids = insertSorted(g.ids, r.ID)
	g.claim(r)
	if r.Prefix != "" {
		g.byPrefix[r.Prefix] = r.ID
	}
	g.looks[r.ID.Skeleton()]++
	if r.Status == RegistrationPending {
		at, _ := slices.BinarySearchFunc(g.pending, r, (*Registration).compareExpiry)
		g.pending = slices.Insert(g.pending, at, r)
		g.vendors += r.vendors()
	}
}

// claim records whose domain it is: that of the registration that has proved it, or else of one
// that is pending. Since format 2 the latter reserves nothing.
func (g *registrations) claim(r *Registration) {
	if key := domainKey(r.ID, r.Domain); r.Status != RegistrationPending || g.byDomain[key] == "" {
		g.byDomain[key] = r.ID
	}
}

// proved reports whether a registration has proved that the domain is its own.
func (g *registrations) proved(key string) bool {
	r := g.byID[g.byDomain[key]]
	return r != nil && r.Status != RegistrationPending
}

// settle removes r from the registrations that can expire.
func (g *registrations) settle(r *Registration) {
	if at, found := slices.BinarySearchFunc(g.pending, r, (*Registration).compareExpiry); found {
		g.pending = slices.Delete(g.pending, at, at+1)
		g.vendors -= r.vendors()
	}
}

func (s *state) removeRegistration(r *Registration) {
	g := &s.registrations
	g.settle(r)
	delete(g.byID, r.ID)
	if at, found := slices.BinarySearch(g.ids, r.ID); found {
		g.ids = slices.Delete(g.ids, at, at+1)
	}
	if key := domainKey(r.ID, r.Domain); g.byDomain[key] == r.ID {
		delete(g.byDomain, key)
	}
	if g.byPrefix[r.Prefix] == r.ID {
		delete(g.byPrefix, r.Prefix)
	}
	look := r.ID.Skeleton()
	if g.looks[look]--; g.looks[look] <= 0 {
		delete(g.looks, look)
	}
	s.out.Delete(keyRegistration(r.ID))
}

// expireRegistrations removes pending registrations whose tokens have expired.
func (s *state) expireRegistrations() {
	for pending := s.registrations.pending; len(pending) > 0 && pending[0].ExpiresMillis <= s.meta.ClockMillis; pending = s.registrations.pending {
		s.removeRegistration(pending[0])
	}
}

// register reserves the id, and chooses the group.
func (s *state) register(c *Register) *RegistrationResult {
	g := &s.registrations
	if known := g.byID[c.ID]; known != nil && known.Intent == c.Intent {
		return &RegistrationResult{Registration: *known}
	}
	if refusal := s.refuseRegistration(c); refusal != nil {
		return refusal
	}
	held := s.perGroup
	if _, isVendor := c.ID.Vendor(); isVendor {
		held = s.vendorsPerGroup
	}
	group := s.place(c.Region, func(id uint32) bool { return slices.Contains(c.Groups, id) }, held)
	if group == 0 {
		return &RegistrationResult{Code: core.RegionUnavailable, Detail: core.WhyRegionWithoutGroup.Text(c.Region)}
	}
	r := &Registration{
		Intent: c.Intent, ID: c.ID, Company: c.Company, Domain: c.Domain, Region: c.Region, Plan: c.Plan, Prefix: c.Prefix,
		EmailHash: c.EmailHash, Group: group, Status: RegistrationPending,
		CreatedMillis: s.meta.ClockMillis, ExpiresMillis: s.meta.ClockMillis + RegistrationLifeMillis,
	}
	g.add(r)
	s.put(keyRegistration(r.ID), r)
	return &RegistrationResult{Registration: *r}
}

// refuseRegistration returns why a registration is refused, or nil.
func (s *state) refuseRegistration(c *Register) *RegistrationResult {
	g := &s.registrations
	refuse := func(code core.Code, detail string) *RegistrationResult {
		return &RegistrationResult{Code: code, Detail: detail}
	}
	vendor, isVendor := c.ID.Vendor()
	invalidID, valid := c.ID.ValidateSignUp(), core.ValidateID(c.Plan) == nil && c.Prefix == ""
	if isVendor {
		invalidID, valid = vendor.ValidateSignUp(), c.Plan == "" && core.ValidateLicensePrefix(c.Prefix) == nil
	}
	switch {
	case invalidID != nil && isVendor:
		return refuse(core.InvalidField, core.WhyNotAVendorID.In("id"))
	case invalidID != nil:
		return refuse(core.InvalidField, core.WhyNotATenantID.In("id"))
	case c.Company == "" || s.tooLong(c.Company), c.Domain == "" || len(c.Domain) > 253, !valid:
		return refuse(core.InvalidField, core.WhyRegistrationInvalid.Text())
	case g.looks[c.ID.Skeleton()] > 0:
		return refuse(core.AlreadyExists, "id")
	case g.proved(domainKey(c.ID, c.Domain)), s.out.Format() < 2 && g.byDomain[domainKey(c.ID, c.Domain)] != "":
		return refuse(core.AlreadyExists, "domain")
	case isVendor && s.prefixTaken(c.Prefix):
		return refuse(core.AlreadyExists, "license_prefix")
	case g.waiting(isVendor) >= core.MaxPendingRegistrations:
		return refuse(core.Overloaded, core.WhyRegistrationsWait.Text())
	}
	return nil
}

// prefixTaken reports whether a license prefix belongs to a vendor, or is reserved for one
// that has signed up.
func (s *state) prefixTaken(prefix string) bool {
	return s.prefixes[prefix] != "" || s.registrations.byPrefix[prefix] != ""
}

// unregister cancels a pending registration.
func (s *state) unregister(c *Unregister) *Ack {
	if r := s.registrations.byID[c.ID]; r != nil && r.Intent == c.Intent && r.Status == RegistrationPending {
		s.removeRegistration(r)
	}
	return &Ack{}
}

// admitTenant creates the tenant of a verified registration, with the next customer id, or the
// vendor.
func (s *state) admitTenant(c *AdmitTenant) *TenantResult {
	r := s.registrations.byID[c.ID]
	if r == nil || r.Intent != c.Intent {
		return refuseTenant(core.TenantNotFound, core.WhyRegistrationMissing.Text())
	}
	if made := s.account(c.ID); made != nil {
		return &TenantResult{Tenant: *made} // operators can't use a registered id
	}
	if s.registrations.proved(domainKey(r.ID, r.Domain)) {
		return refuseTenant(core.AlreadyExists, DomainProved)
	}
	s.registrations.settle(r)
	r.Status = RegistrationVerified
	s.registrations.claim(r)
	s.put(keyRegistration(r.ID), r)
	if id, isVendor := r.ID.Vendor(); isVendor {
		v := &Vendor{
			ID: id, Name: r.Company, LicensePrefix: r.Prefix, Region: r.Region,
			Status: core.TenantPending, Group: r.Group, Epoch: firstEpoch, CreatedMillis: s.meta.ClockMillis,
			Settings: newVendorSettings(),
		}
		s.addVendor(v)
		s.put(keyVendor(v.ID), v)
		return &TenantResult{Tenant: v.Account()}
	}
	s.meta.Customers++
	t := &Tenant{
		ID: r.ID, CustomerID: fmt.Sprintf("CUST-%05d", s.meta.Customers), Company: r.Company, Region: r.Region, Plan: r.Plan,
		Status: core.TenantPending, Group: r.Group, Epoch: firstEpoch, CreatedMillis: s.meta.ClockMillis,
	}
	s.addTenant(t)
	s.put(keyTenant(t.ID), t)
	return &TenantResult{Tenant: *t}
}

// account returns a tenant by its id, or a vendor's account by its name; nil if there is none.
func (s *state) account(id core.TenantID) *Tenant {
	if vendor, ok := id.Vendor(); ok {
		if v := s.vendors[vendor]; v != nil {
			account := v.Account()
			return &account
		}
		return nil
	}
	return s.tenants[id]
}

// tenantAdmitted ends the saga. Repeating it changes nothing.
func (s *state) tenantAdmitted(c *TenantAdmitted) *Ack {
	r := s.registrations.byID[c.ID]
	if r == nil || r.Status == RegistrationPending {
		return &Ack{Code: core.TenantNotFound, Detail: core.WhyNothingUnderWay.Text()}
	}
	if r.Status == RegistrationVerified {
		r.Status = RegistrationDone
		s.put(keyRegistration(r.ID), r)
	}
	return &Ack{}
}

// registration answers QueryRegistration.
func (s *state) registration(q *GetTenant) *RegistrationResult {
	if r := s.registrations.byID[q.ID]; r != nil {
		return &RegistrationResult{Registration: *r}
	}
	return &RegistrationResult{Code: core.TenantNotFound}
}

// vacancy answers QueryVacancy.
func (s *state) vacancy(q *GetVacancy) *RegistrationResult {
	forAnother := func(c *Customer) bool { return c.TenantID == q.ID && c.Company != q.Company }
	if q.ID.ValidateSignUp() != nil || s.registrations.looks[q.ID.Skeleton()] > 0 || slices.ContainsFunc(s.customers.byVendor[q.VendorID], forAnother) {
		return &RegistrationResult{Code: core.AlreadyExists}
	}
	return &RegistrationResult{}
}

// ofDomain answers QueryDomain.
func (s *state) ofDomain(q *GetDomain) *RegistrationResult {
	var kind core.TenantID
	if q.Vendor {
		kind = core.VendorID("any").Account()
	}
	for domain := q.Domain; domain != ""; _, domain, _ = strings.Cut(domain, ".") {
		if key := domainKey(kind, domain); s.registrations.proved(key) {
			return s.registration(&GetTenant{ID: s.registrations.byDomain[key]})
		}
	}
	return &RegistrationResult{Code: core.TenantNotFound}
}

// unfinished answers QueryRegistrations.
func (s *state) unfinished(*fsm.Nothing) *Unfinished {
	result := &Unfinished{}
	for _, id := range s.registrations.ids {
		if s.registrations.byID[id].Status != RegistrationVerified || len(result.Items) == maxUnfinished {
			continue
		}
		if t := s.account(id); t != nil {
			result.Items = append(result.Items, *t)
		}
	}
	return result
}

// pendingRegistrations answers QueryPending.
func (s *state) pendingRegistrations(*fsm.Nothing) *PendingRegistrations {
	result := &PendingRegistrations{}
	for _, r := range s.registrations.pending {
		if r.ExpiresMillis > s.meta.ClockMillis {
			result.Items = append(result.Items, *r)
		}
	}
	return result
}

func keyRegistration(id core.TenantID) []byte {
	return append([]byte{kindRegistration}, id...)
}
