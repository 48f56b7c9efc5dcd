package tenant_test

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// withLeases begins to move a tenant that has so many leases of a minute, and a pending delivery.
func withLeases(t *testing.T, leases int) *transfer {
	from, lic := newRig(t, fastStore()), sampleLicense()
	lic.CommitQty, lic.Total, lic.EndMillis = int64(leases), int64(leases+1), 0
	from.apply(
		encode(license.OpTenant.Op, "acme", 1, &license.PutTenant{Epoch: 1, DataKey: []byte("acme")}),
		encode(license.OpLicenses.Op, "acme", 1, &license.PutLicenses{Licenses: []license.License{lic}}),
		encode(license.OpKey.Op, "acme", 1, &license.PutKey{By: platform, Key: license.Key{ID: "key-1", Hash: keyHash("k1"), Scopes: core.ScopeCheckout}}),
		encode(license.OpPutEndpoint.Op, "acme", 1, &license.PutEndpoint{By: platform, ID: "wh-1", URL: "https://a.example", Secret: "s"}),
	)
	var checkouts [][]byte
	for i := range leases + 1 { // the last is overage, which the endpoint is told
		checkouts = append(checkouts, checkoutAt(1, i))
	}
	for some := range slices.Chunk(checkouts, 500) {
		from.apply(some...)
	}
	return beginTransfer(t, from, emptyGroup(t, fastStore()), "acme", 2)
}

func checkoutAt(epoch uint32, n int) []byte {
	return encode(license.OpCheckout.Op, "acme", epoch, &license.Checkout{
		Caller: license.Caller{KeyHash: keyHash("k1")}, ProductID: "cad", User: fmt.Sprint("user-", n), Count: 1, TTLMillis: minute,
		AllowOverage: true, Intent: serial(uint64(n)), IntentByClient: true,
	})
}

func liveLeases(t *testing.T, r *rig, epoch uint32) []license.Lease {
	var page license.LeasePage
	askAt(t, r.m, "acme", epoch, license.QueryLeases.Op, &license.ListLeases{Limit: 10_000}, &page)
	require.Equal(t, core.OK, page.Code)
	return page.Items
}

func TestTenantIsMeasuredInStretches(t *testing.T) {
	m := withLeases(t, 5000)
	m.from.reopen()
	var query license.GetStored
	var measured, stretches uint64
	for ; stretches == 0 || len(query.From) > 0; stretches++ {
		var stretch license.Stored
		askAt(t, m.from.m, "acme", 1, license.QueryStored.Op, &query, &stretch)
		require.Equal(t, core.OK, stretch.Code)
		measured, query.From = measured+stretch.Bytes, stretch.Next
	}
	require.Greater(t, stretches, uint64(1))
	var files int64
	persist(t, m.from.m, m.from.fs, "snapshot")
	names, err := m.from.fs.List("snapshot")
	require.NoError(t, err)
	for _, name := range names {
		info, err := m.from.fs.Stat("snapshot/" + name)
		require.NoError(t, err)
		files += info.Size()
	}
	require.InEpsilon(t, files, measured, 0.25)
}

func TestFencedTenantDoesNothing(t *testing.T) {
	m := withLeases(t, 3)
	_, sequences := pendingOf(t, m.from, "acme")
	require.NotEmpty(t, sequences)
	m.complete()
	for _, restarted := range []bool{false, true} {
		if restarted {
			m.from.reopen()
			m.to.reopen()
		}
		for _, r := range []*rig{m.from, m.to} {
			for epoch := range uint32(3) {
				require.Equal(t, core.StalePlacement, decodeLease(t, r.apply(checkoutAt(epoch, 9))[0]).Code)
				require.Equal(t, core.StalePlacement, decodeLease(t, r.m.Admit(r.now, checkoutAt(epoch, 9))).Code)
				require.Equal(t, core.StalePlacement, decodeAck(t, r.apply(encode(license.OpTenant.Op, "acme", epoch, &license.PutTenant{Epoch: epoch}))[0]).Code)
			}
			r.now += hour
			require.Zero(t, r.tick(), "no lease expires while its holder can't extend it")
		}
		var d license.Delivery
		ask(t, m.from.m, "", license.QueryDelivery.Op, &license.GetDelivery{Sequence: sequences[0]}, &d)
		require.Equal(t, core.TenantMoving, d.Code)
		m.do(m.from, license.OpOutboxTried.Op, &license.OutboxTried{Sequence: sequences[0], Attempt: 1, Result: license.TriedDelivered})
	}

	m.settle(m.from)
	_, still := pendingOf(t, m.from, "acme")
	require.Equal(t, sequences, still)
	require.Zero(t, m.from.tick(), "leases have a heartbeat's interval left")
	require.Len(t, liveLeases(t, m.from, 2), 4)
	m.from.now += minute / 3
	m.from.tick()
	require.Empty(t, liveLeases(t, m.from, 2))
}

