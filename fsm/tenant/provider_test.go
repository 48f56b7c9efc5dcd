package tenant_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// withGroups returns a tenant whose product cad excludes the provider's contractors, and whose sim is for its eng.
func withGroups(t *testing.T, unknown license.Unknown) *desk {
	d, settings := newDesk(t, "acme"), providerSettings()
	settings.Unknown = unknown
	carryOut(d, license.OpPutSSO, settings)
	return d.ruleByGroups()
}

func (d *desk) ruleByGroups() *desk {
	for product, r := range map[core.ProductID]license.SeatRule{"cad": {Kind: license.RuleExclude, Name: "contractors"}, "sim": {Kind: license.RuleInclude, Name: "eng"}} {
		r.By = license.TraitGroup
		d.provide("lic-"+core.LicenseID(product), 100, 0, licensedProduct(product))
		carryOut(d, license.OpGroup, &license.PutGroup{By: platform, Group: license.Group{Name: r.Name, SSOGroups: []string{r.Name}}})
		carryOut(d, license.OpSeatRules, &license.PutSeatRules{By: platform, Rules: license.SeatRules{ProductID: product, Rules: []license.SeatRule{r}}})
	}
	return d
}

// gets returns the products of which a name gets a seat.
func (d *desk) gets(name string) (products string) {
	for _, product := range []core.ProductID{"cad", "sim"} {
		wish := d.wish(name, 1)
		wish.ProductID = product
		if r := submit(d, license.OpCheckout, wish); r.Code == core.OK {
			products += string(product)
			d.giveBack(r.Lease.ID)
		} else {
			require.Equal(d.t, core.SeatNotAllowed, r.Code)
		}
	}
	return products
}

func (d *desk) claims(id string, claim license.Claim, groups ...string) *license.SSOLogin {
	d.now++
	login := d.providerLogin(id, fmt.Sprint(id, d.now))
	login.Revision, login.Claim, login.Groups = inquire(d, license.QuerySSO, &license.GetSSO{}).SSO.Revision, claim, groups
	return login
}

func (d *desk) leavers() license.Leavers {
	return inquire(d, license.QueryLeavers, &license.ListLeavers{})
}

const sam = "sam@acme.example"

func TestUnstatedGroupsOverwriteNothing(t *testing.T) {
	d := withGroups(t, license.UnknownAllow)
	carryOut(d, license.OpSSOLogin, d.claims("sam", license.ClaimStated, "contractors", "eng"))
	for _, claim := range []license.Claim{license.ClaimWithheld, license.ClaimOmitted} {
		require.True(t, carryOut(d, license.OpSSOLogin, d.claims("sam", claim)).User.GroupsUnstated)
		require.Equal(t, "sim", d.gets(sam))
		require.EqualValues(t, 1, d.leavers().Unstated)
	}
	settings := providerSettings()
	settings.OmitsEmpty = true
	carryOut(d, license.OpPutSSO, settings)
	carryOut(d, license.OpSSOLogin, d.claims("sam", license.ClaimWithheld))
	require.Equal(t, "sim", d.gets(sam))
	carryOut(d, license.OpSSOLogin, d.claims("sam", license.ClaimOmitted))
	require.Equal(t, "cad", d.gets(sam))
	require.Zero(t, d.leavers().Unstated)
}

func TestOfManyGroupsTheNamedOnesAreKept(t *testing.T) {
	d, many := withGroups(t, license.UnknownRestrict), []string{}
	for i := range 600 {
		many = append(many, fmt.Sprintf("a%03d", i))
	}
	carryOut(d, license.OpSSOLogin, d.claims("sam", license.ClaimStated, append(many, "contractors", "eng")...))
	require.Equal(t, "sim", d.gets(sam))
	require.Len(t, inquire(d, license.QueryUserGroups, &license.GetUserGroups{ID: "sam"}).Claimed, core.MaxSSOGroups)

	carryOut(d, license.OpSSOLogin, d.claims("sam", license.ClaimStated, append(many, "eng")...))
	require.Equal(t, "cadsim", d.gets(sam), "it was asked about contractors")
	carryOut(d, license.OpGroup, &license.PutGroup{By: platform, Group: license.Group{Name: "contractors", SSOGroups: []string{"a599"}}})
	require.Equal(t, "sim", d.gets(sam), "a group that was dropped is unknown")
}

