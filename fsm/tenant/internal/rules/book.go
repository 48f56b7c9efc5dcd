package rules

import (
	"cmp"
	"encoding/binary"
	"errors"
	"maps"
	"slices"

	"github.com/cloudlicenses/cloudlicenses/fsm"
	"github.com/cloudlicenses/cloudlicenses/fsm/license"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/container"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/txn"
	"github.com/cloudlicenses/cloudlicenses/fsm/tenant/internal/users"
	"github.com/cloudlicenses/cloudlicenses/internal/core"
)

// Book holds a tenant's seat rules and groups.
type Book struct {
	ByProduct map[core.ProductID]*Set
	Groups    map[string]*Group
	People    *users.Table
	Format    *fsm.Format // the one in force
}

// Scope is the context in which rules are matched.
type Scope struct {
	*Book
	Pooled bool // false: match as in formats 1 and 2, where group membership is never doubtful
}

// LoadEntry adds the stored entry of a group.
func (t *Book) LoadEntry(key []byte, r *EntryRecord) error {
	g, e := t.Groups[r.Group], GroupEntry{license.GroupEntry(r.Entry), binary.BigEndian.Uint64(key[13:])}
	if g == nil || g.number != binary.BigEndian.Uint64(key[5:]) || g.whole() || !e.Valid() || e.number == 0 {
		return errEntry
	}
	if _, has := g.find(e.GroupEntry); has {
		return errEntry
	}
	g.place(e, 1)
	return nil
}

var errEntry = errors.New("an entry that its group can't have")

// Hash adds groups and rules to the hash of the state.
func (t *Book) Hash(h *txn.Hasher) {
	for _, name := range slices.Sorted(maps.Keys(t.Groups)) {
		g := t.Groups[name]
		h.Add(&g.Stored)
		for e := range g.Entries.All() {
			if e.number != 0 {
				h.Number(e.number)
				h.Add(&EntryRecord{Entry: string(e.GroupEntry)})
			}
		}
	}
	for _, product := range slices.Sorted(maps.Keys(t.ByProduct)) {
		h.Add(&t.ByProduct[product].SeatRules)
	}
}

// UsesSSOGroups reports whether any group takes its members from the groups of single sign-on.
func (t *Book) UsesSSOGroups() bool {
	for _, g := range t.Groups {
		if len(g.SSOGroups) > 0 {
			return true
		}
	}
	return false
}

// NamedGroups returns the identity provider's groups that the tenant's groups refer to.
func (t *Book) NamedGroups() (named map[string]bool) {
	for _, g := range t.Groups {
		for _, name := range g.SSOGroups {
			container.Set(&named, name, true)
		}
	}
	return named
}

// GroupsOf returns the groups that list a person, by name.
func (t *Book) GroupsOf(p *license.Person) (names []string) {
	for name, g := range t.Groups {
		if slices.ContainsFunc(p.Names, func(n string) bool { return g.Users.Plain[n] }) || slices.ContainsFunc(p.Hostnames, func(n string) bool { return g.hosts.Plain[n] }) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Ruling returns the sorted products that have a rule which names one of the subjects and satisfies wanted.
func (t *Book) Ruling(subjects []Subject, wanted func(*license.SeatRule) bool) (products []core.ProductID) {
	for product, rules := range t.ByProduct {
		if slices.ContainsFunc(subjects, func(s Subject) bool {
			return slices.ContainsFunc(rules.naming[s], func(i uint32) bool { return wanted(&rules.Rules[i]) })
		}) {
			products = append(products, product)
		}
	}
	slices.Sort(products)
	return products
}

// Restricting returns a product whose rules would no longer exclude or limit a person who is erased, or "".
func (t *Book) Restricting(p *license.Person) core.ProductID {
	subjects := SubjectsOf(p)
	for _, name := range t.GroupsOf(p) {
		subjects = append(subjects, Subject{license.TraitGroup, name})
	}
	return cmp.Or(t.Ruling(subjects, func(r *license.SeatRule) bool {
		return r.Kind == license.RuleExclude || r.Kind == license.RuleMax && !r.Overrides
	})...)
}

// RestrictedGroups returns the groups that some rule restricts. A person who leaves the company stays in these groups.
func (t *Book) RestrictedGroups() (groups map[string]bool) {
	for _, rules := range t.ByProduct {
		for _, name := range rules.restricted {
			container.Set(&groups, name, true)
		}
	}
	return groups
}

// naming returns the products whose rules name a group, in order.
func (t *Book) naming(group string) (products []core.ProductID) {
	for product, rules := range t.ByProduct {
		if rules.naming[Subject{license.TraitGroup, group}] != nil {
			products = append(products, product)
		}
	}
	slices.Sort(products)
	return products
}

// SubjectsOf returns the subjects by which a rule can name a person.
func SubjectsOf(p *license.Person) (subjects []Subject) {
	for _, name := range p.Names {
		subjects = append(subjects, Subject{license.TraitUser, name})
	}
	for _, name := range p.Hostnames {
		subjects = append(subjects, Subject{license.TraitHost, name})
	}
	return subjects
}
