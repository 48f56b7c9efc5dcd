package seats

import (
	"cmp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/intents"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Lease is a live lease, except in refund_standins.go and in a trial. There are often a million of them, so it has no maps or slices.
type Lease struct {
	id      uint64
	pool    *Pool
	license *supply.License // the license that serves it, or the first of several
	key     *keys.Key
	extra   *stored.Extra // nil: a plain lease

	older, newer *Lease // the next live leases of its user, of whatever pool

	user        string
	hostname    string
	fingerprint string
	notes       *leaseNotes // nil if metadata and version are empty

	issued  int64 // Unix ms
	expires int64 // Unix ms, without the grace period after a time without a leader
	bound   int64 // lower bound of its expiry, the heap key

	intent   intents.Key // as sent, not scoped to the key
	bodyHash uint64

	commit  int32 // seats, ≤ MaxSeatsPerCheckout
	overage int32
	// takenOver is how many of its committed seats were granted as overage.
	takenOver int32
	ttl       int32 // ms, ≤ MaxTTL
	heapPos   int32 // in pool.leases
	slot      int32 // in leaseTable.order

	byClient bool
	ended    bool
	dirty    bool
	stored   bool // has been written to the store
	tracked  bool // its extra counts in its pool's index
}

// leaseNotes holds the fields that few checkouts set.
type leaseNotes struct{ metadata, version, person string }

func notesOf(metadata, version, person string) *leaseNotes {
	if metadata == "" && version == "" && person == "" {
		return nil
	}
	return &leaseNotes{metadata, version, person}
}

func (l *Lease) metadata() string {
	if l.notes == nil {
		return ""
	}
	return l.notes.metadata
}

func (l *Lease) version() string {
	if l.notes == nil {
		return ""
	}
	return l.notes.version
}

// person returns what its seats are counted under, unless that is its user.
func (l *Lease) person() string { return cmp.Or(l.notes, &leaseNotes{}).person }

// ownSeats returns the seats that a lease takes from its pool.
func (l *Lease) ownSeats() int64 { return int64(l.commit) + int64(l.overage) }

// seats returns the seats that the lease was granted, including shared ones.
func (l *Lease) seats() int64 {
	if l.extra != nil {
		return l.ownSeats() + l.extra.Shared
	}
	return l.ownSeats()
}

// requester is small enough to be inlined, so that a result that does not escape stays off the heap.
func (l *Lease) requester() *rules.Requester { return l.describe(new(rules.Requester)) }

func (l *Lease) describe(a *rules.Requester) *rules.Requester {
	*a = rules.Requester{Key: l.key, Version: l.version(), Person: l.person(), Sent: l.user, SentHost: l.hostname}
	if l.extra != nil {
		a.SentProject = l.extra.Project
		if l.extra.Weighed != nil {
			a.Products = []string{l.extra.Weighed.Product}
		}
	}
	a.Lower()
	return a
}

// plainExtra is the empty Extra of a plain lease. It must not be modified.
var plainExtra stored.Extra

// orPlain returns a lease's extras for reading, whether or not it has any.
func (l *Lease) orPlain() *stored.Extra { return cmp.Or(l.extra, &plainExtra) }

// alone reports whether a live lease is its user's only one.
func (l *Lease) alone() bool { return l.older == nil && l.newer == nil }

// lastSign returns when a lease was granted or last extended.
func (l *Lease) lastSign() int64 { return l.expires - int64(l.ttl) }

func (l *Lease) holder() holder { return holder{l.pool, l.key, l.user} }

// holder identifies a user of a pool: a person or a service, with a key.
type holder struct {
	pool *Pool
	key  *keys.Key
	user string
}

func (l *Lease) cause() license.Cause {
	if l.extra == nil {
		return license.Cause{User: cmp.Or(l.person(), l.user)}
	}
	c := license.Cause{User: cmp.Or(l.person(), l.user), Project: l.extra.Project}
	if l.weighed() != nil {
		c.ProductID, c.Version = l.Product(), l.version()
	}
	return c
}

// Public returns the public view of a live lease, with its effective expiry.
func (d Decider) Public(l *Lease) license.Lease {
	shown := license.Lease{
		ID: core.LeaseID(l.id), LicenseID: l.license.ID, VendorID: l.license.VendorID, ProductID: l.license.ProductID,
		KeyID: l.key.ID, User: l.user, Hostname: l.hostname, Fingerprint: l.fingerprint,
		Count: l.ownSeats(), OverageCount: int64(l.overage), TTLMillis: int64(l.ttl),
		IssuedMillis: l.issued, ExpiresMillis: d.expiry(l), Version: l.version(),
	}
	showExtra(l.extra, l.license, &shown)
	if !l.ended {
		d.warnOfEnd(l, &shown)
	}
	return shown
}

func (d Decider) endedPublic(l *Lease, reason core.EndReason) license.Lease {
	p := d.Public(l)
	p.ExpiresMillis = l.expires
	p.EndedMillis, p.End = d.Now, reason
	return p
}

// publicRecord returns the public view of a lease record.
func (t *Tenant) publicRecord(r *stored.Lease) license.Lease {
	lic, k := t.LicenseByNumber[r.License-1], t.Keys.ByNumber[r.Key-1]
	shown := license.Lease{
		ID: core.LeaseID(r.ID), LicenseID: lic.ID, VendorID: lic.VendorID, ProductID: lic.ProductID,
		KeyID: k.ID, User: r.User, Hostname: r.Hostname, Fingerprint: r.Fingerprint,
		Count: r.CommitSeats + r.OverageSeats, OverageCount: r.OverageSeats, TTLMillis: r.TTLMillis,
		IssuedMillis: r.IssuedMillis, ExpiresMillis: r.ExpiresMillis, EndedMillis: r.EndedMillis, End: r.End, Version: r.Version,
	}
	showExtra(r.Extra, lic, &shown)
	return shown
}

// showExtra completes the public view of a lease. On entry, to.Count must be the lease's own seats. x may be nil.
func showExtra(x *stored.Extra, lic *supply.License, to *license.Lease) {
	attributes := lic.Attributes()
	if x == nil {
		if attributes != "" {
			to.Extra = &license.LeaseExtra{Attributes: attributes}
		}
		return
	}
	if x.Spelled != "" {
		to.ProductID = core.ProductID(x.Spelled)
	}
	if !isWorthShowing(x) && attributes == "" {
		return
	}
	to.Count += x.Shared
	to.Extra = &license.LeaseExtra{
		Project: x.Project, SharedCount: x.Shared, Borrowed: x.Borrowed, IdleMillis: x.IdleMillis, Shortened: x.Shortened, Machine: x.Machine, Attributes: attributes,
	}
	for _, s := range x.Allocations {
		to.Extra.Parts = append(to.Extra.Parts, license.LeasePart{LicenseID: TenantOf(lic).License(s.License).ID, Count: s.Commit + s.Overage, OverageCount: s.Overage})
	}
	if w := x.Weighed; w != nil {
		to.Extra.Pool, to.Extra.Units = lic.ProductID, to.Count
		to.ProductID, to.Count = core.ProductID(cmp.Or(x.Spelled, w.Product)), to.Count/w.Units
	}
	if x.Borrowed {
		to.Extra.Versions = lic.Constraint
		if x.Weighed != nil {
			w, _, _ := PoolOf(lic).WeightOf(core.ProductID(x.Weighed.Product), to.Version)
			if w = cmp.Or(w, lic.WeightOf(core.ProductID(x.Weighed.Product))); w != nil {
				to.Extra.Versions = cmp.Or(w.Versions, lic.Constraint)
			}
		}
	}
	if x.Job.Parts > 0 {
		to.Extra.Job = to.ID - core.LeaseID(x.Job.Part)
	}
}

// isWorthShowing reports whether a lease's extras have anything that its public view shows.
func isWorthShowing(x *stored.Extra) bool {
	asked := x.Project != "" || x.Borrowed || x.Job.Parts > 0
	granted := x.Shared != 0 || x.Allocations != nil || x.Weighed != nil
	return asked || granted || x.IdleMillis != 0
}

// warnOfEnd adds the end of a live lease's licenses to its public view, if that end is near or past.
func (d Decider) warnOfEnd(l *Lease, to *license.Lease) {
	lic := cmp.Or(l.ending(d.Now), l.sharedEnding(d.Now))
	if lic == nil {
		lic = l.leftBehindBy(d.Now + core.EndWarning.Milliseconds())
	}
	if last := l.pool.Last; lic == nil && last != nil && last.EndMillis-d.Now <= core.EndWarning.Milliseconds() {
		lic = last
	}
	if lic != nil && !lic.Over(d.Now) && l.pool.tenant.spansPools() && l.goesOnAt(lic.EndMillis) {
		lic = nil
	}
	var ends int64
	grace := l.surplusEnd()
	switch {
	case lic != nil && lic.GraceEnd() <= grace:
		ends, grace = lic.EndedAt(), lic.GraceEnd()
	case grace != calendar.Never:
		ends = l.extra.Surplus
	default:
		return
	}
	if to.Extra == nil {
		to.Extra = &license.LeaseExtra{}
	}
	to.Extra.EndsMillis, to.Extra.GraceMillis = ends, grace
}