func TestTakingAccessAwayLiftsNoExclusion(t *testing.T) {
	for _, unknown := range []license.Unknown{license.UnknownRestrict, license.UnknownAllow} {
		d := withGroups(t, unknown)
		carryOut(d, license.OpSSOLogin, d.claims("sam", license.ClaimStated, "contractors", "eng"))
		moved := d.claims("sam", license.ClaimWithheld)
		moved.Email = "sam.lee@acme.example"
		require.Equal(t, moved.Email, carryOut(d, license.OpSSOLogin, moved).User.Email)
		require.Equal(t, "sim", d.gets(moved.Email))
		for _, takeAway := range []func(){
			func() { d.setStatus("sam", core.UserDisabled) },
			func() {
				carryOut(d, license.OpUpdateUser, &license.UpdateUser{By: platform, ID: "sam", DropIdentity: true})
			},
			func() { carryOut(d, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: "sam"}) },
			d.reopen,
			func() {
				carryOut(d, license.OpPutUser, &license.PutUser{By: platform, ID: "again", Email: moved.Email, Name: "Sam", Role: core.RoleViewer})
			},
			func() { carryOut(d, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: "again"}) },
			func() { carryOut(d, license.OpRemoveSSO, &license.RemoveSSO{By: platform}) },
		} {
			takeAway()
			require.Empty(t, d.gets(sam)+d.gets(moved.Email), unknown)
		}
	}
}

func TestUnknownPeople(t *testing.T) {
	d := withGroups(t, "")
	turnDown(d, license.OpCheckout, d.wish(sam, 1), core.SeatNotAllowed, core.WhyMaybeExcluded.Text("contractors"))
	require.Equal(t, "cadcad", d.gets("ci")+d.gets("sam@elsewhere.example"), "the provider doesn't speak for them")
	carryOut(d, license.OpSSOLogin, d.claims("sam", license.ClaimStated))
	require.Equal(t, "cad", d.gets(sam))

	d.setSeatRules(license.SeatRule{Kind: license.RuleMax, Per: license.TraitUser, Number: 1},
		license.SeatRule{Kind: license.RuleMax, By: license.TraitGroup, Name: "eng", Number: 5, Overrides: true})
	require.Equal(t, core.SeatLimitReached, submit(d, license.OpCheckout, d.wish("kim@acme.example", 2)).Code, "doubt gives no exemption")

	d = (&desk{rig: newRig(t, fastStore()), format: 2}).open("acme")
	carryOut(d, license.OpPutSSO, providerSettings())
	carryOut(d.ruleByGroups(), license.OpSSOLogin, d.claims("sam", license.ClaimStated, "contractors"))
	d.setStatus("sam", core.UserDisabled)
	require.Equal(t, "cad", d.gets(sam), "as format 2 decided")
	d.format = 3
	require.Empty(t, d.gets(sam))
	require.Equal(t, "cad", d.gets("kim@acme.example"), "an upgrade stops nobody's work")
	require.True(t, d.leavers().Undecided)
}

func TestRemovedUserDoesNotComeBack(t *testing.T) {
	d := withProvider(t)
	carryOut(d, license.OpSSOLogin, d.claims("sam", license.ClaimStated))
	carryOut(d, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: "sam"})
	d.reopen()
	renamed, successor := d.claims("sam", license.ClaimStated), d.claims("other", license.ClaimStated)
	renamed.Email, successor.Email = "new@acme.example", sam
	turnDown(d, license.OpSSOLogin, d.claims("sam", license.ClaimStated), core.Unauthenticated, core.WhyUserRemoved.Text())
	turnDown(d, license.OpSSOLogin, renamed, core.Unauthenticated, core.WhyUserRemoved.Text())
	carryOut(d, license.OpSSOLogin, successor)
	carryOut(d, license.OpPutUser, &license.PutUser{By: platform, ID: "again", Email: renamed.Email, Name: "Sam", Role: core.RoleViewer})
	require.EqualValues(t, "again", carryOut(d, license.OpSSOLogin, renamed).User.ID)
}

func TestLogInLiftsNoBar(t *testing.T) {
	d := withGroups(t, license.UnknownAllow)
	carryOut(d, license.OpSSOLogin, d.claims("kim", license.ClaimStated))
	carryOut(d, license.OpOffboard, &license.Offboard{By: platform, Names: []string{sam}})
	turnDown(d, license.OpSSOLogin, d.claims("sam", license.ClaimStated), core.Unauthenticated, core.WhyUserRemoved.Text())
	renamed := d.claims("kim", license.ClaimStated)
	renamed.Email = sam
	require.Equal(t, "kim@acme.example", carryOut(d, license.OpSSOLogin, renamed).User.Email)
	require.Empty(t, d.gets(sam))
}

