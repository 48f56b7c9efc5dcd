package tenant

import (
	"cmp"
	"encoding/binary"
	"errors"
	"maps"
	"slices"

	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/rules"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
)

var errSeatRecord = errors.New("names a number, license or key that is missing, or repeats a name")

// numbered decodes a record of a tenant's seatTables.
func (l *loader) numbered(key, value []byte, into msgp.Unmarshaler) (t *tenant, number uint64, err error) {
	if t, _, err = l.keyNumbers(key, 13); err != nil {
		return nil, 0, err
	}
	if number = binary.BigEndian.Uint64(key[5:]); number > t.seats.sequence {
		return nil, 0, errSeatRecord
	}
	return t, number, txn.Decode(into, value)
}

func (t *tenant) lacksLicense(number uint32) bool {
	return number == 0 || int(number) > len(t.licenseByNumber)
}

func (t *tenant) lacksStakes(stakes []stake) bool {
	return slices.ContainsFunc(stakes, func(s stake) bool { return t.lacksLicense(s.License) })
}

func (l *loader) group(key, value []byte) error {
	var r license.Group
	t, number, err := l.numbered(key, value, &r)
	if err != nil || t.rules.Groups[r.Name] != nil {
		return cmp.Or(err, errSeatRecord)
	}
	container.Set(&t.rules.Groups, r.Name, rules.NewGroup(&r, number))
	return nil
}

func (l *loader) groupEntry(key, value []byte) error {
	var r rules.EntryRecord
	t, _, err := l.keyNumbers(key, 21)
	if err == nil {
		err = txn.Decode(&r, value)
	}
	if err != nil {
		return err
	}
	return t.rules.LoadEntry(key, &r)
}

func (l *loader) seatRules(key, value []byte) error {
	var r license.SeatRules
	t, number, err := l.numbered(key, value, &r)
	if err != nil || t.rules.ByProduct[r.ProductID] != nil {
		return cmp.Or(err, errSeatRecord)
	}
	container.Set(&t.rules.ByProduct, r.ProductID, rules.NewSet(&r, number))
	for _, p := range t.poolsFor(r.ProductID) {
		p.adoptTerms()
	}
	return nil
}

func (l *loader) named(key, value []byte) error {
	var r namedRecord
	t, number, err := l.numbered(key, value, &r)
	if err != nil || t.lacksLicense(r.License) || t.supply(r.License).pool.seated().named[r.User] != nil {
		return cmp.Or(err, errSeatRecord)
	}
	t.supply(r.License).pool.seated().placeName(&namedUser{r, number}, 1)
	return nil
}

func (l *loader) meter(key, value []byte) error {
	var r meterRecord
	t, number, err := l.numbered(key, value, &r)
	if err != nil || t.lacksLicense(r.License) || t.supply(r.License).pool.seated().meters[r.Person] != nil {
		return cmp.Or(err, errSeatRecord)
	}
	(&meter{r, number, t.supply(r.License).pool}).admit()
	return nil
}

func (l *loader) hold(key, value []byte) error {
	h := &hold{}
	t, number, err := l.numbered(key, value, &h.holdRecord)
	switch {
	case err != nil:
		return err
	case h.Key == 0 || int(h.Key) > len(t.keys.ByNumber), slices.ContainsFunc(h.Licenses, t.lacksLicense),
		t.lacksStakes(h.Stakes), len(h.Places) > 0 && len(h.Places) != len(h.Licenses),
		h.isTicket() && len(h.Licenses) == 0, (!h.isTicket() || !h.waits()) && t.lacksLicense(h.License):
		return errSeatRecord
	}
	h.number, h.tenant, h.asker = number, t, rules.NewRequester(t.keys.ByNumber[h.Key-1], h.User, h.Hostname, h.Project)
	h.asker.Version, h.asker.Products = h.Version, h.Products
	h.track()
	return nil
}

// seats adds a tenant's seatTables, and what its pools have counted of its leases and holds.
func (h *stateHasher) seats(t *tenant) {
	for _, one := range t.seats.sortedHolds() {
		h.Number(one.number)
		h.Add(&one.holdRecord)
	}
	for _, number := range slices.Sorted(maps.Keys(t.seats.meters)) {
		h.Number(number)
		h.Add(&t.seats.meters[number].meterRecord)
	}
	t.rules.Hash(h.Hasher)
	for p := range t.pools() {
		if p.pooled {
			h.Add(&p.poolRecord)
		}
		if p.seating != nil {
			h.seating(p.seating)
		}
	}
	h.restarts(t)
	h.backlogs(t)
}

// seating adds nothing for an empty one, which only some replicas may have.
func (h *stateHasher) seating(st *seating) {
	for u := range st.namedOrder.All() {
		h.Add(&u.namedRecord)
	}
	tallied := int64(0)
	for key, seats := range st.tallies {
		tallied += seats * int64(key.Rule+1)
	}
	for i, n := range []int64{tallied, st.aside.Commit, st.aside.Overage, st.borrowed, st.uncounted, int64(st.waiting.Size)} {
		if n != 0 {
			h.Number(uint64(i))
			h.Number(uint64(n))
		}
	}
}
