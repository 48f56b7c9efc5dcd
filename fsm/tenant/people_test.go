package tenant_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// employ has the provider create or change a user, a moment later. The ID is also the provider's, unless a change says otherwise.
func (d *desk) employ(id core.UserID, email, login string, changes ...func(*license.Profile)) core.Code {
	d.pass(10)
	defer d.pass(10)
	p := &license.ProvideUser{By: platform, ID: id, Email: email, Name: "N", Create: true, Profile: license.Profile{UserName: login, ExternalID: "x" + string(id)}}
	if found := inquire(d, license.QueryProvidedUsers, &license.FindProvided{ID: string(id), Count: 1}).Items; len(found) > 0 {
		p.Create, p.Profile.Revision = false, found[0].Profile.Revision
	}
	for _, change := range changes {
		change(&p.Profile)
	}
	return submit(d, license.OpProvideUser, p).Code
}

func deactivated(p *license.Profile) { p.Inactive = true }

func forUser(kind license.RuleKind, name string) license.SeatRule {
	return license.SeatRule{Kind: kind, By: license.TraitUser, Name: name}
}

func TestLocalPartOfALoginName(t *testing.T) {
	d := withGroups(t, license.UnknownAllow)
	d.rulesOf("cad", forUser(license.RuleExclude, "anna.berger@corp.example"))
	d.rulesOf("sim", forUser(license.RuleInclude, "*@corp.example"))
	d.employ("anna", "anna.berger@corp.example", "ABerger@corp.example")
	require.Equal(t, "sim", d.gets("aberger"))
	d.employ("anna", "anna.berger@corp.example", "aberger@corp.example", deactivated)
	require.Empty(t, d.gets("ABERGER"))
	d.employ("anna", "anna.berger@corp.example", "aberger@corp.example")
	require.Equal(t, "sim", d.gets("aberger"))

	d.employ("axel", "axel@other.example", "aberger@other.example")
	d.reopen()
	require.Empty(t, d.gets("aberger"), "a name of two has the restrictions of both, and no rights")
	require.Equal(t, "cad", d.gets("axel@other.example"))
}

func TestPersonHasOnePlaceAndOneLimitUnderAllNames(t *testing.T) {
	d := poolDesk(t)
	d.provide("cad", 9, 0, licensedTerms(license.SeatTerms{NamedUsers: 2}))
	d.setSeatRules(license.SeatRule{Kind: license.RuleMax, Per: license.TraitUser, Number: 2})
	first := d.seat("bkoch", 1) // before he has a user
	d.employ("ben", "ben.koch@corp.example", "bkoch")
	d.giveBack(d.seat("bkoch", 1))
	d.seat("Ben.Koch@corp.example", 1)
	for i := range 40 {
		d.employ("ben", fmt.Sprint("ben", i, "@corp.example"), fmt.Sprint("b", i, "@corp.example"))
	}
	d.reopen()
	require.Equal(t, core.SeatLimitReached, d.try(d.wish("b39", 1)).Code)
	d.giveBack(first)
	require.Equal(t, "b39", d.try(d.wish("b39", 1)).Lease.User)

	d.employ("bea", "bea.koch@corp.example", "bkoch")
	d.seat("bkoch", 2)
	named := inquire(d, license.QueryNamedUsers, &license.ListByName{Name: "cad"}).Users
	require.Equal(t, []string{"bea.koch@corp.example", "bkoch"}, []string{named[0].User, named[1].User}, "Ben keeps his place")
	carryOut(d, license.OpErase, erasureOf("bea.koch@corp.example"))
	d.settleErasure()
	require.Equal(t, named[1:], inquire(d, license.QueryNamedUsers, &license.ListByName{Name: "cad"}).Users)
}

