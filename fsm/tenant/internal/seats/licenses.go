package seats

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// LoadLicense loads the next license of a tenant.
func (ps *Pools) LoadLicense(t *Tenant, number uint32, value []byte) error {
	lic := &License{tenant: t, number: number}
	if err := txn.Decode(&lic.License, value); err != nil {
		return err
	}
	if int(number) != len(t.LicenseByNumber)+1 {
		return fmt.Errorf("want license %d of the tenant", len(t.LicenseByNumber)+1)
	}
	if _, err := ps.Constraint(lic.Constraint, fsm.LatestFormat); err != nil {
		return err
	}
	ps.admitLicense(t, lic)
	return nil
}

// License adds seats to its pool for a time, and holds their usage counters.
type License struct {
	license.License
	number uint32
	tenant *Tenant
	pool   *Pool

	successor, predecessor *License // see successor.go; nil: none

	serving   bool      // in pool.force
	seats     core.Pool // in use
	aside     core.Pool // offered, or lingering
	borrowed  int64
	declining int64 // committed seats of leases that decline overage, except for borrowed ones
	surplus   int64 // committed seats of leases that are in the grace that noteSurplus starts
	counting  int64 // overage seats past their free minutes, under a meter of time

	Usage usage.Counters

	watchers *license.Watchers // nil: nobody waits for a mail about a free seat

	minClient   *keys.MinClient       // nil: any client library
	constraint  *license.VersionRange // nil: any version
	weights     []Weight              // in order of product
	lastVersion string                // the version that lastVerdict is for
	lastVerdict core.Code
	lastFormat  fsm.Format

	dirty bool
}

// Entitlement returns the license's seat limits.
func (l *License) Entitlement() core.Entitlement {
	return core.Entitlement{Total: l.Total, CommitQty: l.CommitQty, MaxOverage: l.MaxOverage}
}

// InForce reports whether seats of l may be granted at a time.
func (l *License) InForce(clock int64) bool {
	return l.Status == core.LicenseProvisioned && clock >= l.StartMillis && !l.Ended(clock)
}

// Ended reports whether a license's contract has ended.
func (l *License) Ended(clock int64) bool {
	return l.EndMillis != 0 && clock >= l.EndMillis && !l.AutoRenew
}

// Over reports whether a license has ended for good.
func (l *License) Over(clock int64) bool {
	return l.Status == core.LicenseRevoked || l.Ended(clock)
}

// WhyInactive says why a license is not in force.
func (l *License) WhyInactive(clock int64) string {
	switch {
	case l.Status == core.LicenseRevoked:
		return core.WhyLicenseRevoked.Text()
	case l.Ended(clock):
		return core.WhyLicenseEnded.Text(calendar.FormatDay(l.EndMillis - 1))
	case clock < l.StartMillis:
		return core.WhyLicenseBegins.Text(calendar.FormatDay(l.StartMillis))
	}
	return core.WhyLicenseSuspended.Text()
}

// statusAt returns the public status of a license.
func (l *License) statusAt(clock int64) core.LicenseStatus {
	if l.Status != core.LicenseRevoked && l.Ended(clock) {
		return core.LicenseExpired
	}
	return l.Status
}

// defers reports whether an add-on has inherited a term, and therefore follows its current base license for that term.
func (l *License) defers(term license.AmendFields) bool {
	return l.Inherited&term != 0 && l.pool.lead.serving && !l.pool.lead.AddOn
}

// attributes returns the license's attributes. An add-on without its own uses those of its base license.
func (l *License) attributes() string {
	if l.AddOn && l.Seats.Attributes == "" && !l.pool.lead.AddOn || l.defers(license.AmendAttributes) {
		return l.pool.lead.Seats.Attributes
	}
	return l.Seats.Attributes
}

// OverageFee returns what an overage use costs at a time.
func (l *License) OverageFee(clock int64) int64 {
	if clock < l.Former.UntilMillis {
		return l.Former.OverageFeeMinor
	}
	return l.OverageFeeMinor
}

// acceptsVersion checks an application's version against the license's constraint, by the rules of
// a format.
func (l *License) acceptsVersion(version string, f fsm.Format) (core.Code, string) {
	if l.constraint == nil || version == "" {
		return core.OK, ""
	}
	if l.lastVersion != version || l.lastFormat != f {
		l.lastVersion, l.lastFormat, l.lastVerdict = version, f, l.constraint.Check(version, f)
	}
	return versionRefusal(l.lastVerdict, l.Constraint)
}

// versionRefusal returns the code and detail for the verdict of a version range.
func versionRefusal(verdict core.Code, versions string) (core.Code, string) {
	switch verdict {
	case core.InvalidField:
		return verdict, core.WhyNotAVersion.In("version")
	case core.VersionNotAllowed:
		return verdict, core.WhyVersionNotCovered.Text(versions)
	}
	return core.OK, ""
}

