package rules

import (
	"hash/fnv"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/users"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// A rule that restricts a person applies under each of their names, even with surrounding spaces. Patterns and domains
// usually don't restrict by earlier names: a contractor who is hired leaves the contractors' domain.

func (t Scope) aliasesOf(a *Requester) users.Aliases {
	bare := a.User
	if t.Pooled {
		bare = strings.TrimSpace(bare)
	}
	other := t.People.Aliases(bare)
	if bare != a.User {
		other.Current, other.Same, other.Kept = slices.Concat(other.Current, other.Same, []string{bare}), nil, nil
	}
	return other
}

// byKeptName returns the indexes of the rules that hold for a person through their earlier names, unordered and possibly with
// duplicates. Those are all rules about such a name itself, and the rights of the patterns and domains that cover it. If only
// an earlier name includes the person, as after a change of the mail domain, the restrictions of those patterns hold too.
// current has the rules that surely hold under the person's current names.
func (p *Set) byKeptName(in Scope, kept []string, current []uint32) (rules []uint32) {
	for _, name := range kept {
		if !strings.Contains(name, "*") {
			rules = append(rules, p.naming[Subject{license.TraitUser, name}]...)
		}
	}
	var restrictions []uint32
	latest := kept[:min(len(kept), core.MaxEarlierNames)]
	for _, s := range p.Tried {
		switch {
		case s.By == license.TraitGroup && in.Groups[s.Name].hasEntry(kept):
			rules = append(rules, p.naming[s]...)
		case in.matchesUser(s, latest):
			for _, i := range p.naming[s] {
				if r := &p.Rules[i]; Restricts(r) && !r.Overrides {
					restrictions = append(restrictions, i)
				} else {
					rules = append(rules, i)
				}
			}
		}
	}
	if p.anyIncludes(rules) && !p.anyIncludes(current) {
		rules = append(rules, restrictions...)
	}
	return rules
}

// anyIncludes reports whether one of some rules is an include rule for the whole product.
func (p *Set) anyIncludes(rules []uint32) bool {
	return slices.ContainsFunc(rules, func(i uint32) bool { return p.Rules[i].Kind == license.RuleInclude && p.Rules[i].LicenseID == "" })
}

// matchesUser reports whether a subject's patterns or domains cover one of some user names.
func (t Scope) matchesUser(s Subject, names []string) bool {
	g := t.Groups[s.Name]
	return slices.ContainsFunc(names, func(name string) bool {
		if s.By == license.TraitGroup {
			return g != nil && g.lists(&Requester{User: name})
		}
		return s.By == license.TraitUser && matches(s.Name, name)
	})
}

// orShared returns the reason for a refusal that may be due to a namesake, unless the name is indeed shared. Then it says that.
func (t Scope) orShared(a *Requester, reason string) string {
	if names := &t.People.Names; names.FollowsActiveUsers() && names.Shared(a.User) {
		return core.WhyNameShared.Text()
	}
	return reason
}

// byAlias returns the indexes of the rules that name an alias which gives no rights, unordered and possibly with duplicates.
func (p *Set) byAlias(in Scope, a *Requester, other *users.Aliases) (rules []uint32) {
	if len(other.Entries) > 0 {
		rules = p.byDigest(in.Book, other.Entries)
	}
	if other.Current == nil && other.Earlier == nil {
		return rules
	}
	for _, name := range slices.Concat(other.Current, other.Earlier) {
		if !strings.Contains(name, "*") {
			rules = append(rules, p.naming[Subject{license.TraitUser, name}]...)
		}
	}
	for _, s := range p.Tried {
		if s.By == license.TraitGroup && in.Groups[s.Name].hasEntry(other.Earlier) ||
			slices.ContainsFunc(other.Current, func(name string) bool { return in.names(s, &Requester{Key: a.Key, User: name}) != users.Outside }) {
			rules = append(rules, p.naming[s]...)
		}
	}
	return rules
}

// hasEntry reports whether a group, which may be nil, lists any of the given users by name.
func (g *Group) hasEntry(names []string) bool {
	return g != nil && slices.ContainsFunc(names, func(name string) bool { return g.Users.Plain[name] })
}

// An erased person's names are not stored. For each name, digests are kept of the entries by which rules and groups can refer to the user's other names.

// digest hashes an entry: a user name, a user pattern, or "@" followed by a domain.
func digest(entry string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(entry)) // which never fails
	return h.Sum64()
}

// byDigest returns the indexes of the rules that restrict any of the given entries, or name a group that contains one.
func (p *Set) byDigest(t *Book, entries []uint64) (rules []uint32) {
	for _, entry := range entries {
		rules = append(rules, p.restricting[entry]...)
	}
	for _, s := range p.Tried {
		if g := t.Groups[s.Name]; s.By == license.TraitGroup && g != nil && slices.ContainsFunc(entries, func(e uint64) bool { return g.digests[e] > 0 }) {
			rules = append(rules, p.naming[s]...)
		}
	}
	return rules
}

// mostRulePatterns limits the rule patterns, across all products, that are tried when a user is removed. mostMatches limits
// the patterns kept for each name, and the entries inherited from an earlier removal.
const (
	mostRulePatterns = 10_000
	mostMatches      = 32
)

// EntriesFor returns the digests of some names, of their domains, and of the tenant's patterns that match them.
func (t *Book) EntriesFor(names users.Aliases) (digests []uint64) {
	entries := slices.Concat(names.Current, names.Earlier)
	for _, name := range names.Current {
		if at := strings.LastIndexByte(name, '@'); at >= 0 {
			entries = append(entries, "*"+name[at:]) // the usual pattern needs no search
			for domain, more := name[at+1:], true; more; _, domain, more = strings.Cut(domain, ".") {
				entries = append(entries, "@"+domain)
			}
		}
		found := slices.DeleteFunc(t.userPatterns(), func(pattern string) bool { return !matches(pattern, name) })
		slices.Sort(found)
		found = slices.Compact(found)
		entries = append(entries, found[:min(len(found), mostMatches)]...)
	}
	for _, entry := range entries {
		digests = append(digests, digest(entry))
	}
	inherited := slices.DeleteFunc(slices.Clone(names.Entries), func(e uint64) bool { return slices.Contains(digests, e) })
	return append(digests, inherited[:min(len(inherited), mostMatches)]...)
}

// userPatterns returns the user patterns of groups and of restricting rules, unordered. It omits those of rules if they exceed mostRulePatterns.
func (t *Book) userPatterns() (patterns []string) {
	for _, rules := range t.ByProduct {
		patterns = append(patterns, rules.userPatterns...)
		if len(patterns) > mostRulePatterns {
			patterns = nil
			break
		}
	}
	for _, g := range t.Groups {
		patterns = append(patterns, g.Users.patterns...)
	}
	return patterns
}