func TestPersonIsChargedOnceAndShownOnce(t *testing.T) {
	d := poolDesk(t)
	d.provide("cad", 0, 9, metered(core.UnitPersonDay), priced(100))
	d.giveBack(d.seat("bkoch", 1))
	d.employ("ben", "ben.koch@corp.example", "bkoch")
	require.Equal(t, core.ProductNotFound, d.try(d.wishFor("none", "ben.koch@corp.example", 1)).Code)
	d.giveBack(d.seat("bkoch", 1))
	d.employ("ben", "ben.meier@corp.example", "bmeier")
	d.giveBack(d.seat("ben.meier@corp.example", 1))
	require.EqualValues(t, 100, d.cost("2026-11"))

	d.employ("bea", "bea.koch@corp.example", "bkoch")
	d.seat("bkoch", 1)
	var shown []string
	for _, charge := range d.charges("2026-11") {
		shown = append(shown, inquire(d, license.QueryCauses, &license.GetCauses{Causes: []uint64{charge.Cause}}).Causes[0].User)
	}
	require.Equal(t, []string{"ben.meier@corp.example", "bea.koch@corp.example"}, shown)
}

func TestReusedNameMeansWhoHadItThen(t *testing.T) {
	d := poolDesk(t)
	d.provide("cad", 9, 0)
	carryOut(d, license.OpPrivacy, &license.SetPrivacy{By: platform, Privacy: license.Privacy{Names: core.CircleAdministrators}})
	for _, id := range []string{"ben", "bea"} {
		d.employ(core.UserID(id), id+"@corp.example", "bkoch@corp.example")
		wish := d.wish("bkoch", 1)
		wish.Caller.Hostname = "desk-of-" + id
		d.giveBack(carryOut(d, license.OpCheckout, wish).Lease.ID)
		wish = d.wish("bkoch", 1)
		wish.Caller.Hostname = "laptop-of-" + id
		carryOut(d, license.OpCheckout, wish)
		if d.pass(10); id == "ben" {
			carryOut(d, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: "ben", Bar: true})
		}
	}
	seen := func() (hosts []string) {
		for _, l := range inquire(d, license.QueryLeases, &license.ListLeases{Onlooker: license.Onlooker{Email: "bea@corp.example", Role: core.RoleViewer}}).Items {
			hosts = append(hosts, l.Hostname)
		}
		return hosts
	}
	require.Equal(t, []string{"", "laptop-of-bea"}, seen())
	require.Equal(t, []license.Leaver{{Name: "ben@corp.example", Held: 1}}, d.leavers().Items)

	carryOut(d, license.OpErase, erasureOf("ben@corp.example"))
	require.NotZero(t, d.settleErasure().DoneMillis)
	require.Equal(t, []string{"laptop-of-bea"}, seen())
	d.pass(2 * day) // ended leases are forgotten
	d.settleErasure()
	require.Empty(t, d.traces("desk-of-ben")+d.traces("ben@"))
	require.NotEmpty(t, d.traces("desk-of-bea"))
}

// Few names among many changes make them collide in every way.
func TestNamesAreResolvedAlikeAfterARestart(t *testing.T) {
	for seed := range uint64(20) {
		d, random := poolDesk(t), rand.New(rand.NewPCG(seed, 0))
		d.provide("cad", 500, 0, licensedTerms(license.SeatTerms{NamedUsers: 6}))
		var names []string
		for _, domain := range []string{"@a.example", "@b.example", ""} {
			names = append(names, "x"+domain, "y"+domain, "z"+domain)
		}
		ids := []core.UserID{"a", "b", "c"}
		for range 80 {
			id := &ids[random.IntN(len(ids))]
			switch email, login, off := names[random.IntN(6)], names[random.IntN(9)], random.IntN(4) == 0; random.IntN(5) {
			case 0:
				submit(d, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: *id, Bar: off})
				*id += "+"
			case 1, 2:
				d.try(d.wish(login, 1))
			default:
				if d.employ(*id, email, login, func(p *license.Profile) { p.Inactive, p.ExternalID = off, fmt.Sprint(random.IntN(4)) }) == core.OK {
					require.Equal(t, off, d.try(d.wish(email, 1)).Detail == core.WhyPersonLeft.Text(), "seed %d", seed)
				}
			}
		}
		everybody := func() (all []license.PersonResult) {
			for _, name := range names {
				all = append(all, inquire(d, license.QueryPerson, &license.Person{Names: []string{name}}))
			}
			return all
		}
		before := everybody()
		d.reopen()
		require.Equal(t, before, everybody(), "seed %d", seed)
	}
}

