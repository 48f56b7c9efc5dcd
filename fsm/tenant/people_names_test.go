package tenant_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

const corpSmith, partnerSmith = "jsmith@corp.example", "jsmith@partner.example"

// addViewer creates a user without SCIM, a moment later.
func (d *desk) addViewer(id core.UserID, email string) {
	d.pass(10)
	carryOut(d, license.OpPutUser, &license.PutUser{By: platform, ID: id, Email: email, Name: "N", Role: core.RoleViewer})
}

func (d *desk) deleteAtProvider(id core.UserID) {
	d.pass(10)
	carryOut(d, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: id, Bar: true})
}

func (d *desk) offboardWhole(names ...string) {
	d.pass(10)
	carryOut(d, license.OpOffboard, &license.Offboard{By: platform, Names: names, Items: inquire(d, license.QueryBelongings, &license.ListBelongings{Names: names}).Items})
}

func (d *desk) liveLeaseIDs() (ids []core.LeaseID) {
	for _, l := range inquire(d, license.QueryLeases, &license.ListLeases{}).Items {
		ids = append(ids, l.ID)
	}
	return ids
}

func (d *desk) chargedPeople() (names []string) {
	for _, charge := range d.charges("2026-11") {
		names = append(names, inquire(d, license.QueryCauses, &license.GetCauses{Causes: []uint64{charge.Cause}}).Causes[0].User)
	}
	return names
}

// exportedLeases returns the leases that the audit records of a person's export name.
func (d *desk) exportedLeases(name string) (ids []core.LeaseID) {
	who := inquire(d, license.QueryPerson, &license.Person{Names: []string{name}}).Person
	for _, a := range inquire(d, license.QueryAudit, &license.ListAudit{About: &who, Limit: 100}).Items {
		if a.LeaseID != 0 {
			ids = append(ids, a.LeaseID)
		}
	}
	return slices.Compact(ids)
}

func nicknamed(p *license.Profile) { p.ExternalID = "mweber" }

func TestCreatedUserIsANewPerson(t *testing.T) {
	const leaver, newcomer, login = "max.weber@corp.example", "mia.weber@corp.example", "mweber@corp.example"
	for _, removedIn := range []fsm.Format{4, fsm.LatestFormat} {
		for _, erased := range []string{leaver, "max"} {
			d := memoryDeskIn(t, removedIn, "acme")
			d.provide("cad", 0, 9, metered(core.UnitPersonDay), priced(100))
			d.employ("max", leaver, login, nicknamed)
			his := d.seat("mweber", 1)
			d.deleteAtProvider("max")
			d.format = fsm.LatestFormat
			d.employ("mia", newcomer, login, nicknamed)
			d.setSeatRules(forUser(license.RuleExclude, leaver))
			hers := d.seat("mweber", 1)
			require.Equal(t, []string{leaver, newcomer}, d.chargedPeople())
			require.NotContains(t, inquire(d, license.QueryPerson, &license.Person{Names: []string{newcomer, login}}).Person.Names, "max")
			require.Equal(t, []core.LeaseID{his}, d.exportedLeases(leaver))
			require.Equal(t, []core.LeaseID{hers}, d.exportedLeases(newcomer))

			d.setSeatRules()
			carryOut(d, license.OpErase, erasureOf(erased))
			d.settleErasure()
			require.Equal(t, []core.LeaseID{hers}, d.liveLeaseIDs())
			require.Equal(t, []string{"", newcomer}, d.chargedPeople())
			require.Empty(t, d.traces(leaver))

			d.setSeatRules(forUser(license.RuleInclude, newcomer))
			d.employ("mia", "mia.koch@corp.example", "mkoch@corp.example")
			require.Equal(t, core.OK, d.try(d.wish("mweber", 1)).Code, "his block doesn't return with her rename")
		}
	}
}

func TestEachHolderOfAnAddressCanBeErased(t *testing.T) {
	const first, second = "user-0000000a-1", "user-0000000a-2"
	d := poolDesk(t)
	d.provide("cad", 9, 0, licensedTerms(license.SeatTerms{NamedUsers: 1}))
	var leases []core.LeaseID
	for _, id := range []core.UserID{first, second} {
		d.addViewer(id, sam)
		leases = append(leases, d.seat("sam", 1))
		d.deleteAtProvider(id)
	}
	d.reopen()
	carryOut(d, license.OpErase, erasureOf(first))
	d.settleErasure()
	require.Equal(t, leases[1:], d.liveLeaseIDs())

	again := erasureOf(first)
	again.Salt[15]++
	turnDown(d, license.OpErase, again, core.InvalidField, core.WhyErasesNobody.In("names"))
}