func TestLateCommandsOfAnAttempt(t *testing.T) {
	m := withLeases(t, 3)
	first := m.page()
	m.settle(m.from)
	require.Equal(t, core.NotFound, m.do(m.from, license.OpFence.Op, &m.attempt))
	require.Equal(t, core.AlreadyExists, m.do(m.to, license.OpExpect.Op, &license.Expect{Attempt: m.attempt}))
	require.Equal(t, core.NotFound, m.read(2).Code)
	require.Equal(t, core.NotFound, m.read(1).Code)

	next := beginTransfer(t, m.from, m.to, "acme", 3)
	require.Equal(t, core.NotFound, m.do(m.to, license.OpReceive.Op, &first.Page))
	require.Equal(t, core.NotFound, next.read(2).Code, "the first page comes first")
	require.Equal(t, core.NotFound, m.do(m.to, license.OpReceive.Op, &license.Page{Attempt: next.attempt, Number: 2}), "a page is missing")
	require.Equal(t, core.NotFound, m.do(m.to, license.OpSettle.Op, &license.Settle{Attempt: next.attempt, Here: true}), "not all is there")
	require.Equal(t, core.NotFound, m.do(m.from, license.OpSettle.Op, &license.Settle{Attempt: next.attempt}), "a tenant at work is never deleted")
	require.Equal(t, core.AlreadyExists, m.do(m.from, license.OpExpect.Op, &license.Expect{Attempt: next.attempt}))
	next.complete()
	require.Equal(t, core.AlreadyExists, m.do(m.from, license.OpExpect.Op, &license.Expect{Attempt: next.attempt}))
	m.settle(m.from)
	require.Equal(t, core.StalePlacement, decodeLease(t, m.from.apply(checkoutAt(2, 0))[0]).Code, "the earlier decision lifts no later fence")
	next.settle(m.to)
	require.True(t, decodeLease(t, m.to.apply(checkoutAt(3, 0))[0]).Replayed)
	require.Len(t, liveLeases(t, m.to, 3), 4)
}

