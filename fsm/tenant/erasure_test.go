package tenant_test

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func privacySamples() []sample {
	return []sample{
		{"OpErase", license.OpErase.Op, true, &license.Erase{By: platform, Person: license.Person{Names: []string{"alice"}, Hostnames: []string{"ws-1"}}, Salt: [16]byte{1}, LiftRules: true}},
		{"OpPrivacy", license.OpPrivacy.Op, true, &license.SetPrivacy{By: platform, Privacy: license.Privacy{Names: core.CircleUsers, Idle: core.CircleNobody}}},
	}
}

func privacyQuerySamples() []sample {
	return []sample{
		{"QueryErasures", license.QueryErasures.Op, true, &license.ListErasures{Cursor: "7", Limit: 50}},
		{"QueryPerson", license.QueryPerson.Op, true, &license.Person{Names: []string{"alice"}}},
	}
}

func erasureOf(names ...string) *license.Erase {
	return &license.Erase{By: platform, Person: license.Person{Names: names}, Salt: intentOf(names[0])}
}

// step does what a leader does in one tick, and reviews the audit logs.
func (r *rig) step() {
	r.t.Helper()
	r.now += 100
	var found license.Review
	ask(r.t, r.m, "", license.QueryUnreviewed.Op, &license.ListUnreviewed{NowMillis: r.now, Records: 10_000}, &found)
	r.apply(encode(license.OpReview.Op, "", 0, &found))
	if due := r.m.Due(r.now); due != nil {
		r.apply(due)
	}
}

func (d *desk) erasure() license.Erasure {
	return inquire(d, license.QueryErasures, &license.ListErasures{}).Items[0]
}

// settleErasure takes the steps of a small tenant's erasure, and returns it.
func (d *desk) settleErasure() license.Erasure {
	for range 20 {
		d.step()
	}
	return d.erasure()
}

// traces returns the prefixes of the stored records that have one of some texts, in any case.
func (r *rig) traces(texts ...string) (prefixes string) {
	r.t.Helper()
	require.NoError(r.t, r.m.Close())
	require.NoError(r.t, tenant.Dump(tenant.Config{Dir: r.dir, FS: r.fs, Group: 1, Sealer: testSealer{}}, func(key, value []byte) error {
		for _, text := range texts {
			if bytes.Contains(bytes.ToLower(value), []byte(text)) && !strings.Contains(prefixes, string(key[:1])) {
				prefixes += string(key[:1])
			}
		}
		return nil
	}))
	r.m = openMachine(r.t, r.fs, r.dir, r.opts)
	return prefixes
}

// at is a checkout on a machine of the user's own.
func (d *desk) at(user string) *license.Checkout {
	c := d.wish(user, 1)
	c.Caller.Hostname, c.Caller.Address, c.Caller.Fingerprint = "pc-of-"+strings.ToLower(user), "10.1.1."+fmt.Sprint(len(user)), fmt.Sprintf("%x", user)
	return c
}

