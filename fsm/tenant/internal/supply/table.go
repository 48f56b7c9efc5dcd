package supply

import (
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Table has a tenant's licenses, and its settings for them.
type Table struct {
	Settings        license.Rules
	Licenses        map[core.LicenseID]*License
	Products        map[core.ProductID][]*License // in order of creation
	Weighing        map[core.ProductID][]*License // those with a weight for a product, likewise
	LicenseByNumber []*License                    // [number − 1]
	LicenseOrder    []*License                    // by id
	MinClients      []*keys.MinClient             // ordered by number, which is creation order
	Usual           Usual
	Format          *fsm.Format // the machine's
}

// Use notes the license that a checkout has used.
func (t *Table) Use(l *License) {
	if t.Usual.License != l {
		t.Usual.License, t.Usual.Licenses = l, t.Products[l.ProductID]
	}
}

// Usual caches what a tenant's last checkout used, to save the next one some look-ups. It is not part of the state.
type Usual struct {
	License  *License
	Licenses []*License // of its product
}

func (t *Table) productLicenses(product core.ProductID) []*License {
	if l := t.Usual.License; l != nil && l.ProductID == product {
		return t.Usual.Licenses
	}
	return t.Products[product]
}

// License returns the tenant's license with the given number, which must exist.
func (t *Table) License(number uint32) *License { return t.LicenseByNumber[number-1] }

// LacksLicense reports whether no license has a number.
func (t *Table) LacksLicense(number uint32) bool {
	return number == 0 || int(number) > len(t.LicenseByNumber)
}

// LacksAllocations reports whether some allocations name a missing license.
func (t *Table) LacksAllocations(allocations []stored.Allocation) bool {
	return slices.ContainsFunc(allocations, func(s stored.Allocation) bool { return t.LacksLicense(s.License) })
}

// Order merges new licenses into the order by id.
func (t *Table) Order(fresh []*License) {
	byID := func(a, b *License) int { return strings.Compare(string(a.ID), string(b.ID)) }
	slices.SortFunc(fresh, byID)
	t.LicenseOrder = fsm.Merge(t.LicenseOrder, fresh, byID)
}

// MinClientOf returns the minimum client version for a vendor's product, or nil.
func (t *Table) MinClientOf(vendor core.VendorID, product core.ProductID) *keys.MinClient {
	for _, f := range t.MinClients {
		if f.ProductID == product && f.VendorID == vendor {
			return f
		}
	}
	return nil
}

// AdmitMinClient applies a minimum client version to the licenses of its product.
func (t *Table) AdmitMinClient(f *keys.MinClient) {
	t.MinClients = append(t.MinClients, f)
	for _, l := range t.Products[f.ProductID] {
		if l.VendorID == f.VendorID {
			l.minClient = f
		}
	}
}

// Moment is the time and the format by which the engine decides.
type Moment struct {
	usage.Clock
	LeadSince int64 // clock at the latest Lead
	Pooling   bool  // the format has a pool for each product
	Format    fsm.Format
}

// Behavior is a change to how entries apply. Its value is the first format that has it.
type Behavior fsm.Format

// Has reports whether the entry that is being applied has a behavior.
func (d *Moment) Has(b Behavior) bool { return d.Format >= fsm.Format(b) }

// PooledFormat is the first format with one pool for each product.
const PooledFormat = 3

// FindLicense finds the license in force for a product. If there is none, it returns the latest license along with the refusal.
func (d *Moment) FindLicense(t *Table, vendor core.VendorID, product core.ProductID) (*License, core.Code, string) {
	var latest, current *License
	several := false
	for _, l := range t.productLicenses(product) {
		if vendor != "" && l.VendorID != vendor {
			continue
		}
		if latest == nil || l.StartMillis >= latest.StartMillis {
			latest = l
		}
		if !l.InForce(d.Now) {
			continue
		}
		if current != nil && current.VendorID != l.VendorID {
			several = true
			if current.VendorID == t.Settings.VendorOf(product) {
				continue
			}
		}
		if current != nil && current.line == l.line && l.AddOn {
			continue
		}
		current = l
	}
	switch {
	case several && current.VendorID != t.Settings.VendorOf(product):
		return nil, core.InvalidField, core.WhySeveralVendors.In("vendor_id")
	case current != nil:
		return current, core.OK, ""
	case latest != nil:
		return latest, core.LicenseNotActive, ""
	}
	return nil, core.ProductNotFound, ""
}

// Known returns a product as the tenant's licenses spell it. Imports make ids lower case, while applications keep their own spelling.
func (d *Moment) Known(t *Table, product core.ProductID) core.ProductID {
	has := func(id core.ProductID) bool { return t.productLicenses(id) != nil || t.Weighing[id] != nil }
	if !d.Pooling || has(product) {
		return product
	}
	if lower := core.ProductID(core.LowerName(string(product))); has(lower) {
		return lower
	}
	return product
}

// IsPlain reports whether only a product's own licenses can serve it. own is the result of looking those up.
func (d *Moment) IsPlain(t *Table, product core.ProductID, own core.Code) bool {
	return t.Weighing[product] == nil && (own != core.ProductNotFound || d.Known(t, product) == product)
}

// LicenseOf returns the license that a refused checkout is recorded for, or nil.
func (d *Moment) LicenseOf(t *Table, c *license.Checkout) *License {
	product := d.Known(t, c.ProductID)
	own, code, _ := d.FindLicense(t, c.VendorID, product)
	for _, l := range t.Weighing[product] {
		if (c.VendorID == "" || c.VendorID == l.VendorID) && code != core.OK && (own == nil || l.serving) {
			return l
		}
	}
	return own
}

// VendorFor returns the vendor whose licenses serve a product that has weights, or "" if none is in force. ok is false if several could.
func (d *Moment) VendorFor(t *Table, product core.ProductID) (vendor core.VendorID, ok bool) {
	ok = true
	for _, l := range slices.Concat(t.Products[product], t.Weighing[product]) {
		switch {
		case !l.InForce(d.Now):
		case l.VendorID == t.Settings.VendorOf(product):
			return l.VendorID, true
		case vendor == "":
			vendor = l.VendorID
		case vendor != l.VendorID:
			ok = false
		}
	}
	return vendor, ok
}