func providedUser(i int) *license.ProvideUser {
	email := fmt.Sprintf("u%d@acme.example", i)
	return &license.ProvideUser{
		By: platform, ID: core.UserID(fmt.Sprint("user-", i)), Create: true, Email: email, Name: "U", Profile: license.Profile{UserName: email, ExternalID: fmt.Sprint(i % 2)},
	}
}

// provision has the provider say something about a user who exists.
func (d *desk) provision(id core.UserID, email, externalID string, inactive bool) license.User {
	d.t.Helper()
	profile := license.Profile{UserName: string(id), ExternalID: externalID, Inactive: inactive}
	profile.Revision = inquire(d, license.QueryProvidedUsers, &license.FindProvided{ID: string(id), Count: 1}).Items[0].Profile.Revision
	return carryOut(d, license.OpProvideUser, &license.ProvideUser{By: platform, ID: id, Email: email, Name: "N", Profile: profile}).Items[0].User
}

func TestMistakenDeactivationIsUndone(t *testing.T) {
	d := withGroups(t, "")
	for _, id := range []string{"sam", "kim"} {
		carryOut(d, license.OpSSOLogin, d.claims(id, license.ClaimStated, "eng"))
	}
	const kim = "kim@acme.example"
	before := d.provision("sam", sam, "1", false)
	carryOut(d, license.OpOffboard, &license.Offboard{By: platform, Names: []string{kim}})
	for range 2 {
		d.provision("sam", sam, "1", true)
		d.provision("kim", kim, "2", true)
	}
	d.reopen()
	require.Equal(t, before, d.provision("sam", sam, "1", false), "only active users get warnings by mail")
	require.Equal(t, "cadsim", d.gets(sam))
	require.Equal(t, core.UserDisabled, d.provision("kim", kim, "2", false).Status)
	require.Empty(t, d.gets(kim))

	d.provision("sam", sam, "1", true)
	carryOut(d, license.OpOffboard, &license.Offboard{By: platform, Names: []string{sam}})
	d.reopen()
	d.provision("sam", sam, "1", true)
	require.Equal(t, core.UserDisabled, d.provision("sam", sam, "1", false).Status, "offboarded after the deactivation")
	require.Empty(t, d.gets(sam))
}

func TestLoginNameIsThePerson(t *testing.T) {
	d := withGroups(t, license.UnknownAllow)
	p := providedUser(1)
	says := func(login string, inactive bool) {
		p.Profile.UserName, p.Profile.Inactive = login, inactive
		p.Profile.Revision, p.Create = carryOut(d, license.OpProvideUser, p).Items[0].Profile.Revision, false
		d.reopen()
	}
	join := func(group string) {
		carryOut(d, license.OpProvideGroup, &license.ProvideGroup{By: platform, ID: group, Create: true, Name: group, Add: []core.UserID{p.ID}, Stated: true})
	}
	says("ESchmidt", false)
	join("eng")
	require.Equal(t, "cadsim", d.gets("eschmidt"))
	says("deleted-eschmidt", true)
	require.Empty(t, d.gets("eschmidt")+d.gets("deleted-eschmidt"))
	says("eschmidt", false)
	require.Equal(t, "cadsim", d.gets("eschmidt"))

	carryOut(d, license.OpOffboard, &license.Offboard{By: platform, Names: []string{p.Email}})
	require.Empty(t, d.gets("eschmidt"))
	carryOut(d, license.OpUpdateUser, &license.UpdateUser{By: platform, ID: p.ID, Status: core.UserActive})
	join("contractors")
	require.Equal(t, "sim", d.gets("eschmidt"))
	says("emeier", false)
	require.Equal(t, []string{"sim", "sim", "cad"}, []string{d.gets("eschmidt"), d.gets("emeier"), d.gets("jenkins")})
	carryOut(d, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: p.ID})
	require.Empty(t, d.gets("emeier"), "the exclusion stays")

	p = providedUser(2)
	says("deleted-eschmidt", false)
	require.Equal(t, "cad", d.gets("deleted-eschmidt"), "the name has gone to somebody else")
	carryOut(d, license.OpOffboard, &license.Offboard{By: platform, Names: []string{providedUser(1).Email, "deleted-eschmidt"}})
	require.Equal(t, "cadcad", d.gets("deleted-eschmidt")+d.gets(p.Email), "who is not the leaver")

	says("kim", true)
	p.Profile.ExternalID = "successor"
	says("lee", true)
	says("lee", false)
	require.Equal(t, []string{"", "cad"}, []string{d.gets("kim"), d.gets("lee")})
	for _, name := range []string{p.Email, "*@acme.example"} {
		d.rulesOf("cad", license.SeatRule{Kind: license.RuleExclude, By: license.TraitUser, Name: name})
		require.Empty(t, d.gets("lee"), name)
	}
}