func TestErasureLeavesNoRecordOfAPerson(t *testing.T) {
	d := newDesk(t, "acme")
	d.user("olga", core.RoleOwner)
	carryOut(d, license.OpPutEndpoint, &license.PutEndpoint{By: platform, ID: "wh-1", URL: "https://acme.example/hook", Secret: "s"})
	carryOut(d, license.OpPutUser, &license.PutUser{By: platform, ID: "user-1", Email: "zelda@acme.example", Name: "Princess of Hyrule", Role: core.RoleAdmin, PasswordHash: []byte("p")})
	carryOut(d, license.OpLogin, d.login("zelda", "her session"))
	zelda := d.session("her session")
	d.provide("lic", 1, 5, metered(core.UnitPersonDay))
	d.provide("named", 2, 0, licensedProduct("cam"), licensedTerms(license.SeatTerms{NamedUsers: 2, NamedChangeDays: 30}))
	carryOut(d, license.OpNamedUsers, &license.PutNamedUsers{By: zelda, LicenseID: "named", Users: []string{"zelda", "bo"}})
	carryOut(d, license.OpGroup, &license.PutGroup{By: zelda, Group: license.Group{Name: "cae", Users: []string{"bo", "zelda"}}})
	carryOut(d, license.OpBudget, &license.PutBudget{By: zelda, Budget: license.Budget{Axis: core.CostByPerson, Name: "Zelda", Currency: "EUR", Minor: 5}})
	carryOut(d, license.OpRequestSeats, &license.RequestSeats{By: zelda, ID: "r1", LicenseID: "lic", CommitQty: 3, Note: "for Zelda, Princess of Hyrule."})
	carryOut(d, license.OpKey, &license.PutKey{By: zelda, Key: license.Key{ID: "k2", Hash: keyHash("k2"), AppName: "WS-zelda_01", Metadata: []byte(`{"owner":"Zelda@acme.example"}`)}})
	d.setSeatRules(license.SeatRule{Kind: license.RulePriority, By: license.TraitUser, Name: "zelda", Number: 1})
	bo := carryOut(d, license.OpCheckout, d.at("bo")).Lease.ID
	hers := carryOut(d, license.OpCheckout, d.at("Zelda")).Lease.ID
	carryOut(d, license.OpAskBack, &license.AskBack{By: zelda, LeaseID: bo})
	carryOut(d, license.OpAskBack, &license.AskBack{By: d.session("olga"), LeaseID: hers})
	submit(d, license.OpHeartbeat, &license.Heartbeat{Caller: d.at("Zelda").Caller, LeaseID: 999}) // its record names nobody
	d.step()
	head, charges := inquire(d, license.QueryVerify, &license.VerifyAudit{}), d.charges()
	require.Len(t, charges, 1)

	erase := erasureOf("zelda@acme.example", " ZELDA")
	require.Equal(t, carryOut(d, license.OpErase, erase), carryOut(d, license.OpErase, erase), "it can be repeated")
	require.NotZero(t, d.settleErasure().DoneMillis)
	d.reopen()
	require.Equal(t, "Ez", d.traces("zelda", "hyrule", "10.1.1.5"), "only the ended lease and the meter are left")
	require.True(t, inquire(d, license.QueryVerify, &license.VerifyAudit{Records: head.Records, Head: head.Head}).Valid)
	require.Len(t, inquire(d, license.QueryAudit, &license.ListAudit{Search: "pc-of-bo 10.1.1.2"}).Items, 1)
	named := inquire(d, license.QueryNamedUsers, &license.ListByName{Name: "named"}).Users
	require.Len(t, named, 2, "the terms keep the place taken")
	require.Contains(t, named[1].User, "erased-")

	d.giveBack(carryOut(d, license.OpCheckout, d.at("Zelda")).Lease.ID)
	require.Equal(t, charges, d.charges(), "the meter goes on")
	carryOut(d, license.OpErase, erasureOf("zelda"))
	d.settleErasure()
	d.now += 28 * hour
	d.settleErasure()
	require.Empty(t, d.traces("zelda", "10.1.1.5"))

	through := d.erasure().Through
	d.now += 30 * day
	for range 5 {
		d.step()
	}
	require.Equal(t, license.ErasurePage{Forgotten: through}, inquire(d, license.QueryErasures, &license.ListErasures{}))
}

func TestErasureOfAProvisionedLeaver(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic", 2, 0, licensedTerms(license.SeatTerms{NamedUsers: 1, NamedChangeDays: 90}))
	zelda := &license.ProvideUser{By: platform, ID: "user-1", Create: true, Email: "zelda.old@acme.example", Name: "Zelda", Profile: license.Profile{
		UserName: "zelda@corp.example", ExternalID: "zelda-1", Attributes: []byte(`{"displayName":"Zelda"}`),
	}}
	carryOut(d, license.OpProvideUser, zelda)
	carryOut(d, license.OpNamedUsers, &license.PutNamedUsers{By: platform, LicenseID: "lic", Users: []string{zelda.Email}})
	zelda.Create, zelda.Email, zelda.Profile.Revision, zelda.Profile.Inactive = false, "zelda@acme.example", 1, true
	carryOut(d, license.OpProvideUser, zelda)
	carryOut(d, license.OpErase, erasureOf(zelda.Email))
	require.NotZero(t, d.settleErasure().DoneMillis)
	require.Empty(t, d.traces("zelda"))
	require.Equal(t, core.SeatNotAllowed, d.try(d.wish("zelda.old@acme.example", 1)).Code)
	require.Empty(t, d.leavers().Items, "the terms keep the place")

	d.now += 90 * day
	for range 5 {
		d.step()
	}
	left := d.leavers().Items
	require.Len(t, left, 1)
	names := []string{left[0].Name}
	carryOut(d, license.OpOffboard, &license.Offboard{By: platform, Names: names, Items: inquire(d, license.QueryBelongings, &license.ListBelongings{Names: names}).Items})
	require.Empty(t, inquire(d, license.QueryNamedUsers, &license.ListByName{Name: "lic"}).Users)
}

