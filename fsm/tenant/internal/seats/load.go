package seats

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/supply"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// ErrRecord is returned for a stored record that is inconsistent with its tenant.
var ErrRecord = errors.New("names a number, license or key that is missing, or repeats a name")

// Forget drops what the engine remembers of a tenant that is being erased.
func (e *Engine) Forget(t *Tenant) {
	e.Ledger.Intents.ForgetTenant(t.Number)
	for _, slot := range t.leases.order {
		if l := slot.lease; l != nil {
			e.Ledger.Intents.Drop(l.key, l.intent, l.id)
		}
	}
	for _, c := range t.sortedCredits() { // the queues skip credits without seats
		c.seats = 0
	}
	e.Ledger.forgetChanges(t)
}

// Parts finds the license and the key that a record refers to.
func (t *Tenant) Parts(lic, k uint32) (*supply.License, *keys.Key, error) {
	if lic == 0 || int(lic) > len(t.LicenseByNumber) || k == 0 || int(k) > len(t.Keys.ByNumber) {
		return nil, nil, fmt.Errorf("names license %d and key %d, which are missing", lic, k)
	}
	return t.LicenseByNumber[lic-1], t.Keys.ByNumber[k-1], nil
}

// CheckLease checks the record of a live lease against its tenant.
func (t *Tenant) CheckLease(r *stored.Lease) error {
	if r.ID > t.LeaseSequence || r.End != core.EndNone ||
		r.CommitSeats < 0 || r.OverageSeats < 0 || r.CommitSeats+r.OverageSeats > core.MaxSeatsPerCheckout {
		return fmt.Errorf("lease %d makes no sense", r.ID)
	}
	lic, _, err := t.Parts(r.License, r.Key)
	switch x := r.Extra; {
	case err != nil || x == nil:
	case x.Counting && PoolOf(lic).indexed().meters[x.Person] == nil:
		return fmt.Errorf("lease %d has no meter", r.ID)
	case t.LacksAllocations(x.Allocations):
		return fmt.Errorf("lease %d has seats of a license that is missing", r.ID)
	}
	return err
}

// Numbered decodes a record whose key holds a number from the tenant's sequence, and returns that number.
func (t *Tenant) Numbered(key, value []byte, into msgp.Unmarshaler) (uint64, error) {
	number := binary.BigEndian.Uint64(key[5:])
	if number > t.Sequence {
		return 0, ErrRecord
	}
	return number, txn.Decode(into, value)
}

func (t *Tenant) loadGroup(key, value []byte) error {
	var r license.Group
	number, err := t.Numbered(key, value, &r)
	if err != nil || t.Rules.Groups[r.Name] != nil {
		return cmp.Or(err, ErrRecord)
	}
	container.Set(&t.Rules.Groups, r.Name, rules.NewGroup(&r, number))
	return nil
}

func (t *Tenant) loadSeatRules(key, value []byte) error {
	var r license.SeatRules
	number, err := t.Numbered(key, value, &r)
	if err != nil || t.Rules.ByProduct[r.ProductID] != nil {
		return cmp.Or(err, ErrRecord)
	}
	container.Set(&t.Rules.ByProduct, r.ProductID, rules.NewSet(&r, number))
	for _, p := range t.poolsFor(r.ProductID) {
		p.adoptTerms()
	}
	return nil
}

func (t *Tenant) loadNamed(key, value []byte) error {
	var r stored.Named
	number, err := t.Numbered(key, value, &r)
	if err != nil || t.LacksLicense(r.License) || PoolOf(t.License(r.License)).indexed().named[r.User] != nil {
		return cmp.Or(err, ErrRecord)
	}
	PoolOf(t.License(r.License)).indexed().placeName(&NamedUser{r, number}, 1)
	return nil
}

func (t *Tenant) loadMeter(key, value []byte) error {
	var r stored.Meter
	number, err := t.Numbered(key, value, &r)
	if err != nil || t.LacksLicense(r.License) || PoolOf(t.License(r.License)).indexed().meters[r.Person] != nil {
		return cmp.Or(err, ErrRecord)
	}
	(&meter{r, number, PoolOf(t.License(r.License))}).register()
	return nil
}

