package tenant

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Only the replica that sends a tenant knows which records have changed since it sent them. When another goes on, it sends
// the live records again. History, which may take days, only grows at its end, so the target keeps what it has of that.

func init() { handleGroup(license.OpResume, (*Machine).applyResume) }

// growing are the kinds of a tenant's records of which only the last may change, and that are sent in the order of their keys.
var growing = []byte{layout.PrefixAudit, layout.PrefixAuditRun, layout.PrefixOverage}

func (m *Machine) applyResume(a *license.Attempt) (*license.Resumed, error) {
	s := m.state
	t := s.away[a.TenantID]
	switch {
	case t == nil || t.arrival == nil || t.epoch != a.Epoch:
		return &license.Resumed{Code: core.NotFound}, nil
	case t.place == placeArrived:
		return &license.Resumed{Arrived: true}, nil
	}
	var from [][]byte
	var lastHour int64 // of ended leases
	for _, prefix := range s.prefixesOf(t) {
		if prefix[0] != layout.PrefixEnded && !slices.Contains(growing, prefix[0]) {
			continue
		}
		switch last, err := m.store.LastKey(prefix, layout.Successor(prefix)); {
		case err != nil:
			return nil, err
		case last != nil && prefix[0] == layout.PrefixEnded:
			lastHour = int64(binary.BigEndian.Uint32(prefix[1:]))
		case last != nil:
			from = append(from, last)
		}
	}
	if lastHour > 0 { // the hour before may have been read before its last leases were on the source's disk
		from = append(from, stored.EndedKey(nil, lastHour-1, t.Number, 0)[:9])
	}
	for _, r := range s.rangesOf(t, from) {
		t.arrival.drop(t.Number, r[0], r[1])
		m.store.DeleteRange(r[0], r[1])
	}
	t.arrival.loading = nil
	t.arrival.pages += license.PagesOfASender - t.arrival.pages%license.PagesOfASender
	s.touchTenant(t)
	for i := range from {
		from[i] = renumbered(from[i], 0)
	}
	return &license.Resumed{Number: t.arrival.pages + 1, From: from}, nil
}

// rangesOf returns the ranges of a tenant's keys, without those of each kind that are before a key in from.
func (s *state) rangesOf(t *tenant, from [][]byte) (ranges [][2][]byte) {
	for _, lo := range s.prefixesOf(t) {
		hi := layout.Successor(lo)
		for _, key := range from {
			if key = renumbered(key, t.Number); key != nil && key[0] == lo[0] && bytes.Compare(key, lo) > 0 {
				lo = key
			}
		}
		if bytes.Compare(lo, hi) < 0 {
			ranges = append(ranges, [2][]byte{lo, hi})
		}
	}
	return ranges
}

// sender returns which sender of an attempt a page is of, from 0.
func sender(page uint64) uint64 { return page / license.PagesOfASender }