func TestEarlierLoginNameIsStillThePerson(t *testing.T) {
	d, p := withGroups(t, license.UnknownAllow), providedUser(1)
	for _, p.Profile.UserName = range []string{"old", "new"} {
		d.pass(1)
		p.Profile.Revision, p.Create = carryOut(d, license.OpProvideUser, p).Items[0].Profile.Revision, false
	}
	d.rulesOf("sim", license.SeatRule{Kind: license.RuleExclude, By: license.TraitUser, Name: "old"})
	require.Equal(t, "cad", d.gets("new"))
	require.Subset(t, inquire(d, license.QueryPerson, &license.Person{Names: []string{p.Email}}).Person.Names, []string{"old", "new"})
	turnDown(d, license.OpOffboard, &license.Offboard{By: platform, Names: []string{"new"}}, core.InvalidField, core.WhyLoginName.Text("new", p.Email))
	carryOut(d, license.OpOffboard, &license.Offboard{By: platform, Names: []string{p.Email}})
	require.Empty(t, d.gets("old"))

	other := providedUser(2)
	for _, other.Profile.UserName = range []string{"old", "third"} {
		d.pass(1)
		other.Profile.Revision, other.Create = carryOut(d, license.OpProvideUser, other).Items[0].Profile.Revision, false
	}
	d.reopen()
	require.NotContains(t, inquire(d, license.QueryPerson, &license.Person{Names: []string{p.Email}}).Person.Names, "old", "somebody else has had it since")
}

func TestRemovalLeavesALoginNameRestricted(t *testing.T) {
	d, p := withGroups(t, license.UnknownRestrict), providedUser(1)
	p.Profile.UserName = "es"
	carryOut(d, license.OpProvideUser, p)
	require.Empty(t, d.gets("es"))
	carryOut(d, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: p.ID})
	require.Empty(t, d.gets("es"))
}

func TestSuccessorInheritsNothing(t *testing.T) {
	d := withProvider(t)
	d.user("sam", core.RoleAdmin)
	carryOut(d, license.OpSSOLogin, d.claims("sam", license.ClaimStated))
	d.provision("sam", sam, "1", false)
	d.provision("sam", sam, "2", true)
	require.Equal(t, core.RoleAdmin, d.provision("sam", sam, "2", false).Role, "the same person is back")
	carryOut(d, license.OpLogin, d.login("sam", "rehired"))

	d.provision("sam", sam, "2", true)
	require.Equal(t, core.RoleViewer, d.provision("sam", sam, "3", false).Role)
	d.reopen()
	successor := d.claims("other", license.ClaimStated)
	successor.Email = sam
	carryOut(d, license.OpSSOLogin, successor)
	require.Equal(t, core.Unauthenticated, submit(d, license.OpLogin, d.login("sam", "leaver")).Code)
}

func TestChangedAddressMakesNoOwner(t *testing.T) {
	d := withProvider(t)
	d.user("eve", core.RoleAdmin)
	carryOut(d, license.OpSSOLogin, d.claims("eve", license.ClaimStated))
	d.provision("eve", sam, "", false)
	carryOut(d, license.OpLogin, d.login("sam", "before"))
	carryOut(d, license.OpUpdateUser, &license.UpdateUser{By: platform, ID: "eve", Role: core.RoleOwner})
	d.reopen()
	require.Equal(t, core.Unauthenticated, submit(d, license.OpLogin, d.login("sam", "after")).Code)
	again := d.claims("eve", license.ClaimStated)
	again.UserID = "again"
	require.Equal(t, core.RoleViewer, carryOut(d, license.OpSSOLogin, again).User.Role)
	require.Equal(t, core.RoleOwner, carryOut(d, license.OpSSOLogin, d.claims("sam", license.ClaimStated)).User.Role)
}