func TestRenamedPersonKeepsRightsUntilTheNameIsTaken(t *testing.T) {
	const old = "anna.berger@old.example"
	forGroup := func(name string) license.SeatRule {
		return license.SeatRule{Kind: license.RuleInclude, By: license.TraitGroup, Name: name}
	}
	for _, rule := range []license.SeatRule{
		forGroup("eng"), forGroup("listed"), forGroup("patterned"),
		forUser(license.RuleInclude, old), forUser(license.RuleInclude, "aberger"), forUser(license.RuleInclude, "*@old.example"),
		{Kind: license.RuleReserve, By: license.TraitUser, Name: old, Number: 100},
	} {
		t.Run(fmt.Sprint(rule.Kind, " ", rule.Name), func(t *testing.T) {
			d := withGroups(t, license.UnknownRestrict)
			d.employ("anna", old, "aberger@old.example")
			carryOut(d, license.OpProvideGroup, &license.ProvideGroup{By: platform, ID: "e", Create: true, Name: "eng", Add: []core.UserID{"anna"}, Stated: true})
			carryOut(d, license.OpProvideGroup, &license.ProvideGroup{By: platform, ID: "c", Create: true, Name: "contractors", Stated: true})
			carryOut(d, license.OpGroup, &license.PutGroup{By: platform, Group: license.Group{Name: "listed", Users: []string{old}}})
			carryOut(d, license.OpGroup, &license.PutGroup{By: platform, Group: license.Group{Name: "patterned", Users: []string{"*@old.example"}}})
			d.rulesOf("sim", rule)
			d.employ("anna", "anna.koch@new.example", "akoch@new.example")
			for _, name := range []string{"aberger", "akoch", old, "anna.koch@new.example"} {
				require.Equal(t, "cadsim", d.gets(name), name)
			}
			d.employ("other", old, "aberger@old.example")
			require.Equal(t, rule.Name == "eng", d.try(d.wishFor("sim", "akoch", 1)).Code == core.OK)
		})
	}
}

func TestPatternsAfterARename(t *testing.T) {
	limit := func(pattern string, seats int64, overrides bool) license.SeatRule {
		return license.SeatRule{Kind: license.RuleMax, Per: license.TraitUser, By: license.TraitUser, Name: pattern, Number: seats, Overrides: overrides}
	}
	staff, contractors := forUser(license.RuleInclude, "*@old.example"), "ext-*@old.example"
	for name, c := range map[string]struct {
		rules   []license.SeatRule
		renamed string
		granted bool // two seats
	}{
		"a new domain keeps an exclusion": {[]license.SeatRule{staff, forUser(license.RuleExclude, contractors)}, "ext-bob@new.example", false},
		"an open license includes nobody": {[]license.SeatRule{staff, forUser(license.RuleExclude, contractors), includeIn("cad", "*")}, "ext-bob@new.example", false},
		"a new domain keeps a limit":      {[]license.SeatRule{staff, limit(contractors, 1, false)}, "ext-bob@new.example", false},
		"a new domain keeps an exception": {[]license.SeatRule{limit("*", 1, false), limit(contractors, 2, true)}, "ext-bob@new.example", true},
		"a hired contractor is included":  {[]license.SeatRule{staff, forUser(license.RuleExclude, contractors)}, "bob@old.example", true},
		"a hired contractor has no limit": {[]license.SeatRule{limit(contractors, 1, false)}, "bob@old.example", true},
	} {
		t.Run(name, func(t *testing.T) {
			d := memoryDeskIn(t, fsm.LatestFormat, "acme")
			d.provide("cad", 9, 0)
			d.setSeatRules(c.rules...)
			d.employ("bob", "ext-bob@old.example", "ext-bob@old.example")
			d.employ("bob", c.renamed, c.renamed)
			require.Equal(t, c.granted, d.try(d.wish(c.renamed, 2)).Code == core.OK)
		})
	}
}

func TestUserWithoutSCIMHasALocalPart(t *testing.T) {
	d := withGroups(t, license.UnknownRestrict)
	carryOut(d, license.OpSSOLogin, d.claims("cy", license.ClaimStated, "contractors"))
	carryOut(d, license.OpSSOLogin, d.claims("anna", license.ClaimStated, "eng"))
	require.Empty(t, d.gets("cy"))
	require.Equal(t, "cadsim", d.gets("anna"))
	d.offboardWhole("anna@acme.example")
	require.Empty(t, d.gets("anna"))
	d.setStatus("anna", core.UserActive)
	require.Equal(t, "cadsim", d.gets("anna"))

	d.employ("ben", "ben@acme.example", "bkoch", deactivated)
	require.Equal(t, "cad", d.gets("ben"), "a provisioned user has only that of their login name")
}

