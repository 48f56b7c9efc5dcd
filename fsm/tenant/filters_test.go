package tenant_test

import (
	"math"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tinylib/msgp/msgp"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// TestFilters checks that every filter of a list leaves exactly what matches, in order, whatever the
// size of the pages.
func TestFilters(t *testing.T) {
	log := randomLog(t, 4, 700)
	r := newRig(t, fsm.Options{WriteEvery: -1, FlushEvery: -1})
	for i, e := range log {
		applyEntry(t, r.m, e)
		if i == 400 { // what comes before is on disk, the rest in memory
			r.index = e.index
			r.reopen()
		}
	}
	for _, limit := range []int64{3, 100} {
		testAuditFilters(t, r, limit)

		leases := func(of license.ListLeases) []license.Lease {
			return pages(t, r, license.QueryLeases.Op, limit, func(cursor string, limit int64) msgp.Marshaler {
				of.Cursor, of.Limit = cursor, limit
				return &of
			}, func(p *license.LeasePage) ([]license.Lease, string) { return p.Items, p.Next })
		}
		all := leases(license.ListLeases{})
		require.NotEmpty(t, all)
		for _, id := range []core.LicenseID{"", "lic-0", "lic-1"} {
			for _, user := range []string{"", "alice", "bob"} {
				require.Equal(t, matching(all, func(l *license.Lease) bool { return (id == "" || l.LicenseID == id) && (user == "" || l.User == user) }),
					leases(license.ListLeases{LicenseID: id, User: user}))
			}
		}

		overage := func(of license.ListOverage) []license.Overage {
			return pages(t, r, license.QueryOverage.Op, limit, func(cursor string, limit int64) msgp.Marshaler {
				of.Cursor, of.Limit = cursor, limit
				return &of
			}, func(p *license.OveragePage) ([]license.Overage, string) { return p.Items, p.Next })
		}
		charged := overage(license.ListOverage{Month: "2026-11"})
		require.NotEmpty(t, charged)
		for _, id := range []core.LicenseID{"lic-0", "lic-1", "lic-2"} {
			require.Equal(t, matching(charged, func(o *license.Overage) bool { return o.LicenseID == id }), overage(license.ListOverage{Month: "2026-11", LicenseID: id}))
		}
		require.Empty(t, overage(license.ListOverage{Month: "2026-10"}))
	}
}

func testAuditFilters(t *testing.T, r *rig, limit int64) {
	audit := func(of license.ListAudit) []license.Audit {
		return pages(t, r, license.QueryAudit.Op, limit, func(cursor string, limit int64) msgp.Marshaler {
			of.Cursor, of.Limit = cursor, limit
			return &of
		}, func(p *license.AuditPage) ([]license.Audit, string) { return p.Items, p.Next })
	}
	all := audit(license.ListAudit{})
	require.Greater(t, len(all), 300)
	for i := range all {
		require.EqualValues(t, i+1, all[i].Sequence)
	}
	for _, of := range []license.ListAudit{{}, {User: "alice"}, {KeyID: "k1"}, {Result: "success"}, {User: "bob", KeyID: "k0", Result: "success"}} {
		want := matching(all, func(a *license.Audit) bool {
			return (of.User == "" || a.User == of.User) && (of.KeyID == "" || a.KeyID == of.KeyID) && (of.Result == "" || a.Result == of.Result)
		})
		require.Equal(t, want, audit(of), "%+v", of)
		slices.Reverse(want)
		of.Newest = true
		require.Equal(t, want, audit(of), "%+v", of)
	}
	for _, newest := range []bool{false, true} {
		require.Len(t, audit(license.ListAudit{FromMillis: all[0].AtMillis, ToMillis: math.MaxInt64, Newest: newest}), len(all))
		require.Empty(t, audit(license.ListAudit{ToMillis: all[0].AtMillis - 1, Newest: newest}))
		require.Empty(t, audit(license.ListAudit{FromMillis: all[len(all)-1].AtMillis + 24*hour, Newest: newest}))
		middle := all[len(all)/2].AtMillis
		require.Contains(t, audit(license.ListAudit{FromMillis: middle - hour, ToMillis: middle + hour, Newest: newest}), all[len(all)/2])
	}
}

func matching[T any](all []T, is func(*T) bool) (some []T) {
	for i := range all {
		if is(&all[i]) {
			some = append(some, all[i])
		}
	}
	return some
}

// pages reads a list of acme page by page.
func pages[P, T any, PM interface {
	*P
	msgp.Unmarshaler
}](t *testing.T, r *rig, op fsm.Op, limit int64, query func(cursor string, limit int64) msgp.Marshaler, of func(PM) ([]T, string)) (all []T) {
	t.Helper()
	for cursor, more := "", true; more; more = cursor != "" {
		page := PM(new(P))
		ask(t, r.m, "acme", op, query(cursor, limit), page)
		items, next := of(page)
		require.LessOrEqual(t, int64(len(items)), limit)
		all, cursor = append(all, items...), next
	}
	return all
}
