package tenant_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/auditlog"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func retentionSamples() []sample {
	return []sample{{"OpRetention", license.OpRetention.Op, true, &license.SetRetention{By: platform, Days: 30}}}
}

// agedDesk has an audit log of ten days, with 200 records at noon of each. The first five days are in format 2.
func agedDesk(t *testing.T) *desk {
	d := (&desk{rig: newRig(t, fastStore()), format: 2}).open("acme")
	d.provide("lic", 1, 0)
	for i := range int64(10) {
		if d.now = midnight + i*day + 12*hour; i == 5 {
			d.format = fsm.LatestFormat
		}
		for n := range 100 {
			d.now += int64(n % 2)
			d.giveBack(d.seat(fmt.Sprint("somebody with a long name ", n), 1))
		}
	}
	return d
}

func numbersFrom(first, last uint64) (numbers []uint64) {
	for n := first; n <= last; n++ {
		numbers = append(numbers, n)
	}
	return numbers
}

func TestAuditLogIsReadAcrossItsRuns(t *testing.T) {
	d := agedDesk(t)
	for _, c := range []struct {
		from, to    int64
		first, last uint64
	}{
		{0, 0, 1, 2002},
		{midnight + 4*day, midnight + 6*day, 803, 1202},
		{midnight + 7*day + 12*hour + 10, midnight + 7*day + 12*hour + 44, 1441, 1580},
	} {
		for _, newest := range []bool{false, true} {
			var all []uint64
			for q := (license.ListAudit{FromMillis: c.from, ToMillis: c.to, Newest: newest, Limit: 33}); ; {
				page, next := d.auditNumbers(q)
				if all, q.Cursor = append(all, page...), next; next == "" {
					break
				}
			}
			if newest {
				slices.Reverse(all)
			}
			require.Equal(t, numbersFrom(c.first, c.last), all, "%+v, newest first: %v", c, newest)
		}
	}
}

func (d *desk) verifyInPages(ask license.VerifyAudit) (proof license.AuditProof, pages int) {
	for ask.Limit = 150; pages == 0 || proof.Next != ""; pages++ {
		ask.Cursor = proof.Next
		proof = inquire(d, license.QueryVerify, &ask)
	}
	return proof, pages
}

func TestAuditLogIsVerifiedInPages(t *testing.T) {
	d := agedDesk(t)
	head := inquire(d, license.QueryVerify, &license.VerifyAudit{HeadOnly: true})
	proof, pages := d.verifyInPages(license.VerifyAudit{})
	require.Equal(t, head, proof)
	require.GreaterOrEqual(t, pages, 10)
	early := inquire(d, license.QueryVerify, &license.VerifyAudit{Limit: 1500})
	proof, _ = d.verifyInPages(license.VerifyAudit{Records: early.Records, Head: early.Head})
	require.Equal(t, head, proof)
	for _, records := range []int64{early.Records, head.Records + 1} {
		proof, _ = d.verifyInPages(license.VerifyAudit{Records: records, Head: head.Head})
		require.False(t, proof.Valid)
	}
	require.Equal(t, core.InvalidField, inquire(d, license.QueryVerify, &license.VerifyAudit{Cursor: "1-2.ab"}).Code)
}

func TestExportedDaysLeadToTheHead(t *testing.T) {
	d := agedDesk(t)
	page := inquire(d, license.QueryAuditRuns, &license.ListAuditRuns{FromMillis: midnight + 3*day, ToMillis: midnight + 10*day})
	var chain auditlog.Chain
	for i, value := range page.Runs {
		run, err := auditlog.ParseRun(value)
		require.NoError(t, err)
		if i == 0 {
			chain.Head = run.Before
			require.EqualValues(t, 602, run.Before.Records)
		}
		require.NoError(t, chain.Follow(&run, nil))
	}
	require.Equal(t, inquire(d, license.QueryVerify, &license.VerifyAudit{HeadOnly: true}).Head, chain.Hash)
}