func TestTargetChecksTheCopy(t *testing.T) {
	withRecord := func(key string) func(*license.Page) {
		return func(p *license.Page) { p.Records = append(p.Records, license.Record{Key: []byte(key)}) }
	}
	for name, damage := range map[string]func(*license.Page){
		"a lease is missing":   func(p *license.Page) { p.Leases++ },
		"a seat is missing":    func(p *license.Page) { p.Seats++ },
		"no record of its own": func(p *license.Page) { p.Records = nil },
		"a license is missing": func(p *license.Page) {
			p.Records = append(p.Records, license.Record{Key: []byte("P\x00\x00\x00\x00\x00\x00\x00\x01")})
		},
		"a lease is none": func(p *license.Page) {
			p.Records = append(p.Records, license.Record{Key: []byte("L\x00\x00\x00\x0012345678"), Value: []byte{1}})
		},
		"the group's record": func(p *license.Page) { p.Records = append(p.Records, license.Record{Key: []byte("M")}) },
		"a delivery is none": func(p *license.Page) {
			p.Records = append(p.Records, license.Record{Key: []byte("Z\x00\x00\x00\x0012345678"), Value: []byte{1}})
		},
		"its keys are deleted": func(p *license.Page) {
			p.Ranges = []license.Range{{From: []byte("K\x00\x00\x00\x00")}}
			// They are in this page again if the source wrote them behind after the first one.
			p.Records = slices.DeleteFunc(p.Records, func(r license.Record) bool { return r.Key[0] == 'K' })
		},
		"a data key":           withRecord("k\x00\x00\x00\x00"),
		"a tenant's record":    withRecord("T\x00\x00\x00\x00"),
		"a key of no kind":     withRecord("\xff\x00\x00\x00\x00"),
		"a key cut short":      withRecord("A\x00"),
		"a range of the group": func(p *license.Page) { p.Ranges = []license.Range{{From: []byte("M")}} },
		"a range backward": func(p *license.Page) {
			p.Ranges = []license.Range{{From: []byte("A\x00\x00\x00\x00z"), To: []byte("A\x00\x00\x00\x00a")}}
		},
		"another tenant's record": func(p *license.Page) {
			own := &p.Records[len(p.Records)-1]
			own.Value = bytes.Replace(own.Value, []byte("acme"), []byte("audi"), 1)
		},
		"a range of two kinds": func(p *license.Page) {
			p.Ranges = []license.Range{{From: []byte("A\x00\x00\x00\x00"), To: []byte("Z\x00\x00\x00\x00")}}
		},
	} {
		m := withLeases(t, 3)
		neighbor := belongings(t, m.to, "neighbor")
		m.page()
		m.do(m.from, license.OpFence.Op, &m.attempt)
		last := m.read(2).Page
		require.True(t, last.Last)
		damage(&last)
		require.Equal(t, core.InvalidField, m.do(m.to, license.OpReceive.Op, &last), name)
		require.Nil(t, belongings(t, m.to, "acme"), name)
		require.Equal(t, neighbor, belongings(t, m.to, "neighbor"), name)
		m.to.reopen()
	}
}

func TestTimeOfAMovedTenantNeverGoesBack(t *testing.T) {
	m := withLeases(t, 3)
	m.page()
	m.from.now += second
	m.do(m.from, license.OpFence.Op, &m.attempt)
	last := m.read(2).Page
	m.to.now += second - 1
	require.Equal(t, core.NotCaughtUp, m.do(m.to, license.OpReceive.Op, &last))
	m.to.now++
	require.Equal(t, core.OK, m.do(m.to, license.OpReceive.Op, &last))

	m = withLeases(t, 3)
	m.from.now += hour
	m.from.tick()
	require.NoError(t, m.from.m.Flush())
	early := m.read(1).Page
	require.Equal(t, core.NotCaughtUp, m.do(m.to, license.OpReceive.Op, &early), "its leases ended in the next hour")
}

func TestSnapshotHoldsBackTheLastPage(t *testing.T) {
	m := withLeases(t, 3)
	m.page()
	snapshot, err := m.from.m.Snapshot()
	require.NoError(t, err)
	m.from.apply(encode(license.OpRelease.Op, "acme", 1, &license.Release{LeaseID: 1}))
	m.do(m.from, license.OpFence.Op, &m.attempt)
	for range 3 {
		next := m.page()
		require.False(t, next.CaughtUp || next.Page.Last)
	}
	snapshot.Release()
	m.complete()
	m.settle(m.to)
	require.Len(t, liveLeases(t, m.to, 2), 3)
}

func TestManyPagesAndARestoredCluster(t *testing.T) {
	m := withLeases(t, 3000)
	want := liveLeases(t, m.from, 1)
	m.complete()
	require.Greater(t, m.pages, uint64(3))
	m.to.move("restored")
	for _, r := range []*rig{m.from, m.to} {
		m.do(r, license.OpSkipIDs.Op, &license.SkipIDs{})
	}
	for _, r := range []*rig{m.from, m.to} { // whichever the directory names
		require.Equal(t, core.OK, m.do(r, license.OpSettle.Op, &license.Settle{Attempt: m.attempt, Here: true}))
		require.Equal(t, want, liveLeases(t, r, 2))
		r.apply(encode(license.OpRelease.Op, "acme", 2, &license.Release{LeaseID: 1}))
		require.EqualValues(t, 2_000_000_001, decodeLease(t, r.apply(checkoutAt(2, 9999))[0]).Lease.ID)
		r.apply(encode(license.OpRelease.Op, "acme", 2, &license.Release{LeaseID: 3001}), checkoutAt(2, 10_000))
		var charged license.OveragePage
		askAt(t, r.m, "acme", 2, license.QueryOverage.Op, &license.ListOverage{Month: "2026-11"}, &charged)
		require.EqualValues(t, 2_000_000_001, charged.Items[1].Sequence)
	}
}

