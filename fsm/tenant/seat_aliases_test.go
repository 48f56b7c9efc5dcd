package tenant_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

func TestExclusionOfOneNameCoversAll(t *testing.T) {
	const before, now = "e.schmidt@contractor.example", "e.meier@acme.example"
	names := []string{before, "eschmidt", now, "emeier"}
	for _, entry := range append([]string{"*meier@acme.*"}, names...) {
		for by, subject := range map[license.Trait]string{license.TraitUser: entry, license.TraitGroup: "listed"} {
			t.Run(string(by)+" "+entry, func(t *testing.T) {
				d, p := withGroups(t, license.UnknownAllow), providedUser(1)
				for i := 0; i < len(names); i += 2 {
					p.Email, p.Profile.UserName = names[i], names[i+1]
					p.Profile.Revision, p.Create = carryOut(d, license.OpProvideUser, p).Items[0].Profile.Revision, false
				}
				carryOut(d, license.OpGroup, &license.PutGroup{By: platform, Group: license.Group{Name: "listed", Users: []string{entry}}})
				d.rulesOf("cad", license.SeatRule{Kind: license.RuleExclude, By: by, Name: subject})
				d.rulesOf("sim", license.SeatRule{Kind: license.RuleInclude, By: by, Name: subject})
				check := func(when string) {
					for _, name := range names {
						want := ""
						if name == entry || name == now && entry[0] == '*' || when == "after the renaming" {
							want = "sim" // a removed user's names share no rights
						}
						require.Equal(t, want, d.gets(name), "%s %s", name, when)
					}
					require.Equal(t, "cad", d.gets("jenkins"))
				}
				check("after the renaming")
				carryOut(d, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: p.ID})
				d.reopen()
				check("after the removal")
				r := d.try(d.wishFor("cad", "emeier", 1))
				require.Equal(t, core.WhyExcluded.Text(by, subject), r.Detail)

				if entry != "emeier" {
					next := providedUser(2)
					next.Email, next.Profile.UserName = "emil@other.example", "emeier"
					carryOut(d, license.OpProvideUser, next)
					require.Equal(t, "cad", d.gets("emeier"), "the name has gone to somebody else")
				}
				if by == license.TraitGroup {
					carryOut(d, license.OpGroup, &license.PutGroup{By: platform, Group: license.Group{Name: "listed", Users: []string{"other"}}})
					require.Equal(t, "cadcad", d.gets(now)+d.gets("eschmidt"), "the entry is gone")
				}
			})
		}
	}
}

func TestEarlierDomainRestrictsNoMore(t *testing.T) {
	d := withGroups(t, license.UnknownAllow)
	d.rulesOf("cad", license.SeatRule{Kind: license.RuleExclude, By: license.TraitUser, Name: "*@contractor.example"})
	p := providedUser(1)
	for _, p.Email = range []string{"sam@contractor.example", sam} {
		p.Profile.Revision, p.Create = carryOut(d, license.OpProvideUser, p).Items[0].Profile.Revision, false
	}
	require.Equal(t, "cad", d.gets(sam))
	carryOut(d, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: p.ID})
	require.Equal(t, "cad", d.gets(sam))
}

func TestRemovalKeepsEarlierNamesInTheProvidersGroups(t *testing.T) {
	d, p := withGroups(t, license.UnknownAllow), providedUser(1)
	for _, p.Profile.UserName = range []string{"old", "new"} {
		p.Profile.Revision, p.Create = carryOut(d, license.OpProvideUser, p).Items[0].Profile.Revision, false
	}
	carryOut(d, license.OpProvideGroup, &license.ProvideGroup{By: platform, ID: "g", Create: true, Name: "contractors", Add: []core.UserID{p.ID}, Stated: true})
	require.Empty(t, d.gets("old"))
	require.Len(t, inquire(d, license.QueryUsers, &license.ListUsers{Search: "new"}).Items, 1)
	carryOut(d, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: p.ID})
	require.Empty(t, d.gets("old"))
}

func TestAddingAPersonAgainLiftsNoExclusion(t *testing.T) {
	d := withGroups(t, license.UnknownAllow)
	d.rulesOf("cad", license.SeatRule{Kind: license.RuleExclude, By: license.TraitUser, Name: "first"})
	for i, login := range []string{"first", "second", "third"} {
		p := providedUser(i + 1)
		p.Email, p.Profile.UserName = sam, login
		carryOut(d, license.OpProvideUser, p)
		require.Empty(t, d.gets(sam)+d.gets(login), "added as %s", login)
		carryOut(d, license.OpRemoveUser, &license.RemoveUser{By: platform, ID: p.ID})
		d.reopen()
		require.Empty(t, d.gets(sam)+d.gets(login), "removed as %s", login)
	}
}
