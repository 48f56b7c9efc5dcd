package tenant

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"sync"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func init() {
	answer(license.QueryPage, (*question).page)
	answer(license.QueryStored, (*question).stored)
}

// stored answers QueryStored.
func (q *question) stored(ask *license.GetStored) (*license.Stored, error) {
	var prefixes [][]byte
	var store *fsm.Store
	code, err := q.read(func(v view) error {
		prefixes, store = v.state.prefixesOf(v.tenant), v.store
		return nil
	})
	slices.SortFunc(prefixes, bytes.Compare)
	sum := &license.Stored{Code: code}
	for _, lo := range prefixes {
		hi := layout.Successor(lo)
		if bytes.Compare(lo, ask.From) < 0 {
			lo = ask.From
		}
		if err == nil && sum.Next == nil && bytes.Compare(lo, hi) < 0 {
			var size uint64
			size, sum.Next, err = store.Measure(lo, hi)
			sum.Bytes += size
		}
	}
	return sum, err
}

// A page ends once it has this much: the target's other tenants wait while it is applied.
const (
	pageBytes   = 128 << 10
	pageRecords = 4096
)

// export reads the pages of a tenant that moves away: first all of its records, then, round by round, those
// that have changed. It is no part of the state.
type export struct {
	attempt license.Attempt
	sender  uint64
	number  uint32 // the tenant's
	watch   *fsm.Watch

	mu      sync.Mutex
	latest  license.PageResult
	size    int         // of the page being filled
	unread  [][2][]byte // ranges of keys that the first round has yet to read
	deleted [][2][]byte // ranges that the next page has to delete
	changed []string    // keys that this round has yet to read
	behind  bool        // this round lacks changes, since a snapshot held back the write-behind
	// end is the tenant as it was fenced, once the round has all its changes; until then nil.
	end *license.Page
	// toLoad is how much the target has yet to load, by loadCost. It takes a step at each empty page between
	// the end's records and the last page.
	toLoad int
	steps  bool // the format allows that
}

// page answers QueryPage.
func (q *question) page(ask *license.GetPage) (*license.PageResult, error) {
	e := q.m.exportOf(ask)
	if e == nil {
		return &license.PageResult{Code: core.NotFound}, nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if ask.Number == e.latest.Page.Number+1 && !e.latest.Page.Last {
		e.latest, e.size = license.PageResult{Page: license.Page{Attempt: e.attempt, Number: ask.Number}}, 0
		if err := e.fill(q.m); err != nil {
			q.m.end(e)
			e.latest.Code = core.NotFound
			if !errors.Is(err, fsm.ErrWatchEnded) && !errors.Is(err, fsm.ErrClosed) {
				return nil, err
			}
		}
	}
	if ask.Number != e.latest.Page.Number || e.latest.Code != core.OK {
		return &license.PageResult{Code: core.NotFound}, nil
	}
	page := e.latest
	return &page, nil
}

// exportOf returns the export of an attempt, and begins it with its sender's first page; nil: there is none here.
func (m *Machine) exportOf(ask *license.GetPage) *export {
	m.exporting.Lock()
	defer m.exporting.Unlock()
	if e := m.export.Load(); e != nil && e.attempt == ask.Attempt && e.sender >= sender(ask.Number) {
		return e
	}
	e := &export{attempt: ask.Attempt, sender: sender(ask.Number)}
	var store *fsm.Store
	leaving := func() *tenant {
		t := m.state.leaving(&ask.Attempt)
		if t == nil || m.closed || e.sender > 0 && t.place == placeFenced { // it is not to wait for all of its live records
			return nil
		}
		return t
	}
	m.reading(func() {
		if t := leaving(); t != nil && ask.Number%license.PagesOfASender == 1 {
			e.number, store = t.Number, m.store
		}
	})
	if store == nil {
		return nil
	}
	e.watch, e.latest.Page.Number = store.Watch(e.wants), ask.Number-1 // it waits for a cut, so not under the lock
	m.mu.RLock()
	defer m.mu.RUnlock()
	t := leaving()
	if t == nil || m.store != store {
		e.watch.End()
		return nil
	}
	if log := t.audit.State(); e.sender > 0 {
		e.deleted = log.Deleted(t.Number, store.Format())
	}
	e.steps = m.state.Pooling
	e.unread = append(m.state.rangesOf(t, ask.From), [2][]byte{{layout.PrefixOutbox}, {layout.PrefixOutbox + 1}})
	m.export.Store(e)
	return e
}

// endExport ends the export of an attempt, if this replica has it.
func (m *Machine) endExport(a *license.Attempt) {
	if e := m.export.Load(); e != nil && e.attempt == *a {
		m.end(e)
	}
}

func (m *Machine) end(e *export) {
	m.export.CompareAndSwap(e, nil)
	e.watch.End()
}

// wants reports whether a key may be one of the tenant's. Only the value says whose a pending delivery is.
func (e *export) wants(key []byte) bool {
	number, _, _ := scopeOf(key)
	return number == e.number && key[0] != layout.PrefixTenant && key[0] != layout.PrefixDataKey || key[0] == layout.PrefixOutbox
}

// fill fills the latest page.
func (e *export) fill(m *Machine) (err error) {
	if e.end != nil && e.end.Records == nil {
		e.endRound()
		return nil
	}
	if len(e.unread) == 0 && len(e.changed) == 0 {
		if err := e.beginRound(m); err != nil {
			return err
		}
	}
	for _, r := range e.deleted {
		deleted := license.Range{From: renumbered(r[0], 0)}
		if bytes.HasPrefix(r[1], tenantPrefix(r[0])) {
			deleted.To = renumbered(r[1], 0)
		}
		e.latest.Page.Ranges = append(e.latest.Page.Ranges, deleted)
	}
	e.deleted = nil
	m.mu.RLock()
	reader, err := e.watch.Reader()
	m.mu.RUnlock()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, reader.Close()) }()
	for len(e.unread) > 0 && !e.full() {
		next := &e.unread[0]
		if next[0], err = reader.Each(next[0], next[1], e.add); err != nil {
			return err
		}
		if next[0] == nil {
			e.unread = e.unread[1:]
		}
	}
	for ; len(e.changed) > 0 && !e.full(); e.changed = e.changed[1:] {
		value, err := reader.Get([]byte(e.changed[0]))
		if err != nil {
			return err
		}
		e.add([]byte(e.changed[0]), value)
	}
	if len(e.unread) == 0 && len(e.changed) == 0 {
		e.endRound()
	}
	return nil
}