// TestStepsOfAMoveInTheWrongPlace change nothing.
func TestStepsOfAMoveInTheWrongPlace(t *testing.T) {
	m := withLeases(t, 1)
	m.page()
	require.Equal(t, core.OK, m.do(m.to, license.OpExpect.Op, &license.Expect{Attempt: m.attempt}), "repeated, it keeps the pages")
	require.Equal(t, core.NotFound, m.read(3).Code, "a page is left out")
	m.complete()
	require.Equal(t, core.NotFound, m.read(m.pages+1).Code, "after the last page")
	later := license.Attempt{TenantID: "acme", Epoch: 3}
	require.Equal(t, core.NotFound, m.do(m.to, license.OpSettle.Op, &license.Settle{Attempt: later, Here: true}), "the copy is of an earlier attempt")
	m.settle(m.to)
	require.Equal(t, core.NotFound, m.do(m.from, license.OpReceive.Op, &license.Page{Attempt: m.attempt, Number: 1}), "where it has left")
	require.Len(t, liveLeases(t, m.to, 2), 2)

	stranger := license.Attempt{TenantID: "bmw", Epoch: 2}
	require.Equal(t, core.NotFound, m.do(m.to, license.OpSettle.Op, &license.Settle{Attempt: stranger, Here: true}))
	require.Equal(t, core.OK, m.do(m.to, license.OpSettle.Op, &license.Settle{Attempt: stranger}))
	require.Equal(t, core.AlreadyExists, m.do(m.to, license.OpExpect.Op, &license.Expect{Attempt: stranger}), "overtaken by its end")
}

// TestEachStepOfAMoveIsStored by itself, and not only along with an earlier change of the tenant.
func TestEachStepOfAMoveIsStored(t *testing.T) {
	m := withLeases(t, 1)
	m.from.reopen()
	m.to.reopen()
	require.Equal(t, core.OK, m.do(m.from, license.OpFence.Op, &m.attempt))
	m.from.reopen()
	for !m.page().Page.Last {
		require.Less(t, m.pages, uint64(10))
		m.to.reopen()
	}
	m.to.reopen()
	for _, r := range []*rig{m.to, m.from} { // once is enough
		require.Equal(t, core.OK, m.do(r, license.OpSettle.Op, &license.Settle{Attempt: m.attempt, Here: r == m.to}))
		r.reopen()
	}
	require.Equal(t, core.OK, m.do(m.to, license.OpSettle.Op, &license.Settle{Attempt: license.Attempt{TenantID: "bmw", Epoch: 2}}))
	m.to.reopen()
	require.Len(t, liveLeases(t, m.to, 2), 2)
}

func TestRemovedTenantNeverMovesIn(t *testing.T) {
	d := newDesk(t, "acme")
	carryOut(d, license.OpTerms, &license.SetTerms{Revision: 1, Plan: core.PlanFree, Status: core.TenantDeleting})
	attempt := license.Attempt{TenantID: "acme", Epoch: 2}
	require.Equal(t, core.OK, inquire(d.of(""), license.QueryPage, &license.GetPage{Attempt: attempt, Number: 1}).Code)
	carryOut(d, license.OpRemoveTenant, &license.RemoveTenant{Epoch: 1})
	for range 2 {
		require.Equal(t, core.NotFound, inquire(d.of(""), license.QueryPage, &license.GetPage{Attempt: attempt, Number: 2}).Code, "nor out")
	}
	before := hashOf(t, d.m).Hash
	turnDown(d.of(""), license.OpExpect, &license.Expect{Attempt: attempt}, core.AlreadyExists, "")
	carryOut(d.of(""), license.OpSettle, &license.Settle{Attempt: attempt})
	require.Equal(t, before, hashOf(t, d.m).Hash)
}