func TestRemovedUsersNamesEndWithTheRetention(t *testing.T) {
	d := poolDesk(t)
	d.provide("cad", 1, 0)
	d.employ("ben", "ben@corp.example", "bkoch@corp.example")
	carryOut(d, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: "ben", Bar: true})
	carryOut(d, license.OpRetention, &license.SetRetention{By: platform, Days: 7})
	require.NotEmpty(t, d.traces("bkoch"))
	for range 200 {
		d.pass(day / 10)
		d.step()
	}
	require.Empty(t, d.traces("bkoch"))
	require.Equal(t, core.WhyPersonLeft.Text(), d.try(d.wish("bkoch", 1)).Detail)
}

func TestSuccessorAtAnAddressIsAnotherPerson(t *testing.T) {
	for _, next := range []core.UserID{"sam", "new"} { // providers reuse the user, or make another
		d := poolDesk(t)
		d.provide("cad", 0, 9, metered(core.UnitPersonDay), priced(100))
		d.employ("sam", sam, "sold")
		d.seat(sam, 1)
		if d.employ("sam", sam, "sold", deactivated); next == "new" {
			carryOut(d, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: "sam", Bar: true})
		}
		d.employ(next, sam, "snew", func(p *license.Profile) { p.ExternalID = "another" })
		d.seat(sam, 1)
		d.reopen()
		require.EqualValues(t, 200, d.cost("2026-11"), next)
		require.Equal(t, core.WhyPersonLeft.Text(), d.try(d.wish("sold", 1)).Detail, next)
		require.NotContains(t, inquire(d, license.QueryPerson, &license.Person{Names: []string{"snew", "other"}}).Person.Names, "sold", next)
	}
}

func TestListsTakeAnyNameOfAPerson(t *testing.T) {
	const ben = "ben@corp.example"
	d := poolDesk(t)
	d.provide("cad", 9, 0, licensedTerms(license.SeatTerms{NamedUsers: 3, NamedChangeDays: 30}))
	d.seat("bkoch", 1)
	d.giveBack(d.seat(ben, 1))
	d.employ("ben", ben, "bkoch@corp.example")
	change := func(add, remove []string) (core.Code, int64) {
		code := submit(d, license.OpChangeNamedUsers, &license.ChangeNamedUsers{By: platform, LicenseID: "cad", Add: add, Remove: remove}).Code
		return code, inquire(d, license.QueryNamedUsers, &license.ListByName{Name: "cad"}).Total
	}
	require.Equal(t, "invalid_field2", fmt.Sprint(change(nil, []string{ben, "bkoch"})))
	require.Equal(t, "1", fmt.Sprint(change(nil, []string{ben})), "a second place can go at any time")
	require.Equal(t, "1", fmt.Sprint(change([]string{ben}, nil)))
	require.Equal(t, "invalid_field1", fmt.Sprint(change(nil, []string{ben})), "this means his only place")

	d.setSeatRules(license.SeatRule{Kind: license.RuleMax, Per: license.TraitUser, Number: 1})
	require.Equal(t, core.SeatLimitReached, d.try(d.wish(ben, 1)).Code, "his lease is from before he had a user")
	require.Len(t, inquire(d, license.QueryLeases, &license.ListLeases{User: ben, Onlooker: license.Onlooker{Email: sam, Role: core.RoleAdmin}}).Items, 1)

	carryOut(d, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: "ben", Bar: true})
	names := []string{"bkoch@corp.example"}
	carryOut(d, license.OpOffboard, &license.Offboard{By: platform, Names: names, Items: inquire(d, license.QueryBelongings, &license.ListBelongings{Names: names}).Items})
	require.Empty(t, inquire(d, license.QueryLeases, &license.ListLeases{}).Items)
}
