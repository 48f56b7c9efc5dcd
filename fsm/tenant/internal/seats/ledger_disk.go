package seats

import (
	"errors"
	"slices"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/intents"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
)

// forgetChanges drops a tenant's unwritten changes.
func (lg *Ledger) forgetChanges(t *Tenant) {
	lg.dirtyLicenses = slices.DeleteFunc(lg.dirtyLicenses, func(l *supply.License) bool { return TenantOf(l) == t })
	lg.dirtyLeases = slices.DeleteFunc(lg.dirtyLeases, func(l *Lease) bool { return l.pool.tenant == t })
}

// Unwritten returns about how many records WriteChanges would write.
func (lg *Ledger) Unwritten() int { return len(lg.dirtyLicenses) + len(lg.dirtyLeases) }

// WriteChanges writes the usage and the leases that have changed. write must not keep its arguments.
func (lg *Ledger) WriteChanges(write func(key, value []byte), f fsm.Format) {
	var key, value []byte
	set := func(k []byte, r msgp.Marshaler) {
		value = txn.Append(value[:0], r, f)
		write(k, value)
	}
	var latest usage.LatestRecord // reused for all licenses, as this runs many times a second
	for _, l := range lg.dirtyLicenses {
		l.Dirty = false
		key = layout.Key44(key, layout.PrefixLatest, TenantOf(l).Number, l.Number())
		set(key, l.Usage.Latest(&latest))
		if l.Usage.Recent != nil {
			lg.decider.SeriesOf(l).WriteUsers(set)
		}
	}
	var r stored.Lease
	for _, l := range lg.dirtyLeases {
		l.dirty = false
		if l.ended {
			continue
		}
		l.stored = true
		l.record(&r)
		key = layout.Key48(key, layout.PrefixLease, l.pool.tenant.Number, l.id)
		value = r.Encode(value, f)
		write(key, value)
	}
	lg.dirtyLicenses = container.Reuse(lg.dirtyLicenses)
	lg.dirtyLeases, lg.liveAndDirty = container.Reuse(lg.dirtyLeases), 0
}

func (lg *Ledger) touchLease(l *Lease) {
	if l.dirty {
		return
	}
	const fewest = 1024
	if len(lg.dirtyLeases) >= max(fewest, 2*lg.liveAndDirty) { // most leases end before they are written
		lg.dirtyLeases = slices.DeleteFunc(lg.dirtyLeases, func(l *Lease) bool { return l.ended })
		lg.liveAndDirty = len(lg.dirtyLeases)
	}
	l.dirty = true
	lg.dirtyLeases = append(lg.dirtyLeases, l)
}

func (lg *Ledger) touchLicense(l *supply.License) {
	if !l.Dirty {
		l.Dirty = true
		lg.dirtyLicenses = append(lg.dirtyLicenses, l)
	}
}

// findEnded looks up an ended lease and reads it into lg.record. Ended leases are bucketed by
// the hour in which they ended, so that whole hours can be dropped at once; Bloom filters keep
// lookups in the other buckets cheap.
func (lg *Ledger) findEnded(t *Tenant, id uint64) (bool, error) {
	if id == 0 || id > t.LeaseSequence {
		return false, nil
	}
	lists, err := lg.Store.Lists()
	if err != nil {
		return false, err
	}
	found := false
	hour := lg.Now / calendar.Hour
	for back := int64(0); back < stored.EndedBuckets && !found && err == nil; back++ {
		lg.keyBytes = stored.EndedKey(lg.keyBytes, hour-back, t.Number, id)
		found, err = lg.endedAmong(lists, lg.keyBytes, id)
	}
	if err = errors.Join(err, lists.Close()); err != nil {
		return false, err
	}
	return found && lg.Now-lg.record.EndedMillis < stored.EndedMemory, nil
}

// endedAmong looks for a lease in the list under key and reads it into lg.record.
func (lg *Ledger) endedAmong(lists *fsm.ListReader, key []byte, id uint64) (bool, error) {
	list, err := lists.Get(key)
	if err != nil {
		return false, err
	}
	for err := range stored.EndedLeases(list, &lg.record) {
		if err != nil || lg.record.ID == id {
			return err == nil, err
		}
	}
	return false, nil
}

// findLease reads a lease into lg.record, and returns it if it is live.
func (lg *Ledger) findLease(t *Tenant, id uint64) (l *Lease, found bool, err error) {
	l = t.leases.get(id)
	if l != nil {
		l.record(&lg.record)
		return l, true, nil
	}
	found, err = lg.findEnded(t, id)
	return nil, found, err
}

// record fills r from a live lease.
func (l *Lease) record(r *stored.Lease) {
	*r = stored.Lease{
		ID: l.id, License: l.license.Number(), Key: l.key.Number,
		User: l.user, Hostname: l.hostname, Fingerprint: l.fingerprint, Metadata: l.metadata(),
		CommitSeats: int64(l.commit), OverageSeats: int64(l.overage),
		TTLMillis: int64(l.ttl), IssuedMillis: l.issued, ExpiresMillis: l.expires,
		Intent: l.intent, IntentByClient: l.byClient, BodyHash: l.bodyHash, TakenOver: int64(l.takenOver), Version: l.version(), Person: l.person(),
	}
	if l.extra != nil && !l.extra.Empty() {
		r.Extra = l.extra
	}
}

func (lg *Ledger) storeLicense(l *supply.License) {
	lg.keyBytes = layout.Key44(lg.keyBytes, layout.PrefixLicense, TenantOf(l).Number, l.Number())
	lg.put(lg.keyBytes, &l.License)
}

// storePool stores a pool's record if it has changed, and sets its timer.
func (lg *Ledger) storePool(p *Pool) {
	if p.Pool != p.stored {
		p.stored = p.Pool
		lg.put(layout.Key44(nil, layout.PrefixPool, p.tenant.Number, p.Number()), &p.Pool)
	}
	lg.Timers.Set(p.timerID(), p.due())
}

// LoadLease adds a lease that has passed CheckLease. Leases must be loaded in order of id.
func (lg *Ledger) LoadLease(t *Tenant, r *stored.Lease) {
	lic := t.LicenseByNumber[r.License-1]
	live := &Lease{
		id: r.ID, pool: PoolOf(lic), license: lic, key: t.Keys.ByNumber[r.Key-1], user: r.User, hostname: r.Hostname, fingerprint: r.Fingerprint, notes: notesOf(r.Metadata, r.Version, r.Person),
		issued: r.IssuedMillis, expires: r.ExpiresMillis, ttl: int32(r.TTLMillis),
		intent: r.Intent, byClient: r.IntentByClient, bodyHash: r.BodyHash,
		commit: int32(r.CommitSeats), overage: int32(r.OverageSeats), takenOver: int32(r.TakenOver), stored: true, extra: r.Extra,
	}
	t.leases.add(live)
	t.link(live)
	live.track()
	lg.schedule(live)
	PoolOf(lic).add(live.allocations(), 1)
	lg.LoadIntent(t, r.Remembered())
}

// LoadIntent remembers a lease's intent for as long as the request may be repeated.
func (lg *Ledger) LoadIntent(t *Tenant, i intents.Stored) {
	if i.Until > lg.Now {
		lg.Intents.Load(t.Keys.ByNumber[i.Key-1], i)
	}
}