func TestErasureTakesStepsForLongTextsOfKeys(t *testing.T) {
	d := newDesk(t, "acme")
	carryOutMany(d, license.OpKey, 2000, func(i int) *license.PutKey {
		k := numberedKey(i)
		k.Key.AppName = strings.Repeat("Hermann ", 10)
		return k
	})
	carryOut(d, license.OpErase, erasureOf("man"))
	d.step()
	require.InDelta(t, 1400, d.erasure().At, 100)
}

func TestErasureLiftsNoRuleUnnoticed(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic", 5, 0)
	d.user("olga", core.RoleOwner)
	carryOut(d, license.OpGroup, &license.PutGroup{By: platform, Group: license.Group{Name: "external", Users: []string{"eve"}}})
	d.setSeatRules(
		license.SeatRule{Kind: license.RuleInclude, By: license.TraitUser, Name: "ida"},
		license.SeatRule{Kind: license.RuleExclude, By: license.TraitGroup, Name: "external"},
		license.SeatRule{Kind: license.RuleMax, By: license.TraitUser, Name: "max"},
	)
	for _, name := range []string{"eve", "Max"} {
		turnDown(d, license.OpErase, erasureOf(name), core.InvalidField, core.WhyErasureLifts.In("lift_rules", "cad"))
	}
	turnDown(d, license.OpErase, erasureOf("olga@acme.example"), core.InvalidField, core.WhyErasesOwner.In("names"))
	lift := erasureOf("eve", "ida", "max")
	lift.By, lift.LiftRules = d.session("olga"), true
	d.now += core.FreshLogin.Milliseconds()
	turnDown(d, license.OpErase, lift, core.Unauthenticated, core.WhyProofMissing.Text())
	lift.By = platform
	carryOut(d, license.OpErase, lift)
	d.settleErasure()
	require.Len(t, inquire(d, license.QuerySeatRules, &license.ListByName{}).Items[0].Rules, 2)
	require.NotEqual(t, core.OK, d.try(d.wish("anybody", 1)).Code, "the product stays closed")
}

func TestErasureWaitsForABorrowedSeat(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic", 5, 0, licensedTerms(license.SeatTerms{BorrowDays: 7}))
	c := d.at("zelda")
	c.Options = &license.CheckoutOptions{BorrowMillis: 2 * day}
	id := carryOut(d, license.OpCheckout, c).Lease.ID
	carryOut(d, license.OpErase, erasureOf("zelda"))
	e := d.settleErasure()
	require.Equal(t, []uint64{uint64(id)}, e.Borrowed)
	require.Zero(t, e.DoneMillis)
	require.Empty(t, inquire(d, license.QueryAudit, &license.ListAudit{Search: "zelda"}).Items)
	d.now += 2 * day
	require.NotZero(t, d.settleErasure().DoneMillis)
	require.Equal(t, "E", d.traces("zelda"))
}

func TestErasureHidesRecordsOfEarlierFormats(t *testing.T) {
	d := agedDesk(t)
	head := inquire(d, license.QueryVerify, &license.VerifyAudit{})
	for _, n := range []string{"7", "8"} {
		carryOut(d, license.OpErase, erasureOf("somebody with a long name "+n))
		e := d.settleErasure()
		require.Equal(t, []int64{20, 10}, []int64{e.Records, e.Hidden})
	}
	unnamed := 0
	for _, a := range inquire(d, license.QueryAudit, &license.ListAudit{Limit: 10_000}).Items {
		if a.LeaseID != 0 && a.User+a.Hostname == "" {
			unnamed++
		}
	}
	require.Equal(t, 40, unnamed)
	proof, _ := d.verifyInPages(license.VerifyAudit{Records: head.Records, Head: head.Head})
	require.True(t, proof.Valid, proof.Detail)
}

func TestLongErasureSurvivesARestartAndAMove(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic", 1, 0)
	d.seat("holder", 1)
	for round := range 60 { // all are refused, most of them like the one before
		commands := make([][]byte, 1000)
		for i := range commands {
			c := d.wish([]string{"zelda", "bo"}[i/10%2], 1)
			c.Intent = intentOf(fmt.Sprint(round, " ", i))
			commands[i] = encode(license.OpCheckout.Op, "acme", 1, c)
		}
		d.now += 1000
		d.apply(commands...)
	}
	carryOut(d, license.OpErase, erasureOf("zelda"))
	for i := 0; d.erasure().Records == 0 && i < 100; i++ {
		d.step()
	}
	d.reopen()
	require.Less(t, d.erasure().Records, int64(30_000), "it takes steps")

	to := newRig(t, fastStore())
	to.now = d.now
	move := beginTransfer(t, d.rig, to, "acme", 2)
	for i := 0; i < 1000 && !move.page().CaughtUp; i++ {
		to.now = d.now
	}
	d.step() // rewrites runs that were copied
	to.now = d.now
	move.complete()
	move.settle(to)
	for range 20 {
		to.step()
	}
	require.Empty(t, to.traces("zelda"))
	var proof license.AuditProof
	answer, err := to.m.Query(encode(license.QueryVerify.Op, "acme", 2, &license.VerifyAudit{}))
	require.NoError(t, err)
	decode(t, answer, &proof)
	require.True(t, proof.Valid, proof.Detail)
}

