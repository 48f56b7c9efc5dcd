package tenant_test

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// auditNumbers returns the numbers of the records on a page, and its cursor.
func (d *desk) auditNumbers(q license.ListAudit) (numbers []uint64, next string) {
	d.t.Helper()
	page := inquire(d, license.QueryAudit, &q)
	require.Equal(d.t, core.OK, page.Code)
	for _, a := range page.Items {
		numbers = append(numbers, a.Sequence)
	}
	return numbers, page.Next
}

func TestAuditLogIsSearched(t *testing.T) {
	d := newDesk(t, "acme") // 1: key.generate
	d.provide("lic-1", 1, 0)
	d.provide("lic-2", 1, 0, licensedProduct("mill"))
	c := d.wish("ann", 1)
	c.Caller.Address, c.Caller.Fingerprint = "10.9.8.7", "print"
	carryOut(d, license.OpCheckout, c) // 4
	d.suspend()                        // 5: tenant.plan enterprise, 6: tenant.status suspended
	for q, want := range map[license.ListAudit][]uint64{
		{Action: "checkout"}: {4}, {Action: "check"}: nil, {Action: "tenant"}: {5, 6}, {Action: "tenant.plan"}: {5}, {Action: "plan"}: nil,
		{ProductID: "cad"}: {2, 4}, {LicenseID: "lic-2"}: {3},
		{Search: "ann"}: {4}, {Search: "vector"}: {2, 3}, {Search: "ws-1"}: {4}, {Search: "10.9.8"}: {4}, {Search: "print"}: {4},
		{Search: "mill"}: {3}, {Search: "lic-1"}: {2, 4}, {Search: "k1"}: {1, 4}, {Search: "lease-"}: {4}, {Search: "nobody"}: nil,
	} {
		got, _ := d.auditNumbers(q)
		require.Equal(t, want, got, "%+v", q)
	}
}

// TestLongSearchOfTheAuditLogEndsEarly, with a cursor to go on from.
func TestLongSearchOfTheAuditLogEndsEarly(t *testing.T) {
	d := newDesk(t, "acme")
	for _, id := range []core.KeyID{"k2", "k3", "k4", "k5"} {
		d.now += second
		d.key(id, 0)
	}
	for newest, want := range map[bool][][]uint64{false: {nil, {4}, nil}, true: {{4}, nil, nil}} {
		q := license.ListAudit{KeyID: "k4", MostScanned: 2, Newest: newest}
		for i := range want {
			got, next := d.auditNumbers(q)
			require.Equal(t, want[i], got)
			require.Equal(t, i == len(want)-1, next == "")
			q.Cursor = next
		}
	}
}

func TestHistoryRefusesWhatItCannotRead(t *testing.T) {
	d := newDesk(t, "acme")
	for _, month := range []string{"", "2026-13", "2026-1", "2026-11-20"} {
		require.Equal(t, core.InvalidField, inquire(d, license.QueryUsage, &license.ListUsage{Month: month}).Code, month)
		require.Equal(t, core.InvalidField, inquire(d, license.QueryOverage, &license.ListOverage{Month: month}).Code, month)
	}
	for _, cursor := range []string{"x-1", "1-x", "1"} {
		require.Equal(t, core.InvalidField, inquire(d, license.QueryAudit, &license.ListAudit{Cursor: cursor}).Code, cursor)
	}
	require.Equal(t, core.StalePlacement, inquire(d.of("bmw"), license.QueryAudit, &license.ListAudit{}).Code)
}

// TestUsageIsPaged has more licenses than are read at a time, of which few are used.
func TestUsageIsPaged(t *testing.T) {
	d := newDesk(t, "acme")
	carryOutMany(d, license.OpProvision, 130, func(i int) *license.Provision {
		id := fmt.Sprintf("%03d", i)
		return &license.Provision{License: d.revision(core.LicenseID(id), 1, 0, licensedProduct(core.ProductID(id)))}
	})
	for _, product := range []core.ProductID{"000", "128", "129"} {
		c := d.wish("ann", 1)
		c.ProductID = product
		carryOut(d, license.OpCheckout, c)
	}
	for q, want := range map[license.ListUsage]string{{Limit: 3}: "000 128 129 >", {Limit: 2}: "000 128 >128", {Cursor: "128"}: "129 >"} {
		q.Month = "2026-11"
		page, got := inquire(d, license.QueryUsage, &q), ""
		for _, u := range page.Items {
			got += string(u.LicenseID) + " "
		}
		require.Equal(t, want, got+">"+page.Next, "%+v", q)
	}
}