func TestOwnRetention(t *testing.T) {
	d := agedDesk(t)
	deleted := func() int64 {
		d.reopen()
		gone := inquire(d, license.QueryRetention, &fsm.Nothing{}).Deleted
		numbers, _ := d.auditNumbers(license.ListAudit{Limit: 10_000})
		proof := inquire(d, license.QueryVerify, &license.VerifyAudit{})
		require.True(t, proof.Valid, proof.Detail)
		require.Equal(t, numbersFrom(uint64(gone)+1, uint64(proof.Records)), numbers)
		return gone
	}
	turnDown(d, license.OpRetention, &license.SetRetention{By: platform, Days: 6}, core.InvalidField, core.WhyOutOfRange.In("days", 7, 36_500))
	turnDown(d, license.OpRetention, &license.SetRetention{By: d.user("admin", core.RoleAdmin), Days: 7}, core.ForbiddenRole, "")
	carryOut(d, license.OpRetention, &license.SetRetention{By: platform, Days: 7})
	d.pass(day - 1)
	require.Zero(t, deleted(), "a mistake can be corrected for a day")
	d.pass(1)
	require.EqualValues(t, 2+3*200, deleted())
	d.pass(3 * day)
	require.EqualValues(t, 2+6*200, deleted(), "also without new records")
	carryOut(d, license.OpRetention, &license.SetRetention{By: platform})
	d.pass(400 * day)
	require.EqualValues(t, 2+6*200, deleted())
	carryOut(d, license.OpRetention, &license.SetRetention{By: platform, Days: 7})
	d.pass(9 * day)
	all := deleted()
	require.Greater(t, all, int64(2002))
	d.seat("ann", 1)
	require.Equal(t, all, deleted())
	d.pass(8 * day)
	require.Equal(t, all+1, deleted())
}

func TestMoveKeepsItsHistoryWhenItIsResumed(t *testing.T) {
	d, to := agedDesk(t), emptyGroup(t, fastStore())
	carryOut(d, license.OpRetention, &license.SetRetention{By: platform, Days: 7})
	require.NoError(t, d.m.Flush())
	to.now = d.now
	m := beginTransfer(t, d.rig, to, "acme", 2)
	for !m.page().CaughtUp {
		d.giveBack(d.seat("ann", 1))
	}
	late := m.read(m.pages + 1)
	d.giveBack(d.seat("ben", 1))
	d.pass(day)
	to.now = d.now
	m.resume()
	require.Equal(t, core.NotFound, m.do(to, license.OpReceive.Op, &late.Page), "the earlier sender's")
	runs := 0
	for _, r := range m.page().Page.Records {
		if r.Key[0] == 'A' || r.Key[0] == '8' {
			runs++
		}
	}
	require.Equal(t, 2, runs, "the last of each kind")
	m.complete()
	sent := belongings(t, d.rig, "acme")
	m.settle(to)
	require.Equal(t, sent, belongings(t, to, "acme"))
}

func TestResumedMoveHasTheLastLeasesOfAnHour(t *testing.T) {
	d := (&desk{rig: newRig(t, fsm.Options{WriteEvery: -1, FlushEvery: -1}), format: fsm.LatestFormat}).open("acme")
	d.provide("lic", 3000, 0)
	d.now = midnight - second
	carryOutMany(d, license.OpCheckout, 3000, func(i int) *license.Checkout { return d.wish(fmt.Sprint("user-", i), 1) })
	carryOutMany(d, license.OpReturn, 2900, func(i int) *license.Return {
		return &license.Return{Caller: license.Caller{KeyHash: keyHash("k1")}, LeaseID: core.LeaseID(i + 3)}
	})
	require.NoError(t, d.m.WriteBehind())
	d.giveBack(1)
	d.now = midnight
	d.giveBack(2)
	to := emptyGroup(t, fastStore())
	to.now = d.now
	m := beginTransfer(t, d.rig, to, "acme", 2)
	for page := m.page(); !page.CaughtUp; page = m.page() {
		require.NoError(t, d.m.WriteBehind())
	}
	m.resume()
	m.page()
	m.complete()
	sent := belongings(t, d.rig, "acme")
	m.settle(to)
	require.Equal(t, sent, belongings(t, to, "acme"))
}
