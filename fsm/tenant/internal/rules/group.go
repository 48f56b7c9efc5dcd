package rules

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
)

// Group is a license.Group in memory.
type Group struct {
	Stored  license.Group // its record
	number  uint64
	Entries container.Sorted[GroupEntry]
	Counts  license.GroupCounts

	Users, hosts, domains NameSet
	SSOGroups             []string
	digests               map[uint64]int64 // number of user and domain entries by digest
	fullHosts             map[string]int64 // number of full hostnames by short name
}

// GroupEntry is an entry of a group with the number of its record.
type GroupEntry struct {
	license.GroupEntry
	number uint64 // 0: the entry is stored in the group's record
}

func byEntry(a, b GroupEntry) int { return cmp.Compare(a.GroupEntry, b.GroupEntry) }

// NewGroup builds a group from its record.
func NewGroup(r *license.Group, number uint64) *Group {
	g := &Group{Stored: *r, number: number, digests: map[uint64]int64{}, fullHosts: map[string]int64{}}
	for _, e := range r.Entries() {
		if _, has := g.find(e); !has {
			g.place(GroupEntry{GroupEntry: e}, 1)
		}
	}
	return g
}

// Size returns the number of entries.
func (g *Group) Size() int { return g.Entries.Size }

func (g *Group) patterns() int {
	return len(g.Users.patterns) + len(g.hosts.patterns) + len(g.SSOGroups)
}

func (g *Group) find(e license.GroupEntry) (GroupEntry, bool) {
	return g.Entries.Find(GroupEntry{GroupEntry: e}, byEntry)
}

// place adds an entry if sign is 1, and removes it if sign is −1.
func (g *Group) place(e GroupEntry, sign int64) {
	g.Entries.Place(e, sign, byEntry)
	g.Counts[e.Kind()] += sign
	switch e.Kind() {
	case license.EntryUser:
		g.Users.place(e.Name(), sign)
		container.Count(g.digests, digest(e.Name()), sign)
	case license.EntryHost:
		g.hosts.place(e.Name(), sign)
		if short := shortName(e.Name()); short != "" {
			container.Count(g.fullHosts, short, sign)
		}
	case license.EntryDomain:
		g.domains.place(e.Name(), sign)
		container.Count(g.digests, digest("@"+e.Name()), sign)
	case license.EntrySSOGroup:
		g.SSOGroups = container.Placed(g.SSOGroups, e.Name(), sign, strings.Compare)
	}
}

// NameSet looks up plain names, and tries patterns one by one.
type NameSet struct {
	Plain    map[string]bool
	patterns []string
}

func (s *NameSet) has(name string) bool {
	return s.Plain[name] || slices.ContainsFunc(s.patterns, func(pattern string) bool { return matches(pattern, name) })
}

func (s *NameSet) place(name string, sign int64) {
	switch {
	case strings.Contains(name, "*"):
		s.patterns = container.Placed(s.patterns, name, sign, strings.Compare)
	case sign < 0:
		delete(s.Plain, name)
	default:
		container.Set(&s.Plain, name, true)
	}
}

// lists reports whether the group lists a requester by user, host or domain. It ignores the identity provider's groups.
func (g *Group) lists(a *Requester) bool {
	if g.Users.has(a.User) || g.hosts.has(a.Host) {
		return true
	}
	at := strings.LastIndexByte(a.User, '@')
	if at < 0 {
		return false
	}
	for domain, more := a.User[at+1:], true; more; _, domain, more = strings.Cut(domain, ".") {
		if g.domains.Plain[domain] {
			return true
		}
	}
	return false
}

func (g *Group) extent() license.GroupExtent {
	return license.GroupExtent{Entries: int64(g.Size()), Patterns: int64(g.patterns())}
}

// whole reports whether the group's record has its entries.
func (g *Group) whole() bool { return g.Size() > 0 && g.Entries.At(0).number == 0 }
