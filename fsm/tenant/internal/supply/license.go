package supply

import (
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// License adds seats to its pool for a time, and holds their usage counters.
type License struct {
	license.License
	number uint32
	line   *Line

	successor, predecessor *License // see successor.go; nil: none

	serving bool // its line grants seats from it

	// Only the ledger of package seats changes these.
	InUse     core.Pool
	Aside     core.Pool // offered, or lingering
	Borrowed  int64
	Declining int64 // committed seats of leases that decline overage, except for borrowed ones
	Surplus   int64 // committed seats of leases that are in a grace period although it is in force
	Counting  int64 // overage seats past their free minutes, under a meter of time

	Usage usage.Counters

	Watchers *license.Watchers // nil: nobody waits for a mail about a free seat

	minClient   *keys.MinClient       // nil: any client library
	Versions    *license.VersionRange // nil: any version
	weights     []Weight              // in order of product
	lastVersion string                // the version that lastVerdict is for
	lastVerdict core.Code
	lastFormat  fsm.Format

	Dirty bool // its usage is yet to be written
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

// StatusAt returns the public status of a license.
func (l *License) StatusAt(clock int64) core.LicenseStatus {
	if l.Status != core.LicenseRevoked && l.Ended(clock) {
		return core.LicenseExpired
	}
	return l.Status
}

// defers reports whether an add-on has inherited a term, and therefore follows its current base license for that term.
func (l *License) defers(term license.AmendFields) bool {
	return l.Inherited&term != 0 && l.line.lead.serving && !l.line.lead.AddOn
}

// Attributes returns the license's attributes. An add-on without its own uses those of its base license.
func (l *License) Attributes() string {
	if l.AddOn && l.Seats.Attributes == "" && !l.line.lead.AddOn || l.defers(license.AmendAttributes) {
		return l.line.lead.Seats.Attributes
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

// AcceptsVersion checks an application's version against the license's constraint, by the rules of
// a format.
func (l *License) AcceptsVersion(version string, f fsm.Format) (core.Code, string) {
	if l.Versions == nil || version == "" {
		return core.OK, ""
	}
	if l.lastVersion != version || l.lastFormat != f {
		l.lastVersion, l.lastFormat, l.lastVerdict = version, f, l.Versions.Check(version, f)
	}
	return versionRefusal(l.lastVerdict, l.Constraint)
}

// Covers is AcceptsVersion for queries, which must not write to its cache.
func (l *License) Covers(version string) bool {
	return l.Versions == nil || version == "" || l.Versions.Check(version, PooledFormat) == core.OK
}

// Lends checks whether the license allows borrowing for the given duration.
func (l *License) Lends(millis int64) (core.Code, string) {
	switch days := int64(l.Seats.BorrowDays); {
	case days == 0:
		return core.BorrowNotAllowed, core.WhyNoBorrowing.Text()
	case millis > days*calendar.Day:
		return core.BorrowNotAllowed, core.WhyBorrowTooLong.Text(days)
	}
	return core.OK, ""
}

// RoomBeside returns the license's seats that are free beside those taken.
func (l *License) RoomBeside(taken core.Pool) core.Pool {
	free := taken.Available(l.Entitlement())
	commit := min(free, max(0, l.CommitQty-taken.Commit))
	return core.Pool{Commit: commit, Overage: free - commit}
}

// Overbooked reports whether a license has more seats set aside than are left beside those in use.
func (l *License) Overbooked() bool {
	room := l.RoomBeside(l.InUse)
	return l.Aside.Commit > room.Commit || l.Aside.InUse() > room.InUse()
}

// Number returns the license's number within its tenant, from 1.
func (l *License) Number() uint32 { return l.number }

// Occupied returns the license's seats in use.
func (l *License) Occupied() core.Pool { return l.InUse }

// Serving reports whether the pool grants seats from the license.
func (l *License) Serving() bool { return l.serving }

// Successor returns the license that takes over all seats of l, or nil.
func (l *License) Successor() *License { return l.successor }

// Predecessor returns the license that l follows, or nil.
func (l *License) Predecessor() *License { return l.predecessor }

// Weights returns the license's weights, in order of product.
func (l *License) Weights() []Weight { return l.weights }

// MinClient returns the vendor's minimum versions of client libraries, or nil.
func (l *License) MinClient() *keys.MinClient { return l.minClient }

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

// Line returns the line of the license's product.
func (l *License) Line() *Line { return l.line }