func TestLocalPartBelongsToTheOneActiveUser(t *testing.T) {
	d := poolDesk(t)
	d.provide("cad", 9, 0, licensedTerms(license.SeatTerms{NamedUsers: 1}))
	d.setSeatRules(forUser(license.RuleInclude, corpSmith))
	d.employ("john", corpSmith, corpSmith)
	his := []core.LeaseID{d.seat("jsmith", 1)}
	for range 2 {
		d.employ("jane", partnerSmith, partnerSmith)
		turnDown(d, license.OpCheckout, d.wish("jsmith", 1), core.SeatNotAllowed, core.WhyNameShared.Text())
		d.employ("jane", partnerSmith, partnerSmith, deactivated)
		d.giveBack(d.seat("jsmith", 1))
	}
	his = append(his, d.seat("jsmith", 1))
	d.offboardWhole(partnerSmith)
	d.reopen()
	require.Equal(t, his, d.liveLeaseIDs())

	d.employ("john", corpSmith, corpSmith, deactivated)
	turnDown(d, license.OpCheckout, d.wish("jsmith", 1), core.SeatNotAllowed, core.WhyPersonLeft.Text())
	carryOut(d, license.OpErase, erasureOf(corpSmith))
	d.settleErasure()
	require.Empty(t, d.liveLeaseIDs(), "the name was his before and after it was shared")
}

func TestNewcomerGetsOnlyTheNameOfADeactivatedUser(t *testing.T) {
	for _, deactivatedIn := range []fsm.Format{4, fsm.LatestFormat} {
		d := memoryDeskIn(t, deactivatedIn, "acme")
		d.provide("cad", 9, 0, licensedTerms(license.SeatTerms{NamedUsers: 2}))
		carryOut(d, license.OpPrivacy, &license.SetPrivacy{By: platform, Privacy: license.Privacy{Names: core.CircleAdministrators}})
		d.employ("jane", partnerSmith, partnerSmith)
		d.seat("jsmith", 1)
		d.employ("jane", partnerSmith, partnerSmith, deactivated)
		d.employ("john", corpSmith, corpSmith)
		d.format = fsm.LatestFormat
		his := d.seat("jsmith", 1)
		seen := inquire(d, license.QueryLeases, &license.ListLeases{Onlooker: license.Onlooker{Email: corpSmith, Role: core.RoleViewer}}).Items
		require.Empty(t, seen[0].User)
		require.Equal(t, "jsmith", seen[1].User)
		require.Equal(t, []license.Leaver{{Name: partnerSmith, Held: 2}}, d.leavers().Items)

		d.offboardWhole(partnerSmith)
		require.Equal(t, []core.LeaseID{his}, d.liveLeaseIDs())
		named := inquire(d, license.QueryNamedUsers, &license.ListByName{Name: "cad"}).Users
		require.Len(t, named, 1)
		require.Equal(t, corpSmith, named[0].User)
	}
}

func TestUpgradeGivesUsersTheirLocalPart(t *testing.T) {
	for _, from := range []fsm.Format{3, 4} {
		t.Run(fmt.Sprint("from format ", from), func(t *testing.T) {
			steady := upgradeWithUsers(t, from, func(*desk) {})
			require.Equal(t, steady, upgradeWithUsers(t, from, (*desk).reopen))
			require.Equal(t, steady, upgradeWithUsers(t, from, func(d *desk) { d.move(fmt.Sprint("restored", d.index)) }))
		})
	}
}

// upgradeWithUsers raises the format while people work under their local parts, and interrupts the replica before and after that.
func upgradeWithUsers(t *testing.T, from fsm.Format, interrupt func(*desk)) license.StateHash {
	d := memoryDeskIn(t, from, "acme")
	d.provide("cad", 0, 9, licensedTerms(license.SeatTerms{NamedUsers: 2}), metered(core.UnitPersonDay), priced(100))
	d.provide("sim", 1, 0, licensedProduct("sim"))
	d.setSeatRules(license.SeatRule{Kind: license.RuleMax, Per: license.TraitUser, Number: 1})
	d.addViewer("anna", "anna@acme.example")
	d.addViewer("guest", "anna@partner.example")
	d.setStatus("guest", core.UserDisabled)
	d.giveBack(carryOut(d, license.OpCheckout, d.wishFor("sim", "anna@acme.example", 1)).Lease.ID)
	lease := d.seat("anna", 1)
	d.addViewer("jane", partnerSmith)
	d.employ("john", corpSmith, corpSmith)
	d.giveBack(d.seat("jsmith", 1))
	d.addViewer("leaver", sam)
	d.offboardWhole(sam)
	require.Equal(t, core.OK, d.try(d.wishFor("sim", "sam", 1)).Code)

	interrupt(d)
	d.format = fsm.LatestFormat
	require.Equal(t, core.WhyPersonLeft.Text(), d.try(d.wish("sam", 1)).Detail)
	interrupt(d)
	require.Equal(t, core.SeatLimitReached, d.try(d.wish("anna@acme.example", 1)).Code)
	d.giveBack(lease)
	for _, name := range []string{"anna", "anna@acme.example", "jsmith"} {
		d.giveBack(d.seat(name, 1))
		interrupt(d)
	}
	require.EqualValues(t, 200, d.cost("2026-11"))
	return hashOf(t, d.m)
}

