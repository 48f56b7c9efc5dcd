package tenant

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/keys"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/stored"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/usage"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// loading returns a loader that has tenant 1 with two licenses, of which the first is in use, and with a key,
// an alert, a fingerprint and a CA. Tenant 2 is removed and tenant 3 has left.
func loading(t *testing.T) *loader {
	l := &loader{s: newState()}
	for _, r := range []storedRecord{
		{[]byte{layout.PrefixMeta}, &metaRecord{Tenants: 3}},
		{layout.Key4(layout.PrefixTenant, 1), &tenantRecord{Name: "acme", LeaseSequence: 9, Licenses: 2, Keys: 1}},
		{layout.Key4(layout.PrefixTenant, 2), &tenantRecord{Name: "removed", Removed: true}},
		{layout.Key4(layout.PrefixTenant, 3), &tenantRecord{Name: "left", Place: uint8(placeLeft)}},
		{layout.Key44(nil, layout.PrefixLicense, 1, 1), &license.License{ID: "lic-1"}},
		{layout.Key44(nil, layout.PrefixLicense, 1, 2), &license.License{ID: "lic-2"}},
		{layout.Key44(nil, layout.PrefixLatest, 1, 1), &usage.LatestRecord{Hour: usage.Record{Period: 7}}},
		{layout.Key44(nil, layout.PrefixKey, 1, 1), &license.Key{ID: "k1"}},
		{layout.Key48(nil, layout.PrefixAlert, 1, 5), &license.Alert{ID: 5}},
		{layout.Key48(nil, layout.PrefixFingerprint, 1, 5), &license.Fingerprint{ID: 5, Uses: make([]license.FingerprintUse, 1)}},
		{layout.Key44(nil, layout.PrefixClientCA, 1, 5), &keys.ClientCARecord{CA: license.ClientCA{ID: "ca"}}},
		{layout.Key48(nil, layout.PrefixCause, 1, 5), &license.Cause{User: "alice"}},
	} {
		require.NoError(t, r.into(l))
	}
	return l
}

type storedRecord struct {
	key   []byte
	value msgp.Marshaler
}

func (r storedRecord) into(l *loader) error {
	return l.take(r.key, txn.Append(nil, r.value, fsm.LatestFormat))
}

// requireOnlyFirstLoads gives each record to a loader of its own.
func requireOnlyFirstLoads(t *testing.T, records ...storedRecord) {
	t.Helper()
	for i, r := range records {
		err := r.into(loading(t))
		require.Equal(t, i == 0, err == nil, "record %d: %v", i+1, err)
	}
}

var overlongWindow = keys.WindowRecord{Counts: make([]uint32, keys.WindowSlots+1)}

