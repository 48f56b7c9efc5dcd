package directory

import (
	"cmp"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// licenseTable holds the licenses with their indexes. Before a license is changed, it is
// removed from the indexes that depend on its state (unlist), and afterwards it is put back
// (list).
type licenseTable struct {
	byID          map[core.LicenseID]*License
	byOpportunity map[opportunityKey][]*License // each ordered by id; all but one are annulled
	byVendor      map[core.VendorID][]*License  // each ordered by id
	byTenant      map[core.TenantID][]*License  // each ordered by id
	order         []*License                    // ordered by id
	products      []*License                    // ordered by tenant, vendor, product and id
	ending        []*License                    // those that will end or change, by dueMillis, then id
	unfinished    []*License                    // those whose group lags behind, by id
	unannounced   []*License                    // those whose next renewal is yet to be announced, by their end, then id
	waiting       map[core.VendorID]int         // licenses that wait, see waits
	held          map[linkKey]int64             // licenses that the tenant's group knows
}

// linkKey identifies a tenant's licenses from a vendor.
type linkKey struct {
	tenant core.TenantID
	vendor core.VendorID
}

// opportunityKey is the key by which generation is idempotent.
type opportunityKey struct {
	vendor      core.VendorID
	product     core.ProductID
	opportunity string
}

func newLicenseTable() licenseTable {
	return licenseTable{
		byID:          map[core.LicenseID]*License{},
		byOpportunity: map[opportunityKey][]*License{},
		byVendor:      map[core.VendorID][]*License{},
		byTenant:      map[core.TenantID][]*License{},
		waiting:       map[core.VendorID]int{},
		held:          map[linkKey]int64{},
	}
}

func (l *License) opportunity() opportunityKey {
	return opportunityKey{l.VendorID, l.ProductID, l.OpportunityID}
}

func (l *License) link() linkKey { return linkKey{l.TenantID, l.VendorID} }

func (l *License) compare(other *License) int { return cmp.Compare(l.ID, other.ID) }

// compareProduct orders a tenant's licenses of a product together.
func (l *License) compareProduct(other *License) int {
	return cmp.Or(
		cmp.Compare(l.TenantID, other.TenantID), cmp.Compare(l.VendorID, other.VendorID), cmp.Compare(l.ProductID, other.ProductID),
		cmp.Compare(l.ID, other.ID),
	)
}

func (l *License) compareEnd(other *License) int {
	return cmp.Or(cmp.Compare(l.dueMillis(), other.dueMillis()), cmp.Compare(l.ID, other.ID))
}

// dueMillis returns when the contract ends or, before that, an offer begins or a change of seats or terms applies; 0: never.
func (l *License) dueMillis() int64 {
	t, until := &l.Terms, l.Deal.OfferMillis
	if t.Raise.FormerQty != 0 || l.Deal.Kept != nil {
		until = t.Former.UntilMillis
	}
	if until != 0 && (t.EndMillis == 0 || until < t.EndMillis) {
		return until
	}
	return t.EndMillis
}

// over reports whether a license has ended. Only a canceled deletion brings one back, see reviewTenant.
func (l *License) over() bool {
	return l.Status == core.LicenseRevoked || l.Status == core.LicenseExpired
}

// refused reports whether a license's group refused it. Until it is provisioned again, it does
// not prevent other licenses from covering the same time.
func (l *License) refused() bool {
	return l.Refused > 0 && l.Revision == 0 && l.Status != core.LicenseWaitingForTenant
}

// lags reports whether the license's group has yet to learn of a revision.
func (l *License) lags() bool { return l.Revision > l.Synced }

// unfinished reports whether the license's saga has a step left.
func (l *License) unfinished() bool { return l.lags() || l.IsOffer() && !l.Deal.OfferTold }

// waits reports whether no group has been told of the license, because its tenant does not
// exist yet or its vendor has not provisioned it.
func (l *License) waits() bool { return l.Revision == 0 && !l.over() }

// ends reports whether the license needs action at dueMillis. A license that is being
// provisioned first has to reach its group.
func (l *License) ends() bool {
	return l.dueMillis() != 0 && !l.over() && (l.Synced > 0 || l.Revision == 0)
}

// insertBy inserts v into a sorted slice that does not contain it.
func insertBy[T any](sorted []T, v T, compare func(T, T) int) []T {
	at, _ := slices.BinarySearchFunc(sorted, v, compare)
	return slices.Insert(sorted, at, v)
}

// removeBy removes v from a sorted slice, if present.
func removeBy[T any](sorted []T, v T, compare func(T, T) int) []T {
	if at, found := slices.BinarySearchFunc(sorted, v, compare); found {
		return slices.Delete(sorted, at, at+1)
	}
	return sorted
}

// add adds new licenses, ordered by id, of one tenant and vendor to the table.
func (t *licenseTable) add(fresh ...*License) {
	if len(fresh) == 0 {
		return
	}
	of := fresh[0].link()
	t.byVendor[of.vendor] = fsm.Merge(t.byVendor[of.vendor], fresh, (*License).compare)
	t.byTenant[of.tenant] = fsm.Merge(t.byTenant[of.tenant], fresh, (*License).compare)
	t.order = fsm.Merge(t.order, fresh, (*License).compare)
	for _, l := range fresh {
		t.byID[l.ID] = l
		if l.CRMAccount != "" {
			t.byOpportunity[l.opportunity()] = insertBy(t.byOpportunity[l.opportunity()], l, (*License).compare)
		}
		t.list(l)
	}
	slices.SortFunc(fresh, (*License).compareProduct)
	t.products = fsm.Merge(t.products, fresh, (*License).compareProduct)
}

// ofProduct returns a tenant's licenses of a vendor's product, ordered by id.
func (t *licenseTable) ofProduct(tenant core.TenantID, vendor core.VendorID, product core.ProductID) Product {
	first := &License{TenantID: tenant, VendorID: vendor, ProductID: product}
	from, _ := slices.BinarySearchFunc(t.products, first, (*License).compareProduct)
	to := from
	for to < len(t.products) && t.products[to].ProductID == product && t.products[to].link() == first.link() {
		to++
	}
	return t.products[from:to]
}

// of returns a tenant's licenses from a vendor, ordered by product and id.
func (t *licenseTable) of(tenant core.TenantID, vendor core.VendorID) []*License {
	first := &License{TenantID: tenant, VendorID: vendor}
	from, _ := slices.BinarySearchFunc(t.products, first, (*License).compareProduct)
	to := from
	for to < len(t.products) && t.products[to].link() == first.link() {
		to++
	}
	return t.products[from:to]
}

// beside returns l and the other licenses of its product and tenant, ordered by id.
func (t *licenseTable) beside(l *License) Product {
	return t.ofProduct(l.TenantID, l.VendorID, l.ProductID)
}

// remove is the inverse of add.
func (t *licenseTable) remove(l *License) {
	t.unlist(l)
	t.order = removeBy(t.order, l, (*License).compare)
	t.byTenant[l.TenantID] = removeBy(t.byTenant[l.TenantID], l, (*License).compare)
	t.byVendor[l.VendorID] = removeBy(t.byVendor[l.VendorID], l, (*License).compare)
	t.products = removeBy(t.products, l, (*License).compareProduct)
	key := l.opportunity()
	if t.byOpportunity[key] = removeBy(t.byOpportunity[key], l, (*License).compare); len(t.byOpportunity[key]) == 0 {
		delete(t.byOpportunity, key)
	}
	delete(t.byID, l.ID)
}

// list adds l to the indexes that depend on its state.
func (t *licenseTable) list(l *License) {
	if l.ends() {
		t.ending = insertBy(t.ending, l, (*License).compareEnd)
	}
	if l.unfinished() {
		t.unfinished = insertBy(t.unfinished, l, (*License).compare)
	}
	if l.unannounced() {
		t.unannounced = insertBy(t.unannounced, l, (*License).compareRenewal)
	}
	if l.waits() {
		t.waiting[l.VendorID]++
	}
	if l.Synced > 0 {
		t.held[l.link()]++
	}
}

// unlist is the inverse of list.
func (t *licenseTable) unlist(l *License) {
	if l.ends() {
		t.ending = removeBy(t.ending, l, (*License).compareEnd)
	}
	if l.unfinished() {
		t.unfinished = removeBy(t.unfinished, l, (*License).compare)
	}
	if l.unannounced() {
		t.unannounced = removeBy(t.unannounced, l, (*License).compareRenewal)
	}
	if l.waits() {
		t.waiting[l.VendorID]--
	}
	if l.Synced > 0 {
		t.held[l.link()]--
	}
}

func keyLicense(id core.LicenseID) []byte { return append([]byte{kindLicense}, id...) }

// changeLicense calls change to modify l, and updates the table and the record on disk. A
// license's identity (ids, vendor, tenant, opportunity, product) stays, but see handOver.
func (s *state) changeLicense(l *License, change func()) {
	was := l.facts()
	s.licenses.unlist(l)
	change()
	s.licenses.list(l)
	s.put(keyLicense(l.ID), l)
	if l.facts() != was {
		s.touch(l)
	}
}

// inTheWay returns a license of the same tenant, vendor and product whose contract overlaps
// these terms, or nil. A refused license also counts, since it may still be provisioned.
func (t *licenseTable) inTheWay(tenant core.TenantID, vendor core.VendorID, product core.ProductID, terms *license.Contract) *License {
	for _, o := range t.ofProduct(tenant, vendor, product) {
		if o.Status != core.LicenseRevoked && overlap(terms, &o.Terms) {
			return o
		}
	}
	return nil
}