func TestErasingAnAddressCoversEachEmployment(t *testing.T) {
	d := poolDesk(t)
	d.provide("cad", 0, 9, priced(100))
	for _, id := range []core.UserID{"intern", "hired"} {
		d.employ(id, corpSmith, corpSmith)
		d.giveBack(d.seat("jsmith", 1))
		d.deleteAtProvider(id)
	}
	carryOut(d, license.OpErase, erasureOf(corpSmith))
	d.settleErasure()
	require.Equal(t, []string{"", ""}, d.chargedPeople())
	d.pass(2 * day) // ended leases are kept for a day
	require.Empty(t, d.traces("jsmith"))
}

func TestAnIDChoosesOneHolderOfAnAddress(t *testing.T) {
	d := poolDesk(t)
	d.provide("cad", 9, 0)
	var leases []core.LeaseID
	for _, login := range []string{"jo1", "jo2"} {
		d.employ(core.UserID("id-"+login), corpSmith, login)
		leases = append(leases, d.seat(login, 1))
		d.deleteAtProvider(core.UserID("id-" + login))
	}
	require.NotContains(t, inquire(d, license.QueryPerson, &license.Person{Names: []string{corpSmith}}).Person.Names, "jo1")
	carryOut(d, license.OpErase, erasureOf("id-jo2", corpSmith))
	d.settleErasure()
	require.Equal(t, leases[:1], d.liveLeaseIDs())
}

func TestEachHolderOfAnAddressHasTheirOwnDisplayName(t *testing.T) {
	d, holders := memoryDeskIn(t, 4, "acme"), []string{"first", "second"}
	for _, id := range holders {
		carryOut(d, license.OpPutUser, &license.PutUser{By: platform, ID: core.UserID(id), Email: sam, Name: "sam " + id, Role: core.RoleViewer})
		d.deleteAtProvider(core.UserID(id))
		d.format = fsm.LatestFormat
	}
	for _, id := range holders {
		require.Equal(t, []string{"sam " + id}, inquire(d, license.QueryPerson, &license.Person{Names: []string{id}}).Person.Called)
	}
}

func TestRemovingANamesakeKeepsALeaversBlock(t *testing.T) {
	d := poolDesk(t)
	d.provide("cad", 9, 0)
	d.employ("jane", partnerSmith, partnerSmith, deactivated)
	d.employ("john", corpSmith, corpSmith)
	d.pass(10)
	carryOut(d, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: "john"})
	turnDown(d, license.OpCheckout, d.wish("jsmith", 1), core.SeatNotAllowed, core.WhyPersonLeft.Text())
}

func TestUpgradeDatesALocalPartByItsAddress(t *testing.T) {
	for erased, left := range map[string]int{corpSmith: 0, partnerSmith: 1} {
		d := memoryDeskIn(t, 4, "acme")
		d.provide("cad", 9, 0)
		d.addViewer("john", corpSmith)
		d.seat("jsmith", 1)
		d.pass(10)
		d.setStatus("john", core.UserDisabled)
		d.addViewer("jane", partnerSmith)
		d.format = fsm.LatestFormat
		carryOut(d, license.OpErase, erasureOf(erased))
		d.settleErasure()
		require.Len(t, d.liveLeaseIDs(), left, erased)
	}
}

func TestUpgradeKeepsThePeriodThatAPersonHasPaid(t *testing.T) {
	d := memoryDeskIn(t, 4, "acme")
	d.provide("cad", 0, 9, metered(core.UnitPersonDay), priced(100))
	d.provide("sim", 9, 0, licensedProduct("sim"))
	d.addViewer("john", corpSmith)
	d.giveBack(d.seat(corpSmith, 1))
	d.seatOf("sim", "jsmith", 1)
	d.format = fsm.LatestFormat
	d.seatOf("sim", "jsmith", 1)
	d.seat(corpSmith, 1)
	require.EqualValues(t, 100, d.cost())
}