func TestEarlierAddressOfAnotherLeaverStaysBarred(t *testing.T) {
	d := withGroups(t, license.UnknownAllow)
	d.user("sam", core.RoleViewer)
	d.provision("sam", "lee@acme.example", "", false)
	carryOut(d, license.OpPutUser, &license.PutUser{By: platform, ID: "other", Email: sam, Name: "Sam", Role: core.RoleViewer})
	carryOut(d, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: "other", Bar: true})
	d.provision("sam", "lee@acme.example", "", true)
	d.provision("sam", "lee@acme.example", "", false)
	require.Empty(t, d.gets(sam))
}

func TestUnfilledGroupSaysNothing(t *testing.T) {
	d := withGroups(t, license.UnknownAllow)
	carryOut(d, license.OpSSOLogin, d.claims("sam", license.ClaimStated, "contractors"))
	d.provision("sam", sam, "1", false)
	carryOut(d, license.OpProvideGroup, &license.ProvideGroup{By: platform, ID: "g", Create: true, Name: "Contractors"})
	require.Empty(t, d.gets(sam), "the claim stays")
	carryOut(d, license.OpProvideGroup, &license.ProvideGroup{By: platform, ID: "g", Name: "Externals", Add: []core.UserID{"sam"}, Stated: true})
	carryOut(d, license.OpProvideGroup, &license.ProvideGroup{By: platform, ID: "h", Create: true, Name: "Contractors"})
	carryOut(d, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: "sam", Bar: true})
	rehired := providedUser(1)
	rehired.Email = sam
	carryOut(d, license.OpProvideUser, rehired)
	d.reopen()
	require.Empty(t, d.gets(sam))
	d.pass(hour)
	carryOut(d, license.OpProvideGroup, &license.ProvideGroup{By: platform, ID: "g", Stated: true, Listed: true})
	d.reopen()
	require.Equal(t, "cad", d.gets(sam))
}

func TestEarlierKeysHaveNoMaker(t *testing.T) {
	d := (&desk{rig: newRig(t, fastStore()), format: 2}).open("acme")
	count := func() int64 {
		return inquire(d, license.QueryBelongings, &license.ListBelongings{Names: []string{sam}}).NoMaker
	}
	before := count()
	carryOut(d, license.OpKey, numberedKey(1))
	d.format = 3
	key := numberedKey(2)
	key.By = d.user("ann", core.RoleAdmin)
	carryOut(d, license.OpKey, key)
	require.Equal(t, before+1, count())
}

func TestGuestsGetNoDefaultRole(t *testing.T) {
	d, settings := newDesk(t, "acme"), providerSettings()
	settings.DefaultRole = core.RoleAdmin
	carryOut(d, license.OpPutSSO, settings)
	guest := providedUser(1)
	guest.Email = "guest@elsewhere.example"
	require.Equal(t, core.RoleViewer, carryOut(d, license.OpProvideUser, guest).Items[0].User.Role)
	require.Equal(t, core.RoleAdmin, carryOut(d, license.OpProvideUser, providedUser(2)).Items[0].User.Role)
}

func TestLargeProvidedGroup(t *testing.T) {
	const many = 2100 // more than a stretch
	d := withGroups(t, "")
	d.setLimit(core.SizeUsers, many)
	carryOutMany(d, license.OpProvideUser, many, providedUser)
	turnDown(d, license.OpProvideUser, providedUser(many), core.PlanLimitExceeded, core.WhyUsersFull.Text())
	var all []core.UserID
	for i := range many {
		all = append(all, providedUser(i).ID)
	}
	for ids := range slices.Chunk(all, core.MaxMembersAtOnce) {
		carryOut(d, license.OpProvideGroup, &license.ProvideGroup{By: platform, ID: "g", Create: true, Name: "Staff", Add: ids})
	}
	carryOut(d, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: all[0]})
	d.reopen()
	page := inquire(d, license.QueryMembers, &license.ListMembers{ID: "g"})
	require.Equal(t, all[1:], append(page.Items, inquire(d, license.QueryMembers, &license.ListMembers{ID: "g", From: page.Next}).Items...))
	odd := inquire(d, license.QueryProvidedUsers, &license.FindProvided{ExternalID: "1", Skip: 2, Count: 1})
	require.Equal(t, []any{int64(many / 2), all[5]}, []any{odd.Total, odd.Items[0].User.ID})

	end := &license.ProvideGroup{By: platform, ID: "g", Delete: true}
	for range many / core.MaxMembersAtOnce {
		require.Len(t, carryOut(d, license.OpProvideGroup, end).Items, 1)
	}
	require.Empty(t, carryOut(d, license.OpProvideGroup, end).Items)
	d.reopen()
	require.Empty(t, inquire(d, license.QueryUserGroups, &license.GetUserGroups{ID: all[1]}).Provided)
}