// TestWhatFallsDueMovesWithItsTenant: an action without an outcome, a lingering seat, and the review of its log.
func TestWhatFallsDueMovesWithItsTenant(t *testing.T) {
	d, to := newDesk(t, "acme"), emptyGroup(t, fastStore())
	d.provide("lic-1", 1, 0, licensedTerms(license.SeatTerms{LingerSeconds: 60}))
	d.giveBack(d.seat("ann", 1))
	carryOut(d, license.OpLogIntent, &license.ExternalAction{By: platform, ID: serial(1), Action: "vendor.block"})
	m := beginTransfer(t, d.rig, to, "acme", 2)
	m.complete()
	m.settle(to)
	var found license.Review
	ask(t, to.m, "", license.QueryUnreviewed.Op, &license.ListUnreviewed{}, &found)
	require.Len(t, found.Logs, 1)
	to.now += minute
	to.tick()
	var log license.AuditPage
	askAt(t, to.m, "acme", 2, license.QueryAudit.Op, &license.ListAudit{Action: "vendor.block", Result: string(core.OutcomeUnknown)}, &log)
	require.Len(t, log.Items, 1)
	var licenses license.LicensePage
	askAt(t, to.m, "acme", 2, license.QueryLicenses.Op, &license.ListLicenses{}, &licenses)
	require.Zero(t, licenses.Items[0].Held)
}

// TestOutboxMovesWithItsTenant, as it is at the end of the move, and without that of others.
func TestOutboxMovesWithItsTenant(t *testing.T) {
	d, to := newDesk(t, "acme"), emptyGroup(t, fastStore())
	d.user("ann", core.RoleOwner)
	d.provide("lic-1", 1, 0) // 1: a mail, which delays the next of its kind
	d.endpoint("wh-1", core.FormatStandard)
	d.testEvent("wh-1")
	d.testEvent("wh-1")
	other := d.open("bmw")
	carryOut(other, license.OpPutUser, other.invitation("bob", core.RoleOwner, "t"))
	m := beginTransfer(t, d.rig, to, "acme", 2)
	m.page()
	d.tried(2, license.TriedFailed)
	m.do(d.rig, license.OpSettle.Op, &license.Settle{Attempt: license.Attempt{TenantID: "acme", Epoch: 1}, Here: true}) // late, and no end of this attempt
	m.complete()
	require.Equal(t, core.NotFound, m.do(to, license.OpReceive.Op, &license.Page{Attempt: m.attempt, Number: m.pages + 1}), "after the last page")
	m.settle(to)
	to.reopen()
	for r, want := range map[*rig]license.OutboxState{d.rig: {Mails: 1, OldestMillis: d.now}, to: {Mails: 1, Webhooks: 1, DeadWebhooks: 1, OldestMillis: d.now}} {
		var state license.OutboxState
		ask(t, r.m, "", license.QueryOutboxState.Op, nil, &state)
		require.Equal(t, want, state)
	}
	var log license.DeliveryPage
	askAt(t, to.m, "acme", 2, license.QueryDeliveries.Op, &license.ListDeliveries{}, &log)
	require.Len(t, log.Items, 2)
	to.apply(encode(license.OpProvision.Op, "acme", 2, &license.Provision{License: d.revision("lic-2", 1, 0, licensedProduct("cam"))}))
	waiting := outbox(t, to.m)
	require.Len(t, waiting, 4)
	require.Equal(t, d.now+15*minute, waiting[3].NextMillis)

	var keys license.DataKeys
	ask(t, to.m, "", license.QueryDataKeys.Op, &license.ListDataKeys{From: 2, Limit: 1}, &keys)
	require.Equal(t, []license.DataKey{{Number: 2, Account: "acme", Wrapped: []byte("key 2")}}, keys.Keys)
}