func TestTenantsAndTheirPartsAreLoadedInOrder(t *testing.T) {
	fourth := func(r tenantRecord) storedRecord { return storedRecord{layout.Key4(layout.PrefixTenant, 4), &r} }
	requireOnlyFirstLoads(t, fourth(tenantRecord{Name: "new"}),
		fourth(tenantRecord{Name: "acme"}), fourth(tenantRecord{Name: "removed"}), fourth(tenantRecord{Name: "left"}),
		fourth(tenantRecord{Name: "new", Place: uint8(placeLeft) + 1}), fourth(tenantRecord{Name: "new", Minute: overlongWindow}),
		storedRecord{layout.Key4(layout.PrefixTenant, 5), &tenantRecord{Name: "new"}}, storedRecord{layout.Key44(nil, layout.PrefixTenant, 4, 0), &tenantRecord{Name: "new"}})
	for _, c := range []struct {
		prefix byte
		value  msgp.Marshaler
		fits   uint32
	}{
		{layout.PrefixLicense, &license.License{}, 3}, {layout.PrefixLatest, &usage.LatestRecord{}, 2}, {layout.PrefixMinClient, &license.MinClientVersion{}, 1},
		{layout.PrefixLink, &linkRecord{}, 1}, {layout.PrefixProduct, &license.Product{}, 1}, {layout.PrefixWatchers, &license.Watchers{}, 2}, {layout.PrefixSeatRequest, &license.SeatRequest{}, 2},
		{layout.PrefixKey, &license.Key{}, 2}, {layout.PrefixSpend, &keys.SpendRecord{}, 1}, {layout.PrefixKeyUse, &keys.UseRecord{}, 1}, {layout.PrefixHabit, &license.Habit{}, 1},
	} {
		under := func(tenant, number uint32) storedRecord {
			return storedRecord{layout.Key44(nil, c.prefix, tenant, number), c.value}
		}
		requireOnlyFirstLoads(t, under(1, c.fits), under(1, c.fits+1), under(1, 0), under(0, c.fits), under(4, c.fits))
	}
	requireOnlyFirstLoads(t, storedRecord{layout.Key44(nil, layout.PrefixLicense, 1, 3), &license.License{}},
		storedRecord{layout.Key44(nil, layout.PrefixLicense, 1, 3), &license.License{Constraint: "new"}})
	requireOnlyFirstLoads(t, storedRecord{layout.Key44(nil, layout.PrefixMinClient, 1, 1), &license.MinClientVersion{}},
		storedRecord{layout.Key44(nil, layout.PrefixMinClient, 1, 1), &license.MinClientVersion{MinLibVersion: "new"}})
	requireOnlyFirstLoads(t, storedRecord{layout.Key48(nil, layout.PrefixCredit, 1, 1), &stored.Credit{License: 1, Key: 1}}, storedRecord{layout.Key48(nil, layout.PrefixCredit, 1, 1), &stored.Credit{}},
		storedRecord{layout.Key48(nil, layout.PrefixOpenCharge, 1, 1), &stored.OpenCharge{}}, storedRecord{stored.EndedKey(nil, 0, 1, 9), &stored.Lease{ID: 9}})
	use := func(r keys.UseRecord) storedRecord {
		return storedRecord{layout.Key44(nil, layout.PrefixKeyUse, 1, 1), &r}
	}
	requireOnlyFirstLoads(t, use(keys.UseRecord{}), use(keys.UseRecord{Minute: overlongWindow}), use(keys.UseRecord{Hour: overlongWindow}),
		storedRecord{layout.Key44(nil, layout.PrefixKey, 1, 2), &license.Key{Restrictions: license.Restrictions{Networks: []string{"anywhere"}}}})
}

func TestNumberedRecordsAreLoadedOnce(t *testing.T) {
	under := func(prefix byte, number uint64, value msgp.Marshaler) storedRecord {
		return storedRecord{layout.Key48(nil, prefix, 1, number), value}
	}
	uses := make([]license.FingerprintUse, 1)
	requireOnlyFirstLoads(t, under(layout.PrefixAlert, 6, &license.Alert{ID: 6}), under(layout.PrefixAlert, 6, &license.Alert{ID: 7}), under(layout.PrefixAlert, 5, &license.Alert{ID: 5}))
	requireOnlyFirstLoads(t, under(layout.PrefixFingerprint, 6, &license.Fingerprint{ID: 6, Uses: uses}), under(layout.PrefixFingerprint, 6, &license.Fingerprint{ID: 7, Uses: uses}),
		under(layout.PrefixFingerprint, 5, &license.Fingerprint{ID: 5, Uses: uses}), under(layout.PrefixFingerprint, 6, &license.Fingerprint{ID: 6, Text: "fp"}))
	requireOnlyFirstLoads(t, under(layout.PrefixCause, 6, &license.Cause{User: "bob"}), under(layout.PrefixCause, 6, &license.Cause{User: "alice"}))
	ca := func(number uint32, id core.ClientCAID) storedRecord {
		return storedRecord{layout.Key44(nil, layout.PrefixClientCA, 1, number), &keys.ClientCARecord{CA: license.ClientCA{ID: id}}}
	}
	requireOnlyFirstLoads(t, ca(6, "other"), ca(5, "other"), ca(6, "ca"))
}