func TestErasedNamesLeaveTheFiles(t *testing.T) {
	scrubbed, options := make(chan struct{}, 10), fastStore()
	options.Shrunk = func() { scrubbed <- struct{}{} }
	d := (&desk{rig: newRig(t, options), format: fsm.LatestFormat}).open("acme") // without a data key
	d.provide("lic", 1, 0)
	d.seat("holder", 1)
	d.try(d.wish("qzxjkvw", 1))
	d.setRules(license.Rules{Alerts: license.AlertRules{NoMail: true}})
	require.NoError(t, d.m.Purge())
	inFiles := func() (found bool) {
		names, err := d.fs.List("data/db-000001")
		require.NoError(t, err)
		for _, name := range names {
			if f, err := d.fs.Open("data/db-000001/" + name); err == nil {
				content, _ := io.ReadAll(f)
				found = found || bytes.Contains(content, []byte("qzxjkvw"))
				_ = f.Close()
			}
		}
		return found
	}
	require.True(t, inFiles())
	carryOut(d, license.OpErase, erasureOf("qzxjkvw"))
	d.settleErasure()
	<-scrubbed
	require.Eventually(t, func() bool { return !inFiles() }, time.Minute, time.Millisecond)
}

func TestNamesEndWithTheRetention(t *testing.T) {
	d := (&desk{rig: newRig(t, fastStore()), format: 2}).open("acme")
	d.provide("lic", 0, 1)
	use := func(user string) {
		id := carryOut(d, license.OpCheckout, d.at(user)).Lease.ID
		d.step()
		d.giveBack(id)
	}
	d.giveBack(carryOut(d, license.OpCheckout, d.at("early")).Lease.ID)
	d.format = fsm.LatestFormat
	carryOut(d, license.OpPutEndpoint, &license.PutEndpoint{By: platform, ID: "wh-1", URL: "https://acme.example/hook", Secret: "s"})
	use("zelda")
	use("stays")
	carryOut(d, license.OpRetention, &license.SetRetention{By: platform, Days: 7})
	users := func() (names []string) {
		for _, o := range d.charges() {
			names = append(names, inquire(d, license.QueryCauses, &license.GetCauses{Causes: []uint64{o.Cause}}).Causes[0].User)
		}
		return names
	}
	pass := func(days int) {
		for range days {
			d.now += day
			for range 4 {
				d.step()
			}
		}
	}
	pass(9)
	require.Equal(t, "3", d.traces("zelda", "early"), "charges keep their names until the month is old")
	require.Equal(t, []string{"early", "zelda", "stays"}, users())
	pass(31)
	use("stays")
	require.Empty(t, d.traces("zelda", "early"))
	require.Equal(t, []string{"", "", "", "stays"}, users())
	require.Equal(t, 4*d.charges()[0].Cost(), d.cost())
	d.reopen()
}

func TestErasureWaitsForSpaceWhileLeasesExpire(t *testing.T) {
	d, space := (&desk{rig: newRig(t, fastStore()), format: fsm.LatestFormat}).open("acme"), false
	require.NoError(t, d.m.Close())
	var err error
	d.m, err = tenant.Open(tenant.Config{Dir: d.dir, FS: d.fs, Store: d.opts, Group: 1, Sealer: testSealer{}, MayErase: func() bool { return space }})
	require.NoError(t, err)
	d.provide("lic", 1, 0)
	d.seat("holder", 1)
	carryOut(d, license.OpErase, erasureOf("zelda"))
	require.Nil(t, d.m.Due(d.now))
	d.now += 25 * hour
	require.NotNil(t, d.m.Due(d.now))
	require.Zero(t, d.settleErasure().Stage)
	require.Nil(t, d.m.Due(d.now), "the lease has expired")
	space = true
	require.NotZero(t, d.settleErasure().DoneMillis)
}