// TestMetersRunWhereTheirTenantIs: one that counts hours, and a lease in its free minutes. Leases expire there, too.
func TestMetersRunWhereTheirTenantIs(t *testing.T) {
	d, neighbor := newDesk(t, "acme"), newDesk(t, "bmw")
	neighbor.provide("lic-1", 1, 0)
	neighbor.seat("bob", 1)
	to := neighbor.rig
	for product, metering := range map[core.ProductID]license.Metering{"hours": {Unit: core.UnitSeatHour}, "free": {FreeMinutes: 5}} {
		d.provide(core.LicenseID(product), 0, 1, licensedProduct(product), licensedTerms(license.SeatTerms{Metering: metering}))
		c := d.wish("ann", 1)
		c.ProductID, c.TTLMillis = product, 90*minute
		carryOut(d, license.OpCheckout, c)
	}
	m := beginTransfer(t, d.rig, to, "acme", 2)
	m.complete()
	m.settle(to)
	d.pass(2 * hour)
	require.Nil(t, belongings(t, d.rig, "acme"))
	neighbor.pass(hour)
	var charged license.OveragePage
	askAt(t, to.m, "acme", 2, license.QueryOverage.Op, &license.ListOverage{Month: "2026-11"}, &charged)
	var of []core.LicenseID
	for _, o := range charged.Items {
		of = append(of, o.LicenseID)
	}
	require.Equal(t, []core.LicenseID{"hours", "free", "hours"}, of)
	to.now += hour
	to.tick()
	require.Empty(t, liveLeases(t, to, 2))
}

// TestNothingOfAFencedTenantFallsDue until it goes on where it was.
func TestNothingOfAFencedTenantFallsDue(t *testing.T) {
	for name, prepare := range map[string]func(*desk){
		"a ticket":         func(d *desk) { d.seat("ann", 1); d.enqueue(d.patientWish("bob", 1)) },
		"a lingering seat": func(d *desk) { d.giveBack(d.seat("ann", 1)) },
		"an intent":        func(d *desk) { carryOut(d, license.OpLogIntent, &license.ExternalAction{By: platform, ID: serial(1)}) },
	} {
		d := newDesk(t, "acme")
		group, attempt := d.of(""), license.Attempt{TenantID: "acme", Epoch: 2}
		d.provide("lic-1", 1, 0, licensedTerms(license.SeatTerms{LingerSeconds: 60}))
		prepare(d)
		d.open("bmw")
		carryOut(group, license.OpFence, &attempt)
		for range 2 {
			require.Nil(t, d.m.Due(d.now+hour), name)
			found := inquire(group, license.QueryUnreviewed, &license.ListUnreviewed{Tenants: 1})
			require.Equal(t, []any{1, false}, []any{len(found.Logs), found.More}, name)
			d.reopen()
		}
		carryOut(group, license.OpSettle, &license.Settle{Attempt: attempt, Here: true})
		require.NotNil(t, d.m.Due(d.now+hour), name)
		require.Len(t, inquire(group, license.QueryUnreviewed, &license.ListUnreviewed{}).Logs, 2, name)
	}
}

// TestWhatIsCutFromTheLogDuringAMoveStaysBehind: the free plan keeps 90 days.
func TestWhatIsCutFromTheLogDuringAMoveStaysBehind(t *testing.T) {
	d, to := newDesk(t, "acme"), emptyGroup(t, fastStore())
	carryOut(d, license.OpTerms, &license.SetTerms{Revision: 1, Plan: core.PlanFree, Status: core.TenantActive})
	d.now += 30 * day
	d.key("k2", 0)
	require.NoError(t, d.m.WriteBehind())
	m := beginTransfer(t, d.rig, to, "acme", 2)
	m.page()
	d.now += 90 * day
	d.key("k3", 0)
	to.now = d.now
	m.complete()
	m.settle(to)
	require.Equal(t, 2, countRecords(t, to, "acme", '8'))
}

// TestLargeCopyIsLoadedInSteps, also by a replica that starts again between them.
func TestLargeCopyIsLoadedInSteps(t *testing.T) {
	d := newDesk(t, "acme")
	carryOutMany(d, license.OpKey, 9000, numberedKey)
	m := beginTransfer(t, d.rig, emptyGroup(t, fastStore()), "acme", 2)
	require.Equal(t, core.OK, m.do(m.from, license.OpFence.Op, &m.attempt))
	want, steps := belongings(t, m.from, "acme").Records, 0
	for range 100 {
		page := m.page().Page
		if page.Last {
			break
		}
		if len(page.Records) == 0 {
			if steps++; steps == 1 {
				m.to.reopen()
			}
		}
	}
	require.Positive(t, steps)
	m.settle(m.to)
	require.Equal(t, want, belongings(t, m.to, "acme").Records)
	require.Equal(t, core.OK, decodeAck(t, m.to.apply(encode(license.OpTouchKey.Op, "acme", 2, &license.TouchKey{Hash: keyHash("8999")}))[0]).Code)
}