// beginRound takes the changes since the round before.
func (e *export) beginRound(m *Machine) error {
	var end *license.Page
	var t *tenant
	var applied uint64
	m.reading(func() {
		t, applied = m.state.leaving(&e.attempt), m.state.applied
		if t != nil && t.place == placeFenced {
			own := license.Record{Key: arrivingKey(0, 0), Value: txn.Append(nil, t.record(), m.store.Format())}
			end = &license.Page{Records: []license.Record{own}, ClockMillis: m.state.Now, Leases: int64(t.LeaseCount())}
			for pool := range t.Pools() {
				end.Seats += pool.Occupied().InUse()
			}
		}
	})
	if t == nil {
		return fsm.ErrWatchEnded
	}
	changes, err := e.watch.Take()
	if err != nil {
		return err
	}
	if e.changed, e.behind = changes.Keys, changes.Through < applied; !e.behind {
		e.end = end
	}
	e.deleted = append(e.deleted, changes.Ranges...)
	return nil
}

func (e *export) endRound() {
	p := &e.latest.Page
	if e.latest.CaughtUp = !e.behind; e.end != nil {
		p.Records, e.end.Records = append(p.Records, e.end.Records...), nil
		if e.toLoad -= loadStep; e.steps && e.toLoad > 0 {
			return
		}
		p.Last, p.ClockMillis, p.Leases, p.Seats = true, e.end.ClockMillis, e.end.Leases, e.end.Seats
	}
}

func (e *export) full() bool { return e.size >= pageBytes || len(e.latest.Page.Records) >= pageRecords }

// add adds a record to the page, unless that is full.
func (e *export) add(key, value []byte) bool {
	if e.full() {
		return false
	}
	if e.size += len(key) + len(value); len(e.unread) > 0 && kindByPrefix[key[0]].loadedLast() {
		e.toLoad += loadCost(key, value)
	}
	if key[0] == layout.PrefixOutbox {
		var o license.Outgoing
		if value != nil && (txn.Decode(&o, value) != nil || o.TenantID != e.attempt.TenantID) {
			return true
		}
		key = arrivingKey(0, binary.BigEndian.Uint64(key[1:]))
	}
	e.latest.Page.Records = append(e.latest.Page.Records, license.Record{Key: renumbered(key, 0), Value: slices.Clone(value)})
	return true
}