// TestSearchGoesThroughStretches has more leases and keys than a query reads while it holds the machine.
func TestSearchGoesThroughStretches(t *testing.T) {
	const many = 2100
	d := newDesk(t, "acme")
	d.provide("lic-1", many, 0)
	ann := d.user("ann", core.RoleAdmin)
	carryOutMany(d, license.OpKey, many, func(i int) *license.PutKey {
		key := numberedKey(i)
		key.By = ann
		return key
	})
	carryOutMany(d, license.OpCheckout, many, func(i int) *license.Checkout {
		wish := d.wish("Ann", 1)
		wish.Intent = intentOf(fmt.Sprint(i))
		return wish
	})
	end := &license.Offboard{By: platform, Names: []string{"ann"}}
	end.Items = inquire(d, license.QueryBelongings, &license.ListBelongings{Names: end.Names}).Items
	require.Len(t, end.Items, 1+2*many)
	for len(end.Items) > 0 {
		done := carryOut(d, license.OpOffboard, end).Done
		require.Less(t, done, int64(500), "a command has its effort")
		end.Items = end.Items[done:]
	}
	require.Empty(t, inquire(d, license.QueryBelongings, &license.ListBelongings{Names: end.Names}).Items)
}

func TestWhatALeaverHolds(t *testing.T) {
	d := newDesk(t, "acme")
	d.provide("lic-1", 3, 0, licensedTerms(license.SeatTerms{LingerSeconds: 3600, BorrowDays: 5, NamedUsers: 2, NamedChangeDays: 1}))
	for _, name := range []string{"team", "limited"} {
		carryOut(d, license.OpGroup, &license.PutGroup{By: platform, Group: license.Group{Name: name, Users: []string{"kim", sam}}})
	}
	d.setSeatRules(license.SeatRule{Kind: license.RuleMax, By: license.TraitGroup, Name: "limited", Number: 9},
		license.SeatRule{Kind: license.RuleReserve, By: license.TraitUser, Name: sam, Number: 1})
	borrow := d.wish(sam, 1)
	borrow.Options = &license.CheckoutOptions{BorrowMillis: 48 * hour}
	carryOut(d, license.OpCheckout, borrow)
	d.seat(sam, 1)
	d.giveBack(d.seat(sam, 1))
	d.enqueue(d.patientWish(sam, 2))
	list := func() (kinds string, items []license.Belonging) {
		items = inquire(d, license.QueryBelongings, &license.ListBelongings{Names: []string{sam}}).Items
		for _, b := range items {
			kinds += fmt.Sprint(" ", b.Kind, map[bool]string{true: "!"}[b.Stays])
		}
		return kinds, items
	}
	kinds, items := list()
	require.Equal(t, " borrowed! group_entry! group_entry lease lingering named_user! reservation! ticket", kinds)
	carryOut(d, license.OpOffboard, &license.Offboard{By: platform, Names: []string{"kim"}, Items: items})
	kinds2, _ := list()
	require.Equal(t, kinds, kinds2, "they are somebody else's")
	carryOut(d, license.OpOffboard, &license.Offboard{By: platform, Names: []string{sam}, Items: items})
	d.reopen()
	kinds, _ = list()
	require.Equal(t, " borrowed! group_entry! named_user! reservation!", kinds)
	turnDown(d, license.OpCheckout, d.wish("Sam@acme.example", 1), core.SeatNotAllowed, core.WhyPersonLeft.Text())
	require.Empty(t, d.leavers().Items)

	d.pass(25 * hour)
	require.Equal(t, []license.Leaver{{Name: sam, Held: 1}}, d.leavers().Items, "the terms let the place go")
	_, items = list()
	carryOut(d, license.OpOffboard, &license.Offboard{By: platform, Names: []string{sam}, Items: items})
	require.Empty(t, inquire(d, license.QueryNamedUsers, &license.ListByName{Name: "lic-1"}).Users)
}
