package users

import (
	"cmp"
	"hash/crc32"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/audit"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// The provider says in two ways which of its groups somebody is in: by the claim of a single sign-on, and by SCIM. That
// lists no members of nested groups, so only its removal of a member overrules a claim.

func init() { txn.Answer(&Part, license.QueryUserGroups, queryUserGroups) }

const actionGroupsUnstated = "user.groups_unstated"

// Membership says what the rules about a group mean for somebody.
type Membership uint8

// The kinds of membership.
const (
	Outside Membership = iota
	// Doubtful is who may be a member, or was one before losing their access: rules take from them, but give them nothing.
	Doubtful
	Inside
)

// Membership returns whether an address or a login name is in one of some groups of the provider.
func (t *Table) Membership(email string, groups []string) (m Membership) {
	if p := t.entitled(email); p != nil && email == strings.TrimSpace(email) {
		email = p.Address()
	} else {
		email = t.Address(email)
	}
	u, unknown := t.byEmail[email], false
	for _, name := range groups {
		one, known := t.stated(u, name)
		m, unknown = max(m, one), unknown || !known
	}
	if m != Outside || !unknown || t.Names.Shared(email) {
		return m
	}
	f := t.former(email)
	lostName := u == nil && f != nil && (f.Removed == "" || !isAddress(email))
	if t.sso.Unknown == license.UnknownRestrict && (lostName || allowsEmail(&t.sso, email)) {
		return Doubtful
	}
	if f != nil && slices.ContainsFunc(groups, func(name string) bool {
		_, known := t.stated(u, name)
		return !known && among(f.Groups, name)
	}) {
		return Doubtful
	}
	return Outside
}

// stated returns what the provider has said about a user, who may be nil, and a group.
func (t *Table) stated(u *user, group string) (m Membership, known bool) {
	if u == nil {
		return Outside, false
	}
	g := t.groups.meant(group)
	provided := g != nil && among(u.Member, g.number)
	counts := u.claimCounts(g)
	claimed := among(u.Groups, group) || counts && slices.ContainsFunc(g.indexed, func(name string) bool {
		return among(u.Groups, name) && t.groups.meant(name) == g
	})
	dropped := len(u.Dropped) > 0 && among(u.Dropped, checksum(group))
	void := g != nil && g.VoidMillis != 0 && u.GroupsMillis <= g.VoidMillis
	switch {
	case !provided && among(u.Before, group) && (g == nil || g.ListedMillis <= u.User.CreatedMillis):
		return Doubtful, true
	case !provided && g != nil && g.Stated && u.User.Provisioned && (!counts || !claimed && !dropped):
		return Outside, true
	case !provided && !claimed:
		return Outside, (len(u.Groups) > 0 || u.GroupsMillis != 0) && !dropped
	case u.User.Status != core.UserDisabled && (provided && !g.Deleted || claimed && u.User.SSO && !void):
		return Inside, true
	}
	return Doubtful, true
}

// claimCounts reports whether a user's claim counts beside the members of a group, which may be nil, and under each of its names.
func (u *user) claimCounts(g *group) bool { return g != nil && (u.ClaimCounts || g.Direct) }

// unclaim takes a group out of a user's claim, and reports whether it was in it.
func (t *Txn) unclaim(u *user, g *group) bool {
	before := len(u.Groups)
	for _, name := range g.indexed {
		if at, found := slices.BinarySearch(u.Groups, name); found && t.Users.groups.meant(name) == g {
			u.Groups = slices.Concat(u.Groups[:at], u.Groups[at+1:])
			u.GroupsMillis = cmp.Or(u.GroupsMillis, u.User.LastLoginMillis) // an empty claim is still one
		}
	}
	return len(u.Groups) < before
}

// among reports whether a sorted list has an item.
func among[T string | uint32](list []T, item T) bool {
	_, found := slices.BinarySearch(list, item)
	return found
}

// lastGroups returns the names of all groups that a user is in, or was in for all that is known, sorted. Of many, it leaves out
// those that no group of the tenant refers to.
func (t *Txn) lastGroups(u *user) []string {
	all := slices.Concat(u.Groups, u.Before)
	for _, number := range u.Member {
		all = append(all, t.Users.groups.numbered(number).names()...)
	}
	for _, name := range u.Groups {
		if g := t.Users.groups.meant(name); u.claimCounts(g) {
			all = append(all, g.indexed...)
		}
	}
	if f := t.Users.former(u.User.Email); f != nil {
		all = append(all, f.Groups...)
	}
	all = slices.DeleteFunc(all, func(name string) bool {
		m, known := t.Users.stated(u, name)
		return known && m == Outside
	})
	slices.Sort(all)
	kept, _ := t.keptGroups(slices.Compact(all))
	return kept
}

// keptGroups shortens a sorted list to the groups that are referred to, and as many others as fit. Should a rule name one of
// the rest later, its checksum says that the user may be in it.
func (t *Txn) keptGroups(all []string) (kept []string, dropped []uint32) {
	if len(all) <= core.MaxSSOGroups {
		return all, nil
	}
	named, room := t.NamedGroups(), core.MaxSSOGroups
	for _, name := range all {
		if named[name] {
			room--
		}
	}
	for _, name := range all {
		if named[name] {
			kept = append(kept, name)
		} else if room--; room >= 0 {
			kept = append(kept, name)
		} else {
			dropped = append(dropped, checksum(name))
		}
	}
	slices.Sort(dropped)
	return kept, dropped
}

func checksum(name string) uint32 { return crc32.ChecksumIEEE([]byte(name)) }

// claimGroups takes a user's groups from a single sign-on, if it has stated them.
func (t *Txn) claimGroups(u *user, p *license.SSOLogin) {
	switch {
	case t.Format() < 3:
		u.Groups = p.Groups
	case p.Claim == license.ClaimStated || p.Claim == license.ClaimOmitted && t.Users.sso.OmitsEmpty:
		u.Groups, u.Dropped = t.keptGroups(p.Groups)
		u.GroupsMillis, u.User.GroupsUnstated, u.Before, u.ClaimCounts = t.Now, false, nil, t.Format() >= 4
	default:
		needed := t.Users.NeedClaim(t.NamedGroups())(&u.User)
		if needed && !u.User.GroupsUnstated {
			t.auditUser(actionGroupsUnstated, audit.Success, actorSSO, p.Address, u)
		}
		u.User.GroupsUnstated = needed
	}
}

// NeedClaim returns a test for the users of whom only the claim can say whether they are in some groups.
func (t *Table) NeedClaim(named map[string]bool) func(*license.User) bool {
	provided := true
	for name := range named { // in any order
		g := t.groups.meant(name)
		provided = provided && g != nil && g.Stated
	}
	return func(u *license.User) bool { return len(named) > 0 && !(provided && u.Provisioned) }
}

// Undecided reports whether the tenant has had single sign-on since before it could say what holds for unknown people.
func (t *Table) Undecided() bool { return t.sso.Issuer != "" && t.sso.Unknown == "" }

// queryUserGroups answers QueryUserGroups.
func queryUserGroups(read txn.Reader[View], ask *license.GetUserGroups) (*license.UserGroups, error) {
	found := &license.UserGroups{Code: core.NotFound}
	code, err := read(func(v View) error {
		if u := v.Users.byID[ask.ID]; u != nil {
			found = &license.UserGroups{User: u.User, Claimed: u.Groups, StatedMillis: u.GroupsMillis} // which are only ever replaced
			found.Issuer, found.Subject = u.Identity.Issuer, u.Identity.Subject
			for i := range u.Sessions {
				found.Sessions = append(found.Sessions, u.Sessions[i].Session)
			}
			for _, number := range u.Member {
				found.Provided = append(found.Provided, v.Users.groups.numbered(number).Name)
			}
		}
		return nil
	})
	if code != core.OK {
		found.Code = code
	}
	return found, err
}
