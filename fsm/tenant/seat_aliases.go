package tenant

import (
	"hash/crc32"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/users"
)

// What takes from a person does so under each of their names, also with spaces around it. Patterns and domains don't
// apply to earlier names: a contractor who is hired leaves the contractors' domain.

// byAlias returns the indexes of the rules that name an asker by another name, in any order and maybe repeatedly.
func (p *productRules) byAlias(in *pool, a *asker) (rules []uint32) {
	bare := a.user
	if in.pooled {
		bare = strings.TrimSpace(bare)
	}
	if len(p.restricting) > 0 {
		for _, sum := range in.tenant.users.FormerSubjects(bare) {
			rules = append(rules, p.restricting[sum]...)
		}
	}
	other := in.tenant.users.Aliases(bare)
	if bare != a.user {
		other.Current = append(other.Current, bare)
	}
	if other.Current == nil && other.Earlier == nil {
		return rules
	}
	for _, name := range slices.Concat(other.Current, other.Earlier) {
		if !strings.Contains(name, "*") {
			rules = append(rules, p.naming[ruleSubject{license.TraitUser, name}]...)
		}
	}
	for _, s := range p.tried {
		if s.by == license.TraitGroup && in.tenant.seats.groups[s.name].hasEntry(other.Earlier) ||
			slices.ContainsFunc(other.Current, func(name string) bool { return in.names(s, &asker{key: a.key, user: name}) != users.Outside }) {
			rules = append(rules, p.naming[s]...)
		}
	}
	return rules
}

// hasEntry reports whether a group, which may be nil, lists one of some users by name.
func (g *group) hasEntry(names []string) bool {
	return g != nil && slices.ContainsFunc(names, func(name string) bool { return g.users.plain[name] })
}

func (s ruleSubject) checksum() uint32 {
	return crc32.ChecksumIEEE([]byte(string(s.by) + " " + s.name))
}

// aliasSubjects returns the sorted checksums of how rules can refer to some names: as they are, as *@domain, and by the
// groups that list them. To find other patterns, it would have to read the rules of all products.
func (t *tenant) aliasSubjects(of users.Aliases) (sums []uint32) {
	if of.Current == nil && of.Earlier == nil {
		return nil
	}
	for _, name := range slices.Concat(of.Current, of.Earlier) {
		sums = append(sums, ruleSubject{license.TraitUser, name}.checksum())
	}
	for _, name := range of.Current {
		if at := strings.LastIndexByte(name, '@'); at >= 0 {
			sums = append(sums, ruleSubject{license.TraitUser, "*" + name[at:]}.checksum())
		}
	}
	for name, g := range t.seats.groups {
		if g.hasEntry(of.Earlier) || slices.ContainsFunc(of.Current, func(user string) bool { return g.lists(&asker{user: user}) }) {
			sums = append(sums, ruleSubject{license.TraitGroup, name}.checksum())
		}
	}
	slices.Sort(sums)
	return slices.Compact(sums)
}
