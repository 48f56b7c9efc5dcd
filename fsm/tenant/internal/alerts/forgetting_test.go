package alerts

import (
	"maps"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/calendar"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/layout"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// defaults is the inventory of a tenant that has set no rules.
type defaults struct{ Inventory }

func (defaults) Rules() *license.Rules { return &license.Rules{} }

// begin returns a tenant on a store of its own, for tests that need more of something than commands could
// make in a moment.
func begin(t *testing.T) *Txn {
	store, err := fsm.OpenStore(fsm.StoreConfig{Dir: "data", FS: vfs.NewMem(), Kind: "alerts", Options: fsm.Options{WriteEvery: -1, FlushEvery: -1}})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, store.Discard()) })
	return &Txn{Number: 1, Now: 1_800_000_000_000, Store: store, Inventory: defaults{}, State: &State{}}
}

// TestUnusedFingerprintsMakeRoom: a full table forgets, once a day, those that were long unused and that
// nobody has decided about. The latest stays, so that its number isn't given again.
func TestUnusedFingerprintsMakeRoom(t *testing.T) {
	acme := begin(t)
	now, table := acme.Now, &acme.fingerprints
	learned := func(text string) bool {
		acme.learnFingerprint(&license.SeenFingerprint{Fingerprint: text})
		return table.byName[text] != nil
	}
	old := now - 90*calendar.Day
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
	acme.Now += calendar.Day - 1
	require.False(t, learned("too soon"))
	acme.Now++
	require.True(t, learned("next day"))
	require.Equal(t, []string{"decided", "next day", "one more"}, known())
}

// TestWaitingFingerprintsAreCounted: those that are allowed or forgotten wait no more.
func TestWaitingFingerprintsAreCounted(t *testing.T) {
	acme := begin(t)
	for _, text := range []string{"a", "b", "c"} {
		acme.learnFingerprint(&license.SeenFingerprint{Fingerprint: text, Refused: true})
	}
	acme.learnFingerprint(&license.SeenFingerprint{Fingerprint: "a"})
	acme.forgetFingerprints(func(f *license.Fingerprint) bool { return f.Text == "b" })
	require.Equal(t, 1, acme.fingerprints.waiting)
}

// TestTooManyFactsAreLearnedAnew: keys then teach again for a day, instead of alerting with everything.
func TestTooManyFactsAreLearnedAnew(t *testing.T) {
	acme := begin(t)
	acme.admitHabit(1, &license.Habit{FirstMillis: 1, Usual: 7})
	known := func(fact string) bool {
		is, err := acme.view().knows(fact)
		require.NoError(t, err)
		return is
	}
	acme.reviewed.Facts = core.MaxFacts - 2
	acme.learnFacts([]string{"a", "b"})
	require.True(t, known("a") && known("b"))
	require.EqualValues(t, 1, acme.habits[1].FirstMillis)
	acme.learnFacts([]string{"c"})
	require.Equal(t, []bool{false, false, true}, []bool{known("a"), known("b"), known("c")})
	require.EqualValues(t, 1, acme.reviewed.Facts)
	var kept license.Habit
	require.NoError(t, txn.Get(acme.Store, layout.Key44(nil, layout.PrefixHabit, 1, 1), &kept))
	require.Equal(t, license.Habit{Usual: 7}, kept)
}
