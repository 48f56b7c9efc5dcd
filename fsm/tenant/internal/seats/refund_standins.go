package seats

import (
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A refund also reasons about leases that have ended. A stand-in describes one as a Lease, so that it can be compared with live ones.
// No pool counts a stand-in, and it must never be given to the ledger.

// liveOrEnded returns a live lease, or a stand-in for an ended one whose expiry is its end. It returns nil if the lease is forgotten or left the pool.
func (rf *refunds) liveOrEnded(p *Pool, id core.LeaseID) (*Lease, error) {
	t := p.tenant
	if l := p.lease(uint64(id)); l != nil {
		return l, nil
	}
	rf.Budget -= endedCost
	found, err := rf.ledger.findEnded(t, uint64(id))
	if err != nil || !found || t.License(rf.ledger.record.License).ProductID != p.Lead().ProductID {
		return nil, err
	}
	r := &rf.ledger.record
	return &Lease{
		id: r.ID, pool: p, license: t.License(r.License).Succeeded(), key: t.Keys.ByNumber[r.Key-1], user: r.User, hostname: r.Hostname, notes: notesOf("", r.Version, r.Person),
		issued: r.IssuedMillis, expires: r.EndedMillis, extra: r.Extra,
	}, nil
}

// standInFor returns the dead lease of a backlog.
func (t *Tenant) standInFor(b *stored.Backlog) *Lease {
	lic := t.License(b.License)
	return &Lease{pool: PoolOf(lic), license: lic, key: t.Keys.ByNumber[b.Key-1], user: b.User, hostname: b.Hostname, commit: b.Commit, overage: b.Overage}
}

// standInFor returns a dead lease as if it had been in the pool of its restart.
func (r *restartElsewhere) standInFor(dead *Lease) *Lease {
	l := r.lease
	standIn := &Lease{id: dead.id, pool: l.pool, license: l.license, key: l.key, user: l.user, hostname: dead.hostname, commit: int32(r.count * l.units())}
	if dead.overage > 0 {
		standIn.commit, standIn.overage = 0, standIn.commit
	}
	return standIn
}

// asMetered returns a dead lease as it is before it passes its seats on. Exempt seats and those that were committed at its last sign
// of life count as committed, since it kept them from others.
func (l *Lease) asMetered() *Lease {
	if l.extra == nil || !l.pool.Timed() {
		return l
	}
	was, kept := *l, min(l.overage, int32(l.extra.Exempt+l.demoted()))
	was.commit, was.overage = l.commit+kept, l.overage-kept
	return &was
}