func TestImpossibleLeasesAreNotLoaded(t *testing.T) {
	live := func(change func(*stored.Lease)) storedRecord {
		r := &stored.Lease{ID: 9, License: 2, Key: 1, CommitSeats: 2, OverageSeats: 2}
		change(r)
		return storedRecord{layout.Key48(nil, layout.PrefixLease, 1, max(9, r.ID)), r}
	}
	requireOnlyFirstLoads(t, live(func(*stored.Lease) {}),
		live(func(r *stored.Lease) { r.ID = 8 }), live(func(r *stored.Lease) { r.ID = 10 }), live(func(r *stored.Lease) { r.End = core.EndReturned }),
		live(func(r *stored.Lease) { r.CommitSeats = -1 }), live(func(r *stored.Lease) { r.OverageSeats = -1 }),
		live(func(r *stored.Lease) { r.OverageSeats = core.MaxSeatsPerCheckout - 1 }),
		live(func(r *stored.Lease) { r.License = 0 }), live(func(r *stored.Lease) { r.License = 3 }),
		live(func(r *stored.Lease) { r.Key = 0 }), live(func(r *stored.Lease) { r.Key = 2 }),
		live(func(r *stored.Lease) { r.Extra = &stored.Extra{Counting: true} }))
	ended := &stored.Lease{ID: 9, License: 1, Key: 1, End: core.EndReturned}
	requireOnlyFirstLoads(t, storedRecord{stored.EndedKey(nil, 0, 1, 9), ended}, storedRecord{stored.EndedKey(nil, 0, 1, 9+stored.EndedTogether), ended},
		storedRecord{stored.EndedKey(nil, 0, 0, 9), ended}, storedRecord{stored.EndedKey(nil, 0, 4, 9), ended}, storedRecord{append(stored.EndedKey(nil, 0, 1, 9), 0), ended})
}

// TestMissingRecordsShow: the counts of tenants, licenses and keys have to fit what was found.
func TestMissingRecordsShow(t *testing.T) {
	for name, lose := range map[string]func(*loader){
		"all":       func(l *loader) { *l = loader{s: newState()} },
		"a tenant":  func(l *loader) { l.tenants++ },
		"a license": func(l *loader) { l.counts[0].Licenses++ },
		"a key":     func(l *loader) { l.counts[0].Keys++ },
	} {
		l := loading(t)
		lose(l)
		require.ErrorContains(t, l.finish(), "it counts", name)
	}
}

// TestArrivalForgetsWhatARangeDeletes, from its first key up to its end.
func TestArrivalForgetsWhatARangeDeletes(t *testing.T) {
	a := newArrival(0)
	live := func(n int64) []byte { return layout.Key48(nil, layout.PrefixLease, 1, uint64(n)) }
	ended := func(n int64) []byte { return stored.EndedKey(nil, n, 1, 0) }
	for n := range int64(4) {
		value := txn.Append(nil, &stored.Lease{ID: uint64(n)}, fsm.LatestFormat)
		require.NoError(t, a.keep(live(n), value, 0, fsm.LatestFormat))
		require.NoError(t, a.keep(ended(n), value, 0, fsm.LatestFormat))
		require.Error(t, a.keep(live(n+1), value, 0, fsm.LatestFormat), "under another's key")
	}
	a.drop(1, live(1), live(3))
	a.drop(1, ended(0), ended(2))
	require.Equal(t, []uint64{0, 3}, slices.Sorted(maps.Keys(a.leases)))
	require.Equal(t, []string{string(ended(2)), string(ended(3))}, slices.Sorted(maps.Keys(a.ended)))
}

func TestUsersAreLoadedOnlyForALicenseInUse(t *testing.T) {
	of := func(number uint32) storedRecord {
		return storedRecord{append(layout.Key44(nil, layout.PrefixUsers, 1, number), license.ByDay), &usage.UsersRecord{}}
	}
	requireOnlyFirstLoads(t, of(1), of(0), of(2), of(3))
}