// Provision creates a license that has passed every check.
func (ps *Pools) Provision(t *Tenant, p *license.License) *License {
	l := &License{
		License: *p, number: uint32(len(t.LicenseByNumber)) + 1, tenant: t,
		Usage: usage.Counters{Month: usage.Record{Period: ps.Month(), ChangedMillis: ps.Now}},
	}
	l.EndedMillis, l.Follows = 0, 0
	ps.admitLicense(t, l)
	ps.ledger.storeLicense(l)
	if ps.Pooling {
		ps.merge(l)
	}
	ps.ledger.touchLicense(l)
	return l
}

// admitLicense adds a license to all tables except the order by id, with a pool of its own. Its constraint must be
// valid.
func (ps *Pools) admitLicense(t *Tenant, l *License) {
	l.pool = &Pool{tenant: t, number: l.number, licenses: []*License{l}, heapPos: -1}
	t.unpooled++
	ps.shareTexts(l)
	t.LicenseByNumber = append(t.LicenseByNumber, l)
	t.Licenses[l.ID] = l
	l.minClient = t.MinClientOf(l.VendorID, l.ProductID)
	t.Products[l.ProductID], t.usual = append(t.Products[l.ProductID], l), usual{}
	l.pool.survey()
}

// Order merges new licenses into the order by id.
func (t *Tenant) Order(fresh []*License) {
	byID := func(a, b *License) int { return strings.Compare(string(a.ID), string(b.ID)) }
	slices.SortFunc(fresh, byID)
	t.LicenseOrder = fsm.Merge(t.LicenseOrder, fresh, byID)
}

// shareTexts interns the license's strings, since many licenses share those of a few vendors.
func (ps *Pools) shareTexts(l *License) {
	l.VendorID = core.VendorID(ps.share(string(l.VendorID)))
	l.Currency = core.Currency(ps.share(string(l.Currency)))
	l.Status = core.LicenseStatus(ps.share(string(l.Status)))
	l.Constraint = ps.share(l.Constraint)
	l.constraint, _ = ps.Constraint(l.Constraint, fsm.LatestFormat)
	l.lastVersion, l.lastVerdict = "", core.OK
	l.Seats.Weights, l.Seats.Attributes = license.Weights(ps.share(string(l.Seats.Weights))), ps.share(l.Seats.Attributes)
	ps.listWeights(l)
}

// share returns the interned copy of a string that many licenses have in common.
func (ps *Pools) share(text string) string {
	if shared, ok := ps.texts[text]; ok {
		return shared
	}
	ps.texts[text] = text
	return text
}

// Constraint parses a version range once for all licenses that use it.
func (ps *Pools) Constraint(text string, f fsm.Format) (*license.VersionRange, error) {
	if text == "" {
		return nil, nil
	}
	if c := ps.constraints[text]; c != nil {
		return c, nil
	}
	c, err := license.ParseVersionRange(text, f)
	if err != nil {
		return nil, err
	}
	ps.constraints[text] = c
	return c, nil
}

// MinClientOf returns the minimum client version for a vendor's product, or nil.
func (t *Tenant) MinClientOf(vendor core.VendorID, product core.ProductID) *keys.MinClient {
	for _, f := range t.MinClients {
		if f.ProductID == product && f.VendorID == vendor {
			return f
		}
	}
	return nil
}

// AdmitMinClient applies a minimum client version to the licenses of its product.
func (t *Tenant) AdmitMinClient(f *keys.MinClient) {
	t.MinClients = append(t.MinClients, f)
	for _, l := range t.Products[f.ProductID] {
		if l.VendorID == f.VendorID {
			l.minClient = f
		}
	}
}

// Revise replaces the changeable fields of a license with immediate effect, and returns the previous record.
func (ps *Pools) Revise(l *License, next *license.License) license.License {
	ps.catchUp(l)
	ps.ledger.accrue(l)
	p, before, was := l.pool, l.License, l.pool.effectiveTerms()
	ps.meters.chargeHoursBegun(p)
	next.VendorID, next.ProductID, next.Notified, next.AddOn, next.Follows = l.VendorID, l.ProductID, l.Notified, l.AddOn, l.Follows
	if l.serving && (len(p.leases) > 0 || p.index != nil && len(p.index.meters) > 0) { // the contract began while the amendment was in flight
		next.Seats.Metering = l.Seats.Metering
	}
	l.License = *next
	ps.shareTexts(l)
	if p.pooled {
		l.noteEnd(ps.Now, &before)
		ps.refresh(p, was)
	} else {
		p.survey()
		ps.queue.limitLingering(p)
		ps.ledger.markDirty(p)
	}
	ps.ledger.storeLicense(l)
	return before
}

// Watch sets who is mailed when the license has a free seat. A nil w removes all watchers.
func (l *License) Watch(w *license.Watchers) {
	if l.watchers != nil {
		l.pool.watched--
	}
	l.watchers = w
	if w != nil {
		l.pool.watched++
	}
}
