package shard

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/cluster"
	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/directory"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
)

// A command or query of a later format than the cluster's is not sent, whichever way it would go.
func TestLaterOperationsWaitForTheUpgrade(t *testing.T) {
	engine, s := newScript(t)
	placed := engine.active("mercedes", 2, 5)
	engine.propose = func(int, cluster.GroupID, fsm.Header, string) (cluster.Reply, error) { panic("sent") }
	engine.query = func(int, cluster.ReadOptions) (cluster.Reply, error) { panic("sent") }
	rules, lead := license.OpRules, directory.OpLead
	hash, tenant := license.QueryHash, directory.QueryTenant
	for _, since := range []*fsm.Format{&rules.Since, &lead.Since, &hash.Since, &tenant.Since} {
		*since = fsm.LatestFormat + 1
	}
	set, find, report := &license.SetRules{}, &directory.GetTenant{ID: "mercedes"}, s.NewReader(ReadOptions{})
	for way, send := range map[string]func() error{
		"Do":            func() error { _, _, err := Do(t.Context(), s, "mercedes", rules, set); return err },
		"DoGroup":       func() error { _, _, err := DoGroup(t.Context(), s, 2, rules, set); return err },
		"DoPlaced":      func() error { _, _, err := DoPlaced(t.Context(), s, &placed, rules, set); return err },
		"DoDirectory":   func() error { _, _, err := DoDirectory(t.Context(), s, lead, &directory.Lead{}); return err },
		"Read":          func() error { _, _, err := Read(t.Context(), s, "mercedes", hash, nil, ReadOptions{}); return err },
		"ReadGroup":     func() error { _, _, err := ReadGroup(t.Context(), s, 2, hash, nil, ReadOptions{}); return err },
		"ReadPlaced":    func() error { _, err := ReadPlaced(t.Context(), s, &placed, hash, nil); return err },
		"ReadDirectory": func() error { _, _, err := ReadDirectory(t.Context(), s, tenant, find, ReadOptions{}); return err },
		"FromAccount":   func() error { _, err := FromAccount(t.Context(), report, "mercedes", hash, nil); return err },
		"FromGroup":     func() error { _, err := FromGroup(t.Context(), report, 2, hash, nil); return err },
		"FromDirectory": func() error { _, err := FromDirectory(t.Context(), report, tenant, find); return err },
		"CommitAll": func() error {
			_, err := s.CommitAll(t.Context(), "mercedes", []Command{CommandOf(rules, set, &license.Ack{})})
			return err
		},
	} {
		require.ErrorIs(t, send(), ErrUpgrading, way)
	}
}

// Any command in a served format would be the switch, and none is sent in an older one.
func TestNoCommandBeforeTheSwitch(t *testing.T) {
	_, err := encode(nil, fsm.Header{Format: fsm.OldestServedFormat - 1}, &directory.SetVendor{})
	require.ErrorIs(t, err, ErrUpgrading)
	_, err = encode(nil, fsm.Header{Format: fsm.OldestServedFormat}, &directory.SetVendor{})
	require.NoError(t, err)
}

// TestFormatWaitsForNews checks that a format is used only once all nodes have known it for a while
// without a break, such as by one that went back to its earlier release.
func TestFormatWaitsForNews(t *testing.T) {
	begin := time.Unix(1000, 0)
	var known knownSince
	for _, look := range []struct {
		at    time.Duration
		known bool
		raise bool
	}{
		{0, false, false}, {time.Second, true, false}, {5 * time.Second, true, false}, {10 * time.Second, true, false},
		{11 * time.Second, true, true},
		{12 * time.Second, false, false}, {13 * time.Second, true, false}, {18 * time.Second, true, false}, {22 * time.Second, true, false},
		{27*time.Second + 1, true, false}, // another node led meanwhile
		{32 * time.Second, true, false}, {37 * time.Second, true, false}, {37*time.Second + 1, true, true},
	} {
		require.Equal(t, look.raise, known.longEnough(begin.Add(look.at), look.known), look.at)
	}
}