func (t *Tenant) loadCredit(value []byte) error {
	var r stored.Credit
	if err := txn.Decode(&r, value); err != nil {
		return err
	}
	lic, k, err := t.Parts(r.License, r.Key)
	if err != nil {
		return err
	}
	trackCredit(&credit{
		sequence: r.Sequence, tenant: t, seats: r.Seats, ended: r.EndedMillis,
		holder: holder{PoolOf(lic), k, r.User}, hostname: r.Hostname, lease: r.Lease, weighed: r.Weighed, free: r.Free, shareKey: r.ShareKey, issued: r.IssuedMillis,
	})
	return nil
}

func (t *Tenant) loadOpenCharge(key, value []byte) error {
	var r stored.OpenCharge
	if err := txn.Decode(&r, value); err != nil {
		return err
	}
	lic, k, err := t.Parts(r.License, r.Key)
	if err != nil {
		return err
	}
	t.trackOpenCharge(&openCharge{
		sequence: binary.BigEndian.Uint64(key[5:]), holder: holder{PoolOf(lic), k, r.User}, lease: r.Lease, at: r.AtMillis, issued: r.IssuedMillis, uses: r.Uses,
	})
	return nil
}

func (t *Tenant) loadRestart(key, value []byte) error {
	r := &restart{lease: binary.BigEndian.Uint64(key[5:])}
	if err := txn.Decode(&r.Restart, value); err != nil {
		return err
	}
	lic, k, err := t.Parts(r.License, r.Key)
	if err != nil {
		return err
	}
	r.holder = holder{PoolOf(lic), k, r.User}
	container.Set(&t.restarts, r.User, append(t.restarts[r.User], r))
	return nil
}

func (t *Tenant) loadBacklog(key, value []byte) error {
	b := &stored.Backlog{}
	number, err := t.Numbered(key, value, b)
	if err == nil {
		_, _, err = t.Parts(b.License, b.Key)
	}
	if err != nil || len(b.Restarts) == 0 {
		return cmp.Or(err, ErrRecord)
	}
	container.Set(&t.seats.backlogs, number, b)
	return nil
}

// Load loads a record whose key is its prefix, the tenant and a number of 8 bytes.
func (t *Tenant) Load(key, value []byte) error {
	switch key[0] {
	case layout.PrefixGroup:
		return t.loadGroup(key, value)
	case layout.PrefixSeatRules:
		return t.loadSeatRules(key, value)
	case layout.PrefixNamed:
		return t.loadNamed(key, value)
	case layout.PrefixMeter:
		return t.loadMeter(key, value)
	case layout.PrefixHold:
		return t.loadHold(key, value)
	case layout.PrefixCredit:
		return t.loadCredit(value)
	case layout.PrefixOpenCharge:
		return t.loadOpenCharge(key, value)
	case layout.PrefixRestart:
		return t.loadRestart(key, value)
	case layout.PrefixBacklog:
		return t.loadBacklog(key, value)
	}
	return ErrRecord
}

// ExpectLeases makes room for the leases that are about to be loaded.
func (t *Tenant) ExpectLeases(n int) {
	t.leases.order, t.held = make([]leaseSlot, 0, n), make(map[string]*Lease, n)
}

// Loaded queues the intents and credits of tenants that have been loaded, in order of time.
func (e *Engine) Loaded(tenants ...*Tenant) {
	e.Ledger.Intents.Loaded()
	var all []*credit
	for _, t := range tenants {
		all = append(all, t.sortedCredits()...)
	}
	byEnd := func(a, b *credit) int { return cmp.Compare(a.ended, b.ended) }
	slices.SortStableFunc(all, byEnd)
	e.refunds.credits.Merge(all, byEnd)
	e.refunds.recent.Merge(all, byEnd)
	if e.Has(replacementContinues) { // not all of them are recent, and timers run before the next entry forgets anything
		e.refunds.forgetCredits()
	}
}

// LoadPool loads a pool record and merges the pools of the product's licenses, which must still be empty.
func LoadPool(l *supply.License, value []byte) error {
	p := PoolOf(l)
	if p.Merged() {
		return fmt.Errorf("license %d has two pools", l.Number())
	}
	if err := txn.Decode(&p.Pool, value); err != nil {
		return err
	}
	line := l.SameProduct()
	p.stored = p.Pool
	p.Unite(line)
	p.tenant.unpooled -= len(line)
	p.Survey()
	p.adoptTerms()
	return nil
}
