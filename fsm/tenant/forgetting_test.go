package tenant

import (
	"maps"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// bareTenant returns a machine and its only tenant, for tests that need more of something than commands could
// make in a moment.
func bareTenant(t *testing.T) (*Machine, *tenant) {
	m, err := Open(Config{Dir: "data", FS: vfs.NewMem(), Store: fsm.Options{WriteEvery: -1, FlushEvery: -1}})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, m.Close()) })
	header := fsm.Header{Op: license.OpTenant.Op, Format: fsm.LatestFormat, Epoch: 1, Tenant: "acme"}
	_, err = m.Apply(1, 1_800_000_000_000, [][]byte{appendRecord(header.Append(nil), &license.PutTenant{Epoch: 1}, fsm.LatestFormat)}, false)
	require.NoError(t, err)
	return m, m.state.tenants["acme"]
}

// TestUnusedFingerprintsMakeRoom: a full table forgets, once a day, those that were long unused and that
// nobody has decided about. The latest stays, so that its number isn't given again.
func TestUnusedFingerprintsMakeRoom(t *testing.T) {
	m, acme := bareTenant(t)
	now, table := m.state.clock, &acme.fingerprints
	learned := func(text string) bool {
		m.learnFingerprint(acme, &license.SeenFingerprint{Fingerprint: text})
		return table.byName[text] != nil
	}
	old := now - 90*millisPerDay
	for _, f := range []license.Fingerprint{{Text: "unused", SeenMillis: old}, {Text: "younger", SeenMillis: old + 1}, {Text: "decided", DecidedBy: "ann"}} {
		f.ID = table.next()
		table.admit(&f)
	}
	filler := &license.Fingerprint{ID: 4, Text: "in use", SeenMillis: now}
	table.order = append(table.order, slices.Repeat([]*license.Fingerprint{filler}, core.MaxFingerprints-4)...)
	known := func() []string { return slices.Sorted(maps.Keys(table.byName)) }

	require.True(t, learned("last"))
	require.Equal(t, []string{"decided", "last", "unused", "younger"}, known())
	require.True(t, learned("one more"))
	require.Equal(t, []string{"decided", "last", "one more", "younger"}, known())
	m.state.clock += millisPerDay - 1
	require.False(t, learned("too soon"))
	m.state.clock++
	require.True(t, learned("next day"))
	require.Equal(t, []string{"decided", "next day", "one more"}, known())
}

// TestWaitingFingerprintsAreCounted: those that are allowed or forgotten wait no more.
func TestWaitingFingerprintsAreCounted(t *testing.T) {
	m, acme := bareTenant(t)
	for _, text := range []string{"a", "b", "c"} {
		m.learnFingerprint(acme, &license.SeenFingerprint{Fingerprint: text, Refused: true})
	}
	m.learnFingerprint(acme, &license.SeenFingerprint{Fingerprint: "a"})
	m.forgetFingerprints(acme, func(f *license.Fingerprint) bool { return f.Text == "b" })
	require.Equal(t, 1, acme.fingerprints.waiting)
}

// TestTooManyFactsAreLearnedAnew: keys then teach again for a day, instead of alerting with everything.
func TestTooManyFactsAreLearnedAnew(t *testing.T) {
	m, acme := bareTenant(t)
	k := &key{number: 1, tenant: acme, habit: license.Habit{FirstMillis: 1, Usual: 7}}
	acme.keyByNumber = []*key{k}
	known := func(fact string) bool {
		is, err := knows(m.store, acme, fact)
		require.NoError(t, err)
		return is
	}
	acme.reviewed.Facts = core.MaxFacts - 2
	m.learnFacts(acme, []string{"a", "b"})
	require.True(t, known("a") && known("b"))
	require.EqualValues(t, 1, k.habit.FirstMillis)
	m.learnFacts(acme, []string{"c"})
	require.Equal(t, []bool{false, false, true}, []bool{known("a"), known("b"), known("c")})
	require.EqualValues(t, 1, acme.reviewed.Facts)
	var kept license.Habit
	require.NoError(t, stored(m.store, key44(nil, prefixHabit, 1, 1), &kept))
	require.Equal(t, license.Habit{Usual: 7}, kept)
}