// TestAuditLogIsVerifiedAgainstAnEarlierHead, as long as its records are kept.
func TestAuditLogIsVerifiedAgainstAnEarlierHead(t *testing.T) {
	d := newDesk(t, "acme")
	head := func() license.AuditProof {
		return inquire(d, license.QueryVerify, &license.VerifyAudit{HeadOnly: true})
	}
	verify := func(records int64, head [32]byte) license.AuditProof {
		return inquire(d, license.QueryVerify, &license.VerifyAudit{Records: records, Head: head})
	}
	first := head()
	carryOut(d, license.OpTerms, &license.SetTerms{Revision: 1, Plan: core.PlanFree, Status: core.TenantActive})
	last := head()
	require.Equal(t, license.AuditProof{Valid: true, Records: 2, Head: last.Head}, last)
	require.Equal(t, last, verify(1, first.Head))
	require.Equal(t, last, verify(2, last.Head))
	for records, other := range map[int64][32]byte{1: last.Head, 2: first.Head, 3: last.Head} {
		require.Equal(t, license.AuditProof{
			Records: 2, Head: last.Head, Detail: fmt.Sprintf("the first %d records are not those that the given head is of", records),
		}, verify(records, other))
	}

	for i := range 4 { // the free plan keeps 90 days
		d.now += 60 * 24 * hour
		d.key(core.KeyID(fmt.Sprint("later-", i)), 0)
	}
	require.Equal(t, license.AuditProof{Code: core.InvalidField, Detail: core.WhyRecordsGone.In("signed")}, verify(1, first.Head))
	require.Equal(t, head(), verify(0, [32]byte{}))
	require.Equal(t, head(), inquire(d, license.QueryVerify, &license.VerifyAudit{HeadOnly: true, Records: 1}))
}

// TestLogLengths lists the customers that are here.
func TestLogLengths(t *testing.T) {
	group := newDesk(t, "acme").of("")
	for _, name := range []core.TenantID{"@vector", "audi", "bmw"} {
		group.open(name).key("k2", 0)
	}
	carryOut(group, license.OpFence, &license.Attempt{TenantID: "audi", Epoch: 2})
	acme, bmw := license.LogLength{TenantID: "acme", Records: 1}, license.LogLength{TenantID: "bmw", Records: 2}
	for q, want := range map[license.ListLogLengths]license.LogLengths{
		{Limit: 2}:     {Items: []license.LogLength{acme, bmw}, ClockMillis: epochStart},
		{Limit: 1}:     {Items: []license.LogLength{acme}, Next: "3", ClockMillis: epochStart},
		{Cursor: "3"}:  {Items: []license.LogLength{bmw}, ClockMillis: epochStart},
		{Cursor: "99"}: {ClockMillis: epochStart},
		{Cursor: "x"}:  {Code: core.InvalidField},
	} {
		require.Equal(t, want, inquire(group, license.QueryLogLengths, &q), "%+v", q)
	}
}

// TestRewrittenLatestRecordShows, although no later block has its hash.
func TestRewrittenLatestRecordShows(t *testing.T) {
	d := newDesk(t, "acme")
	require.NoError(t, d.m.Close())
	cfg := tenant.StoreOf(tenant.Config{Dir: d.dir, FS: d.fs, Store: d.opts, Logger: quiet(), Group: 1, Sealer: testSealer{}})
	var key, block []byte
	require.NoError(t, fsm.ReadRecords(cfg, func(k, value []byte) error {
		if k[0] == '8' {
			key, block = bytes.Clone(k), bytes.Replace(value, []byte("k1"), []byte("k2"), 1)
		}
		return nil
	}))
	s, err := fsm.OpenStore(cfg)
	require.NoError(t, err)
	owner := new(nobody)
	s.Start(owner)
	owner.Lock()
	s.Set(key, block)
	s.SetApplied(s.Applied() + 1)
	owner.Unlock()
	require.NoError(t, s.Close())
	d.m = openMachine(t, d.fs, d.dir, d.opts)
	require.False(t, inquire(d, license.QueryVerify, &license.VerifyAudit{}).Valid)
}

// TestAuditLogIsCutAtTheLatestMarkThatIsOldEnough: the free plan keeps 90 days, and has a mark every 30.
func TestAuditLogIsCutAtTheLatestMarkThatIsOldEnough(t *testing.T) {
	for later, want := range map[int64][]uint64{-1: {3, 4, 5}, 0: {4, 5}} {
		d := newDesk(t, "acme")
		carryOut(d, license.OpTerms, &license.SetTerms{Revision: 1, Plan: core.PlanFree, Status: core.TenantActive})
		for i, after := range []int64{30 * day, 30 * day, 90*day + later} {
			d.now += after
			d.key(core.KeyID(fmt.Sprint("later-", i)), 0)
		}
		got, _ := d.auditNumbers(license.ListAudit{})
		require.Equal(t, want, got)
		require.True(t, inquire(d, license.QueryVerify, &license.VerifyAudit{}).Valid)
	}
}
